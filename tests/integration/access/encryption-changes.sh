#!/usr/bin/env bash
# Two control planes change their encryption one at a time, and each must always read what the other writes.
# suite: tier=ci seconds=60 needs=machines covers=apiserver,tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
IDENTITY='{identity: {}}'
key() { echo "{aesgcm: {keys: [{name: $1, secret: $(printf '%032d' "$2" | base64)}]}}"; } # name, number

# encrypt MACHINE PROVIDERS [OPTION...]: ConfigMaps get these providers, and Secrets keep theirs.
encrypt() {
    local root=$MACHINES/$1
    { cat "$root/etc/kubernetes/pki/encryption.yaml" && echo "- {resources: [configmaps], providers: [$2]}"; } >"$root/etc/mine.yaml"
    echo 'apiServer: {extraArgs: {encryption-provider-config: /etc/mine.yaml, encryption-provider-config-automatic-reload: false}}' |
        cat "$MACHINES/$1.settings" - >"$root/etc/kubernetes/skiff.yaml"
    on "$1" skiff upgrade --skip-backup "${@:3}"
}
# Each writes a ConfigMap that the other one reads.
exchange() {
    at=one k create configmap "$1-one" && at=two k create configmap "$1-two" &&
        at=two k get configmap "$1-one" && at=one k get configmap "$1-two"
}
rewrite_all() { at=two k label configmaps --all --all-namespaces rewritten=true; }

start_machines one=192.0.2.10 two=192.0.2.20
must "init" on one skiff init --disable ingress,dns
must "a second control plane joins" join_cluster two --control-plane
for machine in one two; do cp "$MACHINES/$machine/etc/kubernetes/skiff.yaml" "$MACHINES/$machine.settings"; done

check_fails "a key that the other lacks cannot be used" \
    'nothing was changed: apiServer.extraArgs.encryption-provider-config: .*192.0.2.20.* could not read the configmaps.*after identity' \
    encrypt one "$(key new 1), $IDENTITY"
must "it can be added in the last position" encrypt one "$IDENTITY, $(key new 1)"
check_fails "another key of the same name does not count" '192.0.2.10.* could not read the configmaps' encrypt two "$(key new 2), $IDENTITY"
must "the same key can be used on the other" encrypt two "$(key new 1), $IDENTITY"
check "both read what both write" exchange first

must "everything is written again with the key" rewrite_all
check_fails "identity cannot go while the other writes with it" 'could not read the configmaps that it writes' encrypt two "$(key new 1)"
must "the first uses the key too" encrypt one "$(key new 1), $IDENTITY"
must "then identity can go" encrypt two "$(key new 1)"
check "both still read what both write" exchange second

on two systemctl stop skiff-apiserver
check_output "a control plane that is down causes a warning" 'cannot check that the control plane at 192.0.2.20' \
    encrypt one "$(key newer 3), $(key new 1), $IDENTITY" --dry-run
finish
