#!/usr/bin/env bash
# tests/platform/vm/apparmor.sh [STEP...]: part of `make test-vm`. AppArmor 4 has profiles named crun and runc. A container must get its signals and
# keep its own profile all the same. This installs the package on Debian 13; rootless.sh checks signals in the node image.
#   STEP      only these of: boot init crun old_profile standard_shim runc
#   DEBUG=1   opens a shell at the end, while the machine still runs
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-apparmor
PACKAGE=$image/skiff_1.0.0_amd64.deb
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt tests/packages.txt && deploy/package/prepare skiff skiff-sandbox &&
        NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff &&
        tests/platform/vm/debian-image "$image" "$PACKAGE" apparmor crun runc; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
export PATIENCE=${PATIENCE:-10} VM_MEMORY=1024
. tests/platform/vm/debian-machines.sh
ADDRESS=([node]=192.0.2.11)
DEFAULT_PROFILE=cri-containerd.apparmor.d

step_boot() {
    choose_qemu
    switch_on node || return
    check "the machine boots" eventually 20 is_running_or_degraded node || return
    check_output "it has profiles for both runtimes" '^2$' on node "grep -cE '^(crun|runc) ' /sys/kernel/security/apparmor/profiles"
}

step_init() {
    copy_to node "$PACKAGE" /tmp/skiff.deb
    check "the package is installed" on node dpkg --force-unsafe-io --install /tmp/skiff.deb || return
    patient_settings | on node 'cat >/tmp/skiff.yaml'
    check "skiff init" on node skiff init --config /tmp/skiff.yaml --disable ingress,dns || return
    import_image node build/images/busybox.tar >/dev/null
    fetch_kubeconfig node
}

use_runtime() { # the settings of containerd
    { patient_settings && echo "containerd: {$1}"; } | on node 'cat >/tmp/skiff.yaml'
    check "the node changes to $1" on node skiff init --config /tmp/skiff.yaml --disable ingress,dns
}

# check_signals POD PROFILE [SECURITY_CONTEXT]: without privilege escalation, a crun that has a profile stacks it with the container's.
check_signals() {
    local container script='trap \"exit 42\" TERM; sleep 9999 & wait'
    k create -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1, finalizers: [example.com/keep-status]}
spec:
  terminationGracePeriodSeconds: $((6 * PATIENCE))
  securityContext: {${3:-}}
  containers:
  - {name: plain, image: $BUSYBOX, command: [sh, -c, "$script"]}
  - {name: strict, image: $BUSYBOX, command: [sh, -c, "$script"], securityContext: {allowPrivilegeEscalation: false}}
YAML
    check "a pod starts" k wait --for=condition=Ready --timeout=20s "pod/$1" || return
    for container in plain strict; do
        check_equal "$container: the first process and exec have only the profile $2" "$2 (enforce)"$'\n'"$2 (enforce)" \
            "$(k exec "$1" -c $container -- cat /proc/{1,self}/attr/current)"
        check "$container: processes can signal each other" k exec "$1" -c $container -- sh -c 'sleep 9 & kill $! && kill -CONT 1'
    done
    k delete pod "$1" --wait=false >/dev/null
    comes_to "both containers exit on SIGTERM" '^42 42$' k get pod "$1" -o 'jsonpath={.status.containerStatuses[*].state.terminated.exitCode}'
    check_lacks "AppArmor has denied nothing" 'apparmor="DENIED"' on node 'dmesg --read-clear'
    return 0
}

step_crun() { use_runtime 'runtime: crun' && check_signals crun $DEFAULT_PROFILE; }

# Like containerd's default profile before AppArmor 4, and like most users' profiles, this one does not name the runtimes.
step_old_profile() {
    on node 'apparmor_parser --replace --skip-cache' <<<'profile old flags=(attach_disconnected) {
        file, network, capability, ptrace peer=old, signal (receive) peer=unconfined, signal peer=old, }'
    check_signals old old 'appArmorProfile: {type: Localhost, localhostProfile: old}'
}

step_standard_shim() {
    use_runtime 'runtime: crun, shim: io.containerd.runc.v2' || return
    check_output "which draws a warning" 'AppArmor denies signals' echo "$LAST_OUTPUT"
    use_runtime 'runtime: "", shim: io.containerd.runc.v2' && check_signals standard $DEFAULT_PROFILE
}

step_runc() { use_runtime 'runtime: runc, shim: ""' && check_signals runc $DEFAULT_PROFILE; }

(($#)) || set -- boot init crun old_profile standard_shim runc
run_steps "$@"
