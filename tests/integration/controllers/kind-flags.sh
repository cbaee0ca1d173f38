#!/usr/bin/env bash
# The effects of control plane flags that kind configurations commonly set.
# suite: tier=ci seconds=5 covers=apiserver,scheduler,controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
WORK=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
CP_APISERVER_FLAGS=(--service-account-jwks-uri=https://kubernetes.default.svc/openid/v1/jwks --service-account-max-token-expiration=2h
    '--enable-admission-plugins=OwnerReferencesPermissionEnforcement,MutatingAdmissionPolicy')
control_plane_start "$WORK/cp" 26300 || { fail "the control plane starts"; finish; exit; }
start_controllers() {
    [ -z "${controllers:-}" ] || control_plane_kill "$controllers"
    build/bin/controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 "$@" 2>"$WORK/controllers.log" &
    controllers=$!
    CP_PIDS+=($!)
}
add_node() { api_apply "/api/v1/nodes/$1" "{apiVersion: v1, kind: Node, metadata: {name: $1}}"; }
pod_ranges() { api_get "/api/v1/nodes/$1" '.spec.podCIDRs // [] | join(" ")'; }
balancer() { api_get /api/v1/namespaces/default/services/web '.status.loadBalancer.ingress[0].ip // "none"'; }
BALANCING=--load-balancer-ip-range=192.0.2.0/24

echo "-- the controller-manager"
api_apply /api/v1/namespaces/default/services/web '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: LoadBalancer, ports: [{port: 80}]}}'
add_node dual
start_controllers $BALANCING '--controllers=*,bootstrapsigner,token-cleaner-controller,-service' --cluster-cidr=10.16.0.0/16,fd00:10:16::/112 \
    --node-cidr-mask-size-ipv4=25 --node-cidr-mask-size-ipv6=120
comes_to "each IP family has its mask" '^10.16.0.0/25 fd00:10:16::/120$' pod_ranges dual
check_equal "a controller is turned off by its older name" none "$(balancer)"
start_controllers $BALANCING --cloud-provider=external --cluster-cidr=fd00:10:16::/112 --node-cidr-mask-size=120
add_node single
comes_to "with only IPv6, --node-cidr-mask-size is for that" '^fd00:10:16::100/120$' pod_ranges single
check_equal "an external cloud provider gets the load balancers" none "$(balancer)"
start_controllers $BALANCING --cloud-provider=external '--controllers=*,service-lb-controller'
comes_to "unless their controller is named" '^192\.0\.2\.' balancer

echo "-- ServiceAccount tokens"
check_equal "the discovery document has the JWKS URI" https://kubernetes.default.svc/openid/v1/jwks "$(api_get /.well-known/openid-configuration .jwks_uri)"
ACCOUNT=/api/v1/namespaces/default/serviceaccounts/prometheus
api_apply $ACCOUNT '{apiVersion: v1, kind: ServiceAccount, metadata: {name: prometheus}}'
request_token() { api_get $ACCOUNT/token "$1" --json '{"spec": {"expirationSeconds": 86400}}'; }
check_equal "a token's validity is limited" 7200 "$(request_token .spec.expirationSeconds)"
build/bin/scheduler --kubeconfig="$CP_DIR/pki/scheduler.kubeconfig" --leader-elect=false --bind-address=127.0.0.1 --secure-port=26320 2>"$WORK/scheduler.log" &
CP_PIDS+=($!)
scrape() { curl -sk --max-time 60 -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $(request_token .status.token)" https://127.0.0.1:26320/metrics; }
comes_to "one without a role cannot scrape the scheduler" '^403$' scrape
api_apply /apis/rbac.authorization.k8s.io/v1/clusterrolebindings/prometheus '{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding,
    metadata: {name: prometheus}, roleRef: {kind: ClusterRole, name: "system:monitoring"}, subjects: [{kind: ServiceAccount, namespace: default, name: prometheus}]}'
comes_to "one that may get /metrics can" '^200$' scrape
finish
