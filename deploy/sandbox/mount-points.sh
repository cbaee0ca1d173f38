# shellcheck shell=bash
# The empty directories of this machine, such as /var/lib/kubelet, over which hosts mount their own. Sourced, never run.
#
# All sandboxes on a machine share them, and removing one would detach it in every host. So whoever needs them holds a shared lock on
# MOUNT_POINTS. Whoever leaves adds the directories that it created to that file, and the last one to leave removes them all.

MOUNT_POINTS=/run/skiff-mount-points

lock_mount_points() {
    exec 7>>$MOUNT_POINTS
    chmod 600 $MOUNT_POINTS # whoever can open it can lock it
    flock --shared 7
}

# create_mount_points LIST: creates the missing ones of the directories on standard input, and records them in the file LIST. They are
# safe until the caller closes descriptor 7.
create_mount_points() {
    local path
    lock_mount_points
    while read -r path; do
        [[ ! -d $path ]] || continue
        echo "$path" >>"$1"
        mkdir -p "$path"
    done
}

# A sandbox of an earlier release holds no lock.
is_mounted_anywhere() { grep -qsF " $1 " /proc/[0-9]*/mountinfo; }

# release_mount_points LIST: gives up the directories in that file.
release_mount_points() {
    local path in_use=()
    [[ -e $1 || -s $MOUNT_POINTS ]] || return 0
    lock_mount_points
    [[ ! -e $1 ]] || cat "$1" >&7
    rm -f "$1"
    if flock --exclusive --nonblock 7; then
        while read -r path; do
            if is_mounted_anywhere "$path"; then in_use+=("$path"); else rmdir "$path" 2>/dev/null || true; fi
        done < <(sort -ru $MOUNT_POINTS)
        : >$MOUNT_POINTS
        ((${#in_use[@]} == 0)) || printf '%s\n' "${in_use[@]}" >&7
    fi
    exec 7>&-
}
