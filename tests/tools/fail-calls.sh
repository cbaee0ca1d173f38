# shellcheck shell=bash
# Sourced after tests/lib.sh. build_fail_calls DIRECTORY compiles fail-calls.c into it, as $FAIL_CALLS, or ends the suite.
build_fail_calls() {
    FAIL_CALLS=$1/fail-calls
    prerequisite "fail-calls compiles" gcc -O1 -D_GNU_SOURCE -o "$FAIL_CALLS" tests/tools/fail-calls.c
}
