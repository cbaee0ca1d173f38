#!/usr/bin/env bash
# How soon three members of etcd-lite and of etcd accept writes, after a cold start and after losing their leader.
#   tests/bench/elections.sh [DELAY-MS|KILL|STOP ...]     RUNS=5 of each
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
[[ ${1:-} == apart ]] || exec tests/tools/apart bash tests/bench/elections.sh apart "$@"
set -e

add_network() { # BRIDGE PREFIX
    ip link add "$1" up type bridge
    ip address add "$2.254/24" dev "$1"
    for i in 1 2 3; do
        ip link add "$1$i" up master "$1" type veth peer name "$1" netns "m$i"
        ip -n "m$i" address add "$2.$i/24" dev "$1"
        ip -n "m$i" link set "$1" address "02:00:00:00:00:0$i" up
        for other in 1 2 3; do # so that no run waits for ARP
            ip -n "m$i" neighbour add "$2.$other" lladdr "02:00:00:00:00:0$other" dev "$1"
        done
    done
}
for i in 1 2 3; do
    ip netns add "m$i"
    ip -n "m$i" link set lo up
done
add_network peers 10.92.0
add_network clients 10.92.1
RUNS=${RUNS:-$(sized 5 1)} python3 tests/bench/elections.py "${@:2}"
