# shellcheck shell=sh
# Deleting for the maintainer scripts. `rm --one-file-system` is not enough, because it enters bind mounts of the same file system.

# has_mount PATH at|below: whether something is mounted there.
has_mount() {
    # The kernel writes a backslash, space, tab or newline in octal.
    WANTED=$1/ awk -v where="$2" '
        { gsub(/\\040/, " ", $5); gsub(/\\011/, "\t", $5); gsub(/\\012/, "\n", $5); gsub(/\\134/, "\\", $5) }
        where == "at" ? $5 "/" == ENVIRON["WANTED"] : index($5, ENVIRON["WANTED"]) == 1 { found = 1 }
        END { exit !found }' /proc/self/mountinfo
}

# remove_tree PATH: deletes it, except what is mounted at or below it. A symbolic link is deleted, not followed.
remove_tree() (
    [ -e "$1" ] || [ -L "$1" ] || return 0
    path=$(realpath "${1%/*}")/${1##*/}
    if [ ! -r /proc/self/mountinfo ]; then
        echo "$1 is kept: without /proc, mounts in it cannot be recognized."
    elif has_mount "$path" at; then
        echo "$1 is kept: it is a mount point."
    elif has_mount "$path" below; then
        for entry in "$path"/* "$path"/.[!.]* "$path"/..?*; do
            remove_tree "$entry"
        done
    else
        rm -rf --one-file-system "$path" || echo "$1 could not be deleted." >&2
    fi
)

# remove_if_empty DIRECTORY...
remove_if_empty() { rmdir "$@" 2>/dev/null || true; }
