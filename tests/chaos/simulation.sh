#!/usr/bin/env bash
# The store in a deterministic simulation (tests/chaos/simulation/).
#   tests/chaos/simulation.sh [SCHEDULES [FIRST-SEED]]
# suite: tier=ci seconds=37 needs=uninstrumented covers=etcd-lite
# It needs uninstrumented programs, because its simulated system replaces the calls that open and map the coverage counters.
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
schedules=${1:-3000} seed=${2:-1} simulation=${BUILD:-build}/bin/store-simulation
check "the simulation builds" make -s BUILD="${BUILD:-build}" store-simulation || { finish; exit; }

report=$("$simulation" --seed "$seed" --schedules "$schedules")
echo "$report"
check_output "all schedules pass (to see one: $simulation --trace --seed N)" "^$schedules schedules, 0 failed" echo "$report"
check_lacks "they include every kind of event" '(^|, )0 ' echo "${report%simulated seconds*}"
check_output "slow clusters make progress (to see one: $simulation --slow --trace --seed N)" '^[0-9]+ schedules, 0 failed' \
    "$simulation" --slow --seed "$seed" --schedules $((schedules / 20 + 1))

events() { "$simulation" --trace "$@" | grep -E '^ *[0-9]+\.[0-9]{6} '; }
replays() {
    local together alone
    together=$(events --seed "$seed" --schedules 20) &&
        alone=$(for ((i = 0; i < 20; i++)); do events --seed $((seed + i)); done) &&
        cmp <(echo "$together") <(echo "$alone")
}
check "a seed replays exactly, alone or after others" replays
fingerprint() { "$simulation" --seed "$seed" --schedules 100 "$@" | tail -n 1; }
check_output "tracing does not change a schedule" "^100 schedules.* $(fingerprint --trace=false | grep -o 'fingerprint .*')\$" fingerprint --trace
finish
