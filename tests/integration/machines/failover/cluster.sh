# shellcheck shell=bash
# Sourced after tests/tools/machines.sh: three machines that are each a control plane and a worker, with a web server on each, and faults.
THREE=(one two three)
PYTHON=$(python3 -c 'import sys; print(sys.executable)')

new_three_machines() {
    local i
    for i in 0 1 2; do new_machine "${THREE[i]}" "192.0.2.$((10 * i + 10))"; done
}

start_cluster() { # the settings, as YAML
    local machine
    echo "$1" >"$MACHINES/one/root/settings.yaml"
    on one skiff init --config /root/settings.yaml || return
    for machine in two three; do on "$machine" sh -c "$(on one skiff token create --control-plane)" || return; done
    for machine in "${THREE[@]}"; do import_busybox "$machine" || return; done
    k apply -f - <<END || return
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: $BUSYBOX
        command: [sh, -c, 'hostname >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
        resources: {requests: {cpu: 50m}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {clusterIP: 10.96.0.80, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec: {rules: [{host: web.test, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}
END
    await_healthy
}

ready_endpoints() { # namespace, Service
    k -n "$1" get endpointslices -l "kubernetes.io/service-name=$2" -o json |
        jq '[.items[].endpoints[]? | select(.conditions.ready) | .nodeName] | unique | length'
}
avoided_by() { on "$1" curl -sf http://127.0.0.1:10256/avoided-nodes | jq -r '.nodes[].name'; }
is_healthy() {
    local machine service
    for service in "default web" "kube-system kube-dns" "ingress-nginx ingress-nginx-controller"; do
        # shellcheck disable=SC2086
        output_matches '^3$' ready_endpoints $service || return
    done
    for machine in "${THREE[@]}"; do
        at=$machine k get --raw /readyz && [ -z "$(avoided_by "$machine")" ] &&
            on "$machine" curl -sf --max-time 2 -H 'Host: web.test' "http://${ADDRESS[$machine]}/?[1-12]" || return
    done
}
await_healthy() { eventually 150 is_healthy >/dev/null; }

# To the others this is a power cut: the machine sends nothing more, not even the end of its connections.
silence() { ip link set "to-$1" nomaster && freeze "$1"; }
revive() { ip link set "to-$1" master lan192 && set_frozen "$1" 0; }

# watch_traffic OBSERVER SECONDS COMMAND...: causes a fault with the command, and prints what client.py has seen on the observer.
# It ends early when the traffic is fine again, but not before LEAST_SECONDS.
watch_traffic() {
    local ready=$MACHINES/client.ready client
    nsenter --net="/run/netns/$1" "$PYTHON" -S tests/integration/machines/failover/client.py "$ready" "${LEAST_SECONDS:-0}" "$2" \
        Service=http://10.96.0.80 DNS=dns://10.96.0.10 "Ingress=http://${ADDRESS[$1]}" &
    client=$!
    eventually 20 test -e "$ready" && rm "$ready" || return
    "${@:3}" >&2
    wait "$client"
}

leader_of() { k -n kube-system get lease "$1" -o 'jsonpath={.spec.holderIdentity}' | cut -d_ -f1; }

# Returns when the controllers have made a pod for a new ReplicaSet, and the scheduler has bound it.
controllers_work() { # machine, the ReplicaSet's name
    # shellcheck disable=SC2034 # for k
    local at=$1 KUBECTL_FLAGS=(--request-timeout=1s)
    local set="{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: $2}, spec: {selector: {matchLabels: {app: $2}}, template: {
        metadata: {labels: {app: $2}}, spec: {nodeSelector: {kubernetes.io/hostname: $1}, terminationGracePeriodSeconds: 0,
        containers: [{name: c, image: $BUSYBOX, command: [sleep, 1d]}]}}}}"
    create_set() { k create -f - <<<"---"$'\n'"$set" || k get replicaset "$2"; }
    POLL=0.1 eventually 120 create_set "$@" &&
        POLL=0.1 eventually 120 output_matches "^$1" k get pods -l "app=$2" -o 'jsonpath={.items[*].spec.nodeName}'
}
