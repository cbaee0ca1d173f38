#!/usr/bin/env bash
# An apiserver works with a store that is slower than each of its first time-outs.
# suite: tier=ci seconds=16 covers=apiserver,etcd-lite
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
MAPS=/api/v1/namespaces/default/configmaps

start_proxy() { # what is slow, seconds
    /usr/bin/python3 tests/integration/store/slow-store/proxy.py "$CP_DIR/pki" $((CP_PORT + 2)) "$CP_DIR/m0.sock" "$@" >"$CP_DIR/requests" &
    proxy=$!
    CP_PIDS+=("$proxy")
}
# Each case gets an apiserver that has seen only a quick store.
slow_down() {
    control_plane_stop
    control_plane_member 0
    start_proxy nothing 0
    control_plane_apiserver 0
    eventually 20 is_ready
    control_plane_kill "$proxy"
    start_proxy "$@"
}
is_ready() { "${CURL[@]}" -f "$API/readyz"; }
create() { "${CURL[@]}" -f --json '{"metadata":{"generateName":"map-"}}' "$API$MAPS"; }
create_and_list() { create && "${CURL[@]}" -f "$API$MAPS"; }

export CP_SINGLE=1
control_plane_prepare "$PWD/build/slow-store" 24930
use_proxy() { exec "${@/#--etcd-servers=*/--etcd-servers=https://127.0.0.1:$((CP_PORT + 2))}"; }
export CP_LAUNCHER=use_proxy

slow_down handshake 1.2
check "the apiserver is ready when a handshake takes 1.2 s" eventually 10 is_ready
slow_down /v3/kv/txn 3.2
check "a write succeeds when it takes 3.2 s" eventually 10 create
slow_down /v3/watch 2.5
check "a write is read back when the watch takes 2.5 s to start" eventually 10 create_and_list

slow_down /v3/kv/range 0
control_plane_kill "${CP_APISERVER[0]}"
control_plane_apiserver 0
check "the apiserver restarts" eventually 20 is_ready
check "a restart does not read the default roles one by one" test "$(wc -l <"$CP_DIR/requests")" -lt 100
finish
