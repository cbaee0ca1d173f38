# shellcheck shell=bash
# Sourced by ./run: one machine on which kubeadm has generated a cluster's files. No image can be pulled, so the commands of kubeadm's
# static pods and of its kube-proxy run as systemd units.
HERE=tests/conformance/exchange
NODE_IP=192.0.2.10
ROOT=$MACHINES/node
LOGS=$ROOT/root/logs
SOCKET=/run/containerd/containerd.sock
# shellcheck disable=SC2034 # for k
at=node KUBECTL_ON_MACHINE=(kubectl --kubeconfig /etc/kubernetes/admin.conf) KUBECTL_FLAGS=(--request-timeout=20s)
kubeadm_phase() { on node /opt/kubernetes/kubeadm init phase "$@" --config /root/kubeadm.yaml; }
store() {
    on node /opt/kubernetes/etcdctl --cacert /etc/kubernetes/pki/etcd/ca.crt --cert /etc/kubernetes/pki/etcd/healthcheck-client.crt \
        --key /etc/kubernetes/pki/etcd/healthcheck-client.key --endpoints https://127.0.0.1:2379 "$@"
}

program_of() { # component, maker
    if [ "$2" = kubernetes ]; then
        echo "/opt/kubernetes/$1"
        return
    fi
    case $1 in
    etcd) echo /usr/lib/skiff/bin/etcd-lite ;;
    kubelet | kube-proxy) echo "/usr/lib/skiff/bin/$1" ;;
    *) echo "/usr/lib/skiff/bin/${1#kube-}" ;;
    esac
}

flags_of() { # component, maker; one per line
    case $1:$2 in
    kubelet:*) printf '%s\n' --kubeconfig=/etc/kubernetes/kubelet.conf --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
        --config=/var/lib/kubelet/config.yaml && sed 's/^[^"]*"//; s/"$//' "$ROOT/var/lib/kubelet/kubeadm-flags.env" | xargs -rn 1 ;;
    kube-proxy:*) printf '%s\n' --config=/var/lib/kube-proxy/config.conf --hostname-override=node ;;
    # Debian's etcd is older than the one that kubeadm expects.
    etcd:kubernetes) "$HERE/manifest.py" flags "$ROOT/etc/kubernetes/manifests/etcd.yaml" | grep -vE '^--(feature-gates|watch-progress)' ;;
    kube-controller-manager:skiff | kube-scheduler:skiff) flags_of "$1" kubernetes && echo --emulated-version=1.34 ;;
    *) "$HERE/manifest.py" flags "$ROOT/etc/kubernetes/manifests/$1.yaml" ;;
    esac
}

probes_pass() { # component, maker
    local urls
    case $1:$2 in
    kubelet:*) urls=(http://127.0.0.1:10248/healthz) ;;
    kube-proxy:*) urls=(http://127.0.0.1:10256/healthz) ;;
    etcd:kubernetes) urls=(http://127.0.0.1:2381/health) ;;
    *) mapfile -t urls < <("$HERE/manifest.py" probes "$ROOT/etc/kubernetes/manifests/$1.yaml") ;;
    esac
    on node curl --silent --show-error --insecure --fail --fail-early --max-time 5 "${urls[@]}"
}

start() { # component, maker
    local flags
    mapfile -t flags < <(flags_of "$@")
    on node systemd-run --quiet --collect --unit "$1" -p Restart=always -p RestartSec=1 -p TimeoutStopSec=5 \
        -p "StandardError=append:/root/logs/$1-$2" "$(program_of "$@")" "${flags[@]}" && eventually 30 probes_pass "$@"
}

# The data move through a backup, as docs/tasks/migrating.md describes it. Nothing may write meanwhile.
replace_store() { # maker
    local peer=https://$NODE_IP:2380 restore=(/usr/lib/skiff/bin/etcd-lite restore) apiserver
    [ "$1" = skiff ] || restore=(/opt/kubernetes/etcdctl snapshot restore)
    apiserver=$(<"$MACHINES/kube-apiserver.maker")
    on node systemctl stop kube-apiserver && store snapshot save /root/backup.db && on node systemctl stop etcd &&
        on node mv /var/lib/etcd "/var/lib/etcd-before-$1" &&
        on node "${restore[@]}" /root/backup.db --name node --data-dir /var/lib/etcd --initial-cluster "node=$peer" --initial-advertise-peer-urls "$peer" &&
        start etcd "$1" && start kube-apiserver "$apiserver"
}

replace() { # component, maker
    echo "$2" >"$MACHINES/$1.maker"
    if [ "$1" = etcd ]; then
        replace_store "$2"
        return
    fi
    on node systemctl stop "$1"
    # Each kube-proxy's rules would go on sending traffic to pods that are gone.
    if [ "$1" = kube-proxy ] && [ "$2" = skiff ]; then
        on node /opt/kubernetes/kube-proxy --cleanup >/dev/null 2>&1
    elif [ "$1" = kube-proxy ]; then
        on node /usr/lib/skiff/bin/kube-proxy --cleanup --cni-conf-dir=
    fi
    start "$@"
}

start_runtime() {
    mkdir -p "$ROOT"/{etc/cni/net.d,etc/containerd,opt/cni/bin}
    cp "$HERE/containerd.toml" "$ROOT/etc/containerd/config.toml"
    cp /usr/lib/cni/{bridge,host-local,loopback} "$ROOT/opt/cni/bin/"
    echo '{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
        "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}' >"$ROOT/etc/cni/net.d/10-pods.conflist"
    cp build/images/pause.tar "$ROOT/root/"
    on node systemd-run --quiet --unit runtime -p Delegate=yes -p KillMode=process containerd &&
        eventually 20 on node ctr --address $SOCKET --namespace k8s.io images import /root/pause.tar &&
        on node ctr --address $SOCKET --namespace k8s.io images import /root/busybox.tar
}

# What the pod of kubeadm's DaemonSet would find in its volumes.
prepare_kube_proxy() {
    local account=/var/run/secrets/kubernetes.io/serviceaccount file
    kubeadm_phase addon kube-proxy && k -n kube-system delete daemonset kube-proxy && on node mkdir -p /var/lib/kube-proxy $account || return
    for file in config kubeconfig; do
        k -n kube-system get configmap kube-proxy -o "jsonpath={.data.$file\.conf}" >"$ROOT/var/lib/kube-proxy/$file.conf"
    done
    k -n kube-system create token kube-proxy --duration 2h | on node tee $account/token >/dev/null
    on node cp /etc/kubernetes/pki/ca.crt $account/
}

# Kubernetes' kubelet insists on these, and a test must not change the kernel that it runs on.
imitate_kernel_settings() {
    local setting
    on node ln -s /dev/null /dev/kmsg
    for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
        echo "${setting#*=}" >"$ROOT/root/${setting##*/}"
        on node mount --bind "/root/${setting##*/}" "/proc/sys/${setting%=*}"
    done
}

kubeadm_cluster_start() {
    local phase component
    prepare_machines && new_machine node "$NODE_IP" || return
    mkdir -p "$ROOT/opt/kubernetes" "$LOGS"
    cp -L build/conformance/kubernetes/bin/kube{adm,let,-apiserver,-controller-manager,-scheduler,-proxy} "$ROOT/opt/kubernetes/"
    cp "$(command -v etcd)" "$(command -v etcdctl)" "$ROOT/opt/kubernetes/"
    ln -s /opt/kubernetes/kubelet "$ROOT/usr/local/bin/kubelet"
    cp "$HERE/kubeadm.yaml" "$ROOT/root/"
    on node sysctl -qw net.ipv4.ip_forward=1
    imitate_kernel_settings
    start_runtime || return
    for phase in "certs all" "kubeconfig all" "etcd local" "control-plane all" kubelet-start; do
        # shellcheck disable=SC2086
        kubeadm_phase $phase || return
    done
    sed -i '/^staticPodPath:/d' "$ROOT/var/lib/kubelet/config.yaml"
    for component in etcd kube-apiserver kube-controller-manager kube-scheduler kubelet; do
        echo kubernetes >"$MACHINES/$component.maker"
        start $component kubernetes || return
    done
    kubeadm_phase upload-config all && kubeadm_phase bootstrap-token && prepare_kube_proxy && start kube-proxy kubernetes
}
