#!/usr/bin/env bash
# The sandbox's ports on 127.0.0.1 avoid a host whose kernel accepts connections while its programs are frozen.
# suite: tier=full seconds=15 needs=cluster covers=tools/sandbox-relay
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace frozen-host
for node in "${WORKERS[@]}"; do
    kn run "$node" --image="$BUSYBOX" --labels app=web --command \
        --overrides="{\"spec\": {\"nodeName\": \"$node\", \"terminationGracePeriodSeconds\": 1}}" -- httpd -f -p 80 -h /etc >/dev/null
done
kn expose pod worker-1 --name web --port 80 --type NodePort --overrides='{"spec": {"externalTrafficPolicy": "Local"}}' >/dev/null
prerequisite "each worker has a server" kn wait pods --all --for condition=Ready --timeout $((30 * PATIENCE))s
url=http://127.0.0.1:$(kn get service web -o 'jsonpath={.spec.ports[0].nodePort}')/hostname
fetch=(curl -sS --noproxy '*' --max-time $((2 * PATIENCE)) "$url")
comes_to "the port answers" '^worker-[12]$' "${fetch[@]}"
for pair in worker-1:worker-2 worker-2:worker-1; do
    frozen=${pair%:*}
    comes_to "while $frozen is frozen, the other answers" "^${pair#*:}\$" \
        build/bin/skiff chaos --hold --fault "pause:$NS/$frozen,pause:kube-proxy@$frozen" -- "${fetch[@]}"
done
finish
