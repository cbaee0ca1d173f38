#!/usr/bin/env bash
# The controllers of workloads are killed between their writes, again and again: no pod too many, none counted twice, no claim lost
# (controllers-killed.py). SEEDS='7 8' runs once with each seed.
# suite: tier=ci seconds=5 covers=controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_APISERVER_FLAGS=("--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25760}" || exit 1
manager=${BIN:-build/bin}/controller-manager
# These live on, so a claim that is given away by mistake is gone at once.
"$manager" --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 --controllers=garbagecollector,pvc-protection 2>"$CP_DIR/collector.log" &
CP_PIDS+=($!)
read -ra seeds <<<"${SEEDS:-1}"
python3 -B tests/integration/controllers/controllers-killed.py "$API" "$CP_DIR" "$manager" "${seeds[@]}" || { tail -n 30 "$CP_DIR/killed.log"; exit 1; }
