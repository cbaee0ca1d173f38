# shellcheck shell=bash disable=SC2154
# Sourced after ../ingress-protection/setup.sh: the same pods (backends.js) behind each kind of backend.
#   service, external            a Service with endpoints, and an ExternalName Service
#   https, external-https        the same with TLS
#   verified                     TLS through the controller's relay
# For each KIND there are the Services KIND (three pods), KIND-canary, KIND-assistant, KIND-silent and KIND-empty.
declare -A KIND_ANNOTATIONS=([https]='@backend-protocol=HTTPS' [external-https]='@backend-protocol=HTTPS'
    [verified]='@backend-protocol=HTTPS & @proxy-ssl-verify=on & @proxy-ssl-secret=ca & @proxy-ssl-name=backend.test')

# Prints the members of a YAML map for "NAME=VALUE & NAME=VALUE ...", or for lines of these. Of two equal names, the later one counts.
yaml_members() {
    local item name
    local -A values=()
    while read -r item; do
        [ -z "$item" ] || values[${item%%=*}]=${item#*=}
    done <<<"${1// & /$'\n'}"
    for name in "${!values[@]}"; do printf "%s: '%s', " "$name" "${values[$name]}"; done
}

# backend_ingress NAME KIND SETTINGS [SUFFIX [PATH]]: an Ingress for the Service KIND, or KIND-SUFFIX.
# It has a certificate if $has_tls is set.
backend_ingress() {
    local text
    text=$(ingress "$1" "$(yaml_members "${KIND_ANNOTATIONS[$2]:-} & $3")" "$2${4:+-$4}" "${5:-/}")
    [ -z "${has_tls:-}" ] || text=${text/spec: \{/spec: \{tls: [\{hosts: [$1.test], secretName: site\}], }
    [ "$2" != external-https ] || text=${text/number: 80/number: 443}
    echo "$text"
}

backend_services() { # suffix, then the addresses
    local kind port endpoints=
    echo "pods$1.example ${*:2}" >>"$work/names"
    (($# == 1)) || endpoints=$(printf '{addresses: [%s]},' "${@:2}")
    for kind in service https verified; do
        [[ $kind == service || $1 == -assistant ]] && port=80 || port=443
        service "$kind$1" $port | sed "s/{addresses: \[10.1.2.3\]}/$endpoints/"
    done
    for kind in external external-https; do
        echo "--- {apiVersion: v1, kind: Service, metadata: {name: $kind$1},
            spec: {type: ExternalName, externalName: pods$1.example, ports: [{port: 80}]}}"
    done
}

start_backends() {
    local number
    cp -a "$root/etc" "$WORK/etc" && echo 'nameserver 127.0.0.1' >"$WORK/etc/resolv.conf" && mount --bind "$WORK/etc" "$root/etc" || return
    for number in 11 12 13 14 20; do ip address add "10.1.2.$number/32" dev lo; done
    # Packets for 10.1.3.2 are lost.
    ip link add silent type veth peer name silent-peer && ip address add 10.1.3.1/24 dev silent && ip link set silent up &&
        ip link set silent-peer up && ip neighbour add 10.1.3.2 lladdr 02:00:00:00:00:01 dev silent || return
    start_controller || return
    {
        backend_services '' 10.1.2.11 10.1.2.12 10.1.2.13
        backend_services -canary 10.1.2.14
        backend_services -assistant 10.1.2.20
        backend_services -silent 10.1.3.2
        backend_services -empty
    } | apply
    node tests/integration/network/ingress/backends.js "$work" &
    eventually 20 request -f http://10.1.2.20/
}
