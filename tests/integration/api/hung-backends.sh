#!/usr/bin/env bash
# Pods, kubelets, aggregated servers and webhooks that hang or flood: their requests hold no thread, end with their clients, leave room
# for other users, and do not keep the apiserver from exiting (hung-backends/checks.py). Arguments choose some of its parts.
# suite: tier=full seconds=60 covers=apiserver,common/http
[ -n "${OWN_NETWORK:-}" ] || OWN_NETWORK=1 exec unshare --net "$BASH" "$0" "$@"
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
ip link set lo up && ip address add 192.0.2.1/32 dev lo || exit 1 # the proxy refuses loopback addresses
work=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$work"' EXIT
ulimit -n hard
printf '%s\n' alice,alice,1,tenants bob,bob,2,tenants >"$work/tokens"
CP_SINGLE=1 CP_APISERVER_FLAGS=(--token-auth-file="$work/tokens" --disable-admission-plugins=ServiceAccount)
control_plane_prepare "$work/cluster" 25900
control_plane_member 0
control_plane_apiserver 0
CP_LAUNCHER="prlimit --nofile=1000" control_plane_apiserver 1
/usr/bin/python3 tests/integration/api/hung-backends/backends.py "$CP_DIR/pki" &
CP_PIDS+=($!)
prerequisite "the first apiserver starts" eventually 30 "${CURL[@]}" -f "$API/readyz"
prerequisite "the second apiserver starts" eventually 30 "${CURL[@]}" -f "$API2/readyz"
add_checks_of /usr/bin/python3 tests/integration/api/hung-backends/checks.py "$CP_DIR/pki" "$API" "$API2" "${CP_APISERVER[@]}" "$@"
for i in 0 1; do
    kill "${CP_APISERVER[i]}" 2>/dev/null
    eventually 10 has_ended "${CP_APISERVER[i]}" || kill -9 "${CP_APISERVER[i]}"
    wait "${CP_APISERVER[i]}"
    check_equal "apiserver $i exits with status 0" 0 $?
done
finish
