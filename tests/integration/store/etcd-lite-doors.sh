#!/usr/bin/env bash
# Whom the store lets in, by which certificate, on each port; what it is told by the environment; and whose data it refuses. Needs etcd,
# etcdctl, openssl, curl. The last line is "N passed, N failed".
# suite: tier=ci seconds=18 covers=etcd-lite
set -u
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin doors 22000
STORE_CLUSTER=1
sign() { # NAME PURPOSES SUBJECT-ALTERNATIVE-NAMES: by the store's authority
    openssl ecparam -genkey -name prime256v1 -noout -out "$DIR/$1.key.new"
    openssl req -new -key "$DIR/$1.key.new" -subj "/CN=$1" -out "$DIR/$1.csr"
    openssl x509 -req -in "$DIR/$1.csr" -CA "$DIR/ca.crt" -CAkey "$DIR/ca.key" -CAcreateserial -days 2 -out "$DIR/$1.crt.new" \
        -extfile <(printf 'subjectAltName=%s\nextendedKeyUsage=%s\n' "$3" "$2")
    mv "$DIR/$1.crt.new" "$DIR/$1.crt"
    mv "$DIR/$1.key.new" "$DIR/$1.key"
} 2>/dev/null
sign shop serverAuth IP:127.0.0.1,DNS:localhost
sign app clientAuth DNS:app.example
# By gRPC and by JSON: as NAME ARGUMENTS..., asked NAME; a NAME of - shows no certificate.
as() {
    local name=$1 limit=${LIMIT:-$((10 * PATIENCE))}s # who is refused tries for so long
    shift
    if [ "$name" = - ]; then
        env -u ETCDCTL_CERT -u ETCDCTL_KEY ETCDCTL_ENDPOINTS="$(client 1)" etcdctl --command-timeout="$limit" "$@"
    else
        ETCDCTL_CERT=$DIR/$name.crt ETCDCTL_KEY=$DIR/$name.key ETCDCTL_ENDPOINTS=$(client 1) etcdctl --command-timeout="$limit" "$@"
    fi
}
asked() {
    local show=()
    [ "$1" = - ] || show=(--cert "$DIR/$1.crt" --key "$DIR/$1.key")
    curl -sSf -m $((10 * PATIENCE)) --cacert "$DIR/ca.crt" "${show[@]}" "$(client 1)/v3/kv/range" -d '{"key":"YQ=="}'
}
# The server refuses the handshake. Under TLS 1.3 the client may only see the connection close; etcdctl retries until its deadline.
GRPC_REFUSED='TransientFailure|tls: |connection (closed|reset)'
JSON_REFUSED='^curl: \((35|52|55|56)\)'
refusals() { grep -c "TLS handshake with a member failed" "$DIR/m1.log"; }
more_refusals() { [ "$(refusals)" -gt "$1" ]; }
knock() { { sleep 0.3; } | openssl s_client -connect "127.0.0.1:$((STORE_PORT + 21))" -cert "$DIR/$1.crt" -key "$DIR/$1.key" -quiet >/dev/null 2>&1; } # at the members' port

# --- an authority for clients means certificates ---
STORE_TLS=(--cert-file "$DIR/server.crt" --key-file "$DIR/server.key" --trusted-ca-file "$DIR/ca.crt"
    --peer-cert-file "$DIR/server.crt" --peer-key-file "$DIR/server.key" --peer-trusted-ca-file "$DIR/ca.crt")
store_start 1
check "the store starts" eventually 10 healthy 1
check "a client's certificate, by gRPC" as app put a b
check "and by JSON" asked app
for who in - shop stranger; do
    what="certificate of \"$who\""
    [ $who != - ] || what="no certificate"
    LIMIT=2 check_fails "$what: not by gRPC" "$GRPC_REFUSED" as $who get a
    check_fails "$what: not by JSON" "$JSON_REFUSED" asked $who
done
knock server
check_equal "a member's certificate is good for the members' port" 0 "$(refusals)"
for who in shop stranger; do
    before=$(refusals)
    knock $who
    check "that of \"$who\" is not" eventually 5 more_refusals "$before"
done

# --- renewed as it runs ---
shown() { openssl s_client -connect "127.0.0.1:$1" -cert "$DIR/server.crt" -key "$DIR/server.key" </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName; }
sign server serverAuth,clientAuth IP:127.0.0.1,DNS:localhost,DNS:renewed
check_output "clients are shown the renewed certificate" "DNS:renewed" shown $((STORE_PORT + 1))
check_output "and so are members" "DNS:renewed" shown $((STORE_PORT + 21))
check "clients stay" as app get a
echo broken >"$DIR/server.crt"
check "a broken file leaves the former certificate in use" as app get a
sign server serverAuth,clientAuth IP:127.0.0.1,DNS:localhost
check "until there is a good one" as app get a

# --- only some clients ---
store_stop 1
store_start 1 --client-cert-allowed-hostname=other.example,app.example --peer-cert-allowed-cn=server
check "a client of an allowed name, by gRPC" eventually 10 as app get a
check "and by JSON" asked app
LIMIT=2 check_fails "another is refused by gRPC" "$GRPC_REFUSED" as client get a
check_fails "and by JSON" "$JSON_REFUSED" asked client
knock app
check "a member of another common name is refused" eventually 5 grep -q "does not have an allowed name" "$DIR/m1.log"
store_stop 1

# --- the environment ---
unset 'STORE_FLAGS[1]'
lite=${BUILD:-build}/bin/etcd-lite
(cd "$DIR" && exec env ETCD_NAME=env ETCD_DATA_DIR="$DIR/by-environment" ETCD_LISTEN_CLIENT_URLS="http://127.0.0.1:$((STORE_PORT + 2))" ETCD_LISTEN_PEER_URLS=http://127.0.0.1:1 \
    ETCD_ADVERTISE_CLIENT_URLS="http://127.0.0.1:$((STORE_PORT + 2))" ETCD_COLOUR=red "$OLDPWD/$lite" --listen-peer-urls="http://127.0.0.1:$((STORE_PORT + 22))" >"$DIR/env.log" 2>&1) &
others+=($!)
served() { curl -sf -m 2 "http://127.0.0.1:$((STORE_PORT + 2))/health"; }
check "variables are flags" eventually 10 served
check "the data is where they say" test -e "$DIR/by-environment/member/identity.json"
check "and nowhere else" test ! -e "$DIR/default.etcd"
check_output "a flag wins, and says so" "that a flag overrides.*ETCD_LISTEN_PEER_URLS" cat "$DIR/env.log"
check_output "what is not known is told" "unknown environment variable.*ETCD_COLOUR" cat "$DIR/env.log"
check_fails "a bad value names the variable" "ETCD_HEARTBEAT_INTERVAL.*must be an integer" env ETCD_HEARTBEAT_INTERVAL=soon "$lite" --data-dir "$DIR/none"

# --- etcd's own data directory ---
store_begin_plain() { STORE_SCHEME=http STORE_TLS=() CURL=(curl -s); unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY; }
store_begin_plain
STORE_CLUSTER=3
STORE_PROGRAM=etcd store_start 3
check "etcd starts" eventually 10 ctl 3 put from etcd
store_stop 3
store_command 3
check_fails "its data directory is refused" "the data directory .* is etcd's" timeout 10 "${STORE_COMMAND[@]}"
takes_over=$(grep -o 'mv .* --initial-advertise-peer-urls [^ ]*' <<<"$LAST_OUTPUT" | sed "s|etcd-lite restore|$lite restore|")
check "with the command that takes it over" bash -c "$takes_over"
store_start 3
check_output "and then all is there" '^etcd$' eventually_output 10 '^etcd$' ctl 3 get from --print-value-only
finish
