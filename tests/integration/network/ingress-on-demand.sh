#!/usr/bin/env bash
# nginx runs only once it is needed, and no request is lost to its start.
# suite: tier=full seconds=15 covers=addons/ingress-controller,deploy/images
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh
. tests/integration/network/ingress-protection/setup.sh

is_ready() { request --fail http://127.0.0.1:10254/readyz; }
has_nginx() { pgrep -f '^nginx: master'; }
has_no_nginx() { ! has_nginx; }
restart_until_ready() { restart_controller && eventually 20 is_ready; }
statuses_of_many() { # URL
    request --no-progress-meter --parallel --parallel-immediate --parallel-max 100 --output /dev/null \
        --write-out '%{http_code}\n' "$1/[1-100]" | sort -u
}
first_layer() { tar -xOf "build/images/$1.tar" manifest.json | jq -r '.[0].Layers[0]'; }

check_equal "the add-ons' images share their first layer" "$(first_layer dns)" "$(first_layer ingress_controller)"

plane_start
echo "--- {apiVersion: v1, kind: Namespace, metadata: {name: ingress-nginx}}
--- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}" | apply
run_first_controller
check "the controller becomes ready without an Ingress" eventually 20 is_ready
check "nginx does not run then" has_no_nginx
check_output "the traffic page is empty" '"backends":\[\]' request --fail 'http://127.0.0.1:10254/traffic?namespace=default'
check_equal "the first hundred requests all get the default backend's answer" 404 "$(statuses_of_many http://127.0.0.1:8080)"
check "they have started nginx" has_nginx

restart_until_ready >/dev/null
check "nginx does not run after a restart of the controller" has_no_nginx
check_equal "the first hundred requests with TLS are answered too" 404 "$(statuses_of_many https://127.0.0.1:8443)"

restart_until_ready >/dev/null
{ service empty && host='' ingress first '@permanent-redirect: "https://example.com/"' empty; } | apply
check "the first Ingress starts nginx without any request" eventually 20 has_nginx
comes_to "it is served" '^301$' status any
kill -9 -- "-$(<"$run/nginx.pid")"
check_equal "requests wait for an nginx that was killed, and for its routes" 301 "$(statuses_of_many http://127.0.0.1:8080)"

# The pages of these connections' events have been returned to the kernel.
check_output "a worker serves 3,000 connections at once" '^3000$' python3 -c '
import resource, socket
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
clients = [socket.create_connection(("127.0.0.1", 8080), 60) for _ in range(3000)]
for client in clients:
    client.sendall(b"GET / HTTP/1.1\r\nHost: any.test\r\n\r\n")
print(sum(client.recv(12) == b"HTTP/1.1 301" for client in clients))'
check_lacks "no Lua code has failed" 'runtime error|lua entry thread aborted|failed to run|init_worker_by_lua' cat "$WORK/controller.log"

k delete ingress first >/dev/null
restart_controller --nginx-configuration=/missing.conf
comes_to "a broken nginx is tried and logged even while nothing needs it" '^([4-9]|[0-9]{2,})$' \
    grep -c '"/missing.conf" failed' "$WORK/controller.log"
check_equal "the controller is not ready then" 503 "$(request --output /dev/null --write-out '%{http_code}' http://127.0.0.1:10254/readyz)"
finish
