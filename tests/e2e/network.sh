#!/usr/bin/env bash
# Services as kube-proxy makes them: cluster IPs, node ports, UDP, affinity, no endpoints, hairpin, across nodes.
# suite: tier=full seconds=57 needs=cluster,ipv4 covers=kube-proxy,runtime/cni
# It needs IPv4, because it names IPv4 addresses, routes and nftables tables.
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-network
web web 4 >/dev/null
check "four pods" kn rollout status deployment/web --timeout=60s
ip=$(service_ip web)
answers() { [ -n "$(who "$1" "$2")" ]; }
check "the Service answers" eventually 10 answers worker-1 "$ip"
many() { for _ in $(seq 1 40); do who "$1" "$2"; done | sort -u | wc -l; }
spread() { [ "$(many "$1" "$2")" = 4 ]; }
check "40 requests reach all four pods" eventually 10 spread worker-1 "$ip"
check "from the other node too" eventually 10 spread worker-2 "$ip"
check "and from a host of the control plane, which is no node" eventually 10 spread cp-1 "$ip"

kn patch svc web -p '{"spec":{"type":"NodePort"}}' >/dev/null
port=$(kn get svc web -o jsonpath='{.spec.ports[0].nodePort}')
for node in 10.89.0.21 10.89.0.22; do
    check "node port on $node, from a control plane host" eventually 10 answers cp-1 "$node:$port"
    check "... reaches all four pods" eventually 10 spread cp-1 "$node:$port"
done
check "the node port on the node itself" eventually 10 answers worker-1 "10.89.0.21:$port"
kn patch svc web -p '{"spec":{"sessionAffinity":"ClientIP"}}' >/dev/null
sticky() { [ "$(many "$1" "$2")" = 1 ]; }
check "session affinity keeps a client with one pod" eventually 10 sticky worker-1 "$ip"
kn patch svc web -p '{"spec":{"sessionAffinity":"None"}}' >/dev/null
check "and without it spreads again" eventually 10 spread worker-1 "$ip"

kn scale deployment web --replicas=1 >/dev/null
check "one pod is left" eventually 30 bash -c "[ \"\$('$KUBECTL' -n $NS get pods -l app=web -o name | wc -l)\" = 1 ]"
check "endpoints shrink" eventually 20 bash -c "[ \"\$('$KUBECTL' -n $NS get endpoints web -o jsonpath='{.subsets[0].addresses[*].ip}' | wc -w)\" = 1 ]"
no_failures() { for _ in $(seq 1 20); do who "$1" "$2" >/dev/null || return 1; done; }
check "all requests reach the one that is left" eventually 10 no_failures worker-1 "$ip"
pod=$(pods_path app=web '{.items[0].metadata.name}')
node=$(pods_path app=web '{.items[0].spec.nodeName}')
id=$(pods_path app=web '{.items[0].status.containerStatuses[0].containerID}')
pid=$(container_pid "$node" "${id#containerd://}")
comes_to "hairpin: a pod reaches itself through its Service" "^$pod" on "$node" nsenter -n -t "$pid" curl -sf --max-time 3 "http://$ip/cgi-bin/who"
kn scale deployment web --replicas=0 >/dev/null
check "no endpoints" eventually 20 prints_nothing kn get endpoints web -o jsonpath='{.subsets[*].addresses[*].ip}'
refused() { on worker-1 curl -s --max-time 3 "http://$1/"; [ $? -eq 7 ]; }
check "a Service without endpoints refuses at once" eventually 10 refused "$ip"

kn apply -f - >/dev/null <<EOF
apiVersion: v1
kind: Pod
metadata: {name: udp, labels: {app: udp}}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - name: u
    image: $DEMO_IMAGE
    command: [node, -e, "const s=require('dgram').createSocket('udp4');s.on('message',(m,r)=>s.send(m,r.port,r.address));s.bind(5353)"]
    ports: [{containerPort: 5353, protocol: UDP, hostPort: 15353}]
---
apiVersion: v1
kind: Service
metadata: {name: udp}
spec: {selector: {app: udp}, ports: [{port: 53, targetPort: 5353, protocol: UDP}]}
---
apiVersion: v1
kind: Service
metadata: {name: headless}
spec: {clusterIP: None, selector: {app: udp}, ports: [{port: 53, protocol: UDP}]}
EOF
check "UDP server" kn wait pod/udp --for=condition=Ready --timeout=30s
uip=$(service_ip udp)
# By bash' own UDP: one datagram out, one back.
echo_udp() { on "$1" timeout 3 bash -c "exec 3<>/dev/udp/$2/${3:-53}; printf 'ping\n' >&3; [ \"\$(timeout 2 dd bs=64 count=1 <&3 2>/dev/null)\" = ping ]"; }
for host in "${WORKERS[@]}"; do
    check "UDP through the Service from $host" eventually 15 echo_udp "$host" "$uip"
done

# Ports of the host that lead to a pod.
kn apply -f - >/dev/null <<EOF
apiVersion: v1
kind: Pod
metadata: {name: hosted}
spec:
  nodeName: worker-1
  terminationGracePeriodSeconds: 0
  containers:
  - name: web
    image: $BUSYBOX
    command: [sh, -c, 'mkdir -p /www; echo hosted >/www/name; exec httpd -f -p 8080 -h /www']
    ports: [{containerPort: 8080, hostPort: 18080}, {containerPort: 8080, hostPort: 18081, hostIP: 127.0.0.1}]
EOF
kn wait pod/hosted --for=condition=Ready --timeout=30s >/dev/null
hosted() { [ "$(on "$1" curl -sg --max-time $((3 * PATIENCE)) "http://$2/name")" = hosted ]; }
check "a host port, from another host" eventually 10 hosted cp-1 10.89.0.21:18080
check "on the node itself" hosted worker-1 10.89.0.21:18080
check "by its loopback address" hosted worker-1 127.0.0.1:18080
[ ! -e /proc/net/if_inet6 ] || check "by IPv6" hosted cp-1 "[fd00:89::21]:18080"
check "a host port of one address" hosted worker-1 127.0.0.1:18081
check_fails "is none of others" '^curl: \((7|28)\)' on cp-1 curl -sS --max-time 3 http://10.89.0.21:18081/name
check_output "a pod reaches itself through its host port" '^hosted$' kn exec hosted -- sh -c 'printf "GET /name HTTP/1.0\r\n\r\n" | nc -w 12 10.89.0.21 18080'
check "a host port of UDP" eventually 10 echo_udp cp-1 "$(kn get pod udp -o jsonpath='{.status.hostIP}')" 15353
kn delete pod hosted --wait=true >/dev/null
check "gone with its pod" eventually 10 refused 10.89.0.21:18080

check_equal "a headless Service has no address" None "$(service_ip headless)"
check_equal "but endpoints" 1 "$(kn get endpoints headless -o jsonpath='{.subsets[0].addresses[*].ip}' | wc -w)"
kn delete pod udp --wait=true >/dev/null
no_way_in() { for host in "${WORKERS[@]}"; do [ "$(on "$host" cat /proc/sys/net/ipv4/conf/cni0/route_localnet)" = 0 ] || return; done; }
check "after the last host port pods have no way to a node's loopback addresses" eventually 10 no_way_in
check_fails "an address of the Service range without a Service goes nowhere" '^curl: \((7|28)\)' on worker-1 curl -sS --max-time 1 http://10.96.250.250/
for host in "${WORKERS[@]}"; do
    check_output "routes to the other node's pods on $host" '10\.244\.[0-9]+\.0/24 via 10\.89\.0\.2[12]' on "$host" ip route
done

check "nft lists a worker's rules" on worker-1 bash -c 'nft list ruleset | grep -q "table ip kube-proxy"'
# Health, as load balancers ask for it.
health() { on cp-1 curl -s --max-time $((3 * PATIENCE)) "$@"; }
healthy='^\{"lastUpdated":"20[^"]+Z","currentTime":"20[^"]+Z","nodeEligible":true,"healthy":true,"status":\{"IPv4":\{"lastUpdated":"[^"]+","healthy":true\}'
check_output "kube-proxy's /healthz" "$healthy" health http://10.89.0.21:10256/healthz
check_output "a host that is no node is healthy too" "$healthy" health http://10.89.0.11:10256/healthz
check_output "/livez" '^\{"lastUpdated":"[^"]+","currentTime":"[^"]+","healthy":true,' health http://10.89.0.21:10256/livez
check_equal "no metrics for everybody" "404 " "$(health -o /dev/null -w '%{http_code} ' http://10.89.0.21:10256/metrics)"
check "they are for the node" on worker-1 bash -c 'curl -s http://127.0.0.1:10249/metrics | grep -q ^kubeproxy_sync_proxy_rules'
check_fails "but not from elsewhere" '^curl: \((7|28)\)' on cp-1 curl -sS --max-time 3 http://10.89.0.21:10249/metrics
# A sync of kube-proxy's own may mend them before it is asked.
flushed() { on worker-2 nft flush table ip kube-proxy && health -o /dev/null -w '%{http_code}' http://10.89.0.22:10256/healthz; }
check_equal "rules that somebody has flushed: 503" 503 "$(eventually_output 3 503 flushed)"
mended() { [ "$(health -o /dev/null -w '%{http_code}' http://10.89.0.22:10256/healthz)" = 200 ]; }
check "which has them written again" eventually 3 mended

web keep 2 >/dev/null
kn rollout status deployment/keep --timeout=60s >/dev/null
kip=$(service_ip keep)
check "a Service" eventually 10 answers worker-1 "$kip"
eventually 10 answers worker-2 "$kip"
# A stream of requests, each on a connection of its own, and one connection that stays, while other Services come and go.
load=$(mktemp -d)
on worker-1 wrk -t1 -c4 -d8s --timeout 5s -H 'Connection: close' "http://$kip/ready" >"$load/new" 2>&1 &
on worker-2 bash -c "exec 3<>/dev/tcp/$kip/80; printf 'GET /ready HTTP/1.1\r\nHost: x\r\n' >&3; sleep 7; printf 'Connection: close\r\n\r\n' >&3; timeout $((5 * PATIENCE)) head -n 1 <&3" >"$load/kept" 2>&1 &
many_services() {
    for i in $(seq 1 60); do
        printf -- '---\napiVersion: v1\nkind: Service\nmetadata: {name: many-%s, labels: {many: "yes"}}\nspec: {selector: {app: keep}, ports: [{port: 80, targetPort: http}]}\n' "$i"
    done
}
for _ in 1 2; do
    many_services | kn apply -f - >/dev/null
    kn delete svc -l many=yes --wait=false >/dev/null
done
wait $(jobs -p)
check_output "many requests meanwhile" 'requests in' cat "$load/new"
check_lacks "none of them failed" 'Socket errors|Non-2xx' cat "$load/new"
check_output "a connection from before still answers" '200 OK' cat "$load/kept"
rm -rf "$load"

old=$(component_pid worker-1 kube-proxy)
on worker-1 pkill -9 -x kube-proxy
check "answers while kube-proxy is dead" no_failures worker-1 "$kip"
check "kube-proxy is back" eventually 15 component_restarted worker-1 kube-proxy "$old"
check "and answers after" no_failures worker-1 "$kip"
finish
