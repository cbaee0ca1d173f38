#!/usr/bin/env bash
# The README's `make up`, up to the demo's answer, on a bare root of this machine's Debian release. The root is set up outside
# tests/tools/apart, because its packages come by the network.
# suite: tier=ci seconds=437 needs=host,uninstrumented covers=deploy,README.md,tests/platform/debian
# It needs uninstrumented programs, because it compiles its own.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
BUSY=1 SHARE_OBJECTS=1 exec tests/platform/debian/newcomer "$release" 'make (up|down)|^export KUBECONFIG|^kubectl|^curl'
