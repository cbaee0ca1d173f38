# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# The steps. Each function action_NAME starts and ends with a working cluster on the machine "one".
SETTINGS=/etc/kubernetes/skiff.yaml

# first_attempt MACHINE COMMAND...: does nothing, runs the command, or interrupts it by a signal or a power cut.
first_attempt() {
    local how delay
    pick how nothing nothing repeat INT KILL power
    pick delay 0.02 0.05 0.1 0.2 0.4 0.7 1 1.5 2.5
    [ "$how" != nothing ] || return 0
    [ "$how" != repeat ] || how=KILL delay=0
    echo "        a first attempt, with $how after $delay s (0: never): ${*:2:3}"
    on "$1" timeout --signal "${how/power/KILL}" "$delay" "${@:2}" >>"$MACHINES.log" 2>&1 </dev/null
    [ "$how" != power ] || must "the power is cut and returns" reboot_machine "$1"
} 2>>"$MACHINES.log"

run_skiff() {
    first_attempt one skiff "$@"
    must "skiff $*" on one skiff "$@"
}

set_up_cluster() {
    run_skiff init --disable ingress,dns
    must "the image is imported" import_busybox one
    must "the application is deployed" deploy_application
    write_data
    on one sh -c 'echo /mnt/former-disk >>/etc/kubernetes/skiff-disks'
    action_backup
    [ -z "${FIRST_PACKAGE:-}" ] || action_reinstall
}

action_backup() {
    first_attempt one skiff backup
    must "the API answers" first_answer_is "$in_store" stored
    must "skiff backup" on one skiff backup
    last_backup=${LAST_OUTPUT##*$'\n'}
    remember_backup "$last_backup"
}

# Also after a restore: a backup from the time without a quorum has that Node, and status rightly reports it.
delete_lost_node() { must "the lost Node is deleted" k delete node two --ignore-not-found; }

action_restore() {
    local path before kept
    pick path "${backup_paths[@]}"
    before=$(set_aside_directories)
    run_skiff restore --yes "$path"
    kept=$(set_aside_directories | grep -vxF "$before" | head -n 1)
    must "the replaced data is kept in $kept" test -n "$kept"
    remember_backup "$kept"
    in_store=${in_backup[$path]}
    delete_lost_node
}

action_verify() { run_skiff restore --verify "$last_backup"; }
action_init_again() { run_skiff init; }
action_renew() { run_skiff certs renew; }
action_power_cut() { must "the power is cut and returns" reboot_machine one; }
action_reinstall() { must "the package is installed" install_package one "$PACKAGE"; }

action_add_name() {
    on one sh -c "echo '# Comment $newest.' >>$SETTINGS"
    run_skiff certs add-name "name-$newest.test"
    must "the comment is kept" on one grep -x "# Comment $newest." $SETTINGS
}

add_setting() { on one sh -c 'printf "%s\n" --- "$1" >>"$2"' - "$1" $SETTINGS; }

action_upgrade_and_roll_back() {
    add_setting 'scheduler: {extraArgs: {v: 3}}'
    run_skiff upgrade
    must "the flag is in use" on one pgrep -f 'bin/scheduler .*--v=3'
    write_data
    must "skiff rollback" on one skiff rollback --yes
    must "the flag is gone" lacks '--v=3' on one pgrep -af bin/scheduler
}

action_bad_setting() {
    local setting
    pick setting 'apiServer: {extraArgs: {mistake: 1}}' 'mistake: 1' 'apiServer: {extraArgs: {audit-policy-file: /mistake}}'
    add_setting "$setting"
    first_attempt one skiff upgrade
    must "an upgrade with $setting fails" fails_with mistake on one skiff upgrade
    action_power_cut
    must "the application answers all the same" first_answer_is "$newest" page
    must "skiff rollback" on one skiff rollback --yes
}

action_dry_runs() {
    must "reset --dry-run" on one skiff reset --dry-run --delete-volumes
    must "lists the volume" has_line '^Would delete /var/lib/skiff/volumes/pvc-' "$LAST_OUTPUT"
    must "restore --dry-run" on one skiff restore --dry-run "$last_backup"
    must "upgrade --dry-run" on one skiff upgrade --dry-run
    must "the only control plane cannot leave" fails_with 'only control plane' on one skiff leave --yes
}

action_remove_package() {
    must "the package is removed" on one dpkg --remove skiff
    check_files
    action_reinstall
}

check_wiped() {
    forget_set_aside_directories
    must "no file of Skiff's is left" prints_nothing files_of_skiff one
    must "the user's settings are kept" on one grep -x '# A comment.' $SETTINGS
    check_files
}

restore_wiped_machine() {
    must "status is not ok" fails_with 'not part of a cluster' on one skiff status
    run_skiff restore --yes "$last_backup"
    in_store=${in_backup[$last_backup]}
    must "it does not expect the former machine's disks" lacks former-disk on one find /etc/kubernetes/ -name skiff-disks -exec cat {} +
    must "the image is imported" import_busybox one
}

action_reset() {
    local listed
    on one install -D /etc/kubernetes/pki/ca.key "${last_backup%/*}/.skiff-command-one.incomplete/ca.key" # as a killed backup leaves it
    must "reset --dry-run" on one skiff reset --dry-run
    listed=$(sed -n 's/^Would delete //p' <<<"$LAST_OUTPUT")
    must "lists the store" has_line '^/var/lib/etcd-lite/data/member$' "$listed"
    run_skiff reset --yes
    must "what was listed is gone" on one sh -ec 'for path in $1; do echo "$path"; test ! -e "$path"; done' - "$listed"
    check_wiped
    restore_wiped_machine
}

purge() {
    must "the package is purged" on one dpkg --purge skiff
    check_wiped
}

action_purge() {
    purge
    action_reinstall
    restore_wiped_machine
}

# The machine boots without one disk and those below it. They are not in fstab meanwhile, so Skiff itself must know of them.
action_late_disk() {
    local disks disk
    mapfile -t disks < <(on one awk '$1 !~ /etc-kubernetes|var-log|usb/ {print $2}' /etc/fstab)
    [ ${#disks[@]} -gt 0 ] || { action_power_cut && return; }
    pick disk "${disks[@]}"
    disk=${LATE_DISK:-$disk}
    on one sh -c 'mv /etc/fstab /root/fstab; grep -vE "^[^ ]+ $1[ /]|^/disks/disk$(echo "$1" | tr / -)-" /root/fstab >/etc/fstab' - "$disk"
    must "the machine boots without $disk" reboot_machine one
    must "status is ok only if the application answers, and else says why" eventually 60 status_is_truthful
    must "no empty data is served" shows_no_wrong_data
    must "the disk arrives" on one sh -c 'mv /root/fstab /etc/fstab && mount -a'
}

# A member that was interrupted just as the store removed it cannot know that, and is told to reset.
finish_leaving() {
    local output
    output=$(on two skiff leave --yes 2>&1) && return
    echo "$output"
    has_line 'not part of a cluster' "$output" && return
    has_line 'cannot leave the store' "$output" && lacks '^ok +store.*two' on one skiff status && on two skiff reset --yes
}

action_join_and_leave() {
    local role join
    pick role '' --control-plane
    new_machine two 192.0.2.20
    lay_out two
    read -ra join < <(on one skiff token create ${role:+"$role"})
    first_attempt two "${join[@]}"
    must "a second machine joins $role" on two "${join[@]}"
    must "leave --dry-run" on two skiff leave --dry-run
    must "lists its keys" has_line '^Would delete /etc/kubernetes/pki/kube-proxy.key$' "$LAST_OUTPUT"
    first_attempt two skiff leave --yes
    must "it leaves" eventually 30 finish_leaving
    must "no file of Skiff's is left there" prints_nothing files_of_skiff two
    must "and its other files are unchanged" foreign_files_are_unchanged two
    [ -n "$role" ] || must "its Node is removed" on one skiff leave --yes two
    cut_power two
}

action_lose_quorum() {
    new_machine two 192.0.2.20
    must "a second control plane joins" on two sh -c "$(on one skiff token create --control-plane)"
    write_data
    must "and is lost" cut_power two
    action_power_cut
    must "status names the way out" eventually 30 fails_with 'skiff recover' on one skiff status
    # A backup may fail now, but one that succeeds must be complete.
    if on one skiff backup "/root/$newest.tar.gz" >>"$MACHINES.log" 2>&1; then remember_backup "/root/$newest.tar.gz"; fi
    run_skiff recover --yes
    delete_lost_node
}
