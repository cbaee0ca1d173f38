#!/usr/bin/env bash
# tests/e2e/upgrade/sandbox.sh DIRECTORY: the checks of tests/e2e/upgrade/run. DIRECTORY holds an earlier release, already built. Only commands that
# users type are used, so that the test does not depend on how either release sets up its hosts.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
KUBECTL=$(realpath "$KUBECTL")
new=$PWD
cd "${1:?usage: tests/e2e/upgrade/sandbox.sh DIRECTORY}" || exit 1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export NO_BUILD=1 # there is no network here, and both releases are built
export KUBECONFIG=$work/kubeconfig
WORKERS=(worker-1 worker-2)
stop() {
    finish
    exit 1
}

# Shows the end of the output, where the error is.
make_up() {
    make up >"$work/up.log" 2>&1 && return
    tail -n 30 "$work/up.log"
    return 1
}

add_image() {
    mkdir -p "$work/shop"
    echo "the user's page" >"$work/shop/index.html"
    if [[ -e deploy/skiff ]]; then
        deploy/skiff image "$work/shop" shop:1 -- httpd -f -p 8080
        return
    fi
    # Before `skiff image` existed, users imported an archive on each worker.
    local worker
    mkdir "$work/layer" && mv "$work/shop" "$work/layer/app"
    deploy/images/mkimage build/images/busybox.rootfs docker.io/library/shop:1 \
        '{"WorkingDir": "/app", "Env": ["PATH=/bin"], "Cmd": ["httpd", "-f", "-p", "8080"]}' "$work/shop.tar" "$work/layer" || return
    for worker in "${WORKERS[@]}"; do
        deploy/host "$worker" ctr -n k8s.io images import - <"$work/shop.tar" || return
    done
}

install_application() {
    k apply --server-side -f "$new/tests/e2e/upgrade/application.yaml" &&
        k wait crd/orders.shop.example.com --for=condition=Established --timeout=20s &&
        k apply -f - <<<'{apiVersion: shop.example.com/v1, kind: Order, metadata: {name: first}, spec: {item: "tea ☕", count: 3}}' &&
        k rollout status deployment/shop --timeout=60s &&
        k rollout status deployment/ledger --timeout=60s &&
        k exec deployment/ledger -- sh -c 'echo "written before the upgrade" >/data/entry'
}

# What the user has written, with the identity of each object.
objects() {
    k get configmap/shop secret/shop service/shop deployment/shop deployment/ledger pvc/ledger order/first -o json |
        jq -Sen 'input | .items | map({kind, data, spec, uid: .metadata.uid, generation: .metadata.generation})'
}
containers_of() { # kubectl's options
    k get pods "$@" -o json |
        jq -ern 'input | .items[] | [.metadata.name, .metadata.uid, .status.podIP,
            (.status.containerStatuses[] | .containerID, .restartCount, .state.running.startedAt)] | @tsv'
}
containers() { containers_of -l 'app in (shop, ledger)'; }
demo() { containers_of -n my-nest-app; }
unchanged() { "$1" >"$work/$1.now" && diff "$work/$1" "$work/$1.now"; }

# Replaces the sources and what is built from them, as `git pull` and `make` do: files are replaced, not overwritten.
pull() {
    find . -mindepth 1 -maxdepth 1 ! -name build -exec rm -rf {} + &&
        tar -C "$new" --exclude=./build --exclude=./.git -cf - . | tar -xf - &&
        cp -a --remove-destination "$new"/build/{bin,tools} build/ &&
        cp -a --remove-destination "$new"/build/images/{*.tar,*.stamp,nginx.packages} build/images/
}

# Prints the servers whose program was replaced after they started. A pod's shim lives as long as the pod.
outdated_servers() {
    local pid pids
    pids=$(pgrep -x 'etcd-lite|apiserver|scheduler|controller-mana|kubelet|kube-proxy') || return
    for pid in $pids; do
        [[ $(readlink "/proc/$pid/exe") != *'(deleted)' ]] || ps -o args= -p "$pid"
    done
}

# serves NAME NODE: a new pod of the user's image starts on the node, and reaches the application through DNS and its Service.
serves() {
    k run "$1" --image=shop:1 --overrides="{\"spec\": {\"nodeName\": \"$2\"}}" -- sleep 1000 >/dev/null &&
        k wait "pod/$1" --for=condition=Ready --timeout=30s >/dev/null &&
        eventually_output 10 "user's page" k exec "$1" -- sh -c \
            'nslookup -type=a shop.default.svc.cluster.local | grep -qF $SHOP_SERVICE_HOST && timeout 3 wget -qO- http://$SHOP_SERVICE_HOST/'
}

# --- the earlier release ---
check "the earlier release starts" make_up || stop
cp build/cluster/admin.kubeconfig "$KUBECONFIG"
check "the user adds an image" add_image || stop
check "and installs an application with a volume and a custom resource" install_application || stop
dns_deployments() { k -n kube-system get deployments -l k8s-app=kube-dns -o name; }
dns_deployments >"$work/dns_deployments"
token=$(k create token default)
objects >"$work/objects" && containers >"$work/containers"
! cmp -s {.,"$new"}/deploy/demo/my-nest-app.yaml || demo >"$work/demo" # another manifest replaces its pods
check_equal "it has three pods" 3 "$(wc -l <"$work/containers")"
# Pods come and go during the upgrade, with their mounts.
check "a Job keeps starting pods" k create -f "$new/tests/e2e/upgrade/busy-job.yaml"

# --- the upgrade ---
check "the sources are replaced" pull || stop
check "make up upgrades the sandbox on the first try" make_up || stop
check_empty "every server runs the new program" outdated_servers
check "the Job is deleted" k delete job busy --wait=false
check "the user's objects are unchanged, read with the earlier kubeconfig" unchanged objects
check_output "an earlier ServiceAccount token is valid" 'system:serviceaccount:default:default' \
    k --kubeconfig=/dev/null --server=https://127.0.0.1:6443 --insecure-skip-tls-verify --token="$token" auth whoami
check_output "the volume has its data" '^written before the upgrade$' k exec deployment/ledger -- cat /data/entry
check "the manifest applies again without a conflict" k apply --server-side -f "$new/tests/e2e/upgrade/application.yaml"
for worker in "${WORKERS[@]}"; do
    check_output "a new pod of the user's image runs on $worker and reaches the Service" "^the user's page$" serves "new-$worker" "$worker"
done
check "make up can be repeated" make_up
check "the user's containers have kept running" unchanged containers
[[ ! -e $work/demo ]] || check "and so have the demo's" unchanged demo
check_output "the demo answers through its Ingress" '^Hello from my-nest-app' \
    curl -sS --resolve my-nest-app.local:8080:127.0.0.1 http://my-nest-app.local:8080/

cannot() { fails_with '^no' k auth can-i "$@"; }
check "the controller-manager's user loses the controllers' rights" eventually 20 cannot create pods --as=system:kube-controller-manager
check "the volume binder cannot read Secrets" cannot get secrets --as=system:serviceaccount:kube-system:persistent-volume-binder
check "kube-proxy loses the right to read whole pods" eventually 70 cannot list pods --as=system:kube-proxy
check_output "the apiserver's certificate for kubelets has left system:masters" 'kubeadm:cluster-admins' \
    deploy/host cp-1 openssl x509 -noout -subject -in /etc/kubernetes/pki/apiserver-kubelet-client.crt

check "the DNS server's Deployment has kept its name" unchanged dns_deployments

# --- life after the upgrade ---
own_name() { k exec new-worker-1 -- nslookup -type=a own.test.; }
k -n kube-system get configmap coredns -o yaml | sed 's/^ *ready$/&\n        rewrite name own.test shop.default.svc.cluster.local/' | k replace -f - >/dev/null
comes_to "an edit of the Corefile takes effect" '^Address: 10\.96\.' own_name
check "the DNS server's Deployment is deleted" k -n kube-system delete "$(<"$work/dns_deployments")"
check "make up creates it" make_up
check_equal "with kubeadm's name" deployment.apps/coredns "$(dns_deployments)"
check_lacks "nothing has the earlier name" '[/:]dns$' k -n kube-system get serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings -o name
comes_to "the edit is still in effect" '^Address: 10\.96\.' own_name
k delete pod -l app=ledger >/dev/null
comes_to "a new pod finds the volume's data" '^written before the upgrade$' k exec deployment/ledger -- cat /data/entry
check "worker-2 is lost" deploy/skiff host-stop --power-off worker-2
check "and replaced" deploy/skiff host-replace worker-2
check_output "it has the image that was added before the upgrade" "^the user's page$" serves replaced worker-2
finish
