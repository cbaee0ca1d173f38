#!/usr/bin/env bash
# A member whose name the DNS server does not answer for must not keep the others from connecting.
# suite: tier=full seconds=7 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin slow-dns 22900

# Prints the source port of each query, and never answers.
python3 -uc '
import socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.53.1", 53))
print("listening")
while True:
    print(server.recvfrom(512)[1][1])' >>"$DIR/queries" &
others+=($!)
printf '%s\n' 'nameserver 127.0.53.1' 'options timeout:30 attempts:5' >"$DIR/resolv.conf"
install /dev/stdin "$DIR/with-silent-dns" <<SH
#!/bin/sh
exec unshare --mount sh -c 'mount --bind $DIR/resolv.conf /etc/resolv.conf && exec ${BUILD:-build}/bin/etcd-lite "\$@"' sh "\$@"
SH
STORE_PROGRAM=$DIR/with-silent-dns
# libuv runs two lookups at a time.
lookups_are_blocked() { [ "$(grep -v listening "$DIR/queries" | sort -u | wc -l)" -ge 2 ]; }

check "a DNS server listens" eventually 10 grep listening "$DIR/queries"
store_start 1 && store_start 2 && store_start 3
check "a member with a name is added" eventually 20 ctl 1 member add m4 --peer-urls https://absent.test:2380
check "the first member has applied that" eventually 20 ctl 1 put key before
store_kill 1 2 3
: >"$DIR/queries"
store_start 1
check "restarted alone, it waits for the DNS server" eventually 20 lookups_are_blocked
store_start 2
check "and still forms a majority with a member that has an address" eventually 10 ctl 1 put key after
finish
