# shellcheck shell=bash
# Set-ups that work on the node: its runtime, its kubelet and its tools.

set_up_local_registry() {
    up ''
    start_local_registry "$NODE"
    serve_hostname web localhost:5001/web:1
}

set_up_registry_mirrors() {
    up 'containerdConfigPatches:
  - |
    [plugins."io.containerd.grpc.v1.cri".registry.mirrors."localhost:5001"]
      endpoint = ["http://kind-registry:5000"]'
    await --for=condition=Ready node --all
    start_registry
    serve_hostname web localhost:5001/web:1
}

set_up_cluster_registry() {
    up '' --wait 2m
    start_registry
    kubectl create service nodeport registry --tcp=5000 --node-port=31999
    kubectl apply -f - <<<"{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, ports: [{name: '5000', port: 5000}],
        metadata: {name: outside, labels: {kubernetes.io/service-name: registry}}, endpoints: [{addresses: [$(address_of kind-registry)]}]}"
    prints '\{\}' on_node curl -sS --max-time 5 http://127.0.0.1:31999/v2/
    serve_hostname web 127.0.0.1:31999/web:1
}

set_up_private_ca() {
    up '' --wait 2m
    mkdir "$WORK/tls"
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=registry.example -addext subjectAltName=DNS:registry.example -keyout "$WORK/tls/key" -out "$WORK/tls/crt"
    start_registry
    cat "$WORK"/tls/{key,crt} >"$WORK/tls/pair"
    make_image front haproxy "printf 'listen tls\n bind :443 ssl crt /tls/pair\n server registry kind-registry:5000\n' >/c && exec haproxy -db -n 100 -f /c"
    docker run --detach --network kind --network-alias registry.example --volume "$WORK/tls:/tls" front
    docker cp "$WORK/tls/crt" "$NODE:/usr/local/share/ca-certificates/own.crt"
    on_node update-ca-certificates
    on_node systemctl restart containerd
    serve_hostname web registry.example/web:1
}

set_up_spegel() {
    up 'containerdConfigPatches:
  - |
    version = 2
    [plugins."io.containerd.grpc.v1.cri".registry]
      config_path = "/etc/containerd/certs.d"
    [plugins."io.containerd.grpc.v1.cri".containerd]
      discard_unpacked_layers = false
    [plugins."io.containerd.metadata.v1.bolt"]
      content_sharing_policy = "isolated"'
    start_registry
    add_registry_host "$NODE" docker.io http://kind-registry:5000
    docker tag "$BUSYBOX" localhost:5001/library/web:2
    docker push localhost:5001/library/web:2
    on_node systemctl restart containerd
    eventually 5 on_node crictl pull web:2
    prints docker.io/library/web:2 on_node ctr -n=k8s.io image ls name==docker.io/library/web:2
}

set_up_runtime_agent() {
    up '' --wait 2m
    run_pod agent "{volumes: [{name: runtime, hostPath: {path: /run/containerd}}, {name: netns, hostPath: {path: /var/run/netns}},
            {name: root, hostPath: {path: /var/lib/containerd, type: Directory}}],
        containers: [{name: agent, image: '$BUSYBOX', command: [sleep, 1h],
            volumeMounts: [{name: runtime, mountPath: /runtime}, {name: netns, mountPath: /netns}, {name: root, mountPath: /root}]}]}"
    await --for=condition=Ready pod/agent
    kubectl exec agent -- test -S /runtime/containerd.sock -a -d /runtime/io.containerd.runtime.v2.task/k8s.io
    prints '^cni-' kubectl exec agent -- ls /netns
    prints '^[0-9]+$' on_node sh -c 'crictl inspect "$(crictl ps -q --name agent)" | jq .info.pid'
}

set_up_pruned_images() {
    create kind '' --wait 2m
    on_node crictl rmi --prune
    on_node sh -c 'crictl images -q | xargs -n 1 crictl rmi'
    kind load docker-image --quiet "$BUSYBOX"
    system delete pods -l k8s-app=kube-dns
    start_client
    resolves kubernetes.default.svc.cluster.local 10.96.0.1
}

set_up_dra_driver() {
    up 'featureGates: {DynamicResourceAllocation: true}
runtimeConfig: {resource.k8s.io/v1beta1: "true"}
containerdConfigPatches:
  - |
    [plugins."io.containerd.grpc.v1.cri"]
      enable_cdi = true' --wait 2m
    on_node mkdir -p /var/run/cdi
    on_node cp /dev/stdin /var/run/cdi/gpu.json <<<'{"cdiVersion": "0.5.0", "kind": "example.com/gpu", "devices": [{"name": "one", "containerEdits": {"env": ["GPU=one"]}}]}'
    prints GPU=one on_node ctr --namespace k8s.io run --rm --runc-binary crun --device example.com/gpu=one "$BUSYBOX" device env
    prints 'enable_cdi = true' on_node containerd config dump
    kubectl get resourceslices.v1beta1.resource.k8s.io
}

set_up_antrea() {
    up 'networking: {disableDefaultCNI: true, podSubnet: 10.10.0.0/16}'
    on_node ethtool -K eth0 tx off
    on_node sed -i 's/node-ip=/max-pods=55 --&/' /var/lib/kubelet/kubeadm-flags.env
    on_node pkill kubelet
    system patch deployment coredns --patch '{"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/os": "linux"}}}}}'
    install_cni "$NODE" 10.10.0.0/24
    await --for='jsonpath={.status.capacity.pods}=55' "node/$NODE"
    rolled_out --namespace kube-system deployment/coredns
}

set_up_kubelet_config() {
    up '' --wait 2m
    on_node sh -c 'grep cgroupDriver: /var/lib/kubelet/config.yaml && echo "maxPods: 250" >>/var/lib/kubelet/config.yaml && kubelet --version'
    on_node systemctl restart kubelet
    await --for='jsonpath={.status.capacity.pods}=250' "node/$NODE"
}

set_up_kube_ovn() {
    up 'networking: {podSubnet: "10.16.0.0/16,fd00:10:16::/112", serviceSubnet: "10.96.0.0/12,fd00:10:96::/108", ipFamily: dual}
kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    etcd: {local: {dataDir: /tmp/lib/etcd}}
    controllerManager: {extraArgs: {node-cidr-mask-size-ipv4: "24", node-cidr-mask-size-ipv6: "120"}}'
    on_node sed -i 's/^LimitNOFILE=.*/LimitNOFILE=4096/' /etc/systemd/system/containerd.service
    on_node systemctl daemon-reload
    timeout $((10 * PATIENCE)) docker exec "$NODE" systemctl restart containerd
    kubectl delete --ignore-not-found storageclass standard
    kubectl delete --ignore-not-found --namespace local-path-storage deployment local-path-provisioner
    system patch deployment coredns --patch '{"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/os": "linux"}}}}}'
    prints . on_node find /tmp/lib/etcd -type f
    start_client
    prints '^4096$' in_client sh -c 'ulimit -Hn'
}

set_up_gardener() {
    local request
    echo 'nameserver 192.0.2.53' >"$WORK/resolv.conf"
    up "networking: {disableDefaultCNI: true, podSubnet: 10.0.0.0/15, serviceSubnet: 10.2.0.0/16}
nodes:
  - role: control-plane
    extraMounts: [{hostPath: $WORK/resolv.conf, containerPath: /etc/resolv.conf}]
    kubeadmConfigPatches: ['{kind: KubeletConfiguration, maxPods: 500, serializeImagePulls: false, registryPullQPS: 10, serverTLSBootstrap: true}']"
    kubectl annotate storageclass standard defaultVolumeType=local
    install_cni "$NODE" 10.0.0.0/24
    on_node systemctl restart containerd
    prints "system:node:$NODE" kubectl get csr --field-selector spec.signerName=kubernetes.io/kubelet-serving
    request=$(kubectl get csr -o json |
        jq -ern 'input | .items[] | select(.status == {} and .spec.signerName == "kubernetes.io/kubelet-serving").metadata.name')
    kubectl certificate approve "$request"
    start_client
    eventually 10 in_client true
    [[ $(<"$WORK/resolv.conf") == 'nameserver 192.0.2.53' ]]
}

set_up_appended_config() {
    up '' --wait 2m
    start_registry
    on_node tee -a /etc/containerd/config.toml <<<'[plugins."io.containerd.grpc.v1.cri".registry]
  config_path = "/etc/containerd/certs.d"'
    add_registry_host "$NODE" localhost:5001 http://kind-registry:5000
    on_node systemctl restart containerd
    serve_hostname web localhost:5001/web:1
}

set_up_runtime_classes() {
    local handler
    up 'containerdConfigPatches:
  - |
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.other]
      runtime_type = "io.containerd.runc.v2"
      options = {SystemdCgroup = true}' --wait 2m
    for handler in other test-handler; do
        kubectl apply -f - <<<"{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: $handler}, handler: $handler}"
        run_pod "$handler" "{runtimeClassName: $handler, containers: [{name: main, image: '$BUSYBOX', command: [sleep, 1h]}]}"
        await --for=condition=Ready "pod/$handler"
    done
}
