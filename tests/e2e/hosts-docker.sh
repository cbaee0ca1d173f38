#!/usr/bin/env bash
# `make up HOSTS=docker`: the same cluster on hosts that are containers, of an engine of its own; it stands beside the one of the other suites.
# suite: tier=full seconds=103 needs=host,docker,ipv4 covers=deploy/docker,deploy/hosts
# It needs IPv4, because it has its own sandbox, and Docker's network needs IPv4.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    DOCKER_HOST=unix:///nonexistent exec tests/tools/apart bash "$0" apart # not the machine's own engine
fi
. tests/tools/cluster.sh
export HOSTS=docker HOST_MTU=1400 INGRESS_PORT=8088

# Up, killed half-way, up again: as after any other run that was killed.
deploy/up >build/cluster.log 2>&1 &
up=$!
started() { docker_ ps -q | grep -c . | grep -qx 5; }
started_or_ended() { started || ! kill -0 "$up"; }
docker_() { command docker --host "unix://$PWD/build/cluster/run/docker.sock" "$@"; }
eventually 120 started_or_ended
check "five containers" started || { tail build/cluster.log; finish; exit; }
kill -KILL "$up"
{ wait "$up"; } 2>/dev/null
check "up again after a run that was killed" deploy/up || { finish; exit; }
check_output "each copy of the demo answers through the relay, ingress and Service" 'my-nest-app.local:8088/: Hello from my-nest-app-' printf '%s' "$LAST_OUTPUT"
check_equal "the containers are the hosts" "cp-1 cp-2 cp-3 worker-1 worker-2" "$(docker_ ps --format '{{.Names}}' | sed 's/^skiff-//' | sort | xargs)"
check_output "nodes are Ready at their containers' addresses" '^worker-1=10.89.0.21=True worker-2=10.89.0.22=True' k get nodes \
    -o 'jsonpath={range .items[*]}{.metadata.name}={.status.addresses[0].address}={.status.conditions[?(@.type=="Ready")].status} {end}'
check_fails "no host has a way out" 'Network is unreachable' on worker-1 ip route get 192.0.2.1

# Pods across such hosts: each answers with its name and who asks, or with a megabyte.
test_namespace hosts-docker
kn apply -f - >/dev/null <<EOF
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
      containers:
      - name: web
        image: $DEMO_IMAGE
        command: [node, -e, "require('http').createServer((q, r) => r.end(q.url == '/big' ? Buffer.alloc(1 << 20) : process.env.HOSTNAME + ' ' + q.socket.remoteAddress.replace('::ffff:', ''))).listen(8080)"]
        ports: [{containerPort: 8080}]
        readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
EOF
check "a pod on each node" kn rollout status deployment/web --timeout=60s
ip=$(service_ip web)
port=$(kn get svc web -o 'jsonpath={.spec.ports[0].nodePort}')
all() { [ "$(for _ in $(seq 1 16); do on "$1" curl -s --max-time 3 "http://$2/"; echo; done | cut -d' ' -f1 | grep . | sort -u | wc -l)" = 2 ]; }
check "the Service reaches both pods, from a worker" eventually 20 all worker-1 "$ip"
check "and by its node port, from a control plane" eventually 20 all cp-1 "10.89.0.22:$port"
pod_on() { kn get pods -l app=web --field-selector "spec.nodeName=$1" -o "jsonpath={.items[0]$2}"; }
one=$(pod_on worker-1 .metadata.name) ip_one=$(pod_on worker-1 .status.podIP) ip_two=$(pod_on worker-2 .status.podIP)
id=$(pod_on worker-1 '.status.containerStatuses[0].containerID')
pid=$(on worker-1 sh -c "grep -lF ${id#containerd://} /proc/[0-9]*/cgroup 2>/dev/null | head -n 1 | cut -d/ -f3")
in_one() { on worker-1 nsenter -n -t "$pid" "$@"; }
check_output "pods of two nodes see each other's own addresses" " $ip_one\$" in_one curl -s --max-time $((3 * PATIENCE)) "http://$ip_two:8080/"
itself() { in_one curl -s --max-time 3 "http://$ip/" | grep "^$one "; }
check "hairpin: a pod reaches itself through its Service" eventually 20 itself
check_equal "pods take the network's MTU over" 1400 "$(in_one ip -o link show eth0 | grep -o "mtu [0-9]*" | cut -d" " -f2)"
check_equal "a megabyte passes between nodes" 1048576 "$(in_one curl -s --max-time $((10 * PATIENCE)) -o /dev/null -w '%{size_download}' "http://$ip_two:8080/big")"

# A host that dies comes back with its disk.
uid=$(pod_uids -l app=web)
check "the plug of worker-1 is pulled" deploy/host-stop --power-off worker-1
check_fails "it is off" 'host worker-1 is not running' on worker-1 true
check "it is switched on again" deploy/host-start worker-1
check "its pod runs again" eventually 60 all worker-2 "$ip"
check_equal "and is the same" "$uid" "$(pod_uids -l app=web)"
check_output "skiff chaos breaks such hosts too" 'passed under 3 faults' build/bin/skiff chaos --timeout $((60 * PATIENCE))s \
    --fault kill:hosts-docker/web,partition:worker-2,pause:store-leader --for 1s

trap - EXIT
check "down" deploy/down
check_lacks "no process is left" 'host-init|runsv|dockerd|containerd|haproxy|kubectl|kube' ps -ww -eo pid=,args=
check_lacks "no mount" ' [^ ]*/build/cluster/' cat /proc/mounts
check_equal "no network but loopback" lo "$(ip -o link | awk -F': ' '{print $2}')"
check_empty "no network namespace" ls /run/netns
routes() { ip route && ip -6 route show table main | sed -E '/^(::1|fe80)/d'; }
check_empty "no route" routes
check_empty "no nftables" nft list tables
check_empty "no cgroup" find /sys/fs/cgroup -name skiff
check_empty "nothing in build/cluster" ls -A build/cluster
finish
