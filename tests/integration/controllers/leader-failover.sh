#!/usr/bin/env bash
# A leader with a rival has a short Lease, survives a stalled store, and is replaced when its control plane freezes. What it then
# sends, or had sent, is not stored.
# suite: tier=full seconds=25 covers=scheduler,controller-manager,common/client,apiserver/storage
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
directory=$(mktemp -d)
echo '{apiVersion: audit.k8s.io/v1, kind: Policy, omitStages: [RequestReceived],
  rules: [{level: Metadata, verbs: [create, update, patch, delete]}]}' >"$directory.policy"
control_plane_prepare "$directory" "${SKIFF_TEST_PORT:-26440}"
mv "$directory.policy" "$CP_DIR/policy"
for i in 0 1 2; do control_plane_member $i; done
for i in 0 1; do
    CP_APISERVER_FLAGS=(--audit-policy-file="$CP_DIR/policy" --audit-log-path="$CP_DIR/audit$i.log")
    control_plane_apiserver $i
done
prerequisite "the apiservers are ready" eventually 20 "${CURL[@]}" -f --fail-early "$API/readyz" "$API2/readyz"
sed "s,$API,$API2," "$KUBECONFIG" >"$CP_DIR/1.kubeconfig"
cp "$KUBECONFIG" "$CP_DIR/0.kubeconfig"

LEASES=/apis/coordination.k8s.io/v1/namespaces/kube-system/leases
PROGRAMS=(scheduler controller-manager)
declare -A pid
start_candidates() { # index of the control plane
    local program
    for program in "${PROGRAMS[@]}"; do
        SKIFF_LEADER_INSTANCE=cp$1 "build/bin/$program" --kubeconfig="$CP_DIR/$1.kubeconfig" --secure-port=0 \
            --leader-elect-lease-duration=250s --leader-elect-renew-deadline=200s --leader-elect-min-lease-duration=3s \
            2>>"$CP_DIR/$program$1.log" &
        pid[$program$1]=$!
        CP_PIDS+=($!)
    done
}
leases() { api_get "$LEASES" "[.items[].spec | $1] | join(\" \")"; }
holders() { leases '.holderIdentity | split("_")[0]'; }
post() { api_status "$1" -H 'Content-Type: application/json' -d "$2" "${@:3}"; } # path, JSON, curl's arguments
create_replica_set() {
    post /apis/apps/v1/namespaces/default/replicasets '{"metadata": {"name": "'"$1"'"},
        "spec": {"selector": {"matchLabels": {"a": "'"$1"'"}},
        "template": {"metadata": {"labels": {"a": "'"$1"'"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}}}}'
}
# There is no node, so the scheduler's verdict on the pod shows that both programs work.
pods_of() { api_get "/api/v1/namespaces/default/pods?labelSelector=a%3D$1" '[.items[].status.conditions[]?.reason] | join(" ")'; }
leads_store() {
    "${CURL[@]}" --unix-socket "$CP_DIR/m$1.sock" -d '{}' http://localhost/v3/maintenance/status |
        jq -en 'input | .leader == .header.member_id'
}
store_leader() { for i in 0 1 2; do leads_store $i >/dev/null && echo $i && return; done; }
writes_besides_leases() { jq -r 'select(.userAgent | startswith("kube-")) | .objectRef.resource' "$CP_DIR/audit0.log" | grep -vc leases; }

for program in "${PROGRAMS[@]}"; do
    check_fails "the $program refuses a Lease that is too short to be safe" 'must be 0, or between 3s and' \
        "build/bin/$program" --kubeconfig="$KUBECONFIG" --leader-elect-min-lease-duration=1s --validate-only
done

start_candidates 0
comes_to "leaders without rivals have long Leases" '^250 250$' leases .leaseDurationSeconds
start_candidates 1
comes_to "rivals make them short" '^3 3$' leases .leaseDurationSeconds

kill -STOP "${CP_MEMBER[@]}"
sleep 5
kill -CONT "${CP_MEMBER[@]}"
comes_to "a store that stalls for longer than the Leases makes them grow" '^true true$' leases '.leaseDurationSeconds > 3'
check_output "a ReplicaSet is created after the stall" '^201$' create_replica_set stalled
comes_to "its pod is created and considered" '^Unschedulable$' pods_of stalled
comes_to "the Leases shrink again" '^3 3$' leases .leaseDurationSeconds
check_output "the stall has replaced no leader" '^cp0 cp0$' holders

revision=$(api_get "$LEASES/kube-scheduler" .metadata.resourceVersion)
write_as_scheduler() { post /api/v1/namespaces/default/configmaps '{"metadata": {"name": "'"$1"'"}}' -H "Skiff-Lease: $2"; }
renewed() { [[ $(api_get "$LEASES/kube-scheduler" .metadata.resourceVersion) -gt $revision ]]; }
check "the scheduler renews its Lease" eventually 20 renewed
check_output "a renewal does not invalidate the leader's writes" '^201$' write_as_scheduler before "$revision kube-scheduler"
check_output "a malformed header is refused" '^400$' write_as_scheduler malformed kube-scheduler

# A client that does not use the loopback address pings its apiserver.
sed 's,//127.0.0.1:,//localhost:,' "$KUBECONFIG" >"$CP_DIR/2.kubeconfig"
build/bin/scheduler --kubeconfig="$CP_DIR/2.kubeconfig" --secure-port=$((CP_PORT + 12)) 2>"$CP_DIR/remote.log" &
remote=$!
CP_PIDS+=("$remote")
prerequisite "a remote client watches" eventually 20 curl -fk "https://127.0.0.1:$((CP_PORT + 12))/readyz"

member=$(eventually_output 20 '[0-2]' store_leader)
frozen=("${pid[scheduler0]}" "${pid[controller-manager0]}" "${CP_APISERVER[0]}" "${CP_MEMBER[member]}")
kill -STOP "${frozen[@]}"
API=$API2
check_output "a ReplicaSet is created while the leaders of the store and of both programs are frozen" '^201$' create_replica_set frozen
comes_to "the rivals take over long before the configured lease duration" '^cp1 cp1$' holders
comes_to "the new leaders create and consider the pod" '^Unschedulable$' pods_of frozen
check_output "a write that the old scheduler had sent is refused" '^403$' write_as_scheduler after "$revision kube-scheduler"
check "the remote client gives up its watches at the frozen apiserver" eventually 15 grep -q 'Watch ended' "$CP_DIR/remote.log"
control_plane_kill "$remote"

# With free Leases and work to do, the old leaders have every reason to go on.
kill "${pid[scheduler1]}" "${pid[controller-manager1]}"
comes_to "the new leaders give their Leases up" '^true true$' leases '(.holderIdentity // "") == ""'
check_output "a ReplicaSet is created while nobody leads" '^201$' create_replica_set thawed
kill -CONT "${CP_APISERVER[0]}" "${CP_MEMBER[member]}"
prerequisite "the first apiserver is ready again" eventually 20 "${CURL[@]}" -f "https://127.0.0.1:$((CP_PORT + 10))/readyz"
writes=$(writes_besides_leases)
kill -CONT "${frozen[@]}"
for program in "${PROGRAMS[@]}"; do
    check "the old $program exits after the thaw" eventually 20 has_ended "${pid[${program}0]}"
done
check_equal "the old leaders have sent no write after the thaw" "$writes" "$(writes_besides_leases)"
finish
