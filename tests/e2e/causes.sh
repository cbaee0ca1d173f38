#!/usr/bin/env bash
# `kubectl flow` goes from the symptom to the cause, whatever it is asked about, and leaves healthy applications alone.
# It runs one case of tests/integration/flow/ for each source of evidence and each kind of repair. CASES names other cases or subjects.
# suite: tier=full seconds=137 needs=cluster covers=tools/flow
. "$(dirname "$0")/../tools/cluster.sh"
export PATH=$PWD/build/tools:$PATH
# shellcheck disable=SC2086 # a list
add_checks_of /usr/bin/python3 -B tests/integration/flow/live.py ${CASES:-ingress-policy wide-selector crlf memory-unit pull-policy probe-port egress-dns \
    rbac rbac-hidden stale-config rollout-affinity unpublished silent-name silent-port silent-502 changed-value no-target-port \
    service-name released-volume read-only-tmp slow undeclared no-token-needed api-prefix \
    operator-lease webhook-own-pods hook-fails two-node-name-key machine-stopped}

test_namespace causes
flow() { build/bin/flow -n "$NS" "$@"; }
for name in one two; do
    kn run "$name" --image="$BUSYBOX" --override-type=strategic --overrides="{\"spec\": {\"terminationGracePeriodSeconds\": 0,
        \"containers\": [{\"name\": \"$name\", \"envFrom\": [{\"configMapRef\": {\"name\": \"shared\"}}]}]}}" --command -- sleep 9999 >/dev/null
done
comes_to "two pods with one cause are one entry" 'This also affects: Pod two' flow
comes_to "-A names the namespace" '^STUCK: causes: Pod one waits for the ConfigMap shared' flow -A
check_fails "--wait fails with the diagnosis" 'ConfigMap shared, which does not exist' flow --wait --timeout=1s
kn create configmap shared >/dev/null
check "and succeeds when health comes" patiently flow --wait --timeout=40s
comes_to "without a probe, health is only likely" 'Nothing is stuck. \[likely\]' flow pod/one
kn create role lister --verb=get,list --resource=pods >/dev/null
kn create rolebinding lister --role=lister --user=lister >/dev/null
comes_to "with few rights it says what it could not read" 'you may not read: .*logs' flow pod/one --as=lister
check_fails "a pod's sockets need the right to its log" 'Forbidden' k get --raw "/api/v1/namespaces/$NS/pods/one/log?skiffSockets=true" --as=lister
check_fails "-A needs the right to list namespaces" 'cannot list resource "namespaces"' flow -A --as=lister
check_fails "a namespace that does not exist is not healthy" 'does not exist' flow -n nosuch
check_fails "a wrong timeout is refused" 'must be a duration' flow --wait --timeout=soon

echo "== commands"
held() { kn create -f - <<<'{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "held", "finalizers": ["causes.test/keep"]}}'; }
held >/dev/null && kn delete configmap/held --wait=false >/dev/null
command=$(flow configmap/held -o json | jq -r '.diagnosis.findings[0].fix.command')
check_output "a printed command works" 'configmap/held patched' sh -c "$command"
check "the object is created again" eventually 20 held
check_fails "the same command fails on the new object" 'rejected|invalid|test' sh -c "$command"
check_equal "which keeps its finalizer" causes.test/keep "$(kn get configmap/held -o 'jsonpath={.metadata.finalizers[0]}')"
kn patch configmap/held --type=merge -p '{"metadata": {"finalizers": null}}' >/dev/null

echo "== requests to the application"
kn create secret generic login --from-literal=USER=never-saved --dry-run=client -o yaml | kn apply -f - >/dev/null
kn run shop --image="$BUSYBOX" --port=8080 --expose --env=DB_PASSWORD=never-saved --env=URL=db://me:never-saved@db.test \
    --env=OTHER=never-saved --annotations=note=never-saved --override-type=strategic \
    --overrides='{"spec": {"terminationGracePeriodSeconds": 0, "containers": [{"name": "shop", "envFrom": [{"secretRef": {"name": "login"}}]}]}}' \
    --command -- httpd -f -vv -p 8080 -h /tmp >/dev/null
kn create ingress shop --class=nginx --rule='causes.test/send*=shop:8080' >/dev/null
requests() { kn logs shop | sed -n 's/.* url://p' | xargs; }
check "--wait succeeds" patiently flow --wait --timeout=40s
for question in pod/shop ingress/shop -A tcp://shop:8080; do
    check_lacks "$question sends no request" 'test request' flow "$question"
done
check_output "and says what that leaves unchecked" '^Not checked: whether shop does its work' flow pod/shop
check_output "a URL is requested, which is said" '^A test request was sent.* GET http://shop:8080/send/one \(status 404\)' flow http://causes.test/send/one
check_output "so is a route with --send-requests" '^A test request was sent.*/send ' flow ingress/shop --send-requests
comes_to "the application has had only these two" '^/send/one /send$' requests

echo "== saving"
saved=build/cluster/causes.json
for question in pod/shop secret/login; do
    live=$(flow "$question" --save "$saved" -o json 2>/dev/null | jq -c .diagnosis)
    check_equal "$question: the file gives the same diagnosis" "${live:-a diagnosis}" "$(build/bin/flow --load "$saved" -o json | jq -c .diagnosis)"
    check_lacks "and has no credential" "never-saved|$(printf never-saved | base64)" cat "$saved"
done
check_equal "only its owner can read it" 600 "$(stat -c %a "$saved")"
kn create service clusterip lost --tcp=80 >/dev/null
check_fails "a wait that fails saves too" '^Saved to' flow service/lost --wait --timeout=1s --save "$saved"
check_output "with what it saw last" 'selector app=lost matches no pod' build/bin/flow --load "$saved"
rm -f "$saved"
finish
