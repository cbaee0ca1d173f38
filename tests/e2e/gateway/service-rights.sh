# shellcheck shell=bash disable=SC2154
# Sourced by other-kinds.sh while the Gateway "more" has an alias: which Services the controller's ServiceAccount may write.
as_controller() { k --as=system:serviceaccount:ingress-nginx:ingress-nginx "$@" --dry-run=server; }
refused() { check_fails "$1" "only write the Services of Gateways" "${@:2}"; }
copy() { # a Service as JSON, jq's filter
    jq "del(.metadata.uid, .metadata.resourceVersion, .spec.clusterIP, .spec.clusterIPs, .spec.ports[]?.nodePort) | $2" <<<"$1"
}
create_as_controller() { copy "$@" | as_controller create -f -; }
alias_json=$(kn get service more-skiff -o json)
own_json=$(k -n ingress-nginx get service -l gateway.networking.k8s.io/gateway-name=more -o json | jq '.items[0]')

refused "the controller may not delete a user's Service" as_controller -n "$NS" delete service multi
refused "nor its own shared one" as_controller -n ingress-nginx delete service ingress-nginx-controller
refused "nor create one of its choice" as_controller -n "$NS" create service clusterip db --tcp=80
refused "nor an alias that leads elsewhere" create_as_controller "$alias_json" '.spec.externalName = "example.test"'
refused "nor an alias with any name" create_as_controller "$alias_json" '.metadata.name = "db"'
refused "nor a Gateway's Service in another namespace" create_as_controller "$own_json" ".metadata.namespace = \"$NS\""
refused "nor claim an external address" create_as_controller "$own_json" '.spec.externalIPs = ["192.0.2.1"]'
check "it may delete an alias" as_controller -n "$NS" delete service more-skiff

# The user's copies have the labels and annotations of the originals. other-kinds.sh checks that they stay.
{
    copy "$alias_json" '.metadata.name = "my-copy" | del(.metadata.labels.team) | .metadata.ownerReferences[0] += {name: "gate", uid: "'"$(kn get gateway gate -o jsonpath='{.metadata.uid}')"'"}'
    copy "$own_json" '.metadata.name = "my-copy"'
} | k create -f - >/dev/null
refused "but not the user's copy of one" as_controller -n "$NS" delete service my-copy
