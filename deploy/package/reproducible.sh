# shellcheck shell=bash
# Keeps the time of the build and the user's umask out of packages and archives. Sourced after target.sh, never run.

# Fails outside a git checkout, even if the sources lie within another project's.
checkout_git() { [[ -e $ROOT/.git ]] && git -C "$ROOT" "$@" 2>/dev/null; }

# `git archive` gives every file the commit's time, so such sources get the same value as a clone.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(checkout_git log -1 --no-show-signature --format=%ct || stat -c %Y "$ROOT/VERSION")}
[[ $SOURCE_DATE_EPOCH =~ ^(0|[1-9][0-9]{0,10})$ ]] || { echo "SOURCE_DATE_EPOCH must be a number of seconds since 1970." >&2 && exit 2; }
export SOURCE_DATE_EPOCH

# normalize_tree DIRECTORY: sets the modes and times of its files.
# Installed releases recognize new programs by size and time, so two different builds of one commit, such as before and after an update of
# a library, need different times. A checksum of the contents chooses one within the day before the commit.
normalize_tree() {
    local checksum day=86400
    checksum=$(cd "$1" && { package_version && find . -type f -print0 | sort -z | xargs -0 cksum; } | cksum)
    chmod -R u=rwX,go=rX,a-s "$1"
    find "$1" -exec touch --no-dereference --date="@$(((SOURCE_DATE_EPOCH > day ? SOURCE_DATE_EPOCH : day) - ${checksum% *} % day))" {} +
}

compress() {
    local level=${COMPRESSION:-6}
    gzip --no-name "-$((level > 9 ? 9 : level))"
}

# pack_tree DIRECTORY: writes a compressed tar archive of it to standard output.
pack_tree() {
    normalize_tree "$1"
    tar -C "${1%/*}" --format=gnu --sort=name --owner=0 --group=0 --numeric-owner -cf - "${1##*/}" | compress
}

# installed_kibibytes DIRECTORY: as dpkg-gencontrol counts. The result of du depends on the file system.
installed_kibibytes() { find "$1" -printf '%y %s\n' | awk '{sum += $1 == "f" ? int(($2 + 1023) / 1024) : 1} END {print sum}'; }
