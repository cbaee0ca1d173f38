# shellcheck shell=bash
# Sourced, after control-plane.sh and with a control plane up: Kubernetes' own kube-apiserver (`tests/conformance/build servers`), with the
# control plane's certificates. It ends with the control plane.
#   kube_apiserver_start PORT [FLAG...]     sets KUBE_API and KUBE_API_PID; it shares the store, under /kubernetes unless --etcd-prefix says otherwise
kube_apiserver_start() {
    local pki=$CP_DIR/pki
    KUBE_API=https://127.0.0.1:$1
    build/conformance/kubernetes/bin/kube-apiserver --etcd-servers="https://127.0.0.1:$CP_PORT" --etcd-prefix=/kubernetes \
        --etcd-cafile="$pki/ca.crt" --etcd-certfile="$pki/server.crt" --etcd-keyfile="$pki/server.key" \
        --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --secure-port="$1" \
        --tls-cert-file="$pki/server.crt" --tls-private-key-file="$pki/server.key" --client-ca-file="$pki/ca.crt" \
        --service-account-key-file="$pki/sa.pub" --service-account-signing-key-file="$pki/sa.key" \
        --service-account-issuer=https://kubernetes.default.svc.cluster.local --service-cluster-ip-range=10.96.0.0/16 \
        --authorization-mode=RBAC "${@:2}" >>"$CP_DIR/kube-apiserver.log" 2>&1 &
    KUBE_API_PID=$!
    CP_PIDS+=("$KUBE_API_PID")
    eventually 60 "${CURL[@]}" -fo /dev/null "$KUBE_API/readyz" || { tail -n 5 "$CP_DIR/kube-apiserver.log"; return 1; }
}
kubernetes() { API=$KUBE_API "$@"; } # a command that asks $API asks it instead
