#!/usr/bin/env bash
# The page of `kubectl flow --web`, in headless Chromium: the demo is deployed, scaled and broken, components stop and a node is lost, and the
# page shows each as it happens. SCREENSHOTS=DIRECTORY keeps pictures of it.
# suite: tier=full seconds=290 needs=cluster,browser covers=tools/flow
. "$(dirname "$0")/../tools/cluster.sh"
export NS=e2e-page KUBECTL
work=$(mktemp -d)
cleanup() {
    local host
    deploy/host-start worker-2
    for host in "${CONTROL_PLANES[@]}"; do deploy/host "$host" sv up etcd-lite apiserver scheduler; done
    k uncordon "${WORKERS[@]}"
    kill "$server"
    k delete ns "$NS" --wait=false
    rm -rf "$work"
}
trap 'cleanup >/dev/null 2>&1' EXIT
k delete ns "$NS" --ignore-not-found >/dev/null

printf '#!/bin/sh\necho "$1" >%s/opened\n' "$work" >"$work/browser"
chmod +x "$work/browser"
BROWSER=$work/browser build/bin/flow --web >"$work/printed" &
server=$!
check "a browser is opened" eventually 10 test -s "$work/opened"
page=$(grep -o 'http://[^ ]*' "$work/printed")
origin=${page%/*/}
status() { curl -s -o /dev/null --path-as-is -w '%{http_code} %{redirect_url}' "$@"; }
check_equal "its address leads to the page" "302 $page" "$(status "$(<"$work/opened")")"
check_equal "but only once" "401 " "$(status "$(<"$work/opened")")"
check_output "the server listens only on loopback" " 127\.0\.0\.1:${origin##*:} " ss -Hltn "sport = :${origin##*:}"
check_equal "nothing is served without the token" "401 401 " "$(status "$origin/")$(status "$origin/api/objects")"
check_equal "nor under another host name" "403 " "$(status -H 'Host: localhost.example.com' "${page}api/objects")"
check_equal "a port that ssh has forwarded is fine" "200 " "$(status -H 'Host: localhost:9' "${page}api/objects")"
check_equal "it is read-only" "405 " "$(status -X DELETE "${page}api/objects")"
check_equal "and no proxy for the API" "404 404 " "$(status "${page}api/v1/secrets")$(status "${page}../../etc/passwd")"
check_output "the browser may load nothing from elsewhere" "^Content-Security-Policy: default-src 'none'; script-src 'self';" curl -sI "$page"
check_fails "a port that is in use is reported" 'in use' build/bin/flow --web --no-browser --port "${origin##*:}"
polled_collectors() { # a cursor begins with its collector's instance
    for _ in {1..20}; do
        curl -s --parallel --parallel-immediate --no-progress-meter "${page}api/components?n=[1-4]" >/dev/null
        curl -s "${page}api/steps" | jq -r '.cursor | split("-")[0]'
    done | sort -u | wc -l
}
check_equal "the polls for steps stay with one collector, between other requests" 1 "$(polled_collectors)"

PAGE=$page add_checks_of /usr/bin/python3 -B tests/e2e/web-page/scenario.py
finish
