# shellcheck shell=bash disable=SC2154
# Sourced by setting-changes.sh.
echo "-- the backup from before an upgrade"
add_settings ''
check_output "a release with a newer data format is installed" 'cannot be rolled back' install_variant one has_newer_format
backup=$(sed -n 's/^The backup is \(.*\)\.$/\1/p' <<<"$LAST_OUTPUT")
for name in a b c d; do
    sleep 1 # a backup's name has the time in seconds
    check "a setting is changed" change "clusterName: $name"
done
check "the backup is still there" on one test -f "$backup"
check_equal "beside the last three" 4 "$(find "$root/var/lib/skiff/backups" -name 'upgrade-*' | wc -l)"

echo "-- encryption"
encrypt_with() { echo "{apiServer: {extraArgs: {encryption-provider-config: /etc/$1.yaml}}${2:+, $2}}"; }
sed 's/\[secrets\]/[secrets, configmaps]/' "$root$PKI/encryption.yaml" >"$root/etc/wider.yaml"
sed 's/key1/key2/' "$root$PKI/encryption.yaml" >"$root/etc/renamed.yaml"
check_fails "a configuration without a key that is in use is refused" \
    'nothing was changed: apiServer.extraArgs.encryption-provider-config: .*/registry/secrets/' change "$(encrypt_with renamed)"
add_settings "$(encrypt_with wider 'scheduler: {extraArgs: {v: 3}}')"
begin_upgrade one scheduler --v=3
recovers "a trial encrypts a ConfigMap" k create configmap encrypted
cut_power one && power_on one
recovers "the power is cut, and the change is rolled back" is_rolled_back one
check "the ConfigMap can be read" k get configmap encrypted
check_lacks "the rest of the change is gone" '--v=3' command_line one scheduler
check_fails "and status says what is not" 'encryption-provider-config had to keep its new value' on one skiff status
must "the change is given up" on one skiff rollback
check "which leaves the encryption in the file" grep -q wider.yaml "$(settings_file)"
remember_settings
on one sh -c 'cp /etc/wider.yaml /etc/wider.yaml.good && sed "s/key1/key2/" /etc/wider.yaml.good >/etc/wider.yaml'
check_fails "a key that is dropped from the same file is noticed too" 'nothing was changed.*no key for it' upgrade
on one cp /etc/wider.yaml.good /etc/wider.yaml

echo "-- an external etcd"
external='etcd: {external: {endpoints: ["http://192.0.2.1:2379"]}}'
start_etcd() {
    etcd --data-dir "$MACHINES/$1" --listen-client-urls http://192.0.2.1:2379 --advertise-client-urls http://192.0.2.1:2379 >"$MACHINES/etcd.log" 2>&1 &
    must "etcd runs with the data \"$1\"" eventually 10 etcdctl --endpoints 192.0.2.1:2379 endpoint health
}
start_etcd empty
check_fails "and is refused" 'etcd.external.endpoints: .*holds no cluster' change $'---\n'"$external"
kill $! && wait $!
must "a backup is written" on one skiff backup /root/move.tar.gz
tar -xzf "$root/root/move.tar.gz" -C "$MACHINES" store.db
must "and restored into etcd" etcdctl snapshot restore "$MACHINES/store.db" --data-dir "$MACHINES/moved"
start_etcd moved
must "the cluster moves there" upgrade
check "with its objects" k get configmap encrypted
check_fails "and cannot return to the outdated local store" 'the local store lacks what was written' on one skiff rollback
add_settings ''
