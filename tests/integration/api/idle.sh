#!/usr/bin/env bash
# An idle control plane keeps its address without a new lease, has few threads, and still notices every change.
#   STORE=etcd tests/integration/api/idle.sh    runs it on etcd
# suite: tier=full seconds=35 covers=apiserver/server,common/client
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
work=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$work"' EXIT
port=${PORT:-35900} key=$(printf /registry/masterleases/192.0.2.9 | base64)

store() { "${CURL[@]}" --fail --data "$2" "https://127.0.0.1:$port/v3/$1" | jq -r "$3"; } # method, request, jq's filter
lease_of_address() { store kv/range "{\"key\":\"$key\"}" '.kvs[0].lease'; }
has_few_threads() { (($(awk '$1 == "Threads:" {print $2}' "/proc/$manager/status") <= 25)); }

CP_SINGLE=1 CP_APISERVER_FLAGS=(--advertise-address=192.0.2.9) # a loopback address is not published
control_plane_prepare "$work/plane" "$port" "${STORE:-lite}"
control_plane_member 0
control_plane_apiserver 0
prerequisite "the apiserver is ready" eventually 30 "${CURL[@]}" --fail "$API/readyz"
build/bin/controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 >"$work/manager.log" 2>&1 &
manager=$!
CP_PIDS+=("$manager")
comes_to "the controllers work" '^200$' api_status /api/v1/namespaces/default/serviceaccounts/default

# A round that takes over half a second changes the lease's duration, so one of several periods has to do.
keeps_lease() {
    local before
    before=$(lease_of_address) && sleep 16 && [[ $before =~ ^[0-9]+$ && $(lease_of_address) == "$before" ]]
}
check "the apiserver's address outlives its 15 seconds without a new lease" eventually 40 keeps_lease
check "the controller-manager has few threads while nothing happens" eventually 20 has_few_threads
api_apply /api/v1/namespaces/later '{apiVersion: v1, kind: Namespace, metadata: {name: later}}'
comes_to "its quiet watches and idle controllers then handle a new namespace" '^200$' \
    api_status /api/v1/namespaces/later/serviceaccounts/default

store kv/deleterange "{\"key\":\"$key\"}" . >/dev/null
comes_to "an address that was deleted from the store is written again" '^[0-9]+$' lease_of_address
store lease/revoke "{\"ID\":\"$(lease_of_address)\"}" . >/dev/null
comes_to "so is one whose lease was revoked" '^[0-9]+$' lease_of_address
kill "$manager"
check "the controller-manager stops while its watches have no threads" eventually 20 has_ended "$manager"
finish
