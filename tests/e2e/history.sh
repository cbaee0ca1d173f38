#!/usr/bin/env bash
# The history that `kubectl flow` prints, the kubeconfigs that it takes, and who may read and report steps. SHOW=1 also prints each tree.
# suite: tier=full seconds=35 needs=cluster covers=tools/flow
. "$(dirname "$0")/../tools/cluster.sh"
export PATH=$PWD/build/tools:$PATH
work=$(mktemp -d)
test_namespace "history-$(date +%s)" # the collectors remember the objects of an earlier run
collector=$PWD/build/cluster/hosts/cp-2/service/flow
trap 'on cp-2 sv up "$collector"; k delete ns "$NS" --wait=false >/dev/null 2>&1; rm -rf "$work"' EXIT

flow() { kubectl-flow -n "$NS" "$@"; }
on_one_line() { flow "$@" >"$work/output" && tr '\n' ' ' <"$work/output"; }
tells() { # what, regex, arguments...
    comes_to "$1" "$2" on_one_line "${@:3}" || cat "$work/output"
    [ -z "${SHOW:-}" ] || cat "$work/output"
}
rolled_out() { kn rollout status deployment/web --timeout=30s; }

echo "== creation, rollout, scaling and deletion"
web web 3 >/dev/null
check "a Deployment is created" rolled_out
tells "its creation is one chain" '3 of 3 pods ready.*apiserver +Deployment web created by kubernetes-admin \(kubectl.*'\
'controller-manager +ReplicaSet web-\w+ created +\[queued.*Pod web-[-a-z0-9]+ created \(and 2 more\).*scheduler +bound to worker-. \(score.*'\
'kubelet worker-. +.*sandbox [0-9.]+ m?s.*container web started.*ready.*kube-proxy +Service web: rules in place on [1-5] of 5 nodes' deployment/web
# A node that applies the changes of several pods at once is counted below only one of them.
programmed_nodes() {
    flow service/web -o json | jq -r '[.history.steps[] | select(.component == "kube-proxy") | .host] | unique | join(" ")'
}
comes_to "and reaches every node" '^cp-1 cp-2 cp-3 worker-1 worker-2$' programmed_nodes || {
    flow service/web -o json | jq -c .history.gaps
    k get --raw /flow/v1/components
}
check "of few lines" test "$(wc -l <"$work/output")" -le 22
check_lacks "which is complete" 'incomplete' cat "$work/output"
check_output "kubectl finds the plugin" 'Deployment web created' kubectl flow deploy web -n "$NS"
check_output "and so does skiff" 'Deployment web created' skiff kubectl flow deploy/web -n "$NS"
check_output "--all shows the status writes too" 'ReplicaSet web-\w+ status updated' flow deploy/web --all
linked() { flow deploy/web -o json | jq -en 'input | .diagnosis.state == "ok" and (.history.steps | [.[].id] as $ids | length > 30 and all(.parent == null or IN(.parent; $ids[]) and (.parent as $p | $ids | index($p))))'; }
check "-o json has the diagnosis and linked steps" linked
pod=$(kn get pods -o jsonpath='{.items[0].metadata.name}')
tells "a pod has the causes above it" "Deployment web created.*Pod $pod created +\[" "pod/$pod"
tells "a Service too" 'Service web created.*rules in place' svc/web

flow deploy/web -w >"$work/watch" &
watcher=$!
flow deploy/web -w -o json >"$work/watch.json" &
json_watcher=$!
check "-w begins with what has happened" eventually 10 grep -q '^Following' "$work/watch"
check "also in JSON" eventually 10 test -s "$work/watch.json"
kn set env deployment/web VERSION=2 >/dev/null
check "it is rolled out again" rolled_out
tells "the rollout is told to its end" 'Deployment web changed: spec.template.*scaled from 3 to 2.*marked for deletion.*pod removed' deploy/web
# A sync that is already running may see the new number of replicas. That step then has no effects of its own, and stands apart.
tells "and folded" 'scaled from [32] to [21][^[]*in [12] more steps? to [01]' deploy/web
check "into few lines" test "$(wc -l <"$work/output")" -le 50
kn scale deployment/web --replicas=1 >/dev/null
tells "scaling" 'Deployment web scaled from 3 to 1.*ReplicaSet web-\w+ scaled from 3 to 1.*marked for deletion \(and 1 more\)' deploy/web
comes_to "-w has followed" '^[0-9:.]{12}  apiserver +Deployment web scaled from 3 to 1' cat "$work/watch"
comes_to "and so has -w -o json" '^Deployment web scaled from 3 to 1$' jq -r .step.text "$work/watch.json"
pkill -P "$watcher,$json_watcher" # these are subshells, which end with their commands
[ -z "${SHOW:-}" ] || cat "$work/watch"

echo "== rights"
kn create role reader --verb=get,list --resource=deployments,replicasets,pods,services >/dev/null
kn create serviceaccount reader >/dev/null
kn create rolebinding reader --role=reader --serviceaccount="$NS:reader" >/dev/null
kn create secret generic db-password --from-literal=password=hunter2 >/dev/null
token=$(kn create token reader)
server=$(k config view --minify -o jsonpath='{.clusters[0].cluster.server}')
k config view --minify --flatten -o jsonpath='{.clusters[0].cluster.certificate-authority-data}' | base64 -d >"$work/ca.crt"
as_reader() { curl -sS --fail-with-body --max-time 60 --cacert "$work/ca.crt" -H "Authorization: Bearer $token" "${@:2}" "$server/flow/v1/$1"; }
private='db-password|kubernetes-admin|cp-[123]|"scores"|"changes"|kube-system|my-nest-app|"proxies"|EndpointSlice'
# Every ServiceAccount may watch ClusterTrustBundles, so it also sees what other suites have changed in them.
readers_steps() { as_reader 'steps?after=0' "$@" >"$work/steps" && jq -c '(.steps[] | select(.object.kind == "ClusterTrustBundle")) |= del(.changes)' "$work/steps"; }
comes_to "a reader sees the steps of its namespace" 'Deployment web created' as_reader 'steps?after=0'
check_lacks "and nothing that kubectl would not show" "$private" readers_steps
check_lacks "nor in a tree" "$private" as_reader "tree?group=apps&resource=deployments&namespace=$NS&name=web"
check_lacks "whoever it claims to be" "$private" readers_steps -H 'X-Remote-User: kubernetes-admin' -H 'X-Remote-Group: system:masters'
check_fails "a Secret's tree is refused" 'cannot get or list' as_reader "tree?resource=secrets&namespace=$NS&name=db-password"
check_fails "and the components" 'cannot list nodes' as_reader components
check_fails "a reader cannot report steps" 'cannot post path' as_reader traces -d ''
check_fails "an anonymous user cannot ask" '40[13]' curl -sSf --cacert "$work/ca.crt" "$server/flow/v1/steps"
tells "an administrator sees that a Secret was written" 'Secret db-password created' secret/db-password
check_lacks "but not its content" 'hunter2|aHVudGVyMg' flow secret/db-password -o json
as_node() { # path, service.name
    printf '\n\x1d\n\x1b\n\x19\n\x0cservice.name\x12\x09\n\x07%s' "$2" >"$work/report"
    k create --raw "/flow/v1/$1" -f "$work/report" --as=system:node:worker-1 --as-group=system:nodes
}
check "a node reports as a kubelet" as_node traces kubelet
check_fails "but as nothing else" 'cannot report the steps of "ingress"' as_node traces ingress
check_fails "and cannot pass steps on as a collector" 'cannot post path' as_node relay kubelet

echo "== long polls"
cursor=$(as_reader steps | jq -r .cursor)
polls=()
for _ in {1..8}; do
    as_reader "steps?after=$cursor&wait=30&namespace=quiet" --dump-header "$work/poll${#polls[@]}" >/dev/null 2>&1 &
    polls+=($!)
done
are_waiting() { [ "$(cat "$work"/poll? | grep -c '^HTTP.* 200')" -eq 8 ]; }
check "eight wait at once" eventually 10 are_waiting
check_output "while other requests are served" 'Deployment web created' flow deploy/web
for poll in "${polls[@]}"; do kill $(pgrep -P "$poll") "$poll"; done 2>/dev/null

echo "== kubeconfigs"
mkdir "$work/bin"
cat >"$work/bin/login" <<'EOT'
#!/bin/sh
echo "$KUBERNETES_EXEC_INFO" >"$1"
[ -n "$STATUS" ] || { echo "please log in" >&2; exit 7; }
echo "{\"apiVersion\":\"client.authentication.k8s.io/v1\",\"kind\":\"ExecCredential\",\"status\":$STATUS}"
EOT
chmod +x "$work/bin/login"
echo "$token" >"$work/token"
pair=$(k config view --minify --flatten -o json | jq -c '.users[0].user | {clientCertificateData: (.["client-certificate-data"] | @base64d), clientKeyData: (.["client-key-data"] | @base64d)}')
plugin() { jq -nc --arg status "$1" --arg info "$work/info" '{exec: {apiVersion: "client.authentication.k8s.io/v1", command: "bin/login", args: [$info],
    env: [{name: "STATUS", value: $status}], provideClusterInfo: true, interactiveMode: "Never"}}'; }
cat >"$work/first" <<EOF
current-context: token
contexts:
$(for user in token file plugin pair failing absent; do echo "- {name: $user, context: {cluster: sandbox, user: $user, namespace: $NS}}"; done)
EOF
cat >"$work/second" <<EOF
current-context: absent
clusters: [{name: sandbox, cluster: {server: "$server", certificate-authority: ca.crt, tls-server-name: kubernetes}}]
contexts: [{name: token, context: {cluster: overridden}}]
users:
- {name: token, user: {token: "$token"}}
- {name: file, user: {tokenFile: token}}
- {name: plugin, user: $(plugin "{\"token\":\"$token\"}")}
- {name: pair, user: $(plugin "$pair")}
- {name: failing, user: $(plugin '')}
- {name: absent, user: {exec: {command: no-such-login, installHint: Ask the help desk.}}}
EOF
merged() { KUBECONFIG=$work/first:$work/missing:$work/second kubectl-flow deploy/web "$@"; }
check_output "of several files the first wins" 'Deployment web created by kubectl' merged
check_output "a token in a file" 'Deployment web created by kubectl' merged --context file
check_output "a credential plugin's token" 'Deployment web created by kubectl' merged --context=plugin
check_output "which is told about the cluster" "\"server\":\"$server\"" cat "$work/info"
check_output "a credential plugin's certificate" 'created by kubernetes-admin' merged --context=pair
check_fails "a plugin that fails" 'credential plugin .*login: it failed with exit code 7' merged --context=failing
check_fails "one that is not installed" 'Ask the help desk' merged --context=absent
check_fails "a context that does not exist" 'context "other" does not exist' merged --context=other
check_fails "-n overrides the context" 'cannot get resource "deployments".*"default"' merged -n default
check_fails "a wrong token" 'Unauthorized' merged --token=wrong
check_output "--kubeconfig overrides KUBECONFIG" 'created by kubernetes-admin' merged --kubeconfig "$KUBECONFIG" -n "$NS"
check_fails "--as" 'User "nobody" cannot get' flow deploy/web --as nobody
check_fails "an unknown kind" 'resource type "deploymint"' flow deploymint/web
check_fails "an unknown object" "Deployment other does not exist in the namespace $NS" flow deploy/other
check_fails "an unknown flag" 'unknown flag: --wach' flow deploy/web --wach

echo "== deletion and collectors"
kn delete deployment/web --cascade=foreground >/dev/null
tells "an object that is gone keeps its history" 'Deployment web does not exist.*marked for deletion.*pod removed.*Deployment web deleted' deploy/web
at() { on "$1" "$PWD/build/bin/flow" --kubeconfig=/etc/kubernetes/admin.conf -n "$NS" "${@:2}"; }
for host in "${CONTROL_PLANES[@]}"; do
    comes_to "the collector on $host has all of it" 'kubelet worker-. .*pod removed' at "$host" deploy/web
done
on cp-2 sv down "$collector"
comes_to "without its collector, the diagnosis still works" 'no history: the flow collector is not running' at cp-2 svc/web
check "and so does the API" api_ready_on cp-2
on cp-2 sv up "$collector"
comes_to "a collector that has restarted says so" 'incomplete: the collector started' at cp-2 svc/web
finish
