# Sourced by the e2e and chaos tests: the cluster started by `make up`.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
. tests/lib.sh
export KUBECONFIG=$PWD/build/cluster/admin.kubeconfig
. tests/tools/kubectl.sh
BUSYBOX=skiff.local/busybox:1
DEMO_IMAGE=skiff.local/my-nest-app:1
CONTROL_PLANES=(cp-1 cp-2 cp-3)
WORKERS=(worker-1 worker-2)
CONTROL_PLANE_COMPONENTS=(etcd-lite apiserver scheduler controller-manager)
KUBECTL_VERSIONS=(1.27 1.31 1.33 1.35 1.36) # those that the suites about kubectl try
# How the addresses of each range begin, and the record types for that family and the other.
if [ -e build/cluster/ipv6-only ]; then
    HOST_PREFIX=fd00:89:: POD_PREFIX=fd00:10:244: SERVICE_PREFIX=fd00:10:96:: BALANCER_PREFIX=fd00:89:1::
    API_IP=fd00:10:96::1 DNS_IP=fd00:10:96::a ADDRESS_TYPE=AAAA OTHER_TYPE=A
else
    HOST_PREFIX=10.89.0. POD_PREFIX=10.244. SERVICE_PREFIX=10.96. BALANCER_PREFIX=10.89.1.
    API_IP=10.96.0.1 DNS_IP=10.96.0.10 ADDRESS_TYPE=A OTHER_TYPE=AAAA
fi
# An IPv6 address gets the brackets that it needs in a URL or before a port.
bracketed() { if [[ $1 == *:*:* && $1 != \[* ]]; then echo "[$1]"; else echo "$1"; fi; }

on() { # host, command...
    local pid program
    # As deploy/host, which takes ten times as long: suites do this thousands of times.
    if { read -r pid <"build/cluster/run/$1.pid" && read -r program <"/proc/$pid/comm"; } 2>/dev/null && [ "$program" = host-init ]; then
        nsenter --target "$pid" --mount --cgroup --uts --ipc --net --pid --root --wd="/proc/$pid/root" -- "${@:2}"
    else
        deploy/host "$@"
    fi
}

# A namespace of the test's own, removed at its end whatever happens.
test_namespace() {
    NS=$1
    if ! k create ns "$NS" >/dev/null 2>&1; then # an earlier run has left it
        k delete ns "$NS" --ignore-not-found --wait=true >/dev/null 2>&1
        k create ns "$NS" >/dev/null
    fi
    trap 'k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
    check "the namespace gets its default ServiceAccount" eventually 40 k get serviceaccount default -n "$NS"
}
kn() { k -n "$NS" "$@"; }

pod_uids() { kn get pods -o jsonpath='{range .items[*]}{.metadata.uid} {end}' "$@"; }
restarts() { kn get pods -o jsonpath='{range .items[*]}{.metadata.uid}={.status.containerStatuses[*].restartCount} {end}' "$@"; }
# Pods of the selection as JSONPath yields.
pods_path() { kn get pods -l "$1" -o jsonpath="$2"; }
# running_pods NAMESPACE SELECTOR FIELD: without terminating pods, or the completed ones that a node's shutdown leaves behind.
running_pods() {
    k -n "$1" get pods -l "$2" --field-selector status.phase=Running -o json |
        jq -r ".items[] | select(.metadata.deletionTimestamp == null) | $3"
}
# Process id, inside the host, of a component.
component_pid() { on "$1" pgrep -f "^([^ ]*/)?$2( |\$)" | head -n 1; }
component_runs() { [ -n "$(component_pid "$1" "$2")" ]; }
component_restarted() { # host, component, old pid
    local pid
    pid=$(component_pid "$1" "$2") && [ -n "$pid" ] && [ "$pid" != "$3" ]
}
# Process id, inside the host, of a container's main process: the first one in its pid namespace.
container_pid() { # host, the container's id
    on "$1" sh -c "for p in \$(grep -ls '$2' /proc/[0-9]*/cgroup | cut -d/ -f3); do grep -qsE '^NSpid:.*[[:space:]]1\$' /proc/\$p/status && exec echo \$p; done; exit 1"
}
api_ready_on() { on "$1" curl -skf --max-time 2 https://127.0.0.1:6443/readyz; }

# web NAME REPLICAS: a Deployment of busybox' web server answering with the pod's name, and its Service.
web() {
    kn apply -f - <<EOF
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1, labels: {app: $1}}
spec:
  replicas: $2
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: $BUSYBOX
        command: [sh, -c, 'mkdir -p /www/cgi-bin; printf "#!/bin/sh\necho; echo \$POD_NAME; echo \\\$REMOTE_ADDR\n" >/www/cgi-bin/who; chmod +x /www/cgi-bin/who; echo ok >/www/ready; exec httpd -f -v -p 8080 -h /www']
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {httpGet: {path: /ready, port: http}, periodSeconds: 1, timeoutSeconds: 10}
        resources: {requests: {cpu: 10m, memory: 8Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: $1}
spec:
  selector: {app: $1}
  ports: [{name: http, port: 80, targetPort: http}]
EOF
}
# node_servers SCRIPT NAME...: for each name a Deployment of one pod that runs a Node.js program on port 8080 (NAME in its environment),
# and its Service.
node_servers() {
    local name
    kn create configmap server --from-literal=server.js="$1" >/dev/null
    for name in "${@:2}"; do
        kn apply -f - >/dev/null <<YAML
apiVersion: apps/v1
kind: Deployment
metadata: {name: $name}
spec:
  selector: {matchLabels: {app: $name}}
  template:
    metadata: {labels: {app: $name}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: c
        image: $DEMO_IMAGE
        command: [node, /server/server.js]
        env: [{name: NAME, value: $name}]
        ports: [{name: web, containerPort: 8080}]
        readinessProbe: {tcpSocket: {port: web}, periodSeconds: 1}
        volumeMounts: [{name: server, mountPath: /server}]
      volumes: [{name: server, configMap: {name: server}}]
---
apiVersion: v1
kind: Service
metadata: {name: $name}
spec: {selector: {app: $name}, ports: [{name: http, port: 80, targetPort: web}]}
YAML
    done
}
service_ip() { kn get svc "$1" -o jsonpath='{.spec.clusterIP}'; }
# The pod that answered at an address.
who() {
    local answer
    answer=$(on "$1" curl -sf --connect-timeout "$PATIENCE" --max-time $((5 * PATIENCE)) "http://$(bracketed "$2")/cgi-bin/who") && echo "${answer%%$'\n'*}"
}
