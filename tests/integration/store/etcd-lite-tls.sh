#!/usr/bin/env bash
# The store's TLS versions and cipher suites, for HTTP clients, gRPC clients and other members; and its other limits for clients.
# suite: tier=ci seconds=7 covers=etcd-lite
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin tls 22600
STORE_CLUSTER='1 2'
ALLOWED=ECDHE-ECDSA-AES256-GCM-SHA384 OTHER=ECDHE-ECDSA-AES128-GCM-SHA256

negotiated() { # port, ALPN, options of s_client; prints the cipher suite, or (NONE)
    openssl s_client -connect "127.0.0.1:$1" -alpn "$2" -cert "$DIR/server.crt" -key "$DIR/server.key" "${@:3}" </dev/null 2>&1 |
        sed -n 's/^New, .*, Cipher is //p' | head -n 1
}
on_all_ports() { # member, options of s_client
    local client=$((STORE_PORT + $1))
    { negotiated $client http/1.1 "${@:2}" && negotiated $client h2 "${@:2}" && negotiated $((client + 20)) none "${@:2}"; } | xargs
}
thrice() { echo "$1 $1 $1"; }
NONE=$(thrice '(NONE)')

store_start 1 --cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
ETCD_TLS_MIN_VERSION=TLS1.3 store_start 2
check "members with different limits form a cluster" eventually 20 healthy 1 2
check_equal "a configured suite is accepted" "$(thrice $ALLOWED)" "$(on_all_ports 1 -tls1_2)"
check_equal "another one is refused" "$NONE" "$(on_all_ports 1 -tls1_2 -cipher $OTHER)"
check_output "TLS 1.3 keeps its own suites" '^(TLS_[A-Z0-9_]+ ?){3}$' on_all_ports 1 -tls1_3
check_equal "ETCD_TLS_MIN_VERSION refuses TLS 1.2" "$NONE" "$(on_all_ports 2 -tls1_2)"
check_output "etcdctl still works" '^OK$' ctl 2 put a b

store_stop 1 2
store_start 1 --tls-max-version=TLS1.2
store_start 2 --tls-max-version=TLS1.2 --cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
check "members that speak only TLS 1.2 form a cluster" eventually 20 healthy 1 2
check_equal "--tls-max-version refuses TLS 1.3" "$NONE $NONE" "$(on_all_ports 1 -tls1_3) $(on_all_ports 2 -tls1_3)"
check_equal "a client that offers it gets a configured suite" "$(thrice $ALLOWED)" "$(on_all_ports 2)"

store_stop 2
plain=http://127.0.0.1:$((STORE_PORT + 9))
store_start 2 --listen-client-urls="$(client 2),$plain" --host-whitelist=store.example,::1 --max-concurrent-streams=7
check "--host-whitelist does not apply with TLS" eventually 20 healthy 2
for pair in store.example:200 '[::1]:2379:200' other.example:2379:421; do
    check_equal "the host ${pair%:*} without it" "${pair##*:}" \
        "$(curl -so /dev/null -w '%{http_code}' -H "Host: ${pair%:*}" $plain/version)"
done
check_output "--max-concurrent-streams is announced" 'MAX_CONCURRENT_STREAMS.*:7]' nghttp -nv $plain/
check "unfinished handshakes of HTTP clients are closed" python3 -B tests/integration/store/etcd-lite-tls.py $((STORE_PORT + 2)) http/1.1
check "because of the memory budget" grep -q 'memory budget for clients is used up' "$DIR/m2.log"
check "unfinished handshakes of gRPC clients are closed" python3 -B tests/integration/store/etcd-lite-tls.py $((STORE_PORT + 2)) h2

refuses() { check_fails "$2 is refused" "$1" build/bin/etcd-lite --validate-only "${@:2}"; }
refuses 'must be TLS1.2 or TLS1.3' --tls-min-version=VersionTLS13
refuses 'must not be above' --tls-max-version=TLS1.2 --tls-min-version=TLS1.3
refuses 'TLS_FAST not supported' --cipher-suites=TLS_FAST
refuses 'must be new or existing' --initial-cluster-state=exisitng
finish
