#!/usr/bin/env bash
# Large clusters: a control plane with hollow nodes (tools/hollow-nodes/), beside Kubernetes on etcd under the same load if
# `tests/conformance/build servers` has installed it. No client is rate-limited. Each file in scale/ is a case, and the size of its
# load follows the number of nodes, so a cost per object that differs between two sizes shows work that grows faster than the load.
#   SCALE_NODES='500 5000'          cluster sizes; the default takes hours with Kubernetes
#   SCALE_SIDES='skiff kubernetes'  also "mixed": Kubernetes' scheduler and controller-manager on Skiff's API
#   AGAINST=previous                adds the side "earlier" to that default: the previous release, or a version or a commit
#   SCALE_CASES='rollout job'       run in this order on one cluster; default: all
#   SCALE_LOAD=5000                 size the load of "rollout", "steps", "job", "service", "endpoints" and "namespace" as for that many nodes
#   SCALE_PODS_PER_NODE=30          for the case "fill"
#   SCALE_FILL=copy                 that case copies most of its pods in the store, which is faster
#   SCALE_IDLE_SECONDS=20           how long the cluster rests before its memory is measured
#   SCALE_BINDER=hollow             run no scheduler: the hollow nodes bind pods in turn
#   SCALE_HOLLOW='--quick'          more flags for the hollow nodes (build/bin/hollow-nodes --help)
#   SCALE_PERF=controller-manager   profile that program in each case, into build/scale/
#   SCALE_STORE=DIRECTORY           keep the store's data there, and begin with what it holds
#   SCALE_TIMEOUT=1800              seconds that a case waits for its result
[[ ${1:-} != --help ]] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
. tests/bench/against.sh
[[ -n $EARLIER || ${SCALE_SIDES:-} != *earlier* ]] || { echo 'The side "earlier" needs AGAINST.' >&2 && exit 1; }
if [[ -z ${SCALE_APART:-} ]]; then
    build_earlier etcd-lite apiserver scheduler controller-manager kube-proxy dns
    make -s V=1 build/bin/hollow-nodes >/dev/null || exit 1
    SCALE_APART=1 exec tests/tools/apart bash tests/bench/scale.sh
fi
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/lib.sh
. tests/bench/cgroups.sh
. tests/tools/control-plane.sh
. tests/bench/scale/lib/cluster.sh
. tests/bench/scale/lib/load.sh
. tests/bench/scale/lib/figures.sh

all_cases() { # "fill" leaves its pods, and the cases after it need them
    local file
    for file in tests/bench/scale/*.sh; do basename "$file" .sh; done | grep -vx 'fill\|reconnect\|restart\|lost-nodes'
    echo fill reconnect restart lost-nodes
}

[[ ${BENCH_SIZE:-} != tiny ]] || : "${SCALE_IDLE_SECONDS:=1}" "${SCALE_TIMEOUT:=$((60 * PATIENCE))}" "${SCALE_SIDES:=skiff}"
failed=0
for NODES in ${SCALE_NODES:-$(sized "500 5000" 50)}; do
    export LOAD=${SCALE_LOAD:-$NODES}
    for side in ${SCALE_SIDES:-skiff ${EARLIER:+earlier} kubernetes}; do
        choose_side "$side"
        [[ $SIDE == skiff || -x $KUBERNETES_BIN/kube-apiserver ]] || continue
        if cluster_start; then
            for CASE in ${SCALE_CASES-$(all_cases)}; do
                # shellcheck source=/dev/null
                . "tests/bench/scale/$CASE.sh" || { echo "$CASE failed with $SIDE_NAME and $NODES nodes; the logs are in $LOGS" >&2; failed=1; }
            done
        else
            echo "$SIDE_NAME did not start with $NODES nodes; the logs are in $LOGS" >&2
            failed=1
        fi
        cluster_stop
    done
done
print_figures
exit $failed
