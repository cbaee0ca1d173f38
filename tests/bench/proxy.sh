#!/usr/bin/env bash
# What Services cost: kube-proxy's table at 100, 1,000 and 10,000 Services with 10 endpoints each, and with one large Service, without a cluster.
cd "$(dirname "$0")/../.." || exit 1
. tests/bench/figures.sh
make -s build/lib/kube-proxy.a build/lib/common.a || exit 1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
libs=$(pkg-config --libs libnftables libmnl libnetfilter_conntrack libcurl libcjson gnutls yaml-0.1 zlib)
# shellcheck disable=SC2086
gcc -std=c2x -D_GNU_SOURCE -O2 -Wall -Wextra -I. -Ibuild/gen -o "$work/proxy" tests/bench/proxy.c build/lib/kube-proxy.a \
    build/lib/common.a $libs -pthread -lm || exit 1
echo "kube-proxy, Services x endpoints (goals at 10,000 x 10: whole table 2000 ms, one endpoint 10 ms)"
printf '%-10s %16s %22s %38s\n' "" "whole table" "one endpoint's change" "a new connection (us)"
printf '%-10s %16s %11s %10s %12s %12s %12s\n' Services "(ms)" "median (ms)" "max (ms)" "no NAT" "DNAT rule" "Service"
for size in $(sized "100x10 1000x10 10000x10 1x500 1x5000" 10x10); do
    size=${size/x/ }
    read -r services whole median max direct rule service < <(
        unshare -n bash -c "ip link set lo up && ip addr add 10.89.0.21/32 dev lo && ip route add local 10.128.0.0/9 dev lo &&
            ip route add 10.96.0.0/16 dev lo src 10.89.0.21 &&
            exec '$work/proxy' $size"
    ) || exit 1
    printf '%-10s %16s %11s %10s %12s %12s %12s\n' "$services x ${size#* }" "$whole" "$median" "$max" "$direct" "$rule" "$(or_unmeasured "$service")"
done
