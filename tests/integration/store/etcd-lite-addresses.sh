#!/usr/bin/env bash
# Members of etcd-lite come back at other peer URLs than the member list has, so that no majority could change the list.
# suite: tier=ci seconds=9 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin addresses 21900
start_at() { # member, the number whose peer URL it takes
    store_start "$1" --listen-peer-urls "$(peer "$2")" --initial-advertise-peer-urls "$(peer "$2")" --peer-discovery-file "$DIR/discovered"
}
restart_at() { # the numbers whose peer URLs members 1, 2 and 3 take
    local member=1 number
    store_kill 1 2 3
    for number; do start_at $((member++)) "$number"; done
}
all_write() { ctl 1 put key "$1" && ctl 2 put key "$1" && ctl 3 put key "$1"; }

for member in 1 2 3; do store_start $member; done
check "three members take writes" eventually 20 all_write first
restart_at 2 1 3
check "so do they when two have swapped their addresses" eventually 20 all_write swapped
restart_at 2 3 1
check "when each has the address of the next" eventually 20 all_write rotated
# Member 2 is at the former address of member 3, and looks for it there. So member 3 has to greet it.
store_kill 1 2 3
start_at 1 2
start_at 2 3
second_leads() {
    local status
    healthy 1 2 && status=$(post 2 maintenance/status) || return
    jq -en 'input | .leader == .header.member_id' <<<"$status" && return
    post 1 maintenance/transfer-leadership "$(jq -c '{targetID: .header.member_id}' <<<"$status")"
    false
}
check "two of them elect the second" eventually 20 second_leads
start_at 3 1
check "and the third, which starts later, finds it" eventually 20 all_write late
restart_at 4 5 3
check "the member that is where it was has a majority" eventually 20 ctl 3 put key alone
update() { ctl 3 member update "$(ctl 3 member list | awk -F', ' -v name="m$1" '$3 == name {print $1}')" --peer-urls "$(peer "$2")"; }
check "which corrects the list" eval 'eventually 20 update 1 4 && eventually 20 update 2 5'
check "so that all take writes" eventually 20 all_write moved
restart_at 6 7 8
printf '%s\n' "no URL" "$(peer 9)" "$(peer 7)" "$(peer 8)" >"$DIR/discovered"
check "and when all have moved, once the discovery file names them" eventually 20 all_write discovered

# The fourth member does not listen at its URL, so it learns its ID but receives no data.
check "a fourth member is added" eventually 20 ctl 1 member add m4 --peer-urls "$(peer 11)"
joining=(--initial-cluster-state existing --initial-cluster "m1=$(peer 6),m2=$(peer 7),m3=$(peer 8),m4=$(peer 11)")
store_start 4 "${joining[@]}" --listen-peer-urls "$(peer 12)" --initial-advertise-peer-urls "$(peer 11)"
check "and begins to join" eventually 20 grep joining "$DIR/m4/member/identity.json"
store_kill 4
store_start 4 "${joining[@]}" --listen-peer-urls "$(peer 13)" --initial-advertise-peer-urls "$(peer 13)"
peer 13 >"$DIR/discovered"
check "it finishes joining at another URL, once the others' discovery file names that" eventually 20 ctl 4 put key joined
finish
