#!/usr/bin/env bash
# The packages, on a machine that has never seen the sources: a root of its own with nothing but the packages and the Debian packages that they
# depend on, and without a network.
#   tests/integration/install/package.sh               these are copied from this machine
#   tests/integration/install/package.sh RELEASE       they are downloaded, and apt installs the packages: bookworm, trixie
# suite: tier=full seconds=164 needs=host,shells covers=deploy/package
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
work=$PWD/build/package-test
trap 'rm -rf --one-file-system "$work"' EXIT
mkdir -p "$work"

check "make package" env COMPRESSION=1 OUT="$work/debs" make -s package || { finish; exit; }
check_fails "an unknown architecture is refused" 'ARCH is amd64 or arm64' make -s package ARCH=vax
check_fails "an unknown package is refused" 'There is no package "kubelet"' deploy/package/build kubelet
debs=("$work"/debs/*.deb)
node_deb=$(echo "$work"/debs/skiff_*.deb)
installed_bytes() { dpkg-deb --fsys-tarfile "$1" | wc -c; }
# Sanitizers multiply the size of the programs.
[ -n "${SAN:-}" ] || check "a node installs less than 30 MB" test "$(installed_bytes "$node_deb")" -lt 30000000
check_lacks "and none of the sandbox's tools" 'skiff-|busybox|haproxy|runit|jq|openssl|containernetworking| curl' dpkg-deb --field "$node_deb" Depends Recommends
check_lacks "nor its scripts, its images or kubectl" 'lib/skiff/(deploy|tools|images/(demo|busybox))' dpkg-deb --contents "$node_deb"

. tests/integration/install/release/lib.sh
rebuild() (umask 077 && NO_BUILD=1 COMPRESSION=1 OUT=$work/again deploy/package/build skiff && cmp "$node_deb" "$work"/again/*.deb)
check "a later build has the same bytes" rebuild
write_sbom() { deploy/release/sbom "${debs[@]}" >"$work/sbom" && deploy/release/validate-sbom "$work/sbom"; }
check "the packages' SBOM is valid" write_sbom
check_fails "unlike one with a nameless component" "required property 'name'" deploy/release/validate-sbom <(jq 'del(.components[0].name)' "$work/sbom")
for deb in "${debs[@]}"; do check_contents "$work/sbom" "$deb" "$work/unpacked"; done

machine_with_packages() {
    local names
    if [ -n "$1" ]; then
        tests/tools/debian-root "$work/root" "$1" && cp "${debs[@]}" "$work/root/tmp" &&
            NETWORK=1 tests/tools/in-root "$work/root" sh -c 'DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends /tmp/*.deb'
        return
    fi
    mapfile -t names < <(for deb in "${debs[@]}"; do dpkg-deb --field "$deb" Depends; done | sed 's/([^)]*)//g; s/|[^,]*//g; s/ //g' | tr , '\n' | grep -vE '^(skiff|$)')
    deploy/install "${names[@]}" || return
    deploy/hosts/host-rootfs "$work/root" "${names[@]}" && touch "$work"/root/etc/{hostname,hosts,resolv.conf} && cp "${debs[@]}" "$work/root/tmp" &&
        chroot "$work/root" sh -c 'dpkg --install /tmp/*.deb'
}
check "they install with Debian's own packages alone" machine_with_packages "${1:-}" || { finish; exit; }
check "make install" make -s install DESTDIR="$work/installed" PREFIX=/usr/local
files() { env --chdir="$1" find . -type f,l -path '*skiff*' -not -path '*/dpkg/*' -printf '%P\n' | sort; }
check_equal "lays out the same files" "$(files "$work/installed/usr/local" | sed s/site-functions/vendor-completions/)" \
    "$(files "$work/root/usr")"
check "make uninstall" make -s uninstall DESTDIR="$work/installed" PREFIX=/usr/local
check_empty "removes them" files "$work/installed"
check_output "the man page is there" '^\.TH SKIFF 8' zcat "$work/root/usr/share/man/man8/skiff.8.gz"
for file in bash-completion/completions/skiff zsh/vendor-completions/_skiff fish/vendor_completions.d/skiff.fish; do
    check_output "and $file" '_skiff_choices' cat "$work/root/usr/share/$file"
done

cat >"$work/root/session" <<'EOF'
set -u
# /etc/sv and /etc/runit are runit's: on Debian 13 its trigger writes there when any package with a program comes or goes.
all_files() { find / -xdev \( -path /proc -o -path /sys -o -path /dev -o -path /run -o -path /tmp -o -path /session -o -path /answers -o -path '/var/lib/dpkg/*' -o -path '/var/lib/apt/*' \
    -o -path '/etc/sv/*' -o -path '/etc/runit/*' -o -path '/var/log/*' -o -path '/var/cache/*' -o -path '/usr/*skiff*' -o -path /usr/bin/kubectl-flow -o -path /usr/share/man \
    -o -path /usr/share/bash-completion -o -path /usr/share/zsh -o -path /usr/share/fish \) -prune -o -print | sort; }
step() { local name=$1; shift; "$@" >"/answers/$name" 2>&1; echo "status $?" >>"/answers/$name"; }
mkdir -p /answers
all_files >/answers/before
step tools sh -c 'command -v cc gcc make npm node git'
step help skiff --help
step early skiff kubectl get nodes
/usr/lib/skiff/images/busybox nc -ll -p 6443 -e true &
stranger=$!
step taken sh -c 'until ss -Htln "sport = :6443" | grep -q .; do sleep 0.1; done; skiff up'
kill $stranger
step up skiff up
step nodes skiff kubectl get nodes
step host skiff host worker-1 hostname
step token skiff token list
step reset skiff reset
step exec skiff kubectl -n my-nest-app exec deploy/my-nest-app -- sh -c 'echo "a shell in $POD_NAME"'
mkdir /tmp/hello
printf '#!/bin/sh\necho; echo "hello from $HOSTNAME"\n' >/tmp/hello/hello.sh
chmod +x /tmp/hello/hello.sh
step image skiff image /tmp/hello hello:1 -- ./hello.sh
step run sh -c 'skiff kubectl run hello --image=hello:1 --restart=Never &&
    skiff kubectl wait pod/hello --for=jsonpath={.status.phase}=Succeeded --timeout=120s && skiff kubectl logs hello'
step where sh -c 'ls -d /var/lib/skiff/cluster/hosts/worker-1 && ls -A /var/lib/skiff/cluster/hosts/worker-1/var/lib/skiff/volumes'
step keep skiff down --keep-data
step again env NO_DEMO=1 skiff up
step still skiff kubectl get deployment -n my-nest-app my-nest-app -o name
step remove dpkg --remove skiff-sandbox
step data ls /var/lib/skiff/cluster/hosts
step purge dpkg --purge skiff-sandbox skiff-kubectl

# The maintainer scripts of the node package. A control plane without pods under runit starts in a moment; other suites have systemd and pods.
mkdir -p /etc/kubernetes /var/lib/kubelet
touch /etc/kubernetes/admin.conf /var/lib/kubelet/config.yaml
step stranger sh -c 'dpkg --purge skiff && rm -v /etc/kubernetes/admin.conf /var/lib/kubelet/config.yaml && rmdir /var/lib/kubelet'
step first dpkg --install /tmp/skiff_*.deb
mkdir /run/service
runsvdir /run/service >/tmp/services.log 2>&1 &
supervisor=$!
ip address add 192.0.2.1/32 dev lo
printf 'localAPIEndpoint: {advertiseAddress: 192.0.2.1}\nnodeRegistration: {enabled: false, name: node}\nservices: {manager: runit, directory: /run/service}\n' >/tmp/skiff.yaml
step init skiff init --config /tmp/skiff.yaml
step backup skiff backup
cp /etc/kubernetes/skiff.yaml /tmp/settings
echo 'no such setting: 1' >>/etc/kubernetes/skiff.yaml
step failed-upgrade sh -c 'dpkg --install /tmp/skiff_*.deb && dpkg --status skiff'
cp /tmp/settings /etc/kubernetes/skiff.yaml
step node-remove sh -c 'dpkg --remove skiff && ! pgrep -x apiserver && ls /var/lib/etcd-lite'
step reinstall sh -c 'dpkg --install /tmp/skiff_*.deb && pgrep -lx apiserver'
mkdir -p /var/lib/skiff/volumes/full "/var/lib/kubelet/a disk" /tmp/disk
touch /var/lib/skiff/volumes/full/rows /tmp/disk/precious
mount --bind /tmp/disk "/var/lib/kubelet/a disk"
step node-purge dpkg --purge skiff
step kept sh -c 'find /var/lib/skiff /var/lib/kubelet -mindepth 1 -not -path "*/backups/*" | sort'
step backups ls /var/lib/skiff/backups
umount "/var/lib/kubelet/a disk"
rm -r /var/lib/skiff /var/lib/kubelet
kill -HUP $supervisor
all_files >/answers/after
step left sh -c 'ip -o link | cut -d: -f2; ls /run/netns; nft list tables; ip route; find /sys/fs/cgroup -maxdepth 2 -name skiff; ps -eo args | grep -E "[h]ost-init|[c]ontainerd|[h]aproxy"'
EOF
tests/tools/in-root "$work/root" bash /session >"$work/session.log" 2>&1 || fail "the session on that machine" "$(tail -n 20 "$work/session.log")"
answer() { cat "$work/root/answers/$1"; }
check_output "no compiler, npm or git is there" '^status 127$|^status 1$' answer tools
check_output "skiff --help lists the commands" 'skiff up +Start the sandbox' answer help
check_output "before the start it says how to start" 'no cluster yet: .skiff up. starts one' answer early
check_output "and who uses the API's port" 'Port 6443 .*, but busybox \(pid [0-9]+\) uses it' answer taken
check_output "skiff up ends with the demo's answers" 'my-nest-app.local:8080/: Hello from my-nest-app-' answer up
check_output "and succeeds" '^status 0$' answer up
check_output "both nodes are Ready" '^worker-2 +Ready' answer nodes
check_output "skiff host worker-1" '^worker-1$' answer host
check_output "token list names a host" '^  sudo skiff host cp-1 skiff token list$' answer token
check_output "reset names the sandbox's command" 'sandbox, which .skiff down. removes' answer reset
check_output "the demo has a shell" '^a shell in my-nest-app-' answer exec
check_output "an image of a folder is on the nodes" 'hello:1 is on worker-1 worker-2' answer image
check_output "and runs" '^hello from hello' answer run
check_output "data lives under /var/lib/skiff" '^/var/lib/skiff/cluster/hosts/worker-1$' answer where
check_output "skiff down --keep-data says where the data stays" 'kept in /var/lib/skiff/cluster' answer keep
check_output "skiff up goes on with it" '^deployment.apps/my-nest-app$' answer still
check_output "removing skiff-sandbox ends the cluster" '^status 0$' answer remove
check_output "and keeps its data" '^worker-1$' answer data
check_output "purging it" '^status 0$' answer purge
check_output "purging skiff leaves another Kubernetes' files alone" '^status 0$' answer stranger
check_lacks "a first installation starts nothing" 'WARNING|^status [^0]|Start' answer first
check_output "skiff init works without the other packages" '^status 0$' answer init
check_output "and skiff backup" '^status 0$' answer backup
check_output "a failed upgrade is reported" 'WARNING: .*skiff upgrade. failed' answer failed-upgrade
check_output "and leaves dpkg in order" '^Status: install ok installed' answer failed-upgrade
check_output "removing skiff stops the components and keeps the store" '^data$' answer node-remove
check_output "installing it again starts them" '^[0-9]+ apiserver$' answer reinstall
check_output "purging says that volumes are kept" 'volumes is kept in /var/lib/skiff/volumes' answer node-purge
check_output "and backups" 'Backups are kept in /var/lib/skiff/backups' answer node-purge
check_output "which are there" '^manual-.*tar.gz$' answer backups
check_output "and other files" '/var/lib/kubelet is kept' answer node-purge
check_equal "it keeps just those" "/var/lib/kubelet/a disk /var/lib/kubelet/a disk/precious /var/lib/skiff/backups /var/lib/skiff/volumes /var/lib/skiff/volumes/full \
/var/lib/skiff/volumes/full/rows status 0" "$(answer kept | xargs)"
check_empty "and leaves no other file" diff "$work/root/answers/before" "$work/root/answers/after"
check_equal "nor a process, network, route, table or cgroup" "lo status 1" "$(answer left | xargs)"
finish
