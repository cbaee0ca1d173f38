#!/usr/bin/env bash
# The ingress controller keeps requests away from the nodes that kube-proxy avoids. The real controller and its nginx run against a
# control plane without nodes and a copy of kube-proxy's page. nginx's own timeouts are longer than the test waits.
# suite: tier=full seconds=45 covers=addons/ingress-controller
[ "${1:-}" != --help ] || { sed -n '2,3s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh
. tests/integration/network/ingress-protection/setup.sh
export NODE_NAME=here HOST_IP=127.0.0.1
FAR=10.1.2.4 PATIENT="@proxy-connect-timeout: '75', @proxy-read-timeout: '600'"
ip address add $FAR/32 dev lo

avoid() { # NODE=STATE...
    printf '%s\n' "$@" | jq -Rn '{enabled: true, nodes: [inputs | select(. != "") / "=" | {name: .[0], state: .[1]}]}' >"$work/new" &&
        mv "$work/new" "$work/page"
}
cut_power() { nft "add table ip cut; add chain ip cut in {type filter hook input priority 0;}; add rule ip cut in ip daddr $FAR drop"; }
recover() {
    nft delete table ip cut 2>/dev/null
    rm -f "$work/frozen"
    avoid
    prerequisite "both nodes get requests" eventually 20 served_by 'far here' two
}
slice() { # Service, node, address, port
    echo "--- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, ports: [{name: web, port: $4}],
        metadata: {name: $1-$2, labels: {kubernetes.io/service-name: $1}}, endpoints: [{addresses: [$3], nodeName: $2}]}"
}
on_both() { service "$1" && slice "$1" here 10.1.2.3 "$2" && slice "$1" far $FAR "$2"; }
served_by() { [ "$(get "$2" '/[1-24]' "${@:3}" | sort -u | xargs)" = "$1" ]; } # nodes, host
md5() { printf %s "$1" | md5sum | cut -c-32; }
TO_FAR="INGRESSCOOKIE=$(md5 $FAR:9010)|$(md5 default/two/80)"
# begin NAME HOST CURL_OPTION...: a request for /NAME in the background. `outcome NAME` prints its answer and status.
begin() { get "$2" "/$1" -b "$TO_FAR" -N -w '%{http_code}\n' --max-time 300 "${@:3}" >"$work/$1.out" & }
outcome() { xargs <"$work/$1.out"; }
arrivals() { grep " /$1\$" "$work/requests" | xargs; }
sockets() { ss -Htn state "$1" "( dst $FAR and dport < :10000 )"; }
has_unacknowledged() { { sockets syn-sent && sockets established | awk '$2 > 0'; } | grep .; }
polls() { wc -l <"$work/polls"; }
has_polled() { (($(polls) >= $1)); }
await_polls() { eventually 20 has_polled $(($(polls) + 4)); }

start_controller || { finish; exit; }
avoid && touch "$work/polls" "$work/requests"
node tests/integration/network/ingress-avoidance/servers.js "$work" &
{ service local && slice local here 10.1.2.3 9010 && ingress local '' local; } | apply
comes_to "a backend on this node is served" '^here' get local
check_equal "kube-proxy is not asked while no endpoint is on another node" 0 "$(polls)"
{
    on_both two 9010 && on_both tls 9011 && service distant && slice distant far $FAR 9010
    ingress two "$PATIENT" two && ingress distant "$PATIENT" distant && ingress sticky "$PATIENT, @affinity: cookie" two
    ingress hashed "@upstream-hash-by: \$request_uri" two
    ingress pages "$PATIENT, @affinity: cookie, @custom-http-errors: '404', @default-backend: local" two
    ingress verified "$PATIENT, @backend-protocol: HTTPS, @proxy-ssl-secret: default/alice, @proxy-ssl-verify: 'on',
        @proxy-ssl-name: named.test" tls
    ingress passed "@ssl-passthrough: 'true'" tls
    ingress guarded "@auth-url: 'http://two.default.svc.cluster.local/question'" local
    host=local.test ingress canary "@canary: 'true', @canary-weight: '50'" distant
    object Gateway gate "gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80, hostname: '*.test'}]"
    object HTTPRoute route "parentRefs: [{name: gate}], hostnames: [route.test], rules: [{backendRefs: [{name: two, port: 80}]}]"
    object HTTPRoute mirrored "parentRefs: [{name: gate}], hostnames: [mirrored.test], rules: [{backendRefs: [{name: local, port: 80}],
        filters: [{type: RequestMirror, requestMirror: {backendRef: {name: two, port: 80}}}]}]"
    object HTTPRoute policy "parentRefs: [{name: gate}], hostnames: [policy.test], rules: [{backendRefs: [{name: tls, port: 80}]}]"
    object BackendTLSPolicy tls "targetRefs: [{group: '', kind: Service, name: tls}],
        validation: {hostname: named.test, caCertificateRefs: [{group: '', kind: Secret, name: ca}]}"
} | apply
HOSTS=(two hashed local route verified policy)
for name in "${HOSTS[@]}"; do check "$name.test is served by both nodes" eventually 20 served_by 'far here' "$name"; done
await_polls
check_equal "kube-proxy is asked over one connection" 1 "$(tail -n 3 "$work/polls" | sort -u | wc -l)"

echo "# new requests"
avoid far=silent
for name in "${HOSTS[@]}"; do check "$name.test leaves the avoided node" eventually 20 served_by here "$name"; done
check "so does a client whose cookie binds it there" served_by here sticky -b "$TO_FAR"
passed_to() { for _ in 1 2 3 4; do get_tls passed; done | sort -u | xargs; }
check_equal "and ssl-passthrough" here "$(passed_to)"
: >"$work/requests"
served_by here guarded && served_by here mirrored
check_lacks "authentication and mirrors leave it too" '^far' cat "$work/requests"
check "a backend without other endpoints keeps using it" served_by far distant
check "the idle connections there are closed" eventually 20 prints_nothing sockets established
kill -9 "$(<"$run/nginx.pid")"
check "a new nginx learns of the node" eventually 20 served_by here two
avoid far=recovering here=silent
check "a recovering node is preferred to a silent one" eventually 20 served_by far two
avoid far=frozen here=silent
check "if all nodes are avoided, all are used" eventually 20 served_by 'far here' two

echo "# a power cut"
recover
begin stream sticky
exec 5<>/dev/tcp/127.0.0.1/8080
printf 'GET /socket HTTP/1.1\r\nHost: sticky.test\r\nCookie: %s\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n' "$TO_FAR" >&5
cat <&5 >"$work/socket.out" &
comes_to "a WebSocket is open" ' 101 ' cat "$work/socket.out"
comes_to "an answer is in progress" begun outcome stream
two_are_open() { [ "$(sockets established | wc -l)" = 2 ]; }
prerequisite "the idle connections are closed" eventually 20 two_are_open
cut_power
echo during-the-outage >&5
begin new-post sticky -d text && begin new-get pages && begin only-there distant
three_connect() { [ "$(sockets syn-sent | wc -l)" = 3 ]; }
check "three requests wait for their connections" eventually 20 three_connect
avoid far=silent
comes_to "a POST that was not sent goes elsewhere" '^here 200$' outcome new-post
comes_to "so does a request with custom error pages" '^here 200$' outcome new-get
await_polls
touch "$work/finish"
recover
comes_to "a request without an alternative survives the outage" '^far 200$' outcome only-there
comes_to "so does the answer in progress" '^begun far finished 200$' outcome stream
comes_to "and the WebSocket" 'far during-the-outage' cat "$work/socket.out"

for method in GET POST; do
    recover && get sticky / -b "$TO_FAR" >/dev/null && cut_power
    begin "kept-$method" sticky -X $method
    check "a $method on a kept connection is not acknowledged" eventually 20 has_unacknowledged
    # On a very slow machine, nginx has closed the connection before.
    if [[ $method == POST && -z $(sockets syn-sent) ]]; then expected=' 502$'; else expected='^here 200$'; fi
    avoid far=silent
    comes_to "the $method is repeated elsewhere only if that is safe" "$expected" outcome "kept-$method"
done

echo "# a frozen node"
recover
touch "$work/frozen"
begin frozen-get sticky && begin frozen-post sticky -d text
for name in verified policy guarded mirrored; do get $name "/frozen-[1-4]" --max-time 300 >"$work/$name.out" & done
for name in frozen-get frozen-post question; do comes_to "/$name has arrived there" 'far ' arrivals $name; done
avoid far=frozen
comes_to "a GET is repeated elsewhere" '^here 200$' outcome frozen-get
for name in verified policy guarded mirrored; do comes_to "$name.test answers" '^here here here here$' outcome $name; done
recover
comes_to "a POST waits for its answer" '^far 200$' outcome frozen-post
check_equal "and is not repeated" "far POST /frozen-post" "$(arrivals frozen-post)"

echo "# kube-proxy fails"
avoid far=silent
eventually 20 served_by here two
echo hang >"$work/new" && mv "$work/new" "$work/page"
eventually 20 has_polled $(($(polls) + 2))
check "the last list is kept at first" served_by here two
check "and forgotten later" eventually 40 served_by 'far here' two
check_lacks "nothing has failed in nginx" 'runtime error|lua entry thread aborted|failed to run|signal 11' cat "$WORK/controller.log"
finish
