#!/usr/bin/env bash
# Replays the kept scenarios of the control plane against Kubernetes' recorded results; see tests/conformance/scenarios/README.md.
# With GENERATED=control:1-300 it runs those scenarios instead and compares nothing, so that `make coverage` shows what they reach.
cd "$(dirname "$0")/../../.." || exit 1
[[ -z ${GENERATED:-} ]] || exec tests/conformance/scenarios/run trace --side skiff "$GENERATED"
exec tests/conformance/scenarios/run replay tests/conformance/scenarios/kept/control
