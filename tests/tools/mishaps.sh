# shellcheck shell=bash disable=SC2034
# Sourced after tests/tools/machines.sh: what can happen to a machine that nobody looks after, and checks that its cluster is whole.
KUBECTL_FLAGS=(--request-timeout=10s)
CLOCK_VARIABLES=(LD_PRELOAD=/usr/lib/chaos-clock.so CHAOS_CLOCKS=/etc/clocks)
DAY=86400
YEAR=$((365 * DAY))

# unattended_machine NAME ADDRESS: a machine whose Skiff services have a clock of their own. containerd keeps the real one.
unattended_machine() {
    local root=$MACHINES/$1
    prerequisite "the library for wrong clocks builds" make -s SAN= build/lib/chaos-clock.so
    new_machine "$@"
    mkdir -p "$root/etc/clocks" "$root/etc/systemd/system/skiff-.service.d"
    cp build/lib/chaos-clock.so "$root/usr/lib/" || return
    printf '[Service]\nEnvironment=%s\n' "${CLOCK_VARIABLES[*]}" >"$root/etc/systemd/system/skiff-.service.d/clock.conf"
    shift_clock 0 "$1"
}

# start_machines NAME=ADDRESS...: kubectl runs on the first. Ends the suite if they cannot be made.
start_machines() {
    local machine
    at=${1%=*}
    prepare_machines
    for machine; do unattended_machine "${machine%=*}" "${machine#*=}"; done
}

# shift_clock SECONDS MACHINE...: their clocks are now so far from the real one.
shift_clock() {
    local machine
    for machine in "${@:2}"; do
        perl -e 'print pack "q", $ARGV[0]' -- "$1" | dd of="$MACHINES/$machine/etc/clocks/$machine" conv=notrunc status=none
    done
}
unset_clock() { shift_clock $((60 - EPOCHSECONDS)) "$@"; }
# A command that sees the machine's clock. kubectl always sees the real one.
on_clock() { on "$1" env "${CLOCK_VARIABLES[@]}" "${@:2}"; }

# set_address MACHINE [ADDRESS]: what a DHCP client does when it gets another lease, or none.
set_address() {
    ADDRESS[$1]=${2:-}
    ip -n "$1" -4 address flush dev eth0
    [ -n "${2:-}" ] || return 0
    ip link set "to-$1" master "lan${2%%.*}"
    printf '%s\n' "address add $2/24 dev eth0" "route replace default via ${2%.*}.1" | ip -n "$1" -batch -
    announce_address "$1"
}
announce_address() { on "$1" busybox arping -q -U -c 1 -w 0 -I eth0 "${ADDRESS[$1]}" || true; }
swap_addresses() {
    local first=${ADDRESS[$1]} second=${ADDRESS[$2]}
    set_address "$1" && set_address "$2" "$first" && set_address "$1" "$second"
}
boot_at() { # machine, address
    ADDRESS[$1]=$2
    power_on "$1" && { [ -z "$2" ] || announce_address "$1"; }
}
# connect MACHINE ADDRESS: plugs in a machine that booted without a network.
connect() { add_network_card "$1" && ip link set "to-$1" up && ip -n "$1" link set eth0 up && set_address "$@"; }
join_cluster() { on "$1" sh -c "$(on "$at" skiff token create "${@:2}")" && import_busybox "$1"; }

# A web server on every node, behind a LoadBalancer Service and an Ingress, and a pod on every node's own network. They ignore SIGTERM.
deploy_application() {
    cat >"$MACHINES/$at/root/application.yaml" <<YAML
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: web
        image: $BUSYBOX
        command: [sh, -c, 'echo started; echo hello >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
        resources: {requests: {cpu: 50m, memory: 8Mi}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: host}
spec:
  selector: {matchLabels: {app: host}}
  template:
    metadata: {labels: {app: host}}
    spec:
      hostNetwork: true
      containers: [{name: host, image: $BUSYBOX, command: [sleep, infinity], resources: {requests: {memory: 8Mi}}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 8000, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec: {defaultBackend: {service: {name: web, port: {number: 8000}}}}
YAML
    k apply -f /root/application.yaml
}

page() { curl -sf --noproxy '*' --max-time 2 "$1"; }
expect() { [ "$2" = "$3" ] || { echo "$1: expected '$2', found '$3'" && return 1; }; }
sorted() { tr ' ' '\n' | grep . | sort | xargs; }
addresses_of() { for machine; do echo "${ADDRESS[$machine]}"; done | sorted; }
pod_field() { k get pods -l "app=$1" --field-selector "spec.nodeName=$2,status.phase=Running" -o "jsonpath={.items[*]$3}"; }

# follows MACHINE...: the API shows these nodes at their present addresses, and logs, exec, DNS and the pod network work between them.
follows() {
    local machine pod targets
    for machine; do
        expect "the Node $machine" "${ADDRESS[$machine]} True" "$(k get node "$machine" \
            -o 'jsonpath={.status.addresses[?(@.type=="InternalIP")].address} {.status.conditions[?(@.type=="Ready")].status}')" &&
            expect "the hostNetwork pod on $machine" "${ADDRESS[$machine]}" "$(pod_field host "$machine" .status.podIP)" || return
    done
    expect "the load balancer" "$(addresses_of "$@")" "$(k get service web -o 'jsonpath={.status.loadBalancer.ingress[*].ip}' | sorted)" || return
    targets=$(k get pods -l app=web -o 'jsonpath={range .items[*]}{.status.podIP}:8080 {end}')
    for machine; do
        pod=$(pod_field web "$machine" .metadata.name)
        expect "the log on $machine" started "$(k logs "$pod" 2>&1)" &&
            k exec "$pod" -- sh -ec "for target in $targets web:8000; do timeout 2 wget -qO- \$target; done" &&
            expect "port 8000 of $machine" hello "$(page "${ADDRESS[$machine]}:8000")" || return
    done
}

# serves MACHINE...: these are the addresses of the API and of the store's members.
serves() {
    local pki=$MACHINES/$at/etc/kubernetes/pki
    expect "the kubernetes endpoints" "$(addresses_of "$@")" \
        "$(k get endpointslice kubernetes -o 'jsonpath={.endpoints[*].addresses[0]}' | sorted)" &&
        expect "the store's members" "$(addresses_of "$@")" "$(etcdctl --endpoints "${ADDRESS[$at]}:2379" --cacert "$pki/etcd-ca.crt" \
            --cert "$pki/apiserver-etcd-client.crt" --key "$pki/apiserver-etcd-client.key" member list | sed 's|^[^/]*//\([^:]*\).*|\1|' | sorted)"
}

keep_journals() {
    local parent
    mkdir -p build/test-logs
    for parent in "$MACHINES"/*.parent; do
        parent=$(basename "$parent" .parent)
        on "$parent" journalctl -b --no-pager >"build/test-logs/journal-$(basename "$0" .sh)-$parent.txt" 2>&1
    done
    echo "the machines' logs are in build/test-logs/journal-*.txt"
}

# recovers DESCRIPTION COMMAND...: a check that waits, and ends the suite with the machines' logs if it fails.
recovers() {
    local began=$SECONDS
    check "$1" eventually 40 "${@:2}" && echo "        after $((SECONDS - began)) s" && return
    keep_journals
    finish
    exit 1
}
