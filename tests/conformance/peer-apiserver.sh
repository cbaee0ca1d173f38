# shellcheck shell=bash
# Sourced, after lib.sh and control-plane.sh: our apiserver and the real kube-apiserver side by side on loopback, each on a store of its own.
#   both_apiservers_start PORT     sets API and PEER_API (URLs), PEER_PID and WORK (a folder); all ends with the script
# Ours emulates the version of the peer. PEER_GATES, joined by commas, are on in both; with PEER_GATES=none, both have their defaults.
PEER_PROGRAM=build/conformance/kubernetes/bin/kube-apiserver
. tests/conformance/peer-version.sh

peer_apiserver_start() {
    local port=$1 pki=$CP_DIR/pki store=http://127.0.0.1:$(($1 + 1)) peers=http://127.0.0.1:$(($1 + 2))
    PEER_API=https://127.0.0.1:$port
    etcd --data-dir="$WORK/etcd" --listen-client-urls="$store" --advertise-client-urls="$store" --listen-peer-urls="$peers" \
        --initial-advertise-peer-urls="$peers" --initial-cluster="default=$peers" --log-level=error >"$WORK/etcd.log" 2>&1 &
    CP_PIDS+=($!)
    "$PEER_PROGRAM" --etcd-servers="$store" --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port="$port" \
        --endpoint-reconciler-type=none --authorization-mode=Node,RBAC --allow-privileged --service-cluster-ip-range=10.96.0.0/16 \
        --tls-cert-file="$pki/server.crt" --tls-private-key-file="$pki/server.key" --client-ca-file="$pki/ca.crt" \
        --service-account-key-file="$pki/sa.pub" --service-account-signing-key-file="$pki/sa.key" \
        --service-account-issuer=https://kubernetes.default.svc.cluster.local \
        "${PEER_FLAGS[@]}" >"$WORK/peer.log" 2>&1 &
    PEER_PID=$!
    CP_PIDS+=("$PEER_PID")
    eventually 60 "${CURL[@]}" -fo /dev/null "$PEER_API/readyz"
}

both_apiservers_start() {
    [ -x "$PEER_PROGRAM" ] || tests/conformance/build servers || exit 1
    WORK=$(mktemp -d)
    emulate_peer
    trap 'control_plane_stop; rm -rf "$WORK"' EXIT
    CP_SINGLE=1 control_plane_start "$WORK/cp" "$1" && peer_apiserver_start $(($1 + 30)) && return
    tail -n 20 "$WORK/peer.log" "$CP_DIR/apiserver0.log"
    echo "0 passed, 1 failed"
    exit 1
}
