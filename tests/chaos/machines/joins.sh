# shellcheck shell=bash
# The join of a control plane is interrupted, its address or its membership changes, and the same command finishes it.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
start_machines one=192.0.2.10 two=192.0.2.20 three=192.0.2.30
STORE_DATA=/var/lib/etcd-lite/data
has_members() {
    local pki=/etc/kubernetes/pki names
    names=$(on one curl -sS --cacert $pki/etcd-ca.crt --cert $pki/apiserver-etcd-client.crt --key $pki/apiserver-etcd-client.key \
        --data '{}' https://127.0.0.1:2379/v3/cluster/member/list | jq -r '.members[].name' | sorted)
    expect "the members" "$*" "$names"
}
store_has_logged() { on "$1" journalctl --boot --unit skiff-etcd-lite | grep "$2"; }
forget_added_member() {
    local state=$MACHINES/$1/etc/kubernetes/skiff-state.json
    jq -c 'del(.store.initialCluster, .store.addedMember)' "$state" >"$state.new" && mv "$state"{.new,}
}
must "init" on one skiff init --disable ingress
join=$(on one skiff token create --control-plane)

echo "-- the power fails before the machine has recorded its member"
must "join is interrupted" interrupted two '*start*skiff-etcd-lite*' "$join"
cut_power two && forget_added_member two && boot_at two 192.0.2.21
must "it is finished at another address" on two sh -c "$join"
recovers "the store has two members" has_members one two

echo "-- the power fails before the member's first start"
must "join is interrupted" interrupted three '*start*skiff-etcd-lite*' "$join"
cut_power three && boot_at three 192.0.2.31
recovers "at another address, the store refuses to start" store_has_logged three 'has not finished joining'
check "and takes no member's identity" on three test ! -e $STORE_DATA/member/identity.json

echo "-- the member is removed before the join has finished"
must "join is interrupted later" interrupted three '*start*skiff-apiserver*' "$join"
recovers "its member has started" has_members one three two
must "its member is removed" on one skiff leave three --yes
must "the join is finished" on three sh -c "$join"
recovers "the store has three members" has_members one three two
check "the removed member's data is kept" on three test -e $STORE_DATA.before-restore/member/identity.json
for machine in one two three; do recovers "status finds nothing wrong on $machine" on $machine skiff status; done
finish
