#!/usr/bin/env bash
# The apiserver's Lease in kube-system. CP_APISERVER_PROGRAM may name kube-apiserver, with STORE=etcd.
# suite: tier=ci seconds=3 covers=apiserver/server/identity.c
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
control_plane_prepare "$(mktemp -d -t skiff-identity-XXXXXX)" "${SKIFF_TEST_PORT:-24300}" "${STORE:-lite}"
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_APISERVER_FLAGS=(--advertise-address=192.0.2.7)
CP_LAUNCHER=on_node_1 CP_SINGLE=1
on_node_1() { exec unshare --uts sh -c 'hostname node-1 && exec "$@"' sh "$@"; }
control_plane_member 0
control_plane_apiserver 0
LEASES=/apis/coordination.k8s.io/v1/namespaces/kube-system/leases LABEL=apiserver.kubernetes.io/identity
NAME=apiserver-lgabes5ywnaqeagh5dny4zlzs4
identities() { api_get "$LEASES?labelSelector=$LABEL=kube-apiserver" "[.items[] | $1] | join(\" \")"; }
spec() { api_get "$LEASES/$NAME" ".spec.$1"; }
lease() { # name, labels, time of renewal
    api_apply "$LEASES/$1" "{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: $1, labels: {$2}},
        spec: {leaseDurationSeconds: 3600, renewTime: '$(date -ud "$3" +%FT%T.000000Z)'}}"
}

comes_to "the apiserver has a Lease with Kubernetes' name for its host" "^$NAME node-1 3600$" \
    identities '.metadata.name, .metadata.labels["kubernetes.io/hostname"], .spec.leaseDurationSeconds'
before=$(spec holderIdentity) renewed=$(spec renewTime)
lease expired "$LABEL: kube-apiserver" '-2 hours'
lease recent "$LABEL: kube-apiserver" '-30 minutes'
lease other '' '-2 hours'
control_plane_kill "${CP_APISERVER[0]}"
control_plane_apiserver 0
comes_to "after a restart, only the expired Lease of an apiserver is gone" "^$NAME other recent$" \
    api_get $LEASES '[.items[].metadata.name] | join(" ")'
comes_to "and its own is renewed and keeps its holder" "^true $before$" \
    api_get "$LEASES/$NAME" "\"\\(.spec.renewTime != \"$renewed\") \\(.spec.holderIdentity)\""
finish
