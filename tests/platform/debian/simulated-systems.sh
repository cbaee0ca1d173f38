# shellcheck shell=bash disable=SC2154
# Bare machines that resemble other distributions. All their programs are Debian's, and the kernel is this machine's. Sourced after
# bare-machine.sh.

# set_os_release ID ID_LIKE PRETTY_NAME CODENAME
set_os_release() { printf 'ID=%s\nID_LIKE="%s"\nPRETTY_NAME="%s"\nVERSION_CODENAME=%s\n' "$@" >"$root/usr/lib/os-release"; }

link_resolv_conf() { mkdir "$root/var/lib/resolved" && mv "$root/etc/resolv.conf" "$root/var/lib/resolved/" && ln -s ../var/lib/resolved/resolv.conf "$root/etc/"; }

make_bullseye() { make_bare_root bullseye; }

# Debian 12 with Docker and Ubuntu's names. Its apt knows neither Debian's mirror nor Debian's keys.
make_ubuntu() {
    make_bare_root bookworm docker.io && link_resolv_conf || return
    set_os_release ubuntu debian 'Ubuntu 24.04 LTS' noble
    mkdir -p "$root/lib/modules"
    echo trixie/sid >"$root/etc/debian_version"
    rm "$root"/etc/apt/{sources.list,trusted.gpg.d/*} "$root"/usr/share/keyrings/*
}

# Debian 13 with Podman, Fedora's names and its place for the CAs, and without apt, dpkg, gpgv and Perl.
make_fedora() {
    local bundle=/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem
    make_bare_root trixie ca-certificates curl gawk gpg podman uidmap xz-utils && link_resolv_conf || return
    set_os_release fedora '' 'Fedora Linux 43' ''
    install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root$bundle"
    mv "$root/etc/apt/apt.conf.d/99mirror" "$root/etc/mirror.conf"
    echo APT_CONFIG=/etc/mirror.conf >"$root/etc/sudo.env"
    echo 'Defaults env_file=/etc/sudo.env' >>"$root/etc/sudoers.d/newcomer"
    rm -rf "$root"/usr/bin/{apt*,dpkg*,gpgv,perl*} "$root"/{etc,usr/lib,var/lib}/{apt,dpkg} "$root"/etc/{debian_version,ssl/certs} \
        "$root"/usr/{share/keyrings,local/share/ca-certificates}
}
