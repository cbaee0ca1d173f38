#!/usr/bin/env bash
# A new pod is under its NetworkPolicies before its first container starts, even if kube-proxy is stopped or restarts.
# suite: tier=ci seconds=22 needs=cluster covers=kube-proxy,runtime/cni
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-policy-start
signal_proxy() { on worker-1 kill "-$1" "$(component_pid worker-1 kube-proxy)"; }
trap 'signal_proxy CONT; k delete networkpolicies -n "$NS" --all >/dev/null 2>&1; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
check "no other suite's policies are left" eventually 90 prints_nothing k get networkpolicies -A -o name

pod() { # name, node, role, script
    kn create -f - >/dev/null <<END
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {role: $3}}
spec:
  nodeName: $2
  terminationGracePeriodSeconds: 0
  containers: [{name: c, image: $BUSYBOX, command: [sh, -c, '$4; echo ok >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']}]
END
}
# Its first action is one request to the server. A dropped connection is not retried within the timeout.
client() { pod "$1" worker-1 "$2" "timeout ${3:-1} wget -qO- http://$SERVER:8080/ || echo blocked"; }
open_client() { client "$1" "$2" $((10 * PATIENCE)); }
field() { kn get pod "$1" -o jsonpath="{.status.$2}"; }
held_back() { kn get events --field-selector "involvedObject.name=$1,reason=NetworkPolicyNotReady" -o jsonpath='{.items[*].message}'; }
flows_of() { on worker-1 conntrack -L -s "$1" 2>/dev/null; }

pod server worker-2 server 'echo started'
comes_to "the server runs" '^started$' kn logs server
kn wait pod/server --for=condition=Ready --timeout=20s >/dev/null # its log can be read before its status is written
SERVER=$(bracketed "$(field server podIP)")
eventually 10 on worker-1 curl -sf --max-time 2 "http://$SERVER:8080/"

server_routes() { on worker-2 nsenter -n -t "$(container_pid worker-2 "$(field server 'containerStatuses[0].containerID' | cut -d/ -f3)")" ip route show table all; }
check_output "the kubelet's CNI configuration leaves room for a tunnel" "^default .* mtu $([ "$ADDRESS_TYPE" = A ] && echo 1450 || echo 1430)" server_routes

signal_proxy STOP
open_client free open
comes_to "without policies, a pod does not wait for a stopped kube-proxy" '^ok$' kn logs free
kn create -f - >/dev/null <<END || exit 1
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny}
spec: {podSelector: {matchLabels: {role: shut}}, policyTypes: [Ingress, Egress]}
END
client first shut
comes_to "with the cluster's first policy it waits, and an event says why" 'wait until NetworkPolicies apply.*kube-proxy' held_back first
comes_to "its container has not started" '^ContainerCreating$' field first 'containerStatuses[0].state.waiting.reason'
signal_proxy KILL
comes_to "after kube-proxy has restarted, the pod's first packet is dropped" '^blocked$' kn logs first
check_fails "and nothing gets in" 'Timeout|timed out' on worker-2 curl -sS --connect-timeout 1 "http://$(bracketed "$(field first podIP)"):8080/"

for i in 1 2 3; do client "shut-$i" shut; done
open_client open open
for i in 1 2 3; do comes_to "with a running kube-proxy, pod $i is isolated from its first packet" '^blocked$' kn logs "shut-$i"; done
comes_to "a pod that no policy selects connects" '^ok$' kn logs open

address=$(field open podIP)
check_output "its connection is tracked" ASSURED flows_of "$address"
signal_proxy STOP
kn delete pod open >/dev/null
lease=/var/lib/cni/networks/skiff
eventually 20 on worker-1 test ! -e "$lease/$address"
on worker-1 sh -c "printf $(python3 -c "import ipaddress; print(ipaddress.ip_address('$address') - 1)") >$lease/last_reserved_ip.0"
client heir shut
comes_to "a pod that gets its address waits too" 'wait until NetworkPolicies apply' held_back heir
check_equal "the address is the same" "$address" "$(eventually_output 20 . field heir podIP)"
signal_proxy CONT
comes_to "it does not inherit the rules" '^blocked$' kn logs heir
check_lacks "nor the tracked connections" ASSURED flows_of "$address"
finish
