# shellcheck shell=bash
# A DaemonSet on all nodes is created and updated, a tenth of the nodes at a time.
daemonsets=/apis/apps/v1/namespaces/daemonset/daemonsets
complete=".status.observedGeneration == .metadata.generation and .status.updatedNumberScheduled == $NODES and .status.numberAvailable == $NODES"
create_namespace daemonset || return
begin_measuring
api_post "$daemonsets" "$(workload agent '"updateStrategy":{"rollingUpdate":{"maxUnavailable":"10%"}}')" &&
    wait_until api_holds "$daemonsets/agent" "$complete" || return
end_measuring "DaemonSet" "$NODES" pod

begin_measuring
api_merge "$daemonsets/agent" '{"spec":{"template":{"metadata":{"annotations":{"restarted":"1"}}}}}' &&
    wait_until api_holds "$daemonsets/agent" "$complete" || return
end_measuring "Its rolling update" "$NODES" pod
delete_namespace daemonset
