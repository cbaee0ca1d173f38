#!/usr/bin/env bash
# What Kubernetes' current conformance tests require where conformance/run skips or lacks them (entry/conformance.py).
# With STORE=etcd and CP_APISERVER_PROGRAM, kube-apiserver gets the same requests.
# suite: tier=ci seconds=4 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[[ -n ${OWN_NETWORK:-} ]] || OWN_NETWORK=1 exec unshare --net bash tests/integration/access/newer-conformance.sh
ip link set lo up && ip address add 192.0.2.7/32 dev lo || exit 1 # the proxy refuses loopback addresses
KUBECTL=$(tests/tools/kubectl) exec bash tests/integration/access/entry.sh conformance
