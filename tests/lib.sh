# Sourced by every test script. A script's last line is "N passed, N failed".
#   check "what must be true" COMMAND...        passes when COMMAND succeeds; shows its output otherwise
#   check_output "what" 'REGEX' COMMAND...      passes when COMMAND succeeds and its output (both streams) matches REGEX
#   check_fails "what" 'REGEX' COMMAND...       passes when COMMAND fails and its output (both streams) matches REGEX
#   check_empty "what" COMMAND...               passes when COMMAND succeeds and prints nothing on standard output
#   check_lacks "what" 'REGEX' COMMAND...       passes when COMMAND succeeds and no line of its standard output matches REGEX
#   output_matches, fails_with, prints_nothing, lacks   the last four as conditions, without "what": for `eventually`
#   check_equal "what" WANTED GOT               passes when the two are the same, and not empty
#   comes_to "what" 'REGEX' COMMAND...          check_output, repeated until it passes
#   prerequisite "what" COMMAND...              runs COMMAND in this shell; if it fails, shows its output and ends the suite
#   not_found COMMAND...                        a condition: kubectl fails because the object does not exist
#   eventually SECONDS COMMAND...               repeats COMMAND until it succeeds; false after SECONDS * PATIENCE
#   up_to SECONDS 'REGEX' COMMAND...            prints the output of a program that goes on by itself up to the line that matches, and
#                                               ends it; false if no such line comes
#   finish                                      prints the sums; the script's exit status
case ${1:-} in
--help)
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
    exit 0
    ;;
esac
# How many times longer than on a quiet machine all may take: tests run beside each other and beside whatever else there is.
export PATIENCE=${PATIENCE:-4}
PYTHONPATH=$(realpath "${BASH_SOURCE[0]%/*}/tools")
export PYTHONPATH PYTHONDONTWRITEBYTECODE=1
export OFFLINE=1 # sandboxes of tests have no way out
PASSED=0
FAILED=0
LAST_OUTPUT=

pass() {
    PASSED=$((PASSED + 1))
    printf '  ok    %s\n' "$1"
}

fail() {
    FAILED=$((FAILED + 1))
    printf '  FAIL  %s\n' "$1"
    {
        print_callers
        [ -z "${2:-}" ] || awk 'NR <= 300; END {if (NR > 300) print "(and " NR - 300 " more lines)"}' <<<"$2"
    } | sed 's/^/        | /'
}

# The file and line of the check, and of the calls that led to it.
print_callers() {
    local frame file
    for ((frame = 1; frame < ${#BASH_SOURCE[@]}; frame++)); do
        file=${BASH_SOURCE[frame]}
        [ "$file" = "${BASH_SOURCE[0]}" ] || echo "at ${file#"$PWD/"}:${BASH_LINENO[frame - 1]}"
    done
}

# Records what the suite is waiting for, which is reported if it misses its deadline (tests/tools/deadline.sh).
waiting_for() { [ -z "${SUITE_WAITS_FOR:-}" ] || printf '%s\n' "${what:+$what: }$*" 2>/dev/null >"$SUITE_WAITS_FOR" || true; }

check() {
    local what=$1
    shift
    waiting_for "$@"
    if LAST_OUTPUT=$("${@:-no-command-was-given}" 2>&1 </dev/null); then
        pass "$what"
    else
        fail "$what" "\$ $*
$LAST_OUTPUT"
        return 1
    fi
}

prerequisite() {
    [ -z "${prerequisite_log:-}" ] || { "${@:2}"; return; } # part of another one, which reports the failure
    local what=$1 prerequisite_log
    prerequisite_log=$(mktemp)
    waiting_for "${@:2}"
    "${@:2}" &>"$prerequisite_log" && rm "$prerequisite_log" && return
    fail "$what" "$(tail -n 20 "$prerequisite_log" && rm "$prerequisite_log")"
    finish
    exit 1
}

# has_line REGEX TEXT: as grep, which need not be started for most of the thousands of short answers.
has_line() { [[ $2 != *$'\n'* && $2 =~ $1 ]] || grep -qE -- "$1" <<<"$2"; }

# Such an expression often comes from a variable that is empty by mistake.
matches_anything() { [[ '' =~ $1 && $'\1' =~ $1 ]]; }

# The conditions below say why when they are false.
output_matches() {
    local output status=0
    output=$("${@:2}" 2>&1) || status=$?
    printf '%s\n' "$output"
    if [ $# -lt 2 ] || matches_anything "$1"; then
        echo "(needs an expression that does not match everything, and a command)"
    elif ! has_line "$1" "$output"; then
        echo "(wanted: $1)"
    elif [ $status -ne 0 ]; then
        echo "(failed with status $status, but must succeed)"
    else
        return 0
    fi
    return 1
}

fails_with() {
    local output status=0
    output=$("${@:2}" 2>&1) || status=$?
    printf '%s\n' "$output"
    if [ $# -lt 2 ] || matches_anything "$1"; then
        echo "(needs the expected message and a command)"
    elif [ $status -eq 0 ]; then
        echo "(succeeded, but must fail with: $1)"
    elif ! has_line "$1" "$output"; then
        echo "(failed with status $status, but not with: $1)"
    else
        return 0
    fi
    return 1
}

not_found() { fails_with '^Error from server \(NotFound\): .*" not found' "$@"; }
has_ended() { ! kill -0 "$1" 2>/dev/null; } # PID

# lacks REGEX COMMAND...: in a pipeline inside COMMAND, every part must succeed.
lacks() {
    local output status=0
    output=$(set -o pipefail && "${@:2}") || status=$?
    if [ $# -lt 2 ] || [ $status -ne 0 ]; then
        printf '%s\n(failed with status %d, but must succeed)\n' "$output" $status
        return 1
    fi
    [ -n "$output" ] || return 0
    grep -aE -- "$1" <<<"$output"
    status=$? # 2 for an invalid expression
    [ $status -ne 1 ] || return 0
    echo "(must print nothing that matches: $1)"
    return 1
}

prints_nothing() { lacks '^' "$@"; }

check_output() { check "$1" output_matches "${@:2}"; }
check_fails() { check "$1" fails_with "${@:2}"; }
check_empty() { check "$1" prints_nothing "${@:2}"; }
check_lacks() { check "$1" lacks "${@:2}"; }

check_equal() {
    local what=$1 wanted=$2 got=$3
    if [ -z "$wanted$got" ]; then
        fail "$what" "both values are empty, as they are when two commands fail; use check_empty if that is meant"
        return 1
    elif [ "$wanted" = "$got" ]; then
        pass "$what"
    else
        fail "$what" "wanted: $wanted
got:    $got"
        return 1
    fi
}

# The pause before another try, after so many: they take processor time that others wait for.
# Benchmarks set POLL, a fixed pause in seconds.
pause() { if [ -n "${POLL:-}" ]; then [ "$POLL" = 0 ] || sleep "$POLL"; elif [ "$1" -lt 8 ]; then sleep "0.$(($1 / 2 * 2 + 2))"; else sleep 1; fi; }

eventually() {
    local end=$((SECONDS + $1 * PATIENCE)) tries=0
    shift
    waiting_for "$@"
    until "$@" >/dev/null 2>&1 </dev/null; do
        [ $SECONDS -lt $end ] || {
            "$@" </dev/null
            return $?
        }
        pause $((tries++))
    done
}

up_to() {
    local line status=1
    while IFS= read -r line; do
        printf '%s\n' "$line"
        [[ ! $line =~ $2 ]] || { status=0 && break; }
    done < <(exec timeout $(($1 * PATIENCE)) "${@:3}" 2>&1 </dev/null)
    kill $! 2>/dev/null
    return $status
}

# patiently COMMAND...: with as many times more time in an option --timeout=Ns.
patiently() {
    local word words=()
    for word; do
        [[ ! $word =~ ^--timeout=([0-9]+)s$ ]] || word=--timeout=$((BASH_REMATCH[1] * PATIENCE))s
        words+=("$word")
    done
    "${words[@]}"
}

# add_checks_of COMMAND...: runs another suite; its last sums count as ours, and a failure where it has none or fails without counting one.
add_checks_of() {
    local output status ok bad
    output=$(mktemp)
    "$@" | tee "$output"
    status=${PIPESTATUS[0]}
    read -r ok _ bad _ < <(tail -n 1 "$output")
    rm -f "$output"
    [[ "$ok $bad" =~ ^[0-9]+\ [0-9]+$ ]] || ok=0 bad=1
    ((status == 0 || bad > 0)) || bad=1
    PASSED=$((PASSED + ok))
    FAILED=$((FAILED + bad))
}

# call_steps STEP...: calls the functions step_STEP until one fails. A step that ends the test early does not leave it green.
call_steps() {
    local step
    for step; do
        echo "-- $step (after $SECONDS s)"
        "step_$step" && continue
        ((FAILED > 0)) || fail "the step $step runs to its end"
        break
    done
}

finish() {
    printf '%d passed, %d failed\n' "$PASSED" "$FAILED"
    [ "$FAILED" -eq 0 ] && [ "$PASSED" -gt 0 ]
}

# eventually_output SECONDS REGEX COMMAND...: repeats until COMMAND succeeds and its output matches, and prints that output.
# After the deadline it prints the last output and fails.
eventually_output() {
    local end=$((SECONDS + $1 * PATIENCE)) regex=$2 output status tries=0
    shift 2
    waiting_for "$@"
    until output=$("$@" 2>&1 </dev/null) && has_line "$regex" "$output"; status=$?; ((status == 0 || SECONDS >= end)); do
        pause $((tries++))
    done
    printf '%s\n' "$output"
    return $status
}

comes_to() { check_output "$1" "$2" eventually_output 20 "${@:2}"; }
