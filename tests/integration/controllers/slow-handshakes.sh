#!/usr/bin/env bash
# Where TLS handshakes are slow, the scheduler and the controller-manager start and work without losing their Leases,
# the apiserver spends no time on clients that have given up, and the sandbox's scripts keep waiting.
# suite: tier=full seconds=30 covers=scheduler,controller-manager,common/client,common/http,deploy/lib
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-26440}"
control_plane_member 0
control_plane_apiserver 0
prerequisite "the apiserver is ready" eventually 20 "${CURL[@]}" -f "$API/readyz"

late_hello() { python3 tests/integration/controllers/late_hello.py "${CP_APISERVER[0]}" $((CP_PORT + 10)) "$1"; }
check_output "a stalled apiserver answers a client that has waited" '^answered$' late_hello waits
check_output "it makes no handshake for a client that has given up" '^closed$' late_hello leaves

cp "$KUBECONFIG" "$CP_DIR/admin.kubeconfig"
sandbox_kubectl() {
    bash -c '. deploy/lib.sh; . deploy/lib/kubectl.sh; CLUSTER=$1; patient_kubectl --cache-dir= "${@:2}"' - "$CP_DIR" "$@"
}
kill -STOP "${CP_APISERVER[0]}"
sandbox_kubectl get --raw /readyz >"$CP_DIR/kubectl.out" 2>"$CP_DIR/kubectl.err" &
eventually 30 test -s "$CP_DIR/kubectl.err"
kill -CONT "${CP_APISERVER[0]}"
wait $!
check_equal "the sandbox's kubectl outlasts a handshake that times out" '0 ok' "$? $(<"$CP_DIR/kubectl.out")"
check_fails "it reports any other error" '^Error from server \(NotFound\)' sandbox_kubectl get pod missing

python3 tests/integration/controllers/slow_handshakes.py $((CP_PORT + 11)) $((CP_PORT + 10)) 0.4 >"$CP_DIR/relay.log" &
CP_PIDS+=($!)
prerequisite "the slow relay listens" eventually 20 grep -q ready "$CP_DIR/relay.log"
sed "s,$API,$API2," "$KUBECONFIG" >"$CP_DIR/slow.kubeconfig"

# The ReplicaSets give many workers something to do as soon as they start.
for i in {1..20}; do
    api_apply "/apis/apps/v1/namespaces/default/replicasets/r$i" "{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: r$i},
        spec: {selector: {matchLabels: {a: r$i}}, template: {metadata: {labels: {a: r$i}}, spec: {containers: [{name: a, image: a}]}}}}"
done

declare -A pid
start() {
    "build/bin/$1" --kubeconfig="$CP_DIR/slow.kubeconfig" --secure-port=0 "${@:2}" 2>"$CP_DIR/$1.log" &
    pid[$1]=$!
    CP_PIDS+=($!)
}
start scheduler
start controller-manager --use-service-account-credentials

# There is no node, so the scheduler's verdict on a pod shows that both programs work.
considered_pods() { api_get /api/v1/pods '[.items[].status.conditions[]? | select(.reason == "Unschedulable")] | length'; }
is_over() { has_ended "${pid[scheduler]}" || has_ended "${pid[controller-manager]}" || [[ $(considered_pods) == 20 ]]; }
eventually 30 is_over
check_equal "all pods are created and considered" 20 "$(considered_pods)"
for program in scheduler controller-manager; do
    check_equal "the $program has taken its Lease and kept it" 'Became leader' \
        "$(grep -oE 'Became leader|Lost leadership' "$CP_DIR/$program.log")"
done
finish
