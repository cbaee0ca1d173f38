#!/usr/bin/env bash
# DRA with an apiserver that is older than the scheduler and the controllers, and is then upgraded (devices/older.py).
# suite: tier=ci seconds=3 covers=scheduler,controller-manager
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
plugins=--disable-admission-plugins=ServiceAccount,TaintNodesByCondition
CP_SINGLE=1 CP_APISERVER_FLAGS=("$plugins" --emulated-version=1.35 --feature-gates=DRAConsumableCapacity=true)
control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25740}" || exit 1
for program in scheduler controller-manager; do
    flag=--feature-gates=DRAFractionalCapacityRange=false
    [ $program = scheduler ] || flag=--controllers=resourceclaim-controller,device-taint-eviction-controller
    "build/bin/$program" --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 "$flag" 2>"$CP_DIR/$program.log" &
    CP_PIDS+=($!)
done
phase() { python3 -B tests/integration/controllers/devices/older.py "$API" "$CP_DIR/pki" "$1"; }

check "devices are allocated and freed with the API of 1.35" phase before
control_plane_kill "${CP_APISERVER[@]}"
CP_APISERVER_FLAGS=("$plugins")
control_plane_apiserver 0
check "the apiserver is upgraded" eventually 20 "${CURL[@]}" -f "$API/readyz"
check "DeviceTaintRules take effect without a restart" phase after
finish
