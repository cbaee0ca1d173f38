# shellcheck shell=bash
# What scripts find in a new cluster and on its node. These checks use the cluster `kind`, with one node.

system_pod() { system get pods -l "$1" -o "jsonpath=$2"; } # selector, JSONPath
ready_condition() { system_pod "component=$1" '{..conditions[?(@.type=="Ready")].status}'; }
edit_manifest() { on_node sed -i "$2" "/etc/kubernetes/manifests/$1.yaml"; }

check_control_plane_pods() {
    check "all system pods become ready" await --all-namespaces --for=condition=Ready pods --all
    check_output "the control plane's pods have kubeadm's labels" '^etcd kube-apiserver kube-controller-manager kube-scheduler$' \
        system_pod tier=control-plane '{.items[*].metadata.labels.component}'
    check_output "and logs" 'Became leader' system logs -l component=kube-scheduler --tail=-1
    check_output "etcdctl works in the store's pod" /registry/namespaces/default system exec "etcd-$NODE" -- etcdctl --cacert /etc/kubernetes/pki/etcd/ca.crt \
        --cert /etc/kubernetes/pki/etcd/server.crt --key /etc/kubernetes/pki/etcd/server.key get --keys-only --prefix /registry/namespaces/
    check_fails "an edit of such a pod is refused with the reason" 'edit its file in /etc/kubernetes/manifests' \
        system set image "pod/kube-scheduler-$NODE" kube-scheduler=other
    check_fails "and so is one of kubeadm-config" 'only describes the cluster' system patch configmap kubeadm-config --patch '{"data": {"a": "b"}}'
    on_node pkill -KILL kube-apiserver
    comes_to "a killed apiserver comes back" '^1 true$' system_pod component=kube-apiserver '{..restartCount} {..containerStatuses[0].ready}'
    edit_manifest kube-scheduler 's/--leader-elect=true/--leader-elect=maybe/'
    comes_to "a scheduler that cannot start is not ready" '^False$' ready_condition kube-scheduler
    comes_to "and its log says why" 'invalid argument "maybe"' system logs -l component=kube-scheduler
    edit_manifest kube-scheduler 's/--leader-elect=maybe/--leader-elect=false/'
    comes_to "a corrected manifest starts it" '^True$' ready_condition kube-scheduler
    comes_to "skiff status finds the pods" '^ok +services +etcd-lite, apiserver, controller-manager, scheduler' on_node skiff status
}

check_skiff_commands() {
    on_node sed -i '/^controllerManager:/{n;s/.*/  extraArgs: {node-monitor-period: 7s}/}' /etc/kubernetes/skiff.yaml
    check "skiff upgrade applies a changed setting" on_node skiff upgrade
    comes_to "to its pod" 'node-monitor-period=7s' system_pod component=kube-controller-manager '{..command}'
    check_output "and keeps the edit of another manifest" 'leader-elect=false' system_pod component=kube-scheduler '{..command}'
}

set_proxy_config() { system get configmap kube-proxy -o yaml | sed "$1" | kubectl apply -f - && system rollout restart daemonset/kube-proxy; }

check_network_pods() {
    check "an application" start_web_and_client || return
    check "the ConfigMap kube-proxy takes an edit" set_proxy_config 's/metricsBindAddress: ""/metricsBindAddress: 0.0.0.0/'
    comes_to "which has its effect" '^kubeproxy_' fetch "http://$(address_of "$NODE"):10249/metrics"
    kubectl apply -f - >/dev/null <<<'{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: closed}, spec: {podSelector: {matchLabels: {app: web}}}}'
    check "kindnet enforces a NetworkPolicy" eventually 10 fails_with 'exit code' kubectl exec client -- timeout 2 wget -qO- http://web/hostname
    kubectl delete networkpolicy closed >/dev/null
    on_node nft delete table inet pod-masquerade
    comes_to "and restores its rules" masquerade on_node nft list table inet pod-masquerade
    run_pod outward "{dnsPolicy: Default, containers: [{name: main, image: '$BUSYBOX', command: [sleep, 1h]}]}" >/dev/null
    comes_to "a pod with the node's resolver finds containers" "^Address: $(address_of "$NODE")" kubectl exec outward -- timeout 5 nslookup "$NODE."
}

check_volumes() {
    check "a claim is provisioned" write_to_claim notes standard || return
    kubectl patch pvc notes --patch '{"spec": {"resources": {"requests": {"storage": "2Mi"}}}}' >/dev/null
    comes_to "and expanded" '^2Mi$' kubectl get pvc notes -o 'jsonpath={.status.capacity.storage}'
    kubectl --namespace local-path-storage patch configmap local-path-config --patch '{"data": {"teardown": "echo not now; exit 1"}}' >/dev/null
    kubectl delete pod,pvc notes >/dev/null
    comes_to "a script that fails is named in an Event" 'not now' kubectl get events --field-selector reason=VolumeFailedDelete
    check_output "and the data stays" notes/notes on_node find /var/local-path-provisioner
}

in_user_namespace() {
    run_pod mapped "{hostUsers: false, containers: [{name: main, image: '$BUSYBOX', command: [sleep, 1h]}]}" &&
        await --for=condition=Ready pod/mapped && kubectl exec mapped -- cat /proc/self/uid_map
}

check_node_tools() {
    check_output "containerd is of release 2" '^containerd://2\.' kubectl get nodes -o 'jsonpath={..containerRuntimeVersion}'
    check "and has NRI" on_node test -S /run/nri/nri.sock
    check_output "and user namespaces" '^ +0 +[1-9][0-9]+ +65536$' in_user_namespace
    check "the usual programs start" on_node sh -ec 'kubelet --version; kubeadm version -o short; iptables-save; mount.nfs -V; conntrack -V; runc -v'
    check "dpkg's database is consistent" on_node sh -ec 'apt-get check; test -z "$(dpkg --audit)"'
    on_node sh -c 'cd /etc/containerd && jq ".process.rlimits = [{type: \"RLIMIT_NOFILE\", soft: 777, hard: 777}]" cri-base.json >new && mv new cri-base.json &&
        systemctl restart containerd'
    run_pod limited "{containers: [{name: main, image: '$BUSYBOX', command: [sh, -c, 'ulimit -n; sleep 1h']}]}" >/dev/null
    comes_to "an edit of cri-base.json reaches new containers" '^777$' kubectl logs limited
    check_output "crictl sees the control plane" 'Running +kube-apiserver' on_node crictl ps
}

kubelet_config() { kubectl get --raw "/api/v1/nodes/$NODE/proxy/configz" | jq -c ".kubeletconfig | $1"; }
configz_status() { fetch -k -o /dev/null -w '%{http_code}' ${1:+-H "Authorization: Bearer $(kubectl create token "$1")"} "https://$(address_of "$NODE"):10250/configz"; }
kubelet_pid() { on_node systemctl show --value --property MainPID kubelet; }

check_kubelet_configuration() {
    local pid
    check_output "only root can enter the store's directory" '^700$' on_node stat -c %a /var/lib/etcd
    check_equal "/configz has values of the file, of flags and of defaults" '[["10.96.0.10"],"/etc/kubernetes/pki/ca.crt",110,"Webhook","2m0s"]' \
        "$(kubelet_config '[.clusterDNS, .authentication.x509.clientCAFile, .maxPods, .authorization.mode, .runtimeRequestTimeout]')"
    { kubectl create serviceaccount auditor && kubectl create clusterrole auditor --verb=get --resource=nodes/configz &&
        kubectl create clusterrolebinding auditor --clusterrole=auditor --serviceaccount=default:auditor &&
        eventually 20 kubectl auth can-i get nodes --subresource=configz --as=system:serviceaccount:default:auditor; } >/dev/null
    check_equal "/configz needs the permission nodes/configz" '401 403 200' "$(configz_status) $(configz_status default) $(configz_status auditor)"
    check "kubeadm's drop-in takes edits" on_node sed -i -e 's/config.yaml/& --max-pods=71/; /^ExecStart=./s/$/ --pod-max-pids 7200/' \
        -e '$a Environment="KUBELET_EXTRA_ARGS=--cluster-dns=10.96.0.10,10.96.0.73"' /etc/systemd/system/kubelet.service.d/10-kubeadm.conf || return
    on_node sh -c 'sed -i "s/--node-ip/--node-status-max-images=74 &/" /var/lib/kubelet/kubeadm-flags.env && systemctl daemon-reload && systemctl restart kubelet'
    comes_to "each edit reaches the kubelet once" '^.71,7200,2,74.$' kubelet_config '[.maxPods, .podPidsLimit, (.clusterDNS | length), .nodeStatusMaxImages]'
    pid=$(kubelet_pid)
    check "skiff upgrade accepts the edited drop-in" on_node skiff upgrade
    check_output "and leaves the kubelet running" "^$pid\$" kubelet_pid
}

check_cluster_objects() {
    check_control_plane_pods && check_skiff_commands && check_network_pods && check_volumes && check_node_tools && check_kubelet_configuration
}

step_objects() {
    check "a cluster without a configuration" up '' --wait 2m || return
    check_cluster_objects
    delete kind
}
