#!/usr/bin/env bash
# The tar archive for other distributions, on a machine that has none of Debian's libraries: a root with busybox, and runit linked beside it.
# suite: tier=full seconds=49 needs=host covers=deploy/package
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. deploy/images/lib.sh
export BUSYBOX_PROGRAM=$PWD/build/images/busybox
work=$PWD/build/archive-test
trap 'rm -rf --one-file-system "$work"' EXIT

check "make archive" env COMPRESSION=1 OUT="$work" make -s archive || { finish; exit; }
root=$work/root
fresh_rootfs "$root"
copy_busybox "$root"
mkdir -p "$root"/{opt,var/lib,var/log,answers}
check "it unpacks with busybox's tar" busybox tar -C "$root/opt" -xzf "$work"/skiff_*.tar.gz
check_empty "the machine has no other library" find "$root" -name '*.so*' -not -path "$root/opt/skiff/lib/*"

# Debian's busybox lacks runit's programs. These run with the archive's C library.
for program in runsv runsvdir; do
    cp "$(command -v $program)" "$root/usr/bin/"
    patchelf --set-interpreter "$(patchelf --print-interpreter "$root/opt/skiff/bin/skiff")" "$root/usr/bin/$program"
    patchelf --set-rpath /opt/skiff/lib "$root/usr/bin/$program"
done

missing_from_archive() {
    git grep -hoE '"lib[a-z_-]+\.so\.[0-9]+"' -- '*.c' ':!tests' | tr -d '"' | sort -u | comm -23 - <(cd "$root/opt/skiff/lib" && printf '%s\n' * | sort)
}
check_empty "it has the libraries that the sources load with dlopen()" missing_from_archive

cat >"$root/session" <<'EOF'
step() { name=$1; shift; "$@" >"/answers/$name" 2>&1; echo "status $?" >>"/answers/$name"; }
ln -s /opt/skiff/bin/skiff /usr/bin/skiff
step programs sh -ec 'for program in /opt/skiff/bin/* /opt/skiff/fallback/*/bin/*; do $program --help; done'
step libraries sh -ec 'for library in /opt/skiff/lib/lib*; do /opt/skiff/lib/ld-linux* --library-path /opt/skiff/lib --list $library; done'
mkdir /run/service
runsvdir /run/service >/tmp/services.log 2>&1 &
ip address add 192.0.2.1/32 dev lo
printf 'localAPIEndpoint: {advertiseAddress: 192.0.2.1}\nnodeRegistration: {enabled: false, name: node}\nservices: {manager: runit, directory: /run/service}\n' >/tmp/skiff.yaml
step init skiff init --config /tmp/skiff.yaml
step exe readlink "/proc/$(cat /run/service/apiserver/supervise/pid)/exe"
step token skiff token create
step backup skiff backup /tmp/backup.tar.gz
ln -s /opt/skiff/fallback/containerd/bin/containerd /opt/skiff/fallback/runc/bin/runc /usr/bin/
step upgrade skiff upgrade --dry-run
step kubectl skiff kubectl create deployment web --image=web
cp /etc/kubernetes/admin.conf /tmp/without-ca
kubectl="/opt/skiff/fallback/kubectl/bin/kubectl --kubeconfig /tmp/without-ca"
$kubectl config unset "clusters.$($kubectl config get-clusters | tail -n 1).certificate-authority-data"
step untrusted /opt/skiff/bin/flow --kubeconfig /tmp/without-ca deployment/web
mkdir -p /etc/pki/ca-trust/extracted/pem
cp /etc/kubernetes/pki/ca.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem
step trusted /opt/skiff/bin/flow --kubeconfig /tmp/without-ca deployment/web
step reset skiff reset --yes
EOF
tests/tools/in-root "$root" sh /session >"$work/session.log" 2>&1 || fail "the session on that machine" "$(tail -n 20 "$work/session.log")"
answer() { cat "$root/answers/$1"; }
check_output "every program starts" '^status 0$' answer programs
check_output "every library loads" '^status 0$' answer libraries
check_output "skiff init starts a control plane" '^status 0$' answer init
check_output "whose processes are the programs themselves" '^/opt/skiff/bin/apiserver$' answer exe
check_output "its API stores a token" '^status 0$' answer token
check_output "a backup needs only busybox's tar" '^status 0$' answer backup
check_output "missing programs come from the archive" "archive's own containerd, ctr, crun, runc, nft:" answer init
check_output "those that the machine has do not" "archive's own ctr, nft:" answer upgrade
check_output "skiff kubectl works" '^deployment.apps/web created$' answer kubectl
check_output "without the system's CAs, no server is trusted" "the system's authorities" answer untrusted
check_output "they are found where Fedora has them" 'web-[a-z0-9]+' answer trusted
check_output "skiff reset" '^status 0$' answer reset
finish
