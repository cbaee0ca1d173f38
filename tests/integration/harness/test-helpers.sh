#!/usr/bin/env bash
# The checks of tests/lib.sh fail when they should, and the lint check finds the forms that do not.
# suite: tier=quick seconds=4 covers=tests/lib.sh,tests/tools,tests/lint
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

program() { # status, standard output, standard error
    printf '%s' "${2:-}"
    printf '%s' "${3:-}" >&2
    return "$1"
}
failing_pipeline() { program 1 | cat; }
verdict() { # wanted, command...: the command runs in a subshell, so it is not counted
    local got=false
    ! ("${@:2}") >/dev/null 2>&1 || got=true
    check_equal "$1: ${*:2}" "$1" $got
}
verdict true fails_with 'is forbidden' program 1 '' 'it is forbidden'
verdict false fails_with 'is forbidden' program 1 '' 'connection refused'
verdict false fails_with 'is forbidden' program 0 'it is forbidden'
verdict false fails_with '' program 1
verdict false fails_with false
verdict true not_found program 1 '' 'Error from server (NotFound): pods "a" not found'
verdict false not_found program 1 '' 'Error from server (NotFound): the server could not find the requested resource'
verdict false not_found program 127 '' 'kubectl: command not found'
verdict true prints_nothing program 0 '' 'No resources found'
verdict false prints_nothing program 0 pod/a
verdict false prints_nothing program 1
verdict false prints_nothing failing_pipeline
verdict true lacks b program 0 a
verdict false lacks b printf 'a\nb'
verdict false lacks b program 1 a
verdict false lacks '(' program 0 a
verdict false check what
verdict false fails_with 'denied|' program 1
verdict true check_output what early program 0 deployment/early
verdict false check_output what early program 1 '' 'deployments.apps "early" not found'
verdict false check_output what late program 0 deployment/early
verdict false check_output what '^' program 0 anything
verdict true check_equal what a a
verdict false check_equal what '' ''
verdict true eventually_output 0 ready program 0 ready
verdict false eventually_output 0 ready program 0 pending
verdict false eventually_output 0 ready program 1 ready
verdict true up_to 10 '^2$' seq 3
verdict false up_to 10 '^4$' seq 3
at_once() { PATIENCE=0 "$@"; }
verdict true at_once comes_to what ready program 0 ready
verdict false at_once comes_to what ready program 1 ready
with_sums_of() { FAILED=0 && add_checks_of "$@" && finish; }
verdict true with_sums_of program 0 '1 passed, 0 failed'
verdict false with_sums_of program 1 '1 passed, 0 failed'
verdict false with_sums_of program 0 '1 passed, 1 failed'
verdict false with_sums_of program 0 1

sets_variable() { variable=changed; }
prerequisite what sets_variable
check_equal "a prerequisite runs in the suite's own shell" changed "$variable"
suite_with() { prerequisite "the set-up" "$@"; echo "the suite goes on"; }
check_fails "one that fails shows its output" '\| no space left' suite_with program 1 '' 'no space left'
check_lacks "and ends the suite" 'goes on' echo "$LAST_OUTPUT"
check_fails "also if it is part of another one" '\| no space left' suite_with prerequisite inner program 1 'no space left'

# A checkout whose kubectl was never downloaded.
machines_without_kubectl() {
    . tests/tools/machines.sh
    build_or_copy() { mkdir -p "$MACHINES/$1/etc" && touch "$MACHINES/$1/skiff_1.deb"; }
    MACHINES=$work/machines
    mkdir -p "$work/checkout/build/images" && cd "$work/checkout" && touch build/images/busybox.tar && prepare_machines
    echo "the suite goes on"
}
check_fails "a suite with machines ends if there is no kubectl to copy" 'cannot stat .*/kubectl' machines_without_kubectl
check_lacks "before its first check" 'goes on' echo "$LAST_OUTPUT"

# The forms are in a data file, where the lint check does not look by itself.
while read -r kind form; do
    printf '%b\n' "$form" >"$work/form"
    case $kind in
    weak) check_fails "weak: $form" 'form:1: ' tests/lint/assertions.py shell "$work/form" ;;
    sound) check_empty "sound: $form" tests/lint/assertions.py shell "$work/form" ;;
    esac
done <tests/lint/shell-forms.txt
printf 'static void helper(void)\n{\n    ck_assert(1);\n}\nSTART_TEST(one)\n{\n    helper();\n}\nEND_TEST\nSTART_TEST(two)\n{\n    run();\n}\nEND_TEST\n' >"$work/test.c"
check_fails "a unit test without an assertion is found" ':10: two asserts nothing' tests/lint/assertions.py unit "$work/test.c"
check_lacks "one that asserts through a helper is not" ' one ' echo "$LAST_OUTPUT"
finish
