# shellcheck shell=bash
# The effect of each field of kind's configuration. `settings`, `cni` and `restart` in steps.sh cover the others.

node_port_on_localhost() { on_node curl -sS --max-time 3 http://127.0.0.1:30000/hostname; }

check_addresses_and_mounts() {
    mkdir -p "$WORK/data/patches" && echo mounted >"$WORK/data/file"
    echo 'systemReserved: {memory: 1Gi}' >"$WORK/data/patches/kubeletconfiguration+merge.yaml"
    echo '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}' >"$WORK/data/policy.yaml"
    check "an address, a port, ranges, mounts and patches for the API and the nodes" up "
networking: {apiServerAddress: 0.0.0.0, apiServerPort: 16443, podSubnet: 192.168.0.0/16, serviceSubnet: 10.0.0.0/27, dnsSearch: [corp.example]}
runtimeConfig: {api/alpha: 'false', example.com/v1: 'true'}
kubeadmConfigPatches: ['{kind: ClusterConfiguration, controllerManager: {extraArgs: {controllers: \"*,bootstrapsigner,tokencleaner,-ttl\"}},
  apiServer: {extraArgs: {audit-log-path: \"-\", audit-policy-file: /data/policy.yaml}, extraVolumes: [{name: data, hostPath: /data, mountPath: /data}]}}']
kubeadmConfigPatchesJSON6902:
  - {group: kubeadm.k8s.io, version: $KUBEADM_VERSION, kind: ClusterConfiguration, patch: '[{op: add, path: /apiServer/certSANs/-, value: api.example}]'}
containerdConfigPatchesJSON6902: ['[{\"op\": \"add\", \"path\": \"/plugins/io.containerd.grpc.v1.cri/stream_idle_timeout\", \"value\": \"7h\"}]']
nodes:
  - role: control-plane
    extraMounts: [{hostPath: $WORK/data, containerPath: /data}]
    kubeadmConfigPatches: ['{kind: KubeletConfiguration, maxPods: 66, clusterDNS: [10.0.0.10, 10.0.0.11], topologyManagerPolicy: restricted}']
  - role: worker
    image: skiff.invalid/node:latest
    extraMounts: [{hostPath: $WORK/data, containerPath: /data, readOnly: true, propagation: HostToContainer}]
    extraPortMappings: [{containerPort: 5353, hostPort: 15353, protocol: UDP, listenAddress: 127.0.0.1}]
    kubeadmConfigPatches: ['{kind: JoinConfiguration, patches: {directory: /data/patches}, nodeRegistration: {taints: [{key: a, value: b, effect: PreferNoSchedule}]}}']" --wait 2m || return
    check_output "the API answers at 0.0.0.0, with a valid certificate" 'running at .*https://0.0.0.0:16443' kubectl cluster-info
    check "and under the name that a JSON patch has added" kubectl --tls-server-name api.example get nodes
    check "an application starts" start_web_and_client || return
    comes_to "pods and Services are in the ranges" '^192\.168\.1\.[0-9]+ 10\.0\.0\.' kubectl get pods,services -l app=web -o 'jsonpath={..podIP} {..clusterIP}'
    comes_to "and reach each other" '^web-' in_client wget -qO- http://web/hostname
    check_output "dnsSearch reaches the pods" 'cluster.local corp.example' in_client cat /etc/resolv.conf
    check_output "so does clusterDNS" '^nameserver 10.0.0.11' in_client cat /etc/resolv.conf
    check_output "the first node's KubeletConfiguration is that of all" '^66 66$' kubectl get nodes -o 'jsonpath={..capacity.pods}'
    check "except for a node's own patch" docker exec kind-worker grep --quiet 'memory: 1Gi' /var/lib/kubelet/config.yaml
    check_output "the worker has its taint" '^PreferNoSchedule$' kubectl get node kind-worker -o 'jsonpath={.spec.taints[*].effect}'
    check_output "containerd has its JSON patch" "stream_idle_timeout = '7h'" on_node containerd config dump
    run_pod mounts "{nodeName: kind-worker, volumes: [{name: data, hostPath: {path: /data}}], containers: [{name: main, image: '$BUSYBOX',
        command: [sleep, 1h], volumeMounts: [{name: data, mountPath: /data}]}]}" >/dev/null
    comes_to "a pod reads the computer's directory" '^mounted$' kubectl exec mounts -- cat /data/file
    check_fails "which is read-only on the node" 'Read-only' docker exec kind-worker touch /data/new
    make_name_server_image && kind load docker-image --quiet name-server
    run_pod udp "{nodeName: kind-worker, containers: [{name: main, image: name-server, imagePullPolicy: Never,
        ports: [{containerPort: 53, hostPort: 5353, protocol: UDP}]}]}" >/dev/null
    comes_to "a UDP mapping leads to a hostPort" '^192.0.2.77$' dig +short +time=1 +tries=1 -p 15353 @127.0.0.1 name.example
    check_output "an API of runtimeConfig that Skiff lacks is named" 'runtime-config.*example.com/v1' ignored_settings
    check_output "and so is a field that the kubelet lacks" topologyManagerPolicy ignored_settings
    check_lacks "auditing, which is on, is not named" Auditing ignored_settings
    remove_containers
}

check_proxy_mode() { # mode
    check "kubeProxyMode $1" up "networking: {kubeProxyMode: $1}" --wait 2m && check "runs pods" start_web_and_client || return
    if [[ $1 == none ]]; then
        check_lacks "has no rules for Services" 'kube-proxy' on_node nft list tables
        comes_to "but a pod network" '^web-' in_client wget -qO- "http://$(kubectl get pods -l app=web -o 'jsonpath={..podIP}')/hostname"
    else
        comes_to "serves Services" '^web-' in_client wget -qO- http://web/hostname
    fi
    case $1 in
    iptables)
        comes_to "and node ports on 127.0.0.1" '^web-' node_port_on_localhost
        check_fails "whose other ports stay closed to neighbours" 'timed out' reach_localhost_from_neighbour
        ;;
    nftables) check_fails "but no node ports on 127.0.0.1" 'connect to server' node_port_on_localhost ;;
    esac
    if [[ $1 == ipvs ]]; then
        check_output "is named as having no effect" 'mode: "ipvs"' ignored_settings
    else
        check_empty "no setting is ignored" ignored_settings
    fi
    remove_containers
}

# A container on kind's network sends packets for 127.0.0.1 to the node, whose kubelet listens there.
reach_localhost_from_neighbour() {
    docker run --rm --privileged --network kind --entrypoint sh skiff.invalid/node -c "sysctl -qw net.ipv4.conf.all.route_localnet=1 &&
        ip address flush dev lo && ip route add 127.0.0.1 via $(address_of "$NODE") && curl -sS --max-time 2 http://127.0.0.1:10248/healthz"
}

check_family() { # ipFamily, a pattern of a pod's addresses
    check "ipFamily $1, with a worker" up "networking: {ipFamily: $1}
nodes: [{role: control-plane}, {role: worker}]" --wait 2m && check "runs pods" start_web_and_client || return
    check_output "which have these addresses" "$2" kubectl get pod client -o 'jsonpath={.status.podIPs[*].ip}'
    comes_to "and reach a Service by its name" '^web-' in_client wget -qO- http://web/hostname
    comes_to "and resolve other containers" '^Address: (fc00|172)' in_client nslookup kind-worker.
    check "volumes are provisioned" write_to_claim data standard
    check "all system pods are ready" await --namespace kube-system --for=condition=Ready pods --all
    check "the ingress controller starts" on_node enable-ingress
    check_output "the kubeconfig for containers works" kind-worker internal_kubectl get nodes
    comes_to "metrics arrive from both nodes" '^kind-worker +[0-9]+m' kubectl top nodes
    remove_containers
}

check_mistakes() {
    check_fails "a missing file stops the creation, with the apiserver's log" 'no-such-policy' create kind \
        'kubeadmConfigPatches: ["{kind: ClusterConfiguration, apiServer: {extraArgs: {audit-log-path: /log, audit-policy-file: /no-such-policy}}}"]'
    check_fails "and so does a mistake in kube-proxy's configuration" 'kube-proxy would not start' create kind \
        'kubeadmConfigPatches: ["{kind: KubeProxyConfiguration, nodePortAddresses: [nonsense]}"]'
    HTTPS_PROXY=socks5://192.0.2.1:1080 check "a cluster named n, behind a SOCKS proxy" create n \
        'kubeadmConfigPatches: ["{kind: ClusterConfiguration, apiServer: {extraArgs: {audit-log-path: /log}}}"]' || return
    check_output "an audit log without a policy is named" 'Auditing is off' ignored_settings
    check_output "containerd uses the proxy" '^HTTPS_PROXY=socks5' containerd_environment n-control-plane
    remove_containers
}

step_fields() {
    local mode KUBEADM_VERSION=v1beta4
    [[ $(kind --version) != *' 0.2'* ]] || KUBEADM_VERSION=v1beta3
    check_addresses_and_mounts || return
    for mode in iptables nftables ipvs none; do
        check_proxy_mode $mode || return
    done
    check_family ipv6 '^fd00:10:244:[0-9a-f:]+$' && check_family dual '^10\.244\.[0-9.]+ fd00:10:244:' && check_mistakes
}
