#!/usr/bin/env bash
# Connections while what serves them is killed: kube-proxy, a DNS pod, an ingress controller, a pod, a node. Those to living pods go
# on without a failure; none is refused for longer than a readiness period (a probe each second that may fail three times).
# suite: tier=full seconds=93 needs=cluster covers=kube-proxy,addons/dns,addons/ingress-controller
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/traffic.sh
test_namespace e2e-under-traffic
READINESS_MS=$((3000 * (PATIENCE + 1) / 2)) # probes of a busy machine take longer
resume_proxy() { [ -z "${paused_proxy:-}" ] || on worker-1 kill -CONT "$paused_proxy"; }
cleanup() {
    resume_proxy
    deploy/host-start worker-2 >/dev/null 2>&1
    k delete ns "$NS" --wait=false >/dev/null 2>&1
    traffic_end
}
trap cleanup EXIT
traffic_begin
kn apply -f - >/dev/null <<YAML
apiVersion: apps/v1
kind: Deployment
metadata: {name: lines}
spec:
  replicas: 4
  selector: {matchLabels: {app: lines}}
  template:
    metadata: {labels: {app: lines}}
    spec:
      terminationGracePeriodSeconds: 1
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: lines}}}]
      containers:
      - name: c
        image: $DEMO_IMAGE
        command: [node, -e, "require('net').createServer(s => { s.on('error', () => {}); s.on('data', () => s.write(process.env.NAME + '\\\\n')); }).listen(8080)"]
        env: [{name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        ports: [{name: lines, containerPort: 8080}]
        resources: {requests: {cpu: 50m}}
        readinessProbe: {tcpSocket: {port: lines}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: lines}
spec: {selector: {app: lines}, ports: [{port: 80, targetPort: lines}]}
YAML
check "the pods are ready" kn rollout status deployment/lines --timeout=90s
LINES_IP=$(service_ip lines)
lines_answer() { on worker-1 timeout $((2 * PATIENCE)) bash -c "exec 3<>/dev/tcp/$LINES_IP/80 && echo who >&3 && read -r <&3"; }
check "their Service answers on the clients' node" eventually 20 lines_answer
INGRESS_IP=$(k -n ingress-nginx get service ingress-nginx-controller -o jsonpath='{.spec.clusterIP}')
short() { [ "$(field "$1" span_ms)" -le $READINESS_MS ] || { cat "$work/$1"; false; }; }
# Nobody whose server is alive has a failure. A connection that has not come about has no server: "-".
living_unharmed() { total "$1" 50 && ! grep -vE "^requests=|^under way|^[0-9]+ (-|$2) " "$work/$1"; }
ready_pods() { [ "$(k -n "$1" get deployment "$2" -o jsonpath='{.status.readyReplicas}')" = "$3" ]; }
pod_node() { k -n "$1" get pod "$2" -o jsonpath='{.spec.nodeName}'; }
kill_container() { # namespace, pod
    local id node pid
    node=$(pod_node "$1" "$2")
    id=$(k -n "$1" get pod "$2" -o jsonpath='{.status.containerStatuses[0].containerID}')
    pid=$(container_pid "$node" "${id#*//}") && on "$node" kill -9 "$pid"
}
# Of the pods that are ready and stay (other suites leave some that have failed), the one that was restarted least: name and restarts.
least_restarted() { # namespace, selector
    k -n "$1" get pods -l "$2" -o json | jq -r '[.items[] | select(.metadata.deletionTimestamp == null)
        | select(any(.status.conditions[]?; .type == "Ready" and .status == "True"))
        | [.status.containerStatuses[0].restartCount, .metadata.name]] | sort[0] | "\(.[1]) \(.[0])"'
}
# One that has not been restarted: the next restart of others waits longer and longer.
fresh() { # namespace, selector
    local pod restarts
    read -r pod restarts < <(least_restarted "$1" "$2")
    if [ "$restarts" != 0 ]; then
        k -n "$1" delete pod "$pod" >/dev/null
        eventually 60 bash -c "[ \"\$('$KUBECTL' -n $1 get pods -l $2 --no-headers | grep -c ' 1/1 .*Running')\" = 2 ]"
        read -r pod restarts < <(least_restarted "$1" "$2")
    fi
    echo "$pod"
}
restarted() { [ "$(k -n "$1" get pod "$2" -o jsonpath='{.status.containerStatuses[0].restartCount}')" -gt "$3" ]; }

# kube-proxy: what it has written stays.
start kept kept "$LINES_IP" 80 8 50
start new new "$LINES_IP" 80 4 20
start http http "$INGRESS_IP" 80 2 50 my-nest-app.local
for node in worker-1 worker-2; do
    pid=$(component_pid $node kube-proxy)
    check "kube-proxy on $node is killed" on $node kill -9 "$pid"
    check "and is back" eventually 30 component_restarted $node kube-proxy "$pid"
done
stop
check "there was traffic all the while" total new 50
for name in kept new http; do check "none of it failed: $name" unharmed $name; done

# A DNS pod.
pod=$(fresh kube-system k8s-app=kube-dns)
start dns dns "$DNS_IP" 53 4 20
count=$(k -n kube-system get pod "$pod" -o jsonpath='{.status.containerStatuses[0].restartCount}')
check "a DNS server is killed" kill_container kube-system "$pod"
check "it is back" eventually 120 restarted kube-system "$pod" "$count"
check "and ready" k -n kube-system wait pod/"$pod" --for=condition=Ready --timeout=$((60 * PATIENCE))s
stop
check "there were questions" total dns 50
check "none was refused for longer than a readiness period" short dns

# An ingress controller.
pod=$(fresh ingress-nginx app.kubernetes.io/component=controller)
start kept kept "$LINES_IP" 80 8 50
start http http "$INGRESS_IP" 80 4 20 my-nest-app.local
count=$(k -n ingress-nginx get pod "$pod" -o jsonpath='{.status.containerStatuses[0].restartCount}')
check "an ingress controller is killed" kill_container ingress-nginx "$pod"
check "it is back" eventually 120 restarted ingress-nginx "$pod" "$count"
check "and ready" k -n ingress-nginx wait pod/"$pod" --for=condition=Ready --timeout=$((60 * PATIENCE))s
stop
check "there were requests" total http 50
check "none was refused for longer than a readiness period" short http
check "other connections went on" unharmed kept

# A pod.
start kept kept "$LINES_IP" 80 8 50
start new new "$LINES_IP" 80 4 20
pod=$(kn get pods -l app=lines -o jsonpath='{.items[0].metadata.name}')
check "a pod's container is killed" kill_container "$NS" "$pod"
check "it is back" eventually 120 restarted "$NS" "$pod" 0
check "and ready" kn wait pod/"$pod" --for=condition=Ready --timeout=$((60 * PATIENCE))s
stop
check "connections to the living pods went on" living_unharmed kept "$pod"
check "none was refused for longer than a readiness period" short new

# A node, as by pulling its plug.
there=$(kn get pods -l app=lines --field-selector spec.nodeName=worker-2 -o jsonpath='{range .items[*]}{.metadata.name}|{end}')
mac_addresses() { { on worker-2 ip -j link show eth0 && deploy/sandbox/network outside ip -j link show br0; } | jq -r '.[].address'; }
macs=$(mac_addresses)
start kept kept "$LINES_IP" 80 16 50
# The clients' kube-proxy would avoid the node at once. It is paused, so that some attempts stay unanswered until the endpoints are gone.
paused_proxy=$(component_pid worker-1 kube-proxy)
on worker-1 kill -STOP "$paused_proxy"
check "worker-2 is killed" deploy/host-stop --power-off worker-2
# Connection tracking sends a source port to the endpoint that it had before, and busy clients reuse their ports within seconds.
connects_from() { [ "$(on worker-1 curl -s -o /dev/null -w '%{num_connects}' --local-port "$1" --max-time "$PATIENCE" "http://$(bracketed "$LINES_IP")/")" = 1 ]; }
unanswered=()
for port in {20000..20063}; do
    connects_from "$port" || unanswered+=("$port")
    [ ${#unanswered[@]} -lt 4 ] || break
done
check "its pods do not answer" [ ${#unanswered[@]} -gt 0 ]
gone() { # namespace, Service
    k -n "$1" get endpointslices -l kubernetes.io/service-name="$2" -o jsonpath='{range .items[*].endpoints[?(@.conditions.ready==true)]}{.nodeName} {end}' | grep -qv worker-2
}
check "its pods are endpoints no more" eventually 120 gone "$NS" lines
check "nor those of the Ingress" eventually 30 gone ingress-nginx ingress-nginx-controller
eventually 30 gone my-nest-app my-nest-app # what is behind the Ingress
resume_proxy
for port in "${unanswered[@]}"; do
    check "a source port that got no answer reaches a living pod" eventually 5 connects_from "$port"
done
start new new "$LINES_IP" 80 4 20
start http http "$INGRESS_IP" 80 2 50 my-nest-app.local
results=build/cluster/hosts/worker-2/var/lib/cni/results
truncate -s 0 "$results"/* # the runtime does not sync these, so a plug that is really pulled leaves them empty
check "the node comes back" deploy/host-start worker-2
check "and is ready" k wait node/worker-2 --for=condition=Ready --timeout=120s
stop
check_equal "the node and the switch have kept their MAC addresses" "$macs" "$(mac_addresses)"
check "connections to the living node's pods went on" living_unharmed kept "${there%|}"
check "then new connections were made" total new 50
check "and none was refused for longer than a readiness period" short new
check "nor a request through the Ingress" short http
check "all pods are ready again" kn rollout status deployment/lines --timeout=120s
for deployment in my-nest-app/my-nest-app ingress-nginx/ingress-nginx-controller kube-system/coredns; do
    check "${deployment#*/} too" k -n "${deployment%/*}" rollout status deployment/"${deployment#*/}" --timeout=120s
done
none_empty() { prints_nothing find $results -size 0; }
check "the runtime has its networks' results again" eventually 20 none_empty
finish
