#!/usr/bin/env bash
# tests/integration/install/used-machine.sh [STEP...]: `sudo make up` and `skiff init` on a computer that somebody uses, which must be as before
# afterwards. The computer is a test machine inside tests/tools/apart, and its internet consists of servers that this test starts.
#   STEP           only these of: up way_out proxy down init reset
#   RUNTIMES=DIR   a containerd, ctr, crun and runc to use instead of Debian's; see `tests/conformance/build runtimes`
#   DEBUG=1        opens a shell at the end, while the machine still runs
# suite: tier=full seconds=226 needs=host,machines,docker,uninstrumented covers=deploy,tools/skiff,tests/platform/used-machine
# It needs uninstrumented programs, because it compiles its own.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
DOWNLOADS=$PWD/build/used-machine-packages
# The machine lacks these, and its apt offers them. The last two would remove packages that it has.
OFFERED=(slirp4netns haproxy libldns-dev libcurl4-gnutls-dev containerd)
download() (
    rm -rf "$DOWNLOADS.new" && mkdir -p "$DOWNLOADS.new" && cd "$DOWNLOADS.new" &&
        apt-get download -qq -o APT::Sandbox::User=root "${OFFERED[@]}" sudo systemd systemd-resolved libsystemd-shared && mv "$DOWNLOADS.new" "$DOWNLOADS"
)
if [ "${1:-}" != apart ]; then
    [ -d "$DOWNLOADS" ] || download 2>/dev/null || { apt-get update -qq && download; } || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
. tests/lib.sh
. tests/tools/machines.sh
. tests/platform/used-machine/steps.sh
. tests/platform/used-machine/packages.sh
root=$MACHINES/laptop
as_root() { on laptop bash -c "$1"; }

copy_checkout() {
    mkdir -p "$root$CHECKOUT"
    { checkout_files && printf '%s\n' build/{gen,lib,obj} && ls build/obj; } | tar --format=posix --ignore-failed-read -cf - -T - 2>/dev/null |
        tar -C "$root$CHECKOUT" -xf -
}

make_laptop() {
    local base=$MACHINES/base packages file
    mapfile -t packages < <(deploy/dependencies/packages-for "$(. /etc/os-release && echo "$VERSION_CODENAME")" deploy/dependencies/packages{,-build,-docker}.txt)
    prepare_machines "${packages[@]}" apt libpam-modules || return
    for file in "$DOWNLOADS"/{sudo,*systemd*}_*.deb; do
        dpkg-deb --fsys-tarfile "$file" | tar -C "$base" --keep-directory-symlink -xf -
    done
    systemd-sysusers --root="$base" && systemd-sysusers --root="$base" --inline 'g docker -'
    printf '%s required pam_unix.so\n' auth account session >"$base/etc/pam.d/sudo"
    rm -f "$base"/etc/pam.d/other
    # A Node.js of the user's own. The demo's image is built already, so npm is not run.
    install -p "$(command -v node)" "$base/usr/local/bin/node" && ln -s /bin/false "$base/usr/local/bin/npm"
    rm "$base"/usr/local/bin/{sudo,kubectl}
    new_machine laptop 192.0.2.10 && copy_checkout || return
    as_root 'dpkg --purge skiff && mkdir /dev/net && mknod /dev/net/tun c 10 200 &&
        ip address add 2001:db8::10/64 dev eth0 nodad && ip route add default via 2001:db8::1'
}

use_other_runtimes() {
    local top
    top=$(realpath "$RUNTIMES/..")
    mkdir -p "$root$top" && cp -a "$top/." "$root$top" && cp -a "$RUNTIMES"/* "$root/usr/local/bin/" && as_root 'containerd --version'
}

prerequisite "a machine with Docker and a compiler" make_laptop
step_furnish || { finish; exit; }
[ -z "${RUNTIMES:-}" ] || use_other_runtimes
(($#)) || set -- up way_out proxy down init reset
call_steps packages "$@"
[ -z "${DEBUG:-}" ] || bash
finish
