#!/usr/bin/env bash
# tests/platform/vm/rootless.sh [STEP...]: part of `make test-vm`. The node image on Debian 13 with cgroup v2 and AppArmor, under Podman and rootless
# Docker. The first step is boot.
#   podman, docker, root_podman   choose the engine for the following steps; an ordinary user runs the first two
#   load, unload                  give it the image; empty it
#   kind, two_nodes, alone        replace the cluster with a new one, and check it
#   slirp                         like alone, on the network of Podman 4
#   early_exec                    run a command in a node whose systemd is still starting
#   restart, copy                 stop and start that cluster's node; start a prepared image of it
#   refusals                      rootless Podman on a computer that lacks something
#   DEBUG=1                       opens a shell at the end, while the machine still runs
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-rootless
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt tests/packages.txt && deploy/package/prepare skiff skiff-sandbox &&
        tests/platform/kind/fetch trixie && NO_BUILD=1 NO_LOAD=1 deploy/node-image/build &&
        NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff &&
        tests/platform/vm/debian-image "$image" "$image/skiff_1.0.0_amd64.deb" aardvark-dns apparmor crun curl dbus-user-session docker-cli docker.io \
            libpam-systemd passt podman rootlesskit slirp4netns uidmap; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
export PATIENCE=${PATIENCE:-10} VM_PROCESSORS=${VM_PROCESSORS:-2} VM_MEMORY=4096
. tests/platform/vm/debian-machines.sh
. tests/platform/vm/rootless/checks.sh
ADDRESS=([laptop]=192.0.2.10)
NODE_IMAGE=skiff.invalid/node
PORTS=(8080:80 8081:8081 30080:30080)
engine=podman owner=ada node=kind-control-plane

as_owner() { VM_USER=$owner on laptop "export KIND_EXPERIMENTAL_PROVIDER=$engine; $1"; }
# Not through ssh, whose encryption is slow in an emulated machine.
download() { ln -sf "$PWD/$1" "$run/served/" && on laptop "curl -sSf -o $2 http://192.0.2.1:8001/${1##*/} && chmod 755 $2"; }

start_servers() {
    mkdir -p "$run/served" && echo outside >"$run/served/index.html"
    build/images/busybox httpd -p 192.0.2.1:8001 -h "$run/served"
    ip address add 192.0.2.53/32 dev lo
    python3 tests/platform/vm/rootless/name_server.py &>/dev/null &
}

step_boot() {
    choose_qemu
    switch_on laptop || return
    start_servers
    check "the machine boots" eventually 20 is_running_or_degraded laptop || return
    check "it has an ordinary user, and no engine that runs as root" on laptop 'systemctl disable --now docker.socket docker containerd &&
        nft flush ruleset && useradd -m -s /bin/bash ada && cp -r .ssh ~ada/ && chown -R ada: ~ada && loginctl enable-linger ada' || return
    download build/kind/trixie/usr/bin/kind /usr/local/bin/kind && download build/images/busybox.tar /srv/busybox.tar
}

step_podman() { engine=podman owner=ada; }
step_root_podman() { engine=podman owner=root; }
step_docker() {
    engine=docker owner=ada
    on laptop ln -sf /usr/bin/docker /usr/share/docker.io/contrib/ # where the script looks for it
    check_output "Docker runs rootless" name=rootless as_owner 'PATH=$PATH:/usr/sbin:/usr/share/docker.io/contrib dockerd-rootless-setuptool.sh install --force &&
        docker info --format {{.SecurityOptions}}'
}

step_load() {
    download build/skiff-node_amd64.tar /srv/node.tar || return
    check "$engine loads the archive, with both names" as_owner "$engine load -qi /srv/node.tar && $engine image inspect $NODE_IMAGE skiff/node"
}

remove_cluster() { as_owner "$engine ps -aq | xargs -r $engine rm --force --volumes; $engine volume ls -q | xargs -r $engine volume rm" &>/dev/null; }
step_unload() { remove_cluster && as_owner "$engine system prune --all --force" >/dev/null; }

# kubectl is faster outside the machine, and reaches its 127.0.0.1 through ssh.
use_kubeconfig() { as_owner "$1" >"$KUBECONFIG" && on laptop true && on laptop -O forward -L 6443:127.0.0.1:6443; }

create_with_kind() { # image, further nodes
    local port mappings=
    for port in "${PORTS[@]}"; do mappings+="{hostPort: ${port%:*}, containerPort: ${port#*:}}, "; done
    remove_cluster
    node=kind-control-plane
    as_owner 'cat >kind.yaml' <<<"{kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, networking: {apiServerPort: 6443},
        nodes: [{role: control-plane, extraPortMappings: [$mappings]}, ${2:-}]}"
    check "kind creates a cluster" as_owner "kind create cluster --image $1 --config kind.yaml --retain -v 3" || return
    check_lacks "none of its settings is reported as ignored" 'has no effect' echo "$LAST_OUTPUT"
    use_kubeconfig 'kind get kubeconfig 2>/dev/null'
    check "its nodes are ready" k wait --for=condition=Ready --timeout=30s nodes --all
}

load_with_kind() {
    local command='kind load image-archive /srv/busybox.tar'
    [[ $engine != docker ]] || command="docker load -i /srv/busybox.tar && kind load docker-image $BUSYBOX"
    check "kind loads an image" as_owner "$command"
}

run_node() { # image, options
    remove_cluster
    node=skiff
    check "$engine runs a node" as_owner "$engine run --detach --name skiff --privileged $2 $1 init"
}

create_alone() { # image, options
    run_node "$1" "--volume skiff:/var ${2:-} --publish 127.0.0.1:6443:6443 ${PORTS[*]/#/--publish 127.0.0.1:}" || return
    check "which becomes ready" use_kubeconfig "$engine exec skiff kubeconfig || { $engine logs --tail 30 skiff >&2; false; }" || return
    check "and imports an image" in_node 'ctr --namespace k8s.io images import - </srv/busybox.tar'
}

step_kind() {
    create_with_kind $NODE_IMAGE && load_with_kind && start_pods || return
    check_lacks "the kubelet uses all of its configuration" 'does not use' in_node 'journalctl -u kubelet'
    check_containers
    check_network
    check "enable-ingress" in_node enable-ingress && check_ingress
    return 0
}

step_two_nodes() {
    create_with_kind $NODE_IMAGE '{role: worker}' && load_with_kind && start_pods || return
    check_output "on both nodes" '^kind-worker kind-control-plane$' k get pods client web -o 'jsonpath={.items[*].spec.nodeName}'
    check_network
    comes_to "a pod resolves another container's name" '^hello$' from_client kind-control-plane:30080
    return 0
}

step_alone() {
    create_alone $NODE_IMAGE && start_pods || return
    check_containers
    check_network
    check_ingress
    check "skiff status finds no problem" eventually 10 in_node 'skiff status'
    check_missing_ids
    return 0
}

step_slirp() {
    create_alone $NODE_IMAGE --network=slirp4netns && start_pods || return
    check_network
    check_ingress
    return 0
}

# The generator holds systemd at the point where it has left the root cgroup, but has not passed any controller on.
step_early_exec() {
    on laptop 'install /dev/stdin /srv/hold' <<<$'#!/bin/sh\nuntil pgrep -x tail; do sleep 1; done'
    run_node $NODE_IMAGE '--volume /srv/hold:/etc/systemd/system-generators/hold' || return
    check "systemd is starting" eventually 20 in_node 'pgrep -x hold' || return
    check "a command keeps running in the node" as_owner "$engine exec --detach skiff tail -f /dev/null"
    check "systemd passes the controllers on" eventually 6 in_node 'grep -w pids /sys/fs/cgroup/system.slice/cgroup.controllers'
    return 0
}

step_restart() { check_restart; }

step_copy() {
    k exec web -- sh -c 'echo saved >/data/note'
    [[ $node == skiff ]] || in_node 'sed -i /restrict_oom/s/true/false/ /etc/containerd/config.toml' # as under an engine that runs as root
    check "the cluster is saved as an image" in_node "skiff backup --image skiff.local/shop | $engine load" || return
    if [[ $node == skiff ]]; then create_alone skiff.local/shop; else create_with_kind skiff.local/shop; fi || return
    comes_to "the copy serves" '^hello$' from_client web
    comes_to "and has the volume's files" '^saved$' k exec web -- cat /data/note
}

set_subordinate_ids() { on laptop "echo ada:100000:$1 | tee /etc/subuid >/etc/subgid" && as_owner 'podman system migrate'; }
delegate() { # controllers
    on laptop "mkdir -p /run/systemd/system/user@.service.d && printf '[Service]\nDelegate=\nDelegate=$1\n' >/run/systemd/system/user@.service.d/test.conf &&
        systemctl daemon-reload && systemctl stop user@1000 && systemctl start user@1000"
}

step_refusals() {
    local start="run --rm --timeout $((10 * PATIENCE)) --privileged"
    remove_cluster
    check_fails "a low limit of processes is refused" 'Use --pids-limit=-1' as_owner "podman $start --pids-limit 100 $NODE_IMAGE init"
    check_fails "and an engine without the user's bus" 'Install dbus-user-session' as_owner "DBUS_SESSION_BUS_ADDRESS=unix:path=/missing podman --cgroup-manager=cgroupfs $start $NODE_IMAGE init"
    delegate 'memory pids' # as systemd did before version 252
    check_fails "and a missing controller" 'not delegated to your user: cpu\.' as_owner "podman $start $NODE_IMAGE init"
    delegate 'cpu memory pids'
    set_subordinate_ids 1000
    check_fails "and too few IDs" 'usermod --add-subuids' as_owner "podman $start $NODE_IMAGE init"
    check_fails "which kind shows too" 'usermod --add-subuids' as_owner "kind create cluster --image $NODE_IMAGE"
    set_subordinate_ids 65536
}

(($#)) || set -- boot podman load early_exec kind copy two_nodes restart alone restart slirp refusals unload \
    docker load early_exec kind two_nodes alone restart unload root_podman load early_exec kind two_nodes alone restart
run_steps "$@"
