#!/usr/bin/env bash
# The DNS server follows the ConfigMap coredns: the edits that projects' scripts make to a kind cluster, events, the log, and files.
# suite: tier=ci seconds=10 covers=addons/dns
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/integration/network/corefile/servers.sh
SERVER=127.0.0.4
ks() { k -n kube-system "$@"; }
address() { dig +short +tries=1 +timeout=$((2 * PATIENCE)) "@${AT:-$SERVER}" "$@"; }
response() { dig +noall +comments +answer +tries=1 +timeout=$((2 * PATIENCE)) "@$SERVER" "$@" | xargs; }
events() { api_get /api/v1/namespaces/kube-system/events '.items[] | select(.involvedObject.name == "coredns") | "\(.type) \(.reason) \(.message)"'; }
# set_corefile TEXT [KEY=VALUE...]
set_corefile() {
    local more=("${@:2}")
    ks create configmap coredns --dry-run=client -o yaml --from-literal=Corefile="$1" "${more[@]/#/--from-literal=}" | ks apply -f - &>/dev/null
}
edit_default() { set_corefile "$(default_corefile | sed "$@")"; }
edit_yaml() { ks get configmap coredns -o yaml | sed "$@" | ks apply -f - &>/dev/null; }
back_to_default() { ks create configmap coredns --dry-run=client -o yaml --from-literal=Corefile="$(default_corefile)" | ks replace --force -f - >/dev/null; }

start_servers || { fail "the API and two other name servers start"; finish; exit; }
back_to_default
SKIFF_DNS_CLUSTER_DOMAIN=cluster.local start_dns $SERVER -conf "$WORK/coredns/Corefile"
comes_to "it is ready, on CoreDNS's port" '^OK$' is_ready $SERVER
check_output "and healthy" '^OK$' curl -sf http://$SERVER:8080/health
check_output "the metrics port serves what it did" '^ok$' curl -sf http://$SERVER:9153/readyz
check_equal "the default Corefile serves the cluster" 10.96.0.7 "$(address web.default.svc.cluster.local)"
check_output "and forwards to the node's server, with a TTL of at most 30 s" 'example.com. 30 IN A 192.0.2.2' response example.com

echo "-- a stub domain is appended (cert-manager)"
set_corefile "$(default_corefile; printf 'example.com:53 {\n    forward . %s\n}\n' $STUB)"
comes_to "the domain has its own server" '^192.0.2.3$' address www.example.com
check_equal "also behind an ExternalName" "www.example.com. 192.0.2.3" "$(address out.default.svc.cluster.local | xargs)"
check_equal "other names do not" 192.0.2.2 "$(address example.org)"
comes_to "an event confirms the change" '^Normal Applied' events

echo "-- sed on the YAML adds a zone, and deletes fallthrough and loop (Istio)"
back_to_default
edit_yaml -e 's/kubernetes cluster\.local/& internal/' -e '/fallthrough/d' -e '/forward \. \/etc\/resolv\.conf$/d' -e '/ loop$/d'
comes_to "a search domain of the CI machine gets NXDOMAIN" NXDOMAIN response web.ci.internal
check_output "and so does an unknown address" 'NXDOMAIN.*flags: qr aa' response -x 192.0.2.9
check_equal "the forward line has a brace, so it stays" 192.0.2.2 "$(address example.com)"

echo "-- sed also replaces the forward line (OVN-Kubernetes)"
back_to_default
edit_yaml -e 's/kubernetes cluster\.local/& net/' -e '/fallthrough/d' -e "s/\\(forward \\.\\).*/\\1 $STUB {/" -e '/ loop$/d'
comes_to "names go to the new server" '^192.0.2.3$' address example.org
check_output "except those of the added zone" NXDOMAIN response example.net

echo "-- another server, and log (Cilium)"
edit_default -e "s|/etc/resolv.conf|$STUB|" -e '/loadbalance/a\    log'
logged() { address "$@" >/dev/null && cat "$WORK/$SERVER.log"; }
comes_to "a forwarded query is logged" '^\[INFO\] 127\.[0-9.]+:[0-9]+ - [0-9]+ "A IN logged.test. udp [0-9]+ false 1232" NOERROR qr,rd,ra [0-9]+ 0\.[0-9]+s$' logged logged.test
check_output "and one over TCP" '127\.[0-9.]+:[0-9]+ - .*"SRV IN none.cluster.local. tcp [0-9]+ false 65535" NXDOMAIN qr,aa,rd,ra ' logged +tcp none.cluster.local SRV

echo "-- a zone file in another key (Knative)"
set_corefile "$(default_corefile | sed "/prometheus/i\\    file $WORK/coredns/local.db local.test")" \
    local.db=$'; a comment\nlocal.test. IN SOA ns.test. admin.test. 1 7200 3600 1209600 3600\nlocal.test. IN A 192.0.2.10\n*.local.test. IN A 192.0.2.10'
comes_to "the wildcard covers all names below it" 'app.team.local.test. 0 IN A 192.0.2.10' response app.team.local.test

echo "-- rewrites are imported from another volume (idpbuilder)"
mkdir "$WORK/more"
printf 'rewrite stop {\n    name regex (.*).idp.test web.default.svc.cluster.local answer auto\n}\n' >"$WORK/more/default.conf"
edit_default '/ ready$/a\    import ../more/*.conf'
comes_to "the answer has the question's name, and no CNAME" 'ANSWER: 1,.* git.idp.test. 30 IN A 10.96.0.7' response git.idp.test
echo 'rewrite name exact idp.test web.default.svc.cluster.local' >"$WORK/more/new.conf"
comes_to "a new file takes effect" '^10.96.0.7$' address idp.test
check_lacks "none of these Corefiles has caused a warning" ^Warning events

echo "-- problems"
edit_default -e '/ ready$/a\    whoami\n    hosts {\n 192.0.2.20 nas.test\n fallthrough\n }' -e 's/pods insecure/pods verified/'
comes_to "an unsupported directive is named" '^Warning PartlyApplied Corefile: line 7: the directive whoami is not supported$' events
check_equal "the rest applies" 192.0.2.20 "$(address nas.test)"
check_output "pods are now verified" NXDOMAIN response 10-244-0-5.default.pod.cluster.local
k create -f - >/dev/null <<<'{apiVersion: v1, kind: List, items: [{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}},
    {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}]}'
k patch pod a --subresource=status -p '{"status": {"podIP": "10.244.0.5"}}' >/dev/null
comes_to "against the API" '^10.244.0.5$' address 10-244-0-5.default.pod.cluster.local
edit_default '/forward/d'
comes_to "deleting a line with a brace is an error" '^Warning InvalidCorefile Corefile: line 22: "}" closes no block; the previous configuration' events
check_equal "which changes nothing" 192.0.2.20 "$(address nas.test)"
start_dns 127.0.0.5 --conf="$WORK/coredns/Corefile" --ttl=7
comes_to "a server that starts now has the default configuration" '^Warning InvalidCorefile .*; the default configuration' events
check_output "and its flag" '^web.default.svc.cluster.local.[[:space:]]+7[[:space:]]' dig +noall +answer @127.0.0.5 web.default.svc.cluster.local
ks delete configmap coredns >/dev/null
comes_to "without the ConfigMap or a file, the default applies" '^192.0.2.2$' address nas.test
finish
