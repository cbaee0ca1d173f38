#!/usr/bin/env bash
# Custom resources under load, on loopback, beside Kubernetes' own server of them (that of today, on etcd), if `tests/conformance/build
# extensions` has built it; wrk over TLS with 16 connections. That server asks ours who a token belongs to, so both take one of a service account.
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/tools/control-plane.sh
. tests/conformance/extensions/server.sh
work=$(mktemp -d)
trap 'extensions_stop; control_plane_stop; rm -rf "$work"' EXIT
cores=$(nproc) half=$((($(nproc) + 1) / 2))
server_cores=0-$((half - 1)) client_cores=$((cores > 1 ? half : 0))-$((cores - 1))
stay_on() { taskset -cp "$1" $BASHPID >/dev/null; } # what is started from now on
stay_on "$server_cores"
CP_SINGLE=1 control_plane_start "$work/cp" "${PORT:-35300}" || exit 1
servers=("$API")
if [ -x build/conformance/apiextensions-apiserver ] && extensions_start "$work/extensions" "$((${PORT:-35300} + 30))"; then
    servers+=("$EXTENSIONS")
fi
stay_on "$client_cores"
KUBECTL=$(tests/tools/kubectl)
"$KUBECTL" create serviceaccount bench >/dev/null
"$KUBECTL" create clusterrolebinding bench --clusterrole=cluster-admin --serviceaccount=default:bench >/dev/null
TOKEN=$("$KUBECTL" create token bench)
export TOKEN
cat >"$work/load.lua" <<'EOF'
-- KIND: create, or a GET of the URL; each thread has names of its own
wrk.headers["Authorization"] = "Bearer " .. os.getenv("TOKEN")
wrk.headers["Content-Type"] = "application/json"
number, n = 0, 0
threads = 0
function setup(thread) thread:set("number", threads); threads = threads + 1 end
if os.getenv("KIND") == "create" then
  function request()
    n = n + 1
    return wrk.format("POST", nil, nil, string.format('{"apiVersion":"bench.example.com/v1","kind":"Thing","metadata":{"name":"c-%d-%d"},"spec":{"size":%d,"text":"%s"}}', number, n, n, string.rep("x", 700)))
  end
end
EOF
rate() { # KIND URL: "requests/s not-2xx"
    KIND=$1 wrk -t$((cores > 1 ? cores - half : 1)) -c16 -d"$(sized 5 1)"s --timeout 30s -s "$work/load.lua" "$2" 2>/dev/null |
        awk '/Requests\/sec/{r=$2} /Non-2xx/{bad=$NF} END{printf "%d %s", r, bad ? bad : 0}'
}
ROWS=("GET one object" create "LIST 500")
declare -A result
for i in "${!servers[@]}"; do
    base=${servers[i]}/apis/bench.example.com/v1/things
    "${CURL[@]}" -o /dev/null -H 'Content-Type: application/json' "${servers[i]}/apis/apiextensions.k8s.io/v1/customresourcedefinitions" -d '{
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "things.bench.example.com"}, "spec": {
        "group": "bench.example.com", "scope": "Cluster", "names": {"plural": "things", "singular": "thing", "kind": "Thing", "listKind": "ThingList"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": {
        "type": "object", "properties": {"size": {"type": "integer", "minimum": 1}, "text": {"type": "string", "maxLength": 1000}}}}}}}]}}'
    eventually 20 "${CURL[@]}" -fo /dev/null "$base" || exit 1
    seq 500 | while read -r n; do
        printf 'next\nurl=%s\noutput=/dev/null\nheader="Content-Type: application/json"\ncacert=%s\ncert=%s\nkey=%s\nsilent\ndata={"apiVersion":"bench.example.com/v1","kind":"Thing","metadata":{"name":"fixed-%d"},"spec":{"size":1,"text":"%s"}}\n' \
            "$base" "$CP_DIR/pki/ca.crt" "$CP_DIR/pki/admin.crt" "$CP_DIR/pki/admin.key" "$n" "$(head -c 700 /dev/zero | tr '\0' x)"
    done | sed 1d >"$work/fill.curl"
    curl --parallel --parallel-max 16 -K "$work/fill.curl" >/dev/null 2>&1
    result[$i-0]=$(rate get "$base/fixed-1")
    result[$i-2]=$(rate get "$base?limit=500")
    result[$i-1]=$(rate create "$base")
done
echo "Custom resources, requests/s (wrk, TLS, 16 connections, objects of 1 KB; servers on cores $server_cores, wrk on $client_cores)"
printf '%-20s %9s %12s %9s\n' "" Skiff Kubernetes times
for row in "${!ROWS[@]}"; do
    read -r ours bad <<<"${result[0-$row]}"
    read -r theirs worse <<<"${result[1-$row]:-- 0}"
    printf '%-20s %9s %12s %9s%s\n' "${ROWS[row]}" "$(rate_or_unmeasured "$ours" "$bad")" "$theirs" "$([ "$theirs" = - ] || bc <<<"scale=1; $ours / ($theirs + 1)")" \
        "$([ "$((bad + worse))" = 0 ] || echo "  (failed: $bad, $worse)")"
done
