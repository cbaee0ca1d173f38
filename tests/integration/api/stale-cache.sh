#!/usr/bin/env bash
# Server-side apply on an apiserver whose cache has not yet seen that another one created the object.
# suite: tier=ci seconds=5 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-26480}"
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
mkdir "$CP_DIR/late"
ln -s ../pki "$CP_DIR/late/pki"
python3 -B tests/integration/api/stale-cache.py "$CP_DIR/late/m0.sock" "$CP_DIR/m0.sock" &
CP_PIDS+=($!)
CP_DIR=$CP_DIR/late control_plane_apiserver 1
eventually 20 "${CURL[@]}" -fo /dev/null "$API2/readyz" || exit 1
CLAIMS=/api/v1/namespaces/default/persistentvolumeclaims

apply_late() { # name, spec; prints the headers and the object
    "${CURL[@]}" -i -A test -X PATCH -H 'Content-Type: application/apply-patch+yaml' "$API2$CLAIMS/$1?fieldManager=late" \
        --data-binary "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1, labels: {late: here}}, spec: $2}" | tr -d '\r\n'
}
create_then_apply() { # name, spec
    api_apply "$CLAIMS/$1" "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1, labels: {early: here}}, spec: $SPEC}" &&
        apply_late "$@"
}
SPEC='{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}'
MERGED='^HTTP/2 200 .*"early":"here","late":"here"'

check_output "a whole configuration is merged into the unseen object" "$MERGED" create_then_apply whole "$SPEC"
check_output "a configuration that could not create an object is merged into the unseen one" "$MERGED" create_then_apply part '{}'
check_output "an apply conflicts with the unseen object's manager" \
    '^HTTP/2 409 .*conflict with \\"test' create_then_apply other "${SPEC/1Gi/2Gi}"
check_output "an apply that cannot create its object is refused" '^HTTP/2 422 .*spec.accessModes: Required' apply_late invalid '{}'
check_output "an apply creates an object that is absent" '^HTTP/2 201 ' apply_late new "$SPEC"
finish
