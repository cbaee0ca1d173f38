#!/usr/bin/env bash
# A machine on which neither crun nor overlayfs works, and which pulls through a mirror with its own CA and token authentication.
# Then it gets images without a registry, other runtimes, drop-in files and another CNI.
# With CONTAINERD=2 it runs containerd 2 from Debian's testing release, next to another instance of it.
# suite: tier=full seconds=113 needs=machines covers=tools/skiff,kubelet,runtime/containerd-shim
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
root=$MACHINES/one
CONFIG=/etc/kubernetes/containerd.toml
break_program() { printf '#!/bin/sh\necho unknown version specified >&2\nexit 1\n' | install /dev/stdin "$root/usr/local/bin/$1"; }
runs_image() { k run "$1" --image="$2" --image-pull-policy=Always -- sleep 1000 && k wait "pod/$1" --for=condition=Ready --timeout=$((20 * PATIENCE))s; }
put() { on one sh -c "mkdir -p ${1%/*} && cat >$1 && chmod ${2:-644} $1"; } # path, mode
status_lines() { on one skiff status || true; }
upgrade() { on one skiff upgrade --skip-backup; }
# starts NAME IMAGE [SPEC]
starts() {
    k run "$1" --image="$2" --image-pull-policy=Never --overrides="{\"spec\": {${3:-}}}" -- sleep 1000 || return
    k wait "pod/$1" --for=condition=Ready --timeout=$((20 * PATIENCE))s || { k events --for "pod/$1"; return 1; }
}

prepare_machines runc
new_machine one 192.0.2.10
if [[ ${CONTAINERD:-} == 2 ]]; then
    tests/conformance/build runtimes && install build/conformance/runtimes/bin/{containerd,ctr} "$root/usr/bin/" || exit 1
    on one systemctl start containerd
    check "the machine's own containerd 2 has an NRI socket" eventually 20 on one test -S /run/nri/nri.sock
    nri_socket=$(on one stat -c '%i %z' /run/nri/nri.sock)
fi

break_program crun
break_program runc
check_fails "init says why no runtime works" '\[Runtime\] crun cannot start a container: unknown version specified; runc cannot' on one skiff init
rm "$root/usr/local/bin/runc"
# Debian 12's crun really refuses what containerd 2 writes.
[[ ${CONTAINERD:-} != 2 || $(on one /usr/bin/crun --version) != *"version 1.8"* ]] || rm "$root/usr/local/bin/crun"

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mirror.test -addext subjectAltName=DNS:mirror.test \
    -keyout "$MACHINES/mirror.key" -out "$root/root/ca.pem" 2>/dev/null
python3 tests/integration/machines/machine-runtime/registry.py 192.0.2.1 "$root/root/ca.pem" "$MACHINES/mirror.key" build/images/busybox.tar \
    'puller:open "sesame"' >"$MACHINES/registry.log" 2>&1 &
printf '192.0.2.1 mirror.test\n198.51.100.1 hub.test\n' >>"$root/etc/hosts"
cat >"$root/root/skiff.yaml" <<'YAML'
registries:
  hub.test: {mirrors: ["https://mirror.test/"], username: other, password: other}
  mirror.test: {username: puller, password: 'open "sesame"', caFile: /root/ca.pem}
containerd: {root: /images/containerd}
YAML
# As on ZFS before 2.2, an overlay can be mounted on ramfs, but not all changes to it work.
on one sh -c 'mkdir /images && mount -t ramfs none /images'
check "init succeeds" on one skiff init --config /root/skiff.yaml --disable ingress --timeout $((40 * PATIENCE))s ||
    { on one journalctl -n 30 -u skiff-containerd -u skiff-kubelet; finish; exit; }
check_output "with runc" '^(BinaryName|ConfigPath) = "runc"$' on one cat $CONFIG
check_output "and the native snapshotter" '^snapshotter = "native"$' on one cat $CONFIG
check_output "the log has the reason for the one" 'crun cannot start a container.*unknown version' on one journalctl -u skiff-containerd
check_output "and for the other" 'overlayfs does not work.*(rename|delete|replace) a' on one journalctl -u skiff-containerd
check_empty "the trials leave nothing behind" on one find /run /images /sys/fs/cgroup -maxdepth 3 -ignore_readdir_race -name '*skifftrial*'
check "status finds nothing wrong" eventually 10 on one skiff status

eventually 10 k get serviceaccount default >/dev/null
check "an image is pulled with a CA and a token" runs_image direct mirror.test/direct:1
check "also when that registry is a mirror" runs_image mirrored hub.test/mirrored:1 || k get events
check_empty "only root can read the credentials" on one find $CONFIG /run/skiff/certs.d -type f -perm /077

k run annotated --image=mirror.test/direct:1 --annotations=container.apparmor.security.beta.kubernetes.io/annotated=localhost/strict &>/dev/null
check_output "an AppArmor annotation is copied to the container" '^Localhost strict$' \
    k get pod annotated -o "jsonpath={.spec.containers[0].securityContext.appArmorProfile['type','localhostProfile']}"
comes_to "which does not run without its profile" 'Cannot enforce AppArmor|apparmor' k get pod annotated -o 'jsonpath={.status}'

if [[ ${CONTAINERD:-} == 2 ]]; then
    check_equal "the machine's NRI socket is untouched" "$nri_socket" "$(on one stat -c '%i %z' /run/nri/nri.sock)"
    check "Skiff's containerd has its own" on one test -S /run/skiff/nri/nri.sock
    check_lacks "no deprecated setting is in use" 'deprecation/cri' on one ctr --address /run/skiff/containerd/containerd.sock deprecations list
fi

. tests/integration/machines/machine-runtime/images.sh
. tests/integration/machines/machine-runtime/runtimes.sh
. tests/integration/machines/machine-runtime/another-cni.sh
finish
