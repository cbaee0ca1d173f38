#!/usr/bin/env bash
# How long `kind create cluster` takes with the node image, the memory of an idle node, and the image's size.
# PEER=ARCHIVE, a file of `docker save kindest/node:TAG`, measures that image in the same run.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-docker.txt && tests/kind/fetch "${KIND:-trixie}" && NO_LOAD=1 deploy/node-image/build && deploy/images/build busybox; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart
fi
. tests/lib.sh
. tests/kind/lib.sh
. tests/bench/cgroups.sh
set -o pipefail
prepare_engine >/dev/null || exit 1
images=(skiff/node)
[ -z "${PEER:-}" ] || images+=("$(docker load --quiet --input "$PEER" | awk 'END {print $NF}')")

# Prints the median of three runs. The last cluster stays.
seconds_to_create() { # image, nodes
    local began
    for _ in 1 2 3; do
        kind delete cluster --quiet --name bench
        began=$EPOCHREALTIME
        create bench "nodes: [$2]" --image "$1" --wait 5m --quiet || exit
        bc <<<"$EPOCHREALTIME - $began"
    done | sort -n | awk 'NR == 2 {printf "%.1f", $1}'
}

format='%-30s %12s %14s %14s %16s\n'
# shellcheck disable=SC2059
printf "$format" "kind create cluster --wait" "one node, s" "three nodes, s" "idle node, MB" "compressed, MB"
for image in "${images[@]}"; do
    three=$(seconds_to_create "$image" '{role: control-plane}, {role: worker}, {role: worker}') || exit 1
    one=$(seconds_to_create "$image" '{role: control-plane}') || exit 1
    bytes=$(docker save "$image" | gzip | wc -c)
    sleep 20
    memory=$(group_mb "$MEMORY_ROOT/docker/$(docker inspect --format '{{.Id}}' bench-control-plane)")
    # shellcheck disable=SC2059
    printf "$format" "$image" "$one" "$three" "$memory" $((bytes / 1000000))
done
