#!/usr/bin/env bash
# Replays the kept scenarios that wait for Kubernetes' long timers; see tests/conformance/scenarios/README.md.
# suite: tier=full seconds=160 covers=kubelet/csi,kubelet/volume
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
exec tests/conformance/scenarios/run replay tests/conformance/scenarios/kept/slow
