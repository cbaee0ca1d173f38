# Sourced: members of the store on loopback, for tests of the store itself.
#   store_begin NAME PORT [plain]     makes $DIR; TLS with client certificates unless plain. All ends with the script, and $DIR goes
#                                     unless something has failed. Member N serves clients at PORT + N, members at PORT + 20 + N.
#   store_start N [FLAGS...]          runs member N of $STORE_CLUSTER (numbers; 1 2 3 if unset) with the flags, or again with
#                                     those of its last start; its process is ${pid[N]}. $STORE_PROGRAM: another than etcd-lite
#   store_command N [FLAGS...]        the same as a command, not run: the array $STORE_COMMAND
#   store_kill N...                   SIGKILL      store_stop N...   SIGTERM; both wait
#   client N, peer N, cluster N...    URLs, and the value of --initial-cluster
#   healthy N...                      all of them say so     post N PATH [BODY]   a JSON request     ctl N ARGUMENTS...   etcdctl
#   store_endpoints N...              whom etcdctl asks (E ARGUMENTS...)
#   store_leader                      the number of the member that leads
declare -A pid=() STORE_FLAGS=()

store_begin() {
    STORE_PORT=${TEST_PORT:-$2}
    STORE_SCHEME=https
    DIR=$(mktemp -d "${TMPDIR:-/tmp}/$1.XXXXXX")
    trap store_end EXIT
    CURL=(curl -s) STORE_TLS=()
    export ETCDCTL_API=3
    if [ "${3:-}" = plain ]; then
        STORE_SCHEME=http
        return
    fi
    store_certificates 2>/dev/null
    CURL+=(--cacert "$DIR/ca.crt" --cert "$DIR/client.crt" --key "$DIR/client.key")
    STORE_TLS=(--cert-file "$DIR/server.crt" --key-file "$DIR/server.key" --trusted-ca-file "$DIR/ca.crt" --client-cert-auth
        --peer-cert-file "$DIR/server.crt" --peer-key-file "$DIR/server.key" --peer-trusted-ca-file "$DIR/ca.crt" --peer-client-cert-auth)
    export ETCDCTL_CACERT=$DIR/ca.crt ETCDCTL_CERT=$DIR/client.crt ETCDCTL_KEY=$DIR/client.key
}

# ca, other-ca; server and client of the first, stranger of the second.
store_certificates() {
    local n ca
    for n in ca other-ca; do
        openssl ecparam -genkey -name prime256v1 -noout -out "$DIR/$n.key"
        openssl req -x509 -new -key "$DIR/$n.key" -subj "/CN=$n" -days 2 -out "$DIR/$n.crt"
    done
    for n in server client stranger; do
        ca=ca
        [ $n != stranger ] || ca=other-ca
        openssl ecparam -genkey -name prime256v1 -noout | openssl pkcs8 -topk8 -nocrypt -out "$DIR/$n.key"
        openssl req -new -key "$DIR/$n.key" -subj "/CN=$n" -out "$DIR/$n.csr"
        openssl x509 -req -in "$DIR/$n.csr" -CA "$DIR/$ca.crt" -CAkey "$DIR/$ca.key" -CAcreateserial -days 2 -out "$DIR/$n.crt" \
            -extfile <(printf 'subjectAltName=IP:127.0.0.1,DNS:localhost\nextendedKeyUsage=serverAuth,clientAuth\n')
    done
}

# What else runs with the test: others+=($!)
others=()
store_end() {
    exec 2>/dev/null
    touch "$DIR/stop"
    kill -9 "${pid[@]}" "${others[@]}"
    wait
    if [ "${FAILED:-0}" = 0 ]; then rm -rf "$DIR"; else echo "logs are in $DIR"; fi
}

client() { echo "$STORE_SCHEME://127.0.0.1:$((STORE_PORT + $1))"; }
peer() { echo "$STORE_SCHEME://127.0.0.1:$((STORE_PORT + 20 + $1))"; }
cluster() {
    local i all=
    for i in "$@"; do all+="${all:+,}m$i=$(peer "$i")"; done
    echo "$all"
}

store_command() {
    local i=$1
    shift
    STORE_COMMAND=("${STORE_PROGRAM:-${BUILD:-build}/bin/etcd-lite}" --name "m$i" --data-dir "$DIR/m$i"
        --listen-client-urls "$(client "$i")" --advertise-client-urls "$(client "$i")"
        --listen-peer-urls "$(peer "$i")" --initial-advertise-peer-urls "$(peer "$i")" "${STORE_TLS[@]}")
    # shellcheck disable=SC2086,SC2046
    [[ "$*" == *--initial-cluster[\ =]* ]] ||
        STORE_COMMAND+=(--initial-cluster "$(cluster ${STORE_CLUSTER:-1 2 3})" --initial-cluster-token "$DIR")
    STORE_COMMAND+=("$@")
}

store_start() {
    local i=$1
    shift
    [ $# -eq 0 ] || STORE_FLAGS[$i]="$*"
    # shellcheck disable=SC2086
    store_command "$i" ${STORE_FLAGS[$i]:-}
    "${STORE_COMMAND[@]}" >>"$DIR/m$i.log" 2>&1 &
    pid[$i]=$!
}

store_signal() { # SIGNAL N...
    local i
    for i in "${@:2}"; do kill "-$1" "${pid[$i]}"; done
    for i in "${@:2}"; do
        { wait "${pid[$i]}"; } 2>/dev/null
        unset "pid[$i]"
    done
}
store_kill() { store_signal KILL "$@"; }
store_stop() { store_signal TERM "$@"; }

healthy() {
    local i
    for i in "$@"; do "${CURL[@]}" -m 2 "$(client "$i")/health" | grep -q '"true"' || return 1; done
}
post() { "${CURL[@]}" -m "${LIMIT:-10}" "$(client "$1")/v3/$2" -d "${3:-{\}}"; }
# post_each N FILTER: over one plain connection, each [path, body] that jq's FILTER yields; the body's values are text, not base64.
post_each() {
    jq -nr --arg url "$(client "$1")/v3/" "$2"' | "next\nurl = \($url + .[0])\ndata = \(.[1] | map_values(@base64) | tojson | tojson)\noutput = /dev/null\nfail"' |
        sed 1d | curl -s --fail-early -K -
}
b64() { printf %s "$1" | base64 -w0; }
ctl() { ETCDCTL_ENDPOINTS=$(client "$1") etcdctl "${@:2}" 2>&1; }
store_endpoints() {
    local i
    ETCDCTL_ENDPOINTS=
    for i in "$@"; do ETCDCTL_ENDPOINTS+="${ETCDCTL_ENDPOINTS:+,}$(client "$i")"; done
    export ETCDCTL_ENDPOINTS
}
E() { etcdctl "$@" 2>&1; }
store_leader() { etcdctl endpoint status 2>/dev/null | awk -F', ' -v p="$STORE_PORT" '$5 == "true" {sub(/.*:/, "", $1); print $1 - p; exit}'; }
store_leads() { [ "$(post "$1" maintenance/status | jq -r '.leader == .header.member_id')" = true ]; }
store_lead() { # N: the leader among members 1 to 3 hands over to that one
    local i target
    store_leads "$1" && return
    target=$(post "$1" maintenance/status | jq -r .header.member_id)
    for i in 1 2 3; do store_leads "$i" && post "$i" maintenance/transfer-leadership "{\"targetID\":\"$target\"}"; done
    store_leads "$1"
}
