# shellcheck shell=bash
# Fills the cluster, and leaves the pods running for later cases. Each 3,000 pods have a namespace with 4 Deployments of 250 pods,
# 40 of 30 and 80 of 10; the first two sizes have Services.
namespaces=$(((NODES * ${SCALE_PODS_PER_NODE:-30} + 2999) / 3000)) created=0

fill_namespace() {
    local deployments=/apis/apps/v1/namespaces/$1/deployments services=/api/v1/namespaces/$1/services
    create_namespace "$1" && create_many "$services" 4 "$(service large-@)" && create_many "$services" 40 "$(service medium-@)" &&
        create_many "$deployments" 4 "$(workload large-@ '"replicas":250')" &&
        create_many "$deployments" 40 "$(workload medium-@ '"replicas":30')" &&
        create_many "$deployments" 80 "$(workload small-@ '"replicas":10')"
}
namespace_is_full() { api_holds "/apis/apps/v1/namespaces/$1/deployments" "all(.items[]; $ROLLED_OUT)"; }

hollow_latencies >/dev/null
begin_measuring
for ((n = 1; n <= namespaces + 1; n++)); do # two at a time
    if ((n <= namespaces)) && api_lacks "/api/v1/namespaces/team-$n"; then
        fill_namespace "team-$n" && created=$((created + 3000)) || return
    fi
    ((n == 1)) || POLL=0.5 wait_until namespace_is_full "team-$((n - 1))" || return
done
if ((created)); then
    end_measuring "Filling the nodes with pods" "$created" pod
    figure "  nodes' requests, 99th percentile in ms" "$(hollow_latencies | cut -d' ' -f8)"
fi
figure "Pods" $((3000 * namespaces))
figure "  bytes of JSON in one" "$(api_get '/api/v1/namespaces/team-1/pods?limit=1' '.items[0]' | wc -c)"
begin_measuring
sleep "${SCALE_IDLE_SECONDS:-20}"
end_measuring "At rest" "${SCALE_IDLE_SECONDS:-20}" second
memory_figures "Memory with these pods"
