#!/bin/bash
# etcd-lite-full-disks.sh [ROUNDS [SEED]]: real file systems fill up during elections. Needs root for the mounts.
# suite: tier=full seconds=25 covers=etcd-lite
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
exec unshare --mount python3 -B tests/integration/store/etcd-lite-full-disks.py "$@"
