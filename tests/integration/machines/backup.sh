#!/usr/bin/env bash
# Backups and restores on a machine whose configuration is behind links and whose store has a disk of its own.
# suite: tier=ci seconds=39 needs=machines covers=tools/skiff,etcd-lite
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
. tests/tools/recovery.sh
start_machines one=192.0.2.10 spare=192.0.2.20
root=$MACHINES/one
on one sh -ec 'mkdir -p /srv/config /srv/keys /srv/disk /var/lib/etcd-lite; ln -s ../srv/config /etc/kubernetes; cd /srv/config
    ln -s /srv/keys pki; ln -s /nowhere dangling; ln -s . loop; mkfifo pipe; echo first | tee edited >deleted
    mount --bind /srv/disk /var/lib/etcd-lite'
must "init" on one skiff init --disable ingress,dns
must "a Secret" k create secret generic key --from-literal a=b
must "a write" write a

echo "-- backups"
must "a backup" typed one "Back up"
copy_file one spare cluster.tar.gz
check_output "can be verified on another machine" '^The backup can be restored' typed spare "Test a backup"
check_fails "but not restored there while the cluster runs" 'control plane at 192.0.2.10 still runs' typed spare Restore
head -c -20 "$root/root/cluster.tar.gz" >"$MACHINES/spare/root/short.tar.gz"
check_fails "a truncated one fails the test" 'is damaged' on spare skiff restore --verify /root/short.tar.gz
rm -r "$MACHINES/spare/etc/systemd/system/skiff-.service.d" # the test's own
check_empty "none of this changed that machine" traces spare
mv "$root/srv/keys/sa.key" "$root/root/"
check_fails "a backup that would lack a key fails" 'incomplete.*sa.key' typed one "Back up"
mv "$root/root/sa.key" "$root/srv/keys/"
check "and leaves the earlier file" cmp "$root/root/cluster.tar.gz" "$MACHINES/spare/root/cluster.tar.gz"

echo "-- the target is the user's"
must "an earlier backup is replaced without a question" typed one "Back up"
on one sh -ec 'cd /root; mkdir -p own/kubernetes; touch empty own/store.db own/notes; echo mine >notes; ln -s notes link
    tar -czf own.tar.gz -C own store.db kubernetes notes; ln -s cluster.tar.gz latest; sha256sum empty notes own.tar.gz >sums'
for name in empty notes link own.tar.gz; do
    check_fails "$name is not replaced" 'not a backup.*replaces it' on one skiff backup /root/$name
done
answering() { on one script -qec "${*:2}" /dev/null <<<"$1"; }
check_fails "nor when the answer is no" 'nothing was changed' answering n skiff backup /root/notes
check_fails "a device is never replaced" 'not a regular file' on one skiff backup --yes /dev/null
mv "$root/srv/keys/sa.key" "$root/root/"
check_fails "a confirmed backup fails" 'incomplete.*sa.key' on one skiff backup --yes /root/notes
mv "$root/root/sa.key" "$root/srv/keys/"
check "all of them are unchanged" on one sh -c 'cd /root && sha256sum -c sums'
# shellcheck disable=SC2016
printf '#!/bin/sh\n[ $1 != -czf ] || echo mine >/root/late\nexec /bin/tar "$@"\n' | install /dev/stdin "$root/usr/local/bin/tar"
check_fails "a file that appears meanwhile is not replaced" 'another program has written' on one skiff backup /root/late
rm "$root/usr/local/bin/tar"
check_equal "and keeps its content" mine "$(<"$root/root/late")"
check "the answer yes replaces a file" answering y skiff backup /root/notes
check "and so does --yes" on one skiff backup --yes /root/empty
check "both are backups now" on one sh -c 'skiff backup /root/notes && skiff backup /root/empty'
check "a link to an earlier backup is followed" on one sh -c 'skiff backup /root/latest && test -L /root/latest'

echo "-- full disks"
# with_full DIRECTORIES COMMAND: runs it with a nearly full disk on each of them.
with_full() { on spare unshare --mount sh -ec "for path in $1; do mount -t tmpfs -o size=16k full \$path; done; $2"; }
verify='skiff restore --verify /root/cluster.tar.gz'
check_output "a backup is verified on another disk" '^The backup can be restored' with_full '/var/lib /var/tmp /tmp' "$verify"
check_fails "without any room, the disks are blamed" 'disks are too full.*cannot unpack' \
    with_full '/var/lib /var/tmp /tmp /dev/shm' "mount --bind -o ro /root /root; $verify"
check_lacks "and not the backup" damaged echo "$LAST_OUTPUT"
check_empty "no copy of the keys is left" find "$MACHINES/spare"/{root,tmp,var} -name '*skiff-restore*'
check_fails "a backup to a full disk blames that" '/mnt has 0 MB free' on one unshare --mount sh -c 'mount -t tmpfs -o size=16k,X-mount.mkdir full /mnt; skiff backup /mnt/a'

remember_settings
# shellcheck disable=SC2016
add_settings 'backup: {command: cp "$1" /srv/copies/}'
check_fails "a failing backup.command fails the backup" 'written, but not copied' on one skiff backup '/root/a b;c'
check "and status shows its message" status_says one 'backup.command failed.*/srv/copies'
mkdir "$root/srv/copies"
on one systemctl restart skiff-agent
recovers "the agent retries it" cmp "$root/root/a b;c" "$root/srv/copies/a b;c"
recovers "and status is ok again" on one skiff status

echo "-- restores"
must "a later write" write b
echo second >"$root/srv/config/edited"
rm "$root/srv/config/deleted"
must "a restore" on one skiff restore --yes /root/cluster.tar.gz
check "goes back to the backup" has_writes a
check_equal "brings back a deleted file, and keeps an edited one" "first second" "$(cat "$root"/srv/config/{deleted,edited} | xargs)"
revision() { k get --raw /api/v1/namespaces | jq -r .metadata.resourceVersion; }
seen=$(revision)
must "a second restore" on one skiff restore --yes /root/cluster.tar.gz
check "repeats no revision" test "$(revision)" -gt $((seen + 1000000))
must "the first can still be undone" typed one "Undo a restore"
check "with the later write" has_writes a b

echo "-- a boot without the store's disk"
recovers "the agent has recorded the disk" grep -q mountPoint "$root/srv/config/skiff-store.json"
reboot_machine one
recovers "the store refuses to start" on one sh -c 'journalctl -b -u skiff-etcd-lite | grep "is missing"'
check "status says why" status_says one 'data is missing; waiting for its disk to be mounted on /var/lib/etcd-lite'
check_fails "there is nothing to back up" 'is missing' on one skiff backup
check_fails "or to recover" 'is missing' on one skiff recover --yes
check_empty "nothing is written below the mount point" ls -A "$root/var/lib/etcd-lite"
on one mount --bind /srv/disk /var/lib/etcd-lite
recovers "the cluster continues when the disk arrives" has_writes a b

echo "-- the machine is lost"
cut_power one
at=spare
must "a new one restores the backup" typed spare Restore
check_equal "and can decrypt the Secret" Yg== "$(k get secret key -o 'jsonpath={.data.a}')"

echo "-- removing the package keeps the data"
must "the package is removed" on spare dpkg --remove skiff
must "and installed again" install_package spare "$PACKAGE"
check_equal "the Secret is still there" Yg== "$(k get secret key -o 'jsonpath={.data.a}')"
finish
