#!/usr/bin/env bash
# A one-machine cluster under systemd: how soon an application answers after a power cut, and how long a shutdown takes.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    deploy/dependencies/tools --own-kubectl && deploy/images/build pause busybox dns ingress_controller && exec tests/tools/apart bash "$0" apart
    exit 1
fi
. tests/lib.sh
. tests/bench/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
row() { printf '  %-62s %8s %8s\n' "$@"; }
wait_for() { POLL=0.1 prerequisite "$*" eventually 30 "$@"; }
answers() { curl -sf --noproxy '*' --max-time 0.5 "${ADDRESS[edge]}:$1"; }

boot_after_power_cut() { # description, address
    local began
    cut_power edge
    began=$(now_ms)
    boot_at edge "$2"
    wait_for answers 8000
    row "$1: a LoadBalancer Service answers (s)" "$(seconds_since "$began")" 15
    wait_for answers 80
    row "$1: its Ingress answers (s)" "$(seconds_since "$began")" 15
}

start_machines edge=192.0.2.10
set_up() { on edge skiff init && import_busybox edge && deploy_application; }
prerequisite "the machine runs the application" set_up
wait_for answers 80
echo "One machine after a power cut, counted from the start of systemd"
row "" measured goal
boot_after_power_cut "same address" 192.0.2.10
boot_after_power_cut "new address" 192.0.2.11
began=$(now_ms)
on edge systemctl --no-block poweroff
wait_for is_off edge
row "shutdown, with containers that ignore SIGTERM (s)" "$(seconds_since "$began")" ""
