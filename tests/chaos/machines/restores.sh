#!/usr/bin/env bash
# Restores and recoveries that are killed, on data directories of each kind; and scheduled backups in a shared directory.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
. tests/tools/recovery.sh
root=$MACHINES/one
data=/var/lib/etcd-lite/data
prepare_machines strace
new_machine one 192.0.2.10
must "init" on one skiff init --disable ingress,dns
must "a write" write a
must "a backup" on one skiff backup /root/a.tar.gz
must "a later write" write b
with_store_stopped() { on one sh -ec "systemctl stop skiff-etcd-lite; $1; systemctl start --no-block skiff-etcd-lite"; }

echo "-- a plain directory"
must "a restore is killed between its two renames" killed_before_moving $data.new/member restore --yes /root/a.tar.gz
reboot_machine one
check "after a reboot, status says what to do" status_says one 'skiff restore. has not finished'
must "repeating it finishes it" on one skiff restore --yes /root/a.tar.gz
check "with the backup's state" has_writes a
must "it can be undone" on one skiff restore --yes $data.before-restore
check "with the later write" has_writes a b

echo "-- a link to a directory with other files"
with_store_stopped "mkdir -p /srv; mv $data /srv/disk; ln -s /srv/disk $data; echo mine >/srv/disk/notes"
recovers "the store runs there" has_writes a b
on one systemctl stop skiff-etcd-lite
remember_settings
add_settings 'typo: true'
must "a recovery is killed before its first rename" killed_before_moving $data/member recover --yes
must "and then before its second" killed_before_moving $data/data.new/member recover --yes
must "repeating it finishes it" on one skiff recover --yes
check "with all writes" has_writes a b
check "the link is still one" test -L "$root$data"
check "the edited settings are untouched" grep -q typo "$(settings_file)"
must "and do not spoil a backup" on one skiff backup /root/b.tar.gz
add_settings ''

echo "-- a mount point with an old copy below it"
with_store_stopped "rm $data; cp -a /srv/disk $data; mount --bind /srv/disk $data"
must "a restore" on one skiff restore --yes /root/b.tar.gz
must "a write" write c
recovers "the agent has recorded the disk" grep -q mountPoint "$root/etc/kubernetes/skiff-store.json"
reboot_machine one
check "without the disk, the old copy is not used" status_says one 'is an old copy'
on one mount --bind /srv/disk $data
recovers "the cluster continues with the disk" has_writes a b c
with_store_stopped "umount $data; rm -r $data; cp -a /srv/disk $data"
recovers "and when its data is moved off the disk" has_writes a b c
check_equal "the other file is still there" mine "$(cat "$root$data/notes")"

echo "-- scheduled backups"
shared=/srv/shared
foreign=(scheduled-one_keep.tar.gz scheduled-one_20200101T000000Z_0ther000.tar.gz scheduled-two_20200101T000000Z.tar.gz)
older=scheduled-one_20200101T000000Z.tar.gz
on one sh -ec "mkdir $shared; mount -t tmpfs -o size=106m tmpfs $shared; cd $shared; touch -d 2020-01-01 $older ${foreign[*]}"
head -c 700000 /dev/urandom >"$root/root/large"
for name in 1 2 3 4 5 6; do k create secret generic "large-$name" --from-file /root/large >/dev/null; done
add_settings "backup: {directory: $shared, keep: 1, command: sleep 3600}"
on one systemctl restart skiff-agent
recovers "the room that one needs depends on the store's size" status_says one 'has 106 MB free, but a backup needs 1[0-9][0-9] MB'
check "the older backup stays meanwhile" on one test -e $shared/$older
on one mount -o remount,size=200m $shared
recovers "it is deleted once there is a new one" on one test ! -e $shared/$older
check "other files are not" on one ls "${foreign[@]/#/$shared/}"
recovers "backup.command hangs" on one pgrep -xf 'sleep 3600'
check "which does not hold the machine's lock" on one skiff restore --verify /root/a.tar.gz
add_settings "backup: {directory: $shared, command: sleep 3600, timeout: 1s}"
on one systemctl restart skiff-agent
recovers "and ends at backup.timeout" status_says one 'backup.command failed'
must "reset" on one skiff reset --yes
check_equal "leaves only the other file" ./data/notes "$(cd "$root/var/lib/etcd-lite" && find . -type f)"
finish
