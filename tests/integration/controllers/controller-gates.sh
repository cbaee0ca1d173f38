#!/usr/bin/env bash
# What feature gates and versions change in the controllers and the scheduler, on nodes without kubelets (controller-gates.py).
# suite: tier=ci seconds=9 covers=controller-manager,scheduler
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
WORK=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
CP_SINGLE=1
for version in 1.37 1.34; do
    echo "-- $version"
    CP_APISERVER_FLAGS=(--emulated-version="$version" "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
    control_plane_start "$WORK/cp" "${SKIFF_TEST_PORT:-25960}" || exit 1
    add_checks_of python3 -B tests/integration/controllers/controller-gates.py "$API" "$CP_DIR" build/bin/ "$version"
    check_lacks "nothing is logged as a problem" '^[WE][0-9]' grep -hv 'Cannot bind.*default/dynamic' "$CP_DIR"/{scheduler,controller-manager}.log
    control_plane_stop
done
finish
