#!/usr/bin/env bash
# The apiserver on values that kube-apiserver 1.34 has stored, and on values that nobody can read: while it runs, and after a restart.
# tests/conformance/data/run --record renews the recording.
# suite: tier=ci seconds=3 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
CP_APISERVER_FLAGS=(--event-ttl=2h --default-unreachable-toleration-seconds=7) # as other installers set them
CP_APISERVER_FLAGS+=(--feature-gates=VolumeLimitScaling=false)               # it has a default that the recorded server lacks
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-25940}"
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
# The second apiserver starts when the script asks for it, on a store that has these values.
mkfifo "$CP_DIR/start"
(read -r _ <"$CP_DIR/start" && control_plane_apiserver 1 && trap 'kill "${CP_APISERVER[1]}"' TERM && wait) &
second=$!
python3 -B tests/integration/api/foreign-values/checks.py "$API" "$API2" "https://127.0.0.1:$CP_PORT" "$CP_DIR"
status=$?
kill "$second"
exit $status
