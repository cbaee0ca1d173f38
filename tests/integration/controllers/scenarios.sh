#!/usr/bin/env bash
# Replays the kept scenarios of the control plane against Kubernetes' recorded results; see tests/conformance/scenarios/README.md.
# With GENERATED=control:1-300 it runs those scenarios instead and compares nothing, so that `make coverage` shows what they reach.
# suite: tier=ci seconds=41 covers=controller-manager,scheduler,common/client
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
[[ -z ${GENERATED:-} ]] || exec tests/conformance/scenarios/run trace --side skiff "$GENERATED"
exec tests/conformance/scenarios/run replay tests/conformance/scenarios/kept/control
