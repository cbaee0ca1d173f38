#!/usr/bin/env bash
# Compares builds of Skiff: the CPU time of the apiserver and the store for each request. The builds take turns.
# Each figure is the median and the range of the rounds. Ranges that overlap show no difference.
#   BUILDS='DIRECTORY...'   the programs to compare with build/bin; default: a build without the hardening flags
#   AGAINST=previous        compare with that release, version or commit instead of the default
#   ROUNDS=5
# BUILDS=./build/bin compares this build with itself, which shows how large a difference the machine alone makes.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/lib.sh
. tests/tools/control-plane.sh
. tests/bench/against.sh
build_earlier etcd-lite apiserver
[ -z "$EARLIER" ] || BUILDS+=" ${EARLIER#"$PWD"/}/build/bin"
BUILDS=${BUILDS:-$(sized "" ./build/bin)}
if [ -z "$BUILDS" ]; then
    make -s -j"$(nproc)" BUILD=build/unhardened HARDENING= apiserver etcd-lite >/dev/null || exit 1
fi
read -ra builds <<<"build/bin ${BUILDS:-build/unhardened/bin}"
CASES=(create-configmap create-pod patch-status get-pod)
work=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$work"' EXIT
token=$(openssl rand -hex 16)
echo "$token,bench,1,system:masters" >"$work/tokens.csv"
CP_APISERVER_FLAGS=(--token-auth-file="$work/tokens.csv")
declare -A url pids costs

start() { # build, port
    control_plane_prepare "$work/$2" "$2"
    CP_SINGLE=1 CP_STORE_PROGRAM=$1/etcd-lite control_plane_member 0
    CP_SINGLE=1 CP_APISERVER_PROGRAM=$1/apiserver control_plane_apiserver 0
    url[$1]=$API pids[$1]="${CP_MEMBER[0]} ${CP_APISERVER[0]}"
    eventually 60 api_apply /api/v1/namespaces/default/serviceaccounts/default '{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}'
}

cpu_us() { # build
    local pid
    for pid in ${pids[$1]}; do cat "/proc/$pid/stat"; done | awk '{ticks += $14 + $15} END {printf "%.0f", ticks * 10000}'
}

measure() { # build, case, round
    local before requests
    before=$(cpu_us "$1")
    requests=$(wrk -t1 -c16 -d1s -s tests/bench/builds.lua "${url[$1]}" -- "$token" "$2" "$3" |
        awk '/requests in/ {n = $1} /Non-2xx/ {n = 0} END {print n + 0}')
    [ "$requests" -gt 0 ] || { echo "$2 failed on $1" >&2 && exit 1; }
    costs[$1 $2]+=" $(bc <<<"scale=1; ($(cpu_us "$1") - $before) / $requests")"
}

for i in "${!builds[@]}"; do start "${builds[i]}" $((31400 + 20 * i)) || exit 1; done
for round in $(seq "${ROUNDS:-$(sized 5 1)}"); do
    for case in "${CASES[@]}"; do
        for build in "${builds[@]}"; do measure "$build" "$case" "$round"; done
    done
done
printf '%26s' "${CASES[@]}"
echo "   microseconds of CPU time per request: median (range)"
for build in "${builds[@]}"; do
    # shellcheck disable=SC2086
    for case in "${CASES[@]}"; do printf '%26s' "$(median_and_range ${costs[$build $case]})"; done
    if [ "$PWD/$build" = "$EARLIER/build/bin" ]; then echo "   $EARLIER_NAME"; else echo "   $build"; fi
done
