#!/usr/bin/env bash
# Three control planes: one loses its data and is repaired; two are lost, the third recovers, and the two return.
# suite: tier=ci seconds=65 needs=machines covers=tools/skiff,etcd-lite
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
. tests/tools/recovery.sh
start_machines one=192.0.2.10 two=192.0.2.20 three=198.51.100.30
must "init" on one skiff init --disable ingress,dns
must "a second control plane" join_cluster two --control-plane
must "a third" join_cluster three --control-plane
must "a write" write a
check_fails "a cluster with a quorum is not recovered" 'needs no recovery' on one skiff recover --yes

on one sh -c 'systemctl stop skiff-etcd-lite && rm -r /var/lib/etcd-lite/data && systemctl start --no-block skiff-etcd-lite'
recovers "the first member is repaired after it lost its data" has_writes a
recovers "and is healthy" on one skiff status

echo "-- two are lost, and the survivor reboots"
at=two
must "more writes" write b c d
cut_power one
cut_power three
reboot_machine two
recovers "status names the way out" status_says two 'NO LEADER.*skiff recover'
check_output "a backup says that it comes from the log" "read from this machine's log" on two skiff backup /root/late.tar.gz
check_equal "and has all writes" 4 "$(tar -xzOf "$MACHINES/two/root/late.tar.gz" store.db | grep -ao 'configmaps/default/write-.' | sort -u | wc -l)"
must "one command recovers" typed two "A lost quorum"
check "with all writes" has_writes a b c d
check_output "repeating it does nothing" 'Nothing was changed' typed two "A lost quorum"
must "the cluster accepts writes" write e

echo "-- the former majority returns"
power_on one
power_on three
recovers "one stops by itself" is_fenced one two
recovers "and so does the other" is_fenced three two
check_fails "they cannot be recovered beside the cluster" '192.0.2.20 has a quorum' on one skiff recover --yes
must "one is reset" on one skiff reset --yes
must "and joins again" join_cluster one --control-plane
at=one
check "with all writes" has_writes a b c d e
finish
