# shellcheck shell=bash
# Sourced, from the project's root: one apiserver on its store, in a network namespace of its own, for the scripts beside this file.
#   rights_start lite|etcd          CP_APISERVER_PROGRAM chooses the apiserver
#   rights_run SCRIPT [ARGUMENT...]
. tests/lib.sh
. tests/tools/control-plane.sh

rights_issue() { # name, subject, extension
    cp "$CP_DIR/pki/server.key" "$CP_DIR/pki/$1.key"
    openssl x509 -req -in "$CP_DIR/pki/server.csr" -subj "$2" -CA "$CP_DIR/pki/ca.crt" -CAkey "$CP_DIR/pki/ca.key" -days 2 \
        -out "$CP_DIR/pki/$1.crt" -extfile <(echo "$3") 2>/dev/null
}

rights_start() {
    local user
    trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
    ip link set lo up && ip address add 192.0.2.10/32 dev lo || return # the apiserver does not proxy to loopback addresses
    export CP_SINGLE=1
    control_plane_prepare "$(mktemp -d)" 26440 "$1"
    rights_issue backend /CN=backend subjectAltName=IP:192.0.2.10
    for user in owner reader editor creator; do rights_issue "$user" "/CN=$user" extendedKeyUsage=clientAuth; done
    CP_APISERVER_FLAGS+=("--authorization-mode=Node,RBAC" --enable-admission-plugins=NodeRestriction --endpoint-reconciler-type=none
        --etcd-compaction-interval=0 --proxy-client-cert-file="$CP_DIR/pki/admin.crt" --proxy-client-key-file="$CP_DIR/pki/admin.key")
    control_plane_member 0
    control_plane_apiserver 0
    eventually 60 "${CURL[@]}" -fo /dev/null "$API/readyz" || ! tail "$CP_DIR"/*.log
}

rights_run() {
    local script=tests/integration/access/rights/$1
    /usr/bin/python3 -B "$script" "$API" "https://127.0.0.1:$CP_PORT" "$CP_DIR/pki" "${@:2}"
}
