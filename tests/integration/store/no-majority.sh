#!/usr/bin/env bash
# Without a majority of the store, kubectl fails and says so; an election only delays it, and watches go on afterwards.
# suite: name=integration-no-majority arguments=lite tier=full seconds=20 covers=apiserver/storage
# suite: name=integration-no-majority-etcd arguments=etcd tier=full seconds=25 covers=apiserver/storage
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
prerequisite "the control plane starts" control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-26440}" "${1:-lite}"
export KUBECACHEDIR=$CP_DIR/cache
NO_MAJORITY='the store has no majority'

for i in 0 1 2; do
    kill -STOP "${CP_MEMBER[i]}"
    check "a write succeeds while member $i is frozen" k create configmap "without-$i"
    kill -CONT "${CP_MEMBER[i]}"
done

"${CURL[@]}" -N --max-time 600 "$API/api/v1/namespaces/default/configmaps?watch=true" >"$CP_DIR/watch" &
CP_PIDS+=($!)
prerequisite "a watch begins" eventually 20 grep -q without-2 "$CP_DIR/watch"

kill -STOP "${CP_MEMBER[1]}"
control_plane_kill "${CP_MEMBER[2]}"
check_fails "a read that begins with the outage names its cause" "$NO_MAJORITY" k get configmaps
check_fails "a write names it" "$NO_MAJORITY" k create configmap refused
check_fails "a read with an empty discovery cache names it" "$NO_MAJORITY" k --cache-dir="$CP_DIR/empty" get pods --all-namespaces
check_fails "kubectl apply names it" "$NO_MAJORITY" \
    k apply -f <(echo '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "applied"}}')
check "the apiserver stops waiting for the store" eventually 20 grep -q 'requests fail until it has a leader' "$CP_DIR/apiserver0.log"
check_fails "a write is then refused without being sent" "$NO_MAJORITY.*connected$" k create configmap never-sent
check_lacks "clients are not asked to retry" '^[Rr]etry-[Aa]fter' "${CURL[@]}" -i "$API/api/v1/pods"
check_output "the apiserver is not ready" '^500$' api_status /readyz

kill -CONT "${CP_MEMBER[1]}"
check "writes succeed when a majority is back" eventually 30 k create configmap afterwards
check "the refused write has had no effect" not_found k get configmap never-sent
check "the watch has gone on" eventually 20 grep -q afterwards "$CP_DIR/watch"
finish
