#!/bin/bash
# etcd-lite-failing-calls.sh [OPTION...]: system calls on a member's data directory fail; see etcd-lite-failing-calls.py.
# suite: tier=ci seconds=14 covers=etcd-lite arguments=--sample=16
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/fail-calls.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
build_fail_calls "$work"
python3 -B tests/integration/store/etcd-lite-failing-calls.py "$FAIL_CALLS" "$@"
