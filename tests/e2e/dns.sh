#!/usr/bin/env bash
# Cluster DNS: the names of Services and pods as pods see them, other names from other servers, and a DNS server that dies.
# suite: tier=quick seconds=34 needs=cluster covers=addons/dns
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-dns
ZONE=svc.cluster.local
ask() { on worker-1 dig +short +tries=2 +timeout=$((2 * PATIENCE)) "@${AT:-$DNS_IP}" "$@"; }
address() { ask "$@" "$ADDRESS_TYPE"; }
header() { on worker-1 dig +tries=2 +timeout=$((2 * PATIENCE)) "@${AT:-$DNS_IP}" "$@"; }
check "two copies are ready" k -n kube-system wait deployment/coredns --for=jsonpath='{.status.readyReplicas}'=2 --timeout=60s
SERVERS=$(running_pods kube-system k8s-app=kube-dns .status.podIP)
# Each server hears of a change in its own time: waits for all, then prints the answer through their Service.
by_each() { # regex, command...
    local server
    for server in $SERVERS; do AT=$server eventually_output 10 "$@" >/dev/null; done
    eventually_output 10 "$@"
}
addresses() { address "$1" | sort | paste -sd' '; }

kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: 8080}, {name: chat, port: 7000, protocol: UDP}, {name: chat-tcp, port: 7000}]
---
apiVersion: v1
kind: Service
metadata: {name: pets}
spec:
  clusterIP: None
  selector: {app: pets}
  ports: [{name: sql, port: 5432}]
---
apiVersion: v1
kind: Service
metadata: {name: pets-early}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: pets}
  ports: [{name: sql, port: 5432}]
---
apiVersion: v1
kind: Service
metadata: {name: nobody}
spec: {clusterIP: None, selector: {app: nobody}, ports: [{name: sql, port: 1}]}
---
apiVersion: v1
kind: Service
metadata: {name: alias}
spec: {type: ExternalName, externalName: web.$NS.$ZONE}
---
apiVersion: v1
kind: Service
metadata: {name: outside}
spec: {type: ExternalName, externalName: www.example.com}
YAML
for i in 0 1; do
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: pet-$i, labels: {app: pets}}
spec:
  hostname: pet-$i
  subdomain: pets
  terminationGracePeriodSeconds: 0
  containers:
  - name: c
    image: $BUSYBOX
    command: [sh, -c, "exec httpd -f -p 5432"]
    readinessProbe: {exec: {command: [test, -e, /tmp/ready]}, periodSeconds: 1}
YAML
done
check "a Deployment to talk from" web web-app 1
check "it runs" kn rollout status deployment/web-app --timeout=60s
check "pods run" kn wait pod/pet-0 pod/pet-1 --for=jsonpath='{.status.phase}'=Running --timeout=30s
ip=$(service_ip web)
pet0=$(kn get pod pet-0 -o jsonpath='{.status.podIP}')
pet1=$(kn get pod pet-1 -o jsonpath='{.status.podIP}')
dashes() { echo "${1//[.:]/-}"; }

check_equal "the address of a Service" "$ip" "$(by_each . address "web.$NS.$ZONE")"
check_equal "over TCP" "$ip" "$(address +tcp "web.$NS.$ZONE")"
check_equal "the API's own name" "$API_IP" "$(address "kubernetes.default.$ZONE")"
check_output "the other family: no data, with SOA" 'NOERROR' header "web.$NS.$ZONE" "$OTHER_TYPE"
check_output "and the SOA of the cluster's domain" 'cluster.local\.[[:space:]]+30[[:space:]]+IN[[:space:]]+SOA[[:space:]]+ns.dns.cluster.local. hostmaster' header "web.$NS.$ZONE" "$OTHER_TYPE"
check_output "a Service that does not exist: NXDOMAIN, authoritative" 'status: NXDOMAIN' header "none.$NS.$ZONE"
check_output "with SOA" 'IN[[:space:]]+SOA' header "none.$NS.$ZONE"
check_output "answers are authoritative, with a TTL of 30 s" "web.$NS.$ZONE.[[:space:]]+30[[:space:]]+IN[[:space:]]+$ADDRESS_TYPE" header "web.$NS.$ZONE" "$ADDRESS_TYPE"
check_output "flags" 'flags: qr aa rd' header "web.$NS.$ZONE"
check_equal "SRV of a named TCP port" "0 100 80 web.$NS.$ZONE." "$(ask "_http._tcp.web.$NS.$ZONE" SRV)"
check_equal "SRV of a named UDP port" "0 100 7000 web.$NS.$ZONE." "$(ask "_chat._udp.web.$NS.$ZONE" SRV)"
check_output "no SRV with the wrong protocol" NXDOMAIN header "_http._udp.web.$NS.$ZONE" SRV
check_equal "PTR of a cluster IP" "web.$NS.$ZONE." "$(ask -x "$ip")"
check_equal "the schema's version" '"1.1.0"' "$(ask dns-version.cluster.local TXT)"
check_equal "a pod's name" "$pet0" "$(address "$(dashes "$pet0").$NS.pod.cluster.local")"

check_output "a headless Service without ready pods: NXDOMAIN" NXDOMAIN header "pets.$NS.$ZONE"
check_output "nor a pod's name in it" NXDOMAIN header "pet-0.pets.$NS.$ZONE"
pets=$(printf '%s\n' "$pet0" "$pet1" | sort | paste -sd' ')
check_equal "with publishNotReadyAddresses they are there" "$pets" "$(by_each "^$pets\$" addresses "pets-early.$NS.$ZONE")"
kn exec pet-0 -- touch /tmp/ready
check_equal "one is ready: one address" "$pet0" "$(eventually_output 10 . address "pets.$NS.$ZONE")"
kn exec pet-1 -- touch /tmp/ready
check_equal "then two" "$pets" "$(by_each "^$pets\$" addresses "pets.$NS.$ZONE")"
check_equal "hostname.subdomain" "$pet1" "$(address "pet-1.pets.$NS.$ZONE")"
check_equal "SRV leads to the pods" "$(printf '0 50 5432 pet-%d.pets.%s.%s.\n' 0 "$NS" "$ZONE" 1 "$NS" "$ZONE")" "$(ask "_sql._tcp.pets.$NS.$ZONE" SRV | sort)"
check_output "with their addresses" "pet-0.pets.$NS.$ZONE.[[:space:]]+30[[:space:]]+IN[[:space:]]+${ADDRESS_TYPE}[[:space:]]+$pet0" header "_sql._tcp.pets.$NS.$ZONE" SRV
check_output "PTR of a pod behind headless Services" "^pet-0.pets.$NS.$ZONE.\$" ask -x "$pet0"
check_output "a headless Service that selects nothing" NXDOMAIN header "nobody.$NS.$ZONE"
check_equal "an ExternalName within the cluster" "web.$NS.$ZONE. $ip" "$(address "alias.$NS.$ZONE" | tr '\n' ' ' | sed 's/ $//')"
check_equal "an ExternalName elsewhere" www.example.com. "$(ask "outside.$NS.$ZONE")"
check_output "names of the rest of the world do not exist without upstream servers" NXDOMAIN header www.example.com

# As pods see it: their own resolver, search path and all.
app() { kn exec deploy/web-app -- "$@"; }
app_ip=$(kn get pods -l app=web-app -o jsonpath='{.items[0].status.podIP}')
check_output "resolv.conf names the server" "^nameserver $DNS_IP\$" app cat /etc/resolv.conf
check_output "and the search path" "^search $NS.$ZONE $ZONE cluster.local\$" app cat /etc/resolv.conf
check_output "a short name, from a pod" "$ip" app nslookup "web.$NS.$ZONE"
check_output "an endpoint of a cluster IP by its address" "^$app_ip\$" by_each . address "$(dashes "$app_ip").web-app.$NS.$ZONE"
check_output "and back" "^$(dashes "$app_ip").web-app.$NS.$ZONE.\$" ask -x "$app_ip"
for host in "${WORKERS[@]}"; do eventually 10 who "$host" "$(service_ip web-app)" >/dev/null; done # kube-proxy has its own pace
check_output "a web page by a short name" '^web-app-' app wget -qO- http://web-app/cgi-bin/who
check_output "by namespace" '^web-app-' app wget -qO- "http://web-app.$NS/cgi-bin/who"
nest() { k -n my-nest-app exec deploy/my-nest-app -- node -e "$1"; }
check_output "glibc's resolver: the search path of another namespace" "\"$ip\"" nest "require('dns').lookup('web.$NS', {all: true}, (e, a) => console.log(JSON.stringify(e || a)))"
check_output "and c-ares': SRV" '"port":5432' nest "require('dns').resolveSrv('_sql._tcp.pets.$NS.$ZONE', (e, a) => console.log(JSON.stringify(e || a)))"
comes_to "a name that does not exist fails at once" 'ENOTFOUND [0-9]{1,3}$' nest "const t = Date.now(); require('dns').resolve4('none.$NS.$ZONE', e => console.log(e.code, Date.now() - t))"

comes_to "a mistyped name, through the whole search path" 'ENOTFOUND [0-9]{1,3}$' nest "const t = Date.now(); require('dns').lookup('my-nest-apq', e => console.log(e.code, Date.now() - t))"

# Another server in a pod forwards what it does not know to the cluster's: its domain is another one.
kn apply -f - >/dev/null <<YAML
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: e2e-dns}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: system:coredns}
subjects: [{kind: ServiceAccount, name: default, namespace: $NS}]
---
apiVersion: v1
kind: Pod
metadata: {name: forwarder}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - name: dns
    image: skiff.local/dns:1
    args: [--cluster-domain=other.test, "--upstream=${API_IP%1}7,$DNS_IP", --lameduck=0s, --pods=verified]
    readinessProbe: {httpGet: {path: /readyz, port: 9153}, periodSeconds: 1}
YAML
check "a second server is ready" kn wait pod/forwarder --for=condition=Ready --timeout=30s
forwarder=$(kn get pod forwarder -o jsonpath='{.status.podIP}')
other() { on worker-1 dig +short +tries=1 +timeout=8 "@$forwarder" "$@" "$ADDRESS_TYPE"; }
check_equal "it asks the next upstream server when the first is silent" "$ip" "$(other "web.$NS.$ZONE")"
check_equal "over TCP too" "$ip" "$(other +tcp "web.$NS.$ZONE")"
check_output "what does not exist there does not exist here" NXDOMAIN on worker-1 dig "@$forwarder" "none.$NS.$ZONE"
check_equal "a CNAME of its own leads to the other's address" "web.$NS.$ZONE. $ip" "$(other "alias.$NS.svc.other.test" | tr '\n' ' ' | sed 's/ $//')"
check_equal "verified pods: one that exists" "$pet0" "$(other "$(dashes "$pet0").$NS.pod.other.test")"
check_empty "and none that does not" other "10-244-0-250.$NS.pod.other.test"
check_output "it remembers" '^coredns_cache_hits_total [1-9]' on worker-1 curl -s "http://$(bracketed "$forwarder"):9153/metrics"

# Settings. The second server, whose role does not allow reading them, is the name server of a domain.
trap 'k -n kube-system delete configmap dns --ignore-not-found >/dev/null; k delete ns "$NS" --wait=false >/dev/null 2>&1' EXIT
k -n kube-system create configmap dns --from-literal=hosts='192.0.2.20 nas.home.arpa' --from-literal=forward="other.test $forwarder" \
    --from-literal=rewrite="*.apps.test *.$NS.$ZONE" >/dev/null
settings_events() { k -n kube-system events --for configmap/dns; }
set_hosts() { k -n kube-system patch configmap dns -p "{\"data\": {\"hosts\": \"$1\"}}" >/dev/null; }
check_equal "a fixed host" 192.0.2.20 "$(by_each '^192' ask nas.home.arpa)"
check_equal "and its reverse name" nas.home.arpa. "$(ask -x 192.0.2.20)"
check_equal "a server for a domain" "$ip" "$(address "web.$NS.svc.other.test")"
check_output "a rewritten name, from a pod" '^web-app-' app wget -qO- http://web-app.apps.test/cgi-bin/who
comes_to "an event confirms the settings" 'Normal +Applied' settings_events
set_hosts '192.0.2.21 nas.home.arpa'
check_equal "a change takes effect" 192.0.2.21 "$(by_each '21$' ask nas.home.arpa)"
set_hosts '192.0.2.22 nas.home.arpa\n192.0.2.300 printer'
comes_to "a bad entry is reported" 'Warning +InvalidSettings.*hosts, line 2: "192.0.2.300" is not an IP address; the previous' settings_events
for server in $SERVERS; do check_equal "and the last good settings stay" 192.0.2.21 "$(AT=$server ask nas.home.arpa)"; done

kn delete service web >/dev/null
gone() { header "web.$NS.$ZONE" | grep -q NXDOMAIN; }
check "a deleted Service's name is gone" eventually 5 gone
check_equal "and remembered by the forwarder for its TTL" "$ip" "$(other "web.$NS.$ZONE")"
k delete clusterrolebinding e2e-dns >/dev/null

# A server is deleted, and one is killed, while questions come in. The one that ends goes on answering until no node asks it any
# more; the one that is killed is missed until the nodes know.
ask_until() { # file: asks while it exists; prints the time of each question without an answer, in ms
    local asked
    while [ -e "$1" ]; do
        asked=${EPOCHREALTIME/[.,]/}
        on worker-1 dig +short +tries=1 +timeout="$PATIENCE" "@$DNS_IP" "kubernetes.default.$ZONE" "$ADDRESS_TYPE" | grep -qxF "$API_IP" ||
            echo $((asked / 1000))
        sleep 0.05
    done
}
both_ready() { [ "$(k -n kube-system get deployment coredns -o jsonpath='{.status.readyReplicas}{.status.unavailableReplicas}')" = 2 ]; }
asking=$(mktemp)
ask_until "$asking" >"$asking.lost" &
pod=$(running_pods kube-system k8s-app=kube-dns .metadata.name | head -n 1)
check "a server's pod is deleted" k -n kube-system delete pod "$pod" --wait=true
check "another one takes its place" eventually 30 both_ready
check_empty "no question was lost" cat "$asking.lost"
: >"$asking.lost"
restart_counts() { k -n kube-system get pods -l k8s-app=kube-dns -o jsonpath='{.items[*].status.containerStatuses[0].restartCount}'; }
counts_before=$(restart_counts) # earlier suites restart nodes
check "a server is killed" on worker-2 pkill -9 -x dns
restarted() { local counts && counts=$(restart_counts) && [ "$counts" != "$counts_before" ]; }
check "and comes back" eventually 30 restarted
check "ready" eventually 30 both_ready
rm "$asking"
wait
check "questions were lost for less than two seconds, on a quiet machine" awk -v most=$((2000 * PATIENCE)) \
    'NR == 1 {first = $1} {last = $1} END {exit !(NR == 0 || last - first < most)}' "$asking.lost"
rm -f "$asking.lost"
check "two copies again" k -n kube-system wait deployment/coredns --for=jsonpath='{.status.readyReplicas}'=2 --timeout=60s
comes_to "a new server uses the valid entries of bad settings" '^192\.0\.2\.22$' ask nas.home.arpa
k -n kube-system delete configmap dns >/dev/null
comes_to "deleted settings are forgotten" NXDOMAIN header nas.home.arpa

# The Corefile, changed as scripts do it: a zone file in a second key, which the Deployment then mounts. integration-corefile has more.
corefile() { k -n kube-system get configmap coredns -o json | jq .data.Corefile; }
default=$(corefile)
edited=${default/    prometheus/    file /etc/coredns/local.db local.test\\n    prometheus}
k -n kube-system patch configmap coredns -p "{\"data\": {\"Corefile\": $edited, \"local.db\": \"@ SOA a b 1 2 3 4 5\\n* A 192.0.2.30\"}}" >/dev/null
comes_to "an edit of the Corefile takes effect" '^192\.0\.2\.30$' ask app.local.test
check "skiff upgrade" on cp-1 "$PWD/build/bin/skiff" upgrade
check_equal "does not undo it" "$edited" "$(corefile)"
check "the volume gets the key" k -n kube-system patch deployment coredns -p '{"spec": {"template": {"spec": {"volumes": [{"name": "config-volume",
    "configMap": {"items": [{"key": "Corefile", "path": "Corefile"}, {"key": "local.db", "path": "local.db"}]}}]}}}}'
check "rollout restart" k -n kube-system rollout restart deployment/coredns
check "rollout status" k -n kube-system rollout status deployment/coredns --timeout=60s
check_equal "the new pods have the edit" 192.0.2.30 "$(ask app.local.test)"
check_lacks "no Corefile has caused a warning" Warning k -n kube-system events --for configmap/coredns
k -n kube-system patch configmap coredns -p "{\"data\": {\"Corefile\": $default}}" >/dev/null
comes_to "the default is back" NXDOMAIN header app.local.test
finish
