#!/usr/bin/env bash
# The directory of `make envtest`, started with envtest's flags by an ordinary user, in a root that has nothing else.
# suite: tier=full seconds=17 covers=deploy/package
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/control-plane.sh
. tests/integration/test-clusters/snapshots/lib.sh
work=$(mktemp -d)
trap 'control_plane_stop; rm -rf --one-file-system "$work"' EXIT
root=$work/root assets='/any path:1/envtest'
mkdir -p "$root"/{proc,tmp,"${assets%/*}"}
OUT=$root${assets%/*} NO_BUILD=1 NO_ARCHIVE=1 deploy/package/envtest >/dev/null || exit 1
control_plane_prepare "$root/tmp/cp" "${SKIFF_TEST_PORT:-25820}"
cp "$CP_DIR"/pki/{server,apiserver}.crt && cp "$CP_DIR"/pki/{server,apiserver}.key
chown -R 65534 "$root/tmp"
store=http://127.0.0.1:$CP_PORT pki=/tmp/cp/pki
bare=(unshare --mount --root="$root" --mount-proc --setuid=65534 --setgid=65534)
apiserver=("${bare[@]}" "$assets/kube-apiserver" --allow-privileged=true --authorization-mode=RBAC --bind-address=127.0.0.1
    --client-ca-file="$pki/ca.crt" --disable-admission-plugins=ServiceAccount --etcd-servers="$store" --secure-port="${API##*:}"
    --service-account-issuer="$API/" --service-account-key-file="$pki/sa.pub" --service-account-signing-key-file="$pki/sa.key"
    --service-cluster-ip-range=10.0.0.0/24)

start_apiserver() { # --cert-dir, the file in it to trust, more flags
    "${apiserver[@]}" --cert-dir="$1" "${@:3}" 2>>"$work/log" &
    server=$!
    CP_PIDS+=("$server")
    eventually 10 curl -sSfo /dev/null --cacert "$root$1/$2" "$API/healthz" || { tail "$work/log" && exit 1; }
}
has_exited() { [[ ! -e /proc/$1/exe ]]; }
is_gone() { ! ps -p "$1" >/dev/null; } # PID[,PID...]
tokens_of() { # PID: the credentials in the memory files of it and its children
    local pid
    for pid in "$1" $(pgrep -P "$1"); do find "/proc/$pid/fd" -lname '/memfd:*' -exec grep -ahE 'token: |system:masters' {} \; ; done
}
# names_of OPTION...: for each process that ps selects, its name and the first word of its command line.
names_of() { ps -o comm:16=,args= "$@" | awk '{print $1 ":" $2}' | sort | xargs; }

ln -s "$assets/etcd" "$root/link"
start_store() { # its directory
    "${bare[@]}" /link --data-dir="$1" --listen-client-urls="$store" --advertise-client-urls="$store" \
        --listen-peer-urls=http://127.0.0.1:0 --unsafe-no-fsync=true --log-level=warn --logger=zap --max-txn-ops=1000 2>>"$work/log" &
    store_process=$!
    CP_PIDS+=("$store_process")
    eventually 10 curl -sSfo /dev/null "$store/health" || { tail "$work/log" && exit 1; }
}
start_store /tmp/store
check_output "the store serves gRPC" '^OK$' etcdctl --endpoints="$store" --command-timeout=60s put a b
put_keys() { # how many, in one transaction
    jq -n --argjson n "$1" '{success: [range($n) | {request_put: {key: "key-\(.)" | @base64}}]}' | curl -sS -d @- "$store/v3/kv/txn"
}
check_output "--max-txn-ops allows that many operations" '"succeeded":true' put_keys 1000
check_output "and no more" 'too many operations' put_keys 1001
check_output "--log-level=warn logs warnings" '^W.*--logger' cat "$work/log"
check_lacks "and nothing less severe" '^I' cat "$work/log"
check_lacks "the help does not make envtest pass --insecure-port" '^ *--insecure-port' "${bare[@]}" "$assets/kube-apiserver" --help

start_apiserver /tmp/new apiserver.crt
check_equal "a pair is generated in --cert-dir, with a private key" 600 "$(stat -c %a "$root/tmp/new/apiserver.key")"
control_plane_kill "$server"
rm "$root/tmp/new/apiserver.crt"
check_fails "half a pair is not overwritten" 'apiserver.crt is missing' "${apiserver[@]}" --cert-dir=/tmp/new
check_fails "a wrong SKIFF_ENVTEST_GC is refused" 'must be true or false' env SKIFF_ENVTEST_GC=maybe "${apiserver[@]}" --cert-dir="$pki"
check_fails "so is a wrong version" 'SKIFF_KUBERNETES_VERSION: Skiff emulates' env SKIFF_KUBERNETES_VERSION=1.20 "${apiserver[@]}" --cert-dir="$pki"
check "a wrong variable does not hide the help" env SKIFF_ENVTEST_GC=maybe "${bare[@]}" "$assets/kube-apiserver" --help
# Like envtest, this discards the server's output. The test that sees the cause is the inner shell.
unheard() { OUT=$root$assets bash -c '"$OUT/kube-apiserver" "$@" 2>/dev/null; exit' - "$@" 2>&1 | cat && return "${PIPESTATUS[0]}"; }
SKIFF_KUBERNETES_VERSION=1.20 check_fails "the test gets the launcher's error" "Skiff's apiserver cannot start: SKIFF_KUBERNETES_VERSION" unheard
check_fails "the test gets the apiserver's error" 'cannot start: unknown flag: --wrong' unheard --wrong
SKIFF_ENVTEST_GC=true check_fails "also when controllers are to run" 'cannot start: unknown flag: --wrong' unheard --wrong

start_apiserver "$pki" ca.crt
check_equal "no controllers run by default" 0 "$(pgrep -cP "$server")"
check_equal "the servers have their own names" "apiserver:apiserver etcd:etcd" "$(names_of -p "$server,$store_process")"
endpoint=$(api_get /api/v1/namespaces/default/endpoints/kubernetes '.subsets[0] | "\(.addresses[0].ip):\(.ports[0].port)"')
check_output "the Service kubernetes has an endpoint from the start" "^[0-9.]+:${API##*:}$" echo "$endpoint"
check_equal "also in its EndpointSlice" "$endpoint" \
    "$(api_get /apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes '"\(.endpoints[0].addresses[0]):\(.ports[0].port)"')"
# Nothing listens at the webhook's port, and the error names the URL.
for pair in //check=/check /a//b/=/a/b /a/./b/../c=/a/c /a%2Fb%20=/a/b%20 /../..=/ =/; do
    api_apply /apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/path "{apiVersion: admissionregistration.k8s.io/v1,
        kind: ValidatingWebhookConfiguration, metadata: {name: path}, webhooks: [{name: path.skiff.test, sideEffects: None,
        admissionReviewVersions: [v1], clientConfig: {url: 'https://127.0.0.1:$((CP_PORT + 5))${pair%=*}'},
        rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]}]}"
    check "the webhook path '${pair%=*}' is called as ${pair#*=}" \
        eventually 10 fails_with ":$((CP_PORT + 5))${pair#*=}\?timeout.*refused" k create secret generic x --dry-run=server
done
control_plane_kill "$server"

# The real apiserver, as a cluster runs it.
SKIFF_ENVTEST_GC=true "${bare[@]}" "$assets/apiserver" "${apiserver[@]:${#bare[@]}+1}" --cert-dir="$pki" 2>"$work/plain.log" &
server=$!
CP_PIDS+=("$server")
comes_to "a plain apiserver serves with SKIFF_ENVTEST_GC" 'Serving the API' cat "$work/plain.log"
check_equal "but starts no program" 0 "$(pgrep -cP "$server")"
check_empty "and puts no token into a file" tokens_of "$server"
check_output "it warns of the variable" 'Ignoring a variable.*SKIFF_ENVTEST_GC' cat "$work/plain.log"
control_plane_kill "$server"

echo 'letmein,jane,1,system:masters' >"$root/tmp/tokens"
SKIFF_KUBERNETES_VERSION=1.35 SKIFF_ENVTEST_GC=true start_apiserver "$pki" ca.crt --feature-gates EnvFiles=false --token_auth_file=/tmp/tokens
check_output "the launcher has a token for the controllers" system:kube-controller-manager tokens_of "$server"
check "the suite's own tokens stay valid" curl -sSf --cacert "$root$pki/ca.crt" -H 'Authorization: Bearer letmein' "$API/api/v1/secrets"
check_equal "SKIFF_KUBERNETES_VERSION" 35 "$(api_get /version .minor)"
comes_to "the controllers get it, and the suite's gates" 'emulated-version 1.35 --feature-gates EnvFiles=false' pgrep -aP "$server"
k create namespace gc >/dev/null
k -n gc create deployment web --image=web >/dev/null
k -n gc create -f - >/dev/null <<'END'
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}
---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: toys.skiff.test}, spec: {group: skiff.test,
  scope: Namespaced, names: {kind: Toy, plural: toys}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
END
toys=/apis/skiff.test/v1/namespaces/gc/toys
eventually 10 api_apply $toys/owner '{apiVersion: skiff.test/v1, kind: Toy, metadata: {name: owner}}'
check "an object has an owner" api_apply $toys/owned "{apiVersion: skiff.test/v1, kind: Toy, metadata: {name: owned,
    ownerReferences: [{apiVersion: skiff.test/v1, kind: Toy, name: owner, uid: $(api_get $toys/owner .metadata.uid)}]}}"
api_status $toys/owner -X DELETE >/dev/null
comes_to "with SKIFF_ENVTEST_GC it is deleted with its owner" 404 api_status $toys/owned
check_empty "workload controllers stay off" k -n gc get replicasets,serviceaccounts -o name
check "a namespace with a claim is deleted" k delete namespace gc --timeout=120s
check_equal "the launcher and its programs have their own names" \
    "apiserver:apiserver controller-mana:controller-manager kube-apiserver:kube-apiserver" "$(names_of -p "$server" --ppid "$server")"
children=$(pgrep -P "$server") || exit 1
control_plane_kill "$server"
for child in $children; do
    check "a program exits when the launcher is killed" eventually 10 has_exited "$child"
done

SKIFF_ENVTEST_GC=true start_apiserver "$pki" ca.crt
eventually 10 pgrep -P "$server" -x controller-mana >/dev/null || exit 1
children=$(pgrep -d, -P "$server") || exit 1
kill -9 "$(pgrep -P "$server" -x apiserver)"
wait "$server"
check_equal "the launcher exits with the status of a killed apiserver" 137 $?
check "and leaves no process" is_gone "$children"

control_plane_kill "$store_process"
gzip -dc tests/integration/test-clusters/snapshots/format-1.gz >"$root/tmp/snapshot"
echo '- {fault: 500, names: unlucky}' >"$root/tmp/rules"
SKIFF_ENVTEST_SNAPSHOT=/tmp/snapshot start_store /tmp/copy
SKIFF_ENVTEST_SNAPSHOT=/tmp/snapshot SKIFF_ENVTEST_FAULTS=/tmp/rules SKIFF_ENVTEST_SEED=5 start_apiserver "$pki" ca.crt
check_copy "SKIFF_ENVTEST_SNAPSHOT"
check_fails "SKIFF_ENVTEST_FAULTS" 'injected by Skiff with the seed 5' k create configmap unlucky

install -D -m 666 /dev/null "$root/dev/null"
check "skiff test saves a snapshot there" "${bare[@]}" "$assets/skiff" test --kubernetes-version 1.36 --nodes 1 --save /tmp/saved -- "$assets/skiff" version
control_plane_kill "$server"
control_plane_kill "$store_process"
SKIFF_ENVTEST_SNAPSHOT=/tmp/saved start_store /tmp/second-copy
SKIFF_ENVTEST_SNAPSHOT=/tmp/saved start_apiserver "$pki" ca.crt
check_equal "whose version envtest takes" 36 "$(api_get /version .minor)"
k create deployment simulated --image=web >/dev/null
check "the snapshot's nodes, scheduler and controllers run" k rollout status deployment/simulated --timeout=120s
children=$(pgrep -d, -P "$server") || exit 1
kill "$server"
wait "$server"
check_equal "after SIGTERM the launcher exits with the apiserver's status" 0 $?
check "and leaves none of the four processes" is_gone "$children"
check_output "skiff test and kubectl work there too" '^node/node-0$' "${bare[@]}" "$assets/skiff" test --nodes=1 -- "$assets/kubectl" get nodes -o name
# shellcheck disable=SC2016 # for the inner shell
check_equal "the programs of skiff test have their own names" \
    "apiserver:apiserver controller-mana:controller-manager etcd-lite:etcd-lite hollow-nodes:hollow-nodes scheduler:scheduler skiff:skiff" \
    "$("$root$assets/skiff" test --nodes=1 -- bash -c "$(declare -f names_of)"'; names_of -p $PPID --ppid $PPID' | xargs -n1 |
        grep -Ev '^(bash|test-cleanup):' | xargs)"
mkdir "$work/envtest"
check_fails "somebody's directory is not replaced" 'not built by Skiff' env OUT="$work" NO_BUILD=1 deploy/package/envtest
finish
