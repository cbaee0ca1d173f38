#!/usr/bin/env bash
# tests/tools/delay-link, between two hosts on a bridge.
# suite: tier=full seconds=3 needs=host covers=tests/tools
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[ "${1:-}" = inside ] || exec tests/tools/apart tests/integration/harness/delay-link.sh inside

plug_in() { # NUMBER
    ip link add "port$1" type veth peer name eth0 address "02:00:00:00:00:0$1" netns "host$1"
    ip link set "port$1" master switch up
    ip -n "host$1" address add "10.89.0.$1/24" dev eth0
    ip -n "host$1" link set eth0 up
}
fetch() { ip netns exec host1 curl -fsS --noproxy '*' --max-time 60 "$@" http://10.89.0.2/Makefile; }
arrives_intact() { fetch | cmp - Makefile; }
connects_no_sooner_than() { fetch -o /dev/null -w '%{time_connect}\n' | awk -v least="$1" '{ print; exit $1 < least }'; }

ip link add switch up type bridge
for n in 1 2; do ip netns add host$n && plug_in $n; done
ip netns exec host2 /usr/bin/python3 -m http.server 80 >/dev/null 2>&1 &
eventually 10 fetch

read -r _ < <(exec tests/tools/delay-link switch 100 20)
delay=$!
check "data arrives intact" arrives_intact
check "both directions are delayed" connects_no_sooner_than 0.16
ip link delete port2
plug_in 2
check "a port that was replaced carries data" arrives_intact
check "a port that was replaced is delayed" eventually 10 connects_no_sooner_than 0.16
kill $delay
wait $delay
check_empty "no rule is left behind" nft list ruleset

read -r _ < <(exec tests/tools/delay-link port1 100)
check "a single port is delayed" connects_no_sooner_than 0.1
check_fails "an unknown device is refused" 'there is no device' tests/tools/delay-link absent 100
finish
