#!/usr/bin/env bash
# How containerd starts Skiff's shim: with flags, and with the parameters of containerd 2.3 and later alone.
# suite: tier=ci seconds=1 needs=host covers=runtime/containerd-shim
. "$(dirname "$0")/../../lib.sh"
cd "$(dirname "$0")/../../.." || exit 1
[ "${1:-}" = inside ] || exec tests/tools/apart tests/integration/nodes/shim-start.sh inside
SHIM=$PWD/${BUILD:-build}/bin/containerd-shim
WORK=$(mktemp -d /tmp/skiff-shim.XXXXXX)
trap 'rm -rf "$WORK"' EXIT

# field NUMBER TEXT: a protobuf field of up to 127 bytes.
field() { printf '%b%s' "$(printf '\\x%02x\\x%02x' $(($1 * 8 + 2)) ${#2})" "$2"; }
parameters() { # ID
    field 1 "$1"
    field 2 k8s.io
    field 4 2.3.0
    field 5 "$WORK/containerd.sock.ttrpc"
    field 6 "$WORK/containerd.sock"
    field 9 "$WORK/sockets"
}
options() { field 1 runtimeoptions.v1.Options && field 2 options; }
start() { # ID POD INPUT-FUNCTION FLAG...
    mkdir "$WORK/$1"
    echo "{\"annotations\": {\"io.kubernetes.cri.sandbox-id\": \"$2\"}}" >"$WORK/$1/config.json"
    "$3" "$1" | env -C "$WORK/$1" "$SHIM" "${@:4}" start >"$WORK/$1/answer"
}
address() { cat "$WORK/$1/address"; }
result() { printf '\x08\x02' && field 2 "$(address "$1")" && field 3 ttrpc; }

check "a shim starts from parameters, without flags" start first one parameters
check_output "it keeps running" '^1$' pgrep -cx containerd-shim
check "its answer is a BootstrapResult" cmp "$WORK/first/answer" <(result first)
check_output "its socket is in the directory that containerd names" "^unix://$WORK/sockets/[0-9a-f]{32}$" address first
check "the pod's second container starts with parameters and flags" \
    start second one parameters -namespace k8s.io -address "$WORK/containerd.sock" -id second
check_equal "both containers have the same address" "$(address first)" "$(address second)"

mount -t tmpfs run /run
check "a shim starts from flags, with the runtime's options as its input" \
    start third two options -namespace k8s.io -address "$WORK/containerd.sock" -id third
check_output "its answer is the address as text" '^unix:///run/containerd/s/[0-9a-f]{32}$' cat "$WORK/third/answer"
check_fails "a start with neither prints the usage" 'is started by containerd' start fourth three true

# critest names a slice whenever the runtime cannot tell its cgroup driver, as containerd 1 cannot.
containerd --config /dev/null --root "$WORK/root" --state /run/containerd &>"$WORK/containerd.log" &
daemon=$!
check "containerd starts" eventually 10 ctr version
mkdir -p "$WORK/rootfs/bin"
cp /bin/busybox "$WORK/rootfs/bin"
check_output "without systemd, a cgroup named like a systemd unit is an ordinary one" 'test\.slice:prefix:name' \
    ctr run --rm --runtime "$SHIM" --cgroup test.slice:prefix:name --rootfs "$WORK/rootfs" sliced /bin/busybox cat /proc/self/cgroup
kill "$daemon"
wait "$daemon"
finish
