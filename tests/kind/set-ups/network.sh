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
