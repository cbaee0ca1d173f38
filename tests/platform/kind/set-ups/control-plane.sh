# shellcheck shell=bash
# Set-ups that configure the control plane, or look at its pods.

set_up_workload_identity() {
    openssl genrsa -out "$WORK/sa.key" 2048
    openssl rsa -in "$WORK/sa.key" -pubout -out "$WORK/sa.pub"
    chown 1000:1000 "$WORK"/sa.*
    up "nodes:
  - role: control-plane
    extraMounts: [{hostPath: $WORK/sa.key, containerPath: /etc/kubernetes/pki/sa.key}, {hostPath: $WORK/sa.pub, containerPath: /etc/kubernetes/pki/sa.pub}]
    kubeadmConfigPatches:
      - |
        kind: ClusterConfiguration
        apiServer: {extraArgs: {service-account-issuer: 'https://issuer.example/'}}
        controllerManager: {extraArgs: {service-account-private-key-file: /etc/kubernetes/pki/sa.key}}"
    prints '"iss": "https://issuer.example/"' token_claims
    prints "$(openssl rsa -in "$WORK/sa.key" -noout -modulus | cut -d= -f2 | basenc -d --base16 | basenc -w 0 --base64url | tr -d =)" \
        kubectl get --raw /openid/v1/jwks
    [[ $(stat -c %u:%a "$WORK/sa.key") == 1000:600 ]]
}

set_up_audit_log() {
    echo '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}' >"$WORK/policy.yaml"
    up "nodes: [{role: control-plane, extraMounts: [{hostPath: $WORK/policy.yaml, containerPath: /etc/kubernetes/policies/audit.yaml, readOnly: true}]}]
kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    apiServer:
      extraArgs: {enable-aggregator-routing: 'true', audit-log-path: /var/log/kubernetes/audit.log, audit-policy-file: /etc/kubernetes/policies/audit.yaml}
      extraVolumes:
        - {name: policies, hostPath: /etc/kubernetes/policies, mountPath: /etc/kubernetes/policies, readOnly: true, pathType: DirectoryOrCreate}
        - {name: logs, hostPath: /var/log/kubernetes, mountPath: /var/log/kubernetes, pathType: DirectoryOrCreate}"
    kubectl create configmap audited
    prints '"name":"audited"' on_node tail -n 500 /var/log/kubernetes/audit.log
}

set_up_kueue() {
    create kind 'nodes:
  - role: control-plane
    kubeadmConfigPatches:
      - "{kind: ClusterConfiguration, scheduler: {extraArgs: {v: \"3\"}}, apiServer: {extraArgs: {service-account-max-token-expiration: 168h}}}"
  - {role: worker, labels: {instance-type: spot}, kubeadmConfigPatches: ["{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {v: \"3\"}}}"]}' --wait 1m
    docker save "$BUSYBOX" | docker exec -i kind-worker ctr --namespace=k8s.io images import --digests --snapshotter=overlayfs -
    docker exec kind-worker ctr --namespace=k8s.io images ls -q | grep -F "$BUSYBOX"
    run_pod spot "{nodeSelector: {instance-type: spot}, containers: [{name: main, image: '$BUSYBOX', command: [sleep, 1h]}]}"
    await --for=condition=Ready pod/spot
}

set_up_cloudnative_pg() {
    up 'kubeadmConfigPatches: ["{kind: ClusterConfiguration, apiServer: {extraArgs: {enable-admission-plugins: OwnerReferencesPermissionEnforcement}}}"]
kubeadmConfigPatchesJSON6902:
  - {group: kubeadm.k8s.io, version: v1beta2, kind: ClusterConfiguration, patch: "[{op: add, path: /apiServer/certSANs/-, value: docker}]"}
networking: {apiServerAddress: 0.0.0.0, kubeProxyMode: ipvs}'
    on_node sysctl fs.inotify.max_user_instances
    write_to_claim data standard
}

set_up_cloud_provider() {
    up 'kubeadmConfigPatches:
  - "{kind: ClusterConfiguration, controllerManager: {extraArgs: {cloud-provider: external}}}"
  - "{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {cloud-provider: external}}}"'
    kubectl taint node $NODE node.cloudprovider.kubernetes.io/uninitialized-
    kubectl patch node $NODE --subresource status --type merge --patch "{\"status\": {\"addresses\": [{\"type\": \"InternalIP\", \"address\": \"$(address_of $NODE)\"}]}}"
    await --namespace kube-system --for=condition=Ready pods -l k8s-app=kube-dns
}

set_up_kube_prometheus() {
    local name port token
    mkdir "$WORK/patches"
    echo '{spec: {containers: [{name: kube-controller-manager, resources: {requests: {cpu: 1m}}}]}}' >"$WORK/patches/kube-controller-manager.yaml"
    up "nodes: [{role: control-plane, extraMounts: [{hostPath: $WORK/patches, containerPath: /patches}]}]
kubeadmConfigPatches:
  - '{kind: ClusterConfiguration, controllerManager: {extraArgs: {bind-address: 0.0.0.0}}, scheduler: {extraArgs: {bind-address: 0.0.0.0}}}'
  - '{kind: InitConfiguration, patches: {directory: /patches}}'"
    kubectl create clusterrolebinding scraper --clusterrole=system:monitoring --serviceaccount=default:default
    token=$(eventually 10 kubectl get serviceaccount default && kubectl create token default)
    for name in kube-scheduler:10259 kube-controller-manager:10257; do
        port=${name#*:} name=${name%:*}
        system apply -f - <<<"{apiVersion: v1, kind: Service, metadata: {name: $name}, spec: {clusterIP: None, selector: {component: $name}, ports: [{port: $port}]}}"
        prints "^$(address_of $NODE) true\$" system get endpointslices -l "kubernetes.io/service-name=$name" -o 'jsonpath={..addresses[0]} {..ready}'
        prints '^process_cpu_seconds_total' curl -sk -H "Authorization: Bearer $token" "https://$(address_of $NODE):$port/metrics"
    done
    prints '^1m$' system get pod kube-controller-manager-$NODE -o 'jsonpath={.spec.containers[0].resources.requests.cpu}'
}

set_up_ovn_kubernetes() {
    up 'networking: {disableDefaultCNI: true, kubeProxyMode: none}
kubeadmConfigPatches:
  - "{kind: ClusterConfiguration, controllerManager: {extraArgs: {controllers: \"*,bootstrap-signer-controller,token-cleaner-controller,-service-lb-controller\"}}}"
  - "{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {authorization-mode: AlwaysAllow}}}"'
    on_node sh -c 'echo fs.inotify.max_user_instances=512 >>/etc/sysctl.conf && which crictl'
    on_node cp /etc/kubernetes/manifests/kube-apiserver.yaml /kind/kube-apiserver.yaml.bak
    on_node sed -i 's/^    - kube-apiserver$/&\n    - --service-node-port-range=8000-9000/' /etc/kubernetes/manifests/kube-apiserver.yaml
    eventually 20 kubectl create service nodeport low --tcp=80 --node-port=8080
    not_found system get daemonset kube-proxy
}

set_up_scheduler_plugins() {
    up '' --wait 2m
    on_node cp /dev/stdin /etc/kubernetes/own-scheduler.yaml <<<'{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration,
        leaderElection: {leaderElect: false}, clientConnection: {kubeconfig: /etc/kubernetes/scheduler.conf},
        profiles: [{schedulerName: default-scheduler}, {schedulerName: second}]}'
    on_node sed -i -e 's|^    - kube-scheduler$|&\n    - --config=/etc/own.yaml|' \
        -e 's|^    volumeMounts:$|&\n    - {name: own, mountPath: /etc/own.yaml}|' \
        -e 's|^  volumes:$|&\n  - {name: own, hostPath: {path: /etc/kubernetes/own-scheduler.yaml}}|' /etc/kubernetes/manifests/kube-scheduler.yaml
    run_pod other "{schedulerName: second, containers: [{name: main, image: '$BUSYBOX', command: [sleep, 1h]}]}"
    await --for=condition=Ready pod/other
}

set_up_kubevirt() {
    up ''
    docker cp $NODE:/usr/bin/kubectl "$WORK/kubectl"
    "$WORK/kubectl" version
    prints True on_node kubectl --kubeconfig=/etc/kubernetes/admin.conf get nodes -l node-role.kubernetes.io/control-plane \
        -o 'jsonpath={.items..status.conditions[-1:].status}'
    eventually 10 await --namespace kube-system --for=condition=Ready pods -l k8s-app=kube-dns
    await --namespace kube-system --for=condition=Ready pods --all
}

set_up_submariner() {
    up 'networking: {podSubnet: 10.130.0.0/16, serviceSubnet: 100.66.0.0/16}' --wait 2m
    prints kindnet system get pods -l app=kindnet -o name
    prints 'service-cluster-ip-range=100.66.0.0/16' system get pods -l component=kube-apiserver -o 'jsonpath={..command}'
    prints 'cluster-cidr=10.130.0.0/16' system get pods -l component=kube-controller-manager -o 'jsonpath={..command}'
    prints 'podSubnet: 10.130.0.0/16' system get configmap kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}'
    prints . system logs -l component=kube-controller-manager
}

# The plugin runs outside the node here. Like one in a static pod, it starts only once the kubelet runs.
set_up_kubernetes_kms() {
    mkdir "$WORK/kms"
    echo one >"$WORK/kms/key-id"
    echo '{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration,
        resources: [{resources: [secrets], providers: [{kms: {apiVersion: v2, name: vault, endpoint: "unix:///opt/kms/kms.sock"}}]}]}' >"$WORK/encryption.yaml"
    echo '{apiVersion: v1, kind: Pod, metadata: {name: kms, namespace: kube-system},
        spec: {hostNetwork: true, containers: [{name: plugin, image: "skiff.local/pause:1"}]}}' >"$WORK/kms.yaml"
    { prints . on_node crictl ps --quiet --name plugin && exec timeout 120 /usr/bin/python3 tests/integration/access/encryption/kms.py "$WORK/kms"; } &
    up "nodes:
  - role: control-plane
    extraMounts:
      - {hostPath: $WORK/encryption.yaml, containerPath: /etc/kubernetes/encryption.yaml, readOnly: true}
      - {hostPath: $WORK/kms.yaml, containerPath: /etc/kubernetes/manifests/kms.yaml, readOnly: true}
      - {hostPath: $WORK/kms, containerPath: /opt/kms}
    kubeadmConfigPatches:
      - |
        kind: ClusterConfiguration
        apiServer:
          extraArgs: {encryption-provider-config: /etc/kubernetes/encryption.yaml}
          extraVolumes:
            - {name: config, hostPath: /etc/kubernetes/encryption.yaml, mountPath: /etc/kubernetes/encryption.yaml, readOnly: true, pathType: File}
            - {name: socket, hostPath: /opt, mountPath: /opt}" --wait 2m
    kubectl create secret generic hidden --from-literal a=b
    system exec "etcd-$NODE" -- etcdctl --cacert /etc/kubernetes/pki/etcd/ca.crt --cert /etc/kubernetes/pki/etcd/server.crt \
        --key /etc/kubernetes/pki/etcd/server.key get /registry/secrets/default/hidden | grep -a k8s:enc:kms:v2:vault
    kill $!
}

set_up_ingress_nginx() {
    up 'kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    metadata: {name: config}
    controllerManager: {extraArgs: {namespace-sync-period: 10s, concurrent-deployment-syncs: "30"}}' --wait 2m
    kubectl create namespace ingress-nginx
    kubectl create -f - <<<'{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}'
}

set_up_kyverno() {
    up 'featureGates: {MutatingAdmissionPolicy: true}
kubeadmConfigPatches:
  - "{kind: ClusterConfiguration, etcd: {local: {extraArgs: {listen-metrics-urls: \"http://0.0.0.0:2382\"}}}}"
  - "{kind: KubeProxyConfiguration, metricsBindAddress: 0.0.0.0}"' --wait 2m
    prints '^etcd_server_has_leader 1' fetch "http://$(address_of "$NODE"):2382/metrics"
    prints '^kubeproxy_' fetch "http://$(address_of "$NODE"):10249/metrics"
}

set_up_kubeedge() {
    up ''
    await --for=condition=Ready "node/$NODE"
    system delete daemonset kindnet
    docker cp "$NODE:/etc/kubernetes/pki/ca.crt" "$WORK/ca.crt"
    docker cp "$NODE:/etc/kubernetes/pki/ca.key" "$WORK/ca.key"
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=edge -CA "$WORK/ca.crt" -CAkey "$WORK/ca.key" -keyout "$WORK/edge.key" -out "$WORK/edge.crt"
    start_web_and_client
    prints '^web-' in_client wget -qO- http://web/hostname
}
