#!/usr/bin/env bash
# A one-machine cluster under systemd: the time from `skiff init` to a pod that resolves a name, and what the cluster costs when idle
# and while it serves the demo.
# The machine has an ext4 file system on a loop device of its own, which counts all its writes.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    deploy/dependencies/tools --own-kubectl && deploy/images/build && exec tests/tools/apart bash "$0" apart
    exit 1
fi
. tests/lib.sh
. tests/bench/lib.sh
. tests/bench/figures.sh
. tests/bench/cgroups.sh
. tests/tools/machines.sh
. tests/bench/machine_demo.sh
IDLE_SECONDS=${IDLE_SECONDS:-$(sized 60 1)}
group=$MEMORY_ROOT/machine-edge
row() { printf '  %-62s %8s %8s\n' "$1" "$([[ -z $1 ]] && echo "$2" || or_unmeasured "$2")" "$3"; }
cpu_us() {
    if [ -e "$group/cpu.stat" ]; then
        awk '$1 == "usage_usec" {print $2}' "$group/cpu.stat"
    else
        echo $(($(cat /sys/fs/cgroup/cpuacct/machine-edge/cpuacct.usage) / 1000))
    fi
}

# Formatted completely now, so that ext4 has nothing left to initialize in the background.
new_disk() {
    mkdir -p "$MACHINES" && truncate -s 20G "$MACHINES.img" &&
        mkfs.ext4 -q -N 100000 -J size=64 -E lazy_itable_init=0,lazy_journal_init=0 "$MACHINES.img" &&
        mount -o loop "$MACHINES.img" "$MACHINES" && disk=$(basename "$(findmnt -no SOURCE "$MACHINES")")
}
disk_counts() { awk '{print int($7 / 2), $16}' "/sys/block/$disk/stat"; } # KB written, flushes
per_second() { awk -v n="$1" -v s="$IDLE_SECONDS" 'BEGIN {printf "%.2f", n / s}'; }
memory_less() { group_mb "$group" | awk -v others="$1" '{print $1 == "UNMEASURED" ? $1 : sprintf("%.1f", $1 - others)}'; }
pod_group() { # namespace, which has one pod
    local uid
    uid=$(on edge skiff kubectl -n "$1" get pods -o 'jsonpath={.items[0].metadata.uid}')
    find "$group" -type d -name "*pod${uid//-/_}.slice"
}

prerequisite "the machine gets a disk" new_disk
prepare_machines
new_machine edge 192.0.2.10
sync --file-system "$MACHINES" # as dpkg would have, which the tests run without its syncs
bare=$(group_mb "$group")
echo "One machine with systemd, after \`skiff init\`"
row "" measured goal
began=$(now_ms)
prerequisite "skiff init" on edge skiff init
row "skiff init (s)" "$(seconds_since "$began")" ""
resolve_in_pod edge >/dev/null || exit 1
row "until a pod has resolved a name (s)" "$(seconds_since "$began")" 3
on edge skiff kubectl delete pod lookup >/dev/null
prerequisite "the ingress controller runs" on edge skiff kubectl -n ingress-nginx wait deployments --all --for=condition=Available \
    --timeout=$((30 * PATIENCE))s
ingress_pod=$(pod_group ingress-nginx)

sleep "$(sized 130 0)" # until the agent has recorded the new image, and the kubelet has collected the pod's sandbox
sync --file-system "$MACHINES" # what the installation has left in the page cache
used=$(cpu_us)
read -r kb flushes < <(disk_counts)
sleep "$IDLE_SECONDS"
read -r kb_after flushes_after < <(disk_counts)
row "idle CPU of the whole machine (% of a core)" "$(awk -v us=$(($(cpu_us) - used)) -v s="$IDLE_SECONDS" 'BEGIN {printf "%.1f", us / s / 10000}')" 0.7
row "idle disk writes (KB/s)" "$(per_second $((kb_after - kb)))" 5
row "idle disk flushes (per second)" "$(per_second $((flushes_after - flushes)))" 1
row "idle memory (MB)" "$(memory_less "$bare")" 100
row "  of that, the ingress controller (MB)" "$(group_mb "$ingress_pod")" ""
row "the machine before, which is not counted above (MB)" "$bare" ""
echo "  Each service, with the libraries that it shares with the others (MB: total, anonymous, kernel, mapped)"
for unit in "$group"/system.slice/skiff-*.service; do
    printf '    %-36s %s\n' "${unit##*/}" "$(group_memory "$unit")"
done

prerequisite "the demo answers" start_demo 1
demo_pod=$(pod_group my-nest-app)
read -r _ failed < <(request_demo "$IDLE_SECONDS")
prerequisite "the demo has answered every request" test "$failed" = 0
row "memory while serving the demo, less its pod (MB)" "$(memory_less "$(awk "BEGIN {print $bare + $(group_mb "$demo_pod")}")")" 120
row "  of that, the ingress controller (MB)" "$(group_mb "$ingress_pod")" ""
