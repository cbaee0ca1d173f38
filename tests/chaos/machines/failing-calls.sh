#!/usr/bin/env bash
# failing-calls.sh [PART [STRIDE [OFFSET]]]: system calls on the files of `skiff backup`, `skiff upgrade` or the kubelet fail, once and
# from then on. PART is backup, upgrade or kubelet. Every STRIDE-th call is tried, and ERRORS selects errors (tests/tools/fail-calls.c).
# With BY_FILE=1, each kind of call on each file fails instead, the first time and every time, while all others succeed.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
. tests/tools/fail-calls.sh
part=${1:-backup} stride=${2:-1} offset=${3:-1} name=$part
start_machines "$name=192.0.2.10"
root=$MACHINES/$name
build_fail_calls "$root/usr/local/bin"
must "init" on "$name" skiff init --disable ingress,dns
remember_settings
rule=$root/run-rule

lift() { rm -f "$rule"; }
keys() { cat "$root"/etc/kubernetes/pki/{ca,sa,etcd-ca}.key | cksum; }
keys_before=$(keys)
# Runs skiff under the rule, which ends with it or after a while: skiff would wait minutes for a healthy machine.
# Fails if skiff has crashed, or has failed without a word.
skiff_under_rule() {
    local timer
    { sleep 6 && lift; } >/dev/null 2>&1 &
    timer=$!
    said=$(on "$name" fail-calls /run-rule /etc/kubernetes:/etc/systemd:/var/lib:/var/tmp:/tmp:/run/skiff:/root/backups skiff "$@" 2>&1)
    status=$?
    kill "$timer" 2>/dev/null
    lift
    echo "status $status: $said"
    ((status == 0 || status == 1)) && [ -n "$said" ] && expect "the keys" "$keys_before" "$(keys)"
}

# --- a backup is whole, and a failed one leaves the earlier one ---
config_in() { tar -xzOf "$1" --exclude store.db --exclude 'skiff-*.json' | cksum && tar -tzf "$1" | sort | xargs; }
prepare_backup() {
    mkdir "$root/root/backups" && echo mine >"$root/etc/kubernetes/notes" &&
        eventually 30 test -e "$root/etc/kubernetes/skiff-store.json" -a -e "$root/etc/kubernetes/skiff-supplied.json" &&
        on "$name" skiff backup /root/whole.tar.gz
}
try_backup() {
    local file=$root/root/backups/cluster.tar.gz
    cp "$root/root/whole.tar.gz" "$file"
    touch -d yesterday "$file"
    skiff_under_rule backup /root/backups/cluster.tar.gz || return
    ((status != 0)) || [ -n "$(find "$file" -mmin -60)" ] || { echo "it has written nothing" && return 1; }
    expect "the backup" "$(config_in "$root/root/whole.tar.gz")" "$(config_in "$file")" &&
        on "$name" skiff restore --verify /root/backups/cluster.tar.gz
}

# --- an upgrade that succeeds is in force, and one that fails can be repeated ---
prepare_upgrade() { burst=100; }
is_in_force() {
    runs_with "$name" scheduler "--kube-api-burst=$burst" && k get nodes &&
        jq -en "input | (.trial | not) and (.applied.settings | tostring | contains(\"$burst\"))" \
            "$root/etc/kubernetes/skiff-state.json"
}
try_upgrade() {
    add_settings "scheduler: {extraArgs: {kube-api-burst: $((burst += 1000))}}"
    skiff_under_rule upgrade --skip-backup || return
    ((status == 0)) || on "$name" skiff upgrade --skip-backup || return
    is_in_force && expect "the units" "" "$(find "$root/etc/systemd/system" -name 'skiff*.service' -type f -empty)"
}

# --- a kubelet restarts beside a pod, and starts and removes another ---
create_pod() {
    k apply -f - <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: data, emptyDir: {}}, {name: config, configMap: {name: config}}]
  containers:
  - name: main
    image: $BUSYBOX
    command: [sh, -c, 'echo started >>/data/starts; cat /config/key /data/starts; exec sleep infinity']
    volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
YAML
}
prepare_kubelet() {
    import_busybox "$name" && k create configmap config --from-literal key=value && eventually 10 create_pod old &&
        eventually 30 has_started old || return
    install -Dm644 /dev/stdin "$root/etc/systemd/system/skiff-kubelet.service.d/failing.conf" <<END && on "$name" systemctl daemon-reload
[Service]
ExecStart=
ExecStart=fail-calls /run-rule /var/lib/kubelet:/var/log/pods:/var/log/containers /usr/lib/skiff/bin/skiff run kubelet
END
}
has_started() { [[ $(k logs "$1" 2>/dev/null) == valuestarted* ]]; }
has_started_or_failed() { [ -s "$rule.failed" ] || has_started new; }
is_undisturbed() {
    expect "the pod $1" "true 0 valuestarted value started 1" \
        "$(k get pod "$1" -o 'jsonpath={.status.containerStatuses[0].ready} {.status.containerStatuses[0].restartCount}') $(k logs "$1") $(
            k exec "$1" -- sh -c 'echo $(cat /config/key) $(cat /data/starts) $(grep -c ^127.0.0.1 /etc/hosts)')"
}
has_only_old_pod() { [ "$(find "$root/var/lib/kubelet/pods" -mindepth 1 -maxdepth 1 | wc -l)" = 1 ]; }
try_kubelet() {
    on "$name" sh -c 'systemctl stop skiff-kubelet; systemctl reset-failed; systemctl start --no-block skiff-kubelet' && create_pod new &&
        eventually 30 has_started_or_failed || return
    sleep 0.2
    lift
    eventually 30 is_undisturbed new && eventually 30 is_undisturbed old && k delete pod new --wait=false && eventually 30 has_only_old_pod
}

try_rule() {
    rm -f "$rule".*
    echo "$*" >"$rule"
    "try_$part" >"$root/said" 2>&1 && return
    fail "$part with $* ($(head -n 1 "$rule.failed" 2>/dev/null))" "$(tail -n 15 "$root/said")"
    return 1
}

# Prints "N PATTERN" for each point of failure of the last run.
points() {
    if [ -n "${BY_FILE:-}" ]; then
        sed -E 's/[0-9a-f-]{8,}|[0-9]+/*/g; s/([.-])[[:alnum:]*]{0,5}[A-Z*][[:alnum:]*]*($|\/)/\1*\2/g; s/^/1 /' "$rule.passed" | sort -u
    else
        seq -f '%g *' "$(stat -c %s "$rule.count")"
    fi
}

must "the machine is prepared" "prepare_$part"
for error in ${ERRORS:-EIO ENOSPC EROFS EMFILE TORN}; do
    try_rule "$error 0 0" || break
    prerequisite "calls that can fail with $error are seen" test -s "$rule.count"
    mapfile -t all < <(points)
    runs=0 failures=0
    for ((i = offset - 1; i < ${#all[@]}; i += stride)); do
        for last in "${all[i]%% *}" 1000000000; do
            runs=$((runs + 1))
            try_rule "$error ${all[i]%% *} $last ${all[i]#* }" || failures=$((failures + 1))
        done
    done
    check_equal "$part: $runs runs with $error, of ${#all[@]} points" 0 $failures
done
finish
