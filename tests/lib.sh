# Sourced by every test script. A script's last line is "N passed, N failed".
#   check "what must be true" COMMAND...        passes when COMMAND succeeds; shows its output otherwise
#   check_output "what" 'REGEX' COMMAND...      passes when COMMAND's output (both streams) matches REGEX
#   check_fails "what" 'REGEX' COMMAND...       passes when COMMAND fails and its output (both streams) matches REGEX
#   check_empty "what" COMMAND...               passes when COMMAND succeeds and prints nothing on standard output
#   check_lacks "what" 'REGEX' COMMAND...       passes when COMMAND succeeds and no line of its standard output matches REGEX
#   fails_with, prints_nothing, lacks           the last three as conditions, without "what": for `eventually`
#   not_found COMMAND...                        a condition: kubectl fails because the object does not exist
#   eventually SECONDS COMMAND...               repeats COMMAND until it succeeds; false after SECONDS * PATIENCE
#   up_to SECONDS 'REGEX' COMMAND...            prints the output of a program that goes on by itself up to the line that matches, and ends it
#   finish                                      prints the sums; the script's exit status
case ${1:-} in
--help)
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
    exit 0
    ;;
esac
# How many times longer than on a quiet machine all may take: tests run beside each other and beside whatever else there is.
export PATIENCE=${PATIENCE:-4}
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
    [ -z "${2:-}" ] || printf '%s\n' "$2" | head -n 40 | sed 's/^/        | /'
}

# Records what the suite is waiting for, which is reported if it misses its deadline (tests/tools/deadline.sh).
waiting_for() { [ -z "${SUITE_WAITS_FOR:-}" ] || printf '%s\n' "${what:+$what: }$*" 2>/dev/null >"$SUITE_WAITS_FOR" || true; }

check() {
    local what=$1
    shift
    waiting_for "$@"
    if LAST_OUTPUT=$("$@" 2>&1 </dev/null); then
        pass "$what"
    else
        fail "$what" "\$ $*
$LAST_OUTPUT"
        return 1
    fi
}

# has_line REGEX TEXT: as grep, which need not be started for most of the thousands of short answers.
has_line() { [[ $2 != *$'\n'* && $2 =~ $1 ]] || grep -qE -- "$1" <<<"$2"; }

# The conditions below say why when they are false.
fails_with() {
    local output status=0
    output=$("${@:2}" 2>&1) || status=$?
    printf '%s\n' "$output"
    if [ $# -lt 2 ] || [ -z "$1" ]; then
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

check_fails() { check "$1" fails_with "${@:2}"; }
check_empty() { check "$1" prints_nothing "${@:2}"; }
check_lacks() { check "$1" lacks "${@:2}"; }

check_output() {
    local what=$1 regex=$2
    shift 2
    waiting_for "$@"
    LAST_OUTPUT=$("$@" 2>&1 </dev/null)
    if has_line "$regex" "$LAST_OUTPUT"; then
        pass "$what"
    else
        fail "$what" "\$ $*
wanted: $regex
$LAST_OUTPUT"
        return 1
    fi
}

check_equal() {
    local what=$1 wanted=$2 got=$3
    if [ "$wanted" = "$got" ]; then
        pass "$what"
    else
        fail "$what" "wanted: $wanted
got:    $got"
        return 1
    fi
}

# The pause before another try, after so many: they take processor time that others wait for.
pause() { if [ "$1" -lt 8 ]; then sleep "0.$(($1 / 2 * 2 + 2))"; else sleep 1; fi; }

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
    local line
    while IFS= read -r line; do
        printf '%s\n' "$line"
        [[ ! $line =~ $2 ]] || break
    done < <(exec timeout $(($1 * PATIENCE)) "${@:3}" 2>&1 </dev/null)
    kill $! 2>/dev/null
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

# add_checks_of COMMAND...: runs another suite; its last sums count as ours, and a failure where it has none.
add_checks_of() {
    local output ok bad
    output=$(mktemp)
    "$@" | tee "$output"
    read -r ok _ bad _ < <(tail -n 1 "$output")
    rm -f "$output"
    [[ $ok$bad =~ ^[0-9]+$ ]] || ok=0 bad=1
    PASSED=$((PASSED + ok))
    FAILED=$((FAILED + bad))
}

finish() {
    printf '%d passed, %d failed\n' "$PASSED" "$FAILED"
    [ "$FAILED" -eq 0 ] && [ "$PASSED" -gt 0 ]
}

# eventually_output SECONDS REGEX COMMAND...: repeats until the output matches, prints the last output.
eventually_output() {
    local end=$((SECONDS + $1 * PATIENCE)) regex=$2 output tries=0
    shift 2
    waiting_for "$@"
    until output=$("$@" 2>&1 </dev/null) && has_line "$regex" "$output"; do
        [ $SECONDS -lt $end ] || break
        pause $((tries++))
    done
    printf '%s\n' "$output"
}

# comes_to "what" 'REGEX' COMMAND...: passes when COMMAND's output matches sooner or later.
comes_to() { check_output "$1" "$2" eventually_output 20 "${@:2}"; }
