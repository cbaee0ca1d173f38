#!/usr/bin/env bash
# Replays the kept scenarios of kube-proxy against Kubernetes' recorded results; see tests/conformance/scenarios/README.md.
# suite: tier=ci seconds=10 covers=kube-proxy
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
exec tests/conformance/scenarios/run replay tests/conformance/scenarios/kept/proxy
