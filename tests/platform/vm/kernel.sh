#!/usr/bin/env bash
# tests/platform/vm/kernel.sh [STEP...]: part of `make test-vm`. A Debian 13 without the modules that Docker Desktop's kernel lacks, and without br_netfilter.
#   STEP      only these of: boot preflight package module_loaded docker kind
#   DEBUG=1   opens a shell at the end, while the machine still runs
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-kernel
PACKAGE=$image/skiff_1.0.0_amd64.deb
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt tests/packages.txt && NO_LOAD=1 deploy/node-image/build && deploy/images/build busybox &&
        NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff &&
        tests/platform/vm/debian-image "$image" "$PACKAGE" curl docker.io docker-cli kind; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
export PATIENCE=${PATIENCE:-10} VM_MEMORY=3072
. tests/platform/vm/debian-machines.sh
. tests/integration/network/kernel/checks.sh
ADDRESS=([laptop]=192.0.2.10)
container=
on_node() { on laptop "${container:+docker exec -i $container} ${*@Q}"; }
init() { on laptop "skiff init --config /tmp/skiff.yaml --disable ingress $DUAL_STACK"; }

# The kernel's own calls of modprobe fail too.
remove_modules() {
    on laptop "set -e; for name in $*; do test ! -e /sys/module/\$name || rmmod \$name; mv \$(modinfo -n \$name){,.removed}; done"
}
restore_modules() { on laptop "for name in $*; do file=\$(find /lib/modules -name \"\$name.ko*.removed\") && mv \$file \${file%.removed}; done"; }

step_boot() {
    choose_qemu
    switch_on laptop || return
    check "the machine boots" eventually 20 is_running_or_degraded laptop || return
    check "it loses four modules" remove_modules nft_numgen nft_fib_ipv4 nft_fib_ipv6 br_netfilter || return
    check_fails "so that nftables refuses numgen" 'No such file' on laptop "nft --check 'table ip t { chain c { numgen random mod 2 == 0; }; }'"
    patient_settings | on laptop 'cat >/tmp/skiff.yaml; ip address add 2001:db8::10/64 dev eth0 nodad; iptables -P FORWARD ACCEPT'
    check "the package installs" install_package laptop "$PACKAGE"
}

step_preflight() {
    local option modules=(nft_hash nft_ct nft_nat nft_masq nft_reject_ipv4 nft_reject_ipv6 veth vxlan) refusal
    remove_modules "${modules[@]}"
    check_fails "without further modules, init refuses the machine" 'this machine is not ready' init
    refusal=$LAST_OUTPUT
    for option in "${modules[@]^^}"; do
        check_output "and names CONFIG_$option" "CONFIG_$option " echo "$refusal"
    done
    restore_modules "${modules[@]}"
}

check_network() {
    check "pods start" start_workload || return
    check_services
    check_node_ports "$@"
    check_policies
    check_lacks "none of the modules is loaded" '^(nft_numgen|nft_fib_ipv.|br_netfilter) ' on laptop cat /proc/modules
}

step_package() {
    check_output "skiff init" 'cluster is ready' init || return
    fetch_kubeconfig laptop && import_image laptop build/images/busybox.tar >/dev/null
    check_network 203.0.113.7 2001:db8:7::7
}

step_module_loaded() {
    restore_modules br_netfilter && on laptop modprobe br_netfilter
    check "when br_netfilter is loaded, its replacement goes" eventually 10 prints_nothing on laptop nft list tables bridge
    check_services
    remove_modules br_netfilter
    comes_to "and comes back when it is unloaded" skiff-pods on laptop nft list tables bridge
    check_policies
    check "skiff reset" on laptop skiff reset --yes
}

# Not through ssh, whose encryption is slow in an emulated machine.
load_node_image() {
    local archive=${NODE_ARCHIVE:-$PWD/build/skiff-node_amd64.tar}
    [[ -z $(on laptop docker images --quiet skiff.invalid/node) ]] || return 0
    build/images/busybox httpd -p 192.0.2.1:8001 -h "${archive%/*}" && on laptop "curl -sSf http://192.0.2.1:8001/${archive##*/} | docker load"
}

check_container() {
    local container=$1
    on_node skiff kubeconfig --server 127.0.0.1:6443 | sed 's|^\( *\)server: .*|\1server: https://192.0.2.10:6443\n\1tls-server-name: kubernetes|' >"$KUBECONFIG"
    check "its node is ready" eventually 60 k wait --for=condition=Ready --timeout=30s nodes --all || return
    on_node ctr --namespace k8s.io images import - <build/images/busybox.tar >/dev/null
    check_network 203.0.113.7
}

step_docker() {
    check "Docker loads the node image" load_node_image || return
    check "docker run, without /lib/modules" on laptop 'docker run --detach --name skiff --privileged --publish 6443:6443 \
        skiff.invalid/node init --disable ingress --timeout 10m && docker exec skiff kubeconfig >/dev/null || { docker logs skiff; false; }' || return
    check_container skiff
    on laptop docker rm --force --volumes skiff >/dev/null
}

# With --wait, kind would run kubectl in the node without a pause. That leaves the control plane too little of the emulated
# processor to renew its Leases.
create_kind_cluster() {
    on laptop kind create cluster --image skiff.invalid/node --config - \
        <<<'{kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, networking: {apiServerAddress: 192.0.2.10, apiServerPort: 6443}}'
}

step_kind() {
    load_node_image && eventually 10 remove_modules nft_hash || return
    check_fails "kind shows which option is missing" 'CONFIG_NFT_HASH' create_kind_cluster
    restore_modules nft_hash
    check "kind creates a cluster" create_kind_cluster || return
    check_container kind-control-plane
}

(($#)) || set -- boot preflight package module_loaded docker kind
run_steps "$@"
