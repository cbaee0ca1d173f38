#!/usr/bin/env bash
# What it costs that the components report their steps to the flow collector.
#   spans.sh api     two control planes on loopback, with and without it, take turns under wrk
#   spans.sh pods    two sandboxes of its own take turns at starting pods
# Without an argument, both. Ranges that overlap show no difference.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
. tests/bench/lib.sh
. tests/bench/figures.sh
ROUNDS=${ROUNDS:-$(sized 10 1)} LOAD_SECONDS=$(sized 2 1) PODS=$(sized 30 2)

# Nanoseconds of processor time that the threads for spans and the collectors have used.
reporting_time() {
    grep -lsxE 'spans|flow' /proc/[0-9]*/comm /proc/[0-9]*/task/*/comm | sed -E 's|^(/proc/[0-9]+)/comm|\1/task/*/comm|; s|comm$|schedstat|' |
        while read -r pattern; do compgen -G "$pattern"; done | sort -u | xargs -r cat 2>/dev/null | awk '{sum += $1} END {printf "%.0f", sum}'
}
row() { printf '  %-12s %30s %30s\n' "$@"; }
# summarize FILE MODE EXPRESSION: the median and range of an awk expression over the rounds of one mode.
summarize() {
    local values
    mapfile -t values < <(awk -v mode="$2" '$1 == mode {printf "%.1f\n", '"$3"'}' "$1")
    median_and_range "${values[@]}"
}
# report NAME UNIT FILE: its lines are "off|on FIGURE OPERATIONS NANOSECONDS NANOSECONDS-REPORTING".
report() {
    echo "$1"
    row "$2" "$(summarize "$3" off '$2')" "$(summarize "$3" on '$2')"
    row "CPU us" "$(summarize "$3" off '$4 / $3 / 1000')" "$(summarize "$3" on '$4 / $3 / 1000')"
    row "reporting %" "" "$(summarize "$3" on '$5 / $4 * 100')"
}

api() {
    . tests/lib.sh
    . tests/tools/control-plane.sh
    local work mode kind round before reporting count
    declare -A url pids
    work=$(mktemp -d) CP_STORE=lite CP_SINGLE=1 CP_PORT=31400
    echo 'token,bench,1,"system:masters"' >"$work/tokens.csv"
    cat >"$work/load.lua" <<'LUA'
local kind, round, n = os.getenv("KIND"), os.getenv("ROUND"), 0
local base, filler = "/api/v1/namespaces/default/configmaps", string.rep("x", 700)
local headers = {["Authorization"] = "Bearer token", ["Content-Type"] = "application/json"}
if kind == "slow" then function delay() return 50 end end
function request()
  n = n + 1
  local name = kind == "create" and round .. "-" .. n or "0-" .. (n % 200 + 2)
  local body = string.format('{"metadata":{"name":"%s"},"data":{"i":"%s-%d","a":"%s"}}', name, round, n, filler)
  if kind == "get" then return wrk.format("GET", base .. "/" .. name, headers) end
  return kind == "create" and wrk.format("POST", base, headers, body) or wrk.format("PUT", base .. "/" .. name, headers, body)
end
LUA
    load() { KIND=$2 ROUND=$3 wrk -t1 -c16 -d"$LOAD_SECONDS"s -s "$work/load.lua" "${url[$1]}" | awk '/requests in/ {n = $1} /Non-2xx/ {n -= $NF} END {print n}'; }
    # shellcheck disable=SC2086 # a list of process IDs
    used() { cpu_nanoseconds ${pids[$1]}; }
    for mode in off on; do
        CP_DIR=$work/$mode CP_PORT=$((CP_PORT + 20)) API=https://127.0.0.1:$((CP_PORT + 10))
        CP_APISERVER_FLAGS=(--token-auth-file="$work/tokens.csv")
        control_plane_pki "$CP_DIR/pki"
        if [ $mode = on ]; then
            CP_APISERVER_FLAGS+=(--flow-socket="$work/flow.sock")
            build/bin/flow collect --kubeconfig="$CP_DIR/pki/admin.kubeconfig" --socket="$work/flow.sock" 2>"$work/flow.log" &
            CP_PIDS+=($!) pids[on]=$!
        fi
        control_plane_member 0
        control_plane_apiserver 0
        url[$mode]=$API pids[$mode]+=" ${CP_MEMBER[0]} ${CP_APISERVER[0]}"
        eventually 60 curl -sfk -H 'Authorization: Bearer token' "$API/api/v1/namespaces/default" || exit 1
        load $mode create 0 >/dev/null
    done
    echo "API with spans off and on: requests/s, and microseconds of processor time per request in API server, store and collector"
    row "" "off: median (range)" "on: median (range)"
    for kind in create update get slow; do
        for ((round = 1; round <= ROUNDS; round++)); do
            for mode in $( ((round % 2)) && echo off on || echo on off); do
                before=$(used "$mode") reporting=$(reporting_time)
                count=$(load "$mode" $kind "$round")
                sleep 0.6 # the last batch
                echo "$mode $((count / LOAD_SECONDS)) $count $(($(used "$mode") - before)) $(($(reporting_time) - reporting))"
            done
        done >"$work/rounds"
        report "${kind/slow/update, slowly: nothing is shed}" requests/s "$work/rounds"
    done
    control_plane_stop 2>/dev/null
    rm -rf "$work"
}

# Starts a sandbox, and then $PODS pods for each line of input.
start_pods() { # off or on
    . tests/tools/cluster.sh
    local log before reporting started
    NS=default
    used() { cat /sys/fs/cgroup/cpuacct/cpuacct.usage 2>/dev/null || awk '$1 == "usage_usec" {print $2 "000"}' /sys/fs/cgroup/cpu.stat; }
    log=$(FLOW=$1 deploy/up 2>&1 </dev/null) || { tail <<<"$log" >&2; exit 1; }
    while read -r; do
        {
            reporting=$(reporting_time) before=$(used) started=$(now_ms)
            kn create deployment d --image="$BUSYBOX" --replicas="$PODS" -- sleep 100000
            kn wait deployment/d --for=jsonpath='{.status.readyReplicas}'="$PODS" --timeout=120s || exit 1
            log="$1 $(($(now_ms) - started)) $PODS"
            sleep 0.6 # the last batch
            log+=" $(($(used) - before)) $(($(reporting_time) - reporting))"
            kn delete deployment d
            kn delete pods --all --grace-period=1 2>&1
            eventually 60 prints_nothing kn get pods -o name
        } >/dev/null </dev/null
        echo "$log"
    done
}

pods() {
    local work mode round line fd
    declare -A ask answer
    work=$(mktemp -d)
    mkfifo "$work"/{off,on}.{in,out}
    for mode in off on; do
        tests/tools/apart bash "$0" apart-pods $mode <"$work/$mode.in" >"$work/$mode.out" &
    done
    for mode in off on; do
        exec {fd}>"$work/$mode.in"
        ask[$mode]=$fd
        exec {fd}<"$work/$mode.out"
        answer[$mode]=$fd
    done
    for ((round = 0; round <= ROUNDS; round++)); do # the first one warms up
        for mode in $( ((round % 2)) && echo off on || echo on off); do
            echo >&"${ask[$mode]}"
            read -r -u "${answer[$mode]}" line || exit 1
            ((round == 0)) || echo "$line"
        done
    done >"$work/rounds"
    echo "Pod start with spans off and on: ms until $PODS pods are ready, and microseconds of processor time per pod in the whole sandbox"
    row "" "off: median (range)" "on: median (range)"
    report "$PODS pods" ms "$work/rounds"
    for fd in "${ask[@]}"; do exec {fd}>&-; done
    wait
    rm -rf "$work"
}

case ${1:-} in
api) exec tests/tools/apart bash "$0" apart-api ;;
pods) pods ;;
apart-api) api ;;
apart-pods) start_pods "$2" ;;
*) bash "$0" api && echo && pods ;;
esac
