#!/usr/bin/env bash
# Replays the kept scenarios of kube-proxy against Kubernetes' recorded results; see tests/conformance/scenarios/README.md.
cd "$(dirname "$0")/../../.." || exit 1
exec tests/conformance/scenarios/run replay tests/conformance/scenarios/kept/proxy
