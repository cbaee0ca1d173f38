# shellcheck shell=bash
# The long form of the suite integration-setting-sequences: every value once, and then ROUNDS random sequences of STEPS steps, every third
# one on a worker. SEED is that of the first round.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
first=${SEED:-$RANDOM}
PLAIN=1 add_checks_of tests/integration/machines/setting-sequences.sh
for ((round = 0; round < ${ROUNDS:-3}; round++)); do
    machine=one
    [ $((round % 3)) -ne 2 ] || machine=worker
    TARGET=$machine add_checks_of tests/integration/machines/setting-sequences.sh $((first + round)) "${STEPS:-30}"
done
finish
