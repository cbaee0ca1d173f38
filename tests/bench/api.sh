#!/usr/bin/env bash
# The API under load, on loopback: one apiserver on one store member and on three, beside kube-apiserver on etcd if
# `tests/conformance/build servers` has installed it; wrk over TLS with 16 connections. It has no client certificates, so these control
# planes take a token (--token-auth-file).
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/lib.sh
. tests/bench/cgroups.sh
. tests/tools/control-plane.sh
. tests/bench/against.sh
build_earlier etcd-lite apiserver
PORT=${PORT:-31300} WATCHERS=${WATCHERS:-$(sized 1000 10)} EVENTS=${EVENTS:-$(sized 200 10)} DURATION=$(sized 5 1) LISTED=$(sized 10000 600)
work=$(mktemp -d)
trap 'control_plane_stop 2>/dev/null; rm -rf "$work"' EXIT
CP_DIR=$work/cp CP_PORT=$PORT CP_STORE=${STORE:-lite} API=https://127.0.0.1:$((PORT + 10))
mkdir -p "$CP_DIR"
token=$(openssl rand -hex 16)
echo "$token,bench,1,\"system:masters\"" >"$CP_DIR/tokens.csv"
CP_APISERVER_FLAGS=(--token-auth-file="$CP_DIR/tokens.csv")
control_plane_pki "$CP_DIR/pki"
# The clients have half of the cores and the servers the others, so that a rate tells what the servers can do.
cores=$(nproc) half=$((($(nproc) + 1) / 2))
server_cores=0-$((half - 1)) client_cores=$((cores > 1 ? half : 0))-$((cores - 1))
stay_on() { taskset -cp "$1" $BASHPID >/dev/null; } # what is started from now on
start() { # members, the form of the answers
    local i
    stay_on "$server_cores"
    export ACCEPT=${2:-application/json}
    CURL=(curl -sS --max-time 60 --cacert "$CP_DIR/pki/ca.crt" -H "Authorization: Bearer $token" -H 'Content-Type: application/json' -H "Accept: $ACCEPT")
    CP_SINGLE=$([ "$1" != 1 ] || echo 1)
    for ((i = 0; i < $1; i++)); do control_plane_member $i; done
    control_plane_apiserver 0
    stay_on "$client_cores"
    eventually 60 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
}
stop() {
    kill -KILL "${CP_PIDS[@]}"
    wait "${CP_PIDS[@]}" 2>/dev/null
    CP_PIDS=()
    rm -rf "$CP_DIR"/m?
}

export TOKEN=$token NS=default
cat >"$work/load.lua" <<'EOF'
-- KIND: get, create, update, patch; each thread has names of its own
local kind, run = os.getenv("KIND"), os.getenv("RUN")
local filler = string.rep("x", tonumber(os.getenv("BYTES") or "700"))
local base = "/api/v1/namespaces/" .. os.getenv("NS") .. "/configmaps"
local headers = {["Authorization"] = "Bearer " .. os.getenv("TOKEN"), ["Content-Type"] = "application/json", ["Accept"] = os.getenv("ACCEPT")}
local patch_headers = {["Authorization"] = headers["Authorization"], ["Content-Type"] = "application/merge-patch+json", ["Accept"] = headers["Accept"]}
number, n = 0, 0
threads = 0
function setup(thread) thread:set("number", threads); threads = threads + 1 end
local function object(name, i)
  return string.format('{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"%s"},"data":{"i":"%d","a":"%s"}}', name, i, filler)
end
function request()
  n = n + 1
  if kind == "create" then
    return wrk.format("POST", base, headers, object(string.format("%s-%d-%d", run, number, n), n))
  end
  local name = string.format("fixed-%d", (n * 2 + number) % 200)
  if kind == "update" then return wrk.format("PUT", base .. "/" .. name, headers, object(name, n)) end
  return wrk.format("PATCH", base .. "/" .. name, patch_headers, string.format('{"data":{"i":"%d-%d"}}', number, n))
end
EOF
cat >"$work/get.lua" <<'EOF'
wrk.headers["Authorization"] = "Bearer " .. os.getenv("TOKEN")
wrk.headers["Accept"] = os.getenv("ACCEPT")
EOF
# rate SECONDS SCRIPT URL: "requests/s p50 p99 not-2xx"
rate() {
    wrk -t$((cores > 1 ? cores - half : 1)) -c16 -d"$1"s --timeout 30s --latency -s "$work/$2.lua" "$3" 2>/dev/null |
        awk '/Requests\/sec/{r=$2} $1=="50%"{a=$2} $1=="99%"{b=$2} /Non-2xx/{bad=$NF} END{printf "%d %s %s %s", r, a, b, bad ? bad : 0}'
}
fill() { # namespace, count: objects of 1 KB, by one curl with 32 connections
    "${CURL[@]}" -o /dev/null -X POST -d "{\"metadata\":{\"name\":\"$1\"}}" "$API/api/v1/namespaces"
    seq 1 "$2" | awk -v api="$API" -v ns="$1" -v filler="$(head -c 700 /dev/zero | tr '\0' x)" '{
        printf "next\nurl=%s/api/v1/namespaces/%s/configmaps\noutput=/dev/null\nrequest=POST\ndata={\"metadata\":{\"name\":\"fixed-%d\"},\"data\":{\"a\":\"%s\"}}\n", api, ns, $1 - 1, filler}' |
        sed '1d' | awk -v head="cacert=$CP_DIR/pki/ca.crt\nheader=\"Authorization: Bearer $token\"\nheader=\"Content-Type: application/json\"\nheader=\"Accept: $ACCEPT\"\nsilent" '
        BEGIN {gsub(/\\n/, "\n", head); print head} $0 == "next" {print; print head; next} {print}' >"$work/fill.curl"
    curl --parallel --parallel-max 32 -K "$work/fill.curl" >/dev/null 2>&1
}
count() { "${CURL[@]}" "$API/api/v1/namespaces/$1/configmaps?limit=1&resourceVersion=" | jq '(.items|length) + (.metadata.remainingItemCount // 0)'; }
memory() { memory_mb "${CP_APISERVER[0]}"; }

ROWS=("GET one object, consistent" "GET one object, resourceVersion=0" create update "patch (merge)" "LIST 500 of $LISTED (limit=500)" "LIST all $LISTED")
GOALS=(- - 15 - - 50 -) # times the peer's rate
declare -A result
measure() { # whose
    local one=$API/api/v1/namespaces/default/configmaps/fixed-1
    fill default 200
    result[$1-0]=$(rate "$DURATION" get "$one")
    result[$1-1]=$(rate "$DURATION" get "$one?resourceVersion=0")
    export RUN=a
    result[$1-2]=$(KIND=create rate "$DURATION" load "$API")
    result[$1-3]=$(KIND=update rate "$DURATION" load "$API")
    result[$1-4]=$(KIND=patch rate "$DURATION" load "$API")
    fill big "$LISTED"
    result[$1-5]=$(rate "$DURATION" get "$API/api/v1/namespaces/big/configmaps?limit=500")
    result[$1-6]=$(rate "$DURATION" get "$API/api/v1/namespaces/big/configmaps")
}
show() { # members
    local i ours theirs
    echo "API, $1 member$([ "$1" = 1 ] || echo s) of the store, requests/s (wrk, TLS, 16 connections, objects of 1 KB; servers on cores $server_cores, wrk on $client_cores)"
    printf '%-36s %9s %9s %9s %12s %9s %9s %7s %5s\n' "" Skiff p50 p99 Kubernetes p50 p99 times goal
    for i in "${!ROWS[@]}"; do
        read -ra ours <<<"${result[skiff-$i]}"
        read -ra theirs <<<"${result[kubernetes-$i]:-- - - 0}"
        printf '%-36s %9s %9s %9s %12s %9s %9s %7s %5s%s\n' "${ROWS[i]}" "$(rate_or_unmeasured "${ours[0]}" "${ours[3]}")" "${ours[@]:1:2}" "${theirs[@]:0:3}" \
            "$([ "${theirs[0]}" = - ] || bc <<<"scale=1; ${ours[0]} / (${theirs[0]} + 1)")" "${GOALS[i]}" \
            "$([ "$((ours[3] + theirs[3]))" = 0 ] || echo "  (failed: ${ours[3]}, ${theirs[3]})")"
    done
    echo
    [ -n "$EARLIER" ] || return 0
    printf '%-36s %9s %12s %9s %9s %7s\n' "" Skiff "$EARLIER_NAME" p50 p99 times
    for i in "${!ROWS[@]}"; do
        awk -v row="${ROWS[i]}" '{printf "%-36s %9s %12s %9s %9s %7.2f%s\n", row, $1, $5, $6, $7, $5 ? $1 / $5 : 0, $8 ? "  (failed: " $8 ")" : ""}' \
            <<<"${result[skiff-$i]} ${result[earlier-$i]}"
    done
    echo
}
earlier() { # members
    [ -n "$EARLIER" ] || return 0
    with_earlier start "$1"
    measure earlier
    stop
}
# The same on kube-apiserver and etcd.
peer() { # members
    local program=build/conformance/kubernetes/bin/kube-apiserver
    local CP_APISERVER_FLAGS=("${CP_APISERVER_FLAGS[@]}" --endpoint-reconciler-type=none)
    [ -x $program ] || program=build/conformance/kube-apiserver # 1.20
    [ -x $program ] || return
    $program --version
    CP_STORE=etcd CP_APISERVER_PROGRAM=$program start "$1"
    measure kubernetes
    echo "(kube-apiserver's memory after that: $(memory) MB)"
    stop
}
peer 1
earlier 1
start 1
measure skiff
show 1
stop
peer 3
earlier 3
start 3
measure skiff
show 3
echo "Watch fan-out: $WATCHERS watches on one object, $EVENTS changes a second for $DURATION s"
"${CURL[@]}" -o /dev/null -X POST -d '{"metadata":{"name":"fan"}}' "$API/api/v1/namespaces/default/configmaps"
gcc -O2 -pthread -D_GNU_SOURCE -o "$work/api_watch" tests/bench/api_watch.c -lgnutls || exit 1
cpu() { awk '{print ($14 + $15) * 10}' "/proc/${CP_APISERVER[0]}/stat"; }
before=$(cpu)
fan_out=$(timeout 40 "$work/api_watch" 127.0.0.1 $((PORT + 10)) "$token" "$WATCHERS" "$EVENTS" "$DURATION") ||
    { echo "The watches did not get every event within 40 s (status $?)." >&2 && exit 1; }
read -r events changes delivered p50 p99 <<<"$fan_out"
printf '  %-44s %9s\n' "changes/s" "$changes" "events delivered" "$events" "events delivered/s" "$delivered" \
    "latency p50 (ms)" "$p50" "latency p99 (ms)" "$p99" "CPU of the apiserver (us an event)" "$((($(cpu) - before) * 1000 / events))"
echo
echo "Memory of the apiserver (MB)"
settle() { # the same twice in a row
    local last=
    for _ in 1 2 3 4 5; do
        sleep "$(sized 6 0)"
        [ "$(memory)" != "$last" ] || break
        last=$(memory)
    done
    memory
}
printf '  %-44s %9s\n' "$(("$(count big)" + $(count default))) objects of 1 KB, after all that" "$(settle)"
# Pods as a Deployment makes them, ten thousand at a time (PODS="10000 50000 150000" takes some minutes).
pods() { # from, to
    seq "$1" "$2" | awk -v api="$API" -v token="$token" -v ca="$CP_DIR/pki/ca.crt" '{
        printf "%surl=%s/api/v1/namespaces/pods/pods\noutput=/dev/null\nrequest=POST\nsilent\ncacert=%s\nheader=\"Authorization: Bearer %s\"\nheader=\"Content-Type: application/json\"\n", (NR > 1 ? "next\n" : ""), api, ca, token
        printf "data={\"metadata\":{\"name\":\"web-5d78f9c6b4-%06d\",\"labels\":{\"app\":\"web\",\"pod-template-hash\":\"5d78f9c6b4\"}},\"spec\":{\"automountServiceAccountToken\":false,\"containers\":[{\"name\":\"app\",\"image\":\"registry.example/web:1\",\"ports\":[{\"name\":\"http\",\"containerPort\":8080}],\"env\":[{\"name\":\"POD_NAME\",\"valueFrom\":{\"fieldRef\":{\"fieldPath\":\"metadata.name\"}}}],\"resources\":{\"requests\":{\"cpu\":\"50m\",\"memory\":\"64Mi\"}}}]}}\n", $1
    }' >"$work/pods.curl"
    curl --parallel --parallel-max 32 -K "$work/pods.curl" >/dev/null 2>&1
}
"${CURL[@]}" -o /dev/null -X POST -d '{"metadata":{"name":"pods"}}' "$API/api/v1/namespaces"
"${CURL[@]}" -o /dev/null -X POST -d '{"metadata":{"name":"default"}}' "$API/api/v1/namespaces/pods/serviceaccounts"
made=0
for wanted in ${PODS:-$(sized 10000 50)}; do
    while [ "$made" -lt "$wanted" ]; do
        next=$((made + 10000 < wanted ? made + 10000 : wanted))
        pods $((made + 1)) "$next"
        made=$next
    done
    n=$("${CURL[@]}" "$API/api/v1/namespaces/pods/pods?limit=1" | jq '(.items|length) + (.metadata.remainingItemCount // 0)')
    printf '  %-44s %9s\n' "and $(rate_or_unmeasured "$n") pods" "$(settle)"
done
