#!/usr/bin/env bash
# The third part of `make test-vm`: worker-2 is a machine of its own with Debian 13, systemd as first process, control groups of version 2 and
# containerd 1.7, as its packages bring them. kubelet and kube-proxy are units there, and nothing was prepared for them. Emulated where KVM does
# not run, which takes minutes.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
machine=$PWD/build/debian-13
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/packages-vm.txt mmdebstrap && make -s all && deploy/tools && deploy/images/build && tests/vm/debian-image "$machine"; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart
fi
. tests/tools/cluster.sh
export NO_BUILD=1 NO_DEMO=1
run=$PWD/build/cluster/debian
mkdir -p "$run"

# What is copied to the machine: a disk that is an archive.
payload() {
    rm -rf "$run/payload"
    mkdir -p "$run"/payload/{etc,usr/lib/cni,opt/images,usr/local/bin,var/lib/kubelet,etc/systemd/system}
    cp build/bin/{kubelet,kube-proxy,containerd-shim} "$run/payload/usr/local/bin/"
    cp build/bin/cni "$run/payload/usr/lib/cni/skiff"
    ln -s skiff "$run/payload/usr/lib/cni/loopback"
    cp build/images/{pause,busybox}.tar "$run/payload/opt/images/"
    cp -r build/cluster/hosts/worker-2/etc/kubernetes "$run/payload/etc/"
    cat >"$run/payload/var/lib/kubelet/config.yaml" <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDNS: [10.96.0.10]
clusterDomain: cluster.local
tlsCertFile: /etc/kubernetes/pki/kubelet.crt
tlsPrivateKeyFile: /etc/kubernetes/pki/kubelet.key
authentication: {x509: {clientCAFile: /etc/kubernetes/pki/ca.crt}}
YAML
    printf '[Service]\nExecStart=%s\nRestart=always\nRestartSec=2\nKillMode=process\n' \
        "/usr/local/bin/kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf --hostname-override=worker-2 --node-ip=10.89.0.22 --cni-bin-dir=/usr/lib/cni" \
        >"$run/payload/etc/systemd/system/kubelet.service"
    printf '[Service]\nExecStart=%s\nRestart=always\nRestartSec=2\n' \
        "/usr/local/bin/kube-proxy --kubeconfig=/etc/kubernetes/kube-proxy.conf --hostname-override=worker-2 --cluster-cidr=10.244.0.0/16 --service-cluster-ip-range=10.96.0.0/16" \
        >"$run/payload/etc/systemd/system/kube-proxy.service"
    tar -C "$run/payload" -cf "$run/payload.tar" .
    truncate -s %1M "$run/payload.tar"
}
# /dev/kvm may be there and yet unable to run this kernel. Without a disk, it comes as far as to look for its root.
kvm_works() {
    timeout 10 qemu-system-x86_64 -machine q35,accel=kvm -cpu host,-arch-capabilities -m 256 -nodefaults -no-user-config -display none -no-reboot \
        -serial stdio -kernel "$machine/vmlinuz" -append "console=ttyS0 quiet panic=-1" </dev/null 2>/dev/null | grep -aq 'Unable to mount root'
}
switch_on() {
    local accelerator=tcg cpu=max
    if kvm_works; then accelerator=kvm cpu=host,-arch-capabilities; fi
    deploy/network tap worker-2
    nsenter --net=/run/netns/skiff qemu-system-x86_64 -name debian -machine "q35,accel=$accelerator" -cpu "$cpu" -smp 1 -m 1536 -nodefaults \
        -no-user-config -display none -no-reboot -serial "file:$run/console.log" -kernel "$machine/vmlinuz" -initrd "$machine/initrd" \
        -append "root=/dev/vda rw console=ttyS0 quiet net.ifnames=0 skiff.address=10.89.0.22/24 skiff.name=worker-2" \
        -drive "file=$machine/disk,if=none,id=disk,format=raw,snapshot=on" -device virtio-blk-pci,drive=disk \
        -drive "file=$run/payload.tar,if=none,id=payload,format=raw,readonly=on" -device virtio-blk-pci,drive=payload \
        -netdev tap,id=net,ifname=v-worker-2,script=no,downscript=no -device virtio-net-pci,netdev=net,mac=52:54:00:59:00:16 \
        -device virtio-rng-pci -pidfile "$run/pid" -daemonize
}
inside() {
    nsenter --net=/run/netns/skiff ssh -i "$machine/key" -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
        -o LogLevel=ERROR -o ConnectTimeout=20 -o ControlMaster=auto -o ControlPath="$run/ssh" -o ControlPersist=600 root@10.89.0.22 "$@"
}
# containerd_with SHIM SYSTEMD: by Debian's defaults but for these two.
containerd_with() {
    inside "containerd config default | sed 's|sandbox_image = .*|sandbox_image = \"skiff.local/pause:1\"|; s|SystemdCgroup = .*|SystemdCgroup = $2|
        s|runtime_type = \"io.containerd.runc.v2\"|runtime_type = \"$1\"|' >/etc/containerd/config.toml && systemctl restart containerd"
}
pod() { # name
    kn apply -f - <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {app: $1}}
spec:
  nodeName: worker-2
  dnsPolicy: Default
  terminationGracePeriodSeconds: 1
  containers:
  - name: c
    image: $BUSYBOX
    command: [sh, -c, 'echo here >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
    resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {cpu: 500m, memory: 32Mi}}
    readinessProbe: {exec: {command: ["true"]}, periodSeconds: 5, timeoutSeconds: 10}
YAML
}
ready() { kn wait "pod/$1" --for=condition=Ready --timeout=10s; }
slice_of() { echo "/sys/fs/cgroup/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod$(kn get pod "$1" -o jsonpath='{.metadata.uid}' | tr - _).slice"; }
node_ready() { [ "$(k get node worker-2 -o 'jsonpath={.status.nodeInfo.kernelVersion} {.status.conditions[?(@.type=="Ready")].status}' | grep -c 'deb13.* True')" = 1 ]; }

check "a cluster" deploy/up || finish || exit 1
check "whose worker-2 is switched off" deploy/host-stop worker-2
payload
check "a machine with Debian 13 in its place" switch_on
trap '[ ! -e "$run/pid" ] || kill "$(cat "$run/pid")"; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
check "answers" eventually 400 inside true || finish || exit 1
check_equal "systemd is its first process" systemd "$(inside cat /proc/1/comm)"
check_equal "control groups are of version 2" cgroup2fs "$(inside stat -fc %T /sys/fs/cgroup)"
inside 'tar -xf /dev/vdb -C / && systemctl daemon-reload'
check "containerd with our shim" containerd_with /usr/local/bin/containerd-shim true
check "has the images" inside 'ls /opt/images/*.tar | xargs -n 1 ctr -n k8s.io images import'
check "kubelet and kube-proxy start" inside systemctl start kube-proxy kubelet
check "the node is ready" eventually 200 node_ready
k create ns "${NS:=vm-debian}" >/dev/null
eventually 40 kn get serviceaccount default >/dev/null
pod first >/dev/null
check "a pod runs" eventually 200 ready first
slice=$(slice_of first)
check_output "in a slice of systemd's, with its limit" '^33554432$' inside cat "$slice/memory.max"
check_output "of which systemd knows" '^MemoryMax=33554432$' inside systemctl show -p MemoryMax "${slice##*/}"
check_output "asks the name server that systemd-resolved asks" '^nameserver 192\.0\.2\.53' kn exec first -- cat /etc/resolv.conf
check_lacks "and hears of nothing that is systemd's" 'NOTIFY_SOCKET|INVOCATION_ID' kn exec first -- env
check_output "br_netfilter was loaded" '^1$' inside cat /proc/sys/net/bridge/bridge-nf-call-iptables
kn expose pod first --port=80 --target-port=8080 >/dev/null
pod second >/dev/null
check "a second pod" eventually 200 ready second
asks() { kn exec second -- timeout 20 wget -qO- "http://$(service_ip first)/" | grep here; }
check "reaches the first by its Service, on the same node" eventually 60 asks
summary() { k get --raw /api/v1/nodes/worker-2/proxy/stats/summary; }
stalled() { summary | jq -e '.node.cpu.psi.some.total > 0 and ([.pods[] | select(.podRef.name == "first")][0].containers[0] | .cpu.psi.some.total >= 0 and .io.psi != null)'; }
check "the statistics have pressure" eventually 30 stalled
check "it goes" kn delete pod first second --timeout=100s
check "and its slice" inside test ! -e "$slice"

echo "-- containerd's own shim, and groups that the kubelet makes"
inside systemctl stop kubelet
check "containerd with other settings" containerd_with io.containerd.runc.v2 false
inside systemctl start kubelet
pod third >/dev/null
check "a pod runs" eventually 200 ready third
uid=$(kn get pod third -o jsonpath='{.metadata.uid}')
check_output "in a group of the kubelet's" '^33554432$' inside cat "/sys/fs/cgroup/kubepods/burstable/pod$uid/memory.max"
finish
