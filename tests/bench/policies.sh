#!/usr/bin/env bash
# What ten ValidatingAdmissionPolicies add to the processor time of creating a Deployment, here and in the real kube-apiserver.
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
. tests/conformance/peer-apiserver.sh
both_apiservers_start "${PORT:-35500}"
python3 -B tests/bench/policies.py "$CP_DIR/pki" "$API" "${CP_APISERVER[0]}" "$PEER_API" "$PEER_PID"
