#!/usr/bin/env bash
# A crash fails the suite in which it happens, although all of its checks pass. Deliberate kills and refusals to start do not.
# Each kind of crash is reported with a backtrace.
# suite: tier=quick seconds=9 needs=host covers=tests/tools,common/program
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh

# The suites that this one runs.
case ${1:-} in
signal)
    build/bin/etcd-lite --data-dir="$TEST_LOGS/data" >/dev/null 2>&1 &
    check "the store starts" eventually 20 curl -sf http://127.0.0.1:2379/version
    kill "-$2" $!
    wait
    ;;
refusal) check_fails "a wrong flag is refused" 'no-such-flag' build/bin/apiserver --no-such-flag ;;
pod-log)
    check "a pod logs a report" install -D /dev/null build/cluster/hosts/a/var/log/pods/kube-system_dns_1/dns/0.log
    echo 'stderr F dns/zone.c:1:2: runtime error: null pointer' >build/cluster/hosts/a/var/log/pods/kube-system_dns_1/dns/0.log
    ;;
esac
[ $# -eq 0 ] || { finish; exit; }

ulimit -c 0
TEST_LOGS=$(mktemp -d)
export TEST_LOGS
trap 'rm -rf "$TEST_LOGS"' EXIT
{
    for signal in SEGV KILL ABRT TERM; do echo "$signal tests/tools/apart bash $0 signal $signal"; done
    for name in refusal pod-log; do echo "$name tests/tools/apart bash $0 $name"; done
} >"$TEST_LOGS/queue"
check "the suites run" tests/tools/run-suites "$TEST_LOGS/queue"
for name in SEGV ABRT pod-log; do check_output "$name fails its suite" "^$name 1 1 " cat "$TEST_LOGS/results"; done
for name in KILL TERM refusal; do check_output "$name does not" "^$name 1 0 " cat "$TEST_LOGS/results"; done
check_output "the suite's log shows the report" 'etcd-lite\[[0-9]+\] crashed: signal SIGSEGV|Sanitizer: SEGV' cat "$TEST_LOGS/SEGV.log"

# Sanitizers write their own reports.
[ -z "${SAN:-}" ] || { finish; exit; }
check "a program that crashes on request is built" make -s build/bin/tests/crasher
mkdir "$TEST_LOGS/symbols" && cp build/bin/tests/crasher "$TEST_LOGS/symbols" && strip -o "$TEST_LOGS/crasher" build/bin/tests/crasher
crash() { # kind, threads
    { env -u SKIFF_FAULT_LOG "$TEST_LOGS/crasher" "$@"; } >"$TEST_LOGS/report" 2>&1
    echo "status $?"
    deploy/release/symbolize "$TEST_LOGS/symbols" <"$TEST_LOGS/report"
}
while read -r kind threads status reason; do
    check_output "$kind on $threads threads: the backtrace names the function" \
        "at crasher\+0x[0-9a-f]+ crash_$kind" crash "$kind" "$threads"
    summary=$(sed 's/^crasher\[[0-9]*\] *//' <<<"$LAST_OUTPUT" | head -n 3 | paste -sd '|')
    check_output "after the reason, the version and the build ID" \
        "^status $status\|crashed: $reason\|Skiff v$(<VERSION), build ID [0-9a-f]{40}$" echo "$summary"
done <<'TABLE'
write 0 139 signal SIGSEGV at address 0x0
write 8 139 signal SIGSEGV at address 0x0
call 0 139 signal SIGSEGV at address 0x0
overflow 0 139 signal SIGSEGV at address 0x[0-9a-f]+
overflow 1 139 signal SIGSEGV at address 0x[0-9a-f]+
heap 1 134 signal SIGABRT
exit 1 3 it exited without a request to stop
TABLE
check_fails "another build's symbols are not used" 'no crash report with the build ID' \
    deploy/release/symbolize build/bin <"$TEST_LOGS/report"
finish
