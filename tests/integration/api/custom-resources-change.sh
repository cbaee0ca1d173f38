#!/usr/bin/env bash
# A definition that changes hundreds of times while its objects are read, written and watched: the apiserver keeps no form that nobody
# uses any more. CHANGES=N says how often; CP_APISERVER_PROGRAM chooses another build (with a sanitizer memory is not measured).
# suite: tier=full seconds=38 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
CHANGES=${CHANGES:-600}
control_plane_start "$(mktemp -d -t skiff-crd-change-XXXXXX)" "${SKIFF_TEST_PORT:-24200}" || {
    fail "the control plane starts"
    finish
    exit 1
}
work=$CP_DIR/work readers=()
trap 'touch "$work/stop"; kill "${readers[@]}" 2>/dev/null; control_plane_stop; rm -rf "$CP_DIR"' EXIT
mkdir "$work"
CRDS=$API/apis/apiextensions.k8s.io/v1/customresourcedefinitions
OBJECTS=$API/apis/big.example.com/v1/namespaces/default/bigs
rss_mb() { awk '/^VmRSS/{print int($2 / 1024)}' "/proc/${CP_APISERVER[0]}/status"; }
definition() { # plural, kind, fields: a definition with so many fields, each with a description
    jq -nc --arg plural "$1" --arg kind "$2" --argjson fields "$3" '{apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition",
        metadata: {name: ($plural + ".big.example.com")}, spec: {group: "big.example.com", scope: "Namespaced", names: {plural: $plural, kind: $kind},
        versions: [{name: "v1", served: true, storage: true, schema: {openAPIV3Schema: {type: "object", description: "0", properties: {spec: {type: "object",
            properties: ([range($fields) | {key: "field\(.)", value: {type: "object", description: ("words " * 20), properties: {a: {type: "string"}, b: {type: "integer", default: .}}}}]
                | from_entries)}}}}}]}}'
}
post() { "${CURL[@]}" -f -o /dev/null -H 'Content-Type: application/json' -d "$2" "$1"; }
change() { # from, to: the definition's description counts, by one connection
    seq "$1" "$2" | awk -v url="$CRDS/bigs.big.example.com" -v pki="$CP_DIR/pki" '{
        printf "%surl=%s\noutput=/dev/null\nrequest=PATCH\nfail\nsilent\nshow-error\nwrite-out=\"%%{http_code}\\n\"\ncacert=%s/ca.crt\ncert=%s/admin.crt\nkey=%s/admin.key\n", (NR > 1 ? "next\n" : ""), url, pki, pki, pki
        printf "header=\"Content-Type: application/json-patch+json\"\n"
        printf "data=\"[{\\\"op\\\":\\\"replace\\\",\\\"path\\\":\\\"/spec/versions/0/schema/openAPIV3Schema/description\\\",\\\"value\\\":\\\"%d\\\"}]\"\n", $1}' >"$work/change"
    curl -K "$work/change" 2>&1 | sort | uniq -c | tr -s ' \n' ' '
}

definition bigs Big 200 >"$work/definition"
check "a large definition is created" post "$CRDS" "@$work/definition"
check "and served" eventually 10 "${CURL[@]}" -f "$OBJECTS"
check "an object of it is created" post "$OBJECTS" '{"apiVersion":"big.example.com/v1","kind":"Big","metadata":{"name":"first"},"spec":{"field1":{}}}'

# A watch ends with the form that it began with, as in Kubernetes; the client comes again.
"${CURL[@]}" -N "$OBJECTS?watch=1" >"$work/watched" &
watcher=$!
eventually 5 grep -q first "$work/watched"
check_equal "the definition changes" ' 1 200 ' "$(change 1 1)"
check "a watch of its objects ends" eventually 5 bash -c "! kill -0 $watcher"
wait $watcher
check_equal "without an error" 0 $?

again() { # name, arguments of curl: until the end; how many answers of each kind there were
    local name=$1
    shift
    while [[ ! -e $work/stop ]]; do
        "${CURL[@]}" --rate 20/s -o /dev/null -w '%{http_code}\n' "$@" 2>/dev/null
    done >"$work/$name.codes"
}
JSON='Content-Type: application/json'
again read "$OBJECTS?n=[1-100]" & readers+=($!)
again table -H 'Accept: application/json;as=Table;v=v1;g=meta.k8s.io' "$OBJECTS?n=[1-100]" & readers+=($!)
again write -H "$JSON" -d '{"apiVersion":"big.example.com/v1","kind":"Big","metadata":{"generateName":"x-"},"spec":{"field2":{"a":"b"}}}' "$OBJECTS?n=[1-50]" & readers+=($!)
again clear -X DELETE "$OBJECTS?fieldSelector=metadata.name!=first&n=[1-20]" & readers+=($!)
again watch "$OBJECTS?watch=1&timeoutSeconds=1&n=[1-4]" & readers+=($!)
again discover "$API/apis/big.example.com/v1?n=[1-40]" & readers+=($!)
again openapi "$API/openapi/v3/apis/big.example.com/v1?n=[1-20]" & readers+=($!)

# At first the watch cache fills with events: as much as it may keep.
first=$((CHANGES / 3))
check_equal "it changes $first times while clients use it" " $first 200 " "$(change 2 $((first + 1)))"
before=$(rss_mb)
check_equal "and $((CHANGES - first)) times more" " $((CHANGES - first)) 200 " "$(change $((first + 2)) $((CHANGES + 1)))"
after=$(rss_mb)
touch "$work/stop"
wait "${readers[@]}"
for name in read table write clear watch discover openapi; do
    check_empty "$name: every request was answered well" awk '!/^20[01]$/; END {exit NR == 0}' "$work/$name.codes"
done
echo "  $(cat "$work"/*.codes | wc -l) requests meanwhile; memory $before MB, then $after MB; a definition has $(($(stat -c %s "$work/definition") / 1024)) KB"
[[ -n ${CP_APISERVER_PROGRAM:-}${SAN:-} ]] || check "memory stays as it is" test $((after - before)) -lt 24

# Definitions that come and go leave nothing either.
many=$(definition many@ Many@ 1)
for i in {1..40}; do post "$CRDS" "${many//@/$i}"; done
served() { "${CURL[@]}" "$API/apis/big.example.com/v1" | jq '.resources | length'; }
check_output "forty more are served" '^41$' eventually_output 20 '^41$' served
"${CURL[@]}" -X DELETE "$CRDS/many[1-40].big.example.com" >/dev/null
"${CURL[@]}" -o /dev/null -X DELETE "$CRDS/bigs.big.example.com"
check_output "and none when they are deleted" '^404$' eventually_output 20 404 "${CURL[@]}" -o /dev/null -w '%{http_code}\n' "$API/apis/big.example.com/v1"
check "the apiserver has lived through it" kill -0 "${CP_APISERVER[0]}"
check_lacks "and has nothing to complain of" 'Sanitizer|runtime error' cat "$CP_DIR/apiserver0.log"
finish
