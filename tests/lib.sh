# Sourced by every test script. A script's last line is "N passed, N failed".
#   check "what must be true" COMMAND...        passes when COMMAND succeeds; shows its output otherwise
#   check_output "what" 'REGEX' COMMAND...      passes when COMMAND's output (both streams) matches REGEX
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

check() {
    local what=$1
    shift
    if LAST_OUTPUT=$("$@" 2>&1 </dev/null); then
        pass "$what"
    else
        fail "$what" "\$ $*
$LAST_OUTPUT"
        return 1
    fi
}

check_fails() {
    local what=$1
    shift
    if LAST_OUTPUT=$("$@" 2>&1 </dev/null); then
        fail "$what" "\$ $*   (succeeded, must not)
$LAST_OUTPUT"
        return 1
    fi
    pass "$what"
}

# has_line REGEX TEXT: as grep, which need not be started for most of the thousands of short answers.
has_line() { [[ $2 != *$'\n'* && $2 =~ $1 ]] || grep -qE -- "$1" <<<"$2"; }

check_output() {
    local what=$1 regex=$2
    shift 2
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
    until output=$("$@" 2>&1 </dev/null) && has_line "$regex" "$output"; do
        [ $SECONDS -lt $end ] || break
        pause $((tries++))
    done
    printf '%s\n' "$output"
}

# comes_to "what" 'REGEX' COMMAND...: passes when COMMAND's output matches sooner or later.
comes_to() { check_output "$1" "$2" eventually_output 20 "${@:2}"; }
