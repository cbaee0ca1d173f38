# shellcheck shell=bash
# Sourced after pod-network/machines.sh: pods that are also in the API, and their NetworkPolicies. They are in the namespace $NS.
declare -Ax IP4 IP6 NODE_OF
POLICIES=/apis/networking.k8s.io/v1
cc -D_GNU_SOURCE -shared -fPIC -o "$WORK/refuse.so" tests/integration/network/policy-isolation/refuse.c

send_json() { # method, path, [media type]
    "${CURL[@]}" -f -o /dev/null -X "$1" -H "Content-Type: application/${3:-json}" --data-binary @- "$API$2"
}

use_namespace() {
    NS=$1
    api_apply "/api/v1/namespaces/$NS" "{apiVersion: v1, kind: Namespace, metadata: {name: $NS}}"
    api_apply "/api/v1/namespaces/$NS/serviceaccounts/default" '{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}'
}

# Does what a kubelet does after the CNI plugin. The address of $UNLISTED_FAMILY stays out of the status.
publish_pod() { # name, node, label, more of the container
    local address listed=
    NODE_OF[$1]=$2 IP4[$1]='' IP6[$1]=''
    for address in $(on "$1" ip -brief address show eth0 scope global | grep -oE '[0-9a-f.:]+/' | tr -d /); do
        if [[ $address == *:* ]]; then IP6[$1]=$address; else IP4[$1]=$address; fi
        [[ $address == *:* && ${UNLISTED_FAMILY:-} == 6 ]] || listed+=",{\"ip\": \"$address\"}"
    done
    api_apply "/api/v1/namespaces/$NS/pods/$1" "{apiVersion: v1, kind: Pod, metadata: {name: $1, labels: {role: $3}},
        spec: {nodeName: $2, containers: [{name: c, image: i, ports: [{name: web, containerPort: 8080}], ${4:-}}]}}"
    send_json PATCH "/api/v1/namespaces/$NS/pods/$1/status" merge-patch+json \
        <<<"{\"status\": {\"phase\": \"Running\", \"podIP\": \"${IP4[$1]:-${IP6[$1]}}\", \"podIPs\": [${listed#,}]}}"
}

set_policy() { # name, spec
    api_apply "$POLICIES/namespaces/$NS/networkpolicies/$1" \
        "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: $1}, spec: $2}"
}
delete_policies() { "${CURL[@]}" -f -o /dev/null -X DELETE "$API$POLICIES/namespaces/$NS/networkpolicies"; }

# No connection came about. An answer that is only late does not count.
is_dropped() { # client, address and port
    [ "$(on "$1" curl -gs --noproxy '*' -o /dev/null -w '%{exitcode} %{size_request}' --connect-timeout 0.3 "http://$2")" = "28 0" ]
}
