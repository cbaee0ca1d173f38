# shellcheck shell=bash
# shellcheck disable=SC2154 # tests/tools/test-plane.sh sets work
# A webhook on localhost, for the Service default/hook.

start_webhook() { # sets PORT and BUNDLE
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hook -addext subjectAltName=DNS:hook.default.svc \
        -keyout "$work/hook.key" -out "$work/hook.crt" 2>/dev/null
    cat "$work"/hook.{key,crt} >"$work/hook.pem"
    python3 -B tests/integration/test-clusters/service-routes/server.py "$work/hook.pem" >"$work/port" 2>/dev/null &
    eventually 10 test -s "$work/port" || exit 1
    # shellcheck disable=SC2034 # for the suites
    PORT=$(<"$work/port") BUNDLE=$(base64 -w0 "$work/hook.crt")
}

register_webhook() { # the fields of its clientConfig
    k apply --server-side -f - >/dev/null <<END
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: hook}
webhooks:
- {name: hook.example.com, clientConfig: {$1}, sideEffects: None, admissionReviewVersions: [v1],
   rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]}
END
}

write_secret() { k create secret generic probe --dry-run=server; }
check_refusal() { check "$1" eventually 10 fails_with "$2" write_secret; }
