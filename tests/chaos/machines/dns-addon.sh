#!/usr/bin/env bash
# The DNS add-on under `skiff upgrade`: the Corefile's edits, the cluster's domain, the Deployment `dns` of earlier releases, and
# objects of the user's that have the add-on's names.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
start_machines one=192.0.2.10
ks() { k -n kube-system "$@"; }
upgrade() { on one skiff upgrade --skip-backup "$@"; }
settings() { echo "{upgrade: {rollback: false}, addons: {ingress: false, dns: ${2:-true}}, networking: {dnsDomain: $1}}" >"$MACHINES/one/etc/kubernetes/skiff.yaml"; }
corefile() { ks get configmap coredns -o 'jsonpath={.data.Corefile}'; }
objects() { k get -A deployments,serviceaccounts,configmaps,roles,rolebindings,clusterroles,clusterrolebindings -o name | sed -nE 's,.*[/:]((core)?dns)$,\1,p' | sort | uniq -c | xargs; }
address() { nsenter --net=/run/netns/one dig +short +tries=1 +timeout=1 @10.96.0.10 "$1"; }
rolls_out() { ks rollout status "deployment/$1" --timeout=60s; }
OWN='. {
    kubernetes second.test
    template IN A own.test {
        answer "own.test 5 A 192.0.2.1"
    }
}'
create_own_map() { ks delete configmap coredns --ignore-not-found && ks create configmap coredns --from-literal=Corefile="$OWN"; }
# Leaves what an upgrade recognizes of an earlier release. It updates the rest.
become_earlier_cluster() {
    ks delete deployment/coredns serviceaccount/coredns configmap/coredns {role,rolebinding,clusterrole,clusterrolebinding}/system:coredns --ignore-not-found &&
        on one sh -c 'cat >/root/earlier.yaml' <<YAML && ks apply --server-side --field-manager=skiff -f /root/earlier.yaml
apiVersion: apps/v1
kind: Deployment
metadata: {name: dns, annotations: {skiff.dev/created: just now}}
spec:
  selector: {matchLabels: {k8s-app: kube-dns}}
  template: {metadata: {labels: {k8s-app: kube-dns}}, spec: {containers: [{name: dns, image: skiff.local/dns:1}]}}
YAML
}

echo "-- a new cluster"
mkdir -p "$MACHINES/one/etc/kubernetes"
settings cluster.local
must "init" on one skiff init
check_equal "it has kubeadm's names" "7 coredns" "$(objects)"
check_output "and only CoreDNS's arguments" '^\["-conf","/etc/coredns/Corefile"\]$' ks get deployment coredns -o 'jsonpath={.spec.template.spec.containers[0].args}'
settings second.test
must "the domain changes" upgrade --yes
check_equal "an unedited Corefile follows it" 3 "$(corefile | grep -c second.test)"
must "the Corefile is edited" ks patch configmap coredns -p "$(jq -n --arg text "$OWN" '{data: {Corefile: $text}}')"
settings third.test
must "the domain changes again" upgrade --yes
must "and init is repeated" on one skiff init
check_equal "the edit stays" "$OWN" "$(corefile)"
comes_to "it is in effect" '^192.0.2.1$' address own.test
comes_to "and the new domain is served" '^10.96.0.1$' address kubernetes.default.svc.third.test
settings third.test false
must "the add-on is turned off" upgrade
check_empty "nothing of it is left" objects

echo "-- a cluster of an earlier release, in which the user has a ConfigMap coredns"
settings third.test
must "the add-on is turned on" upgrade
must "it gets the earlier name" become_earlier_cluster
must "the user's ConfigMap" create_own_map
check_output "the upgrade says that it is not read" 'coredns is yours, so .* does not read it' upgrade
check_equal "the names stay" "1 coredns 6 dns" "$(objects)"
check "the server starts" rolls_out dns
comes_to "and serves the cluster" '^10.96.0.1$' address kubernetes.default.svc.third.test
check_empty "but not the user's Corefile" address own.test
ks delete deployment dns >/dev/null
check_output "a deleted Deployment comes back under its name" 'keeps the name dns: .*ConfigMap' upgrade
check_equal "and the user's Corefile is untouched" "$OWN" "$(corefile)"

echo "-- the same with Skiff's ConfigMap"
ks delete configmap coredns >/dev/null
must "an upgrade" upgrade
check_output "creates it" 'kubernetes third.test' corefile
must "the user replaces it" create_own_map
check_lacks "a further upgrade has no warning" 'is yours' on one sh -c 'skiff upgrade --skip-backup 2>&1'
check "the server starts" rolls_out dns
comes_to "and obeys it" '^192.0.2.1$' address own.test
ks delete deployment dns >/dev/null
must "an upgrade after the Deployment was deleted" upgrade
check_equal "changes all names" "7 coredns" "$(objects)"
check "the server starts" rolls_out coredns
comes_to "with the same Corefile" '^192.0.2.1$' address own.test

echo "-- turning the earlier one off"
must "the earlier name again" become_earlier_cluster
must "an upgrade" upgrade
must "the user has a Deployment coredns" ks create deployment coredns --image=none --replicas=0
settings third.test false
must "the add-on is turned off" upgrade
check_equal "only the user's Deployment is left" "1 coredns" "$(objects)"
finish
