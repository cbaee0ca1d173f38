#!/usr/bin/env bash
# tests/platform/vm/used-machine.sh [STEP...]: part of `make test-vm`. The checks of the suite integration-used-machine on a Debian 13 with its own
# kernel, cgroup v2, AppArmor and NetworkManager. The programs are built outside it.
#   STEP      only these of: boot furnish up way_out down init apparmor reset kind
#   DEBUG=1   opens a shell at the end, while the machine still runs
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-used
PACKAGE=$image/skiff_1.0.0_amd64.deb
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt tests/packages.txt && deploy/package/prepare skiff skiff-sandbox &&
        tests/platform/kind/fetch trixie && NO_BUILD=1 NO_LOAD=1 deploy/node-image/build &&
        NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff; } >&2 || exit 1
    mapfile -t packages < <(deploy/dependencies/packages-for trixie deploy/dependencies/packages{,-build,-docker}.txt | sed 's/libcurl4-gnutls-dev/libcurl4-openssl-dev/')
    tests/platform/vm/debian-image "$image" "$PACKAGE" "${packages[@]}" apparmor network-manager >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
export PATIENCE=20 VM_PROCESSORS=${VM_PROCESSORS:-2} VM_MEMORY=4096 UP_SETTINGS=NO_BUILD=1 INIT_OPTIONS='--config /tmp/skiff.yaml'
. tests/platform/vm/debian-machines.sh
. tests/platform/used-machine/steps.sh
ADDRESS=([laptop]=192.0.2.10)
as_root() { on laptop "$1"; }

# Without a static host name, NetworkManager would keep asking the name server for one.
hand_over_to_network_manager() {
    as_root 'hostnamectl set-hostname laptop; systemctl mask --now systemd-networkd{,.socket} haproxy; rm -rf /run/systemd/netif/links/*
        nmcli connection add type ethernet con-name office ifname eth0 ip4 192.0.2.10/24 gw4 192.0.2.1 ip6 2001:db8::10/64 gw6 2001:db8::1 ipv6.method manual &&
        nmcli device set eth0 managed yes && nmcli connection up office'
}

step_boot() {
    choose_qemu
    switch_on laptop || return
    check "the machine boots" eventually 20 is_running_or_degraded laptop || return
    check "NetworkManager manages its network" hand_over_to_network_manager || return
    check_output "it has cgroup v2" cgroup2fs as_root 'stat -fc %T /sys/fs/cgroup'
    check "and AppArmor" as_root aa-enabled
    patient_settings | as_root 'cat >/tmp/skiff.yaml'
    # Not through ssh, whose encryption is slow in an emulated machine. Node.js is the user's own; the demo is built, so npm is not run.
    mkdir -p "$WORK/served" && cp -pL "$(command -v node)" "$WORK/node"
    checkout_files | tar -cf "$WORK/served/checkout.tar" -T - -C "$WORK" node
    build/images/busybox httpd -p 192.0.2.1:8001 -h "$WORK/served"
    check "it gets a checkout" as_root "mkdir -p $CHECKOUT && cd $CHECKOUT && curl -sSf http://192.0.2.1:8001/checkout.tar | tar -xf - &&
        mv node /usr/local/bin/ && ln -s /bin/false /usr/local/bin/npm"
}

confined_pod() { # name, profile
    as_root "skiff kubectl run $1 --image=$PULLED --restart=Never --annotations=container.apparmor.security.beta.kubernetes.io/$1=$2 -- \
        sh -c 'cat /proc/self/attr/current; touch /tmp/file'" >/dev/null 2>&1
}

step_apparmor() {
    check_output "a container has the runtime's profile by default" 'cri-containerd.apparmor.d \(enforce\)' in_pod 'cat /proc/1/attr/current'
    as_root 'apparmor_parser --replace --skip-cache' <<<'profile read-only flags=(attach_disconnected) { file, signal, deny /tmp/** w, }'
    confined_pod own localhost/read-only
    confined_pod free unconfined
    confined_pod unknown localhost/not-loaded
    comes_to "an annotation chooses a profile, which is enforced" '/tmp/file: Permission denied' as_root 'skiff kubectl logs own'
    comes_to "or none" 'unconfined' as_root 'skiff kubectl logs free'
    comes_to "a profile that is not loaded is named" 'not found not-loaded' as_root 'skiff kubectl get pod unknown -o jsonpath={.status}'
    as_root 'skiff kubectl create -f -' >/dev/null <<<"# YAML
        {apiVersion: v1, kind: Pod, metadata: {name: strict}, spec: {restartPolicy: Never, containers: [{name: c,
        image: $PULLED, securityContext: {allowPrivilegeEscalation: false}, command: [sh, -c, 'sleep 9 & kill \$! && echo signalled']}]}}"
    comes_to "a container without privilege escalation can signal its children" signalled as_root 'skiff kubectl logs strict'
    check_lacks "AppArmor has denied nothing to the default profile" 'DENIED.*cri-containerd' as_root 'dmesg; journalctl -q _TRANSPORT=audit'
    check_lacks "NetworkManager has taken none of the pods' interfaces" '^(cni|skiff|veth|vxlan).*:connect(ed|ing[^:]*)$' as_root 'nmcli -t -f DEVICE,STATE device'
    return 0
}

# Here Docker grants --privileged, so kind runs without the wrapper of the other tests.
step_kind() {
    cp build/skiff-node_amd64.tar build/kind/trixie/usr/bin/kind "$WORK/served/"
    check "Docker loads the node image" as_root "curl -sSf http://192.0.2.1:8001/skiff-node_amd64.tar | docker load &&
        curl -sSf http://192.0.2.1:8001/kind | install /dev/stdin /usr/local/bin/kind && ln -f $CHECKOUT/build/tools/kubectl /usr/local/bin/" || return
    check_output "kind creates a cluster" 'Ready after' as_root 'kind create cluster --image skiff.invalid/node --wait 10m --retain' || return
    check "and loads an image" as_root 'docker tag shop shop:1 && kind load docker-image shop:1'
    check "a pod with a memory limit" as_root "kubectl create deployment shop --image=shop:1 -- sleep 3600 &&
        kubectl set resources deployment shop --limits=memory=64Mi && kubectl rollout status deployment/shop --timeout=10m"
    comes_to "has it in its cgroup" '^67108864$' as_root 'kubectl exec deploy/shop -- cat /sys/fs/cgroup/memory.max'
    comes_to "and resolves a Service" '10\.96\.0\.1$' as_root 'kubectl exec deploy/shop -- nslookup kubernetes.default.svc.cluster.local'
    check "kind delete cluster" as_root 'kind delete cluster'
}

(($#)) || set -- boot furnish up way_out down init apparmor reset kind
run_steps "$@"
