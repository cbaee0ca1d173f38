# shellcheck shell=bash disable=SC2154
# The probes of cases.txt. Each sends requests to the host $name.test and prints one short result. Most take a path and curl's options.

ask() { "${getter:-get}" "$name" "$@"; }
tls() { getter=get_tls "$@"; }
write_out() { ask "${2:-/}" -o /dev/null -w "$1" "${@:3}"; }
code() { write_out '%{http_code}' "$@"; }
header() { write_out "%header{$1}" "${@:2}"; }
attempts() { write_out '%{http_code} %header{x-attempt}' "$@"; }
seen() { ask "${@:2}" | sed -n "s/^$1=//p"; } # what the backend has received
role() { header x-pod "$@" | sed 's/^[abc]$/main/'; }
alias_code() { name=$1$name code; }
signed() { "${@:2}" --cert "$work/$1.crt" --key "$work/$1.key"; } # a client certificate, then a probe with its path
challenge() { ask "$@" -o /dev/null -D - | tr -d '\r' | sed -n 's/^WWW-Authenticate: //p' | sort | paste -sd,; }

# --- several requests ---

series() { write_out "$1\n" "${2:-/?}&n=[1-${3:-12}]" "${@:4}"; } # format, path with a query, count
codes() { series '%{http_code}' "$@" | sort -u | paste -sd' '; }
after_burst() { codes '/?' 7 >/dev/null && code; }
retried() { for failure; do write_out '%{http_code}\n' "/?fail=$failure"; done | paste -sd' '; }
pod_count() { series '%header{x-pod}' "$@" | sort -u | wc -l; }
roles() { series '%header{x-pod}' '/?' 30 | sed 's/^[abc]$/main/' | sort -u | paste -sd' '; }
connection_count() { series '%{num_connects}' '/?' 4 "$@" | grep -c 1; }
# The same keys always go to the same pods, so this is no matter of chance.
spread() {
    local first
    first=$(series '%header{x-pod}' '/?' 601)
    [ "$first" = "$(series '%header{x-pod}' '/?' 601)" ] || { echo unstable && return; }
    sort <<<"$first" | uniq -c | awk '$1 >= 165 && $1 <= 235 {even++} END {print even == 3 ? "even" : "uneven"}'
}
# The status of a request while another one is being served.
beside_another() {
    local notes=$name-$RANDOM
    ask "/?sleep=2&notes=$notes" >/dev/null &
    eventually 10 test -e "$work/$notes.began" && code
    wait $!
}

# --- cookies ---

cookie() { header set-cookie "$@" | sed -E 's/=[0-9a-f|]{65}//; s/Expires=[^;]*/Expires/'; }
returning() { "$@" -b "$(header set-cookie | cut -d';' -f1)"; } # a probe with its path, with the cookie of an earlier response

# --- bodies and time ---

upload() { head -c "$1" /dev/zero | "${@:2}" --data-binary @- -H Expect:; } # bytes, then a probe with its path
chunked() { head -c "$1" /dev/zero | "${@:2}" -T - -H Expect:; }
# Does the backend see a request before its body is complete?
body_handling() {
    local notes=$name-$RANDOM
    { echo first && PATIENCE=1 eventually 2 test -e "$work/$notes.began" && echo last; } | seen size "/?notes=$notes" -T - -H Expect: |
        sed 's/^6$/buffered/; s/^11$/streamed/'
}
# 500 kB need at least three seconds at 100 kB/s, because nginx counts whole seconds and starts with the share of one.
pace() {
    write_out '%{size_download} %{time_total}' "/?bytes=500000${1:-}" | awk '{print $1 != 500000 ? "cut" : $2 < 2.5 ? "fast" : "slow"}'
}
# A gzip header says whether the fastest or the best level was used (XFL in RFC 1952).
compression() { ask / -H 'Accept-Encoding: gzip' | od -An -j 8 -N 1 -tu1 | sed 's/ *4/fastest/; s/ *2/best/'; }
# Sends the text, and waits for nginx to close the connection.
after_sending() {
    local connection
    exec {connection}<>/dev/tcp/127.0.0.1/8080
    printf '%b' "${1//HOST/$name.test}" >&$connection
    timeout 3 cat <&$connection >/dev/null && echo closed || echo open
    exec {connection}>&-
}
# SETTINGS_MAX_CONCURRENT_STREAMS is the first setting that nginx sends.
stream_limit() {
    printf 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' | timeout 5 openssl s_client -quiet -alpn h2 -connect 127.0.0.1:8443 2>/dev/null |
        od -An -j 11 -N 4 -tu4 --endian=big | tr -d ' '
}

# --- what others get ---

# The Host header that the mirror gets.
mirrored() {
    local id=$name-$RANDOM
    code "${1:-/}" -H "X-Request-ID: $id" >/dev/null
    PATIENCE=1 eventually 1 test -s "$work/$id.mirrored" &&
        sed 's/-assistant.*//; s/^\(service\|external\|https\)$/assistant/' "$work/$id.mirrored"
}
# The log is written in order, so a later request for an unknown host shows that this one would be there.
logged() {
    local id=$name-$RANDOM
    code "/$id-first" >/dev/null && name=nobody code "/$id-later" >/dev/null && eventually 5 grep -q "$id-later" "$WORK/controller.log" &&
        grep -c "$id-first" "$WORK/controller.log"
}
handshake() {
    openssl s_client -connect 127.0.0.1:8443 -servername "$name.test" "${@:2}" </dev/null 2>/dev/null | sed -n "s/^$1//p" | head -n 1
}
event() { events "$name" | grep -o "$1" | head -n 1; }
