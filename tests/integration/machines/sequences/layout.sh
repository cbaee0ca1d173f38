# shellcheck shell=bash disable=SC2016
# The directories of a machine, and the user's own files in them. A disk is a directory in /disks that is mounted or linked to.
DIRECTORIES=(/etc/kubernetes /var/lib/etcd-lite /var/lib/etcd-lite/data /var/lib/kubelet /var/log/pods /var/lib/skiff /var/lib/skiff/volumes
    /srv/ssd /srv/ssd/backups)
# Some of these resemble Skiff's names.
FOREIGN_NAMES=('my photos/a.jpg' .hidden admin.conf.backup data.old/member pki/mine.key plugins/mine.so pvc-notes my_own_notes scheduled-work.tar.gz)

note_foreign() { on "$1" sh -c 'printf "%s\n" "$@" >>/root/foreign' - "${@:2}"; }

add_foreign_files() { # machine, directory
    local paths=("${FOREIGN_NAMES[@]/#/$2/}")
    on "$1" sh -ec 'for path; do mkdir -p "${path%/*}"; echo "$path" >"$path"; done' - "${paths[@]}" && note_foreign "$1" "$2" "${paths[@]}"
}

make_directory() { # machine, directory, kind
    local disk=/disks/disk${2//\//-}
    case $3 in
    missing) return ;;
    plain) on "$1" mkdir -p "$2"; return ;;
    link) on "$1" mkdir -p "$disk" "${2%/*}" && on "$1" ln -s "$disk" "$2" ;;
    mount) on "$1" sh -ec 'mkdir -p "$1" "$2"; echo "$1 $(realpath "$2") none bind" >>/etc/fstab; mount "$(realpath "$2")"' - "$disk" "$2" ;;
    esac && add_foreign_files "$1" "$2"
}

# containerd sets the mode of its root directory.
describe_foreign_files() {
    on "$1" bash -ec 'mapfile -t paths </root/foreign; stat -c "%N %F %a %u" "${paths[@]}"; grep --directories=skip "" "${paths[@]}"' |
        sed -E "s|^('/srv/ssd' directory) [0-7]+|\1|"
}
foreign_files_are_unchanged() { describe_foreign_files "$1" | diff "$MACHINES/$1.foreign" -; }

lay_out() { # machine
    local directory kind images backups
    on "$1" sh -c 'mkdir -p /disks /srv; rm -f /etc/fstab; touch /etc/fstab'
    for directory in "${DIRECTORIES[@]}"; do
        pick kind plain missing shared link mount mount
        kind=${LAYOUT:-$kind}
        # Earlier releases refuse an existing data directory, and delete other files among the logs.
        [[ -z ${FIRST_PACKAGE:-} || ! $directory =~ /(data|pods)$ ]] || kind=missing
        must "$directory on $1: $kind" make_directory "$1" "$directory" "$kind"
    done
    pick images /var/lib/skiff/containerd /srv/ssd
    pick backups /var/lib/skiff/backups /srv/ssd/backups /srv/ssd
    must "images go to $images, which has a disk inside it, and backups to $backups" make_directory "$1" "$images/usb" mount
    printf '# A comment.\ncontainerd: {root: %s}\nbackup: {directory: %s}\n' "$images" "$backups" |
        on "$1" sh -c 'mkdir -p /etc/kubernetes && cat >/etc/kubernetes/skiff.yaml'
    describe_foreign_files "$1" >"$MACHINES/$1.foreign"
}

# Prints the files in those directories that are neither the user's, nor volumes or backups. A killed command may leave a temporary file
# (NAME.XXXXXX), which cannot be told from the user's.
files_of_skiff() {
    on "$1" bash -c '
        for top in "$@" /var/log/containers /var/lib/cni /var/lib/skiff-restore; do [ ! -d "$top" ] || find "$top/" ! -xtype d; done |
            grep -vxFf /root/foreign | grep -vE "/volumes/pvc-|\.tar\.gz|/skiff\.yaml($|\.rejected)|\.[[:alnum:]]{6}$" | sort -u' - "${DIRECTORIES[@]}"
}
