#!/usr/bin/env bash
# Every component reports its steps to the flow collector, and revisions link them into one chain.
# suite: tier=ci seconds=7 needs=cluster covers=tools/flow
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace spans

# chains FILTER: for each step of the Deployment's tree that passes the filter, the writes and steps that led to it.
chains() {
    k get --raw "/flow/v1/tree?group=apps&resource=deployments&namespace=$NS&name=web" | jq -r '.steps | INDEX(.id) as $by_id | .[] | select('"$1"')
        | [recurse($by_id[.parent // ""] // empty)] | reverse
        | map(if .type == "write" then [.object.kind, .subresource // empty] | join("/") elif .type == "phase" then .name else .controller // .component end) | join(" ")'
}

web web 0 >/dev/null
kn create ingress web --class=nginx --rule="spans.local/*=web:80" >/dev/null
comes_to "the ingress controller reports a new Ingress" '"name":"program-ingress"' \
    k get --raw "/flow/v1/tree?group=networking.k8s.io&resource=ingresses&namespace=$NS&name=web"
kn scale deployment web --replicas=1 >/dev/null
check "the pod becomes ready" kn wait deployment/web --for=jsonpath='{.status.readyReplicas}'=1 --timeout=$((60 * PATIENCE))s

BOUND='^Deployment/scale deployment ReplicaSet replicaset Pod scheduler Pod/binding kubelet'
SLICE="$BOUND Pod/status endpointslice EndpointSlice"
comes_to "the sandbox follows from the binding" "$BOUND sandbox\$" chains '.name == "sandbox"'
comes_to "and so does the container" "$BOUND start-container\$" chains '.name == "start-container" and .container == "web"'
comes_to "the chain leads from the Deployment to kube-proxy" "$SLICE kube-proxy\$" chains '.name == "program-service"'
comes_to "to the DNS server" "$SLICE dns\$" chains '.name == "program-dns"'
comes_to "and to the ingress controller" "$SLICE ingress\$" chains '.name == "program-ingress"'

kn set image deployment/web web=Invalid:Name:1 >/dev/null
comes_to "the kubelet says why a pod waits" 'kubelet$' chains '.summary == "reported the pod as Pending, InvalidImageName"'
kn scale deployment web --replicas=0 >/dev/null
comes_to "stopping a container follows from the pod's deletion" 'replicaset Pod kubelet stop-container$' chains '.name == "stop-container"'
finish
