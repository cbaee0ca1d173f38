#!/usr/bin/env bash
# The endpoints that kube-prometheus scrapes, with its permissions, and the values of the metrics
# that the stock alerts read after the events that they describe.
# suite: tier=full seconds=11 needs=cluster covers=apiserver,scheduler,controller-manager,kubelet,kube-proxy
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-monitoring
trap 'k delete ns,clusterrole,clusterrolebinding "$NS" --wait=false >/dev/null 2>&1
k delete apiservice v1.absent.example.com >/dev/null 2>&1' EXIT

kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: $NS}
rules:
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
- {nonResourceURLs: [/metrics, /metrics/slis], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: $NS}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: $NS}
subjects: [{kind: ServiceAccount, name: prometheus, namespace: $NS}]
---
apiVersion: v1
kind: Service
metadata: {name: probed}
spec: {selector: {app: probed}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Pod
metadata: {name: probed, labels: {app: probed}}
spec:
  nodeName: worker-1
  terminationGracePeriodSeconds: 1
  containers:
  - name: app
    image: $BUSYBOX
    command: [sleep, "1000"]
    readinessProbe: {exec: {command: ["true"]}, periodSeconds: 1}
    livenessProbe: {tcpSocket: {port: 1}, periodSeconds: 1, failureThreshold: 1000}
---
apiVersion: v1
kind: Pod
metadata: {name: unmounted}
spec:
  nodeName: worker-1
  containers:
  - {name: app, image: $BUSYBOX, volumeMounts: [{name: absent, mountPath: /absent}]}
  volumes: [{name: absent, hostPath: {path: /nowhere, type: Directory}}]
YAML
token=$(kn create token prometheus)
scrape() { # HOST URL
    on "$1" curl -skf --max-time 10 -H "Authorization: Bearer $token" "$2"
}
kubelet() { scrape worker-1 "https://worker-1:10250$1"; }
apiserver() { scrape cp-1 https://127.0.0.1:6443/metrics; }
proxy() { scrape worker-1 http://127.0.0.1:10249/metrics; }
total() { # PATTERN COMMAND...: the sum of the samples that match
    "${@:2}" | grep -E "^$1" | awk '{sum += $2} END {print sum + 0}'
}
positive() { total "$@" | awk '{exit !($1 > 0)}'; }
is() { [ "$(total "${@:2}")" = "$1" ]; } # NUMBER PATTERN COMMAND...

check "the probed pod is ready" kn wait pod/probed --for=condition=Ready --timeout=30s
for target in "cp-1 127.0.0.1:6443" "cp-1 127.0.0.1:10257" "cp-1 127.0.0.1:10259" "worker-1 worker-1:10250"; do
    read -r host address <<<"$target"
    check "$address reports its health" eventually 10 is 1 'kubernetes_healthcheck\{name="ping",type="(healthz|livez)"' \
        scrape "$host" "https://$address/metrics/slis"
    check "$address reports its version" is 1 'kubernetes_build_info\{.*git_version="v1\.[0-9]+\.' \
        scrape "$host" "https://$address/metrics"
done
check_equal "the health page needs permission" 403 \
    "$(on cp-1 curl -sk -o /dev/null -w '%{http_code}' https://127.0.0.1:10259/metrics/slis)"

check_output "kube-proxy has a status page" '^kube-proxy statusz$' scrape worker-1 http://127.0.0.1:10249/statusz
probes='prober_probe_total\{container="app",namespace="'$NS'",pod="probed",probe_type='
check "successful probes are counted" eventually 10 positive "$probes"'"Readiness".*"successful"' kubelet /metrics/probes
check "failed probes are counted" eventually 10 positive "$probes"'"Liveness".*"failed"' kubelet /metrics/probes
check "and not as successful" is 0 "$probes"'"Liveness".*"successful"' kubelet /metrics/probes
for series in 'kubelet_pleg_relist_duration_seconds_count' 'kubelet_pleg_relist_interval_seconds_sum' \
    'kubelet_cgroup_manager_duration_seconds_count\{operation_type="create"' \
    'storage_operation_duration_seconds_count.*kubernetes.io/projected",status="success"' \
    'storage_operation_errors_total.*kubernetes.io/host-path' process_max_fds; do
    check "the kubelet has $series" eventually 25 positive "$series" kubelet /metrics
done
absent_volumes() { kubelet /metrics | awk '/^volume_manager_total_volumes.*host-path/ {n += ($1 ~ /desired/ ? $2 : -$2)} END {print n + 0}'; }
comes_to "one volume is desired but absent" '^1$' absent_volumes
check "kube-proxy measures how long the endpoint took" \
    eventually 10 positive kubeproxy_network_programming_duration_seconds_count proxy

check "the apiserver times requests for the SLO" positive 'apiserver_request_sli_duration_seconds_count\{verb="GET"' apiserver
for verb in GET POST; do
    check_output "the SLO's burn rate has a series of errors for $verb" "^apiserver_request_total\{verb=\"$verb\".*code=\"500\"\} " apiserver
done
check "it sees clients' certificates" positive apiserver_client_certificate_expiration_seconds_count apiserver
# Another suite on this cluster may have used a certificate that is valid for an hour.
lives=apiserver_client_certificate_expiration_seconds
check "most of which last longer than a day" \
    [ $(($(total "$lives"'_bucket\{le="86400"' apiserver) * 2)) -lt "$(total "${lives}_count" apiserver)" ]

k apply -f - >/dev/null <<YAML
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.absent.example.com}
spec: {group: absent.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1,
  service: {namespace: $NS, name: absent}, insecureSkipTLSVerify: true}
YAML
absent='aggregator_unavailable_apiservice\{name="v1.absent'
check "an APIService without a Service is unavailable" eventually 10 is 1 "$absent" apiserver
check "a built-in one is not" is 0 'aggregator_unavailable_apiservice\{name="v1.apps"' apiserver
k delete apiservice v1.absent.example.com >/dev/null
check "its series ends with it" eventually 10 is 0 "$absent" apiserver
kn delete pod probed >/dev/null
check "so do those of a pod's probes" eventually 10 is 0 "$probes" kubelet /metrics/probes
finish
