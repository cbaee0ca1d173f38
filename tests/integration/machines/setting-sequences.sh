#!/usr/bin/env bash
# tests/integration/machines/setting-sequences.sh [SEED [STEPS]]: a random sequence of changes of settings, on a cluster with the user's objects in
# every namespace. Each step takes a row of `skiff settings json` and one of its values from settings/values.txt. It may add a second
# setting that fails, and may interrupt the command. Afterwards nothing may be lost, the API must answer, no container may run unseen and
# no program may have crashed. The seed fixes all choices, but not how far an interrupted command gets. These variables replace choices:
#   ONLY='^containerd'     the values, as a regular expression for the lines of values.txt
#   PLAIN=1                each value once, in order, alone and without interruptions
#   TARGET=worker          the machine that is changed, which then draws only from its own settings
# suite: tier=full seconds=175 needs=host,machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[ -n "${SEQUENCES_APART:-}" ] || SEQUENCES_APART=1 exec tests/tools/apart bash tests/integration/machines/setting-sequences.sh "$@"
. tests/tools/machines.sh
. tests/integration/machines/sequences/random.sh
. tests/integration/machines/settings/model.sh
. tests/integration/machines/settings/steps.sh
seed=${1:-1} steps=${2:-6} target=${TARGET:-one}

read_table
must "every setting has values" prints_nothing settings_without_values
set_up_cluster
check_everything
[ -z "${PLAIN:-}" ] || steps=${#values[@]}
for ((step = 0; step < steps; step++)); do
    if [ -n "${PLAIN:-}" ]; then line=${values[step]}; else pick_value; fi
    write_data
    change_setting "$line"
done
finish
