# shellcheck shell=bash
# Sourced by failover.sh: replaces the components that decide about a failure by Kubernetes' own, with their default timing.
# The kubelets, the routes between the pods, the DNS server and the ingress controller stay Skiff's.

run_kubernetes() { # machine, program, flags...
    on "$1" systemd-run --quiet --unit "$2" -p Restart=always -p RestartSec=1 "/usr/local/bin/$2" "${@:3}"
}

start_kubernetes_on() {
    local pki=/etc/kubernetes/pki access=(--kubeconfig=/etc/kubernetes/admin.conf --master=https://127.0.0.1:6443)
    cp -L build/conformance/kubernetes/bin/kube-{apiserver,controller-manager,scheduler,proxy} "$MACHINES/$1/usr/local/bin/" &&
        run_kubernetes "$1" kube-apiserver --advertise-address="${ADDRESS[$1]}" --service-cluster-ip-range=10.96.0.0/16 \
            --etcd-servers=https://127.0.0.1:2379 --etcd-cafile=$pki/etcd-ca.crt --etcd-certfile=$pki/apiserver-etcd-client.crt \
            --etcd-keyfile=$pki/apiserver-etcd-client.key --tls-cert-file=$pki/apiserver.crt --tls-private-key-file=$pki/apiserver.key \
            --client-ca-file=$pki/ca.crt --authorization-mode=Node,RBAC --service-account-key-file=$pki/sa.pub \
            --service-account-signing-key-file=$pki/sa.key --service-account-issuer=https://kubernetes.default.svc.cluster.local &&
        at=$1 eventually 120 k get --raw /readyz &&
        run_kubernetes "$1" kube-controller-manager "${access[@]}" --secure-port=0 --root-ca-file=$pki/ca.crt &&
        run_kubernetes "$1" kube-scheduler "${access[@]}" --secure-port=0 &&
        on "$1" nft delete table ip kube-proxy &&
        run_kubernetes "$1" kube-proxy "${access[@]}" --proxy-mode=nftables --cluster-cidr=10.244.0.0/16 --conntrack-max-per-core=0 \
            --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0
}

start_cluster_of_kubernetes() {
    local machine
    for machine in "${THREE[@]}"; do cp "$(command -v etcd)" "$MACHINES/$machine/usr/bin/" || return; done
    start_cluster '{failover: kubernetes, kubernetesVersion: "1.34", encryptSecrets: false, etcd: {local: {program: etcd}}}' || return
    for machine in "${THREE[@]}"; do
        on "$machine" systemctl stop skiff-{agent,controller-manager,scheduler,kube-proxy,apiserver} || return
    done
    start_kubernetes_on one && eventually 60 output_matches '^one$' leader_of kube-controller-manager &&
        eventually 60 output_matches '^one$' leader_of kube-scheduler && start_kubernetes_on two && start_kubernetes_on three &&
        await_healthy
}
