#!/usr/bin/env bash
# The scripts that save a node's files as an image and unpack its volumes, in a small root directory with stand-ins for kubectl and ctr.
# tests/platform/kind/prepared.sh tests them in real nodes.
# suite: tier=quick seconds=25 needs=host covers=deploy/node-image
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[ "${1:-}" = apart ] || exec tests/tools/apart bash "$0" apart
WORK=$PWD/build/cluster TOOLS=$PWD/build/cluster/tools FILES=$PWD/tests/platform/kind/volume_files.py
node=$WORK/node copy=$WORK/copy
IMAGE_WORK=/var/lib/skiff-node/image
mkdir -p "$TOOLS"/{stand-ins,scripts} || exit 1
cp deploy/node-image/root/usr/local/lib/skiff-node/* "$TOOLS"/scripts/
cp tests/integration/install/prepared-image/ctr "$TOOLS"/stand-ins/
install /dev/stdin "$TOOLS"/stand-ins/kubectl <<<$'#!/bin/sh\njq --slurp "{items: .}" /run/objects'

in_root() { chroot "$1" env DPKG_ADMINDIR=/run/dpkg PATH=/run/tools/stand-ins:/usr/sbin:/usr/bin "${@:2}"; }
mount_at() { mkdir -p "${*: -1}" && mount "$@"; } # the arguments of mount

is_unused() {
    local process
    for process in /proc/[0-9]*; do
        [[ ! $process/root -ef $1 ]] || { echo "Still running in $1: $(tr '\0' ' ' <"$process/cmdline")" && return 1; }
    done
}

# The process that guards paused containers outlives the command that started it, and keeps the mounts busy until it exits.
remove_root() { [[ ! -d $1 ]] || { eventually 20 is_unused "$1" && umount --recursive "$1" && rm -rf --one-file-system "$1"; }; }

# What the container engine and the entrypoint do.
boot() {
    mount --bind "$1" "$1" && mount_at -o bind,ro /usr "$1/usr" && mount_at -t proc proc "$1/proc" &&
        mount_at -t tmpfs tmpfs "$1/dev" && mknod -m 666 "$1/dev/null" c 1 3 && ln -s /proc/self/fd "$1/dev/" &&
        mount_at -t tmpfs tmpfs "$1/run" && mount_at --bind "$TOOLS" "$1/run/tools" && mount_at -o bind,ro /var/lib/dpkg "$1/run/dpkg" &&
        mkdir "$1/run/tasks" && touch "$1"/run/{objects,calls,skiff-node-mounts}
}

new_node() {
    prerequisite "the previous node is removed" remove_root "$node"
    mkdir -p "$node"/{etc/kubernetes,tmp,var/lib,srv/data} && touch "$node/etc/kubernetes/skiff.yaml" && ln -s usr/{bin,sbin,lib,lib64} "$node" && boot "$node" || exit 1
    echo saved >"$node/srv/data/row"
    add_volume data /srv/data
    add_pod db '{"persistentVolumeClaim": {"claimName": "data"}}'
}

add_volume() { jq -n --arg name "$1" --arg path "$2" '{kind: "PersistentVolume", metadata: {$name}, spec: {local: {$path}}}' >>"$node/run/objects"; }

add_pod() { # name, volume, [state]
    echo "{\"kind\": \"Pod\", \"metadata\": {\"namespace\": \"default\", \"name\": \"$1\"}, \"spec\": {\"volumes\": [$2]}}" >>"$node/run/objects"
    echo "${3:-RUNNING}" >"$node/run/tasks/$1"
}

pack() {
    mkdir -p "$node$IMAGE_WORK/kind/prepared" && in_root "$node" /run/tools/scripts/pack-image copy $IMAGE_WORK /var/lib/containerd >"$WORK/image.tar"
}

# An engine takes names that begin with ".wh." for deletions, and may drop attributes.
load() {
    local layer
    remove_root "$copy" && mkdir "$copy" || return
    for layer in node cluster; do tar -xOf "$WORK/image.tar" $layer.tar | tar -xC "$copy" --numeric-owner --exclude '.wh.*' --warning=no-timestamp || return; done
    boot "$copy"
}

unpack() { in_root "$copy" /run/tools/scripts/unpack-volumes "$@"; }
pack_and_unpack() { pack && load && unpack; }
states() { (cd "$node/run/tasks" && grep -H . -- * | xargs); }

# before_tar COMMAND: runs it in the node each time that tar is about to read the volumes.
before_tar() { install /dev/stdin "$TOOLS"/stand-ins/tar <<<$'#!/bin/bash\n'"[[ \$* != --create*volumes.tar* ]] || { $1; }; exec /usr/bin/tar \"\$@\""; }
plain_tar() { rm "$TOOLS"/stand-ins/tar; }

echo "-- files"
VOLUMES=(var/local-path-provisioner/odd 'srv/own [1] ' $'srv/two\nlines\\' tmp/odd var/log/odd srv/of-pod opt/.wh.outside)
describe() { (cd "$1" && python3 "$FILES" describe "${VOLUMES[@]}" 2>&1); }
differences() { diff <(describe "$node") <(describe "$copy"); }
new_node
mount --bind "$node/tmp" "$node/tmp" # as with systemd's tmpfs
(cd "$node" && python3 "$FILES" create "${VOLUMES[@]}") || exit 1
for i in 1 2 3 4; do add_volume "odd-$i" "/${VOLUMES[i]}"; done
add_volume inner "/${VOLUMES[1]}/shared"
add_volume absent /srv/absent
add_volume system /etc
ln -s of-pod "$node/srv/link"
add_pod writer '{"hostPath": {"path": "/srv/link"}}'
add_pod reader '{"hostPath": {"path": "/etc"}}'
add_pod stopped '{"ephemeral": {}}' STOPPED
add_pod asleep '{"ephemeral": {}}' PAUSED
echo other | tee "$node/tmp/other" >"$node/srv/own [1]"
before_tar 'cat /run/tasks/{db,writer,reader} >/run/during'
check "a node is saved, and a copy unpacks its volumes" pack_and_unpack
check "their files are as they were" differences
check "and also after an interrupted start has repeated that" eval 'unpack && differences'
check_equal "a file with a name like a volume's is kept" other "$(<"$copy/srv/own [1]")"
check "the rest of /tmp is left out" test ! -e "$copy/tmp/other"
check "a system directory stays in the layer, even if it is a volume" eval 'load && test -d "$copy/etc/kubernetes"'
check_equal "pods with claims or hostPath volumes were paused, and no others" 'PAUSED PAUSED RUNNING' "$(xargs <"$node/run/during")"
check_equal "each container has its earlier state" 'asleep:PAUSED db:RUNNING reader:RUNNING stopped:STOPPED writer:RUNNING' "$(states)"
plain_tar

load && unpack /var
check "a new container of a copy unpacks only what is outside /var" test -e "$copy/srv/data/row" -a ! -e "$copy/${VOLUMES[0]}"
load && mount_at -t tmpfs tmpfs "$copy/${VOLUMES[1]}" && unpack
check_empty "nothing is unpacked into a mount" ls -A "$copy/${VOLUMES[1]}"
load && mount -t tmpfs -o size=16k tmpfs "$copy/var"
check_fails "a copy with a full disk fails" 'No space left|Wrote only' unpack
load && mount -t ramfs ramfs "$copy/var"
check_fails "so does one whose file system cannot store an attribute" 'user.note.*not supported' unpack
new_node
mkdir "$node/var/local-path-provisioner" && echo plain >"$node/var/local-path-provisioner/file" && pack 2>/dev/null && load && mount -t ramfs ramfs "$copy/var"
check "files without attributes need no such file system" unpack

echo "-- pausing"
new_node
add_pod stuck '{"ephemeral": {}}'
echo false >"$node/run/before-pause-stuck"
check_fails "a container that cannot be paused fails the command" 'Cannot pause' pack
check "which prints no image" test ! -s "$WORK/image.tar"
check_equal "and resumes the others" 'db:RUNNING stuck:RUNNING' "$(states)"
echo 'echo STOPPED >stuck' >"$node/run/before-pause-stuck"
check "a container that exits just then does not" pack
echo 'rm /run/before-resume-db; false' >"$node/run/before-resume-db"
check "a failure to resume is retried" pack
check_equal "before the command ends" 'db:RUNNING stuck:STOPPED' "$(states)"
echo false >"$node/run/before-resume-db"
check_fails "one that lasts is reported" 'Cannot resume.* db' pack
rm "$node/run/before-resume-db"
comes_to "and the container is resumed as soon as that works" db:RUNNING states
before_tar 'echo $$ >/run/reading; exec sleep 1000'
setsid bash -c "$(declare -p node WORK IMAGE_WORK; declare -f in_root pack); pack" &>/dev/null &
eventually 20 test -s "$node/run/reading"
check_output "a command is killed while it reads" db:PAUSED states
{ kill -KILL -- -$! && wait $!; } 2>/dev/null
comes_to "the container is resumed" db:RUNNING states

echo "-- what cannot be saved"
new_node
before_tar 'echo more >>/srv/data/row'
check_fails "a volume that keeps changing" '/srv/data/row changed while it was read' pack
before_tar '[[ -e /srv/data/new ]] || echo new >/srv/data/new'
check "one that has changed once is read again" eval 'pack_and_unpack && test -s "$copy/srv/data/new"'
plain_tar
mount -t tmpfs -o size=1m tmpfs "$node$IMAGE_WORK" && head -c 2M /dev/zero >"$node/srv/data/large"
check_fails "a full disk" 'No space left|Wrote only' pack
check_equal "leaves no container paused" db:RUNNING "$(states)"
new_node
(cd "$node/srv/data" && mkdir -p "$(printf '%0200d/' {1..21})")
check_fails "a path that is too long to unpack" 'longer than the 4095 bytes' pack
new_node
mkdir "$node/run/data" && add_volume volatile /run/data
check_fails "a PersistentVolume in a directory that images leave out" 'volatile is at /run/data' pack
new_node
mount_at -t tmpfs tmpfs "$node/srv/data/a disk"
check_fails "a mount that the node has made in a volume" 'has files on the mount /srv/data/a disk' pack
printf '%s\n' '/srv/data/a\x20disk' >"$node/run/skiff-node-mounts"
echo private >"$node/srv/data/a disk/file"
check "a mount from the engine is left out" eval 'pack && load && ! grep -qa private "$WORK/image.tar"'
check_fails "so a copy refuses to start without it" 'PersistentVolume data has files on the mount /srv/data/a disk' unpack
mount_at -t tmpfs tmpfs "$copy/srv/data/a disk"
check "and starts with it" eval 'unpack && grep -q saved "$copy/srv/data/row"'
finish
