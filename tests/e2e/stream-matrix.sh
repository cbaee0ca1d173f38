#!/usr/bin/env bash
# A stream arrives whole or ends with an error: every path and protocol, with fast, slow and paused readers, and with each hop killed.
# SEED=N repeats a run, PAUSE=SECONDS (75) is the longest pause, and ONLY=REGEX chooses checks by their name.
# suite: tier=full seconds=330 needs=cluster covers=common/http,apiserver/subresources,kubelet/server,tools/sandbox-relay,deploy/sandbox
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-stream-matrix
HOST=worker-1 WORK=$(mktemp -d) DATA=/tmp/$NS
cleanup() {
    on $HOST ip link set eth0 arp on
    on $HOST rm -rf "$DATA"
    k delete apiservice v1.streams.example.com --ignore-not-found >/dev/null
    k delete ns "$NS" --wait=false >/dev/null 2>&1
    rm -rf "$WORK"
}
trap cleanup EXIT

prepare_files() {
    python3 -c 'import base64, random, sys
sys.stdout.buffer.write(base64.encodebytes(random.Random(1).randbytes(30_000_000)))' >"$WORK/data" &&
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$WORK/key" -out "$WORK/crt" -subj /CN=backend &&
        truncate -s 1T "$WORK/endless" && cp tests/e2e/stream-matrix/backend.js "$WORK" && chmod -R a+rX "$WORK" &&
        on $HOST mkdir -p "$DATA" && tar -cSC "$WORK" . | on $HOST tar -xC "$DATA"
}
ingress() { # name, annotations, port
    echo "---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: $1, annotations: {${2//@/nginx.ingress.kubernetes.io/}}},
  spec: {ingressClassName: nginx, rules: [{host: $1.streams.test, http: {paths: [{path: /, pathType: Prefix,
    backend: {service: {name: backend, port: {number: $3}}}}]}}]}}"
}
prerequisite "the data is on the node" prepare_files
prerequisite "the Service, the Ingresses and the APIService are created" kn apply -f - <<YAML
{apiVersion: v1, kind: Service, metadata: {name: backend}, spec: {type: NodePort, selector: {app: backend},
  ports: [{name: http, port: 8080}, {name: https, port: 8443}, {name: tcp, port: 7000}]}}
---
{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.streams.example.com},
  spec: {group: streams.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true,
    service: {namespace: $NS, name: backend, port: 8443}}}
$(ingress plain '@proxy-body-size: "0", @proxy-request-buffering: "off"' 8080)
$(ingress passthrough '@ssl-passthrough: "true"' 8443)
YAML
export NS HOST WORK DATA KUBECTL DEMO_IMAGE BUSYBOX
add_checks_of /usr/bin/python3 tests/e2e/stream-matrix/run.py
finish
