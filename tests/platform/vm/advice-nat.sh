#!/usr/bin/env bash
# tests/platform/vm/advice-nat.sh [STEP...]: part of `make test-vm`. Follows the advice of `skiff status` on a worker behind NAT. That needs
# a kernel with WireGuard, so the machines are virtual ones with Debian 13.
#   STEP      only these of: boot join backend firewall
#   DEBUG=1   opens a shell at the end, while the machines still run
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-amd64
PACKAGE=$image/skiff_1.0.0_amd64.deb
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt mmdebstrap && deploy/package/prepare skiff &&
        NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff &&
        tests/platform/vm/debian-image "$image" "$PACKAGE"; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
export PATIENCE=${PATIENCE:-10} VM_MEMORY=1024
. tests/platform/vm/debian-machines.sh
ADDRESS=([cloud]=10.90.1.11 [home]=10.90.2.12)

reports() { fails_with "^PROBLEM .*\[$2\]\$" on "$1" skiff status | tee "$run/status"; return "${PIPESTATUS[0]}"; } # machine, problem
advised() { grep '^PROBLEM' "$run/status" | grep -m 1 -oP -- "$1"; }

# cured MACHINE PROBLEM REMEDY: as in tests/tools/advice.sh, which works only with the machines of tests/tools/machines.sh.
cured() {
    check "status on $1 reports $2" eventually 30 reports "$1" "$2" || return
    sed -n 's/^PROBLEM/        &/p' "$run/status"
    check "its advice can be followed" "$3" || return
    check "and then it finds nothing wrong on the worker" eventually 30 on home skiff status
    check "or on the control plane" eventually 30 on cloud skiff status
}

# The test is the home router itself, so that it can still log in to the worker.
hide_worker_behind_nat() {
    nft 'table ip router {
        chain out { type nat hook postrouting priority 100; iifname net2 masquerade random; }
        chain wall { type filter hook forward priority 0; oifname net2 ct state new drop; }
    }'
}

step_boot() {
    local name
    choose_qemu
    for name in cloud home; do
        check "$name is switched on" switch_on $name &&
            check "it boots" eventually 150 has_booted $name &&
            check "and installs the package" install_package $name "$PACKAGE" || return
    done
    check "the worker is behind NAT" hide_worker_behind_nat
}

step_join() {
    { patient_settings && echo 'networking: {backend: auto}'; } | on cloud 'cat >settings.yaml'
    check "skiff init" on cloud skiff init --config settings.yaml --disable ingress &&
        check "skiff join" on home "$(on cloud skiff token create) --timeout 20m --no-wait"
}

set_named_backend() {
    local backend command name
    backend=$(advised '(?<=set networking.backend to )\w+') && command=$(advised '(?<=run `)[^`]+') || return
    for name in cloud home; do
        on $name "sed -i 's/backend: auto/backend: $backend/' /etc/kubernetes/skiff.yaml && $command" || return
    done
}

step_backend() {
    cured home nat-needs-wireguard set_named_backend
}

allow_named_port() { nft "insert rule ip router wall iifname net2 udp dport $(advised '(?<=UDP port )\d+') accept"; }

step_firewall() {
    nft 'add rule ip router wall iifname net2 meta l4proto udp drop'
    cured home nat-tunnel-blocked allow_named_port
}

[ "${1:-}" != on ] || { "$@"; exit; }
[ $# -gt 0 ] || set -- boot join backend firewall
run_steps "$@"
