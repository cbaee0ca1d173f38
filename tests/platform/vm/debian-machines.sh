# shellcheck shell=bash disable=SC2154
# Sourced by the tests of virtual machines that boot an image of tests/platform/vm/debian-image.
# The script sets `image` and ADDRESS (by name). The network that it runs in is the machines' router, at .1 of each subnet.
. tests/tools/cluster.sh
run=$PWD/build/cluster/machines
export KUBECONFIG=$run/kubeconfig
declare -A ADDRESS

# /dev/kvm may exist and yet be unable to run this kernel. Without a disk, the kernel gets as far as looking for its root.
kvm_works() {
    timeout 10 "${@}" -m 256 -nodefaults -no-user-config -display none -no-reboot -serial stdio -kernel "$image/vmlinuz" \
        -append "quiet panic=-1 console=$console" </dev/null 2>/dev/null | grep -aq 'Unable to mount root'
}

choose_qemu() {
    local accelerated emulated
    if [[ $image == *arm64 ]]; then
        console=ttyAMA0
        accelerated=(qemu-system-aarch64 -machine "virt,accel=kvm" -cpu host)
        emulated=(qemu-system-aarch64 -machine virt -cpu cortex-a76)
    else
        console=ttyS0
        accelerated=(qemu-system-x86_64 -machine "q35,accel=kvm" -cpu "host,-arch-capabilities")
        emulated=(qemu-system-x86_64 -machine q35 -cpu Nehalem)
    fi
    qemu=("${accelerated[@]}") hardening=mitigations=off
    # With random addresses, QEMU 7 translates a program's code again for each process.
    kvm_works "${qemu[@]}" || qemu=("${emulated[@]}") hardening+=' norandmaps'
}

# switch_on NAME: its disk is a copy of the image that lasts across reboots.
switch_on() {
    local address=${ADDRESS[$1]} subnet=${ADDRESS[$1]%.*}
    local bridge=net${subnet##*.}
    mkdir -p "$run"
    if ! ip link show "$bridge" >/dev/null 2>&1; then
        ip link add "$bridge" address 02:00:00:00:00:01 up type bridge && ip address add "$subnet.1/24" dev "$bridge" || return
        sysctl -qe net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=0
    fi
    ip tuntap add "v-$1" mode tap && ip link set "v-$1" master "$bridge" up || return
    TMPDIR=$run "${qemu[@]}" -name "$1" -smp "${VM_PROCESSORS:-1}" -m "${VM_MEMORY:-1536}" -nodefaults -no-user-config -display none -serial "file:$run/$1.console" \
        -kernel "$image/vmlinuz" -initrd "$image/initrd" \
        -append "console=$console quiet $hardening net.ifnames=0 systemd.hostname=$1 ip=$address::$subnet.1:255.255.255.0::eth0:none" \
        -drive "file=$image/disk,if=none,id=disk,format=raw,snapshot=on" -device virtio-blk-pci,drive=disk -device virtio-rng-pci \
        -netdev "tap,id=net,ifname=v-$1,script=no,downscript=no" \
        -device "virtio-net-pci,netdev=net,romfile=,mac=52:54:00:5a:00:$(printf %02x "${address##*.}")" -daemonize \
        -monitor "unix:build/cluster/machines/$1.monitor,server,wait=off"
}

tell_qemu() { # name, commands for its monitor...
    python3 - "build/cluster/machines/$1.monitor" "${@:2}" <<'END'
import socket, sys
with socket.socket(socket.AF_UNIX) as monitor:
    monitor.connect(sys.argv[1])
    monitor.sendall("".join(f"{command}\n" for command in sys.argv[2:]).encode())
    answers = b""
    while answers.count(b"(qemu) ") < len(sys.argv) - 1:
        answers += monitor.recv(4096) or sys.exit("QEMU has ended")
END
}
# The machine loses its memory, and with it all that its kernel has not written to the disk.
cut_power() {
    tell_qemu "$1" stop system_reset || return
    ssh -F /dev/null -o ControlPath="build/cluster/machines/$1.ssh" -O exit "$1" 2>/dev/null || true
}
restore_power() { tell_qemu "$1" cont; }

# on NAME COMMAND...: the machine's shell reads the command. VM_USER logs in instead of root.
on() {
    ssh -F /dev/null -i "$image/key" -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
        -o KexAlgorithms=curve25519-sha256 -o ConnectTimeout=30 -o ServerAliveInterval=20 \
        -o ControlMaster=auto -o ControlPath="build/cluster/machines/${VM_USER:+$VM_USER@}$1.ssh" -o ControlPersist=600 "${VM_USER:-root}@${ADDRESS[$1]}" "${@:2}"
}
copy_to() { on "$1" "cat >$3" <"$2"; } # name, file, path there
has_booted() { on "$1" systemctl is-system-running --wait; }
is_running_or_degraded() { has_booted "$1" | grep -E '^(running|degraded)'; }
install_package() { copy_to "$1" "$2" /tmp/skiff.deb && on "$1" DEBIAN_FRONTEND=noninteractive apt-get install -y /tmp/skiff.deb; }
import_image() { on "$1" ctr --address /run/skiff/containerd/containerd.sock --namespace k8s.io images import - <"$2"; }
fetch_kubeconfig() { on "$1" skiff kubeconfig >"$KUBECONFIG"; }

# An emulated machine answers late, and the others must not take that for a failure.
patient_settings() {
    local leases='leader-elect-lease-duration: 60s, leader-elect-renew-deadline: 50s, leader-elect-retry-period: 10s'
    cat <<YAML
timeout: 20m
controllerManager: {extraArgs: {$leases, node-monitor-grace-period: 400s}}
scheduler: {extraArgs: {$leases}}
etcd: {local: {extraArgs: {heartbeat-interval: 1000, election-timeout: 10000}}}
YAML
}

# run_steps STEP...: call_steps, and then the result. With DEBUG=1 a shell follows, while the machines still run.
run_steps() {
    [[ $1 != on ]] || { "$@"; exit; }
    call_steps "$@"
    if [ -n "${DEBUG:-}" ]; then
        echo "The machines still run. \`$0 apart STEP...\` repeats steps, \`$0 apart on NAME COMMAND\` runs a command, \`exit\` ends all."
        DEBUG='' bash
    fi
    finish
}
