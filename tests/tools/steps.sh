# shellcheck shell=bash
# Divides a long test into steps, so that `make test-everything` can continue it after an interruption. Source it after tests/lib.sh.
# tests/everything sets these; without them, every step runs and nothing is recorded:
#   TEST_JOURNAL   a file with a line for each run of a step: its path, the commit, its seconds, and the checks that passed and failed
#   TEST_COMMITS   the commits whose results count, beginning with the one under test
#   TEST_STEP      the path of the step that is running, such as test-vm/nfs

# passed_before NAME: if the step's last run has passed, says so and sets $earlier_checks.
passed_before() {
    [[ -n ${TEST_JOURNAL:-} ]] || return 1
    local commit failed
    read -r _ commit _ earlier_checks failed < <(awk -v path="${TEST_STEP:+$TEST_STEP/}$1" \
        '$1 == path && NF == 5 && index(ENVIRON["TEST_COMMITS"], $2) {last = $0} END {print last}' "$TEST_JOURNAL")
    [[ $failed == 0 ]] && echo "  ok    $1 has already passed on $commit"
}

short_commit() { git rev-parse HEAD | cut -c-12; }
uncommitted_files() { git --no-optional-locks status --porcelain; }
checkout_is_unchanged() { [[ $(short_commit) == "${TEST_COMMITS%% *}" && -z $(uncommitted_files) ]]; }

record_step() { # name, seconds, passed, failed
    [[ -n ${TEST_JOURNAL:-} ]] && checkout_is_unchanged || return 0
    echo "${TEST_STEP:+$TEST_STEP/}$1 ${TEST_COMMITS%% *} $2 $3 $4" >>"$TEST_JOURNAL"
}

# step NAME COMMAND...: add_checks_of, unless the step has passed before. Fails if one of its checks does.
step() {
    local began=$SECONDS passed=$PASSED failed=$FAILED earlier_checks
    if passed_before "$1"; then
        PASSED=$((PASSED + earlier_checks))
        return 0
    fi
    echo "== $1"
    # Scripts that clean up after Ctrl-C exit normally, and bash would then go on to the next step.
    trap 'exit 130' INT
    TEST_STEP=${TEST_STEP:+$TEST_STEP/}$1 add_checks_of "${@:2}"
    ((PASSED > passed || FAILED > failed)) || FAILED=$((FAILED + 1))
    record_step "$1" $((SECONDS - began)) $((PASSED - passed)) $((FAILED - failed))
    ((FAILED == failed)) || { echo "  FAIL  the step $1" && return 1; }
}
