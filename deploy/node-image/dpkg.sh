# shellcheck shell=bash
# Writes dpkg's database for packages that are only unpacked, so that `apt-get install` works on a node.

# Prints the package's entry of the file `status`.
status_entry() { # control directory, root
    local file
    sed '/^Package:/a Status: install ok installed' "$1/control"
    if grep -qs '^/' "$1/conffiles"; then
        echo Conffiles:
        grep '^/' "$1/conffiles" | while read -r file; do
            echo " $file $(md5sum <"$2$file" | cut -d' ' -f1)"
        done
    fi
    echo
}

record_triggers() { # file, package, database
    local directive trigger suffix
    while read -r directive trigger; do
        [[ $directive == interest* ]] || continue
        [[ $directive == *-noawait ]] && suffix=/noawait || suffix=
        if [[ $trigger == /* ]]; then
            echo "$trigger $2$suffix" >>"$3/triggers/File"
        else
            echo "$2$suffix" >>"$3/triggers/$trigger"
        fi
    done <"$1"
}

# install_without_scripts DEB ROOT
install_without_scripts() {
    local database=$2/var/lib/dpkg control=$1.control name=${1##*/} file
    name=${name%%_*}
    mkdir -p "$database"/{alternatives,info,triggers,updates}
    echo 1 >"$database/info/format"
    dpkg-deb --control "$1" "$control"
    ! grep -qx 'Multi-Arch: same' "$control/control" || name+=:$ARCH
    dpkg-deb --fsys-tarfile "$1" | tar -C "$2" --no-same-owner --keep-directory-symlink --quoting-style=literal -xvf - |
        sed 's|^\./$|./.|; s|^\.||; s|/$||' >"$database/info/$name.list"
    status_entry "$control" "$2" >>"$database/status"
    [[ ! -e $control/triggers ]] || record_triggers "$control/triggers" "$name" "$database"
    for file in "$control"/*; do
        [[ $file == */@(control|shlibs|symbols) ]] || mv "$file" "$database/info/$name.${file##*/}"
    done
}

# prepare_for_apt RELEASE: in the image's root. As in Debian's images for containers, a new package starts no service.
prepare_for_apt() {
    local keyring=/usr/share/keyrings/debian-archive-keyring.gpg
    printf 'Types: deb\nURIs: http://deb.debian.org/%s\nSuites: %s\nComponents: main\nSigned-By: %s\n\n' \
        debian "$1 $1-updates" $keyring debian-security "$1-security" $keyring >etc/apt/sources.list.d/debian.sources
    echo 'Acquire::Languages "none";' >etc/apt/apt.conf.d/no-languages
    printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin usr/sbin/policy-rc.d
    mkdir -p usr/share/man/man{1..8}
    : >var/lib/dpkg/available
    # /var is a volume, which may outlive the container and the packages that were installed in it.
    mkdir -p usr/lib/sysimage
    mv var/lib/dpkg usr/lib/sysimage/
    ln -s ../../usr/lib/sysimage/dpkg var/lib/dpkg
}
