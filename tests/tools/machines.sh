# shellcheck shell=bash disable=SC2034
# Sourced inside tests/tools/apart, after tests/lib.sh: machines with systemd as their first process, on which the package is installed.
# A machine has its own root, processes, cgroups and network. The test itself is the router between two subnets, at their address .1.
MACHINES=$PWD/build/cluster/machines
SUBNETS=(192.0.2 198.51.100)
BUSYBOX=skiff.local/busybox:1
declare -A ADDRESS=()
. tests/tools/kubectl.sh
at=one

# build_package VERSION: prints the path of the node's package.
build_package() {
    local out=$MACHINES/package-$1
    mkdir -p "$out"
    NO_BUILD=1 VERSION=$1 COMPRESSION=1 OUT=$out deploy/package/build skiff >&2 && ls "$out"/skiff_*.deb
}

# mask_units_of_hardware ROOT: the kernel and its devices are those of the machine that runs the tests.
mask_units_of_hardware() {
    local root=$1 unit
    mkdir -p "$root/etc/systemd/system"
    for unit in systemd-{sysctl,modules-load,binfmt,pstore,random-seed,remount-fs,firstboot,udevd}.service getty.target kmod-static-nodes.service \
        {dev-hugepages,sys-kernel-{config,debug,tracing},sys-fs-fuse-connections}.mount proc-sys-fs-binfmt_misc.automount; do
        ln -sf /dev/null "$root/etc/systemd/system/$unit"
    done
}

create_subnets() {
    local subnet
    sysctl -qw net.ipv4.ip_forward=1
    for subnet in "${SUBNETS[@]}"; do
        ip link add "lan${subnet%%.*}" address "$(mac_of "lan${subnet%%.*}")" type bridge &&
            ip address add "$subnet.1/24" dev "lan${subnet%%.*}" && ip link set "lan${subnet%%.*}" up || return
    done
}

# build_base_root [PACKAGE...]
build_base_root() {
    local names
    read -ra names < <(dpkg-deb --field "$PACKAGE" Depends | sed 's/([^)]*)//g; s/|[^,]*//g; s/,/ /g')
    deploy/hosts/host-rootfs "$MACHINES/base" "${names[@]}" systemd dbus busybox-static curl iproute2 iptables keepalived nftables procps "$@"
}

. tests/tools/shared-machine-files.sh

# prepare_machines [PACKAGE...]: the root that all machines are copies of.
# It has what the package depends on, systemd, and the tools that the tests use. The suite ends if it cannot be made.
# shellcheck disable=SC2120
prepare_machines() { prerequisite "the machines' root is made" make_base_root "$@"; }
make_base_root() {
    local root=$MACHINES/base
    build_or_copy package-1.0 build_package 1.0 >/dev/null && PACKAGE=$(ls "$MACHINES"/package-1.0/skiff_*.deb) || return
    if (($#)); then build_base_root "$@"; else build_or_copy base build_base_root; fi || return
    systemd-sysusers --root="$root" && mask_units_of_hardware "$root" &&
        install -D build/tools/kubectl.package/usr/bin/kubectl "$root/usr/local/bin/kubectl" &&
        printf '#!/bin/sh\nexec "$@"\n' | install /dev/stdin "$root/usr/local/bin/sudo" &&
        cp build/images/busybox.tar "$root/root/" && create_subnets
}

# new_machine NAME [ADDRESS]: a running machine with the package installed, or the suite ends. Without an address it has no network.
new_machine() { prerequisite "the machine $1 starts and installs the package" make_machine "$@"; }
make_machine() {
    local root=$MACHINES/$1
    ADDRESS[$1]=${2:-}
    rm -rf --one-file-system "$root" && cp -al "$MACHINES/base" "$root" || return
    echo "$1" >"$root/etc/hostname"
    echo "127.0.0.1 localhost" >"$root/etc/hosts"
    : >"$root/etc/resolv.conf"
    tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
    power_on "$1" && install_package "$1" "$PACKAGE"
}

install_package() { # machine, file
    cp "$2" "$MACHINES/$1/root/skiff.deb" && on "$1" dpkg --force-unsafe-io --install /root/skiff.deb
}

hierarchies() {
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then echo /sys/fs/cgroup; else awk '$3 == "cgroup" {print $2}' /proc/mounts | sort -u; fi
}

# The MAC address for a name. Machines and bridges keep theirs: after a change, neighbours send to the old one for many seconds.
mac_of() { md5sum <<<"$1" | sed -E 's/^(..)(..)(..)(..)(..).*/02:\1:\2:\3:\4:\5/'; }
add_network_card() { ip link add "to-$1" type veth peer name eth0 address "$(mac_of "$1")" netns "$1"; }

plug_in() {
    local address=${ADDRESS[$1]}
    ip link delete "to-$1" 2>/dev/null
    ip netns delete "$1" 2>/dev/null
    ip netns add "$1"
    [ -n "$address" ] || return 0
    add_network_card "$1"
    ip link set "to-$1" master "lan${address%%.*}" up
    printf '%s\n' "address add $address/24 dev eth0" "link set eth0 up" "route add default via ${address%.*}.1" | ip -n "$1" -batch -
}

# Runs as the first process of the new namespaces.
boot() {
    local root=$1 device hierarchy version_1=()
    shift
    set -e
    mount --rbind "$root" "$root"
    cd "$root"
    mount -t proc proc proc
    mount --bind proc/sys/net proc/sys/net
    mount --rbind proc/sys proc/sys
    mount -o remount,bind,ro proc/sys
    mount -t sysfs -o ro sysfs sys
    if [ "$1" = /sys/fs/cgroup ]; then
        mount -t cgroup2 cgroup2 sys/fs/cgroup
    else
        mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
        for hierarchy; do
            mkdir ".$hierarchy"
            mount --bind "$hierarchy/machine-${root##*/}" ".$hierarchy"
        done
    fi
    mount -t tmpfs -o mode=755 tmpfs dev
    mkdir dev/pts dev/shm
    for device in null zero full random urandom tty; do cp -a "/dev/$device" dev/; done
    mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
    ln -s pts/ptmx dev/ptmx
    # Crashes are reported here (tests/tools/faults): every service may write to this unused directory, whatever its unit forbids.
    mkdir dev/hugepages
    [ ! -w "${SKIFF_FAULT_LOG:-}" ] || mount --bind "${SKIFF_FAULT_LOG%/*}" dev/hugepages
    [ "${SAN:-}" != coverage ] || mount --bind -o X-mount.mkdir "$OLDPWD/build/coverage/counters" dev/hugepages/counters
    mkdir -p .outside
    pivot_root . .outside
    hash -r # Debian 11 has mount in /bin
    umount -l /.outside
    mount --make-rshared /
    # Where cgroups are of version 1, systemd must not mount those of version 2, which all machines would share.
    [ "$1" = /sys/fs/cgroup ] || version_1=(systemd.unified_cgroup_hierarchy=0 systemd.legacy_systemd_cgroup_controller=1 SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1)
    exec env -i container=skiff-test /lib/systemd/systemd --unit=multi-user.target systemd.setenv=SKIFF_FAULT_LOG=/dev/hugepages/faults "${version_1[@]}"
}

power_on() {
    local all hierarchy setting
    mapfile -t all < <(hierarchies)
    plug_in "$1" || return
    (
        for hierarchy in "${all[@]}"; do
            [ ! -e "$hierarchy/cgroup.subtree_control" ] || sed 's/[^ ]*/+&/g' "$hierarchy/cgroup.controllers" >"$hierarchy/cgroup.subtree_control"
            find "$hierarchy/machine-$1" -depth -type d -delete 2>/dev/null
            mkdir "$hierarchy/machine-$1"
            for setting in cpuset.cpus cpuset.mems; do # a new group of version 1 has none
                [ ! -e "$hierarchy/$setting" ] || cat "$hierarchy/$setting" >"$hierarchy/machine-$1/$setting"
            done
            echo "$BASHPID" >"$hierarchy/machine-$1/cgroup.procs"
        done
        echo "$BASHPID" >"$MACHINES/$1.parent"
        exec nsenter --net="/run/netns/$1" unshare --mount --pid --uts --ipc --cgroup --fork --kill-child \
            bash -c "$(declare -f boot)"'; boot "$@"' boot "$MACHINES/$1" "${all[@]}"
    ) >"$MACHINES/$1.console" 2>&1 </dev/null &
    disown
    eventually 30 has_booted "$1" || { cat "$MACHINES/$1.console" && return 1; }
}

first_process() { pgrep -x -P "$(cat "$MACHINES/$1.parent")" systemd; }
has_booted() { on "$1" systemctl is-active --quiet basic.target dbus.socket; }
is_off() { ! kill -0 "$(cat "$MACHINES/$1.parent")" 2>/dev/null; }
cut_power() { kill -KILL "$(first_process "$1")" && eventually 20 is_off "$1"; }
# Unlike cut_power alone, this also silences the kernel.
pull_plug() { ip link set "to-$1" down && cut_power "$1"; }

# set_frozen MACHINE 1|0: stops or continues all of its processes. Its kernel goes on answering.
set_frozen() {
    local states=(THAWED FROZEN)
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
        echo "$2" >"/sys/fs/cgroup/machine-$1/cgroup.freeze"
    else
        echo "${states[$2]}" >"/sys/fs/cgroup/freezer/machine-$1/freezer.state"
    fi
}
freeze() { set_frozen "$1" 1; }

on() { # machine, command...
    local pid
    pid=$(first_process "$1") || { echo "$1 is off" >&2 && return 1; }
    nsenter --target "$pid" --mount --uts --ipc --net --pid --cgroup --root --wd="/proc/$pid/root" \
        env -i SKIFF_FAULT_LOG=/dev/hugepages/faults HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
        ${GOMAXPROCS:+"GOMAXPROCS=$GOMAXPROCS"} ${GOGC:+"GOGC=$GOGC"} "${@:2}"
}

. tests/tools/manual.sh

# typed MACHINE HEADING: runs the shell blocks under that heading of the manual.
typed() {
    local commands
    commands=$(commands_under "$2") || return
    on "$1" bash -ec "cd && $commands"
}

import_busybox() { on "$1" ctr --address /run/skiff/containerd/containerd.sock --namespace k8s.io images import /root/busybox.tar; }

# Returns when the new pod "lookup" has resolved a Service's name.
resolve_in_pod() {
    import_busybox "$1" && on "$1" skiff kubectl run lookup --image="$BUSYBOX" --restart=Never -- \
        sh -c 'until nslookup kubernetes.default.svc.cluster.local; do sleep 0.1; done' &&
        on "$1" skiff kubectl wait pod/lookup --for=jsonpath='{.status.phase}'=Succeeded --timeout=120s
}

# All that Skiff must not leave behind on a machine. Prints nothing on a clean one.
traces() {
    # shellcheck disable=SC2016
    on "$1" bash -c '
        ip -o link | grep -vE ": (lo|eth0)[:@]"
        ip route | grep -vE "^default|eth0 proto kernel"
        ip -o address show lo | grep skiff
        nft list tables | grep -v "ip filter"
        grep -E "kubelet|containerd|netns/" /proc/mounts
        pgrep -af "^(/usr/lib/skiff|/usr/bin/(containerd|dns|ingress)|/pause|nginx|httpd)"
        find /sys/fs/cgroup -name "kubepods*" -prune
        find /etc/systemd/system -name "skiff*"
        systemctl list-units --all --no-legend "skiff*"
        ls -d /etc/kubernetes /var/lib/{etcd-lite,kubelet,cni,skiff/containerd} /var/log/{pods,containers} /run/skiff 2>/dev/null
        true'
}
