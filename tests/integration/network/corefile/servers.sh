# shellcheck shell=bash disable=SC2034
# Sourced inside tests/tools/apart, after tests/lib.sh: an API with a few Services, and DNS servers on loopback addresses of their own.
. tests/tools/kubectl.sh
. tests/tools/control-plane.sh
WORK=$PWD/build/cluster/corefile
UPSTREAM=127.0.0.2 # answers every query for an IPv4 address with 192.0.2.2
STUB=127.0.0.3     # and this one with 192.0.2.3

default_corefile() { sed -n '/^  Corefile: |$/,/^---$/s/^    //p' deploy/addons/dns.yaml; }

# start_dns ADDRESS FLAG...: its output is in $WORK/ADDRESS.log.
start_dns() {
    build/bin/dns --kubeconfig="$KUBECONFIG" --bind-address="$1" --metrics-bind-address="$1" --lameduck=0s "${@:2}" >>"$WORK/$1.log" 2>&1 &
    CP_PIDS+=($!)
}
is_ready() { curl -sf "http://$1:8181/ready"; }

# Its namespace has no ConfigMap, so it reads the file.
start_other_server() {
    printf '. {\n template IN A {\n answer "{{ .Name }} 300 IN A 192.0.2.%s"\n }\n template IN ANY {\n rcode NXDOMAIN\n authority ". 300 SOA a. b. 1 2 3 4 300"\n }\n}\n' \
        "${1##*.}" >"$WORK/$1.conf"
    start_dns "$1" --conf="$WORK/$1.conf" --dns-service=other/dns
}

start_servers() {
    CP_SINGLE=1
    control_plane_prepare "$WORK" 32100
    control_plane_member 0
    control_plane_apiserver 0
    mkdir "$WORK/coredns"
    eventually 20 "${CURL[@]}" -f "$API/readyz" && eventually 20 k get namespace default || return
    start_other_server $UPSTREAM
    start_other_server $STUB
    echo "nameserver $UPSTREAM" >"$WORK/resolv.conf"
    mount --bind "$WORK/resolv.conf" /etc/resolv.conf
    k create -f - >/dev/null <<YAML && eventually 10 is_ready $UPSTREAM && eventually 10 is_ready $STUB
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {clusterIP: 10.96.0.7, ports: [{name: http, port: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: out}, spec: {type: ExternalName, externalName: www.example.com}}
YAML
}
