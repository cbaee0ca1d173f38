#!/usr/bin/env bash
# Pulls from Docker's registry with tokens and redirects: pull secrets, mirrors, private and imported images, and damaged ones.
# What takes longer is in tests/chaos/machines/pulls.sh.
# suite: tier=full seconds=44 needs=machines covers=kubelet,tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/integration/machines/pulls/set-up.sh
SAVED=(wrapped capitals token)
DAMAGED=(no-layer no-config no-file empty-file no-directory volume)
set_up '{}' base pinned archived renamed stalled own cache/{app,library/{hub,owned}} "${SAVED[@]}" "${DAMAGED[@]}"

secret() { # name, the registry's entry
    jq -n --arg name "$1" --arg config "{\"auths\": {\"https://$PRIVATE/v2/\": $2}}" \
        '{apiVersion: "v1", kind: "Secret", metadata: {$name}, type: "kubernetes.io/dockerconfigjson",
          stringData: {".dockerconfigjson": $config}}'
}
{
    secret wrapped "$(jq -nc --arg auth "$(echo "robot:$PASSWORD" | base64)" '{$auth}')"
    secret capitals "{\"Username\": \"robot\", \"Password\": \"$PASSWORD\"}"
    secret token '{"auth": "cm9ib3Q6", "identitytoken": "refresh-me"}'
    secret wrong '{"username": "robot", "password": "wrong"}'
    secret banned '{"username": "banned", "password": "x"}'
    secret unusable '{"auth": "robot:password"}'
} | create
k create secret docker-registry portless --docker-server=private.test --docker-username=someone --docker-password=else >/dev/null
k create secret docker-registry hub --docker-username=robot --docker-password="$PASSWORD" >/dev/null
secrets() { echo "imagePullSecrets: [$(printf '{name: %s},' "$@")]"; }
mkdir -p "$root/etc/containerd/certs.d/own.test"
printf '[host."http://%s"]\n' $PLAIN >"$root/etc/containerd/certs.d/own.test/hosts.toml"
on one skiff image - <"$FILES/archived.tar" >/dev/null
on one skiff image - "$PLAIN/as-given:1@$(digest_of base)" <"$FILES/renamed.tar" >/dev/null
{
    for name in "${SAVED[@]}"; do pod "$name" "$PRIVATE/$name:1" "$(secrets "$name")"; done
    pod pinned "$PRIVATE/pinned:1@$(digest_of pinned)" "$(secrets wrong capitals)"
    pod refused $PRIVATE/base:1 "$(secrets banned unusable wrong)"
    pod elsewhere $PLAIN/missing:1 "$(secrets wrong)"
    pod mistyped $PRIVATE/base:2 "$(secrets capitals)"
    pod missing $PLAIN/missing:1
    pod without-tls other.test:5001/missing:1
    pod mirrored other.test/app:1
    pod with-secret private.test/app:1 "$(secrets portless)"
    pod hub hub:1
    pod owned docker.io/owned:1 "$(secrets hub)"
    pod own own.test/own:1
    pod imported "$PLAIN/imported/archived:1@$(digest_of archived)"
    pod renamed "$PLAIN/as-given:1@$(digest_of base)"
    pod other-digest "$PLAIN/imported/archived:1@$(digest_of own)"
    pod stalled $PLAIN/stalled:1
} | create

# --- credentials
check "a Secret with line breaks in its base64 works" runs wrapped wrapped
check "so does one with capitalized keys" runs capitals capitals
check "and one with an identity token" runs token token
check "the second Secret is tried when the first is wrong" runs pinned pinned
comes_to "an event names an unusable Secret" 'InvalidImagePullSecret: .*"unusable" .*not USER:PASSWORD' events refused
comes_to "each credential's error is shown" 'Secret "banned": .*403.*Secret "wrong": .*401.*without credentials: ' events refused
comes_to "and a Secret that is for another registry" "Secret \"wrong\" has no entry for $PLAIN/missing" events elsewhere
comes_to "a mistyped tag is not blamed on the credentials" 'Failed: .*base:2: not found$' events mistyped
check_output "blobs come from another host" 'blob of token' cat "$FILES/requests"
check_lacks "which gets no credentials" 'credentials: (Basic|Bearer)' cat "$FILES/requests"

# --- mirrors
comes_to "a missing image on a registry without TLS is called missing" 'Failed: .*missing:1: not found$' events missing
check "the mirror for every registry is asked, with its path and its password" runs mirrored cache/app
check "also for a pod whose Secret the mirror refuses" runs with-secret cache/app
check "also for Docker Hub" runs hub cache/library/hub
check "a hosts.toml of the user's comes first" runs own own
comes_to "a registry without TLS that is not its own mirror gets advice" 'list its http:// URL' events without-tls

# --- private images
check "a Secret for Docker Hub is used" runs owned cache/library/owned
k create namespace other >/dev/null
eventually 20 k -n other get serviceaccount default
{
    pod by-digest "$PRIVATE/pinned@$(digest_of pinned)"
    pod by-other-tag "$PRIVATE/pinned:2@$(digest_of pinned)"
    pod by-id "$(config_of pinned)" '' 'imagePullPolicy: Never'
    pod by-short-name owned:1 '' 'imagePullPolicy: Never'
    pod_with_volume as-volume "$PRIVATE/pinned@$(digest_of pinned)"
} | create -n other
for name in by-digest by-other-tag by-id by-short-name as-volume; do
    comes_to "another namespace does not get a private image $name" 'Error: ErrImage(Never)?Pull' events $name
done

# --- imported images
check "an imported image is found by its digest" runs imported archived
check "also by one that it was given" runs renamed renamed
check_output "which keeps it from garbage collection" 'pinned=pinned' ctr images list "name==$PLAIN/as-given@$(digest_of base)"
comes_to "but not by another digest" 'Error: ErrImagePull' events other-digest

# --- a stalled pull
comes_to "a download stalls" 'blob of stalled' cat "$FILES/requests"
k delete pod stalled refused elsewhere mistyped missing without-tls other-digest >/dev/null
pod after-stall $PLAIN/stalled:1 | create
check "it does not outlive its pod" runs after-stall stalled

# --- a directory that has been moved, or whose disk is missing
blobs=$(ctr content list --quiet)
on one mount -t tmpfs none /var/lib/skiff/containerd
check_fails "a repair does not take a missing directory for lost files" 'has no database' on one skiff image --repair
on one umount --lazy /var/lib/skiff/containerd
check_empty "so containerd forgets no blob" comm -23 <(sort <<<"$blobs") <(ctr content list --quiet | sort)

# --- damaged images
damage() {
    local name
    for name in "${DAMAGED[@]}"; do
        ctr images pull --plain-http "$PLAIN/$name:1" &&
            eventually 20 output_matches "$(config_of "$name")" ctr images list --quiet || return
    done
    for name in no-layer no-file empty-file volume; do ctr snapshots delete "$(snapshot_of $name)" || return; done
    # After this, containerd refuses to delete the layer.
    ctr snapshots view collected "$(snapshot_of no-directory)" && ctr leases create --id gc && ctr leases delete --sync gc || return
    ctr content delete "$(layer_of no-layer)" "$(config_of no-config)" "$(layer_of volume)" &&
        rm "$(blob_file "$(layer_of no-file)")" && truncate -s 0 "$(blob_file "$(layer_of empty-file)")" &&
        remove_layer_with "$(grep -lx no-directory "$CONTAINERD_ROOT"/*.overlayfs/snapshots/*/fs/name)"
}
check "images are damaged in several ways" damage
for name in "${DAMAGED[@]}"; do
    if [[ $name == volume ]]; then pod_with_volume "$name" "$PLAIN/$name:1"; else pod "$name" "$PLAIN/$name:1"; fi
done | create
for name in "${DAMAGED[@]}"; do check "a damaged image is pulled again: $name" runs "$name" "$name" 60; done
comes_to "an event gives the reason" 'Pulling: .*copy is damaged' events no-layer

check "the pause image loses its manifest" remove_manifest_of pause
pod after-pause $PLAIN/base:1 | create
check "it is imported again" runs after-pause base
check_lacks "no running container was restarted" '[1-9]' k get pods -o 'jsonpath={..restartCount}'
finish
