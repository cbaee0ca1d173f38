# shellcheck shell=bash
# The Debian system under a node's programs. Packages are only unpacked, so this needs neither privileges nor an emulator.
# shellcheck source=dpkg.sh
. "$DEPLOY/node-image/dpkg.sh"

# Debian's essential packages, what kind's own image has, the programs of its etcd pod, and a load balancer.
BASE_PACKAGES=('?essential' adduser apt conntrack containernetworking-plugins curl e2fsprogs etcd-client ethtool haproxy iproute2 iptables jq login mawk
    mount netbase nfs-common open-iscsi openssl pigz procps runc systemd)
# User namespaces need the crun of Debian 13, and no stable release has containerd 2 yet. That program needs nothing but the C library.
BASE_RELEASE=trixie
CONTAINERD_RELEASE=forky

# unpack_release DIRECTORY RELEASE APT-ARGUMENT...: adds the packages to the directory, and their package URLs to DIRECTORY.purls.
unpack_release() (
    use_own_apt "$1.apt" "$2"
    (cd "$1.apt/archives" && apt-get -qq "${@:3}" >/dev/null)
    for deb in "$1".apt/archives/*.deb; do
        [[ $2 == "$CONTAINERD_RELEASE" || ${deb##*/} != containerd_* ]] || continue
        record_package "$deb" "$1.apt"
        install_without_scripts "$deb" "$1"
    done
    unpacked_purls "$1.apt" "debian-$([[ $2 == "$BASE_RELEASE" ]] && echo 13 || echo 14)" >>"$1.purls"
    rm -rf "$1.apt"
)

# Debian's testing release may move on to a C library that the base does not have.
check_containerd() {
    local needed present
    needed=$(dpkg-query --admindir=var/lib/dpkg --show --showformat='${Depends}' containerd | sed -n 's/.*libc6 (>= \([^)]*\)).*/\1/p')
    present=$(dpkg-query --admindir=var/lib/dpkg --show --showformat='${Version}' libc6)
    dpkg --compare-versions "$present" ge "$needed" && return
    echo "The containerd of Debian $CONTAINERD_RELEASE needs libc6 $needed, but Debian $BASE_RELEASE has $present." >&2
    return 1
}

add_alternative() { # link, program, [suffix of both...]
    local follower followers=()
    for follower in "${@:3}"; do
        followers+=(--slave "$1$follower" "${1##*/}$follower" "$2$follower")
    done
    update-alternatives --quiet --root "$PWD" --log /dev/null --install "$1" "${1##*/}" "$2" 10 "${followers[@]}"
}

# What the packages' scripts would have done.
configure_base() {
    local name
    cp usr/share/base-passwd/passwd.master etc/passwd
    cp usr/share/base-passwd/group.master etc/group
    printf '%s\n' 'messagebus:*:100:101::/nonexistent:/usr/sbin/nologin' '_rpc:*:101:65534::/run/rpcbind:/usr/sbin/nologin' \
        'statd:*:102:65534::/var/lib/nfs:/usr/sbin/nologin' >>etc/passwd
    printf '%s\n' 'messagebus:*:101:' 'systemd-journal:*:102:' >>etc/group
    cp usr/share/libc-bin/nsswitch.conf usr/share/base-files/profile usr/share/debianutils/shells etc/
    for name in auth account password session session-noninteractive; do
        echo "${name%-*} required pam_unix.so" >"etc/pam.d/common-$name"
    done
    add_alternative /usr/bin/awk /usr/bin/mawk
    add_alternative /usr/bin/which /usr/bin/which.debianutils
    for name in iptables ip6tables; do
        add_alternative /usr/sbin/$name /usr/sbin/$name-legacy -save -restore
        add_alternative /usr/sbin/$name /usr/sbin/$name-nft -save -restore
        update-alternatives --quiet --root "$PWD" --log /dev/null --set $name /usr/sbin/$name-nft
    done
    find usr/share/ca-certificates -name '*.crt' -printf '%P\n' | sort >etc/ca-certificates.conf
    cat usr/share/ca-certificates/*/*.crt >etc/ssl/certs/ca-certificates.crt
    rm -rf var/{run,lock}
    ln -s /run var/run
    ln -s /run/lock var/lock
    mkdir -p opt/cni/bin etc/{cni/net.d,containerd,kubernetes/manifests,systemd/system} usr/local/{bin,sbin,share/ca-certificates} mnt srv
    mv usr/lib/cni/{host-local,portmap,ptp} opt/cni/bin/ # as in kind's own image, for other CNIs
}

# The kernel and the devices are the computer's, so systemd starts none of the units that would set them up.
trim_base() {
    find usr/lib/systemd/system -path '*.wants/*' ! -name 'systemd-journald*' ! -name 'dbus.*' -delete
    rm -rf usr/lib/systemd/system-generators usr/lib/systemd/system/containerd.service usr/lib/cni usr/lib/*/gconv \
        usr/bin/{containerd-stress,etcdutl,halog} usr/lib/{containerd,udev/hwdb.d} etc/containerd/config.toml \
        usr/share/{bash-completion,info,lintian,locale,man,zsh,zoneinfo/right}
    # Packages bring these beside the libraries that are used.
    rm -f usr/lib/*/{libgrpc.so.*,libprotobuf.so.*,libprotoc.so.*,libgrpc_plugin_support.so.*,*.a} usr/lib/systemd/systemd-networkd*
    find usr/share/doc -type f ! -name copyright -delete
    find usr -type f -perm /6000 -exec chmod ug-s {} +
    ln -sfn multi-user.target usr/lib/systemd/system/default.target
    printf '[Journal]\nStorage=volatile\nRuntimeMaxUse=32M\nReadKMsg=no\nAudit=\n' >etc/systemd/journald.conf
    rm -f usr/lib/systemd/system/{,*.wants/}systemd-journald-audit.socket
}

# make_base DIRECTORY PACKAGE...: it is kept while these files and the list stay the same. Delete it to get Debian's updates.
make_base() {
    local stamp
    stamp=$({ cat "$DEPLOY"/node-image/{base,dpkg}.sh && echo "${@:2}"; } | sha256sum)
    [[ ! -d $1 || $(cat "$1.stamp" 2>/dev/null) != "$stamp" ]] || return 0
    echo "fetching Debian's packages for the node image"
    rm -rf "$1"{,.apt,.purls,.stamp}
    mkdir -p "$1"/usr/{bin,sbin,lib,lib64}
    ln -s usr/{bin,sbin,lib,lib64} "$1"
    unpack_release "$1" $BASE_RELEASE install --yes --download-only --no-install-recommends "${@:2}" "${BASE_PACKAGES[@]}"
    unpack_release "$1" $CONTAINERD_RELEASE download containerd
    (
        cd "$1" || exit
        check_containerd
        configure_base
        trim_base
        prepare_for_apt $BASE_RELEASE
    )
    echo "$stamp" >"$1.stamp"
}
