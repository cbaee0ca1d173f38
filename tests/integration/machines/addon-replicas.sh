#!/usr/bin/env bash
# Each of three machines has a DNS server and an ingress controller, which keep running when the other two are off.
# suite: tier=full seconds=50 needs=machines covers=tools/skiff/cluster/addons.c,deploy/addons
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
ADDONS=(kube-system/coredns ingress-nginx/ingress-nginx-controller)
deployment() { k -n "${2%/*}" "$1" "deployment/${2#*/}" "${@:3}"; } # verb, add-on, options
replicas() { for addon in "${ADDONS[@]}"; do deployment get "$addon" -o 'jsonpath={.spec.replicas} '; done; }
ready_on() { # namespace, Service
    k -n "$1" get endpointslices -l "kubernetes.io/service-name=$2" \
        -o 'jsonpath={range .items[*].endpoints[?(@.conditions.ready==true)]}{.nodeName} {end}' | sorted
}
are_spread() {
    expect "DNS" "one three two" "$(ready_on kube-system kube-dns)" &&
        expect "the ingress controller" "one three two" "$(ready_on ingress-nginx ingress-nginx-controller)"
}
join_both() {
    local second
    join_cluster two --control-plane &
    second=$!
    join_cluster three --control-plane && wait $second
}

start_machines one=192.0.2.10 two=192.0.2.20 three=192.0.2.30
must "init" both on one skiff init -- import_busybox one
check_equal "one machine has one replica of each add-on" "1 1 " "$(replicas)"
deployment scale "${ADDONS[0]}" --replicas=2 >/dev/null && deployment scale "${ADDONS[1]}" --replicas=0 >/dev/null
must "a cluster whose add-ons the user has scaled is upgraded, as at each start of a node container" on one skiff upgrade
check_equal "the upgrade keeps the user's numbers" "2 0 " "$(replicas)"
for addon in "${ADDONS[@]}"; do deployment scale "$addon" --replicas=1 >/dev/null; done
must "two control planes join at once" join_both
recovers "each machine gets a pod of each add-on" are_spread

for addon in "${ADDONS[@]}"; do
    deployment patch "$addon" -p '{"metadata": {"annotations": {"skiff.dev/replicas": "2"}}, "spec": {"replicas": 2}}' >/dev/null
done
must "a cluster with the two replicas of an earlier release is upgraded" on one skiff upgrade
check_equal "the upgrade adds the third replica" "3 3 " "$(replicas)"
recovers "the third pod runs on the machine that had none" are_spread

must "an application runs on each machine" deploy_application
recovers "its pods answer" follows one two three
pod_on_three() { # namespace, selector
    k -n "$1" get pods -l "$2" --field-selector spec.nodeName=three -o json |
        jq -r '.items[] | select(.metadata.deletionTimestamp | not).status.podIP'
}
dns=$(pod_on_three kube-system k8s-app=kube-dns) controller=$(pod_on_three ingress-nginx app.kubernetes.io/component=controller)
must "two machines lose their power" both pull_plug one -- pull_plug two
check_fails "the API takes no writes" '[Ee]rror|Unable' on three skiff kubectl --request-timeout=5s create configmap late
comes_to "the last machine answers DNS queries" '^Address: 10\.96\.0\.1$' \
    on three busybox nslookup -type=a kubernetes.default.svc.cluster.local 10.96.0.10
serves_ingress() { for _ in {1..10}; do expect "the answer" hello "$(page 192.0.2.30)" || return; done; }
recovers "and every request to the Ingress" serves_ingress
check "the liveness probe of its DNS server succeeds" on three curl -sf "http://$dns:8080/health"
check "so does that of its ingress controller" on three curl -sf "http://$controller:10254/healthz"
check_fails "skiff status names an avoided node without a majority" '^PROBLEM +traffic +this machine avoids two ' on three skiff status
finish
