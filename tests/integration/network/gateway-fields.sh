#!/usr/bin/env bash
# Each field of the Gateway API changes what happens to a request, or is reported as unsupported. The real controller and its nginx run
# against a control plane without nodes. The cases are in gateway-fields/*-cases.js.
# Usage: gateway-fields.sh [REGEX], which selects cases by their names.
# suite: tier=full seconds=85 covers=addons/ingress-controller,common/ingress
[ "${1:-}" != --help ] || { sed -n '2,4s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh
. tests/integration/network/ingress-protection/setup.sh
start_controller || { finish; exit; }

for kind in TCPRoute UDPRoute; do
    awk 'BEGIN {RS = "---"} /kind: HTTPRoute/ {print "---" $0}' tests/e2e/gateway/definitions.yaml |
        sed "s/httproute/${kind,,}/g; s/HTTPRoute/$kind/g"
done | apply
k wait crd --all --for=condition=Established >/dev/null
issue server ca server -addext subjectAltName=DNS:backend.test,URI:spiffe://test/backend

# The controller gets the test's name server, and trusts the test's CA as one of the system's.
ip address add 10.1.3.1/24 dev lo
cp -a "$root/etc" "$work/etc" && mount --bind "$work/etc" "$root/etc"
echo 'nameserver 10.1.3.1' >"$root/etc/resolv.conf"
cp "$work/ca.crt" "$root/etc/ssl/certs/ca-certificates.crt"
# shellcheck disable=SC2119 # no flags
restart_controller

k config view --flatten --raw -o json >"$work/kubeconfig.json"
add_checks_of node tests/integration/network/gateway-fields/run.js "$work" "${1:-}"
check_lacks "no Lua code has failed" 'runtime error|lua entry thread aborted|failed to run' cat "$WORK/controller.log"
finish
