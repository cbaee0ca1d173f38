#!/usr/bin/env bash
# Pulls that stall, crawl or are cut short by a power cut, and imported images that get lost. The short form is integration-pulls.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/integration/machines/pulls/set-up.sh
set_up '{runtime-request-timeout: 15s}' base slow slow-gzip stalled stalled-cut removed broken manual

mkdir -p "$root/var/lib/skiff/images"
cp "$FILES"/{removed,broken}.tar "$root/var/lib/skiff/images/"
{ pod stalled $PLAIN/stalled:1 && pod slow $PLAIN/slow:1; } | create
check "a slow pull finishes" runs slow slow 60
check_lacks "at its first attempt" 'Failed' events slow
check "a stalled pull is given up and repeated" runs stalled stalled 60
check_output "and an event says so" 'cancelled after 15s without progress' events stalled

# containerd prefers this program to its own gzip, if it exists when containerd starts.
printf '#!/bin/sh\ngzip -dc | split -b 1M --filter "cat; sleep 1"\n' | install /dev/stdin "$root/usr/bin/unpigz"
on one systemctl restart skiff-containerd
pod unpacking $PLAIN/slow-gzip:1 | create
check "a layer may take long to unpack" runs unpacking slow-gzip 60
check_output "longer than the limit" 'Successfully pulled .* in ([3-9][0-9]|[0-9]{3})' events unpacking
check_lacks "without being cancelled" 'Failed' events unpacking

check "the pause image loses its files" remove_layer_with "$CONTAINERD_ROOT"/*.overlayfs/snapshots/*/fs/pause
pod after-pause $PLAIN/base:1 | create
check "it is unpacked again, although sandboxes run on it" runs after-pause base
check "an image in use loses its files" remove_layer_with "$(grep -lx slow "$CONTAINERD_ROOT"/*.overlayfs/snapshots/*/fs/name)"
check_fails "a repair spares its container" 'delete the pods that still run on it' on one skiff image --repair
k delete pod slow >/dev/null
check "and works once that is gone" eventually 20 on one skiff image --repair

comes_to "archives in the directory are imported" 'imported/removed:1' ctr images list --quiet
on one skiff image - <"$FILES/manual.tar" >/dev/null
ctr images delete $PLAIN/imported/removed:1 >/dev/null
lose_layer() { ctr snapshots delete "$(snapshot_of "$1")" && rm "$(blob_file "$(layer_of "$1")")"; }
for name in broken manual; do check "the image $name loses a layer" eventually 20 lose_layer $name; done
for name in removed broken manual; do pod $name "$PLAIN/imported/$name:1"; done | create
check "one whose image was removed is imported again" runs removed removed 60
check "so is one whose image is damaged" runs broken broken 60
comes_to "a damaged image without an archive is called damaged" 'damaged; if it was imported, import it again' events manual
on one skiff image - <"$FILES/manual.tar" >/dev/null
check "and that helps" runs manual manual

k create secret docker-registry login --docker-server=$PRIVATE --docker-username=robot --docker-password="$PASSWORD" >/dev/null
pod cut $PRIVATE/stalled-cut:1 'imagePullSecrets: [{name: login}]' | create
partial_download() { find "$CONTAINERD_ROOT" -path '*/ingest/*/data' -size +1024k | grep .; }
check "half of a layer has arrived" eventually 30 partial_download
cut_power one
# What a file system may leave of files that were not synced.
check "it is damaged" dd if=/dev/zero of="$(partial_download)" bs=1M count=1 conv=notrunc
check "an add-on's image loses its files" remove_layer_with "$CONTAINERD_ROOT"/*.overlayfs/snapshots/*/fs/usr/bin/dns
check "and its manifest" remove_manifest_of dns
busybox=$(ls "$CONTAINERD_ROOT"/*.overlayfs/snapshots/*/fs/bin/busybox)
check "the layer below the unfinished one was not synced" truncate -s 0 "$busybox"
sed -i "/$(manifest_of base | jq -r '.layers[0].digest')/d" "$CONTAINERD_ROOT/skiff-synced-layers"
power_on one
check "after a power cut, the damaged download and unpack are repeated" runs cut stalled-cut 90
dns_answers() { nsenter --net=/run/netns/one dig +short +tries=1 +timeout=1 @10.96.0.10 kubernetes.default.svc.cluster.local; }
check "and an add-on's damaged image is imported again" eventually 60 output_matches '^10.96.0.1$' dns_answers
finish
