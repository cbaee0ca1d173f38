#!/usr/bin/env bash
# How `make bench` counts the CPU time of a process.
# suite: tier=full seconds=2 covers=tests/bench
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh

coproc python3 -c '
import threading, time
def work():
    while time.thread_time() < 1:
        pass
thread = threading.Thread(target=work)
thread.start()
thread.join()
print("done", flush=True)
input()'
pid=$COPROC_PID
trap 'kill "$pid"' EXIT
read -r -u "${COPROC[0]}"
once=$(cpu_nanoseconds "$pid")
check "the time of a thread that has ended still counts" test "$once" -ge 1000000000
check "the times of several processes are added" test "$(cpu_nanoseconds "$pid" "$pid")" -ge $((2 * once))
check_fails "a missing process is an error" 'Invalid argument' cpu_nanoseconds "$(</proc/sys/kernel/pid_max)"
finish
