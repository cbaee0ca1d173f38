# shellcheck shell=bash
# A Service with an endpoint for each node: its creation, and then single pods that are replaced one after the other.
changes=50 slices=/apis/discovery.k8s.io/v1/namespaces/service/endpointslices
all_ready="[.items[].endpoints[]? | select(.conditions.ready)] | length == $LOAD"
create_namespace service && api_post /api/v1/namespaces/service/services "$(service web)" || return
[[ $SIDE != skiff ]] || start_program dns "$BIN/dns" --kubeconfig="$KUBECONFIG" --bind-address=127.0.0.1 --port=31553 \
    --upstream=127.0.0.1:31554 --metrics-port=0
begin_measuring
api_post /apis/apps/v1/namespaces/service/deployments "$(workload web "\"replicas\":$LOAD")" &&
    wait_for_rollout service web && wait_until api_holds "$slices" "$all_ready" || return
end_measuring "Service with an endpoint per node" "$LOAD" endpoint

victims=$(api_get "/api/v1/namespaces/service/pods?limit=$changes" '.items[].metadata.name')
begin_measuring
for pod in $victims; do
    api_delete "/api/v1/namespaces/service/pods/$pod" && sleep 0.1 || return
done
wait_for_rollout service web && wait_until api_holds "$slices" "$all_ready" || return
end_measuring "$changes of its pods replaced, one at a time" "$changes" pod
[[ $SIDE != skiff ]] || stop_program dns
delete_namespace service
