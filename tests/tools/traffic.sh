# Sourced after cluster.sh: clients on worker-1 that never rest (tests/e2e/traffic/traffic.c) while something else happens.
#   traffic_begin                    builds the client; its files are in $work
#   start NAME ARGUMENTS...          one more client under way
#   stop                             ends them all after a moment more; total, unharmed and field ask what came of each
#   traffic_end                      to be called at the script's end
work=
clients=()
traffic_begin() {
    work=$(mktemp -d)
    check "the client is built" gcc -std=c2x -D_GNU_SOURCE -O1 -Wall -Wextra -pthread -o "$work/traffic" tests/e2e/traffic/traffic.c
}
traffic_end() {
    local name
    # What still runs does so because the suite was ended early.
    for name in "${clients[@]}"; do on worker-1 kill "$(cat "$work/$name.pid")" 2>/dev/null; done
    [ -z "$work" ] || rm -rf "$work"
}
start() { # name, the client's arguments...
    local name=$1
    shift
    : >"$work/$name" # not what an earlier one of this name said
    on worker-1 sh -c "echo \$\$ >$work/$name.pid; PATIENCE=$PATIENCE exec $work/traffic $*" >"$work/$name" 2>&1 &
    clients+=("$name")
    check "there is traffic: $name" eventually 20 grep -qx 'under way' "$work/$name"
}
stop() { # all clients, after a moment more; their logs stay
    local name
    sleep 1
    for name in "${clients[@]}"; do on worker-1 kill "$(cat "$work/$name.pid")"; done
    clients=()
    wait
}
field() { sed -n "s/.*$2=\([0-9]*\).*/\1/p" "$work/$1" | tail -n 1; }
total() { [ "$(field "$1" requests)" -gt "$2" ] || { cat "$work/$1"; false; }; }
unharmed() { [ "$(field "$1" failures)" = 0 ] || { cat "$work/$1"; false; }; }
