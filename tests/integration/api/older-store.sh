#!/usr/bin/env bash
# The store returns to an older state under a running apiserver, which must drop its caches and end its watches.
# suite: tier=ci seconds=4 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-26460}"
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
MAPS=/api/v1/namespaces/default/configmaps

put_map() { api_apply "$MAPS/$1" "{apiVersion: v1, kind: ConfigMap, metadata: {name: $1}}"; }
cached_names() { api_get "$MAPS?resourceVersion=0" '[.items[].metadata.name]'; }

check "an object is stored before the copy" put_map early
early=$(api_get "$MAPS/early" .metadata.resourceVersion)
control_plane_kill "${CP_MEMBER[0]}"
cp -a "$CP_DIR/m0" "$CP_DIR/copy"
control_plane_member 0
check "an object is stored after the copy" eventually 20 put_map late
# Far more revisions than the apiserver's own writes add to the copy.
"${CURL[@]}" -H 'Content-Type: application/json' -d '{"metadata":{"generateName":"s"}}' \
    "$API/api/v1/namespaces/default/secrets?fieldManager=[1-200]" >/dev/null
"${CURL[@]}" --max-time 3600 -N "$API$MAPS?watch=1&resourceVersion=$early" >"$CP_DIR/events" &
watch=$!
CP_PIDS+=("$watch")
check "a watch has seen the later object" eventually 20 grep -q '"late"' "$CP_DIR/events"

control_plane_kill "${CP_MEMBER[0]}"
rm -r "$CP_DIR/m0"
mv "$CP_DIR/copy" "$CP_DIR/m0"
control_plane_member 0
comes_to "a list shows the older state" '^\["early"\]$' api_get "$MAPS" '[.items[].metadata.name]'
check "the watch ends, so that its client lists again" eventually 20 has_ended "$watch"
check "the lost object's name can be used again" put_map late
comes_to "the cache follows the store again" '^\["early","late"\]$' cached_names
finish
