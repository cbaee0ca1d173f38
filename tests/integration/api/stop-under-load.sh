#!/usr/bin/env bash
# tests/integration/api/stop-under-load.sh [ROUNDS]: an apiserver and a store member get SIGTERM while clients connect, watch, read and write.
# Both must exit with status 0.
# suite: tier=ci seconds=6 covers=apiserver,etcd-lite,common/http
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
export MALLOC_PERTURB_=165 # freed memory is overwritten, so that its use shows without a sanitizer
work=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$work"' EXIT
echo 'secret,admin,admin,system:masters' >"$work/tokens"
CP_APISERVER_FLAGS=(--token-auth-file="$work/tokens")
control_plane_start "$work/cluster" 24790
check_equal "the control plane starts" 0 $?
CONFIGMAPS=/api/v1/namespaces/default/configmaps

clients=()
start_client() { # h2load's arguments
    h2load -H 'Authorization: Bearer secret' -H 'Content-Type: application/json' -n 1000000 "$@" >/dev/null 2>&1 &
    clients+=($!)
}
start_clients() { # label for this round's objects
    echo "{\"metadata\": {\"generateName\": \"load-\", \"labels\": {\"$1\": \"\"}}}" >"$work/object"
    start_client -c 2 -m 20 "$API/api/v1/"{secrets,pods}"?watch=1"{,"&resourceVersion="{0,1}}
    start_client -c 1000 -r 1 --rate-period 10ms --h1 "$API/api/v1/nodes?watch=1"
    start_client -c 2 -m 4 --rps 200 "$API"{/readyz,/api/v1/namespaces{,/default}}
    start_client -c 4 --rps 100 -d "$work/object" "$API$CONFIGMAPS"
    eventually 30 has_objects "$1"
}
has_objects() { [ "$(api_get "$CONFIGMAPS?limit=10&labelSelector=$1" '.items | length')" = 10 ]; }
check_stops() { # what, process
    kill "$2"
    eventually 30 has_ended "$2" || kill -9 "$2"
    wait "$2"
    check_equal "$1 stops cleanly" 0 $?
}

for round in $(seq "${1:-4}"); do
    start_clients "round-$round"
    check_equal "round $round: the clients are served" 0 $?
    if ((round % 2 == 0)); then
        check_stops "the store member" "${CP_MEMBER[0]}"
        control_plane_member 0
    fi
    check_stops "the apiserver" "${CP_APISERVER[0]}"
    control_plane_kill "${clients[@]}"
    clients=()
    control_plane_apiserver 0
    check "it starts again" eventually 30 "${CURL[@]}" -f "$API/readyz"
done
finish
