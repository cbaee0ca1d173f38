#!/usr/bin/env bash
# Runs `skiff init` and the demo on a machine with little memory and no swap, under requests, with a rollout every minute.
#   LIMIT_MB=256   for all of the machine's programs and its page cache      MINUTES=3      REPLICAS=1   of the demo
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    deploy/dependencies/tools --own-kubectl && deploy/images/build && exec tests/tools/apart bash "$0" apart
    exit 1
fi
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/cgroups.sh
. tests/tools/machines.sh
. tests/bench/machine_demo.sh
LIMIT_MB=${LIMIT_MB:-$(sized 256 1024)} REPLICAS=${REPLICAS:-1}
seconds=$((${MINUTES:-$(sized 3 0)} * 60 + 2))
group=$MEMORY_ROOT/machine-edge
row() { printf '  %-50s %8s\n' "$1" "$(or_unmeasured "$2")"; }

# The kernel charges a cached file to whoever read it first, so the machine must read its programs itself.
forget_cached_files() {
    sync --file-system "$MACHINES" && find "$MACHINES/edge" -xdev -type f -size +0 -print0 | python3 -c '
import os, sys
for path in sys.stdin.buffer.read().split(b"\0")[:-1]:
    with open(path, "rb") as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)'
}

limit_memory() {
    local bytes=$((LIMIT_MB << 20))
    if [ -e "$group/memory.max" ]; then
        echo "$bytes" >"$group/memory.max" && echo 0 >"$group/memory.swap.max"
    else
        echo "$bytes" >"$group/memory.limit_in_bytes" && echo 0 >"$group/memory.swappiness"
    fi
}
boot_with_limit() { cut_power edge && forget_cached_files && power_on edge && limit_memory; }

note_restarts() {
    on edge skiff kubectl get pods --all-namespaces --no-headers \
        --output 'custom-columns=:metadata.uid,:status.containerStatuses[0].restartCount' >>"$MACHINES.restarts"
}
count_restarts() { awk '{last[$1] = $2} END {for (pod in last) n += last[pod]; print n}' "$MACHINES.restarts"; }

roll_out() {
    demo_kubectl rollout restart deployment/my-nest-app && demo_kubectl rollout status deployment/my-nest-app --timeout=120s
}

prepare_machines
new_machine edge 192.0.2.10
prerequisite "the machine boots with its limit" boot_with_limit
prerequisite "skiff init" on edge skiff init
prerequisite "the demo answers" start_demo "$REPLICAS"

request_demo "$seconds" >"$MACHINES.requests" &
client=$! completed=0 unfinished=0 longest=0
for ((end = SECONDS + seconds; SECONDS < end; )); do
    began=$SECONDS
    if roll_out &>/dev/null; then completed=$((completed + 1)); else unfinished=$((unfinished + 1)); fi
    took=$((SECONDS - began))
    ((took <= longest)) || longest=$took
    while ((SECONDS < began + 60 && SECONDS < end)); do sleep 1; done
    note_restarts
done
wait "$client"
read -r answered failed <"$MACHINES.requests"

echo "The demo (replicas: $REPLICAS) for $seconds s, on a machine with $LIMIT_MB MB"
row "requests that were answered" "$answered"
row "requests that failed or took more than 10 s" "$failed"
row "rollouts that completed" "$completed"
row "rollouts that did not" "$unfinished"
row "the longest rollout (s)" "$longest"
row "restarts of containers" "$(count_restarts)"
row "restarts of Skiff's services" "$(on edge systemctl show --property=NRestarts --value 'skiff-*' | awk 'NF {n += $1} END {print n}')"
read -r _ anonymous kernel _ < <(group_memory "$group")
row "anonymous memory at the end (MB)" "$anonymous"
row "kernel memory at the end (MB)" "$kernel"
