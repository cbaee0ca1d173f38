# shellcheck shell=bash
# What is tried with kind and Docker. Sourced after lib.sh; each step makes and deletes its own cluster.

# The manual's block, as one script. Only `docker build` is replaced, because it needs a registry, and the cluster stays for more checks.
paste_tutorial() {
    {
        echo 'docker() { if [ "$1" = build ]; then command docker tag skiff.local/my-nest-app:1 "$3"; else command docker "$@"; fi; }'
        sed -n '/^## With kind/,/^#/p' docs/tasks/kind.md | sed -n '/^cd deploy\/demo/,/^kind delete/p' | sed '$d'
    } >"$WORK/tutorial"
    ln -sf "$(tests/tools/helm)" "$WORK/bin/helm"
    docker load --quiet --input build/images/demo.tar && HOME=$WORK bash -e "$WORK/tutorial" >"$WORK/tutorial.log" 2>&1
    local status=$?
    tail -n 30 "$WORK/tutorial.log"
    return $status
}

step_tutorial() {
    local name=nest-app-cluster
    check "the manual's tutorial works when it is pasted" paste_tutorial || return
    check "and the application has answered" grep 'Hello from my-nest-app-' "$WORK/tutorial.log"
    comes_to "a control plane and two workers are ready" '^3$' ready_nodes
    check_output "the patch has labelled the control plane, which is tainted" "^$name-control-plane NoSchedule\$" \
        kubectl get nodes -l ingress-ready=true -o 'jsonpath={.items[*].metadata.name} {.items[*].spec.taints[*].effect}'
    check_empty "no setting was ignored" ignored_settings
    comes_to "a loaded image is found" 'already present on all nodes' kind load docker-image my-nest-app:1.0.0 --name $name
    check_output "the claim is of the class standard" 'Bound .* standard' kubectl get pvc
    comes_to "kubectl flow shows the scheduler's step" scheduler docker exec $name-control-plane kubectl flow deployment/my-nest-app
    comes_to "and kube-proxy's" kube-proxy docker exec $name-control-plane kubectl flow service/my-nest-app
    check_output "the control plane is pods" 'service-cluster-ip-range=10.96' system get pods -l component=kube-apiserver -o 'jsonpath={..command}'
    check_fails "several nodes cannot become an image" 'has 3 nodes' docker exec $name-control-plane skiff backup --image three
    check "kind export logs" kind export logs --name $name "$WORK/logs"
    check "with the kubelet's log" grep -q skiff-kubelet "$WORK/logs/$name-worker/kubelet.log"
    check "the apiserver's" grep -rq 'Serving the API' "$WORK/logs/$name-control-plane/pods"
    check "and the images" grep -q 'library/my-nest-app  *1.0.0' "$WORK/logs/$name-worker/images.log"
    delete $name
}

step_failover() {
    local ask=(curl -sSf http://127.0.0.1:10249/avoided-nodes) nodes='nodes: [{role: control-plane}, {role: worker}]'
    check "a cluster with the defaults" create plain "$nodes" || return
    comes_to "  has Kubernetes' timing" '"enabled":false' docker exec plain-worker "${ask[@]}"
    check "  also in a worker's settings" docker exec plain-worker grep -E 'failover"?: "?kubernetes' /etc/kubernetes/skiff.yaml
    delete plain
    check "a cluster with failover: fast" create fast "$nodes"$'\n''kubeadmConfigPatches: ["{kind: ClusterConfiguration, failover: fast}"]' ||
        return
    comes_to "  has the fast timing" '"enabled":true' docker exec fast-worker "${ask[@]}"
    comes_to "  and its nodes are ready" '^2$' ready_nodes
    docker pause fast-control-plane >/dev/null
    comes_to "  and a frozen node is avoided" '"name":"fast-control-plane"' docker exec fast-worker "${ask[@]}"
    docker unpause fast-control-plane >/dev/null
    delete fast
}

step_settings() {
    echo '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata, verbs: [create]}]}' | install -m 600 -o 1000 /dev/stdin "$WORK/audit.yaml"
    check_output "one node with many settings, and --wait" 'Ready after' create one "$(sed "s|WORK|$WORK|" tests/platform/kind/settings.yaml)" --wait 5m || return
    check "a local registry" start_local_registry one-control-plane
    check "a pod of its image" serve_hostname web localhost:5001/web:1
    comes_to "extraPortMappings lead to its node port" '^web-' fetch http://127.0.0.1:8000/hostname
    check_output "the subnets apply" '^10\.50\.0\.[0-9]+ 10\.60\.' kubectl get pods,services -l app=web -o 'jsonpath={..podIP} {..clusterIP}'
    comes_to "pods resolve Services" '^web-' kubectl exec deploy/web -- timeout 20 wget -qO- http://web/hostname
    comes_to "and other containers" '\{\}' kubectl exec deploy/web -- timeout 20 wget -qO- http://kind-registry.:5000/v2/
    check_output "labels and the KubeletConfiguration apply" '^77$' kubectl get nodes -l tier=front -o 'jsonpath={..capacity.pods}'
    comes_to "extraMounts and extraVolumes give the apiserver its audit policy" '"resource":"deployments"' docker exec one-control-plane cat /var/log/audit/api.log
    check_output "a setting without effect is named" 'apiServer.extraArgs: .*Imaginary=true' kubectl get events --field-selector reason=IgnoredSetting
    check_fails "an unknown flag stops a second cluster, and is named" 'no-such-flag' create two \
        'kubeadmConfigPatches: ["{kind: ClusterConfiguration, apiServer: {extraArgs: {no-such-flag: x}}}"]'
    docker rm --force kind-registry >/dev/null
    delete one
}

step_cni() {
    local node
    check "disableDefaultCNI" create bare 'networking: {disableDefaultCNI: true}
nodes: [{role: control-plane}, {role: worker}]' || return
    comes_to "no node is ready without a CNI" '^0$' ready_nodes
    for node in bare-{control-plane,worker}; do
        check_lacks "$node has nothing of Skiff's pod network" 'skiff|10\.244\.' docker exec "$node" sh -c 'ls /etc/cni/net.d && ip route'
        docker exec -i "$node" cp /dev/stdin /etc/cni/net.d/20-other.conflist <<<'{"cniVersion": "0.3.1", "name": "other", "plugins": [{"type": "ptp",
            "ipMasq": false, "ipam": {"type": "host-local", "subnet": "10.70.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}'
    done
    comes_to "another CNI makes them ready" '^2$' ready_nodes
    comes_to "and gives the pods their addresses" 'Running .* 10\.70\.0\.' kubectl get pods --namespace kube-system -o wide
    delete bare
}

node_addresses() { kubectl --request-timeout=20s get nodes -o 'jsonpath={.items[*].status.addresses[0].address}'; }
container_addresses() { docker inspect --format '{{.NetworkSettings.Networks.kind.IPAddress}}' "$@" | xargs; }

# kind's load balancer cannot be pulled, so this is Debian's haproxy under its name. kind 0.33 uses Envoy, which Debian lacks.
step_restart() {
    local nodes=(three-control-plane{,2,3} three-worker) before
    PATH=$PWD/build/kind/trixie/usr/bin:$PATH
    make_image kindest/haproxy:v20230606-42a2262b haproxy 'config=/usr/local/etc/haproxy/haproxy.cfg; until grep -qs "server " $config; do sleep 0.1; done
        sed -i "s/maxconn .*/maxconn 500/" $config; exec haproxy -W -db -f $config' >/dev/null
    check "a dual-stack cluster" create other 'networking: {ipFamily: dual}' || return
    check "and beside it one with three control planes" create three 'nodes: [{role: control-plane}, {role: control-plane}, {role: control-plane}, {role: worker}]' || return
    comes_to "its nodes are ready" '^4$' ready_nodes
    kind load docker-image $BUSYBOX --name three >/dev/null 2>&1
    check "it runs an application" serve_hostname web $BUSYBOX
    before=$(container_addresses "${nodes[@]}")
    docker update --restart=no "${nodes[@]}" other-control-plane three-external-load-balancer >/dev/null
    check "Docker stops" stop_engine && start_engine
    docker run --detach --name squatter --network kind $BUSYBOX sleep 3600 >/dev/null
    docker start three-worker other-control-plane three-external-load-balancer three-control-plane{3,2,} >/dev/null
    check "after its restart the addresses have changed" test "$before" != "$(container_addresses "${nodes[@]}")"
    check_output "the Nodes follow" "^$(container_addresses "${nodes[@]}")\$" eventually_output 60 "^$(container_addresses "${nodes[@]}")\$" node_addresses
    check_output "the application answers by name" '^web-' eventually_output 40 '^web-' kubectl exec deploy/web -- timeout 10 wget -qO- http://web/hostname
    comes_to "the other cluster has followed too" "^$(container_addresses other-control-plane) fc00:" \
        kubectl --context kind-other get nodes -o 'jsonpath={..status.addresses[*].address}'
    docker rm --force squatter >/dev/null
    delete three
    delete other
}

# [TAG=...] run_node [OPTION...]: a new container with the volume of the last one.
run_node() {
    docker rm --force skiff >/dev/null 2>&1
    docker run --detach --name skiff --privileged --env HTTPS_PROXY=http://192.0.2.1:3128 --publish 127.0.0.1:6443:6443 --volume skiff:/var \
        "skiff.invalid/node${TAG:+:$TAG}" init "$@" && save_kubeconfig skiff
}
save_kubeconfig() { docker exec "$1" kubeconfig >"$KUBECONFIG" || { docker logs "$1" && return 1; }; }

step_docker() {
    check_output "the image reports its version" "Skiff v$(<VERSION)" docker run --rm skiff.invalid/node version
    check_output "and also has the name of earlier releases" "Skiff v$(<VERSION)" docker run --rm --pull never skiff/node version
    check_fails "without --privileged, the container says what it needs" 'docker run --privileged' docker run --rm skiff.invalid/node init
    check "one docker run gives a cluster and its kubeconfig" run_node || return
    check_output "with one node" '^skiff +Ready' kubectl get nodes
    docker exec -i skiff ctr --namespace k8s.io images import - <build/images/busybox.tar >/dev/null
    check "it runs an application" serve_hostname web $BUSYBOX
    check_output "containerd uses the container's proxy" '^HTTPS_PROXY=http://192' containerd_environment skiff
    check "and has its usual socket" docker exec skiff sh -c 'crictl ps && test ! -L /run/containerd/containerd.sock'
    check "a new container with the same volume and a new option" run_node --apiserver-cert-extra-sans api.example || return
    comes_to "has that application" '^web-' docker exec skiff sh -c 'curl -sS --max-time 5 "http://$(hostname -i):30000/hostname"'
    check "and the option applies" kubectl --tls-server-name api.example get nodes
    check "one with an option that cannot change starts" run_node --service-cidr 10.77.0.0/16 || return
    check_output "and says that this was not applied" 'changed options were not applied' docker logs skiff
    check_output "and why" 'networking.serviceSubnet' docker logs skiff
    check_output "and that the dropped option stays" 'options --apiserver-cert-extra-sans are gone' docker logs skiff
    docker rm --force skiff >/dev/null
}

step_compose() {
    local compose=(docker compose --project-name three --file deploy/node-image/compose.yaml)
    check "docker compose up" "${compose[@]}" up --detach && check "gives a kubeconfig" save_kubeconfig three-control-plane-1 || return
    comes_to "and three machines" '^3$' ready_nodes
    comes_to "whose ingress controller is published" 404 fetch --include http://127.0.0.1:8080/
    check "docker compose down" "${compose[@]}" down --volumes --timeout 1
}

remove_containers() { docker ps --all --quiet | xargs --no-run-if-empty docker rm --force --volumes >/dev/null; }
run_set_up() { (set -o pipefail && tests/platform/kind/set-ups/run "$1" 2>&1 | tail -n 15); }

step_set-ups() {
    local name source what
    while IFS='|' read -r name source what; do
        name=${name// /}
        [[ $name != '#'* && $name =~ ${ONLY:-.} ]] || continue
        check "$name (${source// /}):$what" run_set_up "$name" || [[ -z ${DEBUG:-} ]] || return
        remove_containers
    done <tests/platform/kind/set-ups/table.txt
}
