#!/usr/bin/env bash
# What ten ValidatingAdmissionPolicies add to the processor time of creating a Deployment, here and in the real kube-apiserver.
# PEERS=none leaves Kubernetes out.
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/tools/control-plane.sh
. tests/conformance/peer-apiserver.sh
if [[ ${PEERS:-$(sized all none)} == none ]]; then
    trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
    CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${PORT:-35500}" || exit 1
else
    both_apiservers_start "${PORT:-35500}"
fi
CREATES=$(sized 400 5) python3 -B tests/bench/policies.py "$CP_DIR/pki" "$API" "${CP_APISERVER[0]}" ${PEER_API:+"$PEER_API" "$PEER_PID"}
