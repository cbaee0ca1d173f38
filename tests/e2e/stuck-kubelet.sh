#!/usr/bin/env bash
# A runtime that reports that it is ready, but lists no containers: the node is not Ready until it does again.
# suite: tier=full seconds=80 needs=cluster covers=kubelet/node
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
HOST=worker-2
cleanup() {
    kubelet_flags $HOST >/dev/null 2>&1
    on $HOST sh -c 'kill "$(cat /run/stuck.pid)"; rm -f /run/stuck /run/stuck.pid /run/stuck.sock'
}
trap cleanup EXIT

on $HOST sh -c 'echo $$ >/run/stuck.pid && exec "$@"' - \
    /usr/bin/python3 "$PWD/tests/e2e/stuck-kubelet.py" /run/stuck.sock /run/containerd/containerd.sock /run/stuck 2>/dev/null &
prerequisite "a relay to containerd" eventually 20 on $HOST test -S /run/stuck.sock
prerequisite "a kubelet that uses it" kubelet_flags $HOST --container-runtime-endpoint=unix:///run/stuck.sock --runtime-request-timeout=5s
health() { on $HOST curl -s -w ' %{http_code}' http://127.0.0.1:10248/healthz | tr '\n' ' '; }
ready() { k get node $HOST -o jsonpath='{range .status.conditions[?(@.type=="Ready")]}{.status} {.message}{end}'; }
comes_to "the node is Ready" '^True ' ready

on $HOST touch /run/stuck
check "the node reports that the kubelet is stuck" eventually 100 output_matches '^False kubelet cannot work on pods: .*listing' ready
check_output "the health check fails with the reason" '^kubelet cannot work on pods.* 500$' health
check_fails "also on the kubelet's main port" 'kubelet cannot work on pods' k get --raw /api/v1/nodes/$HOST/proxy/healthz
check_fails "as the check syncloop" 'kubelet cannot work on pods' k get --raw /api/v1/nodes/$HOST/proxy/healthz/syncloop

on $HOST rm /run/stuck
check "the node becomes Ready by itself" eventually 40 output_matches '^True ' ready
check_equal "the health check passes" "ok 200" "$(health)"
finish
