# shellcheck shell=bash
# The Debian system under a node's programs. Packages are only unpacked, so this needs neither privileges nor an emulator.

BASE_PACKAGES=(base-files base-passwd bash containernetworking-plugins coreutils curl dash findutils grep gzip hostname iproute2 libc-bin mawk mount
    openssl procps sed systemd tar util-linux)
# Dependencies that only installation needs, and runc, for which crun stands in.
UNNEEDED='^(adduser|debconf|dmsetup|dpkg|init-system-helpers|libcryptsetup.*|libdb5.*|libdevmapper.*|libgdbm.*|libpam-modules.*|libperl.*|passwd|perl.*|.*-perl|runc|usrmerge)$'

unpack_base() ( # directory, packages
    use_own_apt "$1.apt"
    apt-get install -qq --yes --download-only --no-install-recommends "${@:2}" >/dev/null
    mkdir -p "$1"/usr/{bin,sbin,lib,lib64}
    ln -s usr/{bin,sbin,lib,lib64} "$1"
    for deb in "$1".apt/archives/*.deb; do
        package=${deb##*/}
        [[ ! ${package%%_*} =~ $UNNEEDED ]] || continue
        record_package "$deb" "$1"
        dpkg-deb --fsys-tarfile "$deb" | tar -C "$1" --no-same-owner --keep-directory-symlink -xf -
    done
    rm -rf "$1.apt"
)

# What the packages' scripts would have done.
configure_base() {
    cp usr/share/base-passwd/passwd.master etc/passwd
    cp usr/share/base-passwd/group.master etc/group
    echo 'messagebus:*:100:101::/nonexistent:/usr/sbin/nologin' >>etc/passwd
    printf '%s\n' 'messagebus:*:101:' 'systemd-journal:*:102:' >>etc/group
    cp usr/share/libc-bin/nsswitch.conf etc/
    ln -s mawk usr/bin/awk
    find usr/share/ca-certificates -name '*.crt' -printf '%P\n' | sort >etc/ca-certificates.conf
    cat usr/share/ca-certificates/*/*.crt >etc/ssl/certs/ca-certificates.crt
    rm -rf var/{run,lock}
    ln -s /run var/run
    mkdir -p opt/cni/bin etc/{cni/net.d,containerd,systemd/system} usr/local/share/ca-certificates
    mv usr/lib/cni/{host-local,portmap,ptp} opt/cni/bin/ # as in kind's own image, for other CNIs
}

# The kernel and the devices are the computer's, so systemd starts none of the units that would set them up.
trim_base() {
    find usr/lib/systemd/system -path '*.wants/*' ! -name 'systemd-journald*' ! -name 'dbus.*' -delete
    rm -rf usr/lib/systemd/system-generators usr/lib/systemd/system/containerd.service usr/lib/cni usr/lib/*/gconv usr/bin/containerd-* \
        etc/containerd/config.toml usr/share/{bash-completion,info,lintian,locale,man,zsh,zoneinfo/right}
    # Packages bring these beside the libraries that are used.
    rm -f usr/lib/*/{libgrpc.so.*,libprotobuf.so.*,libprotoc.so.*,libgrpc_plugin_support.so.*,*.a} usr/lib/systemd/systemd-networkd*
    find usr/share/doc -type f ! -name copyright -delete
    find usr -type f -perm /6000 -exec chmod ug-s {} +
    ln -sfn multi-user.target usr/lib/systemd/system/default.target
    printf '[Journal]\nStorage=volatile\nRuntimeMaxUse=32M\nReadKMsg=no\nAudit=\n' >etc/systemd/journald.conf
    rm -f usr/lib/systemd/system/{,*.wants/}systemd-journald-audit.socket
}

# make_base DIRECTORY PACKAGE...: it is kept while this file and the list stay the same. Delete it to get Debian's updates.
make_base() {
    local stamp
    stamp=$({ cat "${BASH_SOURCE[0]}" && echo "${@:2}"; } | sha256sum)
    [[ ! -d $1 || $(cat "$1.stamp" 2>/dev/null) != "$stamp" ]] || return 0
    echo "fetching Debian's packages for the node image"
    rm -rf "$1"{,.apt,.stamp}
    unpack_base "$@" "${BASE_PACKAGES[@]}"
    (
        cd "$1" || exit
        configure_base
        trim_base
    )
    echo "$stamp" >"$1.stamp"
}
