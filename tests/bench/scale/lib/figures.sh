# shellcheck shell=bash
# The table of scale.sh: a row for each figure, and a column for each side and size.
declare -A FIGURE CPU_BEFORE
ROWS=() COLUMNS_SEEN=()

figure() { # label, value
    local row=$CASE$'\t'${HEADING:-}$'\t'$1 column="$SIDE_NAME $NODES"
    [[ -v FIGURE[$row] ]] || ROWS+=("$row")
    [[ -v FIGURE[$column] ]] || COLUMNS_SEEN+=("$column")
    FIGURE[$row]=1 FIGURE[$column]=1 FIGURE[$row$column]=$(or_unmeasured "$2")
    echo "$column: $1: $2" >&2
}

cpu_ms() { awk '{print ($14 + $15) * 10}' "/proc/${PID[$1]}/stat"; } # name of a program
quotient() { awk -v a="$1" -v b="$2" -v digits="$3" 'BEGIN {printf "%.*f", digits, a / b}'; }

begin_measuring() {
    local name
    CPU_BEFORE=() PERF_PID=
    for name in "${!PID[@]}"; do CPU_BEFORE[$name]=$(cpu_ms "$name"); done
    if [[ -n ${SCALE_PERF:-} && -v PID[$SCALE_PERF] ]]; then
        PROFILES=$((${PROFILES:-0} + 1))
        perf record -q -F 499 -p "${PID[$SCALE_PERF]}" -o "$LOGS/$CASE-$PROFILES.perf" &
        PERF_PID=$!
    fi
    BEGAN_MS=$(now_ms)
}

# end_measuring LABEL COUNT UNIT: the time since begin_measuring, and each program's processor time for one of COUNT units.
# That includes the time that the nodes' heartbeats took meanwhile.
end_measuring() {
    local name HEADING=$1
    figure "$1: seconds" "$(quotient $(($(now_ms) - BEGAN_MS)) 1000 1)"
    for name in $(printf '%s\n' "${!PID[@]}" | grep -vx hollow | sort); do
        figure "  $name, CPU ms per $3" "$(quotient $(($(cpu_ms "$name") - ${CPU_BEFORE[$name]:-0})) "$2" 2)"
    done
    [[ -z $PERF_PID ]] || { kill -TERM "$PERF_PID" && wait "$PERF_PID"; }
    return 0
}

memory_figures() { # label
    local name HEADING=$1 total=0 parts=() mb anonymous
    for name in store apiserver scheduler controller-manager; do
        [[ -v PID[$name] ]] || continue
        read -r mb anonymous _ < <(group_memory "$BENCH_GROUPS/${PID[$name]}")
        parts+=("$name" "${mb%.*} (${anonymous%.*})")
        [[ $mb == UNMEASURED ]] || total=$((total + ${mb%.*}))
    done
    figure "$1: MB (anonymous)" "$total"
    set -- "${parts[@]}"
    while (($#)); do figure "  $1" "$2" && shift 2; done
}

print_figures() {
    local row column
    printf '%-58s' "Large clusters (side and number of nodes)"
    printf ' %15s' "${COLUMNS_SEEN[@]}"
    for row in "${ROWS[@]}"; do
        printf '\n%-58s' "${row##*$'\t'}"
        for column in "${COLUMNS_SEEN[@]}"; do printf ' %15s' "${FIGURE[$row$column]:--}"; done
    done
    echo
}
