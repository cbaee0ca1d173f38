# shellcheck shell=bash
# Sourced first by the suites that run the ingress controller's image without a cluster. It starts the suite again in namespaces of its
# own, and provides the directories $work, $root (the image) and $run (its /run/ingress), and the address 10.1.2.3.
if [ -z "${WORK:-}" ]; then
    make -s all "${SAN_BUILD:-build}/bin/tests/ingress-documents" && deploy/images/build >&2 || exit 1
    # Removed out here, where none of the mounts below are.
    WORK=$(mktemp -d)
    export WORK
    unshare --net --mount --pid --fork --kill-child --mount-proc bash "$0" "$@"
    status=$?
    rm -rf --one-file-system "$WORK"
    exit $status
fi
ip link set lo up
ip address add 10.1.2.3/32 dev lo # a client that is not 127.0.0.1
work=$WORK root=$WORK/root run=$WORK/run
mkdir -p "$root" "$run"
chmod 755 "$work"
mount --bind build/images/ingress_controller.rootfs "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
mknod -m 666 "$root/dev/null" c 1 3
mknod -m 666 "$root/dev/urandom" c 1 9
ln -s /proc/self/fd/1 "$root/dev/stdout"
mount -t tmpfs -o mode=1777 tmpfs "$root/tmp"
mount --bind "$run" "$root/run/ingress"
chmod 1777 "$run"
