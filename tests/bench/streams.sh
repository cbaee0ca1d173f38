#!/usr/bin/env bash
# Throughput of exec, cp and port-forward. One machine with one containerd runs Kubernetes' apiserver and kubelet, and then Skiff's.
#   STREAM_MB: the size of a transfer (500)
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    tests/conformance/build servers && deploy/dependencies/tools --own-kubectl && deploy/images/build pause busybox || exit 1
    exec tests/tools/apart bash "$0" apart
fi
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/lib.sh
. tests/tools/machines.sh
. tests/conformance/exchange/cluster.sh
MB=${STREAM_MB:-$(sized 500 5)} RUNS=$(sized 5 1)
ZEROS="dd if=/dev/zero bs=1M count=$MB status=none"
COPY=/dev/shm/copy
# Each is a label and a command that fails unless all bytes arrive.
TRANSFERS=(
    "exec, from the pod" "kubectl exec box -- $ZEROS | has_all"
    "exec, to the pod" "$ZEROS | kubectl exec -i box -- sh -c 'dd of=/dev/null bs=1M status=none && echo read' | grep -q read"
    "cp, from the pod" "kubectl cp box:/www/file $COPY >/dev/null && stat -c %s $COPY | grep -qx $((MB << 20)) && rm $COPY"
    "port-forward" "coproc kubectl port-forward box :80 && read -r _ _ address _ <&\$COPROC && curl -sf \$address/file | has_all &&
        kill \$COPROC_PID && wait"
)

start_box() {
    install "$KUBECTL" "$ROOT/usr/local/bin/kubectl" &&
        eventually 30 k run box --image="$BUSYBOX" -- sh -c "mkdir /www && truncate -s ${MB}M /www/file && exec httpd -f -h /www" &&
        k wait pod/box --for=condition=Ready --timeout=120s
}

cpu_ms_of() { # units
    local unit
    for unit; do on node cat "/proc/$(on node systemctl show --value -p MainPID "$unit")/stat"; done |
        awk -v hz="$(getconf CLK_TCK)" '{ticks += $14 + $15} END {print int(1000 * ticks / hz)}'
}

# Prints the median in MB/s, and the CPU seconds per GB of the two servers and of containerd.
measure() { # true for WebSocket or false for SPDY, command
    local run began rates=() servers runtime
    servers=$(cpu_ms_of kube-apiserver kubelet) runtime=$(cpu_ms_of runtime)
    for ((run = 0; run < RUNS; run++)); do
        began=$(now_ms)
        on node env KUBECONFIG=/etc/kubernetes/admin.conf KUBECTL_{REMOTE_COMMAND,PORT_FORWARD}_WEBSOCKETS="$1" \
            bash -o pipefail -c "has_all() { wc -c | grep -qx $((MB << 20)); }; $2" || { echo UNMEASURED - - && return; }
        rates+=($((MB * 1000 / ($(now_ms) - began))))
    done
    servers=$(($(cpu_ms_of kube-apiserver kubelet) - servers)) runtime=$(($(cpu_ms_of runtime) - runtime))
    echo "$(median "${rates[@]}") $(awk "BEGIN {printf \"%.2f %.2f\", $servers / ($MB * $RUNS), $runtime / ($MB * $RUNS)}")"
}

measure_all() {
    local i
    for ((i = 0; i < ${#TRANSFERS[@]}; i += 2)); do
        echo "$(measure true "${TRANSFERS[i + 1]}") ${TRANSFERS[i]}, WebSocket"
        echo "$(measure false "${TRANSFERS[i + 1]}") ${TRANSFERS[i]}, SPDY"
    done
}

switch_to_skiff() { replace kube-apiserver skiff && replace kubelet skiff && eventually 60 k exec box -- true; }

prerequisite "Kubernetes runs" kubeadm_cluster_start
prerequisite "the pod runs" start_box
theirs=$(measure_all)
prerequisite "Skiff's apiserver and kubelet take over" switch_to_skiff
ours=$(measure_all)
echo "Streams of $MB MB, median of $RUNS (goal: twice Kubernetes' rate, or the limit of the client)"
printf '%-32s %19s   %s\n' '' MB/s 'CPU seconds per GB: apiserver and kubelet; containerd'
printf '%-32s %8s %10s   %8s %10s %12s\n' '' Skiff Kubernetes Skiff Kubernetes containerd
while read -r rate cpu runtime_cpu label && read -r their_rate their_cpu _ <&3; do
    printf '%-32s %8s %10s   %8s %10s %12s\n' "$label" "$rate" "$their_rate" "$cpu" "$their_cpu" "$runtime_cpu"
done <<<"$ours" 3<<<"$theirs"
