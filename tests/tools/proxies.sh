# shellcheck shell=bash disable=SC2034
# Sourced after tests/tools/control-plane.sh: an HTTP proxy and a SOCKS5 proxy on loopback, both with a password.

# proxies_start PORT: uses that port and the next. Sets HTTP_PROXY_URL and SOCKS_PROXY_URL.
proxies_start() {
    printf '%s\n' "Port $1" 'Listen 127.0.0.1' 'BasicAuth jane secret' >"$CP_DIR/tinyproxy.conf"
    tinyproxy -d -c "$CP_DIR/tinyproxy.conf" >"$CP_DIR/tinyproxy.log" 2>&1 &
    CP_PIDS+=($!)
    microsocks -i 127.0.0.1 -p $(($1 + 1)) -u jane -P se@cret >"$CP_DIR/microsocks.log" 2>&1 &
    CP_PIDS+=($!)
    HTTP_PROXY_URL=http://jane:secret@127.0.0.1:$1 SOCKS_PROXY_URL=socks5://jane:se%40cret@127.0.0.1:$(($1 + 1))
    eventually 10 output_matches LISTEN ss -Hltn "sport = $1" && eventually 10 output_matches LISTEN ss -Hltn "sport = $(($1 + 1))"
}

# dialled_ports PID: which of these ports, if any, the process has connections to.
dialled_ports() {
    ss -Htnp state established | awk -v pid="pid=$1," -v ports=" ${*:2} " \
        'index($0, pid) { sub(/.*:/, "", $4); if (index(ports, " " $4 " ")) print $4 }' | sort -u | xargs
}
