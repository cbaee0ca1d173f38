# shellcheck shell=bash disable=SC2154
# A Debian that has only sudo, make and git, and an ordinary user with a clone. Sourced after tests/lib.sh; `root` is its root directory.

CLONE=/home/newcomer/skiff

# make_bare_root RELEASE [PACKAGE...]
make_bare_root() {
    mkdir -p "${root%/*}"
    tests/tools/debian-root "$root" "$1" sudo make git "${@:2}" || { tail -n 20 "$root.log" && return 1; }
    rm -f "$root"/etc/dpkg/dpkg.cfg.d/*mmdebstrap "$root"/var/lib/apt/lists/*_* "$root"/var/cache/apt/archives/*.deb
    # Packages come the way they come to this machine.
    apt-config dump Acquire | grep -iE 'proxy|Check-(Date|Valid-Until)' >"$root/etc/apt/apt.conf.d/99mirror"
    mkdir -p "$root/usr/local/share"
    [ ! -d /usr/local/share/ca-certificates ] || cp -rL /usr/local/share/ca-certificates "$root/usr/local/share/"
    [ ! -e ~/.npmrc ] || grep -v '^nodedir' ~/.npmrc >"$root/root/.npmrc"
    { cat /etc/hosts && echo "127.0.1.1 $HOSTNAME"; } >"$root/etc/hosts"
    echo 'nameserver 10.0.2.3' >"$root/etc/resolv.conf" # slirp4netns
    chroot "$root" useradd --create-home --uid 1000 --shell /bin/bash newcomer || return
    printf '%s\n' 'newcomer ALL=(ALL) NOPASSWD: ALL' 'Defaults env_keep += PATIENCE' >"$root/etc/sudoers.d/newcomer"
    git clone --quiet "file://$PWD" "$root$CLONE" && git -C "$root$CLONE" checkout --quiet "${COMMIT:-HEAD}" && chown -R 1000:1000 "$root$CLONE"
}

# Are this checkout's objects what the bare machine would compile? It must have the same sources and choose the same libraries.
has_objects_for() { # release
    git diff --quiet "${COMMIT:-HEAD}" -- . ':!tests' ':!*.md' && make --silent --question SAN= all &&
        deploy/dependencies/packages-for "$1" deploy/dependencies/packages-build.txt | xargs dpkg-query --status &>/dev/null
}

# See sharing-gcc.
share_objects() {
    mkdir -p "$root/opt/objects/build" && cp -r build/obj "$root/opt/objects/build/" && chmod -R a+rX "$root/opt/objects" &&
        install tests/platform/debian/sharing-gcc "$root/usr/local/bin/gcc"
}

has_default_route() { [ -n "$(ip route show default)" ]; }

# connect_to_mirrors NAMESPACE: inside tests/tools/apart, lets programs reach what that network namespace reaches. Nothing is forwarded
# there, so hosts and containers stay closed.
connect_to_mirrors() {
    nft 'table inet mirrors { chain forward { type filter hook forward priority filter; oifname tap0 drop; }; }' || return
    nsenter --net="$1" unshare --mount slirp4netns --configure --mtu=65520 --disable-host-loopback 1 tap0 &>"$root.network.log" &
    slirp=$!
    eventually 10 has_default_route || { cat "$root.network.log" && return 1; }
}

find_first_process() { first=$(pgrep -P "$holder") && [ -e "/proc/$first/root/run/started" ]; }
start_bare_machine() {
    NETWORK=1 tests/tools/in-root "$root" sh -c 'mount --make-rshared / && touch /run/started && exec sleep infinity' </dev/null &
    holder=$!
    eventually 10 find_first_process
}

as_root() { nsenter --target "$first" --all --root --wd="/proc/$first/root" env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"; }

# as_newcomer COMMAND: in the clone. OFFLINE closes the sandbox, as in all tests.
as_newcomer() {
    as_root setpriv --reuid newcomer --regid newcomer --init-groups env -i --chdir=$CLONE HOME=/home/newcomer USER=newcomer \
        PATH=/usr/local/bin:/usr/bin:/bin OFFLINE=1 ${BUSY:+"PATIENCE=$PATIENCE"} bash -c "$1"
}

# What the README expects of those who use kind and Docker.
provide_docker_and_kind() {
    as_root $CLONE/deploy/install deploy/dependencies/packages-docker.txt && as_root usermod --append --groups docker newcomer || return
    install build/kind/trixie/usr/bin/kind "$root/usr/local/bin/"
    ln -s $CLONE/tests/platform/kind/docker "$root/usr/local/bin/"
    start_docker
}

start_docker() {
    # shellcheck disable=SC2016
    as_root sh -c 'exec dockerd --exec-opt native.cgroupdriver=cgroupfs $(dockerd --help | grep -o -- --oom-score-adjust | sed "s/$/=0/")' \
        &>"$root.docker.log" </dev/null &
    eventually 30 as_root docker version >/dev/null || { tail "$root.docker.log" && return 1; }
}

# A real machine's first process is systemd. This one has no way out afterwards.
reboot_with_systemd() {
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends systemd dbus >/dev/null || return
    kill -KILL "$first" "$slirp"
    wait "$holder" "$slirp" 2>/dev/null
    . tests/tools/machines.sh
    mask_units_of_hardware "$root"
    create_subnets
    : >"$root/etc/resolv.conf"
    echo "127.0.1.1 newcomer" >>"$root/etc/hosts"
    echo newcomer >"$root/etc/hostname"
    mkdir -p "$MACHINES/newcomer" && mount --bind "$root" "$MACHINES/newcomer" || return
    # shellcheck disable=SC2034 # for power_on
    ADDRESS["newcomer"]=192.0.2.10
    power_on newcomer && first=$(first_process newcomer)
}
