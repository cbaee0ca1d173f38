#!/usr/bin/env bash
# Draws a start from Skiff's own spans: `skiff init` on a machine with systemd, until a pod has resolved a name.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    deploy/dependencies/tools --own-kubectl && deploy/images/build pause busybox dns ingress_controller && exec tests/tools/apart bash "$0" apart
    exit 1
fi
. tests/lib.sh
. tests/tools/machines.sh
spans=$MACHINES.spans

record_start() {
    prepare_machines && new_machine edge 192.0.2.10 || return
    tests/tools/otlp_collector.py 192.0.2.1:4318 "$spans" &
    echo 'tracing: {endpoint: "http://192.0.2.1:4318"}' >"$MACHINES/edge/root/traced.yaml"
    sync --file-system "$MACHINES"
    eventually 10 test -e "$spans" && on edge skiff init --config /root/traced.yaml && resolve_in_pod edge &&
        eventually 10 grep -q 'status.phase[^}]*Succeeded' "$spans"
}

prerequisite "a cluster starts with tracing" record_start
tests/bench/waterfall.py "$spans"
