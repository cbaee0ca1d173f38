# shellcheck shell=bash disable=SC2154
# Sourced by ../ingress-protection.sh: the control plane, the controller, backends, certificates, and the helpers of all parts.
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh # with a $work of its own
N=nginx.ingress.kubernetes.io

# issue NAME [ISSUER [COMMON_NAME [OPTION...]]]: NAME.crt and NAME.key. Every certificate may issue others.
issue() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=${3:-$1}" -keyout "$work/$1.key" \
        -out "$work/$1.crt" ${2:+-CA "$work/$2.crt" -CAkey "$work/$2.key"} "${@:4}" 2>/dev/null
}
secret() { # name, then KEY=FILE...
    local pair data=()
    for pair in "${@:2}"; do data+=("${pair%%=*}: $(base64 -w0 "$work/${pair#*=}"),"); done
    echo "--- {apiVersion: v1, kind: Secret, metadata: {name: $1}, type: ${type:-Opaque}, data: {${data[*]}}}"
}
service() { # name, the port of servers.js
    echo "--- {apiVersion: v1, kind: Service, metadata: {name: $1}, spec: {ports: [{name: web, port: 80}]}}"
    [ -z "${2:-}" ] || echo "--- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4,
        metadata: {name: $1, labels: {kubernetes.io/service-name: $1}}, ports: [{name: web, port: $2}],
        endpoints: [{addresses: [10.1.2.3]}]}"
}
# ingress NAME ANNOTATIONS [SERVICE [PATH]]: for the host NAME.test, or $host. An @ stands for the annotations' prefix.
ingress() {
    echo "--- {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: $1, annotations: {${2//@/$N/}}},
        spec: {ingressClassName: nginx, rules: [{host: '${host-$1.test}', http: {paths: [{path: \"${4:-/}\",
        pathType: ImplementationSpecific, backend: {service: {name: ${3:-private}, port: {number: 80}}}}]}}]}}"
}
object() { echo "--- {apiVersion: gateway.networking.k8s.io/${version:-v1}, kind: $1, metadata: {name: $2}, spec: {$3}}"; }
# shellcheck disable=SC2120 # the parts pass them
apply() { sed 's/^--- /---\n/' | k apply --server-side --force-conflicts "$@" -f - >/dev/null; }
# The controller has seen all objects of a kind once it uses one that was created after them.
settle() {
    local name=marker-$RANDOM$RANDOM
    {
        service "$name" 9002 && secret "$name" auth=users
        ingress "$name" "@auth-type: basic, @auth-secret: $name" "$name"
        object Gateway "$name" "gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80, hostname: route-$name.test}]"
        object HTTPRoute "$name" "parentRefs: [{name: $name}], rules: [{backendRefs: [{name: $name, port: 80}]}]"
    } | apply
    eventually_output 20 '^public' get "$name" / -u alice:word >/dev/null && eventually_output 20 '^public' get "route-$name" >/dev/null
}
nginx_worker() { pgrep -P "$(<"$run/nginx.pid")"; }

request() { curl -sk --max-time $((10 * PATIENCE)) --noproxy '*' "$@"; }
get() { request --connect-to ::127.0.0.1:8080 "${@:3}" "http://$1.test${2:-/}"; } # name, path, curl's options
get_tls() { request --connect-to "::127.0.0.1:${port:-8443}" "${@:3}" "https://$1.test${2:-/}"; }
status() { get "$1" "${2:-/}" -o /dev/null -w '%{http_code}' "${@:3}"; }
status_tls() { get_tls "$1" "${2:-/}" -o /dev/null -w '%{http_code}' "${@:3}" || true; } # 000 without an answer
as() { "$2" "$3" "${4:-/}" --cert "$work/$1.crt" --key "$work/$1.key" "${@:5}"; } # client, then one of the four above
events() { k get events -A --field-selector "involvedObject.name=$1" -o jsonpath='{range .items[*]}{.reason}: {.message}{"\n"}{end}'; }

run_controller() {
    chroot --userspec=1000:1000 "$root" /usr/bin/ingress-controller --kubeconfig=/run/ingress/kubeconfig --worker-processes=1 \
        --publish-service=default/public --shutdown-grace-period=0s "$@" >>"$WORK/controller.log" 2>&1 &
    CONTROLLER=$!
}
run_first_controller() {
    k config view --flatten --raw >"$run/kubeconfig"
    : >"$WORK/controller.log" && chmod 666 "$WORK/controller.log" "$run/kubeconfig"
    run_controller
}
restart_controller() { # flags
    kill "$CONTROLLER" && wait "$CONTROLLER"
    run_controller "$@"
}

start_controller() {
    local name
    plane_start
    for name in ca other-ca site; do issue $name; done
    issue alice ca && issue bob ca && issue stranger other-ca && issue backend ca backend.test
    issue middle ca && issue deep middle backend.test && cat "$work/middle.crt" >>"$work/deep.crt"
    issue named ca named -addext subjectAltName=DNS:named.test,DNS:named.default.svc
    echo 'alice:{PLAIN}word' >"$work/users"
    node tests/integration/network/ingress-protection/servers.js "$work" "$root/tmp/test.socket" &
    {
        cat tests/e2e/gateway/definitions.yaml
        for name in GRPCRoute:grpcroutes TLSRoute:tlsroutes BackendTLSPolicy:backendtlspolicies; do
            awk 'BEGIN {RS = "---"} /kind: HTTPRoute/ {print "---" $0}' tests/e2e/gateway/definitions.yaml |
                sed "s/httproutes/${name#*:}/; /singular/s/httproute/${name#*:}-one/; s/HTTPRoute/${name%:*}/g"
        done
        echo "--- {apiVersion: v1, kind: Namespace, metadata: {name: ingress-nginx}}
--- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}"
        service private 9001 && service public 9002 && service auth 9003 && service secure 9004 && service deep 9005 && service old 9006
        service named 9007 && service empty
        type=kubernetes.io/tls secret site tls.crt=site.crt tls.key=site.key
        type=kubernetes.io/tls secret alice tls.crt=alice.crt tls.key=alice.key ca.crt=ca.crt
        secret ca ca.crt=ca.crt && secret other-ca ca.crt=other-ca.crt && secret users auth=users
    } | apply
    k wait crd --all --for=condition=Established >/dev/null
    object GatewayClass skiff 'controllerName: skiff.local/gateway-controller' | apply
    run_first_controller
    check "the controller serves an Ingress" settle || { cat "$WORK/controller.log" && false; }
}
