#!/usr/bin/env bash
# A suite that hangs is ended and says what it was waiting for, and one that leaves a process behind does not hold up the others.
# suite: tier=quick seconds=17 needs=host covers=tests/tools
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh

# The suites that this one runs.
case ${1:-} in
hangs) check "an answer that never comes" sleep 7001 ;;
polls) check "a pod becomes ready" eventually 7000 test -e /no/such/file ;;
resists) trap '' TERM && check "a program that ignores SIGTERM" sleep 7002 ;;
leaves)
    sleep 7003 &
    pass "a process is left behind"
    ;;
esac
[ $# -eq 0 ] || { finish; exit; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
run_suite() { # name, deadline, LIVE
    mkdir "$work/$1"
    echo "$1 bash $0 $1" >"$work/$1/queue"
    TEST_LOGS=$work/$1 TEST_DEADLINE=$2 LIVE=$3 tests/tools/run-suites "$work/$1/queue" 2>&1 | cat >"$work/$1/output"
}
run_suite hangs $((2 * PATIENCE)) 1 &
run_suite polls $((2 * PATIENCE)) '' &
run_suite resists $((2 * PATIENCE)) '' &
run_suite leaves 600 1
wait
for name in hangs polls resists; do
    check_output "$name fails" "^$name 0 1 " cat "$work/$name/results"
    check_output "at its deadline" 'FAIL +the suite ends in time: it did not finish in [0-9]+ s' cat "$work/$name/output"
done
check_output "the report names the check" 'waiting for: an answer that never comes' cat "$work/hangs/output"
check_output "and the process" '_ sleep 7001' cat "$work/hangs/hangs.log"
check_output "or the condition" 'waiting for: a pod becomes ready: test -e /no/such/file' cat "$work/polls/output"
check_output "a suite that leaves a process behind passes" '^leaves 1 0 ' cat "$work/leaves/results"
check_output "and its output is shown" '^1 passed, 0 failed' cat "$work/leaves/output"
check_lacks "no process of these suites is left" '^sleep 700' ps -eo args=

# Prints the minutes after which a silent suite is ended if it may be silent for ten, while other suites end in the first hour.
# The clock is simulated, and advances by five minutes each time that the watcher sleeps.
minutes_until_ended() (
    . tests/tools/deadline.sh
    minutes=0 SECONDS=0
    sleep() {
        minutes=$((minutes + 5)) SECONDS=$((SECONDS + 300))
        ((minutes > 60)) || echo "another 1 0 1" >>"$work/results"
    }
    end_session() { echo "$minutes"; }
    touch "$work/silent.log" "$work/results"
    TEST_DEADLINE='' SUITE_YIELDS=$1 SUITE_WAITS_FOR='' watch_suite $$ "$work/silent.log" 599
)
check_equal "other suites do not prolong a suite's time" 10 "$(minutes_until_ended "$work/no-such-file")"
check_equal "unless it yields the processors to them" 70 "$(touch "$work/yields" && minutes_until_ended "$work/yields")"
check "a command that runs behind the others says so" env SUITE_YIELDS="$work/behind" BEHIND=1 tests/tools/apart test -e "$work/behind"
check "until it ends" test ! -e "$work/behind"
finish
