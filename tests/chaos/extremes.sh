#!/usr/bin/env bash
# A seeded minute of `make test-extremes` (extremes/README.md). Most of its time goes to building the programs with UBSan.
# suite: tier=ci seconds=330 needs=host,uninstrumented covers=apiserver,controller-manager,scheduler,kubelet,kube-proxy
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
exec "$(dirname "$0")/extremes/run" 200 3
