#!/usr/bin/env bash
# The DNS server gets the same addresses from faulty upstream servers as the C library does.
# suite: tier=ci seconds=13 covers=addons/dns
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/integration/network/corefile/servers.sh

# What is tested | the number of addresses | the servers' behaviours, see dns-upstreams/servers.py | options of resolv.conf
mapfile -t CASES <<'TABLE'
an answer after 2 s | 1 | slow
an answer after 7 s | 1 | slowest
a slow server before a failing one | 1 | slower servfail
FORMERR for EDNS | 1 | edns+formerr
FORMERR without a question for EDNS | 1 | edns+formerr+bare
NOTIMP for EDNS | 1 | edns+notimp
SERVFAIL for EDNS | 1 | edns+servfail
BADVERS for EDNS | 1 | edns+badvers
NXDOMAIN for EDNS | 1 | edns+nxdomain
no answer to EDNS | 1 | edns+silent
FORMERR for EDNS, and a second server that lacks the name | 1 | edns+formerr slower+nxdomain
no answer to EDNS, and a second server that lacks the name | 1 | edns+silent slower+nxdomain
a truncated response that ends inside a record | 100 | big+cut
the same from a slow server without EDNS | 100 | slow+big+cut+edns+formerr
a datagram of 6 KB | 400 | huge+no-tcp
UDP only | 1 | no-tcp
TCP only | 1 | no-udp | use-vc
a closed port first | 1 | no-udp+no-tcp good
two silent servers first | 1 | silent silent good
REFUSED and SERVFAIL first | 1 | refused+bare servfail good
a server without recursion first | 1 | lame good
a question in other letters | 1 | capitals
a damaged additional section | 1 | bad-additional
bytes after the last record | 1 | padded
forged responses before the right one | 1 | forged
TABLE

read_case() { # index
    IFS='|' read -r what count behaviours options <<<"${CASES[$1]}"
    what=${what% } count=${count// /}
}

# look_up RESOLV_CONF: prints the number of addresses, and the lowest.
look_up() {
    unshare --mount sh -c 'mount --bind "$0" /etc/resolv.conf && exec getent -s dns --no-addrconfig ahostsv4 nas.test.' "$1" 2>&1 |
        awk '$2 == "STREAM" {print $1}' | sort -V | awk 'NR == 1 {first = $1} END {print NR, first}'
}

start_servers || { fail "the API starts"; finish; exit; }
upstreams=()
for i in "${!CASES[@]}"; do
    read_case "$i"
    echo "options attempts:5 $options" >"$WORK/node.$i"
    for behaviour in $behaviours; do
        upstreams+=("127.0.1.$((${#upstreams[@]} + 1))=$behaviour")
        echo "nameserver 127.0.1.${#upstreams[@]}" >>"$WORK/node.$i"
    done
    printf 'options attempts:5\nnameserver 127.0.2.%s\n' "$i" >"$WORK/pod.$i"
    start_dns "127.0.2.$i" --resolv-conf="$WORK/node.$i" --metrics-port=0
done
python3 tests/integration/network/dns-upstreams/servers.py "${upstreams[@]}" >"$WORK/servers.log" 2>&1 &
CP_PIDS+=($!)
comes_to "the upstream servers start" '^listening$' cat "$WORK/servers.log"
all_serve() {
    for i in "${!CASES[@]}"; do
        output_matches '^10.96.0.7$' dig +short +tries=1 "@127.0.2.$i" web.default.svc.cluster.local || return
    done
}
check "so does a DNS server for each case" eventually 30 all_serve

lookups=()
for file in "$WORK"/{node,pod}.*; do
    look_up "$file" >"$file.found" &
    lookups+=($!)
done
wait "${lookups[@]}"
for i in "${!CASES[@]}"; do
    read_case "$i"
    check_equal "$what" "node: $count 203.0.113.1, pod: $count 203.0.113.1" "node: $(<"$WORK/node.$i.found"), pod: $(<"$WORK/pod.$i.found")"
done
finish
