#!/usr/bin/env bash
# One machine with systemd installs the package and types the commands of docs/tasks/machines.md, and some mistakes.
# suite: tier=ci seconds=91 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
at=Edge
root=$MACHINES/Edge
export ETCDCTL_COMMAND_TIMEOUT=$((10 * PATIENCE))s

prepare_machines
new_machine Edge 192.0.2.10
check_output "systemd is its first process" '^systemd$' on Edge cat /proc/1/comm

echo "-- mistakes change nothing"
check_fails "status before init says what to do" 'not part of a cluster; run .skiff init' on Edge skiff status
check_fails "a user who is not root is told so" 'as root' on Edge setpriv --reuid 65534 skiff init
echo 'networking: {podSubent: 10.0.0.0/16}' >"$root/root/typo.yaml"
check_fails "a misspelled setting is named" 'networking.podSubent: there is no such setting' on Edge skiff init --config /root/typo.yaml
check_fails "so is an unknown add-on" 'no add-on "traefik"' on Edge skiff init --disable traefik
check_fails "and an address of another machine" '192.0.2.99 is not an address of this machine' on Edge skiff init --address 192.0.2.99
on Edge systemd-run --quiet --unit web busybox httpd -f -p 80
on Edge ip route add 10.244.8.0/24 dev eth0
eventually 10 on Edge curl -s 127.0.0.1 >/dev/null
check_fails "a port in use is named with its program and the way out" 'port 80, but busybox \(pid [0-9]+\).*--disable ingress' on Edge skiff init
check_output "an overlapping route in the same run" 'overlaps .* 10.244.8.0/24 on eth0.*--pod-network-cidr' echo "$LAST_OUTPUT"
on Edge systemctl stop web
on Edge ip route delete 10.244.8.0/24
without_memory_cgroup() {
    # shellcheck disable=SC2016
    on Edge unshare --mount sh -c 'mkdir -p /boot/firmware && mount -t tmpfs none /boot/firmware && touch /boot/firmware/cmdline.txt &&
        mount -t tmpfs none /sys/fs/cgroup && echo cpu io pids >/sys/fs/cgroup/cgroup.controllers && skiff init'
}
check_fails "a Raspberry Pi without the memory cgroup is told which file to edit" 'cgroup_enable=memory.*/boot/firmware/cmdline.txt' without_memory_cgroup
on Edge sh -c 'iptables -N DOCKER-USER && iptables -I FORWARD -j DOCKER-USER && iptables -P FORWARD DROP'
check_output "Docker's FORWARD policy draws a warning with the fix" 'iptables -I DOCKER-USER -s 10.244.0.0/16 -j ACCEPT' on Edge skiff init --dry-run
fix=$(grep -E '^ +iptables -I' <<<"$LAST_OUTPUT")
check_output "--dry-run shows the command lines" '--advertise-address=192.0.2.10' echo "$LAST_OUTPUT"
check "the fix can be pasted" on Edge sh -ec "$fix"
check_empty "nothing was installed so far" traces Edge

echo "-- init, with a registry behind a proxy, and another containerd on the machine"
registry=$MACHINES/registry
mkdir -p "$registry" "$root/etc/kubernetes"
perl -e 'print "puller:", crypt("open sesame", "\$2b\$05\$abcdefghijklmnopqrstue"), "\n"' >"$registry/htpasswd"
printf '%s\n' 'version: 0.1' "storage: {filesystem: {rootdirectory: $registry}}" 'http: {addr: "192.0.2.1:5000"}' \
    "auth: {htpasswd: {realm: test, path: $registry/htpasswd}}" >"$registry/config.yml"
docker-registry serve "$registry/config.yml" >"$registry/log" 2>&1 &
tests/tools/http-proxy 192.0.2.1 3128 mirror.example 192.0.2.1:5000 >"$registry/proxy.log" 2>&1 &
cat >"$root/etc/kubernetes/skiff.yaml" <<'YAML'
# The user's own comment.
registries:
  registry.example: {mirrors: ["http://mirror.example"]}
  mirror.example: {username: puller, password: "open sesame"}
httpProxy: {url: "http://192.0.2.1:3128"}
backup: {interval: 1s, keep: 2}
nodeRegistration: {kubeletExtraArgs: {provider-id: "test://edge", enable-system-log-query: "true"}}
YAML
on Edge systemctl start containerd
interrupt_init() { on Edge sh -c 'skiff init >/root/first 2>&1 & until grep -q "Start the control plane" /root/first; do sleep 0.05; done; kill -9 $!'; }
check "a first init is killed half-way" interrupt_init
check "the second one finishes" typed Edge "Start a cluster" || { on Edge journalctl -n 60; finish; exit; }
check_output "and prints how to join" '^  sudo skiff join 192.0.2.10:6443 --token [a-z0-9.]{23}::[0-9a-f]{64}$' echo "$LAST_OUTPUT"
check_output "the host name in upper case became a node's name" '^edge +Ready +control-plane' k get nodes
check_output "the settings file keeps its comments" "own comment" cat "$root/etc/kubernetes/skiff.yaml"
check "status finds nothing wrong" eventually 10 on Edge skiff status
check_output "the store has no capability but that for reserved disk blocks" '^CapEff:\s+0+[01]000000$' on Edge sh -c 'cat /proc/$(systemctl show -P MainPID skiff-etcd-lite)/status'
check_output "the components log to the journal" 'skiff-kubelet\[[0-9]+\]' on Edge journalctl -u skiff-kubelet
check_output "the Node has the kubelet's providerID" '^test://edge$' k get node edge -o 'jsonpath={.spec.providerID}'
journal() { k get --raw "/api/v1/nodes/edge/proxy/logs/?query=$1"; }
check_output "a query for the kubelet finds Skiff's" 'skiff-kubelet\[[0-9]+\]' journal kubelet
on Edge systemd-run --quiet --wait --unit talker sh -c 'echo said one; echo said two; echo said three; until journalctl -u talker | grep -q "said thre[e]$"; do sleep 0.1; done'
said() { journal "talker&$1" | sed -nE 's/.*: said (\w+)$/\1/p' | xargs; }
comes_to "a query of the node's logs reads a service's journal" '^one two three$' said boot=0
check_output "with a pattern" '^two$' said 'pattern=said%20tw.$'
check_output "or only the last lines" '^1$' grep -c . <(journal 'talker&tailLines=1')
check_output "or since a time" '^-- No entries --$' journal 'talker&sinceTime=2200-01-01T00:00:00Z'
check_output "or until one" '^-- No entries --$' journal 'talker&untilTime=2001-01-01T00:00:00Z'
check_lacks "systemd accepts the units" 'skiff-' on Edge sh -c 'systemd-analyze verify --man=no /etc/systemd/system/skiff-*.service 2>&1'

on Edge sh -c "ctr images import /root/busybox.tar && ctr images tag $BUSYBOX 192.0.2.1:5000/team/web:1" >/dev/null
check "the machine's own containerd works, and pushes an image" eventually 10 on Edge ctr images push --plain-http --user 'puller:open sesame' 192.0.2.1:5000/team/web:1
cat >"$root/etc/kubernetes/addons/web.yaml" <<'YAML'
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: registry.example/team/web:1
        command: [sh, -c, 'test -e /www/index.html || echo "first $HOSTNAME" >/www/index.html; exec httpd -f -p 8080 -h /www']
        resources: {requests: {cpu: 50m}}
        volumeMounts: [{name: data, mountPath: /www}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: web}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 8000, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec: {defaultBackend: {service: {name: web, port: {number: 8000}}}}
YAML
page() { curl -sfk --noproxy '*' --max-time 5 "$1"; }
check_output "a manifest in the directory runs, and its LoadBalancer answers at the node's address" '^first web-' eventually_output 40 first page 192.0.2.10:8000
written=$LAST_OUTPUT
check_output "its image came from the mirror through the proxy" 'GET http://mirror.example/v2/team/web/blobs/' cat "$registry/proxy.log"
comes_to "Ingress answers on port 80" "^$written\$" page http://192.0.2.10/
comes_to "and on port 443" "^$written\$" page https://192.0.2.10/
comes_to "a pod resolves a Service's name" "^$written\$" k exec deploy/web -- wget -qO- web:8000
comes_to "kubectl top works" '^edge +[0-9]+m' k top nodes
k create secret generic password --from-literal=value=plain-to-see >/dev/null
stored() {
    local pki=$root/etc/kubernetes/pki
    etcdctl --endpoints 192.0.2.10:2379 --cacert "$pki/etcd-ca.crt" --cert "$pki/apiserver-etcd-client.crt" --key "$pki/apiserver-etcd-client.key" \
        get --print-value-only "$1" | tr -cd '[:print:]\n'
}
check_output "Secrets are encrypted in the store" '^k8s:enc:secretbox:v1:key1:' stored /registry/secrets/default/password
k delete ingress web >/dev/null
echo 'kind: [' >"$root/etc/kubernetes/addons/broken.yaml"
check "a deleted object of a manifest comes back" eventually 20 k get ingress web
check "status names a broken manifest" eventually 10 fails_with 'PROBLEM +agent +/etc/kubernetes/addons/broken.yaml' on Edge skiff status
rm "$root/etc/kubernetes/addons/broken.yaml"
k create configmap exported --from-literal=a=old >/dev/null
{
    k get configmap exported --show-managed-fields -o json | sed 's/"old"/"new"/'
    echo '{"apiVersion": "v1", "kind": "PodTemplate", "metadata": {"name": "twice", "namespace": ""}, "template": {"spec": {"containers":
        [{"name": "a", "image": "a", "env": [{"name": "A", "value": "1"}, {"name": "A", "value": "2"}]}]}}}'
} | iconv -t UTF-16 >"$root/etc/kubernetes/addons/saved.json"
comes_to "a manifest may be kubectl's output, saved as UTF-16" '^new$' k get configmap exported -o 'jsonpath={.data.a}'
check "and have a second object, which repeats a variable" eventually 20 k get podtemplate twice
rm "$root/etc/kubernetes/addons/saved.json"

echo "-- day two"
laptop() { build/tools/kubectl --kubeconfig "$MACHINES/laptop" "$@"; }
on Edge skiff kubeconfig >"$MACHINES/laptop"
check_output "the kubeconfig works from another computer" '^edge +Ready' laptop get nodes
check_fails "the API's certificate lacks a new name" 'run .skiff certs add-name edge.example.com' on Edge skiff kubeconfig --server edge.example.com
check "until it is added" typed Edge "Add a name to the API's certificate"
check "without a restart" eventually 10 laptop --tls-server-name edge.example.com get nodes
on Edge skiff kubeconfig --user student --group class >"$MACHINES/laptop"
check_fails "another user has no rights yet" 'User "student" cannot list' laptop get nodes
pki=$root/etc/kubernetes/pki
shorten_certificate() {
    openssl x509 -x509toreq -in "$pki/scheduler.crt" -signkey "$pki/scheduler.key" -copy_extensions copy |
        openssl x509 -req -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -copy_extensions copy -days 1 -out "$pki/soon" && mv "$pki/soon" "$pki/scheduler.crt"
}
check "a certificate is replaced by one that expires tomorrow" shorten_certificate
on Edge systemctl restart skiff-agent
check "a certificate near its expiry renews itself" eventually 20 openssl x509 -in "$pki/scheduler.crt" -noout -checkend $((300 * 86400))
backups() { find "$root/var/lib/skiff/backups" -name 'scheduled-*.tar.gz' | sort; }
oldest=$(backups | head -n 1)
newest_is_not() { [ "$(backups | tail -n 1)" != "$1" ] && [ "$(backups | wc -l)" -le 2 ]; }
is_pruned() { # the agent writes a backup when it starts, and must not be restarted before it has finished
    local newest
    newest=$(backups | tail -n 1)
    sleep 1 # the interval
    on Edge systemctl restart skiff-agent && eventually 10 newest_is_not "$newest" && [ ! -e "$oldest" ] && [ "$(backups | wc -l)" = 2 ]
}
check "scheduled backups are written, and only the newest are kept" eventually 20 is_pruned
sed -i 's/interval: 1s/interval: 1h/' "$root/etc/kubernetes/skiff.yaml"

containers() { k get pods -A -o 'jsonpath={range .items[*]}{.status.containerStatuses[*].containerID} {end}'; }
main_pids() { on Edge systemctl show -P MainPID skiff-{etcd-lite,apiserver,kubelet,kube-proxy} | grep . | sort; }
before=$(containers) pids=$(main_pids)
check "a newer package is installed" install_package Edge "$(build_package 99.0 2>/dev/null)"
check_empty "every component is restarted" comm -12 <(echo "$pids") <(main_pids)
check "the cluster is whole again" eventually 30 on Edge skiff status
check_equal "and no container is restarted" "${before:-some containers}" "$(containers)"

echo own >"$pki/oidc-ca.crt"
check "a backup" typed Edge "Back up"
cp "$root/root/cluster.tar.gz" "$MACHINES/"
check "the power is cut" cut_power Edge
power_on Edge
check_output "after the boot the application answers with its volume's data" "^$written\$" eventually_output 60 first page http://192.0.2.10/

check_output "the flow add-on is off by default" 'the flow add-on is off' k flow node/edge
printf 'addons: {ingress: false, metrics: false, flow: true}\n' >>"$root/etc/kubernetes/skiff.yaml"
check_fails "status notices changed settings" 'settings of apiserver, .*kubelet.* changed; run .skiff upgrade' on Edge skiff status
check "upgrade applies them" on Edge skiff upgrade
check "the ingress controller is removed" eventually 30 not_found k -n ingress-nginx get deployment ingress-nginx-controller
check_fails "and the metrics API" 'Metrics API not available' k top nodes
check "the flow add-on is turned on" eventually 10 k create configmap recorded
comes_to "and kubectl finds its plugin" 'ConfigMap recorded created by' on Edge kubectl flow configmap/recorded --kubeconfig=/etc/kubernetes/admin.conf

echo "-- reset"
mkdir -p "$root/srv/precious" "$root/var/lib/kubelet/mounted"
echo keep >"$root/srv/precious/file"
on Edge mount --bind /srv/precious /var/lib/kubelet/mounted
# The results of a sandbox that has no task, as while its pod starts or ends, and one of another runtime.
results=$root/var/lib/cni/results
for result in "$results"/{skiff-*,cni-loopback-*}; do cp "$result" "${result%-*}0-${result##*-}"; done
echo '{"result":{"interfaces":[{"name":"lo","sandbox":"/var/run/netns/cni-1"}]}}' >"$results/cni-loopback-other-lo"
check_fails "reset asks first" 'add --yes' on Edge skiff reset
check_fails "and takes no for an answer" 'nothing was changed' on Edge sh -c 'echo n | script -qec "skiff reset" /dev/null'
check_output "it names a mount that it leaves alone" '^/var/lib/kubelet/mounted$' on Edge skiff reset --yes
check_output "whose files are untouched" '^keep$' cat "$root/srv/precious/file"
check_output "the volume's data is kept" "^$written\$" sh -c "cat $root/var/lib/skiff/volumes/*/index.html"
check "of the cached CNI results, only that of another runtime is left" sh -ec "rm '$results/cni-loopback-other-lo'; rmdir '$results' '${results%/*}'"
on Edge sh -c 'umount /var/lib/kubelet/mounted && rmdir /var/lib/kubelet/mounted /var/lib/kubelet; systemctl stop containerd'
check "the user's settings, manifest and certificate are kept, and no other file" on Edge sh -ec \
    'cd /etc/kubernetes; rm skiff.yaml addons/web.yaml pki/oidc-ca.crt; find . -type f; rmdir addons pki ../kubernetes'
check_empty "no rule, link, mount, process or unit is left" traces Edge
check_output "a dry run names the volumes" '/var/lib/skiff/volumes' on Edge skiff reset --yes --delete-volumes --dry-run
check_output "and leaves their data" "^$written\$" sh -c "cat $root/var/lib/skiff/volumes/*/index.html"
check "volumes are deleted on request" on Edge skiff reset --yes --delete-volumes
check "the package is purged" on Edge dpkg --purge skiff
check "which keeps the backups" on Edge sh -ec 'cd /var/lib; rm skiff/backups/*.tar.gz; rmdir skiff/backups skiff'
check_empty "and leaves no other file" find "$root"/{etc,usr,var/lib} -path '*skiff*' -not -path "$root/var/lib/dpkg/*" -path "$root/*skiff*"
cut_power Edge

echo "-- restore onto a new machine that has no network"
new_machine spare
head -c 2000 "$MACHINES/cluster.tar.gz" >"$MACHINES/spare/root/cluster.tar.gz"
check_fails "half a backup is refused" 'is damaged' typed spare "Restore"
check_empty "and changes nothing" traces spare
cp "$MACHINES/cluster.tar.gz" "$MACHINES/spare/root/"
other_ca=$MACHINES/spare/etc/kubernetes/pki/ca.crt
tar -xOf "$MACHINES/cluster.tar.gz" kubernetes/pki/front-proxy-ca.crt | install -D /dev/stdin "$other_ca"
check_fails "a backup is not restored over the CA of another cluster" 'another cluster.*move /etc/kubernetes/pki' typed spare "Restore"
check "which is the only file there" sh -ec "rm '$other_ca'; rmdir '${other_ca%/*}'"
check "one command restores the whole one" typed spare "Restore"
check_output "with its Secrets" "^$(printf plain-to-see | base64)\$" on spare skiff kubectl get secret password -o 'jsonpath={.data.value}'
check "its manifests and the user's own files" ls "$MACHINES"/spare/etc/kubernetes/{addons/web.yaml,pki/oidc-ca.crt}
check_fails "but with keys of its own" 'differ' cmp "$MACHINES/spare/etc/kubernetes/pki/apiserver.key" <(tar -xOf "$MACHINES/cluster.tar.gz" kubernetes/pki/apiserver.key)
check "DNS runs again" eventually 40 on spare sh -c 'busybox timeout 2 busybox nslookup kubernetes.default.svc.cluster.local 10.96.0.10 | grep 10.96.0.1$'
rm "$MACHINES"/spare/etc/kubernetes/{addons/web.yaml,pki/oidc-ca.crt}
check "reset" on spare skiff reset --yes --delete-volumes
check_empty "removes the address that the machine was given" traces spare
cut_power spare

echo "-- an external etcd"
etcd --data-dir "$MACHINES/etcd" --listen-client-urls http://192.0.2.1:2379 --advertise-client-urls http://192.0.2.1:2379 >"$MACHINES/etcd.log" 2>&1 &
new_machine small 192.0.2.11
echo 'etcd: {external: {endpoints: ["http://192.0.2.1:2379"]}}' >"$MACHINES/small/root/etcd.yaml"
check "init uses it, here without add-ons" on small skiff init --config /root/etcd.yaml --disable dns,ingress,storage,loadBalancer
check_output "the node is stored there" '^/registry/minions/small$' etcdctl --endpoints 192.0.2.1:2379 get --prefix --keys-only /registry/minions
check_empty "no add-on is installed" on small skiff kubectl get deployments,storageclasses -A -o name
check "its backup works" on small skiff backup
check "and so does status" eventually 10 on small skiff status
finish
