#!/usr/bin/env bash
# Following the advice of `skiff status` about the store, with one, two and three control planes, and with an external etcd.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
. tests/tools/recovery.sh
data=/var/lib/etcd-lite/data
prepare_machines strace
unattended_machine one 192.0.2.10
unattended_machine two 192.0.2.20
unattended_machine three 192.0.2.30
lose_data() { on "$1" sh -ec "systemctl stop skiff-etcd-lite; rm -r $data/member; systemctl start --no-block skiff-etcd-lite"; }
store_call() {
    on one sh -c 'cd /etc/kubernetes/pki && curl -sf --cacert etcd-ca.crt --cert apiserver-etcd-client.crt --key apiserver-etcd-client.key \
        "https://127.0.0.1:2379/v3/$0" -d "$1"' "$@"
}

echo "-- one control plane"
on one mount -t tmpfs -o size=200m,X-mount.mkdir disk /var/lib/etcd-lite
must "init" on one skiff init --disable ingress,dns
must "a write, and a backup" both write a -- on one skiff backup

on one sh -c 'cat /dev/zero >/var/lib/etcd-lite/films' 2>/dev/null
must "a backup needs no room on the store's disk" on one skiff backup "/root/a 'b'.tar.gz"
store_namespace() { on one nsenter --mount --target "$(on one systemctl show -P MainPID skiff-etcd-lite)" "$@"; }
echo 'MemAvailable: 1 kB' >"$MACHINES/one/etc/meminfo"
must "memory is short too" store_namespace mount --bind /etc/meminfo /proc/meminfo
# The log must not change while it is read.
must "a backup still succeeds" eventually 10 on one skiff backup /root/from-log.tar.gz
comes_to "although the store cannot make a snapshot" 'Cannot make a backup.*No space' on one journalctl -u skiff-etcd-lite
free_named_disk() { on one rm "$(advised '(?<=the disk of )\S+')/../films"; }
cured one store-disk-full free_named_disk

snapshots=$data/member/snap
must "the store's snapshots become read-only" store_namespace mount --bind -o ro $snapshots $snapshots
head -c 700000 /dev/urandom >"$MACHINES/one/root/random"
for name in 1 2; do must "a large write" k create secret generic "random-$name" --from-file /root/random; done
cured one member-cannot-write store_namespace umount $snapshots

signal one STOP etcd-lite
cured one store-unresponsive follow one journalctl systemctl

lose_data one
cured one store-data-missing follow one 'skiff restore'
check "with the write" has_writes a

must "an alarm is raised" store_call maintenance/alarm \
    "{\"action\": \"ACTIVATE\", \"alarm\": \"CORRUPT\", \"memberID\": $(store_call maintenance/status {} | jq .header.member_id)}"
cured one store-corrupt follow one 'skiff restore'

must "a restore is killed between its renames" killed_before_moving $data.new/member restore --yes "/root/a 'b'.tar.gz"
cured one replacement-unfinished follow one 'skiff restore '

must "a restore is killed later" interrupted one '*start*skiff-kubelet*' "skiff restore --yes \"/root/a 'b'.tar.gz\""
cured one restart-unfinished follow one 'skiff recover'

set_quota() { change_settings one "etcd: {local: {extraArgs: {quota-backend-bytes: \"$1\"}}}"; }
must "the quota is small" both set_quota 20000000 -- on one skiff upgrade
head -c 300000 /dev/urandom >"$MACHINES/one/root/large"
fill_store() { for name in {1..80}; do k create secret generic "large-$name" --from-file /root/large || return; done; }
must "and is exceeded" fails_with 'failed to create secret' fill_store
cured one store-over-quota both set_quota 45000000 -- follow one 'skiff upgrade'

echo "-- a second copy of the cluster"
must "a backup" both on one skiff backup /root/copy.tar.gz -- copy_file one two copy.tar.gz
block two prerouting 'iif eth0'
must "is restored where the original cannot be seen" on two skiff restore /root/copy.tar.gz
unblock two
reset_named_copy() { advised "a second copy of this cluster runs at ${ADDRESS[two]}" && follow two 'skiff reset'; }
cured one agent-task-failed reset_named_copy

echo "-- two control planes"
must "a second one joins" join_cluster two --control-plane
knows_one() { grep -F 192.0.2.10 "$MACHINES/two/etc/kubernetes/skiff-store.json"; }
recovers "and records the members" knows_one
damage_store two
# Its status then leads on to joining again.
recover_without_two() {
    follow one 'skiff recover' && on one skiff leave two --yes &&
        eventually 20 reports two "$1" && follow two 'skiff reset' && follow_join two
}
cured two member-damaged recover_without_two member-replaced
recovers "it records the members" knows_one
lose_data two
cured two member-data-missing recover_without_two member-removed

echo "-- three control planes"
must "a third one joins" join_cluster three --control-plane
block three prerouting 'tcp dport 2380' && block three prerouting 'tcp sport 2380'
allow_named_port() { port=$(advised '(?<=TCP port )\d+') && allow three "tcp dport $port" && allow three "tcp sport $port"; }
cured three member-cut-off allow_named_port

must "a member stops, and cannot store snapshots" on three sh -c "systemctl stop skiff-etcd-lite && chmod 500 $snapshots"
overwrite_secret() { for _ in {1..30}; do k annotate --overwrite secret large "n=$RANDOM" || return; done; }
must "the others write more than their log keeps" both k create secret generic large --from-file /root/random -- overwrite_secret
must "it starts again" on three systemctl start skiff-etcd-lite
cured one member-behind on three chmod 700 $snapshots

cut_power three
must "it is lost" eventually 20 declare_lost three
cured one member-down,node-not-ready follow one 'skiff leave'
power_on three
cured three member-removed both follow three 'skiff reset' -- follow_join three
check "all have the write" has_writes a

echo "-- an external etcd, and a control plane without pods"
for machine in one two three; do must "$machine is reset" on $machine skiff reset --yes; done
start_etcd() {
    etcd --name "m$1" --data-dir "$MACHINES/etcd-$1" --initial-cluster "$(printf 'm%d=http://127.0.0.1:2400%d\n' 1 1 2 2 3 3 | paste -sd,)" \
        --{listen,initial-advertise}-peer-urls="http://127.0.0.1:2400$1" --{listen,advertise}-client-urls="http://192.0.2.1:2300$1" \
        >>"$MACHINES/etcd.log" 2>&1 &
    echo $! >"$MACHINES/etcd-$1.pid"
    disown
}
stop_etcd() { kill -KILL "$(<"$MACHINES/etcd-$1.pid")"; }
for number in 1 2 3; do start_etcd $number; done
cat >"$MACHINES/one/root/external.yaml" <<'YAML'
nodeRegistration: {enabled: false}
etcd: {external: {endpoints: ["http://192.0.2.1:23001"]}}
YAML
must "init" on one skiff init --config /root/external.yaml --disable ingress,dns
cured one no-nodes follow_join two
stop_etcd 3
start_named_member() { start_etcd "$(advised '(?<=m)\d(?= does not answer)')"; }
cured one etcd-member-down start_named_member
stop_etcd 2 && stop_etcd 3
cured one etcd-down both start_etcd 2 -- start_etcd 3
for number in 1 2 3; do stop_etcd $number; done
finish
