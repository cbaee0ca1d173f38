#!/usr/bin/env bash
# The sandbox as the user's shell sees it: NodePort and LoadBalancer Services on 127.0.0.1, and `skiff status`.
# suite: tier=ci seconds=16 needs=cluster covers=tools/sandbox-relay,deploy/sandbox
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace published-ports
fetch() { curl -sS --max-time $((5 * PATIENCE)) "http://127.0.0.1:$1" "${@:2}"; }
service() { # name, more of its spec, ports
    kn apply -f - <<<"{apiVersion: v1, kind: Service, metadata: {name: $1}, spec: {selector: {run: echo}, $2, ports: [$3]}}" >/dev/null
}
node_port() { kn get service "$1" -o 'jsonpath={.spec.ports[0].nodePort}'; }

kn run echo --image="$DEMO_IMAGE" --overrides='{"spec": {"nodeName": "worker-2", "terminationGracePeriodSeconds": 1}}' --command -- node -e '
    require("http").createServer((request, response) => response.end("from the pod")).listen(80);
    require("net").createServer({allowHalfOpen: true}, socket => socket.on("error", () => {}).pipe(socket)).listen(7);
    const udp = require("dgram").createSocket("udp6", (text, from) => udp.send(text, from.port, from.address)).bind(7);' >/dev/null
service local 'type: NodePort, externalTrafficPolicy: Local' '{port: 80}'
service first 'type: LoadBalancer' '{name: web, port: 18080, targetPort: 80}, {name: tcp, port: 18007, targetPort: 7},
    {name: udp, port: 18007, targetPort: 7, protocol: UDP}, {name: api, port: 6443, targetPort: 80}'
service direct 'type: LoadBalancer, allocateLoadBalancerNodePorts: false' '{port: 18081, targetPort: 80}'
comes_to "a node port answers, though only one node serves it" 'from the pod' fetch "$(node_port local)"
comes_to "a load balancer answers at its own port" 'from the pod' fetch 18080
comes_to "also without node ports" 'from the pod' fetch 18081
check_equal "it listens on the loopback address only" 127.0.0.1:18080 "$(ss -Htln 'sport = :18080' | awk '{print $4}')"
check "20 MB come back whole after the client has closed its side" python3 -c '
import random, socket, threading
sent = random.Random(1).randbytes(20 << 20)
connection = socket.create_connection(("127.0.0.1", 18007), 120)
threading.Thread(target=lambda: (connection.sendall(sent), connection.shutdown(socket.SHUT_WR))).start()
assert connection.makefile("rb").read() == sent'
check "300 UDP clients each get their own reply" eventually 10 python3 -c '
import socket
for number, client in enumerate([socket.socket(type=socket.SOCK_DGRAM) for _ in range(300)]):
    client.settimeout(10)
    client.sendto(b"%d" % number, ("127.0.0.1", 18007))
    assert client.recv(100) == b"%d" % number'

echo "-- ports that are taken"
build/images/busybox httpd -f -p 18082 -h tests/e2e &
server=$!
eventually 10 fetch 18082
service second 'type: LoadBalancer' '{name: shared, port: 18080, targetPort: 80}, {name: taken, port: 18082, targetPort: 80}'
comes_to "status names the port of another program" '/second +127.0.0.1:18082/TCP is not published: .*in use' deploy/skiff status
status=$LAST_OUTPUT
check_output "of another Service" '/second +127.0.0.1:18080/TCP is not published: another Service' echo "$status"
check_output "and of the sandbox" '/first +127.0.0.1:6443/TCP is not published: the sandbox itself' echo "$status"
comes_to "the node port answers instead" 'from the pod' fetch "$(node_port second)"
kill $server && wait $server 2>/dev/null
kn delete service first >/dev/null
comes_to "a deleted Service's port goes to the next" '/second +127.0.0.1:18080/TCP$' deploy/skiff status
check_fails "its other ports are closed" '^curl: \(7\)' fetch 18007
check_fails "the port of a program that may be restarting is left to it" '^curl: \(7\)' fetch 18082
sv kill "$PWD/build/cluster/service/published-ports"
comes_to "a relay that was killed comes back" 'from the pod' fetch 18080

echo "-- commands"
comes_to "status shows the hosts" 'ok +worker-2 +is switched on' deploy/skiff status
check_output "its report has the logs of every host" '^==== .*/worker-2/.*/kubelet/current' deploy/skiff status --report -
for command in host host-start host-stop; do
    check_fails "$command names the hosts that exist" 'no host "worker-3".*worker-1 worker-2' deploy/skiff $command worker-3
done
on_the_advised_host() { # a command of skiff: types the one that it advises instead
    local advice
    advice=$(deploy/skiff "$@" 2>&1 | sed -n 's/^  skiff host/deploy\/skiff host/p')
    eval "${advice:-false}"
}
check_output "token list advises a command that works" '^ID +EXPIRES' on_the_advised_host token list
check_output "so does certs" '/etc/kubernetes/pki/ca.crt' on_the_advised_host certs
check_output "and revoke, with its arguments" 'certificates of the user a student' on_the_advised_host revoke 'a student' --yes
check_output "the advised kubeconfig works on this computer" '^node/worker-1' \
    "$KUBECTL" --kubeconfig <(on_the_advised_host kubeconfig) get nodes -o name
check_fails "images are repaired on a worker" 'skiff host worker-1 skiff image --repair$' deploy/skiff image --repair
for command in backup upgrade rollback leave recover rotate-key 'run kubelet'; do
    check_fails "$command says that this is a sandbox" 'has a sandbox, but is not one of its hosts' deploy/skiff $command
done
check_output "down --dry-run lists the disks" 'would delete .*/hosts/worker-1$' deploy/skiff down --dry-run
check "and stops nothing" k get nodes
finish
