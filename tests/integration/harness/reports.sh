#!/usr/bin/env bash
# What the runner prints for suites that pass and fail, which suites it takes for failed, and the JUnit XML.
# suite: tier=quick seconds=6 covers=tests/tools
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh

# The suites that this one runs.
case ${1:-} in
passes) pass "a good check" ;;
fails)
    pass "a good check"
    check_output 'a <bad> & "odd" check' '^0$' sh -c 'seq 100; printf "\033\377"' # the failing line
    ;;
in-subshell) pass "a good check" && (fail "a check that is not counted") ;;
misspelled) pass "a good check" && check_equals "a check that does not run" a b ;;
exits) echo "the set-up failed" && exit 3 ;;
esac
[ $# -eq 0 ] || { finish; exit; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
run_suites() { # V, name...
    local name
    for name in "${@:2}"; do echo "$name bash $0 $name"; done >"$work/queue"
    TEST_LOGS=$work V=$1 LIVE='' tests/tools/run-suites "$work/queue"
}
check_output "a suite that passes has a line" '^ok +passes +1 checks +[0-9]+ s$' run_suites '' passes
check_equal "and only one" 1 "$(wc -l <<<"$LAST_OUTPUT")"
check_output "V=1 prints its checks" '^  ok +a good check$' run_suites 1 passes

rm "$work/results"
run_suites '' passes fails in-subshell misspelled exits >"$work/output"
line=$(grep -n -m 1 'the failing line' "$0" | cut -d: -f1)
check_output "a suite that fails says how often" '^FAIL +fails +1 of 2 checks' cat "$work/output"
check_output "with the file and line of the check" "^ +\| at .*harness/reports.sh:$line\$" cat "$work/output"
check_output "and all that the command printed" '^ +\| 100$' cat "$work/output"
check_lacks "but without the checks that passed" 'a good check' cat "$work/output"
for name in in-subshell misspelled exits; do
    check_output "the suite $name fails" "^$name [01] 1 " cat "$work/results"
done
check_output "a command that does not exist is named" 'FAIL .*check_equals: command not found' cat "$work/output"
check_output "the end of the log explains a missing result" '\| the set-up failed' cat "$work/output"

# A line for each test case: its suite, its name, whether it failed, and its line.
junit_cases() {
    tests/tools/report.py junit "$work" | python3 -c 'import sys, xml.dom.minidom
for case in xml.dom.minidom.parse(sys.stdin.buffer).getElementsByTagName("testcase"):
    print(*map(case.getAttribute, ("classname", "name", "line")), len(case.getElementsByTagName("failure")), sep="|")'
}
check_output "the JUnit XML has the checks that passed" '^passes\|a good check\|\|0$' junit_cases
check_output "and those that failed, whatever they printed" "^fails\|a <bad> & \"odd\" check\|$line\|1\$" junit_cases
check_output "and a suite without a result" '^exits\|the suite runs properly.*\|1$' junit_cases
finish
