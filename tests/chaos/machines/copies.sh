#!/usr/bin/env bash
# Two copies of one cluster meet: after a trial restore behind a firewall, and after a real one whose original returns.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
. tests/tools/recovery.sh
start_machines one=192.0.2.10 worker=192.0.2.20 spare=192.0.2.30
must "init" on one skiff init --disable ingress,dns
must "a worker" join_cluster worker
must "a write" write a
must "a backup" on one skiff backup /root/a.tar.gz
must "a later write" write b
copy_file one spare a.tar.gz
worker_finds() { grep -qF "${ADDRESS[$1]}" "$MACHINES/worker/etc/kubernetes/kubelet.conf"; }
worker_follows() { worker_finds "$1" && on worker skiff status; }
signal_kubelet() { on worker systemctl kill --kill-whom=main --signal="$1" skiff-kubelet; }

echo "-- a trial"
on spare nft 'add table ip trial; add chain ip trial in {type filter hook input priority 0;}; add rule ip trial in iif eth0 drop'
must "a restore that cannot see the cluster" on spare skiff restore /root/a.tar.gz
on spare nft delete table ip trial
recovers "stops when it does" is_fenced spare one
recovers "the original is whole" on one skiff status
must "the spare is reset" on spare skiff reset --yes
set_address one 192.0.2.11
recovers "the control plane moves" worker_follows one
check_fails "a restore finds it at its new address" '192.0.2.11 still runs' on spare skiff restore /root/a.tar.gz

echo "-- a real restore"
# A kubelet can wait for a silent server for so long that it misses the time without the original.
must "the worker's kubelet is paused" signal_kubelet STOP
cut_power one
must "a restore while the original is off" on spare skiff restore /root/a.tar.gz
recovers "the worker finds it" worker_finds spare
power_on one
recovers "the original's API is back" on one skiff kubectl get --raw /readyz
signal_kubelet CONT # the agent may be restarting it
recovers "the original returns, and stops" is_fenced one spare
check "the worker stays" worker_follows spare
check "the original's data can be backed up" on one skiff backup
cut_power spare
must "or be used again" on one skiff recover --yes
check "with the later write" has_writes a b
finish
