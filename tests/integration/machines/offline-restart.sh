#!/usr/bin/env bash
# A worker with nodeRegistration.offlineRestart boots after a power cut while all its packets are dropped, and after a shutdown without a network.
# suite: tier=full seconds=149 needs=machines covers=kubelet,kube-proxy,addons/dns,addons/ingress-controller
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
TIMEOUT=--timeout=$((24 * PATIENCE))s
SAVED=/var/lib/kubelet/skiff-offline
ctr() { on site ctr --address /run/skiff/containerd/containerd.sock --namespace k8s.io "$@"; }
running() { # prints the container of a pod
    ctr tasks list | awk '$3 == "RUNNING" {print $1}' |
        grep -Fxf <(ctr containers list -q "labels.\"io.kubernetes.pod.name\"==$1,labels.\"io.cri-containerd.kind\"==container")
}
is_stopped() { running client && ! running "$1"; }
inside() { ctr tasks exec --exec-id "test$RANDOM" "$(running "$1")" timeout 4 "${@:2}"; }
in_time() { check_output "$1" "$2" eventually_output 60 "${@:2}"; }
cut_off() { nft 'add table ip cut; add chain ip cut uplink {type filter hook forward priority 0;}; add rule ip cut uplink iifname lan198 drop'; }
files_with() { on site find $SAVED -type f -exec grep -q "$(printf %s "$1" | base64)" {} \; -print; }
visit() { # URL, curl's options
    curl -sS --noproxy '*' --max-time 3 --cacert "$MACHINES/shop.crt" --connect-to ::198.51.100.20: "$@"
}
create_certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1.test" -keyout "$MACHINES/$1.key" -out "$MACHINES/$1.crt" &&
        k create -f - <<<"{apiVersion: v1, kind: Secret, metadata: {name: $1}, type: kubernetes.io/tls,
            data: {tls.crt: $(base64 -w0 "$MACHINES/$1.crt"), tls.key: $(base64 -w0 "$MACHINES/$1.key")}}"
}
files_with_key() { # machine, Secret; only on its disk
    on "$1" find /var/lib/kubelet -xdev -ignore_readdir_race -type f -exec grep -sqF "$(base64 -w0 "$MACHINES/$2.key")" {} \; -print
}
routes_are_saved() {
    on site grep -q 'ingress-nginx-offline.*containerID' $SAVED/pods.json && on site grep -q ingress-nginx-offline $SAVED/responses.json &&
        on site grep -q 'ingress-nginx-offline.*podIP' $SAVED/kube-proxy/pods.json &&
        on site sh -c 'cd /var/lib/kubelet/pods && cat */volumes/*/saved/used-*.json */volumes/*/saved/httproutes.json' | grep -c '^"default/' | grep -qx 4
}
all_is_saved() {
    on site grep -q 'dns-offline.*containerID' $SAVED/pods.json && on site grep -q dns-offline $SAVED/responses.json &&
        on site grep -q 'dns-offline.*podIP' $SAVED/kube-proxy/pods.json &&
        on site sh -c "cat $SAVED/kube-proxy/endpointslices.json /var/lib/kubelet/pods/*/volumes/*/saved/endpointslices.json" |
        grep -c 'dns-offline.*"ready":true' | grep -qx 3 && routes_are_saved
}
set_up() {
    on one skiff init "$TIMEOUT" && on site sh -c "$(on one skiff token create) $TIMEOUT" && import_busybox one && import_busybox site &&
        k apply -f - <tests/e2e/gateway/definitions.yaml && create_certificate shop && create_certificate unused &&
        k apply -f - <tests/integration/machines/offline-restart/objects.yaml && k wait pods --all --for=condition=Ready "$TIMEOUT" &&
        k apply -f - <tests/integration/machines/offline-restart/routes.yaml
}
show_logs_and_finish() {
    [ "$FAILED" = 0 ] || on site sh -c 'journalctl -b -n 60 -u skiff-kubelet -u skiff-kube-proxy -u skiff-agent; tail /run/skiff/local-pods/* /var/log/pods/*offline*/*/*'
    finish
}
prepare_machines
new_machine one 192.0.2.10
new_machine site 198.51.100.20
set_up >"$MACHINES.log" 2>&1 || { fail "the cluster runs the pods" "$(tail -n 20 "$MACHINES.log")"; show_logs_and_finish; exit; }

echo "-- saving"
check "by default nothing is saved" on site test ! -e $SAVED
comes_to "the node serves an Ingress with TLS" '^(site|one)' visit https://shop.test/
check_empty "without its key on the disk" files_with_key site shop
check "the manual's commands turn it on" typed site "Restart pods without the API"
on one systemctl restart skiff-agent # instead of waiting a minute
check "the node gets a DNS server and an ingress controller, and saves its state" eventually 60 all_is_saved || { show_logs_and_finish; exit; }
comes_to "with the Secret that a running container has read earlier" responses.json files_with from-env
check_empty "but not that of a pod which is left out" files_with never-saved
check_output "the Ingress's key is saved" used-certificates.json files_with_key site shop
check_empty "but none that no Ingress names" files_with_key site unused
check_empty "and none on other nodes" files_with_key one shop
check_lacks "the ingress controller saves no other Secret" from-env on site sh -c 'cat /var/lib/kubelet/pods/*/volumes/*/saved/*.json'
check_empty "only root can read it" on site find $SAVED -perm /077

echo "-- a power cut while cut off"
cut_off
cut_power site
echo '{"half' >"$MACHINES/site$SAVED/responses.json.Ab12Cd"
sed -i '/^"default.stranger"/s/IfNotPresent/Always/' "$MACHINES/site$SAVED/pods.json" # there is no registry to start such a pod from
k delete pod stranger --force >/dev/null 2>&1
power_on site
in_time "a Service answers by name, with its Secrets, ConfigMap and volume" '^site from-env from-file from-map start start$' \
    inside client wget -qO- web || { show_logs_and_finish; exit; }
check_equal "its pod on the unreachable node gets no traffic" 8 "$(inside client sh -c 'for i in 1 2 3 4 5 6 7 8; do wget -qO- web; done' | grep -c ^site)"
comes_to "the site's network reaches its node port" '^site ' curl -s --noproxy '*' --max-time 3 198.51.100.20:30080
in_time "and its Ingress, with TLS" '^site ' visit https://shop.test/
in_time "an Ingress has its password and headers" '^[Xx]-[Ss]ite: saved' visit http://staff.test/ --include --fail --user jane:letmein
check_output "and still asks for the password" '^HTTP/1.1 401' visit http://staff.test/ --include
in_time "a Gateway has its own port" '^site ' visit http://gate.test:8000/
in_time "a headless name has the pod's new address" '^site ' inside client wget -qO- web.members:8080
check "the ServiceAccount's token is there" inside client test -s /var/run/secrets/kubernetes.io/serviceaccount/token
in_time "a pod that was deleted meanwhile runs, without pulling its image" '^Name:' inside stranger nslookup -type=a web.default.svc.cluster.local.
check_output "NetworkPolicies apply" blocked inside stranger sh -c 'nc -w 1 web 80 -e true || echo blocked'
check "a pod that runs to completion is left out" is_stopped once
check "and so is an excluded one" is_stopped excluded
check "the half-written file is gone" on site test ! -e $SAVED/responses.json.Ab12Cd

echo "-- the API returns"
container=$(running web)
nft delete table ip cut
check "the excluded pod starts" eventually 60 running excluded
comes_to "and has kept its emptyDir" '^start start$' inside excluded xargs -a /scratch/starts
check "the deleted pod stops" eventually 30 is_stopped stranger
check "and its Secret leaves the disk" eventually 30 prints_nothing files_with of-stranger
in_time "the Service has all its pods again" '^one$' inside client wget -qO- web
in_time "and so has the Ingress" '^one$' visit https://shop.test/
k delete ingress staff >/dev/null
check "a deleted Ingress's password leaves the disk" eventually 30 lacks default/users on site sh -c 'cat /var/lib/kubelet/pods/*/volumes/*/saved/used-secrets.json'
check_equal "the others have kept running" "$container" "$(running web)"

echo "-- a shutdown, and a boot without any network"
on site systemctl poweroff
eventually 60 is_off site
ADDRESS[site]=
power_on site
in_time "the Service answers again" '^site .* start start start$' inside client wget -qO- web
cut_off
ip link add to-site master lan198 up type veth peer name eth0 netns site
printf '%s\n' 'address add 198.51.100.20/24 dev eth0' 'link set eth0 up' 'route add default via 198.51.100.1' | ip -n site -batch -
in_time "and so does the Ingress, once the site's network is up" '^site ' visit https://shop.test/
nft delete table ip cut
check "the node reconnects" eventually 60 running excluded

echo "-- turning it off"
check "the setting is changed" on site sh -c "sed -i 's/offlineRestart: true/offlineRestart: false/' /etc/kubernetes/skiff.yaml && skiff upgrade $TIMEOUT"
check "the saved Secrets are deleted" on site test ! -e $SAVED
eventually 20 prints_nothing k get nodes -l skiff.dev/offline-restart -o name
on one systemctl restart skiff-agent
check "and so is the DNS server" eventually 60 not_found k -n kube-system get daemonset dns-offline
check "and the ingress controller" eventually 60 not_found k -n ingress-nginx get daemonset ingress-nginx-offline
check "with its keys" eventually 60 prints_nothing files_with_key site shop
show_logs_and_finish
