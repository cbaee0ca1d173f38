#!/usr/bin/env bash
# Who may do what: RBAC, tokens of service accounts, reviews, and admission.
# suite: tier=quick seconds=37 covers=apiserver
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
work=$(mktemp -d)
. tests/tools/kubectl.sh
if ! control_plane_start "$work/cp" "${PORT:-24100}" "${STORE:-lite}"; then
    fail "store and apiservers become ready" "$(tail -n 20 "$work"/cp/*.log)"
    finish
    exit
fi
as() { # USER COMMAND...
    local user=$1
    shift
    "$KUBECTL" --as "$user" "$@"
}
may() { "$KUBECTL" auth can-i "$@"; }
may_now() { [ "$("$KUBECTL" auth can-i "$@" 2>/dev/null)" = yes ]; }
may_no_more() { [ "$("$KUBECTL" auth can-i "$@" 2>/dev/null)" = no ]; }

# --- the roles that every cluster has -----------------------------------------------------------------
check_output "default roles are objects" '^cluster-admin$' k get clusterrole cluster-admin -o jsonpath='{.metadata.name}'
check_equal "... with their label and annotation" "rbac-defaults true" "$(k get clusterrole system:kube-scheduler -o json | jq -r '[.metadata.labels["kubernetes.io/bootstrapping"],.metadata.annotations["rbac.authorization.kubernetes.io/autoupdate"]]|join(" ")')"
check_output "... and bindings" 'system:kube-scheduler +ClusterRole/system:kube-scheduler' k get clusterrolebinding system:kube-scheduler -o wide
check_output "a component is what its role says" '^yes$' may create pods --subresource=binding --as system:kube-scheduler
check_fails "... and no more" '^no$' may create deployments.apps --as system:kube-scheduler
anonymous() { curl_with_status -sS --cacert "$work/cp/pki/ca.crt" -A test "$API$1"; }
check_output "anonymous may see the version" ' 200$' anonymous /version
check_output "anonymous may not list pods" 'User \\"system:anonymous\\" cannot list resource \\"pods\\".* 403$' anonymous /api/v1/pods

# --- roles and bindings ---------------------------------------------------------------------------------
k create namespace team >/dev/null
check "create a Role" k create role reader --verb=get,list --resource=pods -n team
check "create a RoleBinding" k create rolebinding jane-reads --role=reader --user=jane -n team
check "a binding counts at once" eventually 5 may_now list pods -n team --as jane
check_fails "in its namespace only" '^no$' may list pods -n default --as jane
check_fails "for its resources only" '^no$' may list secrets -n team --as jane
check_output "what kubectl get shows" 'Role/reader +[0-9ms]+ +jane' k get rolebinding jane-reads -n team -o wide
check "through the other apiserver too" eventually 5 may_now list pods -n team --as jane --server "$API2"
check_output "jane reads" 'No resources found' as jane get pods -n team
check_fails "jane does not delete" 'pods "x" is forbidden: User "jane" cannot delete resource "pods" in API group "" in the namespace "team"' as jane delete pod x -n team
k delete rolebinding jane-reads -n team >/dev/null
check "without the binding it is over" eventually 5 may_no_more list pods -n team --as jane
check "a ClusterRoleBinding gives everywhere" k create clusterrolebinding devs --clusterrole=system:kube-dns --group=devs
check "... by group" eventually 5 may_now list services -n default --as joe --as-group devs
check_output "resource names limit" 'created' k create role one --verb=get --resource=configmaps --resource-name=a -n team
k create rolebinding one --role=one --user=nick -n team >/dev/null
check "... to the one" eventually 5 may_now get configmaps/a -n team --as nick
check_fails "... and no other" '^no$' may get configmaps/b -n team --as nick

# --- validation -----------------------------------------------------------------------------------------
apply() { k apply -f - <<<"$1"; }
check_fails "roleRef cannot change" 'roleRef: Invalid value: .*cannot change roleRef' k patch rolebinding one -n team --type=merge -p '{"roleRef":{"name":"reader"}}'
check_fails "subjects have known kinds" 'subjects\[0\].kind: Unsupported value: "Robot": supported values: "ServiceAccount", "User", "Group"' apply '{"kind":"ClusterRoleBinding","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"x"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"view"},"subjects":[{"kind":"Robot","name":"r"}]}'
check_fails "rules have verbs" 'rules\[0\].verbs: Required value: verbs must contain at least one value' apply '{"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"x"},"rules":[{"verbs":[],"apiGroups":[""],"resources":["pods"]}]}'
check_fails "a Role has no URLs" 'rules\[0\].nonResourceURLs: Invalid value: .*namespaced rules cannot apply to non-resource URLs' apply '{"kind":"Role","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"x"},"rules":[{"verbs":["get"],"nonResourceURLs":["/x"]}]}'

# --- nobody gives what he does not hold -------------------------------------------------------------------
k create clusterrole role-maker --verb=create,update,patch,get,list --resource=roles,rolebindings.rbac.authorization.k8s.io >/dev/null
k create clusterrolebinding role-maker --clusterrole=role-maker --user=maker >/dev/null
eventually 5 may_now create roles -n team --as maker
check_fails "escalation is refused" 'roles.rbac.authorization.k8s.io "big" is forbidden: user "maker" \(groups=\["system:authenticated"\]\) is attempting to grant RBAC permissions not currently held:' as maker create role big --verb=get,delete --resource=secrets -n team
check_output "... with what is missing" '\{APIGroups:\[""\], Resources:\["secrets"\], Verbs:\["get" "delete"\]\}' printf '%s' "$LAST_OUTPUT"
check_fails "a binding to more is refused" 'is attempting to grant RBAC permissions not currently held:' as maker create rolebinding big --clusterrole=cluster-admin --user=maker -n team
check "what he holds he may give" as maker create role small --verb=get,list --resource=roles.rbac.authorization.k8s.io -n team
check_fails "a binding to nothing: NotFound" 'roles.rbac.authorization.k8s.io "none" not found' as maker create rolebinding none --role=none --user=x -n team
k create clusterrole binder --verb=bind --resource=clusterroles.rbac.authorization.k8s.io --resource-name=view >/dev/null
k create clusterrolebinding binder --clusterrole=binder --user=maker >/dev/null
eventually 5 may_now bind clusterroles/view --as maker
check "who may bind may" as maker create rolebinding viewers --clusterrole=view --user=x -n team
check_fails "... that role only" 'not currently held' as maker create rolebinding admins --clusterrole=cluster-admin --user=x -n team
k create clusterrole labeller --verb=get,list,update,patch --resource=clusterroles.rbac.authorization.k8s.io >/dev/null
k create clusterrolebinding labeller --clusterrole=labeller --user=labeller >/dev/null
k create clusterrole strong --verb=get --resource=secrets >/dev/null
eventually 5 may_now patch clusterroles --as labeller
check_fails "a role that he does not hold gets no label of his: another one may gather it" 'is attempting to grant RBAC permissions not currently held:' as labeller label clusterrole strong rbac.authorization.k8s.io/aggregate-to-view=true
apply_label() { as labeller apply --server-side --force-conflicts -f - <<<'{"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"strong","labels":{"a":"b"}}}'; }
check_fails "... nor by server-side apply" 'is attempting to grant RBAC permissions not currently held:' apply_label
check_output "... one that he holds does" 'labeled' as labeller label clusterrole labeller a=b
check_output "... finalizers are no grant" 'patched' as labeller patch clusterrole strong --type=merge -p '{"metadata":{"finalizers":["example.com/x"]}}'
k patch clusterrole strong --type=merge -p '{"metadata":{"finalizers":null}}' >/dev/null
apply '{"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"gatherer"},"aggregationRule":{"clusterRoleSelectors":[{"matchLabels":{"x":"y"}}]},"rules":[]}' >/dev/null
check_fails "a role that gathers is for who may do all" 'clusterroles.rbac.authorization.k8s.io "gatherer" is forbidden: must have cluster-admin privileges to use an aggregationRule' as labeller label clusterrole gatherer a=b
check_fails "... also to make it one that does not" 'must have cluster-admin privileges' as labeller patch clusterrole gatherer --type=merge -p '{"aggregationRule":null}'

# --- aggregation: a controller fills in admin, edit and view -------------------------------------------------
sed "s#server: \"[^\"]*\"#server: \"$API\"#" "$work/cp/pki/admin.kubeconfig" >"$work/manager.kubeconfig"
build/bin/controller-manager --kubeconfig="$work/manager.kubeconfig" --leader-elect=false --bind-address=127.0.0.1 --secure-port=$((CP_PORT + 20)) \
    --tls-cert-file="$work/cp/pki/server.crt" --tls-private-key-file="$work/cp/pki/server.key" --client-ca-file="$work/cp/pki/ca.crt" --root-ca-file="$work/cp/pki/ca.crt" >"$work/cp/manager.log" 2>&1 &
CP_PIDS+=($!)
k create rolebinding jane-edits --clusterrole=edit --user=jane -n team >/dev/null
check "edit gathers its rules" eventually 10 may_now create deployments.apps -n team --as jane
check "... and those of view" eventually 5 may_now list events -n team --as jane
check_fails "... not those of admin" '^no$' may create roles -n team --as jane
apply '{"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"more","labels":{"rbac.authorization.k8s.io/aggregate-to-edit":"true"}},"rules":[{"verbs":["approve"],"apiGroups":[""],"resources":["pods"]}]}' >/dev/null
check "a new role joins them" eventually 5 may_now approve pods -n team --as jane
k delete clusterrole more >/dev/null
check "... and leaves them" eventually 5 may_no_more approve pods -n team --as jane
check_output "auth can-i --list" 'deployments.apps +\[\] +\[\] +\[.*create' may --list -n team --as jane
check_output "a deleted rule of a default role comes back at the next start" 'patched' k patch clusterrole system:node-proxier --type=merge -p '{"rules":[]}'
control_plane_kill "${CP_APISERVER[1]}"
control_plane_apiserver 1
eventually 20 "${CURL[@]}" -f "$API2/readyz" >/dev/null
check_output "... it is back" 'servicecidrs' k get clusterrole system:node-proxier -o yaml

# --- acting as others -------------------------------------------------------------------------------------------
self_review() { curl_with_status -sS --cacert "$work/cp/pki/ca.crt" --cert "$work/cp/pki/$1.crt" --key "$work/cp/pki/$1.key" -A test -H 'Content-Type: application/json' -d '{}' "${@:2}" "$API/apis/authentication.k8s.io/v1/selfsubjectreviews"; }
check_output "as somebody with groups, uid and more" '"username":"jane","uid":"7","groups":\["a","b","system:authenticated"\],"extra":\{"example.com/scope":\["x","y"\]\}.* 201$' \
    self_review admin -H 'Impersonate-User: jane' -H 'Impersonate-Group: a' -H 'Impersonate-Group: b' -H 'Impersonate-Uid: 7' -H 'Impersonate-Extra-Example.com%2fScope: x' -H 'Impersonate-Extra-example.com%2fscope: y'
check_output "more without whom" 'requested user-extra impersonation without impersonating a user.* 400$' self_review admin -H 'Impersonate-Extra-Scope: x'
k create clusterrole as-jane --verb=impersonate --resource=users --resource-name=jane >/dev/null
k create clusterrolebinding as-jane --clusterrole=as-jane --user=nobody >/dev/null
check_output "who may be jane is" '"username":"jane".* 201$' eventually_output 5 ' 201$' self_review nobody -H 'Impersonate-User: jane'
check_output "... not with more" 'cannot impersonate resource \\"userextras/scope\\" in API group \\"authentication.k8s.io\\".* 403$' self_review nobody -H 'Impersonate-User: jane' -H 'Impersonate-Extra-Scope: x'
check_output "... not in groups" 'cannot impersonate resource \\"groups\\".* 403$' self_review nobody -H 'Impersonate-User: jane' -H 'Impersonate-Group: system:masters'

# --- tokens of service accounts -----------------------------------------------------------------------------
bearer() { # TOKEN PATH [CURL-ARGS]
    local token=$1 path=$2
    shift 2
    curl_with_status -sS --max-time 20 --cacert "$work/cp/pki/ca.crt" -A test -H "Authorization: Bearer $token" "$@" "$API$path"
}
claims() { cut -d. -f2 <<<"$1" | tr _- /+ | { read -r b; printf '%s%s' "$b" "$(printf '%*s' $(((4 - ${#b} % 4) % 4)) '' | tr ' ' =)"; } | base64 -d; }
eventually 10 k get serviceaccount default -n team >/dev/null
check "create a service account" k create serviceaccount robot -n team
token=$(k create token robot -n team)
check_equal "a token says who" "system:serviceaccount:team:robot https://kubernetes.default.svc.cluster.local team robot 3600" "$(claims "$token" | jq -r '[.sub,.aud[0],.["kubernetes.io"].namespace,.["kubernetes.io"].serviceaccount.name,.exp-.iat]|join(" ")')"
check_output "it logs in" '"username":"system:serviceaccount:team:robot","uid":"[0-9a-f-]{36}","groups":\["system:serviceaccounts","system:serviceaccounts:team","system:authenticated"\].*credential-id":\["JTI=.* 201$' bearer "$token" /apis/authentication.k8s.io/v1/selfsubjectreviews -H 'Content-Type: application/json' -d '{}'
check_output "it may nothing yet" 'User \\"system:serviceaccount:team:robot\\" cannot list resource \\"pods\\" in API group \\"\\" in the namespace \\"team\\".* 403$' bearer "$token" /api/v1/namespaces/team/pods
k create rolebinding robot --role=reader --serviceaccount=team:robot -n team >/dev/null
check "bound, it may" eventually 5 bash -c "curl -sSf --cacert '$work/cp/pki/ca.crt' -H 'Authorization: Bearer $token' '$API/api/v1/namespaces/team/pods'"
comes_to "by the other apiserver too" '"kind":"PodList".* 200$' curl_with_status -sS --cacert "$work/cp/pki/ca.crt" -A test -H "Authorization: Bearer $token" "$API2/api/v1/namespaces/team/pods"
check "to the whole group of a namespace" k create rolebinding all-robots --role=one --group=system:serviceaccounts:team -n team
check_output "kubectl by token" 'system:serviceaccount:team:robot' k --kubeconfig /dev/null --server "$API" --certificate-authority "$work/cp/pki/ca.crt" --token "$token" auth whoami
signed=${token%.*}
tampered=$(claims "$token" | sed 's/robot/queen/g' | base64 -w0 | tr -d = | tr /+ _-)
check_output "a changed token is none" ' 401$' bearer "${token%%.*}.$tampered.${token##*.}" /api
check_output "a token without its signature is none" ' 401$' bearer "$signed." /api
check_output "alg none is none" ' 401$' bearer "$(printf '{"alg":"none"}' | base64 -w0 | tr -d =).$(cut -d. -f2 <<<"$token")." /api
check_output "rubbish is none" ' 401$' bearer "a.b.c" /api
other=$(k create token robot -n team --audience=vault)
check_output "a token for somebody else is none for the API" ' 401$' bearer "$other" /api
review() { "${CURL[@]}" -A test "$API/apis/authentication.k8s.io/v1/tokenreviews" -H 'Content-Type: application/json' -d "$1"; }
check_output "TokenReview says whose it is" '"authenticated":true,"user":\{"username":"system:serviceaccount:team:robot".*"audiences":\["vault"\]' review "{\"spec\":{\"token\":\"$other\",\"audiences\":[\"vault\",\"x\"]}}"
check_output "TokenReview of a bad one" '"status":\{"user":\{\},"error":"\[invalid bearer token, ' review '{"spec":{"token":"x.y.z"}}'
check_fails "not shorter than ten minutes" 'spec.expirationSeconds: Invalid value: 60: may not specify a duration less than 10 minutes' k create token robot -n team --duration=60s
apply '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"p","namespace":"team"},"spec":{"nodeName":"node-1","serviceAccountName":"robot","containers":[{"name":"c","image":"i"}]}}' >/dev/null
uid=$(k get pod p -n team -o jsonpath='{.metadata.uid}')
check_output "a pod gets its token's volume" '^kube-api-access-.{5} 3607 kube-root-ca.crt metadata.namespace$' k get pod p -n team -o jsonpath='{.spec.volumes[0].name} {.spec.volumes[0].projected.sources[0].serviceAccountToken.expirationSeconds} {.spec.volumes[0].projected.sources[1].configMap.name} {.spec.volumes[0].projected.sources[2].downwardAPI.items[0].fieldRef.fieldPath}'
check_output "... and its mount" '^/var/run/secrets/kubernetes.io/serviceaccount true$' k get pod p -n team -o jsonpath='{.spec.containers[0].volumeMounts[0].mountPath} {.spec.containers[0].volumeMounts[0].readOnly}'
apply '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"none","namespace":"team"},"spec":{"automountServiceAccountToken":false,"containers":[{"name":"c","image":"i"}]}}' >/dev/null
check_empty "... unless it wants none" k get pod none -n team -o jsonpath='{.spec.volumes}'
bound=$(k create token robot -n team --bound-object-kind=Pod --bound-object-name=p --bound-object-uid="$uid")
check_equal "a bound token names its pod" "p $uid" "$(claims "$bound" | jq -r '.["kubernetes.io"].pod|.name+" "+.uid')"
check_output "... and logs in" ' 200$' bearer "$bound" /api
check_fails "not with another uid" 'the UID in the bound object reference' k create token robot -n team --bound-object-kind=Pod --bound-object-name=p --bound-object-uid=x
check_fails "not for another account's pod" 'cannot bind token for serviceaccount "default" to pod running with different serviceaccount name' k create token default -n team --bound-object-kind=Pod --bound-object-name=p
node() { "$KUBECTL" --kubeconfig "$work/cp/pki/node.kubeconfig" "$@"; }
check "the pod's node asks for it" eventually 5 node create token robot -n team --bound-object-kind=Pod --bound-object-name=p --bound-object-uid="$uid"
check_fails "not without the pod" 'node requested token not bound to a pod' node create token robot -n team
check_fails "not for accounts of others' pods" "no relationship found between node 'node-1' and this object" node create token default -n team
k delete pod p -n team --force --grace-period=0 >/dev/null 2>&1
check "with the pod its token is gone" eventually 5 bash -c "[ \$(curl -sS -o /dev/null --cacert '$work/cp/pki/ca.crt' -H 'Authorization: Bearer $bound' -w '%{http_code}' '$API/api') = 401 ]"
k delete serviceaccount robot -n team >/dev/null
check "with the account all are" eventually 5 bash -c "[ \$(curl -sS -o /dev/null --cacert '$work/cp/pki/ca.crt' -H 'Authorization: Bearer $token' -w '%{http_code}' '$API/api') = 401 ]"
default=$(k create token default -n team)
check_output "the issuer's discovery" '"issuer":"https://kubernetes.default.svc.cluster.local","jwks_uri":"https://.*/openid/v1/jwks".*"ES256".* 200$' bearer "$default" /.well-known/openid-configuration
check_output "the keys" '"use":"sig","kty":"EC","kid":"[A-Za-z0-9_-]{43}","crv":"P-256","alg":"ES256","x":"[A-Za-z0-9_-]{43}","y":"[A-Za-z0-9_-]{43}".* 200$' bearer "$default" /openid/v1/jwks
check_output "not for everybody" ' 403$' anonymous /openid/v1/jwks

# A third apiserver reaches the store through a relay, which is paused while an account and its token are made.
node_relay='net.createServer(c => stream.pipeline(c, net.connect(+process.argv[2], "127.0.0.1"), c, () => {})).listen(+process.argv[1], "127.0.0.1")'
env node -e "$node_relay" $((CP_PORT + 50)) "$CP_PORT" &
relay=$!
CP_PIDS+=("$relay")
CP_PORT=$((CP_PORT + 50)) CP_STORE=etcd CP_SINGLE=1 control_plane_apiserver 2
behind=https://127.0.0.1:$((CP_PORT + 62))
check "an apiserver behind a relay is ready" eventually 20 "${CURL[@]}" -f "$behind/readyz"
kill -STOP "$relay"
k create serviceaccount newcomer -n team >/dev/null
newcomer=$(k create token newcomer -n team)
{ sleep 0.5 && kill -CONT "$relay"; } &
API=$behind check_output "it accepts the token of an account that it has not seen yet" ' 200$' bearer "$newcomer" /api
control_plane_kill "${CP_APISERVER[2]}" "$relay"

# --- metrics of the other programs, by token ------------------------------------------------------------------------
k create serviceaccount scraper -n team >/dev/null
scraper=$(k create token scraper -n team)
scrape() { curl_with_status -sS --cacert "$work/cp/pki/ca.crt" -H "Authorization: Bearer $1" "https://127.0.0.1:$((CP_PORT + 20))/metrics" | tail -n 1; }
check_output "metrics are not for every account" ' 403$' scrape "$scraper"
check_output "... nor for unknown ones" ' 401$' scrape x
k create clusterrole scraper --verb=get --non-resource-url=/metrics >/dev/null
k create clusterrolebinding scraper --clusterrole=scraper --serviceaccount=team:scraper >/dev/null
check_output "... but for whom a role allows them" ' 200$' eventually_output 5 ' 200$' scrape "$scraper"

# --- what clients expect to find ----------------------------------------------------------------------------------
check_output "why somebody may" 'RBAC: allowed by RoleBinding \\"one/team\\" of Role \\"one\\" to User \\"nick\\"' "${CURL[@]}" -A test "$API/apis/authorization.k8s.io/v1/subjectaccessreviews" -H 'Content-Type: application/json' -d '{"spec":{"user":"nick","resourceAttributes":{"namespace":"team","verb":"get","resource":"configmaps","name":"a"}}}'
check_output "by which certificate" "credential-id\":\\[\"X509SHA256=$(openssl x509 -in "$work/cp/pki/admin.crt" -outform der | sha256sum | cut -c1-64)\"" self_review admin
check_equal "the clients' authority, for extension servers" "$(cat "$work/cp/pki/ca.crt")" "$(k get configmap extension-apiserver-authentication -n kube-system -o jsonpath='{.data.client-ca-file}')"
check_output "an index" '"/apis/apps/v1",' k get --raw /
check_output "health as numbers" '^kubernetes_healthcheck\{name="etcd",type="readyz"\} 1$' k get --raw /metrics/slis
k create serviceaccount old -n team >/dev/null
uid=$(k get serviceaccount old -n team -o jsonpath='{.metadata.uid}')
token_request() { "${CURL[@]}" -A test "$API/api/v1/namespaces/team/serviceaccounts/old/token" -H 'Content-Type: application/json' -d "$1"; }
check_output "a token request has the account's uid" "\"uid\":\"$uid\"" token_request '{}'
check_output "... and no other" 'the UID in the token request \(x\) does not match the UID of the service account' token_request '{"metadata":{"uid":"x"}}'
apply '{"kind":"Secret","apiVersion":"v1","metadata":{"name":"old-token","namespace":"team","annotations":{"kubernetes.io/service-account.name":"old"}},"type":"kubernetes.io/service-account-token"}' >/dev/null
old=$(eventually_output 10 . k get secret old-token -n team -o jsonpath='{.data.token}' | base64 -d)
check_output "a Secret with a token" '"username":"system:serviceaccount:team:old".* 201$' eventually_output 5 ' 201$' bearer "$old" /apis/authentication.k8s.io/v1/selfsubjectreviews -H 'Content-Type: application/json' -d '{}'
check_equal "... the namespace and the authority" "team $(head -n 1 "$work/cp/pki/ca.crt")" "$(k get secret old-token -n team -o json | jq -r '(.data.namespace|@base64d)+" "+(.data["ca.crt"]|@base64d|split("\n")[0])')"
check_output "... which both apiservers agree on" ' 200$' eventually_output 5 ' 200$' curl_with_status -sS --cacert "$work/cp/pki/ca.crt" -H "Authorization: Bearer $old" "$API2/api"
k delete secret old-token -n team >/dev/null
check_output "... which is over with it" ' 401$' eventually_output 5 ' 401$' bearer "$old" /api
odd='{"kind":"Pod","apiVersion":"v1","metadata":{"name":"odd","namespace":"team"},"spec":{"nodeSelector":{"beta.kubernetes.io/os":"linux"},"containers":[{"name":"c","image":"i","env":[{"name":"A","value":"1"},{"name":"A","value":"2"}],"ports":[{"containerPort":80},{"containerPort":80,"name":"b"}],"resources":{"requests":{"memory":"100m"}}}]}}'
warned=$(apply "$odd" 2>&1)
check_output "a pod's names that are out of date" 'Warning: spec.nodeSelector\[beta.kubernetes.io/os\]: deprecated since v1.14; use "kubernetes.io/os" instead' printf '%s' "$warned"
check_output "... what is there twice" 'Warning: spec.containers\[0\].env\[1\]: hides previous definition of "A", which may be dropped when using apply' printf '%s' "$warned"
check_output "... also ports" 'Warning: spec.containers\[0\].ports\[1\]: duplicate port definition with spec.containers\[0\].ports\[0\]' printf '%s' "$warned"
check_output "... parts of bytes" 'Warning: spec.containers\[0\].resources.requests\[memory\]: fractional byte value "100m" is invalid, must be an integer' printf '%s' "$warned"
check_output "... a name that is no hostname" 'Warning: metadata.name: .* a DNS label is recommended: \[must not contain dots\]' apply "${odd/odd/odd.one}"
check_output "a volume that asks to be recycled" 'Warning: spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated' apply \
    '{"apiVersion":"v1","kind":"PersistentVolume","metadata":{"name":"recycled"},"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],"hostPath":{"path":"/v"},"persistentVolumeReclaimPolicy":"Recycle"}}'
check_fails "sysctls have names" 'spec.securityContext.sysctls\[0\].name: Invalid value: "a..b": must have at most 253 characters' apply '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"x","namespace":"team"},"spec":{"securityContext":{"sysctls":[{"name":"a..b","value":"1"}]},"containers":[{"name":"c","image":"i"}]}}'

# --- NodeRestriction: labels ---------------------------------------------------------------------------------
make_node() { printf '{"apiVersion":"v1","kind":"Node","metadata":{"name":"%s","labels":{%s}}}' "$1" "$2" | node create -f - 2>&1; }
check_fails "a kubelet makes no other node" 'is not allowed to modify node "node-2"' make_node node-2 ''
check_fails "nor one with labels that are not for it" 'node "node-1" is not allowed to set the following labels: node-role.kubernetes.io/master, x.k8s.io/y' make_node node-1 '"node-role.kubernetes.io/master":"","kubernetes.io/hostname":"h","x.k8s.io/y":"z","own":"a"'
check_output "with its own it does" 'node/node-1 created' make_node node-1 '"kubernetes.io/hostname":"h","node.kubernetes.io/x":"y","a.kubelet.kubernetes.io/b":"c","own":"a"'
check_fails "none is added later" 'node "node-1" is not allowed to modify labels: node-restriction.kubernetes.io/trusted' node label node node-1 node-restriction.kubernetes.io/trusted=yes
k label node node-1 node-role.kubernetes.io/db= >/dev/null
check_fails "none is taken away" 'is not allowed to modify labels: node-role.kubernetes.io/db' node label node node-1 node-role.kubernetes.io/db-
check_output "others are its own affair" 'labeled' node label node node-1 own=b --overwrite
check_fails "its owners are not" 'node "node-1" is not allowed to modify ownerReferences' node patch node node-1 --type=merge -p '{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Namespace","name":"x","uid":"x"}]}}'

# --- what a kubelet sees, and the mirror pods that it makes -----------------------------------------------------
check_output "a kubelet sees its node" 'node/node-1' node get node node-1 -o name
check_fails "... and no others" "node 'node-1' cannot read all nodes, only its own Node object" node get nodes
check_output "the pods of its node" 'No resources found' node get pods -A --field-selector spec.nodeName=node-1
check_fails "... not all" 'can only list/watch pods with spec.nodeName field selector' node get pods -A
check_fails "no account but those of its pods" "no relationship found between node 'node-1' and this object" node get serviceaccount default -n team
node_uid=$(k get node node-1 -o jsonpath='{.metadata.uid}')
mirror() { # SPEC-MEMBERS CONTAINER-MEMBERS [OWNERS]
    local owners=${3-"{\"apiVersion\":\"v1\",\"kind\":\"Node\",\"name\":\"node-1\",\"uid\":\"$node_uid\",\"controller\":true}"}
    node create -f - <<<"{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"mirror\",\"namespace\":\"team\",\"annotations\":{\"kubernetes.io/config.mirror\":\"x\"},\"ownerReferences\":[$owners]},\"spec\":{\"nodeName\":\"node-1\",$1\"containers\":[{\"name\":\"c\",\"image\":\"i\"$2}]}}" 2>&1
}
check_fails "a mirror pod reads no Secret into its environment" 'a mirror pod may not reference secrets' mirror '' ',"env":[{"name":"A","valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}]'
check_fails "... nor through a projected volume" 'a mirror pod may not reference secrets' mirror '"volumes":[{"name":"v","projected":{"sources":[{"secret":{"name":"s"}}]}}],' ''
check_fails "... nor pulls with one" 'a mirror pod may not reference secrets' mirror '"imagePullSecrets":[{"name":"s"}],' ''
check_fails "... nor has a ConfigMap" 'can not create pods that reference configmaps' mirror '' ',"envFrom":[{"configMapRef":{"name":"c"}}]'
check_fails "... nor an account" 'a mirror pod may not reference service accounts' mirror '"serviceAccountName":"default",' ''
check_fails "... and is the node's" 'node "node-1" can only create pods with an owner reference set to itself' mirror '' '' ''
check_fails "... the very node's" 'node node-1 UID mismatch: expected x got' mirror '' '' '{"apiVersion":"v1","kind":"Node","name":"node-1","uid":"x","controller":true}'
check_output "a plain one is made" 'pod/mirror created' mirror '' ''
check "the kubelet sees it" eventually 5 node get pod mirror -n team
report() { # PATCH, as a kubelet sends it
    curl -sS --cacert "$work/cp/pki/ca.crt" --cert "$work/cp/pki/node.crt" --key "$work/cp/pki/node.key" -A test -X PATCH -H 'Content-Type: application/merge-patch+json' -d "$1" "$API/api/v1/namespaces/team/pods/mirror/status"
}
check_output "its labels are no matter of its status" 'node \\"node-1\\" cannot update labels through pod status' report '{"metadata":{"labels":{"a":"b"}}}'
check_output "its status is the kubelet's" '"phase":"Running"' report '{"status":{"phase":"Running"}}'
check_fails "the rest is not" 'cannot patch resource "pods"' node label pod mirror -n team a=b
request_certificate() { # NODE
    node create -f - <<<"{\"apiVersion\":\"certificates.k8s.io/v1\",\"kind\":\"CertificateSigningRequest\",\"metadata\":{\"name\":\"$1\"},\"spec\":{\"signerName\":\"kubernetes.io/kube-apiserver-client-kubelet\",\"usages\":[\"client auth\",\"digital signature\"],\"request\":\"$(openssl req -new -key "$work/cp/pki/node.key" -subj "/O=system:nodes/CN=system:node:$1" | base64 -w0)\"}}" 2>&1
}
check_fails "a kubelet asks for no other node's certificate" 'can only create a node CSR with CN=system:node:node-1' request_certificate node-2
check_output "... for its own it may" 'node-1 created' request_certificate node-1
node delete pod mirror -n team --grace-period=0 --force >/dev/null 2>&1
k delete node node-1 >/dev/null

# --- PodSecurity ----------------------------------------------------------------------------------------------
k create namespace strict >/dev/null && k label namespace strict pod-security.kubernetes.io/enforce=restricted pod-security.kubernetes.io/warn=restricted >/dev/null
k create namespace base >/dev/null && k label namespace base pod-security.kubernetes.io/enforce=baseline >/dev/null
pod() { # NAMESPACE NAME SPEC-MEMBERS CONTAINER-MEMBERS
    apply "{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"$2\",\"namespace\":\"$1\"},\"spec\":{$3\"containers\":[{\"name\":\"c\",\"image\":\"i\"$4}]}}"
}
eventually 10 k get serviceaccount default -n strict >/dev/null
eventually 10 k get serviceaccount default -n base >/dev/null
check_fails "restricted: all that a plain pod lacks" 'pods "x" is forbidden: violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false \(container "c" must set securityContext.allowPrivilegeEscalation=false\), unrestricted capabilities \(container "c" must set securityContext.capabilities.drop=\["ALL"\]\), runAsNonRoot != true \(pod or container "c" must set securityContext.runAsNonRoot=true\), seccompProfile \(pod or container "c" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"\)$' pod strict x '' ''
GOOD='"securityContext":{"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}},'
GOODC=',"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}'
check_output "restricted: a pod that has it" 'pod/good created' pod strict good "$GOOD" "$GOODC"
check_fails "restricted: volumes" 'restricted volume types \(volume "v" uses restricted volume type "hostPath"\)$' pod strict x "$GOOD"'"volumes":[{"name":"v","hostPath":{"path":"/"}}],' "$GOODC"
check_fails "restricted: added capabilities" 'unrestricted capabilities \(container "c" must not include "SYS_TIME" in securityContext.capabilities.add\)$' pod strict x "$GOOD" "${GOODC/\"drop\"/\"add\":[\"SYS_TIME\",\"NET_BIND_SERVICE\"],\"drop\"}"
check_fails "restricted: root" 'runAsUser=0 \(container "c" must not set runAsUser=0\)$' pod strict x "$GOOD" "${GOODC/\{/\{\"runAsUser\":0,}"
check_output "baseline: a plain pod" 'pod/plain created' pod base plain '' ''
check_fails "baseline: what it forbids" 'violates PodSecurity "baseline:latest": non-default capabilities \(container "c" must not include "NET_ADMIN" in securityContext.capabilities.add\), host namespaces \(hostNetwork=true, hostPID=true\), hostPath volumes \(volume "v"\), hostPort \(container "c" uses hostPort 80\), privileged \(container "c" must not set securityContext.privileged=true\), seccompProfile \(pod must not set securityContext.seccompProfile.type to "Unconfined"\)$' \
    pod base x '"hostNetwork":true,"hostPID":true,"volumes":[{"name":"v","hostPath":{"path":"/"}}],"securityContext":{"seccompProfile":{"type":"Unconfined"}},' ',"ports":[{"containerPort":80,"hostPort":80}],"securityContext":{"privileged":true,"capabilities":{"add":["NET_ADMIN"]}}'
check_output "a Deployment is warned of" 'Warning: would violate PodSecurity "restricted:latest": allowPrivilegeEscalation != false' k create deployment d --image=i -n strict
check_output "... and made" 'deployment.apps/d' k get deployment d -n strict -o name
HOSTED=',"livenessProbe":{"httpGet":{"port":80,"host":"10.0.0.1"}}'
check_fails "baseline: probes of other hosts" 'probe or lifecycle host \(container "c" uses probe or lifecycle host "10.0.0.1"\)$' pod base x '' "$HOSTED"
check_fails "a version is one" 'metadata.labels\[pod-security.kubernetes.io/enforce-version\]: Invalid value: "1.33": must be "latest" or "v1.x"' k label namespace base pod-security.kubernetes.io/enforce-version=1.33
check_output "... that is known" 'labeled' k label namespace base pod-security.kubernetes.io/enforce-version=v1.33
check_output "... and counts" 'pod/hosted created' pod base hosted '' "$HOSTED"
stricter=$(k label namespace base --overwrite pod-security.kubernetes.io/enforce=restricted pod-security.kubernetes.io/enforce-version=latest 2>&1)
check_output "who makes a namespace stricter hears of its pods" 'Warning: existing pods in namespace "base" violate the new PodSecurity enforce level "restricted:latest"' printf '%s' "$stricter"
check_output "... by name" 'Warning: hosted: probe or lifecycle host, allowPrivilegeEscalation != false, unrestricted capabilities, runAsNonRoot != true, seccompProfile$' printf '%s' "$stricter"
k label namespace base --overwrite pod-security.kubernetes.io/enforce=baseline >/dev/null
check_fails "levels are three" 'metadata.labels\[pod-security.kubernetes.io/enforce\]: Invalid value: "harsh": must be one of privileged, baseline, restricted' k label namespace base --overwrite pod-security.kubernetes.io/enforce=harsh

# --- Priority and LimitRanger ---------------------------------------------------------------------------------
check_output "the system's priority classes" 'system-node-critical +2000001000 +false +[0-9ms]+ +PreemptLowerPriority' k get priorityclass
check_fails "names of the system's are reserved" 'metadata.name: Forbidden: priority class names with .system-. prefix are reserved' k create priorityclass system-x --value=1
check_fails "values are limited" 'value: Forbidden: maximum allowed value of a user defined priority is 1000000000' k create priorityclass high --value=1000000001
check "a class" k create priorityclass high --value=1000 --preemption-policy=Never
pod base high '"priorityClassName":"high",' '' >/dev/null
check_equal "a pod gets its class's priority" "1000 Never" "$(k get pod high -n base -o jsonpath='{.spec.priority} {.spec.preemptionPolicy}')"
check_fails "no such class" 'pods "x" is forbidden: no PriorityClass with name none was found' pod base x '"priorityClassName":"none",' ''
check_fails "a value is not changed" 'value: Forbidden: may not be changed in an update.' k patch priorityclass high --type=merge -p '{"value":5}'
k create priorityclass usual --value=7 --global-default >/dev/null
api_status /apis/scheduling.k8s.io/v1/priorityclasses/usual >/dev/null # admission looks into the cache, for which a read waits
check_fails "one default class" 'PriorityClass usual is already marked as default. Only one default can exist' k create priorityclass other --value=8 --global-default
pod base usual '' '' >/dev/null
check_equal "... that pods without one get" "7 usual" "$(k get pod usual -n base -o jsonpath='{.spec.priority} {.spec.priorityClassName}')"
k delete priorityclass usual >/dev/null
apply '{"kind":"LimitRange","apiVersion":"v1","metadata":{"name":"l","namespace":"team"},"spec":{"limits":[{"type":"Container","default":{"cpu":"500m"},"defaultRequest":{"cpu":"100m"},"min":{"cpu":"50m"},"max":{"cpu":"1"}},{"type":"Pod","max":{"memory":"1Gi"}}]}}' >/dev/null
check_fails "LimitRanger: a pod that breaks several limits" 'pods "x" is forbidden: \[maximum cpu usage per Container is 1, but limit is 2, maximum memory usage per Pod is 1Gi.  No limit is specified\]$' pod team x '' ',"resources":{"limits":{"cpu":"2"}}'
check_fails "LimitRanger: too little" 'pods "x" is forbidden: minimum cpu usage per Container is 50m, but request is 10m$' pod team x '' ',"resources":{"requests":{"cpu":"10m"},"limits":{"memory":"1Gi"}}'
check_output "LimitRanger: a pod within them" 'pod/ranged created' pod team ranged '' ',"resources":{"limits":{"memory":"512Mi"}}'
check_equal "... gets what it did not say" '{"limits":{"cpu":"500m","memory":"512Mi"},"requests":{"cpu":"100m","memory":"512Mi"}}' "$(k get pod ranged -n team -o json | jq -cS '.spec.containers[0].resources')"
check_equal "... which is noted" "LimitRanger plugin set: cpu request for container c; cpu limit for container c" "$(k get pod ranged -n team -o json | jq -r '.metadata.annotations["kubernetes.io/limit-ranger"]')"
check_fails "a LimitRange makes sense" 'spec.limits\[0\].min\[cpu\]: Invalid value: "2": min value 2 is greater than max value 1' apply '{"kind":"LimitRange","apiVersion":"v1","metadata":{"name":"bad","namespace":"team"},"spec":{"limits":[{"type":"Container","min":{"cpu":"2"},"max":{"cpu":"1"}}]}}'

# --- ResourceQuota --------------------------------------------------------------------------------------------
k create namespace quoted >/dev/null
k create role some --verb=get --resource=pods -n quoted >/dev/null
eventually 10 k get serviceaccount default -n quoted >/dev/null
eventually 10 "${CURL[@]}" -f "$API/api/v1/namespaces/quoted/configmaps/kube-root-ca.crt"
check "a quota" k create quota q -n quoted --hard=pods=2,requests.cpu=1,count/deployments.apps=1,services.nodeports=1,configmaps=3
# Kinds without an informer are counted every ten seconds. That would take back the charge of a write that is under way.
check "and one of other kinds" k create quota polled -n quoted --hard=count/leases.coordination.k8s.io=9,count/roles.rbac.authorization.k8s.io=1
used() { k get quota q -n quoted -o json | jq -c ".status.used[\"$1\"]"; }
used_is() { [ "$(used "$1")" = "\"$2\"" ]; }
check "its use is counted" eventually 10 used_is pods 0
comes_to "... also what was there" '^"1"$' used configmaps
check_fails "it wants to know how much" 'pods "x" is forbidden: failed quota: q: must specify requests.cpu for: c$' pod quoted x '' ''
check_output "a pod with room" 'pod/one created' pod quoted one '' ',"resources":{"requests":{"cpu":"600m"}}'
check_equal "is counted at once" '"600m"' "$(used requests.cpu)"
check_fails "no room for its like" 'pods "x" is forbidden: exceeded quota: q, requested: requests.cpu=600m, used: requests.cpu=600m, limited: requests.cpu=1$' pod quoted x '' ',"resources":{"requests":{"cpu":"600m"}}'
check_output "a smaller one" 'pod/two created' pod quoted two '' ',"resources":{"requests":{"cpu":"100m"}}'
check_fails "no more than two" 'exceeded quota: q, requested: pods=1, used: pods=2, limited: pods=2$' pod quoted x '' ',"resources":{"requests":{"cpu":"100m"}}'
check_fails "what is not valid takes nothing" 'spec.containers\[0\].name: Invalid value' apply '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"bad","namespace":"quoted"},"spec":{"containers":[{"name":"C","image":"i","resources":{"requests":{"cpu":"1m"}}}]}}'
check_equal "... of the quota" '"700m"' "$(used requests.cpu)"
k delete pod one -n quoted --force --grace-period=0 >/dev/null 2>&1
check "what goes gives its place back" eventually 10 used_is requests.cpu 100m
check "count/: one Deployment" k create deployment d --image=i --replicas=0 -n quoted
check_fails "count/: no second" 'deployments.apps "e" is forbidden: exceeded quota: q, requested: count/deployments.apps=1, used: count/deployments.apps=1, limited: count/deployments.apps=1$' k create deployment e --image=i -n quoted
check "a Service without node ports" k create service clusterip s --tcp=80 -n quoted
check_fails "... cannot come to have two" 'exceeded quota: q, requested: services.nodeports=2, used: services.nodeports=0, limited: services.nodeports=1$' k patch service s -n quoted --type=merge -p '{"spec":{"type":"NodePort","ports":[{"name":"a","port":80},{"name":"b","port":81}]}}'
many() { # eight at once for the last two places
    local i
    for i in 1 2 3 4 5 6 7 8; do
        k create configmap "c$i" -n quoted --server "$([ $((i % 2)) -eq 0 ] && echo "$API" || echo "$API2")" >/dev/null 2>&1 &
    done
    wait
}
(many)
check_equal "requests at once through two apiservers: no more than there is room for" 3 "$(k get configmaps -n quoted -o name | wc -l)"
comes_to "what kubectl get shows" 'configmaps: 3/3, count/deployments.apps: 1/1, pods: 1/2, requests.cpu: 100m/1, services.nodeports: 0/1' k get quota q -n quoted
comes_to "... and of the other kinds" 'count/leases.coordination.k8s.io: 0/9, count/roles.rbac.authorization.k8s.io: 1/1' k get quota polled -n quoted

# --- who is not known costs little ---------------------------------------------------------------------------------
half_a_request() { # the rest of the body never comes
    timeout 20 openssl s_client -quiet -CAfile "$work/cp/pki/ca.crt" -connect "${API#https://}" 2>/dev/null < <(
        printf 'POST /api/v1/namespaces HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 2000000\r\n\r\n{"kind":'
        sleep 20
    ) | head -n 1
}
check_output "a stranger's body is not waited for" ' 403 ' half_a_request

# --- flags ---------------------------------------------------------------------------------------------------------
cat >"$work/admission.yaml" <<EOF
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
- name: EventRateLimit
  path: limits.yaml
- name: PodSecurity
  configuration:
    defaults: {enforce: baseline, enforce-version: latest}
    exemptions: {namespaces: [exempt]}
EOF
cat >"$work/limits.yaml" <<EOF
apiVersion: eventratelimit.admission.k8s.io/v1alpha1
kind: Configuration
limits: [{type: Namespace, qps: 1, burst: 2}]
EOF
k create namespace flags >/dev/null && k create namespace exempt >/dev/null
eventually 10 k get serviceaccount default -n flags >/dev/null && eventually 10 k get serviceaccount default -n exempt >/dev/null
control_plane_kill "${CP_APISERVER[1]}"
CP_APISERVER_FLAGS=(--anonymous-auth=false --allow-privileged=false --enable-admission-plugins=NodeRestriction,AlwaysPullImages,DenyServiceExternalIPs,EventRateLimit
    --admission-control-config-file="$work/admission.yaml" --profiling=false --vmodule=a=1)
control_plane_apiserver 1
eventually 20 "${CURL[@]}" -f "$API2/readyz" >/dev/null
k2() { k --server "$API2" "$@"; }
apply2() { k2 apply -f - <<<"$1"; }
check_output "--anonymous-auth=false" ' 401$' curl_with_status -sS --cacert "$work/cp/pki/ca.crt" "$API2/version"
check_fails "--allow-privileged=false" 'securityContext.privileged: Forbidden: disallowed by cluster policy' apply2 '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"x","namespace":"exempt"},"spec":{"containers":[{"name":"c","image":"i","securityContext":{"privileged":true}}]}}'
check_output "AlwaysPullImages" 'created' apply2 '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"p","namespace":"flags"},"spec":{"containers":[{"name":"c","image":"i:1","imagePullPolicy":"Never"}]}}'
check_equal "... whatever the pod says" Always "$(k get pod p -n flags -o jsonpath='{.spec.containers[0].imagePullPolicy}')"
check_fails "DenyServiceExternalIPs" 'services "s" is forbidden: Use of external IPs is denied by admission control' apply2 '{"kind":"Service","apiVersion":"v1","metadata":{"name":"s","namespace":"flags"},"spec":{"ports":[{"port":80}],"externalIPs":["192.0.2.1"]}}'
event_list() {
    local i
    for i in $(seq 40); do
        printf '{"kind":"Event","apiVersion":"v1","metadata":{"name":"e%s","namespace":"flags"},"involvedObject":{"kind":"Pod","namespace":"flags","name":"p"}}\n' "$i"
    done
}
events() { event_list | k2 create -f -; }
check_fails "EventRateLimit" 'limit reached on type Namespace' events
check_fails "PodSecurity's defaults" 'violates PodSecurity "baseline:latest": host namespaces' apply2 '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"x","namespace":"flags"},"spec":{"hostNetwork":true,"containers":[{"name":"c","image":"i"}]}}'
check_output "... and exemptions" 'created' apply2 '{"kind":"Pod","apiVersion":"v1","metadata":{"name":"x","namespace":"exempt"},"spec":{"hostNetwork":true,"containers":[{"name":"c","image":"i"}]}}'
check_output "flags without a meaning: one line" 'Ignoring flags that Skiff does not implement.*--profiling, --vmodule' cat "$work/cp/apiserver1.log"
check_fails "an unknown plug-in" 'enable-admission-plugins: plugin .*Nope.* is unknown' build/bin/apiserver --etcd-servers=unix:///none --tls-cert-file=x --tls-private-key-file=x --enable-admission-plugins=Nope

check_output "still alive after all that" '^ok$' "${CURL[@]}" "$API/healthz"
[ "$FAILED" -eq 0 ] || tail -n 5 "$work"/cp/*.log
rm -rf "$work"
finish
