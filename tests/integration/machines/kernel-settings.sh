#!/usr/bin/env bash
# `skiff init` gives the kernel the settings of Kubernetes' kubelet, and `skiff reset` restores them. The machine's /proc/sys is
# read-only, and files are mounted over some of its settings.
# suite: tier=full seconds=25 needs=machines covers=tools/skiff/node/kernel_settings.c,common/linux/kernel_tunables.c
[ "${1:-}" != --help ] || { sed -n '2,3s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
SETTINGS=(vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes)
values() { on one cat "${SETTINGS[@]/#//proc/sys/}" | xargs; }
imitate() { # values
    local setting
    for setting in "${SETTINGS[@]}"; do
        echo "$1" >"$MACHINES/one/root/${setting##*/}" && on one mount --bind "/root/${setting##*/}" "/proc/sys/$setting" || return
        shift
    done
}

prepare_machines
new_machine one 192.0.2.10
prerequisite "a machine in a container is set up" on one skiff init --disable dns,ingress
check "it has not tried to change its host's kernel" on one test ! -e /run/skiff/earlier-kernel-settings.json
prerequisite "it is reset" on one skiff reset --yes

prerequisite "it gets settings of its own" imitate 2 1 0 0 200 25000000
echo 'nodeRegistration: {kubeletExtraArgs: {protect-kernel-defaults: "true"}}' >"$MACHINES/one/root/protect.yaml"
check_fails "with protect-kernel-defaults, init names a wrong setting" 'vm/overcommit_memory, expected value: 1, actual value: 2' \
    on one skiff init --config /root/protect.yaml
check_equal "and changes none" "2 1 0 0 200 25000000" "$(values)"

prerequisite "without it, init succeeds" on one skiff init --disable dns,ingress
check_equal "the kernel has Kubernetes' settings" "1 0 10 1 1000000 25000000" "$(values)"
check "a kubelet with protect-kernel-defaults accepts them" on one /usr/lib/skiff/bin/kubelet --validate-only \
    --kubeconfig /etc/kubernetes/kubelet.conf --protect-kernel-defaults
check "an upgrade restarts the kubelet" on one sh -c 'systemctl restart skiff-kubelet && skiff upgrade'
on one sh -c 'echo 60 >/root/panic'
check "a reset with --dry-run succeeds" on one skiff reset --dry-run
check_equal "and restores nothing" "1 0 60 1 1000000 25000000" "$(values)"
check "a reset succeeds" on one skiff reset --yes
check_equal "it restores the settings, except one that the user has changed since" "2 1 60 0 200 25000000" "$(values)"
check_empty "nothing is left" traces one
finish
