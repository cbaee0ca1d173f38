# shellcheck shell=bash
# Sourced by the benchmarks. Figures are mostly computed in subshells, which cannot end a section. So a figure that is missing is printed
# as UNMEASURED, and tests/bench/run fails when it sees that word.

# or_unmeasured TEXT: prints the text if it begins with a number.
or_unmeasured() { if [[ ${1:-} =~ ^-?\.?[0-9] ]]; then echo "$1"; else echo UNMEASURED; fi; }

# rate_or_unmeasured RATE FAILED-REQUESTS: a load that got no answers, or errors, has not measured what its label says.
rate_or_unmeasured() { if [[ ${1:-} =~ ^[1-9] && ${2:-0} == 0 ]]; then echo "$1"; else echo UNMEASURED; fi; }

# sized NORMAL TINY: prints the second value with BENCH_SIZE=tiny, which only shows that a section still measures.
sized() { if [[ ${BENCH_SIZE:-} == tiny ]]; then echo "$2"; else echo "$1"; fi; }

# cpu_nanoseconds PID...: the CPU time of these processes together.
cpu_nanoseconds() { python3 tests/tools/cpu_clock.py "$@"; }
