#!/usr/bin/env bash
# Replays the kept scenarios of a node with real containers against Kubernetes' recorded results; see tests/conformance/scenarios/README.md.
# With GENERATED=node:1-100 it runs those scenarios instead and compares nothing, so that `make coverage` shows what they reach.
# suite: tier=ci seconds=26 covers=kubelet,runtime/containerd-shim
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
[[ -z ${GENERATED:-} ]] || exec tests/conformance/scenarios/run trace --side skiff "$GENERATED"
exec tests/conformance/scenarios/run replay tests/conformance/scenarios/kept/node
