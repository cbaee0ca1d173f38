#!/usr/bin/env bash
# Volumes that are images: what containers see of them, images that come late, garbage collection, a kubelet that is killed at
# any moment, and that nothing stays behind.
# suite: tier=full seconds=52 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-image-volumes
HOST=worker-1
work=$(mktemp -d)
snapshotter=$(on $HOST sed -n 's/^ *snapshotter = "\(.*\)"/\1/p' /etc/kubernetes/containerd.toml)
ctr() { on $HOST env CONTAINERD_SNAPSHOTTER="$snapshotter" ctr -n k8s.io "$@"; }
remove_images() { ctr images ls -q | grep '^skiff.local/e2e-' | while read -r i; do ctr images rm --sync "$i" >/dev/null; done; }
cleanup() {
    k delete ns "$NS" --wait=false >/dev/null 2>&1
    remove_images
    rm -rf "$work"
}
trap cleanup EXIT

mkdir -p "$work"/{low/dir/deep,low/bin,high,late}
echo hello >"$work/low/dir/deep/file"
echo old >"$work/low/changed"
printf '#!/bin/sh\necho it runs\n' >"$work/low/bin/program"
chmod 755 "$work/low/bin/program"
echo new >"$work/high/changed"
echo here >"$work/late/file"
deploy/images/mkimage "$work/low" skiff.local/e2e-one:1 '{}' "$work/one.tar"
deploy/images/mkimage "$work/low" skiff.local/e2e-two:1 '{}' "$work/two.tar" "$work/high"
deploy/images/mkimage "$work/late" skiff.local/e2e-late:1 '{}' "$work/late.tar"
import() { ctr images import "$work/$1.tar" >/dev/null; }
remove_images
check "images of one layer and of two" import one
check "are on the node" import two

pod() { # name, volumes (flow YAML), mounts
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: $HOST
  terminationGracePeriodSeconds: 0
  volumes: $2
  containers:
  - name: main
    image: $BUSYBOX
    command: [sh, -c, "trap exit TERM; sleep 100000 & wait"]
    env: [{name: WHERE, value: deep}]
    volumeMounts: $3
YAML
}
ready() { kn wait "pod/$1" --for=condition=Ready --timeout=30s; }
in_pod() { kn exec "$1" -- sh -c "$2"; }
uid_of() { kn get pod "$1" -o jsonpath='{.metadata.uid}'; }
mounts_of() { on $HOST grep -c " /var/lib/kubelet/pods/$1/volumes/kubernetes.io~image/" /proc/mounts; }
snapshots_of() { ctr snapshots ls | grep -c "$1"; }
left_of() { # uid
    echo "$(mounts_of "$1") mounts, $(snapshots_of "$1") snapshots, $(on $HOST sh -c "ls -d /var/lib/kubelet/pods/$1 2>/dev/null | wc -l") folders"
}
nothing_left() { # uid
    local left
    left=$(left_of "$1")
    [ "$left" = "0 mounts, 0 snapshots, 0 folders" ] || { echo "$left"; grep -F "$1" build/cluster/hosts/$HOST/log/kubelet/current | tail -n 3; false; }
}

# --- what is seen
both='[{name: one, image: {reference: "skiff.local/e2e-one:1"}}, {name: two, image: {reference: "skiff.local/e2e-two:1", pullPolicy: Never}}]'
pod shows "$both" '[{name: one, mountPath: /one, readOnly: false}, {name: two, mountPath: /two}, {name: one, mountPath: /sub, subPath: dir/deep}, {name: two, mountPath: /expr, subPathExpr: "dir/$(WHERE)"}, {name: one, mountPath: /one-file, subPath: changed}]'
check "a pod with both as volumes" ready shows
check_equal "the pull policy of a tag" IfNotPresent "$(kn get pod shows -o jsonpath='{.spec.volumes[0].image.pullPolicy}')"
check_output "an image's files" '^hello old$' in_pod shows 'echo $(cat /one/dir/deep/file /one/changed)'
check_output "layers are merged" '^hello new$' in_pod shows 'echo $(cat /two/dir/deep/file /two/changed)'
check_output "subPath and subPathExpr, of folders and files" '^hello hello old$' in_pod shows 'echo $(cat /sub/file /expr/file /one-file)'
check_output "programs run" '^it runs$' in_pod shows /two/bin/program
for path in /one/new /two/new /sub/new /expr/new /one-file; do
    check_fails "nobody writes to $path" 'Read-only file system' in_pod shows "echo x >$path"
done
check_fails "nor on the node" 'Read-only file system' on $HOST sh -c "touch /var/lib/kubelet/pods/$(uid_of shows)/volumes/kubernetes.io~image/one/new"
comes_to "an event tells of the image" 'Pulled.*"skiff.local/e2e-two:1" already present' kn describe pod shows
pod nowhere '[{name: v, image: {reference: "skiff.local/e2e-one:1"}}]' '[{name: v, mountPath: /v, subPath: none}]'
check_output "a subPath that the image does not have" 'failed to create subPath directory for volumeMount "v"' eventually_output 15 'create subPath' kn describe pod nowhere
kn delete pod nowhere --wait=false >/dev/null

# --- an image that comes late
pod late '[{name: v, image: {reference: "skiff.local/e2e-late:1", pullPolicy: Never}}]' '[{name: v, mountPath: /v}]'
waiting() { kn get pod late -o jsonpath='{.status.containerStatuses[0].state.waiting.reason}: {.status.containerStatuses[0].state.waiting.message}'; }
check_output "without its image a pod waits" '^ErrImageNeverPull: Container image "skiff.local/e2e-late:1" is not present with pull policy of Never$' eventually_output 15 ErrImageNeverPull waiting
import late
check "and starts when it is there" ready late
check_output "with what is in it" '^here$' in_pod late 'cat /v/file'

# --- garbage collection
uid=$(uid_of late)
check "a kubelet that finds the disk full" kubelet_flags $HOST --image-gc-period=1s --minimum-image-ttl-duration=1s --image-gc-high-threshold=1 --image-gc-low-threshold=0
gone() { lacks "$1" ctr images ls -q; }
kn delete pod shows >/dev/null
check "removes the images of volumes that were" eventually 15 gone e2e-one
check_output "not those of volumes that are" 'e2e-late' ctr images ls -q
check_equal "which are mounted once" 1 "$(mounts_of "$uid")"
kn delete pod late >/dev/null
check "until their pod ends" eventually 15 gone e2e-late
check "and leaves nothing" eventually 10 nothing_left "$uid"
kubelet_flags $HOST
deploy/images/import $HOST >/dev/null 2>&1
import one
import two

# --- a kubelet that is killed
kill_kubelet() {
    local old
    old=$(component_pid $HOST kubelet)
    on $HOST pkill -9 -x kubelet
    eventually 15 component_restarted $HOST kubelet "$old"
}
mounts='[{name: one, mountPath: /one}, {name: two, mountPath: /two}]'
for moment in 0 0.05 0.1 0.15 0.2 0.3; do
    pod "killed-$moment" "$both" "$mounts"
    sleep $moment # where in its work that hits the kubelet is the point
    kill_kubelet
    check "killed $moment s after a pod was made, the kubelet brings it up" ready "killed-$moment"
    uid=$(uid_of "killed-$moment")
    check_equal "with each image once" "2 mounts, 2 snapshots, 1 folders" "$(left_of "$uid")"
    kn delete pod "killed-$moment" --wait=false >/dev/null
    sleep $moment
    kill_kubelet
    check "killed $moment s after the pod was deleted, it leaves nothing" eventually 30 nothing_left "$uid"
done
pod forgotten "$both" "$mounts"
check "a pod that is deleted while there is no kubelet" ready forgotten
uid=$(uid_of forgotten)
on $HOST pkill -STOP -x kubelet
kn delete pod forgotten --force --grace-period=0 >/dev/null 2>&1
on $HOST pkill -9 -x kubelet
check "leaves nothing when there is one again" eventually 90 nothing_left "$uid"
finish
