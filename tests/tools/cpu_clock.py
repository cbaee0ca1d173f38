"""cpu_clock.py PID...: prints the CPU time of these processes together, in nanoseconds.

/proc/PID/stat is too coarse for short loads, and /proc/PID/task lacks the threads that have ended.
"""
import sys
import time


def cpu_clock(pid: int | str) -> int:
    """The ID of a process's CPU clock, as clock_getcpuclockid(3) computes it. Reading it fails if the process does not exist."""
    return ~int(pid) << 3 | 2


if __name__ == "__main__":
    print(sum(time.clock_gettime_ns(cpu_clock(pid)) for pid in sys.argv[1:]))
