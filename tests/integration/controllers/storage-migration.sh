#!/usr/bin/env bash
# StorageVersionMigrations, by a controller-manager with its own rights (storage-migration.py).
# suite: tier=ci seconds=7 covers=controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25740}" || exit 1
pki=$CP_DIR/pki
openssl req -new -key "$pki/nobody.key" -subj /CN=system:kube-controller-manager |
    openssl x509 -req -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -days 2 -out "$pki/controllers.crt" -extfile <(echo extendedKeyUsage=clientAuth) 2>/dev/null
sed s/nobody.crt/controllers.crt/ "$pki/nobody.kubeconfig" >"$pki/controllers.kubeconfig"
"${BIN:-build/bin}/controller-manager" --kubeconfig="$pki/controllers.kubeconfig" --leader-elect=false --secure-port=0 \
    --controllers=storage-version-migrator-controller 2>"$CP_DIR/controllers.log" &
CP_PIDS+=($!)
python3 -B tests/integration/controllers/storage-migration.py "$API" "$pki" "https://127.0.0.1:$CP_PORT" || { tail -n 30 "$CP_DIR/controllers.log"; exit 1; }
