#!/usr/bin/env bash
# Health and metrics pages over TLS, as the scheduler has them: who may read what, and a renewed certificate.
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
CP_DIR=$(mktemp -d) CP_PORT=${PORT:-26100} CP_STORE=lite CP_SINGLE=1
API=https://127.0.0.1:$((CP_PORT + 10)) pages=https://127.0.0.1:$((CP_PORT + 20)) pki=$CP_DIR/pki other=$CP_DIR/other
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
control_plane_pki "$pki"
control_plane_pki "$other"
printf '%s\n' reader,prometheus,1,system:monitoring plain,jane,2 >"$CP_DIR/tokens"
CP_APISERVER_FLAGS=(--token-auth-file="$CP_DIR/tokens")
control_plane_member 0
control_plane_apiserver 0
status() { curl -sS --max-time 120 --cacert "$pki/ca.crt" -o /dev/null -w '%{http_code}' "$@"; }
eventually 30 status -f "$API/readyz"
cp "$pki"/server.{crt,key} "$CP_DIR"
"${SCHEDULER_PROGRAM:-build/bin/scheduler}" --kubeconfig="$pki/admin.kubeconfig" --leader-elect=false --bind-address=127.0.0.1 --secure-port=$((CP_PORT + 20)) \
    --tls-cert-file="$CP_DIR/server.crt" --tls-private-key-file="$CP_DIR/server.key" --client-ca-file="$pki/ca.crt" 2>"$CP_DIR/scheduler.log" &
CP_PIDS+=($!)

check "health is for anybody" eventually 30 status -f "$pages/readyz"
check_equal "a connection is kept" 10 "$(status -w '%{num_connects}' -o /dev/null "$pages/livez" "$pages/healthz")"
check_equal "a body is passed over" 405 "$(status -d text "$pages/healthz")"
check_equal "metrics are not for anybody" 403 "$(status "$pages/metrics")"
check_equal "... but for the cluster's certificates" 200 "$(status --cert "$pki/nobody.crt" --key "$pki/nobody.key" "$pages/metrics")"
check_equal "... not for others" 403 "$(status --cert "$other/admin.crt" --key "$other/admin.key" "$pages/metrics")"
for pair in reader:200 plain:403 unknown:401; do
    check_equal "the token '${pair%:*}'" "${pair#*:}" "$(status -H "Authorization: Bearer ${pair%:*}" "$pages/metrics")"
done
mv "$other"/server.{crt,key} "$CP_DIR"
check_equal "a renewed certificate is served" 200 "$(status --cacert "$other/ca.crt" "$pages/healthz")"
finish
