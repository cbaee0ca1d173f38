#!/usr/bin/env bash
# The fields of a kubeconfig that restrict a client: proxy-url, tls-server-name and impersonation. Needs tinyproxy and microsocks.
# suite: tier=ci seconds=5 covers=common/client
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
. tests/tools/proxies.sh
WORK=$(mktemp -d) CP_SINGLE=1
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
control_plane_prepare "$WORK/cp" 26700
API_PORT=26710 PROXY_PORT=26720
echo 'letmein,jane,1,system:masters' >"$WORK/tokens"
CP_APISERVER_FLAGS=(--token-auth-file="$WORK/tokens")
control_plane_member 0
control_plane_apiserver 0
if ! { proxies_start $PROXY_PORT && eventually 30 "${CURL[@]}" -f "$API/readyz"; }; then
    fail "the servers start"
    finish
    exit 1
fi

# kubeconfig [CLUSTER_FIELDS [USER_FIELDS]]: writes the administrator's with these fields.
kubeconfig() {
    sed "s|cluster: {server|cluster: {${1:+$1, }server|; s|user: {client|user: {${2:+$2, }client|" "$KUBECONFIG" >"$WORK/config"
}
MANAGER=(build/bin/controller-manager --kubeconfig="$WORK/config" --leader-elect=false --secure-port=0 --controllers=serviceaccount)
start_manager() {
    [ -z "${manager:-}" ] || control_plane_kill "$manager"
    "${MANAGER[@]}" "$@" 2>"$WORK/manager.log" &
    manager=$!
    CP_PIDS+=($!)
}
manager_log() { cat "$WORK/manager.log"; }
manager_works() { # a new namespace
    api_apply "/api/v1/namespaces/$1" "{apiVersion: v1, kind: Namespace, metadata: {name: $1}}" &&
        eventually 20 "${CURL[@]}" -f "$API/api/v1/namespaces/$1/serviceaccounts/default"
}

echo "-- a component"
port=$PROXY_PORT
for url in "$HTTP_PROXY_URL" "$SOCKS_PROXY_URL"; do
    scheme=${url%%:*}
    kubeconfig "proxy-url: '$url', tls-server-name: localhost"
    start_manager --use-service-account-credentials
    check "$scheme: it works through the proxy" manager_works "$scheme"
    check_equal "$scheme: and has no direct connection" $port "$(dialled_ports "$manager" $API_PORT $port)"
    kubeconfig "proxy-url: '${url/cret@/x@}'"
    start_manager
    comes_to "$scheme: a wrong password is an error" 'proxyconnect tcp: the proxy (responded with the status code 40|refused)' manager_log
    check_lacks "$scheme: the log has no password" 'jane:' manager_log
    port=$((port + 1))
done
kubeconfig "proxy-url: 'http://127.0.0.1:$((PROXY_PORT + 2))'"
start_manager
comes_to "a proxy that is down is an error" 'proxyconnect tcp: dial tcp .*connection refused' manager_log
for url in "'https://127.0.0.1:$PROXY_PORT'" "'127.0.0.1:$PROXY_PORT'" "'http://127.0.0.1:port'" "['$HTTP_PROXY_URL']"; do
    kubeconfig "proxy-url: $url"
    check_fails "the proxy-url $url is refused" 'proxy-url (must begin|has no valid)' timeout $((20 * PATIENCE)) "${MANAGER[@]}"
done
kubeconfig 'tls-server-name: other.example'
start_manager
comes_to "the server must prove tls-server-name" 'name in the certificate does not match' manager_log
kubeconfig '' 'as: nobody'
start_manager
comes_to "an impersonated user's rights count" 'User ..?nobody..? cannot' manager_log
kubeconfig '' "as: nobody, as-groups: ['system:masters']"
start_manager
check "and those of the groups" manager_works groups
kubeconfig
start_manager --controllers=root-ca-cert-publisher
comes_to "without --root-ca-file, the kubeconfig's CA is published" 'BEGIN CERTIFICATE' \
    api_get /api/v1/namespaces/default/configmaps/kube-root-ca.crt '.data["ca.crt"]'

echo "-- kubectl flow"
explain() { build/bin/flow namespace/groups --kubeconfig="$WORK/config"; }
kubeconfig "proxy-url: '${HTTP_PROXY_URL/cret@/x@}'"
check_fails "it asks the proxy" 'proxyconnect tcp' explain

echo "-- a webhook"
# The second apiserver asks the first about tokens.
start_second() {
    [ -z "${CP_APISERVER[1]:-}" ] || control_plane_kill "${CP_APISERVER[1]}"
    kubeconfig "$@"
    sed -i "s|$API|&/apis/authentication.k8s.io/v1/tokenreviews|" "$WORK/config"
    CP_APISERVER_FLAGS=(--authentication-token-webhook-config-file="$WORK/config" --authentication-token-webhook-version=v1)
    no_proxy='*' control_plane_apiserver 1
    eventually 30 "${CURL[@]}" -f "$API2/readyz"
}
log_in() { curl -sS --cacert "$CP_DIR/pki/ca.crt" -o /dev/null -w '%{http_code}' -H 'Authorization: Bearer letmein' "$API2/api"; }
port=$PROXY_PORT
for url in "$HTTP_PROXY_URL" "$SOCKS_PROXY_URL"; do
    start_second "proxy-url: '$url', tls-server-name: localhost"
    check_equal "${url%%:*}: it is called through the proxy" "200 $port" "$(log_in) $(dialled_ports "${CP_APISERVER[1]}" $API_PORT $port)"
    port=$((port + 1))
done
start_second 'tls-server-name: other.example'
check_equal "it must prove tls-server-name" 401 "$(log_in)"
start_second '' 'as: nobody'
check_equal "it is called as the impersonated user" 401 "$(log_in)"
finish
