#!/usr/bin/env bash
# A node joins a control plane: systemd notifications, TLS bootstrapping, the approval and rotation of certificates,
# failover between API servers and pinned images. All components are real, and so is containerd.
# suite: tier=ci seconds=60 needs=host covers=kubelet,controller-manager,apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[ -n "${NODE_JOIN_APART:-}" ] || NODE_JOIN_APART=1 exec tests/tools/apart bash tests/integration/access/node-join.sh
. tests/tools/control-plane.sh
. tests/tools/proxies.sh

CP_DIR=$(mktemp -d) CP_PORT=25000 CP_STORE=lite
dir=$CP_DIR pki=$CP_DIR/pki certs=$CP_DIR/kubelet/pki
API=https://192.0.2.1:6443
CSRS=/apis/certificates.k8s.io/v1/certificatesigningrequests
CURL=(curl -sS --noproxy '*' --max-time 30 --cacert "$pki/ca.crt" --cert "$pki/admin.crt" --key "$pki/admin.key")
TOKEN=abcdef.0123456789abcdef
clean_up() {
    [ "$FAILED" -eq 0 ] || tail -n 40 "$dir"/{kubelet,controllers,proxy}.log >&2
    control_plane_stop
    rm -rf "$dir"
}
trap clean_up EXIT
for place in /run /var/lib /var/log; do mount -t tmpfs node-join $place || exit 1; done
# There is no default route, and Docker's bridge comes first.
ip link add docker0 type veth peer name docker1 && ip link add eth0 type veth peer name eth1 || exit 1
for link in docker0 docker1 eth0 eth1; do ip link set $link up; done
ip address add 172.17.0.1/16 dev docker0
for host in 10 11 1 2; do ip address add 192.0.2.$host/24 dev eth0; done

control_plane_pki "$pki"
: >"$pki/index"
cat >"$pki/ca.conf" <<EOF
[ca]
default_ca = own
[own]
database = $pki/index
new_certs_dir = $pki
certificate = $pki/ca.crt
private_key = $pki/ca.key
default_md = sha256
rand_serial = yes
unique_subject = no
copy_extensions = copy
policy = anything
[anything]
O = optional
CN = supplied
EOF
issue() { # name, subject, valid from, valid until (both for date -d), then options of openssl req; writes NAME.{crt,key,kubeconfig}
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout "$pki/$1.key" -subj "$2" "${@:5}" 2>/dev/null |
        openssl ca -batch -notext -config "$pki/ca.conf" -in /dev/stdin -out "$pki/$1.crt" \
            -startdate "$(date -ud "$3" +%y%m%d%H%M%SZ)" -enddate "$(date -ud "$4" +%y%m%d%H%M%SZ)" 2>/dev/null
    sed "s/nobody\\./$1./g" "$pki/nobody.kubeconfig" >"$pki/$1.kubeconfig"
}
issue server /CN=server '-1 hour' '1 day' -addext 'subjectAltName=IP:127.0.0.1,IP:192.0.2.1,IP:192.0.2.2,IP:192.0.2.100,DNS:api.example.test'
issue controllers /CN=system:kube-controller-manager '-1 hour' '1 day'
issue proxy /CN=system:kube-proxy '-1 hour' '1 day'
sed "s/user: {client-certificate.*/user: {token: $TOKEN}}]/" "$pki/nobody.kubeconfig" >"$dir/bootstrap.conf"

echo "systemd notifications"
# Writes what each component sends to its socket NAME.notify to NAME.notified.
python3 -c '
import select, socket, sys
files = {}
for name in sys.argv[2:]:
    s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    s.bind(f"{sys.argv[1]}/{name}.notify")
    files[s] = open(f"{sys.argv[1]}/{name}.notified", "ab", 0)
while True:
    for s in select.select(list(files), [], [])[0]:
        files[s].write(s.recv(4096).replace(b"\n", b" ") + b"\n")
' "$dir" store apiserver scheduler controllers proxy kubelet &
CP_PIDS+=($!)
eventually 10 test -e "$dir/kubelet.notified"
as_unit() { NOTIFY_SOCKET=$dir/$1.notify WATCHDOG_USEC=4000000 "${@:2}"; }
spawn() { # name, command; its process ID is in $!
    "${@:2}" >>"$dir/$1.log" 2>&1 &
    CP_PIDS+=($!)
}
start_apiserver() {
    CP_APISERVER_FLAGS=("--bind-address=192.0.2.$1" "--advertise-address=192.0.2.$1" --secure-port=6443 --enable-bootstrap-token-auth)
    control_plane_apiserver "$1"
}
start_controllers() {
    as_unit controllers spawn controllers build/bin/controller-manager --kubeconfig="$pki/controllers.kubeconfig" --leader-elect=false --secure-port=0 \
        --controllers=csrsigning,csrapproving,bootstrapsigner,node-certificate-approver-controller \
        --cluster-signing-cert-file="$pki/ca.crt" --cluster-signing-key-file="$pki/ca.key" "$@"
    controllers=$!
}
cat >"$dir/containerd.toml" <<EOF
version = 2
root = "/var/lib/containerd"
plugins."io.containerd.internal.v1.opt".path = "/var/lib/opt"
plugins."io.containerd.grpc.v1.cri".containerd.snapshotter = "native"
plugins."io.containerd.grpc.v1.cri".cni.conf_dir = "/var/lib/net.d"
EOF
cat >"$dir/kubelet.yaml" <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
rotateCertificates: true
serverTLSBootstrap: true
nodeLeaseDurationSeconds: 4
tlsMinVersion: VersionTLS12
tlsCipherSuites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]
EOF
start_kubelet() {
    as_unit kubelet spawn kubelet build/bin/kubelet --config="$dir/kubelet.yaml" --hostname-override=Worker --root-dir="$dir/kubelet" --cni-conf-dir= \
        --kubeconfig="$dir/kubelet.conf" --bootstrap-kubeconfig="$dir/bootstrap.conf" --api-servers-file="$dir/api-servers" \
        --client-ca-file="$pki/ca.crt" --eviction-hard= "$@"
    kubelet=$!
}
stop() { kill "$1" && wait "$1"; }
notified() { cat "$dir/$1.notified"; }

spawn containerd containerd --config "$dir/containerd.toml"
as_unit store control_plane_member 0
as_unit apiserver start_apiserver 1
as_unit scheduler spawn scheduler build/bin/scheduler --kubeconfig="$pki/scheduler.kubeconfig" --secure-port=0
scheduler=$!
as_unit proxy spawn proxy build/bin/kube-proxy --kubeconfig="$pki/proxy.kubeconfig" --hostname-override=worker --api-servers-file="$dir/api-servers"
start_controllers
start_kubelet
for name in store apiserver scheduler controllers proxy kubelet; do
    comes_to "$name is ready without a quorum" '^READY=1' notified $name
    comes_to "$name pings the watchdog" '^WATCHDOG=1$' notified $name
done
check_output "the apiserver says what it waits for" 'STATUS=Waiting for the store$' notified apiserver
comes_to "the kubelet starts without a certificate" 'STATUS=Running$' notified kubelet
stop $scheduler
comes_to "a component reports that it is stopping" '^STOPPING=1$' notified scheduler
check "the kubeconfig is not written before the bootstrap" test ! -e "$dir/kubelet.conf"

echo "TLS bootstrapping"
control_plane_member 1
start_apiserver 2
eventually 20 "${CURL[@]}" -f "$API/readyz" || exit 1
bind() { # group, role
    api_apply "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/test-${2##*:}" "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding,
        metadata: {name: 'test-${2##*:}'}, subjects: [{kind: Group, name: '$1'}], roleRef: {kind: ClusterRole, name: '$2'}}"
}
bind system:bootstrappers system:node-bootstrapper
bind system:bootstrappers system:certificates.k8s.io:certificatesigningrequests:nodeclient
bind system:nodes system:certificates.k8s.io:certificatesigningrequests:selfnodeclient
api_apply /api/v1/namespaces/kube-system/secrets/bootstrap-token-abcdef "{apiVersion: v1, kind: Secret, type: bootstrap.kubernetes.io/token,
    metadata: {name: bootstrap-token-abcdef},
    stringData: {token-id: abcdef, token-secret: '${TOKEN#*.}', usage-bootstrap-authentication: 'true', usage-bootstrap-signing: 'true'}}"
api_apply /api/v1/namespaces/kube-public/configmaps/cluster-info "{apiVersion: v1, kind: ConfigMap, metadata: {name: cluster-info}, data: {kubeconfig: text}}"
base64url() { basenc --base64url -w0 | tr -d =; }
header=$(printf '{"alg":"HS256","kid":"abcdef"}' | base64url)
signature=$(printf '%s.%s' "$header" "$(printf text | base64url)" | openssl dgst -sha256 -hmac "${TOKEN#*.}" -binary | base64url)
comes_to "cluster-info is signed with the token" "^$header\\.\\.$signature\$" \
    api_get /api/v1/namespaces/kube-public/configmaps/cluster-info '.data["jws-kubeconfig-abcdef"]'
comes_to "the node registers in lower case, with the address of a real interface" '^192.0.2.10 worker$' \
    api_get /api/v1/nodes/worker '[.status.addresses[].address] | join(" ")'
comes_to "the kubeconfig names the current certificate" "client-key: .?$certs/kubelet-client-current.pem" cat "$dir/kubelet.conf"
check_output "kubectl is the node with that kubeconfig" '^system:node:worker$' \
    env NO_PROXY='*' no_proxy='*' "$(tests/tools/kubectl)" --kubeconfig="$dir/kubelet.conf" auth whoami -o 'jsonpath={.status.userInfo.username}'
check_output "only root can read the key" '^600$' stat -Lc %a "$certs/kubelet-client-current.pem"
kubelet_health() { "${CURL[@]}" "https://$1:10250/healthz"; }
comes_to "the kubelet serves with a certificate from the cluster's CA" '^ok$' kubelet_health 192.0.2.10
kubelet_tls12() { "${CURL[@]}" --tls-max 1.2 --ciphers "ECDHE-ECDSA-$1:ECDHE-RSA-$1" "https://$2:10250/healthz"; }
check_output "with a suite of tlsCipherSuites" '^ok$' kubelet_tls12 AES256-GCM-SHA384 192.0.2.10
check_fails "and with no other" '^curl: \(35\)' kubelet_tls12 AES128-GCM-SHA256 192.0.2.10
check_output "its /flagz includes the configuration file" '^tls-min-version=VersionTLS12$' "${CURL[@]}" https://192.0.2.10:10250/flagz
check_fails "there is no read-only port by default" '^curl: \(7\)' "${CURL[@]}" http://192.0.2.10:10255/healthz

requests_by() { api_get $CSRS "[.items[].spec | select(.username == \"$1\" and (.signerName | endswith(\"$2\")))] | length"; }
renew_time() { api_get /apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/worker .spec.renewTime; }
renewed_since() { [[ $(renew_time) > $1 ]]; }
renews_lease() { eventually 20 renewed_since "$(date -u +%FT%T.%6NZ)"; }

echo "pinned images"
ctr() { command ctr --address /run/containerd/containerd.sock --namespace k8s.io "$@"; }
for name in labelled listed unused; do
    mkdir "$dir/$name"
    echo $name >"$dir/$name/file"
    tar -C "$dir/$name" -cf "$dir/$name/layer.tar" file
    read -r sum _ < <(sha256sum "$dir/$name/layer.tar")
    echo "{\"os\":\"linux\",\"architecture\":\"$(dpkg --print-architecture)\",\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[\"sha256:$sum\"]}}" >"$dir/$name/config.json"
    echo "[{\"Config\":\"config.json\",\"RepoTags\":[\"$name:latest\"],\"Layers\":[\"layer.tar\"]}]" >"$dir/$name/manifest.json"
    tar -C "$dir/$name" -c manifest.json config.json layer.tar | ctr images import --snapshotter native - >/dev/null
done
ctr images label docker.io/library/labelled:latest io.cri-containerd.pinned=pinned >/dev/null
images() { ctr images list -q | sed -n 's|^docker.io/library/\(.*\):latest$|\1|p' | xargs; }
stop $kubelet
start_kubelet --node-ip=192.0.2.11 --pinned-images=other,listed --image-gc-period=100ms --image-gc-high-threshold=0 --image-gc-low-threshold=0 \
    --minimum-image-ttl-duration=0s --tls-min-version=VersionTLS13
comes_to "garbage collection removes only the image that is not pinned" '^labelled listed$' images
comes_to "a new address gets a new serving certificate" '^ok$' kubelet_health 192.0.2.11
check_fails "--tls-min-version overrides tlsMinVersion" '^curl: \(35\)' kubelet_tls12 AES256-GCM-SHA384 192.0.2.11
check_output "the pinned images are still there" '^labelled listed$' images
check_output "a restart needs no new client certificate" '^1$' requests_by system:bootstrap:abcdef client-kubelet

echo "an external cloud provider"
NODE=/api/v1/nodes/worker
cloud_marks() { api_get $NODE '[(.spec.taints[]? | select(.key | test("cloud")) | "\(.key)=\(.value):\(.effect)"),
    .metadata.annotations["alpha.kubernetes.io/provided-node-ip"] // empty, .status.addresses[]?.address] | join(" ")'; }
register_anew() { stop $kubelet; "${CURL[@]}" -o /dev/null -X DELETE "$API$NODE"; start_kubelet "$@"; }
UNINITIALIZED=node.cloudprovider.kubernetes.io/uninitialized=true:NoSchedule
check_fails "a built-in one is refused" 'cloud provider .*aws.* was specified' build/bin/kubelet --kubeconfig=none --cloud-provider=aws --validate-only
register_anew --cloud-provider=external
comes_to "the Node is tainted, and has only its host name" "^$UNINITIALIZED worker\$" cloud_marks
register_anew --cloud-provider=external --node-ip=192.0.2.11 --node-status-update-frequency=100ms --node-status-report-frequency=100ms
comes_to "--node-ip is its address and an annotation" "^$UNINITIALIZED 192.0.2.11 192.0.2.11 worker\$" cloud_marks
cloud_patch() { "${CURL[@]}" -f -X PATCH -H 'Content-Type: application/merge-patch+json' "$API$NODE$1" -d "$2"; }
check "the cloud controller initializes it" cloud_patch '' '{"spec": {"taints": null, "providerID": "cloud://worker"}}'
check "and sets its addresses" cloud_patch /status '{"status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.10"}], "nodeInfo": {"osImage": ""}}}'
comes_to "the kubelet reports again" '^cloud://worker .' api_get $NODE '"\(.spec.providerID) \(.status.nodeInfo.osImage)"'
check_output "and leaves them alone" '^192.0.2.11 192.0.2.10$' cloud_marks
stop $kubelet
read_only() { curl -sS --noproxy '*' --max-time 30 "${@:2}" "http://192.0.2.11:10255$1"; }
start_kubelet --cloud-provider= --node-ip=192.0.2.11 --read-only-port=10255 --enable-debugging-handlers=false
comes_to "without the provider, they are the kubelet's again" '^192.0.2.11 worker$' cloud_marks

echo "the read-only port"
check_output "serves pods without credentials" '"kind":"PodList"' read_only /pods
check_output "and statistics" '"nodeName": ?"worker"' read_only /stats/summary
check_output "and metrics" '^node_cpu_usage_seconds_total ' read_only /metrics/resource
check_output "but not its flags" '^404 ' read_only /flagz
check_output "nor its configuration" '^404 ' read_only /configz
for path in /logs/ /containerLogs/a/b/c /exec/a/b/c /portForward/a/b; do
    check_output "but not $path" '^Debug endpoints are disabled' read_only $path
done
check_output "nor does the secure port, without debugging handlers" '^Debug endpoints are disabled' "${CURL[@]}" -k https://192.0.2.11:10250/logs/

echo "approval"
as_node() { curl -sS --noproxy '*' --cacert "$pki/ca.crt" --cert "$pki/$1.crt" --key "$pki/$1.key" -H 'Content-Type: application/json' -o /dev/null -f "${@:2}"; }
add_node() { # name, addresses
    issue "$1" "/O=system:nodes/CN=system:node:$1" '-1 hour' '1 day'
    as_node "$1" "$API/api/v1/nodes" -d "$(jq -n '{metadata: {name: $ARGS.positional[0]},
        status: {addresses: [$ARGS.positional[1:][] | {type: (if test("^[0-9]") then "InternalIP" else "InternalDNS" end), address: .}]}}' --args "$@")"
}
count=0
request() { # node, signer, subject, subjectAltName; the request is named in $csr
    local usage=client pem
    [ "$2" != kubelet-serving ] || usage=server
    csr=test-$((++count))
    pem=$(openssl req -new -key "$pki/nobody.key" -subj "$3" ${4:+-addext "subjectAltName=$4"} | base64 -w0)
    as_node "$1" "$API$CSRS" -d "{\"metadata\":{\"name\":\"$csr\"},
        \"spec\":{\"request\":\"$pem\",\"signerName\":\"kubernetes.io/$2\",\"usages\":[\"digital signature\",\"$usage auth\"]}}"
}
serving() { request "$1" kubelet-serving "/O=system:nodes/CN=system:node:$1" "$2"; }
is_issued() { comes_to "$1" '^true$' api_get "$CSRS/$csr" '.status.certificate != null'; }
is_refused() { comes_to "$1" "$2" api_get "/api/v1/events?fieldSelector=involvedObject.name=$csr" '.items[].message'; }
add_node a 192.0.2.20 2001:db8::20 192.0.2.11 192.0.2.1 192.0.2.2 192.0.2.100 10.96.0.1 10.96.0.10 127.0.0.2 other.example.test
for name in kubernetes hook.default.svc localhost api.example.test; do add_node $name; done
eventually 20 grep -q 192.0.2.2 "$dir/api-servers"
serving a DNS:a,IP:192.0.2.20,IP:2001:db8::20 && is_issued "a node's own name and addresses"
serving a DNS:a,IP:192.0.2.21 && is_refused "not an address that it does not report" "192.0.2.21 is not an address in the Node's status"
serving a DNS:other.example.test && is_refused "not a name that it only reports" "is not the Node's name"
serving a IP:192.0.2.11 && is_refused "not another node's address" 'belongs to another Node'
serving a IP:10.96.0.1 && is_refused "not the address of the kubernetes Service" 'is a Service address'
serving a IP:10.96.0.10 && is_refused "not another Service address" 'is a Service address'
serving a IP:127.0.0.2 && is_refused "not a loopback address" 'is not a unicast address'
serving a IP:192.0.2.100 && is_refused "not an address in the API's certificate" "is in the API server's certificate"
serving a DNS:a,RID:1.2.3 && is_refused "not another kind of name" 'neither a DNS name nor an IP address|malformed'
serving kubernetes DNS:kubernetes && is_refused "not a node named like the API" 'is the name of a Service'
serving hook.default.svc DNS:hook.default.svc && is_refused "not a node named like a Service" 'is the name of a Service'
serving localhost DNS:localhost && is_refused "not a node named localhost" 'loopback'
serving api.example.test DNS:api.example.test && is_refused "not a name in the API's certificate" "is in the API server's certificate"
request a kubelet-serving /O=system:nodes/CN=system:node:a/CN=admin DNS:a && is_refused "not a second common name" 'several common names'
request a kube-apiserver-client /CN=system:kube-proxy && is_issued "kube-proxy's client certificate"
request a kube-apiserver-client /O=admins/CN=system:kube-proxy && is_refused "not with a group" 'subject is not exactly'
request a kube-apiserver-client /CN=system:kube-proxy/CN=admin && is_refused "not with a second name" 'subject is not exactly'
request a kube-apiserver-client /CN=system:kube-proxy DNS:a && is_refused "not with a subjectAltName" 'subjectAltNames are not allowed'
request node kube-apiserver-client /CN=system:kube-proxy && is_refused "not for a node that does not exist" 'the Node node-1 does not exist'
request admin kube-apiserver-client /CN=system:kube-proxy
request a kube-apiserver-client /CN=admin
serving a IP:192.0.2.1 && is_refused "not an API server's address" "is an API server's address"
check_output "nothing else was approved" '^test-1 test-15$' \
    api_get $CSRS '[.items[] | select(.status.conditions) | .metadata.name | select(startswith("test-"))] | sort | join(" ")'
api_apply /api/v1/nodes/a '{apiVersion: v1, kind: Node, metadata: {labels: {node-role.kubernetes.io/control-plane: ""}}}'
is_issued "unless the Node is labelled as a control plane"
serving a IP:192.0.2.1,IP:192.0.2.2 && is_refused "but not two API servers' addresses" 'second API server'
"${CURL[@]}" -o /dev/null -X DELETE "$API/api/v1/nodes/a"

echo "rotation"
restart_with() { # the times of a certificate in files that the kubeconfig names
    stop $kubelet
    rm "$certs"/kubelet-client-*
    issue own /O=system:nodes/CN=system:node:worker "$1" "$2"
    cp "$pki/own.kubeconfig" "$dir/kubelet.conf"
    start_kubelet --node-ip=192.0.2.11
}
restart_with '-20 days' '1 day'
comes_to "a certificate in other files is rotated from there" '^1$' requests_by system:node:worker client-kubelet
check "the new one is stored" eventually 20 openssl x509 -in "$certs/kubelet-client-current.pem" -noout -checkend 100000
check "the kubeconfig is left alone" cmp "$pki/own.kubeconfig" "$dir/kubelet.conf"
stop $controllers
start_controllers --cluster-signing-duration=4s
rm "$certs/kubelet-server-current.pem"
restart_with '-2 days' '-1 day'
comes_to "an expired certificate is bootstrapped again" '^[2-9]' requests_by system:bootstrap:abcdef client-kubelet
comes_to "a running kubelet rotates its client certificate" '^([3-9]|[0-9]{2,})$' requests_by system:node:worker client-kubelet
check "and works after the first one has expired" renews_lease
comes_to "it rotates its serving certificate" '^([5-9]|[0-9]{2,})$' requests_by system:node:worker kubelet-serving
comes_to "and serves with the new one" '^ok$' kubelet_health 192.0.2.11
stop $controllers
start_controllers
check "the certificate is replaced by a long-lived one" eventually 20 openssl x509 -in "$certs/kubelet-client-current.pem" -noout -checkend 100000

echo "failover"
servers() { xargs <"$dir/api-servers"; }
check_output "kube-proxy lists the API servers" '^https://192.0.2.1:6443 https://192.0.2.2:6443$' servers
api_apply /api/v1/namespaces/default/serviceaccounts/test '{apiVersion: v1, kind: ServiceAccount, metadata: {name: test}}'
kill -STOP "${CP_APISERVER[1]}"
API=https://192.0.2.2:6443
api_apply /api/v1/namespaces/default/pods/misfit '{apiVersion: v1, kind: Pod, metadata: {name: misfit},
    spec: {nodeName: worker, nodeSelector: {absent: label}, automountServiceAccountToken: false, serviceAccountName: test, containers: [{name: c, image: listed}]}}'
check "the kubelet renews its lease while its API server hangs" renews_lease
comes_to "and its watch moves too" '^NodeAffinity$' api_get /api/v1/namespaces/default/pods/misfit .status.reason
comes_to "the server that hangs leaves the list" '^https://192.0.2.2:6443$' servers
kill -CONT "${CP_APISERVER[1]}"
comes_to "and returns to it" '^https://192.0.2.1:6443 https://192.0.2.2:6443$' servers
control_plane_kill "${CP_APISERVER[2]}"
API=https://192.0.2.1:6443
check "the kubelet moves back when the other one is killed" renews_lease

echo "through a proxy, and without a server"
stop $kubelet
proxies_start 3128
rm "$dir/kubelet.conf" "$certs"/kubelet-client-*
sed -i "s|{server|{proxy-url: '$HTTP_PROXY_URL', server|" "$dir/bootstrap.conf"
start_kubelet --enable-server=false --read-only-port=10255 --system-reserved=pid=100
comes_to "a bootstrap keeps the proxy in the kubeconfig" "proxy-url: .?$HTTP_PROXY_URL" cat "$dir/kubelet.conf"
comes_to "the Node has no kubelet port" '^0$' api_get /api/v1/nodes/worker .status.daemonEndpoints.kubeletEndpoint.Port
check_equal "the kubelet connects only to the proxy" 3128 "$(dialled_ports $kubelet 3128 6443)"
check_fails "its API is closed" '^curl: \(7\)' kubelet_health 192.0.2.11
check_output "the read-only port does not depend on that" '^ok$' "${CURL[@]}" http://192.0.2.11:10255/healthz
pids_limit() { cat /sys/fs/cgroup/pids/kubepods/pids.max 2>/dev/null || cat /sys/fs/cgroup/kubepods/pids.max; }
most_pids=$(curl -sS --noproxy '*' http://192.0.2.11:10255/stats/summary | jq .node.rlimit.maxpid)
check_equal "reserved process IDs are kept from the pods" $((most_pids - 100)) "$(pids_limit)"
finish
