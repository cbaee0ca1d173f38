#!/usr/bin/env bash
# Machines with systemd: the control plane's confinement and ports, revoking access, and rotating the key that encrypts Secrets.
# suite: tier=ci seconds=62 needs=machines covers=tools/skiff,apiserver,deploy/package
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
root=$MACHINES/one
give_up() { on one journalctl -n 60; finish; exit; }
stored_secret() { # name
    local pki=$root/etc/kubernetes/pki
    etcdctl --endpoints=https://192.0.2.10:2379 --cacert="$pki/etcd-ca.crt" --cert="$pki/etcd.crt" --key="$pki/etcd.key" \
        --dial-timeout=30s --command-timeout=30s get --print-value-only "/registry/secrets/default/$1" | tr -c '[:print:]' .
}

prepare_machines
new_machine one 192.0.2.10
. tests/integration/access/security/confinement.sh

echo "-- two control planes and a worker"
timeout=--timeout=$((30 * PATIENCE))s
new_machine two 192.0.2.20
new_machine worker 192.0.2.30
start_cluster() {
    echo 'nodeRegistration: {enabled: false}' | tee "$MACHINES"/{one,two}/root/settings.yaml
    on one skiff init --config /root/settings.yaml --disable ingress,dns "$timeout" &&
        on one skiff token create --control-plane >"$MACHINES/join-control-plane" && join_worker
}
join_worker() { on worker sh -c "$(on one skiff token create) $timeout"; }
check "a control plane and the worker start" start_cluster || give_up
. tests/integration/access/security/ports.sh
. tests/integration/access/security/key-rotation.sh
. tests/integration/access/security/revocation.sh
. tests/integration/access/security/older-backups.sh
finish
