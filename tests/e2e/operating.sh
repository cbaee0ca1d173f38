#!/usr/bin/env bash
# An operator's second day: the manual's procedures for the sandbox, typed one after the other, and `make up` with a host off and a
# namespace being deleted.
# suite: tier=full seconds=54 needs=cluster covers=deploy,tools/skiff
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/manual.sh
test_namespace e2e-operating
work=$(mktemp -d)
files=(/var/backups/skiff.db /var/backups/skiff-pki.tar.gz)
clean_up() {
    k delete ns "$NS" e2e-late --wait=false >/dev/null 2>&1
    rm -rf "$work" "${files[@]}"
}
trap clean_up EXIT
# The commands under a heading of the manual.
typed() { local commands && commands=$(commands_under "$1") && bash -ec "$commands"; }

web early 2 >/dev/null
check "an application runs" kn rollout status deployment/early --timeout=60s
ip=$(service_ip early)
token=$(kn create token default)
with_token() { curl -sS -o /dev/null -w '%{http_code}' --cacert build/cluster/pki/ca.crt -H "Authorization: Bearer $token" https://127.0.0.1:6443/api; }
cp build/cluster/admin.kubeconfig "$work/admin.kubeconfig"

# --- a worker sees its own files alone ---
kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: curious}
spec:
  nodeName: worker-1
  terminationGracePeriodSeconds: 1
  containers:
  - {name: c, image: $BUSYBOX, command: [sleep, "1000"], volumeMounts: [{name: disk, mountPath: /disk}]}
  volumes: [{name: disk, hostPath: {path: /}}]
YAML
kn wait pod/curious --for=condition=Ready --timeout=30s >/dev/null
check_equal "a pod with the worker's disk finds no other host's files and no authority" "hosts worker-1" \
    "$(kn exec curious -- sh -c "cd /disk$PWD/build/cluster && echo * \$(ls hosts)")"
kn delete pod curious --wait=false >/dev/null

# --- backup and restore ---
check "Backup" typed "Back up the sandbox"
k create ns e2e-late >/dev/null
k -n e2e-late create deployment late --image="$BUSYBOX" --replicas=2 -- sleep 100000 >/dev/null
check "another application comes after it" k -n e2e-late rollout status deployment/late --timeout=60s
kn delete deployment early --wait >/dev/null
check "and the first one goes" eventually 30 prints_nothing kn get pods -l app=early -o name
kubelet=$(component_pid worker-1 kubelet)
check "Restore" typed "Restore the sandbox"
check_output "the first is back in the API" '^deployment.apps/early$' kn get deployment early -o name
check "its pods run again" eventually 60 kn wait pods -l app=early --for=condition=Ready --timeout=1s
check "its Service leads to them, by each worker" eventually 30 bash -c "for w in worker-1 worker-2; do deploy/host \$w curl -sf --max-time 3 http://$(bracketed "$ip")/cgi-bin/who || exit 1; done"
check "the API does not know the later one" not_found k get ns e2e-late
none_left() {
    local worker
    for worker in "${WORKERS[@]}"; do
        prints_nothing on "$worker" ctr -n k8s.io containers ls -q 'labels."io.kubernetes.pod.namespace"==e2e-late' || return 1
    done
}
check "and no worker runs anything of it" eventually 60 none_left
check_equal "without a restart of the kubelet" "$kubelet" "$(component_pid worker-1 kubelet)"

# --- renewing ---
shown() { openssl s_client -connect 127.0.0.1:6443 </dev/null 2>/dev/null | openssl x509 -noout -serial; }
authority=$(cat build/cluster/pki/{ca,etcd-ca}.crt build/cluster/pki/sa.key | sha256sum) before=$(shown) server=$(component_pid cp-1 apiserver)
check "Renewing certificates" typed "Renewing in the sandbox"
check_equal "the authorities and the accounts' key stay" "$authority" "$(cat build/cluster/pki/{ca,etcd-ca}.crt build/cluster/pki/sa.key | sha256sum)"
renewed() { local now; now=$(shown) && [ "$now" != "$before" ]; }
check "clients are shown new certificates" eventually 10 renewed
check_equal "by the same process" "$server" "$(component_pid cp-1 apiserver)"
check_equal "tokens stay good" 200 "$(with_token)"
check "and so do users' certificates" "$KUBECTL" --kubeconfig "$work/admin.kubeconfig" get nodes

# --- a host that is off, a namespace that is being deleted ---
check_fails "a host that runs is not replaced" 'cp-2 is running' typed "Replace a sandbox host"
check "cp-2 is gone" deploy/host-stop --power-off cp-2
k delete namespace my-nest-app --wait=false >/dev/null
check "make up goes on without it, and deploys the demo whose namespace was being deleted" env NO_BUILD=1 deploy/up
check_output "it says how to switch the host on" ': skiff host-start cp-2' echo "$LAST_OUTPUT"

# --- replacing ---
check "Replacing a host" typed "Replace a sandbox host"
check "its API is ready" eventually 30 api_ready_on cp-2
. build/cluster/etcdctl.env
comes_to "the store has three members" '^3$' bash -c "deploy/host cp-2 etcdctl member list | grep -c started"
healthy() { deploy/host cp-2 etcdctl endpoint health --cluster; }
check "all of them healthy" eventually 20 healthy
same_data() { # at a revision that all have
    local revision
    revision=$(deploy/host cp-2 etcdctl get none -w json | jq .header.revision)
    deploy/host cp-2 etcdctl endpoint hashkv --cluster --rev "$revision" -w json | jq -en 'input | length == 3 and (map(.HashKV.hash) | unique | length) == 1'
}
check "the new one has what the others have, the restored data too" eventually 10 same_data
errors() { cat build/cluster/hosts/cp-*/log/etcd-lite/current | grep -c '^[EW]'; }
sleep 3 # what would be logged each second
quiet() { local first; first=$(errors); sleep 3; [ "$first" = "$(errors)" ]; } # a stall or an election is logged, too, but once
check "and none has anything to complain of" eventually 15 quiet
finish
