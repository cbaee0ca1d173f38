# shellcheck shell=bash
# The long form of the suite integration-sequences: every action once, on each of ROUNDS layouts. SEED is that of the first round.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
first=${SEED:-$RANDOM}
steps=$(grep -c '^action_' tests/integration/machines/sequences/actions.sh)
for ((round = 0; round < ${ROUNDS:-4}; round++)); do
    add_checks_of tests/integration/machines/sequences.sh $((first + round)) "$steps"
done
finish
