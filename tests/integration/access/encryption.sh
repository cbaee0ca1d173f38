#!/usr/bin/env bash
# Encryption at rest: every provider, rotation of keys, a server that lacks a key, and what the store's files hold afterwards.
# suite: tier=ci seconds=22 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
WORK=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
. tests/integration/access/encryption/lib.sh
CP_SINGLE=1
control_plane_start "$WORK/cp" 24800 || { fail "the control plane starts"; finish; exit; }
restart() { # index: with a configuration file of its own
    control_plane_kill "${CP_APISERVER[$1]}"
    CP_APISERVER_FLAGS=(--encryption-provider-config="$WORK/$1.yaml" --encryption-provider-config-automatic-reload)
    control_plane_apiserver "$1"
}
second() { API=$API2 "$@"; }

echo "-- files that are refused"
refused() { # what, regex, resources
    echo "{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [$3]}" >"$WORK/bad.yaml"
    check_fails "$1" "$2" timeout 60 build/bin/apiserver --etcd-servers=http://127.0.0.1:1 --tls-cert-file=x --tls-private-key-file=x --encryption-provider-config="$WORK/bad.yaml"
}
PLAIN='{identity: {}}'
refused "a short key" 'providers\[0\]: keys\[0\]: secret is not of the expected length, got 16' "{resources: [secrets], providers: [$(provider secretbox 16)]}"
refused "a misspelt provider" 'unknown field .*aesgmc' "{resources: [secrets], providers: [$(provider aesgmc 16)]}"
refused "a kind for a resource" 'without capital letters' "{resources: [Secret], providers: [$PLAIN]}"
refused "an entry that is never reached" 'is masked by earlier rule' "{resources: ['*.'], providers: [$PLAIN]}, {resources: [secrets], providers: [$PLAIN]}"
refused "KMS v1" 'only v2' "{resources: [secrets], providers: [{kms: {name: a, endpoint: 'unix:///x'}}]}"

echo "-- one provider after the other"
secret_make old
check_output "a Secret from before is plain" swordfish000 stored secrets/default/old
PROVIDERS=$PLAIN
for i in 0 1; do write_configuration "$WORK/$i.yaml" "$PROVIDERS" && restart $i; done
eventually 20 "${CURL[@]}" -f "$API/readyz" "$API2/readyz"
for cipher in aescbc:32 aesgcm:16 aesgcm:24 secretbox:32; do
    PROVIDERS="$(provider "${cipher%:*}" "${cipher#*:}"), $PROVIDERS"
    write_configuration "$WORK/0.yaml" "$PROVIDERS"
    comes_to "$cipher: an update without a change encrypts it anew" "^k8s:enc:${cipher%:*}:v1:k${cipher#*:}:" secret_rewrite old
    check_output "a server without the key does not say that it is gone" 'unable to transform key "/registry/secrets/default/old"' second secret_read old
    check_equal "nor lists without it, and serves all else" "500 500 200" \
        "$(second api_status /api/v1/secrets) $(second api_status '/api/v1/secrets?watch=1') $(second api_status /api/v1/namespaces/kube-system/secrets)"
    write_configuration "$WORK/1.yaml" "$PROVIDERS"
    comes_to "with the key it reads it" '^swordfish000$' second secret_read old
done
check_equal "what has today's key is not written again" "$(stored secrets/default/old)" "$(secret_rewrite old)"
echo 'kind: [' >"$WORK/0.yaml"
comes_to "a broken file is told of" 'Keeping the previous encryption configuration' cat "$CP_DIR/apiserver0.log"
secret_make new
check_output "and changes nothing" '^k8s:enc:secretbox' stored secrets/default/new
api_apply /apis/apiextensions.k8s.io/v1/customresourcedefinitions/nets.boat.example '{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
    metadata: {name: nets.boat.example}, spec: {group: boat.example, scope: Cluster, names: {plural: nets, kind: Net},
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}'
eventually 20 api_apply /apis/boat.example/v1/nets/a '{apiVersion: boat.example/v1, kind: Net, metadata: {name: a}}'
check_output "a custom resource, by its group's wildcard" '^k8s:enc:secretbox' stored boat.example/nets/a
api_apply /api/v1/namespaces/default/services/a '{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {clusterIP: 10.96.0.9, ports: [{port: 1}]}}'
check_output "an address that is written with its Service" '^k8s:enc:secretbox' stored ipaddresses/10.96.0.9
check_output "which itself is not named" '^\{"kind":"Service"' stored services/specs/default/a

echo "-- KMS"
echo first-key >"$WORK/key-id"
kms_start
for i in 0 1; do write_configuration "$WORK/$i.yaml" "$(kms_provider), $PROVIDERS"; done
comes_to "the plugin's key is used" '^k8s:enc:kms:v2:vault:.*first-key' secret_rewrite old
comes_to "the other server has it unwrapped" '^swordfish000$' second secret_read old
echo second-key >"$WORK/key-id"
comes_to "its rotation is followed" 'second-key' secret_rewrite old
control_plane_kill "$KMS_PID"
check "writes go on for a while without the plugin" secret_make meanwhile
restart 0
comes_to "a server that starts waits for it, and says so" 'cannot be read yet.*unable to transform key.*kms.sock' cat "$CP_DIR/apiserver0.log"
kms_start
comes_to "until it is back" '^swordfish000$' secret_read meanwhile
comes_to "custom resources are loaded too" '^a$' api_get /apis/boat.example/v1/nets/a .metadata.name

echo "-- the store's files"
check "its log still has what was once plain" grep -rq swordfish000 "$CP_DIR/m0"
check "history is compacted" store compact --physical "$(api_get /api/v1/namespaces .metadata.resourceVersion)"
check "a backup is made" store snapshot save "$WORK/backup"
control_plane_kill "${CP_MEMBER[0]}"
rm -rf "$CP_DIR/m0"
check "and restored" build/bin/etcd-lite restore "$WORK/backup" --name m0 --data-dir "$CP_DIR/m0" \
    --initial-cluster m0=https://127.0.0.1:24801 --initial-advertise-peer-urls https://127.0.0.1:24801
control_plane_member 0
restart 0
comes_to "all is there" '^swordfish000$' secret_read old
check "more is written" eventually 10 secret_make last
no_plain_secret() { grep -r swordfish000 "$@"; [ $? -eq 1 ]; } # 2 if a file cannot be read
check "and no file holds a plain Secret" no_plain_secret "$CP_DIR/m0" "$WORK/backup"
finish
