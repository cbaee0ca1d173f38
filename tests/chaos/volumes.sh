#!/usr/bin/env bash
# tests/chaos/volumes.sh [SEEDS [FIRST-SEED [STEPS]]]: random uses of volumes, with lagging watches, lost replies, restarts and failing
# CSI drivers. See tests/chaos/volumes/README.md. The logs of a seed stay in build/chaos/ if it fails, or with KEEP=1.
# suite: tier=ci seconds=58 needs=host covers=kubelet,controller-manager,addons/local-path-provisioner
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
seeds=${1:-1} first=${2:-1} steps=${3:-200}
modules=$(mktemp -d)
trap 'rm -rf "$modules"' EXIT
PYTHONPATH+=:$modules
run() { GRPC_ENABLE_FORK_SUPPORT=0 tests/tools/apart /usr/bin/python3 -B tests/chaos/volumes/main.py "$@"; }

if check "the messages of CSI and CRI compile" protoc --proto_path=. --python_out="$modules" kubelet/csi/{csi,registration}.proto common/cri-client/runtime.proto; then
    for ((seed = first; seed < first + seeds; seed++)); do
        logs=$PWD/build/chaos/volumes-$seed-$$ failed_before=$FAILED
        add_checks_of run "$seed" "$steps" "$logs"
        if [ "$FAILED" -gt "$failed_before" ]; then
            echo "Repeat it with: $0 1 $seed $steps"
        elif [ -z "${KEEP:-}" ]; then
            rm -rf "$logs"
        fi
    done
fi
finish
