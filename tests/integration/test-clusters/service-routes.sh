#!/usr/bin/env bash
# Webhooks and APIServices under `skiff test`: refused with advice, led to localhost, or skipped.
# suite: tier=ci seconds=15 covers=tools/skiff,apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
. tests/integration/test-clusters/service-routes/lib.sh
service='service: {namespace: default, name: hook}'
install_operator() {
    register_webhook "$service"
    k create -f - >/dev/null <<END
---
{apiVersion: v1, kind: Service, metadata: {name: hook}, spec: {ports: [{port: 443}]}}
---
{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.extra.example.com},
 spec: {group: extra.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, $service}}
---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: toys.example.com},
 spec: {group: example.com, scope: Cluster, names: {kind: Toy, plural: toys},
  conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {$service}}},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}},
             {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}]}}
END
}
convert() { k create --raw /apis/example.com/v2/toys -f - <<<'{"apiVersion": "example.com/v2", "kind": "Toy", "metadata": {"name": "a"}}'; }
advice='--service default/hook=PORT.*--skip-webhooks'
start_webhook

for route in hook=1 default/hook default/hook=0 default/hook=:1; do
    check_fails "--service $route" 'NAMESPACE/SERVICE=PORT' "$SKIFF" test --service $route -- true
done

plane_start && install_operator
check_refusal "a webhook's Service is not dialed" "$advice"
check "nor an APIService's" eventually 10 fails_with "$advice" k get --raw /apis/extra.example.com/v1
check "nor a conversion webhook's" eventually 10 fails_with "$advice" convert
register_webhook 'url: "https://hook.invalid/"'
check_refusal "nor another machine's URL" 'no route to hook.invalid'
k create service externalname outside --external-name hook.invalid >/dev/null
register_webhook 'service: {namespace: default, name: outside}'
check_refusal "nor an ExternalName" 'no route to default/outside'
plane_stop

plane_start --skip-webhooks && install_operator
check "--skip-webhooks: an APIService is available" k wait --for=condition=Available apiservice/v1.extra.example.com --timeout=20s
check "  discovery works" k api-resources
check "  versions are converted without the webhook" eventually 10 convert
check "  and writes pass" write_secret
plane_stop

plane_start --skip-webhooks --service "default/hook=$PORT" --service "default/other:443=$PORT" --service "hook.default.svc=$PORT" && install_operator
check_refusal "--service leads a webhook to localhost" 'from localhost'
comes_to "  and an APIService" APIResourceList k get --raw /apis/extra.example.com/v1
register_webhook "service: {namespace: default, name: other}, caBundle: $BUNDLE"
check_refusal "  with a caBundle, the certificate must have the Service's name" 'certificate'
register_webhook "url: 'https://hook.default.svc/', caBundle: $BUNDLE"
check_refusal "  a URL's host can be led there too" 'from localhost'
finish
