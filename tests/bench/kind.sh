#!/usr/bin/env bash
# How long `kind create cluster` takes with the node image (in brackets: inside kubeadm), the memory of an idle node, and the image's size.
# Then how long the demo takes to answer: from a prepared image, beside creating a cluster and installing its chart.
# PEER=ARCHIVE, a file of `docker save kindest/node:TAG`, measures that image in the same run.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-docker.txt && tests/platform/kind/fetch "${KIND:-trixie}" && NO_LOAD=1 deploy/node-image/build && deploy/images/build busybox demo && tests/tools/helm; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart
fi
. tests/lib.sh
. tests/bench/figures.sh
. tests/platform/kind/lib.sh
. tests/bench/cgroups.sh
set -o pipefail
RUNS=$(sized 3 1)
MEDIAN=$(((RUNS + 1) / 2))
prepare_engine >/dev/null || exit 1
images=(skiff.invalid/node)
[ -z "${PEER:-}" ] || images+=("$(docker load --quiet --input "$PEER" | awk 'END {print $NF}')")

# For how long kubeadm, which is Skiff's part, ran on any node.
seconds_in_kubeadm() { # since
    docker events --since "$1" --until "$EPOCHREALTIME" --format '{{.TimeNano}} {{.Actor.Attributes.execID}} {{.Action}}' | awk '
        / exec_start: kubeadm / {ours[$2] = 1; if (!running++) sum -= $1 / 1e9}
        / exec_die/ && $2 in ours {if (!--running) sum += $1 / 1e9}
        END {print sum}'
}

# Prints the median of three runs, with kubeadm's part in brackets. The last cluster stays.
seconds_to_create() { # image, nodes
    local began
    for _ in $(seq "$RUNS"); do
        kind delete cluster --quiet --name bench
        began=$EPOCHREALTIME
        create bench "nodes: [$2]" --image "$1" --wait 5m --quiet || exit
        echo "$(bc <<<"$EPOCHREALTIME - $began") $(seconds_in_kubeadm "$began")"
    done | sort -n | awk -v median="$MEDIAN" 'NR == median {printf "%.1f (%.1f)", $1, $2}'
}

format='%-30s %12s %14s %14s %16s\n'
# shellcheck disable=SC2059
printf "$format" "kind create cluster --wait" "one node, s" "three nodes, s" "idle node, MB" "compressed, MB"
for image in "${images[@]}"; do
    three=$(seconds_to_create "$image" '{role: control-plane}, {role: worker}, {role: worker}') || exit 1
    one=$(seconds_to_create "$image" '{role: control-plane}') || exit 1
    bytes=$(docker save "$image" | gzip | wc -c)
    sleep "$(sized 20 0)"
    memory=$(group_mb "$MEMORY_ROOT/docker/$(docker inspect --format '{{.Id}}' bench-control-plane)")
    # shellcheck disable=SC2059
    printf "$format" "$image" "$one" "$three" "$memory" $((bytes / 1000000))
done

helm=$(tests/tools/helm) && docker load --quiet --input build/images/demo.tar >/dev/null && docker tag skiff.local/my-nest-app:1 my-nest-app:1.0.0 || exit 1
with_port='nodes: [{role: control-plane, extraPortMappings: [{containerPort: 80, hostPort: 8080, listenAddress: 127.0.0.1}]}]'
install_demo() {
    create bench "$with_port" --quiet && kind load docker-image --quiet --name bench my-nest-app:1.0.0 &&
        docker exec bench-control-plane enable-ingress && "$helm" install my-nest-app deploy/demo/chart
}
copy_demo() { create bench "$with_port" --quiet --image skiff.invalid/prepared; }
demo_answers() { curl --fail --silent --max-time 1 --output /dev/null --header 'Host: my-nest-app.local' http://127.0.0.1:8080/; }

# Prints the median of three runs: until the demo answers, and until the commands have returned too.
time_demo() { # title, function
    local began answered limit
    for _ in $(seq "$RUNS"); do
        kind delete cluster --quiet --name bench
        began=$EPOCHREALTIME limit=$((SECONDS + 300))
        "$2" >/dev/null &
        until demo_answers; do ((SECONDS < limit)) && sleep 0.2 || exit; done
        answered=$EPOCHREALTIME
        wait $! && echo "$began $answered $EPOCHREALTIME" || exit
    done | awk '{print $2 - $1, $3 - $1}' | sort -n | awk -v title="$1" -v median="$MEDIAN" 'NR == median {printf "%-30s %12.1f %14.1f\n", title, $1, $2}'
}

printf '\n%-30s %12s %14s\n' "the demo (goal: 8 s)" "answers, s" "all done, s"
time_demo "creating and installing" install_demo || exit 1
docker exec bench-control-plane skiff backup --image skiff.invalid/prepared | docker load --quiet >/dev/null && time_demo "from a prepared image" copy_demo
