#!/usr/bin/env bash
# A sandbox without IPv4 starts, and its add-ons answer. tests/platform/ipv6/run has the end-to-end suites on one.
# suite: tier=full seconds=21 covers=deploy/sandbox,kube-proxy,runtime/cni
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
export KUBECONFIG=$PWD/build/cluster/admin.kubeconfig
up() { IPV6=only NO_BUILD=1 NO_DEMO=1 deploy/up; }
node_port() { k -n ingress-nginx get service ingress-nginx-controller -o "jsonpath={.spec.ports[?(@.port==$1)].nodePort}"; }
status_of() { deploy/sandbox/network outside curl -sk -o /dev/null -w '%{http_code}' --max-time 5 "$1"; }

if [ ! -e /proc/net/if_inet6 ]; then
    check_fails "a kernel that cannot do it is named" 'needs a kernel with IPv6' up
elif check "the sandbox starts, with ready add-ons" up; then
    check_empty "a node has no IPv4 address" deploy/host worker-1 ip -4 address show scope global
    comes_to "DNS answers" '^fd00:10:96::1$' deploy/host worker-1 dig +short +timeout=1 @fd00:10:96::a kubernetes.default.svc.cluster.local AAAA
    comes_to "the ingress controller answers HTTP" '^404$' status_of "http://[fd00:89::21]:$(node_port 80)/"
    comes_to "and HTTPS" '^404$' status_of "https://[fd00:89::22]:$(node_port 443)/"
    check_output "kube-proxy answers a load balancer's health check" '^200$' status_of 'http://[fd00:89::21]:10256/healthz'
fi
finish
