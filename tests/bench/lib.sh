# Sourced by the benchmarks.
now_ms() { echo $(($(date +%s%N) / 1000000)); }
seconds_since() { awk -v ms=$(($(now_ms) - $1)) 'BEGIN {printf "%.1f", ms / 1000}'; }
# median NUMBER...
median() { printf '%s\n' "$@" | sort -n | awk '$1 !~ /^-?\.?[0-9]/ {missing = 1} {v[NR] = $1} END {print missing ? "UNMEASURED" : NR % 2 ? v[(NR + 1) / 2] : (v[NR / 2] + v[NR / 2 + 1]) / 2}'; }
# median_and_range NUMBER...: prints "MEDIAN (LOWEST..HIGHEST)".
median_and_range() { echo "$(median "$@") ($(printf '%s\n' "$@" | sort -n | sed -n '1h; ${H; x; s/\n/../p}'))"; }
