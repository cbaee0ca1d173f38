#!/usr/bin/env bash
# `skiff chaos` fails applications that lose requests, ignore SIGTERM or block a drain, and counts only faults that take place.
# suite: tier=full seconds=110 needs=cluster covers=tools/skiff/chaos
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace verdicts
SKIFF=${SKIFF:-build/bin/skiff}
chaos() { "$SKIFF" chaos --namespace "$NS" --timeout $((60 * PATIENCE))s "$@"; }

# Each answer takes 300 ms, so some requests are always under way. As process 1, Node.js ignores SIGTERM unless it has a handler.
deploy() { # name, replicas, grace period, what it does on SIGTERM
    kn apply -f - >/dev/null <<END && kn rollout status "deployment/$1" --timeout $((60 * PATIENCE))s
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  replicas: $2
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      terminationGracePeriodSeconds: $3
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor,
         labelSelector: {matchLabels: {app: $1}}, matchLabelKeys: [pod-template-hash]}
      containers:
      - name: web
        image: $DEMO_IMAGE
        command: [node, -e, 'require("http").createServer((_, r) => setTimeout(() => r.end(), 300)).listen(80); ${4:-}']
        readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 1}
        resources: {requests: {cpu: 50m}}
---
{apiVersion: v1, kind: Service, metadata: {name: $1}, spec: {type: NodePort, selector: {app: $1}, ports: [{port: 80}]}}
END
}
url_of() { echo "http://127.0.0.1:$(kn get service "$1" -o 'jsonpath={.spec.ports[0].nodePort}')/"; }
nodes_of() { kn get pods -l "app=$1" -o 'jsonpath={range .items[*]}{.spec.nodeName}{"\n"}{end}' | sort | xargs; }

prerequisite "a server that drops its requests" deploy abrupt 1 30 'process.on("SIGTERM", () => process.exit())'
check_fails "fails a rolling restart" 'failed under 1 fault: .*[1-9][0-9]* of [0-9]+ requests failed.* no request may fail in a restart' \
    chaos --fault "restart:$NS/abrupt" --probe "$(url_of abrupt)"
empty=worker-1
[ "$(nodes_of abrupt)" != $empty ] || empty=worker-2
check_fails "a drain that has nothing to evict is no fault" 'NO FAULT WAS INJECTED' chaos --fault drain:$empty --for 0s
check_fails "nor is a partition that cuts nothing" 'NO FAULT WAS INJECTED' \
    chaos --faults <(echo "[{fault: partition, target: cp-1, from: cp-1}]")
kn rollout pause deployment/abrupt >/dev/null
check_output "nor the restart of a paused Deployment" 'passed under 1 fault; 1 more did not take place' \
    chaos --fault "restart:$NS/abrupt,kill:scheduler-leader"
check_output "the timing is named" '^Failover timing: (fast|kubernetes)\.$' echo "$LAST_OUTPUT"
kn delete deployment abrupt --cascade=foreground >/dev/null

prerequisite "a server that ignores SIGTERM" deploy deaf 1 2
check_fails "fails, and its container is named" "failed under 1 fault: the container web in $NS/deaf-.* killed after .* of 2 s" \
    chaos --fault "restart:$NS/deaf"
kn delete deployment deaf --cascade=foreground >/dev/null

prerequisite "a server that goes on for a while" deploy good 2 60 \
    "process.on(\"SIGTERM\", () => setTimeout(process.exit, $PATIENCE * 1000))"
check_output "passes a restart and a drain" 'passed under 2 faults$' \
    chaos --fault "restart:$NS/good,drain:$NS/good" --for 0s --probe "$(url_of good)"
check_equal "  and is on both nodes again" 'worker-1 worker-2' "$(nodes_of good)"
check_fails "requests that stall on one of two pods count" 'failed under 1 fault: the probe was down for .*requests failed, [0-9]+ more' \
    chaos --fault "pause:$NS/good" --for 9s --probe "$(url_of good)"
kn create pdb strict --selector app=good --max-unavailable 0 >/dev/null
check_fails "a budget that blocks a drain is named" 'failed under 1 fault: the drain is blocked: .*disruption budget strict' \
    chaos --fault "drain:$NS/good" --for 0s --timeout $((3 * PATIENCE))s
finish
