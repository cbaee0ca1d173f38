# shellcheck shell=bash
# Sourced by the benchmarks that report memory. A server starts in a memory control group of its own, because the kernel charges memory to
# the group that a process is in when it allocates. cgroup_memory.py says what is counted.
if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then
    MEMORY_ROOT=/sys/fs/cgroup
else
    MEMORY_ROOT=/sys/fs/cgroup/memory
fi
BENCH_GROUPS=$MEMORY_ROOT/bench-skiff

# make_group PATH: creates a group below BENCH_GROUPS. In cgroup v2 each ancestor has to enable the controller.
make_group() {
    local parent=${1%/*}
    [[ $parent == "$MEMORY_ROOT" ]] || make_group "$parent" || return
    [[ ! -e $parent/cgroup.subtree_control ]] || echo +memory >"$parent/cgroup.subtree_control" || return
    mkdir -p "$1"
}

# in_own_group COMMAND... &: replaces the background shell by the command, in the group $BENCH_GROUPS/PID.
in_own_group() {
    local group=$BENCH_GROUPS/$BASHPID
    { make_group "$group" && echo 0 >"$group/cgroup.procs"; } || echo "$1 runs without a control group: its memory is not measured" >&2
    exec "$@"
}
# shellcheck disable=SC2034 # tests/tools/control-plane.sh reads it
CP_LAUNCHER=in_own_group

# group_memory DIRECTORY: "TOTAL ANONYMOUS KERNEL MAPPED" in MB, or UNMEASURED for each (figures.sh).
group_memory() { tests/bench/cgroup_memory.py "$1" || echo UNMEASURED{,,,}; }
group_mb() { group_memory "$1" | cut -d' ' -f1; }

# memory_mb PID...: the total of a process that in_own_group started; of several, their mean.
memory_mb() {
    local pid
    for pid; do group_mb "$BENCH_GROUPS/$pid"; done | awk '$1 == "UNMEASURED" {unknown = $1} {sum += $1} END {if (unknown) print unknown; else printf "%.1f\n", sum / NR}'
}

# group_of PID: the directory of the memory control group that a process is in.
group_of() { echo "$MEMORY_ROOT$(awk -F: '$2 ~ /(^|,)memory(,|$)/ {v1 = $3} $2 == "" {v2 = $3} END {print v1 ? v1 : v2}' "/proc/$1/cgroup")"; }

# Groups that still have a process stay.
remove_groups() { [[ ! -d $BENCH_GROUPS ]] || find "$BENCH_GROUPS" -depth -type d -exec rmdir {} + 2>/dev/null || true; }
