#!/usr/bin/env bash
# The kubelet's features that depend on its version and gates: declared features, resizing init containers, the Pods API,
# safe sysctls and the longest restart back-off.
# suite: tier=full seconds=18 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-node-features
WORK=$(mktemp -d)
protoc --proto_path=. --python_out="$WORK" kubelet/server/pods_api.proto
"$KUBECTL" proxy --unix-socket="$WORK/api" >/dev/null &
proxy=$!
trap '{ kill $proxy; k delete ns "$NS" --wait=false; kubelet_flags worker-1; rm -rf "$WORK"; } >/dev/null 2>&1' EXIT

pod() { # NAME SPEC [FIELDS OF THE CONTAINER [SCRIPT]]
    kn create -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec: {nodeName: worker-1, terminationGracePeriodSeconds: 0, $2,
  containers: [{name: main, image: "$BUSYBOX", command: [sh, -c, "${4:-exec sleep 1000}"], ${3:-}}]}
YAML
}
field() { kn get pod "$1" -o jsonpath="$2"; }
ready() { kn wait "pod/$1" --for=condition=Ready --timeout=$((20 * PATIENCE))s; }
declared() { k get node worker-1 -o jsonpath='[{.status.declaredFeatures[*]}]'; }
pods_api() { on worker-1 env PYTHONPATH="$WORK" /usr/bin/python3 -B "$PWD/tests/e2e/node-features/pods_client.py" "$@"; }
configure() { echo "{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, $1}" >"$WORK/kubelet.yaml"; }
validate() { configure "$1" && build/bin/kubelet --kubeconfig="$KUBECONFIG" --validate-only --config="$WORK/kubelet.yaml" "${@:2}"; }
SYSCTLS='securityContext: {sysctls: [{name: net.ipv4.tcp_notsent_lowat, value: "4096"}, {name: net.ipv4.tcp_slow_start_after_idle, value: "0"}]}'

# --- settings
check_fails "a back-off above the default is refused" 'between 1s and 5m' validate 'crashLoopBackOff: {maxContainerRestartPeriod: 6m}'
check_fails "1.34 has no such setting" 'KubeletCrashLoopBackOffMax' validate 'crashLoopBackOff: {maxContainerRestartPeriod: 5s}' --emulated-version=1.34
check_fails "1.35 has no log queries" 'NodeLogQuery' validate 'enableSystemLogQuery: true' --emulated-version=1.35
check_fails "an unknown verification policy" 'must be one of' validate 'imagePullCredentialsVerificationPolicy: Sometimes'
check_fails "a throttling factor of 0" 'greater than 0' validate 'memoryThrottlingFactor: 0'
check_fails "one that is a string" 'of type float64' validate 'memoryThrottlingFactor: "0.9"'
check_output "1.36 does not throttle, and warns" 'memoryThrottlingFactor has no effect.*MemoryQoS' validate 'memoryThrottlingFactor: 0.8' --emulated-version=1.36
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    check "failCgroupV1 accepts cgroup v2" validate 'failCgroupV1: true'
else
    check_fails "failCgroupV1 refuses cgroup v1" 'host using cgroup v1' validate 'failCgroupV1: true'
    check_output "cgroup v1 protects no memory" 'memoryReservationPolicy has no effect.*cgroup v2' validate 'memoryReservationPolicy: TieredReservation'
fi

# --- a kubelet with settings, and one gate off
comes_to "the node declares its features" '^\[InPlacePodLevel\w+ InPlacePod\w+InitContainers RestartAll\w+\]$' declared
configure 'crashLoopBackOff: {maxContainerRestartPeriod: 1s}, featureGates: {RestartAllContainersOnContainerExits: false}'
check "the kubelet restarts" kubelet_flags worker-1 --config="$WORK/kubelet.yaml"
comes_to "and declares one feature less" 'InitContainers\]$' declared
pod needy 'restartPolicy: Never' 'restartPolicy: Never, restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [1]}}]'
comes_to "it rejects a pod that needs it" '^PodFeatureUnsupported .*not available: RestartAllContainersOnContainerExits$' field needy '{.status.reason} {.status.message}'
pod crashing 'restartPolicy: Always' '' 'exit 1'

# --- an init container is resized, while the Pods API is watched
check "the Pods API is ready" eventually 10 pods_api list
pods_api watch sized >"$WORK/events" 2>&1 &
comes_to "a watch lists the pods" INITIAL_SYNC_COMPLETE cat "$WORK/events"
pod sized "$SYSCTLS, restartPolicy: OnFailure, initContainers: [{name: init, image: '$BUSYBOX', resources: {limits: {memory: 32Mi}},
  command: [sh, -c, 'until [ -e /go ]; do sleep 0.2; done']}]" 'livenessProbe: {tcpSocket: {port: web}, initialDelaySeconds: 999}'
INIT='{range .status.initContainerStatuses[0]}{.resources.limits.memory} {.restartCount} {.started}{end}'
resize() { kn patch pod sized --subresource=resize -p "{\"spec\": {\"initContainers\": [{\"name\": \"init\", \"resources\": {\"limits\": {\"memory\": \"$1\"}}}]}}"; }
comes_to "an init container runs" '^32Mi 0 true$' field sized "$INIT"
check "it is resized" resize 48Mi
comes_to "without a restart" '^48Mi 0 true$' field sized "$INIT"
check_output "its cgroup has the limit" "^$((48 << 20))$" kn exec sized -c init -- sh -c 'cd /sys/fs/cgroup; cat memory.max || cat memory/memory.limit_in_bytes'
kn exec sized -c init -- touch /go
check "the pod runs" ready sized
check_output "with 1.37's safe sysctls" '^4096$' kn exec sized -c main -- cat /proc/sys/net/ipv4/tcp_notsent_lowat
check "a finished init container is resized" resize 40Mi
comes_to "and does not run again" '^40Mi 0 false$' field sized "$INIT"

decoded() { # SUBRESOURCE FILTER: the apiserver decodes what GetPod returns
    pods_api get "$(field sized '{.metadata.uid}')" | curl -sS --unix-socket "$WORK/api" -X PUT -H 'Content-Type: application/vnd.kubernetes.protobuf' \
        --data-binary @- "http://localhost/api/v1/namespaces/$NS/pods/sized$1?dryRun=All" | jq -S "$2"
}
is_as_in_api() { diff <(decoded "$@") <(kn get pod sized -o json | jq -Sen "input | $2" || echo failed); }
check "GetPod returns the pod's spec" eventually 5 is_as_in_api '' .spec
check "and its status" eventually 5 is_as_in_api /status '.status | .conditions |= sort_by(.type)'
check_output "ListPods has it" '^sized$' pods_api list
check_fails "an unknown UID" '^NOT_FOUND .*pod with UID none not found' pods_api get none
check_fails "watches are limited" '^RESOURCE_EXHAUSTED with 63 watches' pods_api crowd
check "and those that clients have left are free again" eventually 10 fails_with 'with 63 watches' pods_api crowd

crictl() { on worker-1 "$PWD/build/bin/crictl" "$@"; }
crictl stopp "$(crictl pods -q --name sized --namespace "$NS")" >/dev/null
check "in a new sandbox, the init container runs again" eventually 20 kn exec sized -c init -- true
comes_to "and the API still accepts the pod's status" '^True False$' field sized '{.status.conditions[?(@.type=="PodReadyToStartContainers")].status} {.status.conditions[?(@.type=="Ready")].status}'
kn delete pod sized >/dev/null
events() { uniq "$WORK/events" | xargs; }
comes_to "the watch has seen the pod's life" '^INITIAL_SYNC_COMPLETE ADDED MODIFIED DELETED$' events
comes_to "a crashing container restarts every second" '^([6-9]|[0-9]{2,})$' field crashing '{.status.containerStatuses[0].restartCount}'
kn delete pod crashing >/dev/null

# --- a kubelet of 1.34
check "the kubelet emulates 1.34" kubelet_flags worker-1 --emulated-version=1.34
comes_to "it declares nothing" '^\[\]$' declared
check_fails "has no Pods API" '^UNAVAILABLE' pods_api list
pod tuned "$SYSCTLS"
comes_to "and fewer safe sysctls" SysctlForbidden field tuned '{.status.reason}'
pod whole 'resources: {limits: {memory: 32Mi}}'
check "a pod with resources of its own runs" ready whole
check_empty "without them in its status" field whole '{.status.resources}{.status.allocatedResources}'
finish
