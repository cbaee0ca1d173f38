# shellcheck shell=bash
# Set-ups that connect clusters, publish ports or configure kube-proxy.

set_up_istio() {
    local range
    up 'networking: {podSubnet: 10.10.0.0/16, serviceSubnet: 10.255.10.0/24}' --wait 3m
    serve_hostname web "$BUSYBOX"
    range=$(kubectl cluster-info dump | sed -n 's/^.*--service-cluster-ip-range=\([^"]*\).*$/\1/p' | sed -n 1p)
    create other 'networking: {podSubnet: 10.20.0.0/16, serviceSubnet: 10.255.20.0/24}' --wait 3m
    docker exec other-control-plane ip route add "$range" via "$(address_of "$NODE")"
    prints '^web-' docker exec other-control-plane curl -sS --max-time 5 \
        "http://$(kubectl --context kind-kind get service web -o 'jsonpath={.spec.clusterIP}')/hostname"
}

set_up_internal_kubeconfig() {
    up ''
    internal_kubectl get nodes
}

set_up_ingress_ready() {
    up 'nodes:
  - role: control-plane
    kubeadmConfigPatches: ["{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {node-labels: ingress-ready=true}}}"]
    extraPortMappings: [{containerPort: 30000, hostPort: 8000, listenAddress: 0.0.0.0}, {containerPort: 80, hostPort: 8001}]' --wait 2m
    serve_hostname web "$BUSYBOX"
    prints '^web-' fetch http://127.0.0.1:8000/hostname
    run_pod front "{nodeSelector: {ingress-ready: 'true'},
        containers: [{name: main, image: '$BUSYBOX', command: [httpd, -f, -h, /etc], ports: [{containerPort: 80, hostPort: 80}]}]}"
    prints '^front$' fetch http://127.0.0.1:8001/hostname
}

set_up_karmada() {
    up ''
    system get configmap kube-proxy -o json | sed 's/strictARP: false/strictARP: true/' | system apply -f -
    prints 'strictARP: true' system describe configmap kube-proxy
    serve_hostname web "$BUSYBOX"
    prints '^web-' fetch "http://$(address_of "$NODE"):30000/hostname"
}

set_up_kubernetes_e2e() {
    up 'networking: {dnsSearch: []}' --wait 1m
    system patch daemonset/kube-proxy --type json --patch '[{"op": "add", "path": "/spec/template/spec/containers/0/command/-", "value": "--v=4"}]'
    rolled_out --namespace kube-system daemonset/kube-proxy
    prints 'kube-proxy .*--v=4' on_node pgrep -af kube-proxy
    serve_hostname web "$BUSYBOX"
    prints '^web-' fetch "http://$(address_of "$NODE"):30000/hostname"
}

set_up_multus() {
    up 'nodes:
  - role: control-plane
  - role: worker
    kubeadmConfigPatches: ["{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {pod-manifest-path: /etc/kubernetes/manifests/}}}"]'
    await --namespace kube-system --for=condition=Available deployment/coredns
    echo "{apiVersion: v1, kind: Pod, metadata: {name: static}, spec: {containers: [{name: main, image: '$BUSYBOX', command: [sleep, 1h]}]}}" >"$WORK/pod.yaml"
    docker cp "$WORK/pod.yaml" kind-worker:/etc/kubernetes/manifests/static.yaml
    prints '1/1 +Running' kubectl get pod static-kind-worker
}

set_up_calico() {
    up 'networking: {disableDefaultCNI: true, ipFamily: dual, podSubnet: "192.168.0.0/16,fd00:10:244::/64"}
kubeadmConfigPatches:
  - "{kind: ClusterConfiguration, controllerManager: {extraArgs: {node-cidr-mask-size-ipv6: \"80\"}}}"
  - "{kind: KubeProxyConfiguration, mode: ipvs, conntrack: {maxPerCore: 0}}"'
    prints '^ +podSubnet: .?192.168.0.0/16,fd00:10:244::/64' system get configmap kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}'
    install_cni "$NODE" 192.168.0.0/24
    rolled_out --namespace kube-system deployment/coredns
}

set_up_networking_guide() {
    up '' --wait 2m
    system delete daemonset kindnet --cascade=foreground
    on_node rm /etc/cni/net.d/10-kindnet.conflist
    install_cni "$NODE" 10.99.0.0/24
    system delete pod --selector k8s-app=kube-dns
    on_node sh -c 'crictl ps --name kube-proxy -q | xargs crictl rm --force'
    start_web_and_client
    prints '^web-' in_client wget -qO- http://web/hostname
}

set_up_second_network() {
    up '' --wait 2m
    docker network create second
    docker network connect second "$NODE"
    on_node sh -ec 'ip link set eth1 down; ip link set eth1 name net1; ip link set net1 up'
    start_web_and_client
    prints '^web-' in_client wget -qO- http://web/hostname
    prints "^$(address_of "$NODE")\$" kubectl get node "$NODE" -o 'jsonpath={.status.addresses[?(@.type=="InternalIP")].address}'
    docker network disconnect second "$NODE"
    docker network rm second
}
