#!/usr/bin/env bash
# The flow collector's memory after an hour of a busy small cluster, in which one pod is replaced every second. The steps of real
# rollouts in the sandbox are replayed to a collector of their own, under new names and ids, until there are enough of them.
. "$(dirname "$0")/../tools/cluster.sh"
. tests/bench/figures.sh
REPLICAS=$(sized 10 2) ROLLOUTS=2
work=$(mktemp -d)
NS=bench-flow
trap 'kill "$collector"; k delete ns "$NS" --wait=false >/dev/null; rm -rf "$work"' EXIT
build/bin/flow collect --kubeconfig="$KUBECONFIG" --socket="$work/socket" 2>"$work/log" &
collector=$!

k create ns "$NS" >/dev/null
web web "$REPLICAS" >/dev/null
has_only_new_pods() { [ "$(kn get pods --no-headers | wc -l)" -eq "$REPLICAS" ]; }
kn rollout status deployment/web --timeout=60s >/dev/null || exit 1
cursor=$(k get --raw /flow/v1/steps | jq -r .cursor)
for ((i = 0; i < ROLLOUTS; i++)); do
    kn set env deployment/web ROUND=$i >/dev/null
    kn rollout status deployment/web --timeout=60s >/dev/null || exit 1
    eventually 30 has_only_new_pods || exit 1
done
while k get --raw "/flow/v1/steps?after=$cursor&namespace=$NS&wait=1" >"$work/page" && [ "$(jq '.steps | length' "$work/page")" -gt 0 ]; do
    jq -c '.steps[] | del(.text, .outcome)' "$work/page" >>"$work/steps"
    cursor=$(jq -r .cursor "$work/page")
done
PODS_PER_HOUR=$(sized 3600 40) tests/bench/flow_replay.py "$work/socket" "$collector" "$work/steps" $((REPLICAS * ROLLOUTS))
