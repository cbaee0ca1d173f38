#!/usr/bin/env bash
# Services beyond cluster IPs: load balancers, traffic policies and their health checks, external IPs, topology, endpoints of a
# user's own, UDP flows, IPv6.
# suite: tier=quick seconds=50 needs=cluster,ipv4 covers=kube-proxy,controller-manager
# It needs IPv4, because it names IPv4 addresses and ranges; it covers IPv6 on a dual-stack sandbox.
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-services
jsonpath() { kn get "$1" -o jsonpath="$2"; }

# web NAME REPLICAS: answers over IPv4 and IPv6 with "POD CLIENT".
listener() { # name, node
    cat <<EOF
---
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {app: web}}
spec:
  nodeName: $2
  terminationGracePeriodSeconds: 20
  containers:
  - name: c
    image: $DEMO_IMAGE
    env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
    command:
    - node
    - -e
    - |
      require('http').createServer((q, r) => r.end(process.env.POD + ' ' + q.socket.remoteAddress.replace('::ffff:', '') + '\n')).listen(8080, '::');
      const u = require('dgram').createSocket('udp6'); u.on('message', (m, r) => u.send(process.env.POD + '\n', r.port, r.address)); u.bind(5353);
      process.on('SIGTERM', () => {});
    readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
    resources: {requests: {cpu: 50m}}
EOF
}
{ listener one worker-1; listener two worker-2; } | kn apply -f - >/dev/null
check "two pods on two nodes" kn wait pod/one pod/two --for=condition=Ready --timeout=60s
# Every host of the cluster runs kube-proxy; outside is the network's router, with 10.89.0.1.
at() {
    local where=$1
    shift
    if [ "$where" = outside ]; then deploy/sandbox/network outside "$@"; else on "$where" "$@"; fi
}
get() { at "$1" curl -s --connect-timeout "${3:-1}" --max-time $((3 * PATIENCE)) "http://$2/"; } # where, address, seconds to connect
pods_at() { for _ in $(seq 1 "$3"); do get "$1" "$2"; done | cut -d' ' -f1 | sort -u | xargs; }
both() { # where, address, seconds between requests
    local seen=
    for _ in {1..32}; do
        seen+=" $(get "$1" "$2")"
        [[ $seen != *" one "* || $seen != *" two "* ]] || return 0
        [ -z "${3:-}" ] || sleep "$3"
    done
    return 1
}
only() { [ "$(pods_at "$1" "$2" 8)" = "$3" ]; }

kn apply -f - >/dev/null <<EOF
apiVersion: v1
kind: Service
metadata: {name: lb}
spec: {type: LoadBalancer, allocateLoadBalancerNodePorts: false, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: classy}
spec: {type: LoadBalancer, loadBalancerClass: example.com/x, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
EOF
lb_ip() { jsonpath svc/lb '{.status.loadBalancer.ingress[0].ip}'; }
has_lb() { [ -n "$(lb_ip)" ]; }
check "a LoadBalancer gets an address" eventually 10 has_lb
LB=$(lb_ip)
check_output "out of the pool" '^10\.89\.1\.' echo "$LB"
check_empty "without node ports if so wanted" jsonpath svc/lb '{.spec.ports[0].nodePort}'
check_empty "another class is left alone" jsonpath svc/classy '{.status.loadBalancer.ingress}'
check "it is told in an event" eventually 5 bash -c "'$KUBECTL' -n $NS get events | grep -q EnsuredLoadBalancer"
check "answers from outside" eventually 10 both outside "$LB"
check "and to a node" eventually 10 both worker-1 "$LB"
kn patch svc lb -p '{"spec":{"loadBalancerSourceRanges":["10.89.0.1/32"]}}' >/dev/null
silent() { at "$1" curl -s -o /dev/null --connect-timeout 1 "http://$2/"; [ $? -eq 28 ]; }
check "loadBalancerSourceRanges keep others out" eventually 5 silent worker-2 "$LB"
check "and let these in" both outside "$LB"
check "the cluster IP is for all" eventually 10 both worker-2 "$(service_ip lb)"
kn patch svc lb -p '{"spec":{"loadBalancerSourceRanges":null,"externalTrafficPolicy":"Local"}}' >/dev/null
HEALTH=$(jsonpath svc/lb '{.spec.healthCheckNodePort}')
code() { on cp-1 curl -s -o /dev/null -w '%{http_code}' --max-time 2 "http://$1:$HEALTH/"; }
answers() { [ "$(code "$1")" = "$2" ]; }
check "externalTrafficPolicy Local: a health-check node port" eventually 5 answers 10.89.0.21 200
check_output "tells how many endpoints the node has" '"localEndpoints": 1' on cp-1 curl -s "http://10.89.0.21:$HEALTH/"
at outside ip route replace "$LB/32" via 10.89.0.21
client_seen() { get outside "$LB" | grep -qx "one 10.89.0.1"; }
check "the client's address is kept, and its node's pods are asked only" eventually 5 client_seen
check "only these" only outside "$LB" one
check "inside the cluster all are asked" both worker-1 "$LB"
kn label pod one app=none --overwrite >/dev/null
check "no endpoint on a node: its health check says so" eventually 5 answers 10.89.0.21 503
check "the other node has one" eventually 10 answers 10.89.0.22 200
check "no endpoint there: no answer there" eventually 10 silent outside "$LB"
check "a node without endpoints still reaches the others'" only worker-1 "$LB" two
at outside ip route del "$LB/32"
kn label pod one app=web --overwrite >/dev/null
kn patch svc lb --type=merge -p '{"spec":{"type":"ClusterIP","externalTrafficPolicy":null,"allocateLoadBalancerNodePorts":null}}' >/dev/null
check "no LoadBalancer any more, no address any more" eventually 5 prints_nothing kn get svc lb -o jsonpath='{.status.loadBalancer.ingress}'
no_health_port() { fails_with '^curl: \(7\)' on cp-1 curl -sS -o /dev/null --max-time 2 "http://10.89.0.21:$HEALTH/"; }
check "nor a health-check port" eventually 5 no_health_port

kn patch svc lb -p '{"spec":{"externalIPs":["10.89.1.200"]}}' >/dev/null
check "externalIPs" eventually 5 both outside 10.89.1.200
kn patch svc lb -p '{"spec":{"externalIPs":null,"internalTrafficPolicy":"Local"}}' >/dev/null
IP=$(service_ip lb)
check "internalTrafficPolicy Local on one node" eventually 5 only worker-1 "$IP" one
check "and on the other" eventually 5 only worker-2 "$IP" two
kn patch svc lb -p '{"spec":{"internalTrafficPolicy":"Cluster","trafficDistribution":"PreferSameNode"}}' >/dev/null
check_fails "an unknown trafficDistribution is refused" 'Unsupported value: "PreferMine"' kn patch svc lb -p '{"spec":{"trafficDistribution":"PreferMine"}}'
check "trafficDistribution PreferSameNode" eventually 5 only worker-1 "$IP" one
check "on the other node too" eventually 5 only worker-2 "$IP" two
for node in worker-1 worker-2; do k label node $node topology.kubernetes.io/zone=zone-$node --overwrite >/dev/null; done
kn patch svc lb -p '{"spec":{"trafficDistribution":"PreferSameZone"}}' >/dev/null
# Slices learn of a node's zone when they are looked at again.
kn annotate svc lb look=again >/dev/null
zoned() { jsonpath endpointslices '{.items[*].endpoints[*].hints.forZones[*].name}' | grep -q "zone-worker-1"; }
check "PreferSameZone: endpoints say for which zone they are" eventually 10 zoned
check "and are asked in their zone" eventually 5 only worker-2 "$IP" two
kn patch svc lb -p '{"spec":{"trafficDistribution":null}}' >/dev/null
unhinted() { lacks zone-worker-1 jsonpath endpointslices '{.items[*].endpoints[*].hints.forZones[*].name}'; }
check "without it they say it no more" eventually 10 unhinted
kn annotate svc lb service.kubernetes.io/topology-mode=Auto >/dev/null
check "topology-mode Auto: endpoints are shared out among zones" eventually 10 zoned
check "and are asked in their zone" eventually 5 only worker-1 "$IP" one
check "in the other zone too" eventually 5 only worker-2 "$IP" two
check_output "which an event tells" 'Topology Aware Hints has been enabled, addressType: IPv4' eventually_output 10 enabled kn get events --field-selector reason=TopologyAwareHintsEnabled -o jsonpath='{.items[*].message}'
k label node worker-2 topology.kubernetes.io/zone- >/dev/null
check "a node without a zone ends it" eventually 10 unhinted
check_output "with an event" 'Insufficient Node information: allocatable CPU or zone not specified on one or more nodes, addressType: IPv4' eventually_output 10 Insufficient kn get events --field-selector reason=TopologyAwareHintsDisabled -o jsonpath='{.items[*].message}'
k label node worker-1 topology.kubernetes.io/zone- >/dev/null
kn annotate svc lb service.kubernetes.io/topology-mode- >/dev/null
check "without it all are asked" eventually 10 both worker-2 "$IP"

kn patch svc lb -p '{"spec":{"sessionAffinity":"ClientIP","sessionAffinityConfig":{"clientIP":{"timeoutSeconds":1}}}}' >/dev/null
sticky() { [ "$(pods_at worker-1 "$IP" 8 | wc -w)" = 1 ]; }
check "session affinity" eventually 20 sticky
check "ends after its timeout" both worker-1 "$IP" 1.2
kn patch svc lb -p '{"spec":{"sessionAffinity":"None"}}' >/dev/null

# Slices and Endpoints that a user writes.
ONE=$(jsonpath pod/one '{.status.podIP}')
kn apply -f - >/dev/null 2>&1 <<EOF
apiVersion: v1
kind: Service
metadata: {name: byslice}
spec: {ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: byslice-mine, labels: {kubernetes.io/service-name: byslice}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: ["$ONE"]}]
---
apiVersion: v1
kind: Service
metadata: {name: byendpoints}
spec: {ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Endpoints
metadata: {name: byendpoints}
subsets: [{addresses: [{ip: "$ONE"}], ports: [{port: 8080}]}]
---
apiVersion: v1
kind: Service
metadata: {name: elsewhere}
spec: {type: ExternalName, externalName: example.com}
EOF
check "a Service without selector, with a slice of the user's" eventually 10 only worker-2 "$(service_ip byslice)" one
check "Endpoints of the user's are mirrored" eventually 10 only worker-2 "$(service_ip byendpoints)" one
check_empty "an ExternalName has no address" service_ip elsewhere

# Terminating pods serve as the last resort.
kn delete pod two --wait=false >/dev/null
check "a pod that ends is asked no more" eventually 10 only worker-1 "$IP" one
kn delete pod one --wait=false >/dev/null
serves() { get worker-1 "$IP" "$PATIENCE" | grep -qE '^(one|two) '; }
check "when all end, those that still serve are asked" serves
check "and go on to be" bash -c 'sleep 1.5' && check "..." serves
kn delete pod one two --force --grace-period=0 >/dev/null 2>&1
kn delete svc lb >/dev/null

# UDP: one socket that keeps sending is led to the pod that is there.
{ listener first worker-1; } | kn apply -f - >/dev/null
kn apply -f - >/dev/null <<EOF
apiVersion: v1
kind: Service
metadata: {name: udp}
spec: {ipFamilyPolicy: PreferDualStack, selector: {app: web}, ports: [{port: 53, targetPort: 5353, protocol: UDP}]}
EOF
check "a UDP server" kn wait pod/first --for=condition=Ready --timeout=60s
U=$(service_ip udp)
talk=$(mktemp -d)
mkfifo "$talk/ask" "$talk/answer"
on worker-2 bash -c "exec 3<>/dev/udp/$U/53; while read -r line; do echo \"\$line\" >&3 || true; back=\$(timeout 1 dd bs=64 count=1 <&3 2>/dev/null); echo \"\$back\"; done" <"$talk/ask" >"$talk/answer" 2>/dev/null &
talker=$!
exec 4>"$talk/ask" 5<"$talk/answer"
trap 'exec 4>&- 5<&-; kill $talker 2>/dev/null; rm -rf "$talk"; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
told() { local back; echo ask >&4; read -r -t 3 back <&5; [ "$back" = "$1" ]; }
check "answers one socket" eventually 10 told first
kn delete pod first --force --grace-period=0 >/dev/null 2>&1
{ listener second worker-1; } | kn apply -f - >/dev/null
check "another pod in its place" kn wait pod/second --for=condition=Ready --timeout=60s
check "the same socket reaches it" eventually 10 told second

# --- another range of addresses, and one that goes
trap 'exec 4>&- 5<&-; kill $talker 2>/dev/null; rm -rf "$talk"; k delete servicecidr e2e-more --ignore-not-found --wait=false >/dev/null 2>&1; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
kn apply -f - >/dev/null <<EOF
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: {name: e2e-more}
spec: {cidrs: [10.97.0.0/28]}
EOF
check "a ServiceCIDR becomes ready" k wait servicecidr/e2e-more --for=condition=Ready --timeout=20s
kn apply -f - >/dev/null <<EOF
apiVersion: v1
kind: Service
metadata: {name: more}
spec: {clusterIP: 10.97.0.5, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
EOF
check_output "a Service takes an address of it" "^10.97.0.5 +services/$NS/more " k get ipaddress 10.97.0.5 --no-headers
check "answers on a node" eventually 10 only worker-2 10.97.0.5 second
check "and on a host that is none" eventually 10 only cp-1 10.97.0.5 second
check "and in a pod" eventually 5 kn exec second -- node -e 'require("http").get("http://10.97.0.5", r => process.exit(r.statusCode === 200 ? 0 : 1))'
refused() { on worker-1 curl -s --max-time $((3 * PATIENCE)) "http://$1/"; [ $? -eq 7 ]; }
check "an unused port of that address refuses" eventually 10 refused 10.97.0.5:81
check_output "packets to the range's unused addresses are dropped" '10\.97\.0\.(0/28|15) \} drop' on worker-1 nft list chain ip kube-proxy unknown-services
k delete ipaddress 10.97.0.5 >/dev/null
check "an IPAddress that somebody deletes comes back" eventually 10 k get ipaddress 10.97.0.5
k delete servicecidr e2e-more --wait=false >/dev/null
check_output "the range stays while it is needed" 'still IPAddresses referencing the ServiceCIDR' eventually_output 10 IPAddresses k get servicecidr e2e-more -o jsonpath='{.status.conditions[0].message}'
check_fails "and gives out no more" 'the provided network does not match the current range' kn create service clusterip late --clusterip=10.97.0.6 --tcp=80
kn delete svc more >/dev/null
check "then it goes" k wait servicecidr/e2e-more --for=delete --timeout=30s

if [ "$(jsonpath svc/udp '{.spec.ipFamilies[1]}')" = IPv6 ]; then
    kn apply -f - >/dev/null <<EOF
apiVersion: v1
kind: Service
metadata: {name: dual}
spec: {type: LoadBalancer, ipFamilyPolicy: RequireDualStack, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: six}
spec: {ipFamilies: [IPv6], selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: six}
spec: {podSelector: {matchLabels: {app: closed}}}
EOF
    check_output "pods have an address of each family" '^10\.244\..*fd00:10:244:' jsonpath pod/second '{.status.podIPs[*].ip}'
    check_output "and see their host's" '10\.89\.0\.21.*fd00:89::21' jsonpath pod/second '{.status.hostIPs[*].ip}'
    SIX=$(service_ip six) DUAL6=$(jsonpath svc/dual '{.spec.clusterIPs[1]}') PORT=$(jsonpath svc/dual '{.spec.ports[0].nodePort}')
    check_output "an IPv6 Service" '^fd00:10:96::' echo "$SIX"
    families() { kn get endpointslices -l kubernetes.io/service-name=dual -o jsonpath='{.items[*].addressType}' | xargs -n1 | sort | xargs; }
    comes_to "slices of both families" '^IPv4 IPv6$' families
    check "answers on its node" eventually 10 only worker-1 "[$SIX]" second
    check "and on the other one" eventually 10 only worker-2 "[$SIX]" second
    check "a dual-stack Service by its second address" eventually 5 only worker-2 "[$DUAL6]" second
    check "by node port over IPv6" only outside "[fd00:89::22]:$PORT" second
    check "and over IPv4" eventually 10 only outside "10.89.0.22:$PORT" second
    lb6() { jsonpath svc/dual '{.status.loadBalancer.ingress[1].ip}'; }
    check_output "a load balancer's address of each family" '^fd00:89:1::' eventually_output 10 fd00 lb6
    check "answers" eventually 5 only outside "[$(lb6)]" second
    check "an unused port of an IPv6 Service refuses" refused "[$SIX]:81"
    range=$(k get node worker-2 -o jsonpath='{.spec.podCIDRs[1]}') # the first worker to register has the first one
    check_output "routes to the other node's IPv6 pods" "^$range via fd00:89::22" on worker-1 ip -6 route
    kn label pod second app=closed --overwrite >/dev/null
    six=$(jsonpath pod/second '{.status.podIPs[1].ip}')
    closed6() { on worker-2 curl -s -o /dev/null --connect-timeout 1 "http://[$six]:8080/"; [ $? -eq 28 ]; }
    check "NetworkPolicies hold in IPv6" eventually 5 closed6
    kn patch svc dual -p '{"spec":{"ipFamilyPolicy":"SingleStack"}}' >/dev/null
    check_equal "back to one family" 1 "$(jsonpath svc/dual '{.spec.clusterIPs[*]}' | wc -w)"
else
    echo "  (no IPv6 in this cluster)"
fi
finish
