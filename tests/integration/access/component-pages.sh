#!/usr/bin/env bash
# Health and metrics pages over TLS, as the scheduler and the controller-manager have them: who may read what, certificates, and the TLS flags.
# suite: tier=ci seconds=4 covers=scheduler,controller-manager,common/component
cd "$(dirname "$0")/../../.." || exit 1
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
check_equal "... nor for every certificate of the cluster" 403 "$(status --cert "$pki/nobody.crt" --key "$pki/nobody.key" "$pages/metrics")"
check_equal "... but for those with the permission" 200 "$(status --cert "$pki/admin.crt" --key "$pki/admin.key" "$pages/metrics")"
check_equal "... not for others" 403 "$(status --cert "$other/admin.crt" --key "$other/admin.key" "$pages/metrics")"
for pair in reader:200 plain:403 unknown:401; do
    check_equal "the token '${pair%:*}'" "${pair#*:}" "$(status -H "Authorization: Bearer ${pair%:*}" "$pages/metrics")"
done
mv "$other"/server.{crt,key} "$CP_DIR"
check_equal "a renewed certificate is served" 200 "$(status --cacert "$other/ca.crt" "$pages/healthz")"

echo "-- without --tls-cert-file"
speaks() { curl -sSk --max-time 120 -o /dev/null -w '%{http_code}' "$@" "$pages/healthz"; }
port=$((CP_PORT + 20))
for program in "${SCHEDULER_PROGRAM:-build/bin/scheduler}" "${MANAGER_PROGRAM:-build/bin/controller-manager}"; do
    name=${program##*/} pages=https://127.0.0.1:$((++port))
    command=("$program" --kubeconfig="$pki/admin.kubeconfig" --leader-elect=false --bind-address=127.0.0.1 --secure-port="$port")
    check_fails "$name: an unknown TLS version is refused" 'tls-min-version: unknown tls version' timeout 120 "${command[@]}" --tls-min-version=1.3
    case $name in
    *scheduler) flags=(--tls-min-version=VersionTLS13) ;;
    *) flags=(--tls-cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384 --client-ca-file="$pki/ca.crt" --controllers=ttl) ;;
    esac
    "${command[@]}" "${flags[@]}" 2>"$CP_DIR/$name.log" &
    CP_PIDS+=($!)
    check "$name serves HTTPS" eventually 30 speaks -f
    check_fails "... and no plain HTTP" '000$' status "${pages/https/http}/metrics"
    check_equal "... metrics need credentials" 403 "$(status -k "$pages/metrics")"
    check_equal "... such as a token" 200 "$(status -k -H "Authorization: Bearer reader" "$pages/metrics")"
    check_equal "... /flagz needs credentials too" 403 "$(status -k -H "Authorization: Bearer plain" "$pages/flagz")"
    check_output "... and shows the flags" "^secure-port=$port$" curl -sSk -H "Authorization: Bearer reader" "$pages/flagz"
    check_output "... /statusz names the component" "\"name\":\"kube-$name\"" curl -sSk -H "Authorization: Bearer reader" \
        -H 'Accept: application/json;v=v1beta1;g=config.k8s.io;as=Statusz' "$pages/statusz"
    check_equal "... TLS 1.3 works" 200 "$(speaks --tlsv1.3)"
    check_fails "... what the flags exclude does not" '000$' speaks --tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-GCM-SHA256
done
check_equal "a configured cipher suite works" 200 "$(speaks --tls-max 1.2 --ciphers ECDHE-ECDSA-AES256-GCM-SHA384)"
check_equal "a client certificate works beside the generated one" 200 "$(status -k --cert "$pki/admin.crt" --key "$pki/admin.key" "$pages/metrics")"

echo "-- as kind's users configure them"
for pair in scheduler:/healthz,/readyz,/livez,/metrics:403 'controller-manager:/metrics/,metric*:200'; do
    IFS=: read -r name paths slis <<<"$pair"
    pages=https://127.0.0.2:$((++port))
    "build/bin/$name" --kubeconfig="$pki/admin.kubeconfig" --leader-elect=false --bind-address=0.0.0.0 --secure-port="$port" \
        --authorization-always-allow-paths="$paths" 2>"$CP_DIR/$name-open.log" &
    CP_PIDS+=($!)
    comes_to "$name serves metrics to anybody with the paths $paths" '^200$' status -k --noproxy '*' "$pages/metrics"
    check_equal "... and /metrics/slis only if they match it" "$slis" "$(status -k --noproxy '*' "$pages/metrics/slis")"
done

echo "-- without an apiserver"
pages=https://127.0.0.1:$((++port))
sed "s|$API|https://127.0.0.1:$((CP_PORT + 19))|" "$pki/admin.kubeconfig" >"$pki/unreachable.kubeconfig"
build/bin/scheduler --kubeconfig="$pki/unreachable.kubeconfig" --leader-elect=false --bind-address=127.0.0.1 --secure-port="$port" \
    --client-ca-file="$pki/ca.crt" 2>"$CP_DIR/unreachable.log" &
CP_PIDS+=($!)
comes_to "a request that cannot be authorized is an error, not forbidden" '^500$' \
    status -k --cert "$pki/nobody.crt" --key "$pki/nobody.key" "$pages/metrics"
check_equal "a token that cannot be reviewed is unknown" 401 "$(status -k -H "Authorization: Bearer reader" "$pages/metrics")"
finish
