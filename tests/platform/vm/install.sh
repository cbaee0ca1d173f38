#!/usr/bin/env bash
# tests/platform/vm/install.sh [STEP...]: part of `make test-vm`. Three Debian 13 machines install the package, form a cluster with the commands that
# `skiff init` prints, and are rebooted, upgraded, restored and reset. `first` and `second` are control planes on one link. `third` is a worker
# behind a router, with swap and containerd's own shim. Without KVM the machines are emulated.
#   STEP      only these of: boot install init join pods node wireguard reboot upgrade restore reset
#   DEBUG=1   opens a shell at the end, while the machines still run
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-amd64
OLDER=1.0.0 NEWER=1.0.1
package_of() { echo "$image/skiff_$1_amd64.deb"; }
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt mmdebstrap && deploy/package/prepare skiff && deploy/images/build busybox; } >&2 || exit 1
    for version in $OLDER $NEWER; do
        NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=$version deploy/package/build skiff >&2 || exit 1
    done
    tests/platform/vm/debian-image "$image" "$(package_of $OLDER)" >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
. tests/platform/vm/debian-machines.sh
MACHINES=(first second third)
ADDRESS=([first]=10.90.1.11 [second]=10.90.1.12 [third]=10.90.2.13)
NS=default

# What Skiff could leave behind on a machine.
traces() {
    on "$1" 'nft list tables; ls /sys/class/net; ip route show table all proto 89; ip rule; ip netns; findmnt -rno TARGET | grep -v ^/run/credentials/
        systemctl list-units --all --plain --no-legend "skiff*" "kubepods*" "crun*" "cri-*"; find /etc/systemd /usr/lib/systemd/system -name "skiff*"
        find /sys/fs/cgroup -maxdepth 2 -name "kubepods*" -o -maxdepth 2 -name "skiff*"; pgrep -l "shim|pause|httpd|nginx|kube|skiff" | grep -v kworker/
        ls -d /etc/kubernetes /etc/cni/net.d/* /var/lib/{kubelet,etcd-lite,cni} /var/log/{pods,containers,kubernetes} /run/skiff 2>/dev/null; true' |
        grep -vE '^/(proc|sys|dev)/(sys/|kernel/|fs/fuse|mqueue|hugepages)' | sort
}

step_boot() {
    local name
    choose_qemu
    for name in "${MACHINES[@]}"; do
        check "$name is switched on" switch_on "$name" || return
    done
    for name in "${MACHINES[@]}"; do
        check "$name boots" eventually 150 has_booted "$name" || return
        traces "$name" >"$run/$name.traces"
    done
    check_equal "systemd is the first process" systemd "$(on first cat /proc/1/comm)"
    check_equal "control groups are of version 2" cgroup2fs "$(on first stat -fc %T /sys/fs/cgroup)"
    check "third has swap" on third 'fallocate -l 256M /swap && chmod 600 /swap && mkswap /swap && echo /swap none swap >>/etc/fstab && swapon -a'
    check "Debian's own containerd runs on first" on first systemctl start containerd
}

step_install() {
    local name
    for name in "${MACHINES[@]}"; do
        check "$name installs the package" install_package "$name" "$(package_of $OLDER)" || return
    done
    { patient_settings && echo 'networking: {backend: auto}'; } | on first 'cat >settings.yaml'
    patient_settings | on second 'cat >settings.yaml'
    echo 'containerd: {shim: io.containerd.runc.v2}' | on third 'cat >settings.yaml'
}

step_init() {
    check "skiff init" on first sudo skiff init --config settings.yaml || return
    echo "$LAST_OUTPUT" | tee "$run/init.log" | grep -v -e --token | sed 's/^/        /'
    check "its kubeconfig is fetched" fetch_kubeconfig first
    check_output "and works from another computer" '^first +Ready' k get nodes
}

step_join() {
    check "third joins with the printed command for workers" \
        on third "$(grep 'skiff join' "$run/init.log" | grep -v -e --control-plane) --config settings.yaml --timeout 20m" || return
    check "second joins with the one for control planes" \
        on second "$(grep 'skiff join.*--control-plane' "$run/init.log") --config settings.yaml" || return
    check "all are ready" k wait nodes "${MACHINES[@]}" --for=condition=Ready --timeout=60s
    check "skiff status finds nothing wrong" eventually 30 on first skiff status
}

# A pod and a Service that have the name of their node.
web_on() {
    kn apply -f - <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {app: $1}}
spec:
  nodeSelector: {kubernetes.io/hostname: $1}
  terminationGracePeriodSeconds: 1
  containers:
  - name: c
    image: $BUSYBOX
    command: [sh, -c, 'cd /tmp; hostname >index.html; head -c 1048576 /dev/zero >big; trap exit TERM; httpd -f -p 8080 & wait']
    resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {cpu: 900m, memory: 32Mi}}
    readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 5, timeoutSeconds: 30}
---
apiVersion: v1
kind: Service
metadata: {name: $1}
spec: {selector: {app: $1}, ports: [{port: 80, targetPort: 8080}]}
YAML
}
# With the namespace, because a pod finds its bare name in its own /etc/hosts.
reaches_all() {
    local output
    output=$(kn exec "$1" -- sh -c "for name in ${MACHINES[*]}; do wget -qO- http://\$name.default/ && wget -qO- http://\$name.default/big | wc -c; done" | xargs)
    echo "$output"
    [ "$output" = "first 1048576 second 1048576 third 1048576" ]
}
check_pod_network() {
    local name
    for name in "${MACHINES[@]}"; do
        check "the pod on $name fetches a megabyte from each pod, by the name of its Service" eventually 60 reaches_all "$name"
    done
}
pod_ip() { kn get pod "$1" -o 'jsonpath={.status.podIP}'; }
through_ingress() { curl -sf --noproxy '*' --max-time 30 -H 'Host: third.test' "http://${ADDRESS[$1]}/" | grep -x third; }

step_pods() {
    local name
    for name in "${MACHINES[@]}"; do
        check "$name imports an image" import_image "$name" build/images/busybox.tar
        check "and is given a pod" web_on "$name"
    done
    check "the pods run" kn wait pods "${MACHINES[@]}" --for=condition=Ready --timeout=100s || return
    check_pod_network
    check_output "pods on the same link are routed directly" 'dev eth0' on first ip route get "$(pod_ip second)"
    check_output "those behind the router through VXLAN" 'dev skiff-vxlan' on first ip route get "$(pod_ip third)"
    kn create ingress third --rule='third.test/*=third:80' >/dev/null
    for name in "${MACHINES[@]}"; do
        check "the Ingress answers on port 80 of $name" eventually 30 through_ingress "$name"
    done
}

slice_of() { echo "/sys/fs/cgroup/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod$(kn get pod "$1" -o 'jsonpath={.metadata.uid}' | tr - _).slice"; }
has_pressure() {
    k get --raw /api/v1/nodes/first/proxy/stats/summary |
        jq -en 'input | .node.cpu.psi.some.total > 0 and
            ([.pods[] | select(.podRef.name == "first")][0].containers[0] | .cpu.psi.some.total >= 0 and .io.psi != null)'
}

step_node() {
    local name slice
    for name in first third; do
        slice=$(slice_of "$name")
        check_output "the pod on $name is in a slice with its limit" '^33554432$' on "$name" cat "$slice/memory.max"
        check_output "of which systemd knows" '^MemoryMax=33554432$' on "$name" systemctl show -p MemoryMax "${slice##*/}"
    done
    check "third uses containerd's own shim" on third pgrep -f '^[^\ ]*containerd-shim-runc-v2'
    check_output "its swap is still on" '^/swap' on third swapon --noheadings
    check_output "but not for the container" '^0$' kn exec third -- cat /sys/fs/cgroup/memory.swap.max
    check_output "br_netfilter was loaded" '^1$' on first cat /proc/sys/net/bridge/bridge-nf-call-iptables
    check_lacks "a container has none of systemd's variables" 'NOTIFY_SOCKET|INVOCATION_ID|WATCHDOG' kn exec first -- env
    check "the statistics have pressure" eventually 30 has_pressure
    check "kubectl top works" eventually 30 k top node third
    kn run resolver --image="$BUSYBOX" --overrides='{"spec": {"nodeName": "first", "dnsPolicy": "Default", "terminationGracePeriodSeconds": 1,
        "containers": [{"name": "c", "image": "'"$BUSYBOX"'", "command": ["sleep", "10000"], "resources": {"requests": {"cpu": "10m"}},
        "readinessProbe": {"exec": {"command": ["true"]}, "timeoutSeconds": 30}}]}}' >/dev/null
    check "a pod with the node's DNS settings and an exec probe gets ready" kn wait pod resolver --for=condition=Ready --timeout=60s
    check_output "it has the name server that systemd-resolved asks" '^nameserver 192\.0\.2\.53' kn exec resolver -- cat /etc/resolv.conf
    slice=$(slice_of resolver)
    check "it has a slice" on first test -d "$slice"
    check "it is deleted" kn delete pod resolver --timeout=60s
    check "and so is its slice" eventually 10 on first test ! -e "$slice"
}

# Counts the packets with pod addresses, and the VXLAN and WireGuard packets, that pass between the machines.
count_packets() {
    local rules='ip daddr 10.244.0.0/16 counter name plain; udp dport 8472 counter name plain; udp dport 51820 counter name encrypted'
    nft "add table bridge wire; delete table bridge wire
        table bridge wire { counter plain {}; counter encrypted {}; chain c { type filter hook prerouting priority 0; $rules; }; }"
}
public_key() { k get node "$1" -o 'jsonpath={.metadata.annotations.skiff\.dev/wireguard-public-key}'; }
has_key_of_device() { [ "$(public_key "$1")" = "$(on "$1" wg show skiff-wg public-key)" ] && [ -n "$(public_key "$1")" ]; }
has_peers() { [ "$(on "$1" wg show skiff-wg peers | wc -l)" = "$2" ]; }
pings() { kn exec "$1" -- ping -c 1 -W 10 "${@:3}" "$(pod_ip "$2")"; }

# The steps after this one run with WireGuard too.
step_wireguard() {
    local name key
    for name in "${MACHINES[@]}"; do
        check "$name changes to WireGuard" on "$name" 'sed -i "s/backend: auto/backend: wireguard/" /etc/kubernetes/skiff.yaml && skiff upgrade' || return
    done
    for name in "${MACHINES[@]}"; do
        check "$name publishes its public key" eventually 30 has_key_of_device "$name"
    done
    count_packets
    check_pod_network
    check "the Ingress answers" eventually 30 through_ingress second
    check "a packet in fragments passes" eventually 30 pings first third -s 8000
    check_output "the network carried encrypted packets" 'packets [1-9]' nft list counter bridge wire encrypted
    check_output "and no others of pods" 'packets 0 ' nft list counter bridge wire plain
    check_fails "the VXLAN interface is gone" 'does not exist' on first ip link show skiff-vxlan
    key=$(public_key third)
    check "kube-proxy is stopped, and its routes are removed" on third 'systemctl stop skiff-kube-proxy && ip route flush dev skiff-wg'
    check_fails "pods are cut off" '100% packet loss' pings third first
    check_output "rather than sending unencrypted" 'packets 0 ' nft list counter bridge wire plain
    check "a stranger is added as a peer" on third 'wg set skiff-wg peer "$(wg genkey | wg pubkey)" allowed-ips 10.244.200.0/24'
    check "kube-proxy is started" on third systemctl start skiff-kube-proxy
    check "it removes the stranger" eventually 30 has_peers third 2
    check "pods are connected again" eventually 30 pings third first
    check_equal "with the same key" "$key" "$(public_key third)"
}

boot_id() { on "$1" cat /proc/sys/kernel/random/boot_id; }
has_rebooted() { # name, earlier boot ID
    local id
    id=$(boot_id "$1") && [ "$id" != "$2" ] && has_booted "$1"
}
has_restarted() { [[ $(kn get pod "$1" -o 'jsonpath={.status.containerStatuses[0].restartCount} {.status.containerStatuses[0].ready}') == "1 true" ]]; }

step_reboot() {
    local name uids
    local -A id
    uids=$(pod_uids)
    for name in second third; do
        id[$name]=$(boot_id "$name")
        on "$name" systemctl reboot
    done
    for name in second third; do
        check "$name reboots, and no unit fails" eventually 200 has_rebooted "$name" "${id[$name]}" || return
        check_lacks "nothing held up its shutdown" 'timed out|ordering cycle' on "$name" journalctl --boot=-1 --quiet _PID=1
    done
    for name in second third; do
        check "the pod on $name returns" eventually 100 has_restarted "$name"
    done
    check_equal "the pods are the same" "$uids" "$(pod_uids)"
    check_pod_network
}

containers() { kn get pods -o 'jsonpath={range .items[*]}{.status.containerStatuses[0].containerID} {end}'; }

step_upgrade() {
    local name before pids server
    before=$(containers)
    for name in "${MACHINES[@]}"; do
        pids=$(on "$name" systemctl show --property=MainPID --value skiff-kubelet)
        server=$(on "$name" pgrep -o httpd)
        check "$name upgrades the package" install_package "$name" "$(package_of $NEWER)"
        check_lacks "its kubelet was restarted" "^($pids|0)\$" on "$name" systemctl show --property=MainPID --value skiff-kubelet
        check_output "its pod's process was not" "^$server\$" on "$name" pgrep -o httpd
    done
    check_pod_network
    check_equal "no container was replaced" "$before" "$(containers)"
    check "skiff status finds nothing wrong" eventually 30 on first skiff status
}

# A skiff.yaml that the step "wireguard" has edited is the user's, and stays.
check_no_traces() {
    if on "$1" 'grep -qs "backend: wireguard" /etc/kubernetes/skiff.yaml'; then
        check "only the edited settings are kept in /etc/kubernetes" on "$1" 'rm /etc/kubernetes/skiff.yaml && rmdir /etc/kubernetes'
    fi
    check "$2" diff "$run/$1.traces" <(traces "$1")
}
secret() { kn get secret saved -o 'go-template={{.data.word | base64decode}}'; }

step_restore() {
    local name server
    server=$(on third pgrep -o httpd)
    kn create secret generic saved --from-literal=word=kept >/dev/null
    check "skiff backup" on first skiff backup cluster.tar.gz || return
    check "the cluster changes after it" kn create configmap later
    for name in second first; do
        check "$name is reset" on "$name" skiff reset --yes
        check_no_traces "$name" "nothing of the cluster is left there"
    done
    check "first is restored from the backup" on first skiff restore cluster.tar.gz || return
    check_output "the old kubeconfig reads an encrypted Secret" '^kept$' secret
    check "the later change is gone" not_found kn get configmap later
    check "second joins again, as a worker" on second "$(on first skiff token create | grep 'skiff join') --timeout 20m"
    for name in first second; do
        check "$name imports the image again" import_image "$name" build/images/busybox.tar
    done
    check_pod_network
    check_output "the pod on third ran all the time" "^$server\$" on third pgrep -o httpd
}

step_reset() {
    local name
    for name in second first; do
        check "$name is reset" on "$name" skiff reset --yes
    done
    for name in "${MACHINES[@]}"; do # third is still a node
        check "$name purges the package" on "$name" apt-get purge -y skiff
        check_no_traces "$name" "no rules, links, mounts, units or processes are left there"
    done
    check "Debian's own containerd still runs on first" on first ctr version
}

[ "${1:-}" != on ] || { "$@"; exit; }
[ $# -gt 0 ] || set -- boot install init join pods node wireguard reboot upgrade restore reset
run_steps "$@"
