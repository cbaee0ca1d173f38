#!/usr/bin/env bash
# A machine with systemd, later with a worker, gets other addresses and wrong clocks, and nobody helps it. `make chaos` has more.
# suite: tier=full seconds=73 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
start_machines edge=192.0.2.10 far=198.51.100.40

echo "-- one machine"
unset_clock edge
check_output "init works in 1970, with a warning" 'The clock says 1970' on_clock edge skiff init
import_busybox edge >/dev/null && deploy_application >/dev/null
shift_clock 0 edge
recovers "the cluster works when the time has arrived" follows edge

containers=$(pod_field web edge '.status.containerStatuses[0].containerID')
set_address edge 192.0.2.11
recovers "it follows a new address" follows edge
check_equal "without restarting the pods" "${containers:-a container}" "$(pod_field web edge '.status.containerStatuses[0].containerID')"
comes_to "so does cluster-info" 'server: "?https://192.0.2.11:6443' k -n kube-public get configmap cluster-info -o 'jsonpath={.data.kubeconfig}'
on edge skiff kubeconfig >"$MACHINES/laptop"
check_output "a new kubeconfig works from another computer" '^edge +Ready' build/tools/kubectl --kubeconfig "$MACHINES/laptop" get nodes

echo "-- with a worker behind a router"
check "the worker joins" join_cluster far
recovers "and works" follows edge far
cut_power edge
boot_at edge 192.0.2.12
recovers "it is told where the control plane is after a power cut" follows edge far
comes_to "the Ingress has the new address" '192.0.2.12' k get ingress web -o 'jsonpath={.status.loadBalancer.ingress[*].ip}' || {
    k -n ingress-nginx get pods,services,leases -o wide
    k -n ingress-nginx logs -l app.kubernetes.io/component=controller --prefix --tail=40
    keep_journals
}
swap_addresses edge far
recovers "the two swap their addresses" follows edge far
recovers "the store and the API's endpoints have followed" serves edge

echo "-- clocks"
token=$(<"$MACHINES/far/etc/kubernetes/pki/renewal.token")
as_token() { build/tools/kubectl --kubeconfig /dev/null --server "https://${ADDRESS[edge]}:6443" --insecure-skip-tls-verify --token "$token" "$@"; }
check_fails "the worker's renewal token reads nothing" 'forbidden' as_token get nodes
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout /dev/null -subj /O=system:nodes/CN=system:node:edge 2>/dev/null |
    jq -Rs '{apiVersion: "certificates.k8s.io/v1", kind: "CertificateSigningRequest", metadata: {name: "other"}, spec: {request: @base64,
        signerName: "kubernetes.io/kube-apiserver-client-kubelet", usages: ["digital signature", "client auth"]}}' >"$MACHINES/request.json"
check "it may ask for another node's certificate" as_token create --validate=false -f "$MACHINES/request.json"
comes_to "but is not approved" 'not the Node that the token belongs to' k get events --field-selector involvedObject.name=other

k create cronjob tick --image="$BUSYBOX" --schedule='@every 5s' -- true >/dev/null
cut_power edge && cut_power far
shift_clock $((11 * YEAR)) edge far
power_on far && power_on edge
is_renewed() { openssl x509 -in "$MACHINES/far/var/lib/kubelet/pki/kubelet-client-current.pem" -noout -checkend $((11 * YEAR)); }
recovers "switched off for longer than the CA lasts, the worker renews its certificate" is_renewed
recovers "and the cluster works" follows edge far
last_run_is_in() { k get cronjob tick -o 'jsonpath={.status.lastScheduleTime}' | grep "^$1"; }
recovers "a CronJob runs" last_run_is_in "$(date -ud "@$((EPOCHSECONDS + 11 * YEAR))" +%Y)"
shift_clock 0 edge far
recovers "also after the clocks are corrected backwards" last_run_is_in "$(date -u +%Y)"
k delete cronjob tick >/dev/null
recovers "and so does the rest" follows edge far

check "the worker's Node is deleted" k delete node far
recovers "which revokes its token" fails_with 'Unauthorized|must be logged in' as_token get --raw /api
shift_clock $((2 * YEAR)) edge far
recovers "so it stays out when its certificate has expired" fails_with 'renewal token was deleted.*skiff join' on_clock far skiff status
check_equal "and has no Node" node/edge "$(k get nodes -o name)"

echo "-- shutdown"
check_output "a container that ignores SIGTERM is not waited for long" '^10s$' \
    on edge sh -c 'systemctl show -P TimeoutStopUSec "cri-containerd-*.scope" | grep . | sort -u | xargs'
finish
