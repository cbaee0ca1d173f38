# shellcheck shell=bash
# Sourced by ./run: the applications that must keep running, and the work that the cluster must do after each exchange.
containers() { k get pods -o 'jsonpath={range .items[*]}{.metadata.name} {.status.podIP} {.status.containerStatuses[0].containerID}{"\n"}{end}'; }

deploy_applications() {
    eventually 30 k get serviceaccount default >/dev/null
    k apply -f - <"$HERE/applications.yaml" >/dev/null
    check "the applications start on Kubernetes" k rollout status --request-timeout=0 --timeout=120s deployment/web statefulset/database daemonset/agent
    echo '{"apiVersion": "example.com/v1", "kind": "Boat", "metadata": {"name": "skiff"}}' | k create -f - >/dev/null
    CONTAINERS=$(containers)
}

# kubectl would fall back to SPDY if the WebSocket failed, which it logs.
over_websocket() {
    local output
    output=$(k -v=4 "$@" 2>&1) || { echo "$output" && return 1; }
    grep -i fallback <<<"$output" | grep -vi 'dialer\|executor' && return 1
    echo "$output"
}

forwarded_page() {
    # shellcheck disable=SC2016
    on node bash -c 'kubectl --kubeconfig /etc/kubernetes/admin.conf -v=4 port-forward deployment/web 18080:8080 >/root/forward.log 2>&1 &
        curl -sS --retry 20 --retry-connrefused --retry-delay 1 127.0.0.1:18080; kill $!; ! grep -i "fallback to" /root/forward.log'
}

check_cluster_works() { # a name for the namespace
    local address
    check "new objects are created" eventually 10 k create namespace "$1"
    eventually 30 k -n "$1" get serviceaccount default >/dev/null
    k -n "$1" create -f - <"$HERE/work.yaml" >/dev/null
    check "a Job completes" k -n "$1" wait --request-timeout=0 --timeout=90s --for=condition=Complete job/job
    check_output "its log can be read" '^done$' k -n "$1" logs job/job
    address=$(k -n "$1" get service new -o 'jsonpath={.spec.clusterIP}')
    comes_to "a new Service leads to a new pod" '^new-' on node curl -sS --max-time 2 "$address/hostname"
    comes_to "the old Service answers" '^hello$' on node curl -sS --max-time 2 "$NODE_IP:30080"
    check_output "exec works over WebSocket, and a volume has kept its file" '^kept$' over_websocket exec deployment/web -- cat /scratch/file
    check_output "port-forward works over WebSocket" '^hello$' forwarded_page
    check_output "the custom resource is there" '^skiff +2$' k get boats
    check_equal "no container was replaced" "$CONTAINERS" "$(containers)"
    check_output "kubectl finds a DaemonSet's current revision" 'skipped rollback' k rollout undo daemonset/agent --to-revision=1
    [ -z "${LAST_NAMESPACE:-}" ] || check "the last namespace has been deleted" eventually 30 not_found k get namespace "$LAST_NAMESPACE"
    k delete namespace "$1" --wait=false >/dev/null
    LAST_NAMESPACE=$1
}
