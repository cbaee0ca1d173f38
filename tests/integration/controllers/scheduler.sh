#!/usr/bin/env bash
# The scheduler with a configuration file, extenders and kubeadm's flags, under its default role, on nodes without kubelets (scheduler.py).
# suite: tier=quick seconds=5 covers=scheduler
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_APISERVER_FLAGS=("--disable-admission-plugins=ServiceAccount,TaintNodesByCondition,Priority" "--authorization-mode=Node,RBAC")
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25860}" || exit 1
python3 -B tests/integration/controllers/scheduler.py "$API" "$CP_DIR" "${BIN:-build/bin}/scheduler" $((CP_PORT + 15)) || { tail -n 30 "$CP_DIR/scheduler.log"; exit 1; }
