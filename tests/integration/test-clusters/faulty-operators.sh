#!/usr/bin/env bash
# faulty-operators.sh [SEEDS]: `--search` shrinks four classic bugs to one fault each, and the corrected operators pass SEEDS seeds (5).
# suite: tier=full seconds=87 covers=tools/skiff,apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/test-plane.sh
seeds=${1:-5}
skiff_test=("$SKIFF" test --controllers=serviceaccount)
operator=("$(python3 -c 'import sys; print(sys.executable)')" -B tests/integration/test-clusters/faults/operators.py)
declare -A causes=([created-twice]='create of secrets .* its reply is lost' [early-finalizer]='delete of secrets .* is refused'
    [stale-cache]='ADDED event of secrets .* comes late' [missed-deletion]='DELETED event of configmaps .* the watch expires')

passes_all() { seq "$seeds" | xargs -P 4 -I SEED "${skiff_test[@]}" --faults all --seed SEED -- "${operator[@]}" "$1" correct; }
search() { "${skiff_test[@]}" --faults all --seed 1 --search 5m --write-rules "$work/rules" -- "${operator[@]}" "$1" faulty; }
# On a busy machine, a watch can lag without our help, and then the search refuses to go on.
is_shrunk() {
    for _ in 1 2 3 4; do fails_with "It fails when the 1st ${causes[$1]}" search "$1" && return; done
    return 1
}

for name in "${!causes[@]}"; do
    check "$name is shrunk" is_shrunk "$name"
    check_output "  to one fault" '^1$' grep -c fault: "$work/rules"
    check_fails "  whose file shows the bug" 'expected [01] Secret' \
        "${skiff_test[@]}" --faults "$work/rules" -- "${operator[@]}" "$name" faulty
    check "  and not in its corrected twin" "${skiff_test[@]}" --faults "$work/rules" -- "${operator[@]}" "$name" correct
    check "  which also passes $seeds seeds" passes_all "$name"
done
finish
