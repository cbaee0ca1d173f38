# shellcheck shell=bash
# Set-ups that change the cluster's DNS.

set_up_cert_manager() {
    local server
    up 'networking: {serviceSubnet: 10.0.0.0/16}
kubeadmConfigPatches: ["{kind: ClusterConfiguration, metadata: {name: config}, etcd: {local: {extraArgs: {unsafe-no-fsync: \"true\"}}}}"]'
    server=$(start_name_server)
    corefile >"$WORK/Corefile"
    printf '\nexample.com:53 {\n    forward . %s\n}\n' "$server" >>"$WORK/Corefile"
    kubectl create configmap coredns --from-file="$WORK/Corefile" --dry-run=client -o yaml | system apply -f -
    start_client
    resolves www.example.com 192.0.2.77
    resolves kubernetes.default.svc.cluster.local 10.0.0.1
}

set_up_cilium() {
    local server
    printf '[Service]\nExecStartPre=/bin/sh -c "apt-get --version >/run/drop-in-ran"\n' >"$WORK/kubelet.conf"
    up "networking: {disableDefaultCNI: true, ipFamily: dual, kubeProxyMode: iptables}
nodes: [{role: control-plane, extraMounts: [{hostPath: $WORK/kubelet.conf, containerPath: /etc/systemd/system/kubelet.service.d/12-own.conf, readOnly: true}]}]
kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    apiServer: {extraArgs: {v: '3'}}
    scheduler: {extraArgs: {bind-address: 0.0.0.0, authorization-always-allow-paths: '/healthz,/readyz,/livez,/metrics'}}
  - '{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {container-log-max-size: 10M}}}'"
    server=$(start_name_server)
    corefile | sed "s|forward . /etc/resolv.conf|forward . $server|; s/loadbalance/&\n    log/" | jq -Rs '{data: {Corefile: .}}' >"$WORK/patch"
    system patch configmap coredns --type merge --patch-file "$WORK/patch"
    on_node sysctl -w net.ipv4.ip_unprivileged_port_start=1024
    prints '^apt ' on_node cat /run/drop-in-ran
    install_cni $NODE 10.244.0.0/24
    on_node iptables -t nat -A POSTROUTING -s 10.244.0.0/24 ! -d 10.244.0.0/16 -j MASQUERADE
    start_client
    resolves outside.example 192.0.2.77
    prints 'A IN outside.example' system logs -l k8s-app=kube-dns --tail=100
    prints '^scheduler_' curl -sk "https://$(address_of $NODE):10259/metrics"
}

set_up_istio_ipv6() {
    up 'networking: {ipFamily: ipv6}' --wait 3m
    system get configmap coredns -o yaml |
        sed 's/kubernetes cluster\.local/& internal/; /fallthrough/d; /forward . \/etc\/resolv.conf$/d; /loop$/d' | kubectl apply -f -
    start_client
    resolves kubernetes.default.svc.cluster.local fd00:10:96::1
    eventually 15 fails_with NXDOMAIN in_client nslookup anything.internal
}

set_up_knative_func() {
    up '' --wait 2m
    corefile | sed 's|^    prometheus|    file /etc/coredns/own.db localtest.me\n&|' | jq -Rs '{data: {Corefile: .,
        "own.db": "localtest.me. IN SOA ns.localtest.me. admin.localtest.me. 1 7200 3600 1209600 3600\n*.localtest.me. IN A 192.0.2.80\n"}}' >"$WORK/patch"
    system patch configmap coredns --patch-file "$WORK/patch"
    system patch deployment coredns --patch '{"spec": {"template": {"spec": {"volumes": [{"name": "config-volume",
        "configMap": {"items": [{"key": "Corefile", "path": "Corefile"}, {"key": "own.db", "path": "own.db"}]}}]}}}}'
    rolled_out --namespace kube-system deployment/coredns
    start_client
    resolves shop.default.localtest.me 192.0.2.80
}

set_up_idpbuilder() {
    up ''
    system create configmap rewrites --from-literal=own.conf='rewrite stop {
    name regex (.*)\.idp\.example kubernetes.default.svc.cluster.local answer auto
}'
    corefile | sed 's|^    ready|&\n    import ../more/*.conf|' | jq -Rs '{data: {Corefile: .}}' >"$WORK/patch"
    system patch deployment coredns --patch '{"spec": {"template": {"spec": {"volumes": [{"name": "more", "configMap": {"name": "rewrites"}}],
        "containers": [{"name": "coredns", "volumeMounts": [{"name": "more", "mountPath": "/etc/more"}]}]}}}}'
    system patch configmap coredns --patch-file "$WORK/patch"
    system rollout restart deployment/coredns
    rolled_out --namespace kube-system deployment/coredns
    start_client
    resolves git.idp.example 10.96.0.1
}

set_up_other_domain() {
    mkdir "$WORK/etcd"
    up "nodes: [{role: control-plane, extraMounts: [{hostPath: $WORK/etcd, containerPath: /var/lib/etcd}]}]
kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    networking: {dnsDomain: own.local}
    apiServer: {extraArgs: {service-account-issuer: 'https://kubernetes.default.svc', service-account-jwks-uri: 'https://kubernetes.default.svc/openid/v1/jwks'}}" --wait 5m
    prints 'dnsDomain: own.local' on_node cat /kind/kubeadm.conf
    kubectl create clusterrolebinding discovery --clusterrole=system:service-account-issuer-discovery --group=system:unauthenticated
    prints '"jwks_uri":"https://kubernetes.default.svc/openid' on_node curl -sk https://localhost:6443/.well-known/openid-configuration
    start_client
    resolves kubernetes.default.svc.own.local 10.96.0.1
    prints . find "$WORK/etcd" -type f
}
