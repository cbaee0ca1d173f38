#!/usr/bin/env bash
# tests/integration/machines/sequences.sh [SEED [STEPS]]: a random sequence of skiff commands, some interrupted or repeated, on a
# machine whose directories are plain, missing, shared with other files, links or mounts. After each step the other files must be unchanged
# and the newest data must be there. At the end every backup is restored and the package is purged. The seed fixes all choices, but not
# how far an interrupted command gets. These variables replace choices:
#   ACTIONS='backup reset'        the steps, from sequences/actions.sh
#   LAYOUT=mount                  the kind of every directory
#   LATE_DISK=/var/lib/skiff      the mount point that the step late_disk leaves out
#   FIRST_PACKAGE=skiff.deb       an earlier release that sets the machine up, and is then upgraded
# suite: tier=ci seconds=43 needs=host,machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[ -n "${SEQUENCES_APART:-}" ] || SEQUENCES_APART=1 exec tests/tools/apart bash tests/integration/machines/sequences.sh "$@"
. tests/tools/machines.sh
. tests/integration/machines/sequences/random.sh
. tests/integration/machines/sequences/layout.sh
. tests/integration/machines/sequences/model.sh
. tests/integration/machines/sequences/actions.sh
# The default seed gives a restore, a late disk, dry runs and a reset. Choose it again after you add an action.
seed=${1:-3084} steps=${2:-4}

# Each action comes once before any comes again.
choose_actions() {
    local remaining=() index
    while [ ${#actions[@]} -lt "$steps" ]; do
        [ ${#remaining[@]} -gt 0 ] || mapfile -t remaining < <(compgen -A function action_ | LC_ALL=C sort)
        pick index "${!remaining[@]}"
        actions+=("${remaining[index]#action_}")
        unset 'remaining[index]'
    done
}

read -ra actions <<<"${ACTIONS:-}"
[ ${#actions[@]} -gt 0 ] || choose_actions
echo "-- seed $seed: ${actions[*]}"
prepare_machines
PACKAGE=${FIRST_PACKAGE:-$PACKAGE} new_machine one 192.0.2.10
lay_out one
set_up_cluster
for action in "${actions[@]}"; do
    echo "-- $action, after $SECONDS s"
    write_data
    "action_$action"
    check_everything
done
echo "-- every backup restores, after $SECONDS s"
restore_every_backup
echo "-- the end, after $SECONDS s"
purge
must "the package is installed again" install_package one "$PACKAGE"
must "volumes are deleted on request" on one skiff reset --yes --delete-volumes
must "and are gone" prints_nothing on one find /var/lib /disks -name 'pvc-*-*'
must "other files are unchanged" foreign_files_are_unchanged one
finish
