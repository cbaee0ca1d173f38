#!/usr/bin/env bash
# Part of `make test-vm`: runs nat-wireguard.sh on Debian's kernel, which has WireGuard, in a virtual machine without a network.
# It sees this machine's programs and the checkout read-only.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/images/vm
if [ "${1:-}" != apart ]; then
    [ -e "$image/initrd" ] || { deploy/install deploy/dependencies/packages-vm.txt && deploy/vm/image; } >&2 || exit 1
    exec tests/tools/apart bash tests/platform/vm/nat.sh apart
fi
share=$(mktemp -d)
mount -t tmpfs share "$share" || exit 1
mkdir -p "$share"/root/{proc,sys,dev,run,tmp,etc}
cp -P /bin /sbin /lib /lib64 "$share/root/"
cp -a /etc/{alternatives,protocols,services,ld.so.cache} "$share/root/etc/"
install -D /etc/ssl/openssl.cnf "$share/root/etc/ssl/openssl.cnf"
share_directory() { mkdir "$share/$1" && mount --bind -o ro "$2" "$share/$1" && echo "$1 $3" >>"$share/binds"; }
{ share_directory usr /usr /usr && share_directory checkout "$PWD" /skiff && share_directory kernel "$image" /kernel; } || exit 1
install /dev/stdin "$share/root/start" <<'END'
#!/bin/bash
export PATH=/usr/sbin:/usr/bin:/usr/local/bin PATIENCE=6
mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t tmpfs tmp /tmp
ln -s /proc/self/fd /dev/fd && ln -s fd/0 /dev/stdin
printf '#!/bin/sh\nexec /sbin/modprobe -d /kernel "$@"\n' | install /dev/stdin /modprobe
echo /modprobe >/proc/sys/kernel/modprobe
/modprobe -a wireguard br_netfilter
bash /skiff/tests/platform/vm/nat-wireguard.sh
echo "exit status $?"
busybox poweroff -f
END
/usr/lib/qemu/virtiofsd "--socket-path=$share/socket" -o "source=$share" -o cache=always -o sandbox=chroot -o log_level=warn --rlimit-nofile=0 &
for _ in {1..200}; do [ -S "$share/socket" ] || sleep 0.1; done
timeout 1200 qemu-system-x86_64 -machine q35,accel=tcg,memory-backend=memory -cpu max,-la57,-erms -m 1024 -object memory-backend-memfd,id=memory,size=1024M,share=on \
    -nodefaults -no-user-config -display none -no-reboot -serial stdio -kernel "$image/vmlinuz" -initrd "$image/initrd" \
    -append "console=ttyS0 quiet mitigations=off norandmaps panic=-1 skiff.boot=/start" -device virtio-rng-pci \
    -chardev "socket,id=share,path=$share/socket" -device vhost-user-fs-pci,chardev=share,tag=skiff </dev/null | tee "$share/console"
grep -q '^exit status 0' "$share/console"
status=$?
sum=$(grep -E '^[0-9]+ passed, ' "$share/console")
umount --lazy "$share" && rmdir "$share"
tr -d '\r' <<<"$sum"
exit $status
