#!/usr/bin/env bash
# The apiserver's guards against the faults in Kubernetes' security advisories (advisories.py, docs/reference/advisories.md).
# The suite has a network of its own, because the apiserver does not proxy to loopback addresses.
# suite: tier=ci seconds=3 covers=apiserver
[ -n "${OWN_NETWORK:-}" ] || OWN_NETWORK=1 exec unshare --net "$BASH" "$0" "$@"
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
ip link set lo up && ip address add 192.0.2.10/32 dev lo || exit 1
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" 26420
echo 'a-valid-secret,holder,1,system:masters' >"$CP_DIR/tokens.csv"
# The kubelet's certificate is valid for loopback too, so that no check passes merely because of TLS.
openssl x509 -req -in "$CP_DIR/pki/server.csr" -CA "$CP_DIR/pki/ca.crt" -CAkey "$CP_DIR/pki/ca.key" -days 2 -out "$CP_DIR/pki/kubelet.crt" \
    -extfile <(echo subjectAltName=IP:192.0.2.10,IP:127.0.0.1,DNS:localhost) 2>/dev/null
CP_APISERVER_FLAGS=(--token-auth-file="$CP_DIR/tokens.csv" --v=10)
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1
/usr/bin/python3 -B tests/integration/access/advisories.py "$API" "$CP_DIR"
