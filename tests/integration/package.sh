#!/usr/bin/env bash
# The package, on a machine that has never seen the sources: a root of its own with nothing but the package and the Debian packages that it depends
# on, and without a network.
#   tests/integration/package.sh               these are copied from this machine
#   tests/integration/package.sh RELEASE       they are downloaded: bookworm, trixie
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
work=$PWD/build/package-test
trap 'rm -rf --one-file-system "$work"' EXIT
mkdir -p "$work"

check "make package" env COMPRESSION=1 make -s package
deb=$(ls -t build/skiff_*_amd64.deb | head -n 1)
machine_with_package() {
    local names
    if [ -n "$1" ]; then
        tests/tools/debian-root "$work/root" "$1" "$PWD/$deb"
        return
    fi
    read -ra names < <(dpkg-deb --field "$deb" Depends | sed 's/([^)]*)//g; s/|[^,]*//g; s/,/ /g')
    deploy/host-rootfs "$work/root" "${names[@]}" && touch "$work"/root/etc/{hostname,hosts,resolv.conf} && cp "$deb" "$work/root/tmp" && chroot "$work/root" dpkg --install "/tmp/$(basename "$deb")"
}
check "it installs with Debian's own packages alone" machine_with_package "${1:-}" || { finish; exit; }
check "make install lays out the same files" deploy/package/files "$work/installed"
files() { env --chdir="$1" find . -type f,l -path '*skiff*' -not -path '*/dpkg/*' -printf '%P\n' | sort; }
check_equal "as the package does" "$(files "$work/installed/usr")" "$(files "$work/root/usr")"

cat >"$work/root/session" <<'EOF'
set -u
# /etc/sv and /etc/runit are runit's: on Debian 13 its trigger writes there when any package with a program comes or goes.
all_files() { find / -xdev \( -path /proc -o -path /sys -o -path /dev -o -path /run -o -path /tmp -o -path /session -o -path /answers -o -path '/var/lib/dpkg/*' -o -path '/var/lib/apt/*' \
    -o -path '/etc/sv/*' -o -path '/etc/runit/*' -o -path '/var/log/*' -o -path '/var/cache/*' -o -path /usr/lib/skiff -o -path /usr/share/doc/skiff -o -path /usr/bin/skiff \) -prune -o -print | sort; }
step() { local name=$1; shift; "$@" >"/answers/$name" 2>&1; echo "status $?" >>"/answers/$name"; }
mkdir -p /answers
all_files >/answers/before
step tools sh -c 'command -v cc gcc make npm node git'
step help skiff --help
step early skiff kubectl get nodes
busybox nc -ll -p 6443 -e true &
stranger=$!
step taken sh -c 'until ss -Htln "sport = :6443" | grep -q .; do sleep 0.1; done; skiff up'
kill $stranger
step up skiff up
step nodes skiff kubectl get nodes
step host skiff host worker-1 hostname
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
step remove dpkg --remove skiff
step data ls /var/lib/skiff/cluster/hosts
step purge dpkg --purge skiff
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
check_output "the demo has a shell" '^a shell in my-nest-app-' answer exec
check_output "an image of a folder is on the nodes" 'hello:1 is on worker-1 worker-2' answer image
check_output "and runs" '^hello from hello' answer run
check_output "data lives under /var/lib/skiff" '^/var/lib/skiff/cluster/hosts/worker-1$' answer where
check_output "skiff down --keep-data says where the data stays" 'stay in /var/lib/skiff/cluster' answer keep
check_output "skiff up goes on with it" '^deployment.apps/my-nest-app$' answer still
check_output "removing the package ends the cluster" '^status 0$' answer remove
check_output "and keeps its data" '^worker-1$' answer data
check_output "purging" '^status 0$' answer purge
check_empty "leaves no file" diff "$work/root/answers/before" "$work/root/answers/after"
check_equal "nor a process, network, route, table or cgroup" "lo status 1" "$(answer left | xargs)"
finish
