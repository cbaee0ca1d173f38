#!/usr/bin/env bash
# faulty-operators.sh [SEEDS]: `--faults all` finds four classic bugs within 20 seeds, and the corrected operators pass SEEDS seeds (5).
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
seeds=${1:-5}
skiff_test=(build/bin/skiff test --controllers=serviceaccount)
operator=("$(python3 -c 'import sys; print(sys.executable)')" -B tests/integration/test-clusters/faults/operators.py)

find_bug() {
    local seed
    for seed in {1..20}; do
        "${skiff_test[@]}" --faults all --seed "$seed" -- "${operator[@]}" "$1" faulty &>/dev/null
        (($? != 3)) || { echo "$seed" && return; }
    done
    return 1
}
passes_all() { seq "$seeds" | xargs -P 4 -I SEED "${skiff_test[@]}" --faults all --seed SEED -- "${operator[@]}" "$1" correct; }

for name in created-twice early-finalizer stale-cache missed-deletion; do
    # On a busy machine, a watch can lag without our help.
    check "$name passes without faults" eventually 10 "${skiff_test[@]}" -- "${operator[@]}" $name faulty
    check "  is caught under faults" find_bug $name && echo "        by seed $LAST_OUTPUT"
    check "  and its corrected twin passes $seeds seeds" passes_all $name
done
finish
