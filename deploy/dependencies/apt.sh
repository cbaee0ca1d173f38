# shellcheck shell=bash
# Questions to dpkg and apt, and packages that are unpacked instead of installed. Sourced after lib.sh, never run.

# listed_packages LIST|PACKAGE...
listed_packages() {
    local list
    for list; do
        if [[ -f $list ]]; then cat "$list"; else echo "$list"; fi
    done
}

# The installed packages of this machine's architecture, including held ones, and the names that they provide.
installed_packages() {
    dpkg-query -W -f '${db:Status-Status} ${Architecture} ${Package} ${Provides}\n' | sed 's/([^)]*)//g; s/,/ /g' |
        awk -v native="$(dpkg --print-architecture)" '$1 ~ /^(installed|triggers)/ && ($2 == native || $2 == "all") {for (i = 3; i <= NF; i++) print $i}'
}

# offered_packages PACKAGE...: those that are installed or can be.
offered_packages() {
    LC_ALL=C apt-cache policy "$@" 2>/dev/null | awk '/^[^ ]/ {name = $1; sub(/:.*/, "", name)} $1 == "Candidate:" && $2 != "(none)" {print name}'
}

# A repository that does not answer must not stop us: the packages may come from another.
update_package_lists() { apt-get update -qq || echo "Some package lists could not be updated. Continuing with the others." >&2; }

# record_package DEB ROOT: notes that the package was unpacked there, in the place where image scanners look if there is no dpkg.
PACKAGE_RECORDS=var/lib/dpkg/status.d
record_package() {
    local file=${1##*/}
    mkdir -p "$2/$PACKAGE_RECORDS"
    dpkg-deb --field "$1" >"$2/$PACKAGE_RECORDS/${file%%_*}"
}

# unpack_package PACKAGE DIRECTORY
unpack_package() (
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    cd "$work" || exit
    download=(apt-get download -qq -o APT::Sandbox::User=root "$1")
    "${download[@]}" 2>/dev/null || { update_package_lists && "${download[@]}"; } || exit
    mkdir -p "$2"
    dpkg-deb --extract ./*.deb "$2" && record_package ./*.deb "$2"
)
