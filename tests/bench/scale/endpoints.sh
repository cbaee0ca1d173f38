# shellcheck shell=bash
# What the programs that follow EndpointSlices pay for one endpoint's change, in a Service of 50 and in one with an endpoint for each
# node. They run one after the other, in the network namespace of this benchmark. Child processes (nft, nginx) are counted.
slices=/apis/discovery.k8s.io/v1/namespaces/endpoints/endpointslices

# slice SERVICE NUMBER ENDPOINTS FIRST-ADDRESS. An empty address leaves the first endpoint out.
slice() {
    jq -nc --arg service "$1" --argjson n "$2" --argjson count "$3" --arg first "$4" '{
        metadata: {name: "\($service)-\($n)", labels: {"kubernetes.io/service-name": $service}}, addressType: "IPv4",
        ports: [{name: "", port: 8080}],
        endpoints: [range($count) | {addresses: [if . == 0 then $first else "10.200.\($n).\(.)" end], nodeName: "node-\($n * 100 + .)",
            conditions: {ready: true, serving: true, terminating: false}, zone: "zone-\(. % 3)",
            targetRef: {kind: "Pod", namespace: "endpoints", name: "\($service)-5d9c7b6f4-\($n)-\(.)",
                        uid: "0f8fad5b-d9cb-469f-a165-70867728950e"}} | select(.addresses[0] != "")]}'
}

create_backend() { # name, endpoints
    local n
    api_post /api/v1/namespaces/endpoints/services "{\"metadata\":{\"name\":\"$1\"},\"spec\":{\"ports\":[{\"port\":80}]}}" &&
        api_post /apis/networking.k8s.io/v1/namespaces/endpoints/ingresses "{\"metadata\":{\"name\":\"$1\"},\"spec\":{\"rules\":[{
            \"host\":\"$1.test\",\"http\":{\"paths\":[{\"path\":\"/\",\"pathType\":\"Prefix\",
            \"backend\":{\"service\":{\"name\":\"$1\",\"port\":{\"number\":80}}}}]}}]}}" || return
    for ((n = 0; n * 100 < $2; n++)); do
        api_post "$slices" "$(slice "$1" "$n" $(($2 - n * 100 < 100 ? $2 - n * 100 : 100)) "10.201.$n.1")" || return
    done
}

# The microseconds of all threads of a program and of its children, running or finished.
tree_cpu_us() {
    local pid
    for pid in "${PID[$1]}" $(pgrep -x nginx); do
        cpu_nanoseconds "$pid"
        awk '{print ($16 + $17) * 1e7}' "/proc/$pid/stat"
    done | awk '{sum += $1} END {printf "%.0f", sum / 1000}'
}

is_idle() { # program
    local before
    before=$(tree_cpu_us "$1") && sleep 1 && (($(tree_cpu_us "$1") - before < 10000))
}

# measure_changes PROGRAM CHANGES PAUSE: the first endpoint of each Service leaves and comes back, CHANGES times in all.
measure_changes() {
    local service size before n bodies HEADING=$1
    for service in small large; do
        size=$([[ $service == small ]] && echo 50 || echo "$LOAD")
        bodies=("$(slice $service 0 $((size < 100 ? size : 100)) '')" "$(slice $service 0 $((size < 100 ? size : 100)) 10.201.0.1)")
        wait_until is_idle "$1" || return
        before=$(tree_cpu_us "$1")
        for ((n = 0; n < $2; n++)); do
            "${CURL[@]}" -fo /dev/null -X PUT -H 'Content-Type: application/json' -d "${bodies[n % 2]}" "$API$slices/$service-0" || return
            sleep "$3"
        done
        figure "$1, CPU ms per change, $service Service" "$(quotient $(($(tree_cpu_us "$1") - before)) $(($2 * 1000)) 2)"
    done
    figure "  MB" "$(memory_mb "${PID[$1]}")"
}

answers() { curl -fso /dev/null "http://127.0.0.1:$1"; }

# shellcheck disable=SC2034 # figure reads HEADING
measure_proxy() {
    local before seconds=${SCALE_IDLE_SECONDS:-30} HEADING=kube-proxy program=$BIN/kube-proxy changes=(40 0.03)
    [[ $SIDE == skiff ]] || program=$KUBERNETES_BIN/kube-proxy changes=(4 3)
    jq -n --arg kubeconfig "$KUBECONFIG" '{apiVersion: "kubeproxy.config.k8s.io/v1alpha1", kind: "KubeProxyConfiguration",
        mode: "nftables", clientConnection: {kubeconfig: $kubeconfig}, hostnameOverride: "node-1", clusterCIDR: "10.128.0.0/9",
        conntrack: {maxPerCore: 0, tcpEstablishedTimeout: "0s", tcpCloseWaitTimeout: "0s"}, oomScoreAdj: 0}' >"$LOGS/kube-proxy.json"
    if [[ $SIDE == skiff ]]; then
        start_program kube-proxy $program --kubeconfig="$KUBECONFIG" --hostname-override=node-1 --cluster-cidr=10.128.0.0/9 --cni-conf-dir=
    else
        start_program kube-proxy "$program" --config="$LOGS/kube-proxy.json"
    fi
    wait_until answers 10256/healthz && POLL=1 wait_until table_has_endpoints && measure_changes kube-proxy "${changes[@]}" || return
    before=$(tree_cpu_us kube-proxy)
    sleep "$seconds"
    figure "  at rest, CPU ms per second" "$(quotient $(($(tree_cpu_us kube-proxy) - before)) $((seconds * 1000)) 2)"
    stop_program kube-proxy
    nft delete table ip kube-proxy
}

table_has_endpoints() { nft list table ip kube-proxy 2>/dev/null | grep -c '10\.201\.0\.1' >/dev/null; }

measure_dns() {
    start_program dns "$BIN/dns" --kubeconfig="$KUBECONFIG" --bind-address=127.0.0.1 --port=31553 --upstream=127.0.0.1:31554 \
        --metrics-port=31555
    wait_until answers 31555/readyz && measure_changes dns 40 0.03 && stop_program dns
}

# In a copy of its image's files, as its pod would run.
measure_ingress() {
    local root=$LOGS/ingress-root
    [[ $BIN == build/bin ]] || { echo "(the ingress controller is not compared with $SIDE_NAME)" && return; }
    deploy/images/build ingress_controller >&2 && cp -a build/images/ingress_controller.rootfs "$root" &&
        mkdir -p "$root$CP_DIR" && cp -r "$CP_DIR/pki" "$root$CP_DIR" && chown -R 1000 "$root"/{run,tmp} "$root$CP_DIR" || return
    install -o 1000 /dev/null "$LOGS/ingress-controller.log" # nginx opens its standard output again
    # shellcheck disable=SC2016 # the inner shell expands them
    start_program ingress-controller unshare --mount sh -c 'mount --rbind /dev "$0/dev" && mount --rbind /proc "$0/proc" &&
        exec chroot --userspec=1000:1000 "$0" /usr/bin/ingress-controller --kubeconfig="$1" --watch-ingress-without-class \
        --shutdown-grace-period=0s' "$root" "$KUBECONFIG"
    wait_until answers 10254/readyz && measure_changes ingress-controller 40 0.03 || return
    kill "${PID[ingress-controller]}" && wait "${PID[ingress-controller]}"
    unset 'PID[ingress-controller]'
    rm -rf --one-file-system "$root"
}

# kube-proxy has a route to each node, which needs the node's pod range and a link to its address.
nodes_have_ranges() { (($(api_raw /api/v1/nodes | grep -o '"podCIDR"' | wc -l) >= NODES)); }
POLL=2 wait_until nodes_have_ranges && ip link add nodes up type veth peer name nodes-peer && ip link set nodes-peer up &&
    ip address add 172.16.0.2/16 dev nodes || return
create_namespace endpoints && create_backend small 50 && create_backend large "$LOAD" && measure_proxy || return
[[ $SIDE != skiff ]] || { measure_dns && measure_ingress; } || return
ip link delete nodes && delete_namespace endpoints
