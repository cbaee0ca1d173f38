#!/usr/bin/env bash
# Following the advice of `skiff status` about lost effects and containerd's databases, and what becomes of mistaken and hardening settings.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
start_machines one=192.0.2.10
root=$MACHINES/one
containerd=$root/var/lib/skiff/containerd
change() { change_settings one "$1" && on one skiff upgrade --skip-backup --timeout $((10 * PATIENCE))s; }
kubelet() { echo "nodeRegistration: {kubeletExtraArgs: {$1}}"; }
python3 tests/integration/network/machine-network/name_server.py 192.0.2.1 203.0.113.1 &
echo 'nameserver 192.0.2.1' | tee "$root/etc/pods.conf" >"$root/etc/resolv.conf"
must "init" on one skiff init
recovers "status finds nothing wrong" on one skiff status

echo "-- containerd's databases"
must "an image is imported" on one skiff image /root/busybox.tar
must "a pod writes to a volume" start_pod writer one Always 0
pod_has_started() { expect "the starts" "$1" "$(diary one writer | grep -o started | wc -l)"; }
damage() { on one systemctl stop skiff-containerd && "$@" && on one systemctl start --no-block skiff-containerd; }
damage dd if=/dev/zero of="$(echo "$containerd"/io.containerd.snapshotter.*/metadata.db)" bs=8192 count=1 conv=notrunc status=none
cured one runtime-database-damaged follow one 'skiff recover'
recovers "the pod is back" pod_has_started 2

damage truncate --size 0 "$containerd"/io.containerd.snapshotter.*/metadata.db
cured one pod-start-failed follow one 'skiff recover'
recovers "the pod is back" pod_has_started 3

must "it is deleted" k delete pod writer
damage truncate --size 20000 "$containerd"/io.containerd.metadata.*/meta.db
layer=$(tar -tvf build/images/busybox.tar | sort -nk 3 | tail -n 1 | grep -o 'blobs/.*')
echo damaged >>"$containerd/io.containerd.content.v1.content/$layer"
names_lost_image() { follow one 'skiff recover' | grep "$BUSYBOX is lost or damaged"; }
cured one runtime-database-damaged names_lost_image

echo "-- lost effects"
signal one STOP controller-manager
cured one controllers-inactive follow one journalctl systemctl
signal one STOP scheduler
probes() { k -n kube-system get deployments,pods -l skiff.dev/probe -o name; }
on one systemd-run --quiet --unit killed skiff status
recovers "a status waits for the scheduler" output_matches scheduler probes
on one systemctl kill --signal=KILL killed
cured one scheduler-inactive follow one journalctl systemctl
check_empty "what the killed status left has been deleted" probes

block one postrouting 'ip saddr 10.244.0.0/16 ip daddr 192.0.2.1'
on one systemctl restart skiff-kubelet
cured one outside-names-unresolved both advised 'port 53' -- allow one 'udp dport 53'
unblock one

k -n ingress-nginx patch service ingress-nginx-controller -p '{"spec": {"type": "NodePort"}}' >/dev/null
cured one ingress-unreachable follow one 'skiff upgrade'
k -n kube-system delete rolebinding skiff:read-settings >/dev/null
cured one join-impossible follow one 'skiff upgrade'

must "the kubelet gets a resolv-conf" change "$(kubelet 'resolv-conf: /etc/pods.conf')"
rm "$root/etc/pods.conf"
cured one service-outdated,setting-harmful both change_settings one '' -- follow one 'skiff upgrade'

must "a change is not tried" change "$(kubelet 'address: 127.0.0.1')"$'\nupgrade: {rollback: false}'
cured one logs-unreadable both change_settings one '' -- follow one 'skiff upgrade'

echo "-- changes that are rolled back"
while IFS='|' read -r reason settings; do
    check_fails "$settings" "$reason" change "$settings" </dev/null
    check "  is rolled back" has_line 'The change was rolled back' "$LAST_OUTPUT"
    must "  and given up" on one skiff rollback --yes </dev/null
    recovers "  after which status finds nothing wrong" on one skiff status </dev/null
done <<EOT
controllers do not act|controllerManager: {extraArgs: {controllers: "bootstrapsigner,tokencleaner"}}
scheduler does not act|scheduler: {extraArgs: {leader-elect-resource-namespace: missing}}
logs of this node's pods|apiServer: {extraArgs: {kubelet-certificate-authority: /etc/kubernetes/pki/etcd-ca.crt}}
cannot reach the cluster's DNS|$(kubelet 'cluster-dns: 10.96.0.53')
refuses the tokens of running pods|apiServer: {extraArgs: {service-account-issuer: "https://issuer.example"}}
pods cannot verify the API|controllerManager: {extraArgs: {root-ca-file: /etc/kubernetes/pki/etcd-ca.crt}}
no load balancer address|networking: {loadBalancerSubnet: "fd00:1::/120"}
EOT

echo "-- changes that stay"
while read -r settings; do
    check "$settings" change "$settings" </dev/null
    recovers "  and status finds nothing wrong" on one skiff status </dev/null
done <<EOT
addons: {loadBalancer: false}
$(kubelet 'enable-debugging-handlers: false, resolv-conf: "", read-only-port: 0, seccomp-default: true, pod-max-pids: 1024')
controllerManager: {extraArgs: {controllers: "*,-deployment", use-service-account-credentials: true}}
apiServer: {extraArgs: {enable-admission-plugins: "AlwaysPullImages,DenyServiceExternalIPs", enable-bootstrap-token-auth: false}}
EOT
check_output "an endpoint that does not answer causes a warning" 'warning: machines will join at' \
    change 'controlPlaneEndpoint: 192.0.2.1:7443'
issuers='apiServer: {extraArgs: {service-account-issuer: "https://issuer.example,https://kubernetes.default.svc.cluster.local"}}'
must "a new issuer comes before the earlier one" change "$issuers"
must "the only node is cordoned" k cordon one
check "a change that replaces the add-ons' pods stays" change "$issuers"$'\naddons: {flow: true}'
must "the node is uncordoned" k uncordon one
recovers "status finds nothing wrong" on one skiff status
finish
