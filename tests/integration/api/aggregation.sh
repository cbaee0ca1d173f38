#!/usr/bin/env bash
# APIServices: those that every cluster has, and one whose server (aggregation/server.py) comes, misbehaves and dies.
# suite: tier=ci seconds=19 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
. tests/tools/kubectl.sh
WORK=$(mktemp -d)
PORT=24720
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
self_signed "$WORK/front-proxy" front-proxy-client
self_signed "$WORK/fish" fish.default.svc
CP_APISERVER_FLAGS=(--proxy-client-cert-file="$WORK/front-proxy.crt" --proxy-client-key-file="$WORK/front-proxy.key"
    --requestheader-client-ca-file="$WORK/front-proxy.crt" --requestheader-allowed-names=front-proxy-client
    --enable-admission-plugins=OwnerReferencesPermissionEnforcement)
control_plane_start "$WORK/cp" 24700 || { fail "the control plane starts"; finish; exit; }
SERVICES=/apis/apiregistration.k8s.io/v1/apiservices FISH=/apis/fish.example/v1
AGGREGATED='Accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
KUBECTL_FLAGS=(--cache-dir=/dev/null) # discovery changes all the time
available() { api_get "$SERVICES/$1" '.status.conditions[0] | "\(.status) \(.reason): \(.message)"'; }
register() { # group, version, more of the spec
    api_apply "$SERVICES/$2.$1" "{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: $2.$1},
        spec: {group: $1, version: $2, groupPriorityMinimum: 2000, versionPriority: 10, service: {namespace: default, name: fish, port: $PORT}, $3}}"
}
service() { api_apply /api/v1/namespaces/default/services/fish "{apiVersion: v1, kind: Service, metadata: {name: fish}, spec: $1}"; }

echo "-- what every cluster has"
check_output "built-in groups are registered" '^v1\.apps +Local +True' k get apiservices
check_equal "the core group too" 18000 "$(api_get $SERVICES/v1. .spec.groupPriorityMinimum)"
check_output "componentstatuses" '^etcd-0 +Healthy +ok' k get cs
check_output "say who does not run" 'connection refused' api_get /api/v1/componentstatuses/scheduler '.conditions[0].message'
check_equal "extension servers are told whom to believe" '["front-proxy-client"] ["X-Remote-User"]' "$(api_get \
    /api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication '.data | "\(.["requestheader-allowed-names"]) \(.["requestheader-username-headers"])"')"
DEFINITION=/apis/apiextensions.k8s.io/v1/customresourcedefinitions/nets.boat.example
api_apply $DEFINITION '{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: nets.boat.example}, spec: {group: boat.example,
    scope: Cluster, names: {plural: nets, kind: Net}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}'
comes_to "a definition's group is registered" '^True Local' available v1.boat.example
api_status $DEFINITION -X DELETE >/dev/null
comes_to "as long as it is there" '^404' api_status $SERVICES/v1.boat.example

echo "-- until it is available"
register fish.example v1 "caBundle: $(base64 -w0 "$WORK/front-proxy.crt")"
comes_to "without its Service" '^False ServiceNotFound: service/fish in "default" is not present' available v1.fish.example
comes_to "requests get 503" '^503' api_status $FISH/flounders
check_equal "and discovery calls it stale" Stale "$(api_get /apis '.items[] | select(.metadata.name == "fish.example").versions[0].freshness' -H "$AGGREGATED")"
service '{clusterIP: None, ports: [{port: 1}]}'
comes_to "without its port" '^False ServicePortError' available v1.fish.example
service "{clusterIP: None, ports: [{port: $PORT}]}"
comes_to "without endpoints" '^False EndpointsNotFound' available v1.fish.example
api_status /api/v1/namespaces/default/services/fish -X DELETE >/dev/null
service '{type: ExternalName, externalName: localhost}'
/usr/bin/python3 tests/integration/api/aggregation/server.py "$WORK" $PORT 2>"$WORK/server.log" &
SERVER=$!
CP_PIDS+=("$SERVER")
comes_to "with a certificate of another authority" '^True Passed' available v1.fish.example
check_equal "... which gets no request" 503 "$(api_status $FISH/flounders)"
register fish.example v1 "caBundle: $(base64 -w0 "$WORK/fish.crt")"
comes_to "and with all in place" '^True Passed: all checks passed' available v1.fish.example

echo "-- discovery and OpenAPI"
comes_to "kubectl finds it by its short name" '^flounder.fish.example/flo$' k get fl -o name
check_equal "plain discovery has the group" fish.example/v1 "$(api_get /apis/fish.example .preferredVersion.groupVersion)"
check_equal "a subresource gets a parent, and what is no verb is left out" 'get,list depth' \
    "$(api_get /apis '.items[] | select(.metadata.name == "fish.example").versions[0].resources | "\(.[0].verbs | join(",")) \(.[1].subresources[0].subresource)"' -H "$AGGREGATED")"
title() { api_get "$(api_get /openapi/v3 '.paths["apis/fish.example/v1"].serverRelativeURL // "/"')" .info.title; }
comes_to "OpenAPI v3 leads to its document" '^fish$' title
comes_to "kubectl explains it by v2" 'A flat fish' k explain flounders --output=plaintext-openapiv2
check_equal "where it changes nothing of ours" '["pretty",null,null,"object"]' "$(api_get /openapi/v2 '[.paths["/apis/fish.example/v1/flounders"].parameters[0].name,
    .paths["/api/v1/pods"]["x-taken"], .definitions.Unused, .definitions["io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"].type]')"

check_output "an owner's kind is looked up there" "you can't set finalizers on" api_get /api/v1/namespaces/default/events .message \
    -H 'Impersonate-User: system:kube-scheduler' --json '{"involvedObject": {"namespace": "default"}, "metadata": {"name": "owned",
    "ownerReferences": [{"apiVersion": "fish.example/v1", "kind": "Flounder", "name": "flo", "uid": "1", "blockOwnerDeletion": true}]}}'

echo "-- parameters of a policy"
ADMISSION=admissionregistration.k8s.io/v1
bind_policy() { # paramRef
    api_apply /apis/$ADMISSION/validatingadmissionpolicybindings/fish "{apiVersion: $ADMISSION, kind: ValidatingAdmissionPolicyBinding,
        metadata: {name: fish}, spec: {policyName: fish, validationActions: [Deny], paramRef: {$1, parameterNotFoundAction: Deny}}}"
}
new_secret() { api_get '/api/v1/namespaces/default/secrets?dryRun=All' '.message // .kind' --json "{\"metadata\": {\"name\": \"$1\"}}"; }
api_apply /apis/$ADMISSION/validatingadmissionpolicies/fish "{apiVersion: $ADMISSION, kind: ValidatingAdmissionPolicy, metadata: {name: fish},
    spec: {paramKind: {apiVersion: fish.example/v1, kind: Flounder}, validations: [{expression: object.metadata.name != params.metadata.name}],
    matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], resources: [secrets], operations: [CREATE]}]}}}"
bind_policy 'name: flo'
comes_to "one is read by its name" 'denied request: failed expression' new_secret flo
check_equal "and lets other objects pass" Secret "$(new_secret other)"
bind_policy 'selector: {matchLabels: {is: round}}'
comes_to "a selector may find none" 'no params found' new_secret other
bind_policy 'selector: {}'
comes_to "or all" '^Secret$' new_secret other

echo "-- requests"
check_equal "arrive as they were sent, from the front proxy" "$FISH/flounders?a=%2F hello front-proxy-client" "$(api_get "$FISH/flounders?a=%2F" '"\(.path) \(.body) \(.client)"' -d hello)"
WHO='.headers | [.["x-remote-user"], .["x-remote-group"], .["x-remote-extra-a%2fb"], .authorization, .["impersonate-user"]]'
check_equal "with the user, whatever the client claims" '[["kubernetes-admin"],["system:masters","system:authenticated"],null,null,null]' \
    "$(api_get $FISH/flounders "$WHO" -H 'x-remote-user: eve' -H 'X-Remote-Group: g' -H 'X-Remote-Extra-a%2Fb: c' -H 'Authorization: Basic eDp5')"
check_equal "or with who is impersonated" '[["ann"],["system:masters","system:authenticated"],["c"],null,null]' \
    "$(api_get $FISH/flounders "$WHO" -H 'Impersonate-User: ann' -H 'Impersonate-Group: system:masters' -H 'Impersonate-Extra-a%2Fb: c')"
check_equal "only when RBAC allows them" 403 "$(api_status $FISH/flounders -H 'Impersonate-User: ann')"
check_output "events of a watch come at once" ADDED up_to 10 ADDED "${CURL[@]}" -N "$API$FISH/flounders?watch=1"
check_output "an upgrade is a tunnel" 'tunnel for kubernetes-admin' "${CURL[@]}" --http1.1 -H 'Connection: Upgrade' -H 'Upgrade: echo' "$API$FISH/flounders/flo/console"
check_equal "a redirection is not passed on" 502 "$(api_status $FISH/moved)"
check_equal "another version is not its" 404 "$(api_status ${FISH}0/flounders)"
register metrics.k8s.io v1beta1 'insecureSkipTLSVerify: true'
comes_to "a metrics server takes the place of the built-in metrics" front-proxy-client api_get /apis/metrics.k8s.io/v1beta1/nodes .client
check_equal "whose v1 leaves discovery" '["v1beta1"]' "$(api_get /apis/metrics.k8s.io '[.versions[].version]')"
check_equal "and is not served" "404 404" "$(api_status /apis/metrics.k8s.io/v1) $(api_status /apis/metrics.k8s.io/v1/nodes)"
check_lacks "or listed in OpenAPI" 'metrics.k8s.io/v1$' api_get /openapi/v3 '.paths | keys[]'
api_status $SERVICES/v1beta1.metrics.k8s.io -X DELETE >/dev/null
comes_to "until it is removed" NodeMetricsList api_get /apis/metrics.k8s.io/v1beta1/nodes .kind
check_equal "then v1 is back" metrics.k8s.io/v1 "$(api_get /apis/metrics.k8s.io/v1/pods .apiVersion)"

echo "-- changes"
patch_service() { api_get "$SERVICES/v1.fish.example$1" "$4" -X PATCH -H "Content-Type: application/$2-patch+json" -d "$3"; } # subresource, type, patch, filter
with_condition() { api_get $SERVICES/v1.fish.example/status ".status.conditions += [{type: \"$1\", status: \"True\", lastTransitionTime: null}] | $2"; }
replace_status() { with_condition Replaced . | "${CURL[@]}" -f -X PUT --json @- "$API$SERVICES/v1.fish.example/status"; }
check_equal "its priority is patched" 400 "$(patch_service '' merge '{"spec": {"versionPriority": 400}}' .spec.versionPriority)"
check_equal "which does not interrupt requests" 200 "$(api_status $FISH/flounders)"
check_equal "a strategic patch works" fish "$(patch_service '' strategic-merge '{"metadata": {"labels": {"is": "fish"}}}' .metadata.labels.is)"
check "its status is replaced" eventually 10 replace_status
check_equal "and patched" 3 "$(patch_service /status merge "$(with_condition Patched '{status}')" '.status.conditions | length')"

echo "-- deaths"
control_plane_kill "${CP_APISERVER[0]}"
CP_APISERVER_FLAGS+=(--enable-aggregator-routing)
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -f "$API/readyz"
check_equal "an apiserver that starts anew passes its first request on" 200 "$(api_status $FISH/flounders)"
# No kube-proxy runs here, so only an endpoint can be reached. The API refuses one on the loopback network.
ip address replace 192.0.2.7/32 dev lo
api_status /api/v1/namespaces/default/services/fish -X DELETE >/dev/null
service "{ports: [{name: https, port: $PORT}]}"
comes_to "with --enable-aggregator-routing, a Service without endpoints is 503" '^503' api_status $FISH/flounders
api_apply /apis/discovery.k8s.io/v1/namespaces/default/endpointslices/fish "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
    metadata: {name: fish, labels: {kubernetes.io/service-name: fish}}, addressType: IPv4, ports: [{name: other, port: 1}, {name: https, port: $PORT}],
    endpoints: [{addresses: [192.0.2.8], conditions: {ready: false}}, {addresses: [192.0.2.7]}]}"
comes_to "and one with a ready endpoint is available" '^True Passed' available v1.fish.example
check_equal "every request goes to that one" 200200200200 "$(for _ in 1 2 3 4; do api_status $FISH/flounders; done | tr -d '\n')"
control_plane_kill "$SERVER"
check_equal "a dead server is 503" 503 "$(api_status $FISH/flounders)"
comes_to "and not available" '^False FailedDiscoveryCheck' available v1.fish.example
check_output "a policy with its parameters fails closed" 'denied request: failed to configure binding' new_secret other
check "kubectl goes on with the rest" k get namespaces
check_equal "the other conditions stay" '["Available","Replaced","Patched"]' "$(api_get $SERVICES/v1.fish.example '[.status.conditions[].type]')"
api_status "$SERVICES?labelSelector=is=fish" -X DELETE >/dev/null
comes_to "without its APIService the group is gone" '^404' api_status /apis/fish.example
finish
