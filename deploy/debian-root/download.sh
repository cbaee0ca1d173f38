# shellcheck shell=bash
# Downloads, verifies and unpacks Debian's packages on a system that may have neither apt nor dpkg. The functions work in the current
# directory. Sourced after ../lib.sh, never run.

# shellcheck source=../dependencies/downloads.sh
. "$DEPLOY/dependencies/downloads.sh"

RELEASE=$(listed_version debian-root)
MIRROR=${DEBIAN_MIRROR:-http://deb.debian.org/debian}
MIRROR=${MIRROR%/}
APT_HELPER=/usr/lib/apt/apt-helper

refuse() { echo "$*" >&2 && exit 1; }
has_program() { [[ -n $(type -P "$@") ]]; } # any of them

require_programs() {
    local choice missing=()
    for choice in "curl wget $APT_HELPER" 'gpg gpgv' 'xz dpkg-deb' awk find flock gzip mount tar unshare; do
        # shellcheck disable=SC2086 # one word for each alternative
        has_program $choice || missing+=("${choice%% *}")
    done
    ((${#missing[@]} == 0)) || refuse "Creating the Debian root needs these programs; install them first: ${missing[*]}"
}

# download PATH FILE: apt comes first, because it knows the system's proxy.
download() {
    if has_program $APT_HELPER; then
        $APT_HELPER -qq -o APT::Sandbox::User=root -o Acquire::Retries=3 download-file "$MIRROR/$1" "$PWD/$2" >/dev/null
    elif has_program curl; then
        curl -sSfL --retry 3 --connect-timeout 30 --speed-time 60 --output "$2" "$MIRROR/$1"
    else
        wget --quiet --tries=4 --timeout=60 --output-document="$2" "$MIRROR/$1"
    fi || refuse "Could not download $MIRROR/$1. DEBIAN_MIRROR=URL chooses another mirror."
}

# download_verified PATH FILE SHA256
download_verified() {
    download "$1" "$2"
    [[ $(sha256sum <"$2") == "$3  -" ]] || refuse "$MIRROR/$1 does not have the checksum that Debian has signed."
}

# gpgv fails if it lacks the key of any one signature, and Debian also signs with the key of its next release. So its report decides.
download_release() {
    local verify=(gpgv) report
    has_program gpgv || verify=(gpg --batch --no-autostart --no-default-keyring --verify)
    download "dists/$RELEASE/Release" Release
    download "dists/$RELEASE/Release.gpg" Release.gpg
    tr -d '\r' <"$DEPLOY/debian-root/debian-12.asc" | grep -E '^[A-Za-z0-9+/]+=*$' | base64 --decode >keys.gpg
    report=$("${verify[@]}" --homedir "$PWD" --keyring "$PWD/keys.gpg" --status-fd 1 Release.gpg Release 2>gpg.log) || true
    grep -q '^\[GNUPG:\] GOODSIG ' <<<"$report" || refuse "$(<gpg.log)"$'\n'"$MIRROR/dists/$RELEASE/Release has no valid signature of Debian."
    grep -qx "Codename: $RELEASE" Release || refuse "$MIRROR/dists/$RELEASE holds another release of Debian."
}

# Reads an index. Prints name, path and checksum of apt, the required packages and their dependencies; of alternatives, the first.
list_base_packages() {
    awk '
        function add(name) { if (name in path && name != "usrmerge" && !seen[name]++) queue[++count] = name }
        $1 == "Package:" { package = $2 }
        $1 == "Filename:" { path[package] = $2 }
        $1 == "SHA256:" { checksum[package] = $2 }
        /^(Essential: yes|Priority: required)/ { needs["apt"] = needs["apt"] "," package }
        /^(Pre-)?Depends:/ { $1 = ""; needs[package] = needs[package] "," $0 }
        END {
            add("base-passwd"); add("usr-is-merged"); add("apt"); add("ca-certificates")
            for (i = 1; i <= count; i++) {
                print queue[i], path[queue[i]], checksum[queue[i]]
                n = split(needs[queue[i]], names, /, */)
                for (k = 1; k <= n; k++) { sub(/[ :].*/, "", names[k]); add(names[k]) }
            }
        }'
}

download_listed() {
    local name path checksum
    while read -r name path checksum; do
        download_verified "$path" "$name.deb" "$checksum"
    done <"$1"
}

# download_base_packages ARCHITECTURE: as NAME.deb.
download_base_packages() {
    local index=main/binary-$1/Packages.gz
    download_release
    download_verified "dists/$RELEASE/$index" Packages.gz "$(awk -v file="$index" '$3 == file && length($1) == 64 {print $1}' Release)"
    gzip -dc Packages.gz | list_base_packages >packages
    split --number=r/4 packages part.
    in_parallel download_listed part.*
}

read_bytes() { dd if="$1" iflag=skip_bytes,count_bytes skip="$2" count="$3" bs=64K status=none; }

# files_of_package DEB: as a tar archive. See deb(5) and ar(5): each member has a header of 60 bytes, and starts at an even offset.
files_of_package() {
    local offset=8 header size
    ! has_program dpkg-deb || { dpkg-deb --fsys-tarfile "$1"; return; }
    while header=$(read_bytes "$1" $offset 60) && [[ -n $header ]]; do
        size=$((${header:48:10})) offset=$((offset + 60))
        case $header in
        data.tar.xz*) read_bytes "$1" $offset $size | xz -dc; return ;;
        data.tar.gz*) read_bytes "$1" $offset $size | gzip -dc; return ;;
        esac
        offset=$((offset + size + size % 2))
    done
    refuse "$1 is compressed in an unknown format."
}
