#!/usr/bin/env bash
# The API of ClusterTrustBundles and PodCertificateRequests, and their controllers with their own rights (trust.py).
# suite: tier=ci seconds=5 covers=apiserver,controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25780}" || exit 1
build/bin/controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 --use-service-account-credentials \
    --root-ca-file="$CP_DIR/pki/ca.crt" 2>"$CP_DIR/controllers.log" \
    --controllers=kube-apiserver-serving-clustertrustbundle-publisher-controller,podcertificaterequest-cleaner-controller &
CP_PIDS+=($!)
/usr/bin/python3 -B tests/integration/access/trust.py "$API" "$CP_DIR/pki" "https://127.0.0.1:$CP_PORT" || { tail -n 30 "$CP_DIR/controllers.log"; exit 1; }
