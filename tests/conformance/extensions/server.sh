# Sourced, after control-plane.sh: Kubernetes' own server of custom resources (`tests/conformance/build extensions`) on an etcd of its own.
#   extensions_start DIR PORT     with a control plane up; sets EXTENSIONS (its URL) and EXTENSIONS_PID; extensions_stop ends it
extensions_start() {
    local dir=$1 port=$2
    mkdir -p "$dir"
    EXTENSIONS=https://127.0.0.1:$port
    etcd --data-dir="$dir/etcd" --listen-client-urls="http://127.0.0.1:$((port + 1))" --advertise-client-urls="http://127.0.0.1:$((port + 1))" \
        --listen-peer-urls="http://127.0.0.1:$((port + 2))" --initial-advertise-peer-urls="http://127.0.0.1:$((port + 2))" \
        --initial-cluster="default=http://127.0.0.1:$((port + 2))" --log-level=error >"$dir/etcd.log" 2>&1 &
    EXTENSIONS_ETCD_PID=$!
    build/conformance/apiextensions-apiserver --etcd-servers="http://127.0.0.1:$((port + 1))" --bind-address=127.0.0.1 --secure-port="$port" \
        --tls-cert-file="$CP_DIR/pki/server.crt" --tls-private-key-file="$CP_DIR/pki/server.key" --client-ca-file="$CP_DIR/pki/ca.crt" \
        --kubeconfig="$CP_DIR/pki/admin.kubeconfig" --authentication-kubeconfig="$CP_DIR/pki/admin.kubeconfig" \
        --authorization-kubeconfig="$CP_DIR/pki/admin.kubeconfig" --authentication-skip-lookup "${EXTENSIONS_FLAGS[@]}" >"$dir/log" 2>&1 &
    EXTENSIONS_PID=$!
    eventually 60 "${CURL[@]}" -fo /dev/null "$EXTENSIONS/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
}

extensions_stop() {
    [ -z "${EXTENSIONS_PID:-}" ] || kill -9 "$EXTENSIONS_PID" "$EXTENSIONS_ETCD_PID" 2>/dev/null
    EXTENSIONS_PID=
}
