#!/usr/bin/env bash
# How `make bench` counts memory: the counters of both cgroup versions, and real processes of a known size.
# suite: tier=full seconds=3 needs=uninstrumented covers=tests/bench
# It needs uninstrumented programs, because it measures memory or instructions.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/bench/cgroups.sh
work=$(mktemp -d -p build)
pids=()
trap 'kill "${pids[@]}"; wait; remove_groups; rm -rf "$work"' EXIT
MB=1048576

counted() { # lines of memory.stat
    printf '%s\n' "$@" >"$work/memory.stat"
    group_memory "$work"
}
echo $((2 * MB)) >"$work/memory.kmem.usage_in_bytes"
check_equal "cgroup v1" "5.0 3.0 2.0 0.0" "$(counted "rss 1" "total_rss $((3 * MB))" "total_cache $((90 * MB))")"
check_equal "cgroup v2" "7.0 3.0 4.0 0.0" "$(counted "anon $((3 * MB))" "file $((90 * MB))" "kernel $((4 * MB))" "slab $MB")"
check_equal "cgroup v2 before Linux 5.18" "6.0 3.0 3.0 0.0" "$(counted "anon $((3 * MB))" "kernel_stack $MB" "pagetables $MB" "slab $MB")"
check_fails "a missing group is an error" 'cannot measure the memory of' tests/bench/cgroup_memory.py "$work/none"

# The file is in the page cache before they start, so their group is not charged for it.
head -c $((64 * MB)) /dev/zero >"$work/file"
for i in 1 2; do
    in_own_group python3 -c '
import mmap, signal, sys
with open(sys.argv[1], "rb") as file:
    shared = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
touched, own = shared[::4096], b"x" * (32 << 20)
print("ready", flush=True)
signal.pause()' "$work/file" >"$work/ready$i" &
    pids+=($!)
    check "process $i maps 64 MB and allocates 32 MB" eventually 20 grep -q ready "$work/ready$i"
done
counts_64_mb() { # column
    local mb
    mb=$(group_memory "$BENCH_GROUPS" | cut -d' ' -f"$1")
    echo "$mb" && ((${mb%.*} >= 64 && ${mb%.*} < 96))
}
check "the file that both map counts once" counts_64_mb 4
check "the anonymous memory of both counts" eventually 10 counts_64_mb 2 # the kernel adds up the groups' counters lazily
finish
