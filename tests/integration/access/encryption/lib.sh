# shellcheck shell=bash
# Sourced after control-plane.sh, with WORK set: providers, a KMS plugin, and Secrets as the API and the store show them.
SECRETS=/api/v1/namespaces/default/secrets
provider() { echo "{$1: {keys: [{name: k$2, secret: $(head -c "$2" /dev/urandom | base64)}]}}"; } # cipher, bytes of its key
kms_provider() { echo "{kms: {apiVersion: v2, name: vault, endpoint: 'unix://$WORK/kms.sock', timeout: 20s}}"; }
kms_start() {
    /usr/bin/python3 tests/integration/access/encryption/kms.py "$WORK" 2>>"$WORK/kms.log" &
    KMS_PID=$!
    CP_PIDS+=("$KMS_PID")
}
write_configuration() { # file, providers
    echo "--- {apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration,
        resources: [{resources: [secrets, '*.boat.example', ipaddresses.networking.k8s.io], providers: [$2]}]}" >"$1.new"
    mv "$1.new" "$1"
}
store() { etcdctl --endpoints="https://127.0.0.1:$CP_PORT" --cacert="$CP_DIR/pki/ca.crt" --cert="$CP_DIR/pki/server.crt" --key="$CP_DIR/pki/server.key" --dial-timeout=30s --command-timeout=30s "$@"; }
stored() { store get --print-value-only "/registry/$1" | tr -c '[:print:]' .; }
secret_make() { api_apply "$SECRETS/$1" "{apiVersion: v1, kind: Secret, metadata: {name: $1}, data: {word: swordfish000}}"; }
secret_read() { api_get "$SECRETS/$1" '.data.word // .message'; }
# As `kubectl get -o json | kubectl replace -f -`; prints what is stored then.
secret_rewrite() {
    api_status "$SECRETS/$1" -X PUT -H 'Content-Type: application/json' -d "$(api_get "$SECRETS/$1" .)" >/dev/null
    stored "secrets/default/$1"
}
