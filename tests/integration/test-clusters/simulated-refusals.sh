#!/usr/bin/env bash
# Simulated nodes refuse what a kubelet refuses without looking into an image. e2e-simulated-pods compares them with a real one.
# suite: tier=full seconds=15 covers=tools/skiff,tools/hollow-nodes
# shellcheck disable=SC2016 # $(NAME) is for Kubernetes
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
plane_start --nodes 2

object() { printf '%s\n' --- "{apiVersion: ${4:-v1}, kind: $1, metadata: {name: $2}, $3}" >>"$work/objects.yaml"; }
create() { k create -f "$work/objects.yaml" >/dev/null && rm "$work/objects.yaml"; }
names=() states=() events=()
pod() { # name, what `kubectl get` comes to show, one of its Events, container, rest of the spec
    names+=("$1") states+=("$2") events+=("$3")
    object Pod "$1" "spec: {containers: [{name: app, image: '${image:-shop}', ${4:-}}], ${5:-}}"
}
ready() { pod "$1" '1/1 +Running' 'Started' "${@:2}"; }
misconfigured() { pod "$1" CreateContainerConfigError "Failed +Error: $2" "${@:3}"; }
unmounted() { pod "$1" ContainerCreating "FailedMount .*$2" "$mount" "volumes: [{name: v, $3}], ${4:-}"; }
rejected() { pod "$1" "$2" "$2 +$3" "${4:-}" "nodeName: ${node:-node-0}, ${5:-}"; }
all_events() { k get events --no-headers -o custom-columns=:involvedObject.name,:reason,:message; }
verify() {
    create || exit 1
    for i in "${!names[@]}"; do
        comes_to "${names[i]}: ${states[i]}" "^${names[i]} .*${states[i]}" k get pod "${names[i]}"
        comes_to "${names[i]}: has its Event" "^${names[i]} +${events[i]}" all_events
    done
    names=() states=() events=()
}
mount='volumeMounts: [{name: v, mountPath: /v}]'
subpath='volumeMounts: [{name: v, mountPath: /v, subPathExpr: "$(A)"}]'
root='securityContext: {runAsNonRoot: true, runAsUser: 0}'
port='ports: [{name: web, containerPort: 80}]'
host_port='ports: [{containerPort: 80, hostPort: 80}]'

object ConfigMap settings 'data: {up: ../etc, down: etc}'
object PersistentVolumeClaim unbound 'spec: {storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}'
object PersistentVolumeClaim block 'spec: {volumeMode: Block, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}'
object RuntimeClass gone 'handler: gone' node.k8s.io/v1

image=shop: pod empty-tag InvalidImageName 'InspectFailed .*invalid reference format'
pod init-image Init:InvalidImageName InspectFailed '' 'initContainers: [{name: first, image: "shop:"}]'
pod sidecar-image Init:InvalidImageName InspectFailed '' 'initContainers: [{name: side, image: /shop, restartPolicy: Always}]'
pod volume-image InvalidImageName 'InspectFailed .*"data:"' "$mount" 'volumes: [{name: v, image: {reference: "data:"}}]'

misconfigured root "container's runAsUser breaks non-root policy" "$root"
misconfigured root-pod "container's runAsUser breaks non-root policy" '' "$root"
ready user-of-container 'securityContext: {runAsUser: 1}' "$root"
ready user-of-image 'securityContext: {runAsNonRoot: true}'

pod readiness-port '0/1 +Running' "Unhealthy +Readiness probe errored: couldn't find port" "$port, readinessProbe: {httpGet: {port: http}}"
pod startup-port '0/1 +Running' "Unhealthy +Startup probe errored: couldn't find port" "$port, startupProbe: {tcpSocket: {port: http}}"
pod liveness-port '1/1 +Running' "Unhealthy +Liveness probe errored: couldn't find port" "$port, livenessProbe: {httpGet: {port: http}}"
ready named-port "$port, readinessProbe: {httpGet: {port: web}}, lifecycle: {postStart: {httpGet: {port: web}}}"
pod hook-port CrashLoopBackOff FailedPostStartHook 'lifecycle: {postStart: {httpGet: {port: http}}}'
pod hook-tcp Error FailedPostStartHook 'lifecycle: {postStart: {tcpSocket: {port: 80}}}' 'restartPolicy: Never'

from() { echo "env: [{name: A, valueFrom: {$1}}]"; }
misconfigured no-key "couldn't find key a in ConfigMap" "$(from 'configMapKeyRef: {name: settings, key: a}')"
misconfigured no-container 'container b not found' "$(from 'resourceFieldRef: {containerName: b, resource: limits.cpu}')"
misconfigured subpath-empty 'missing value for A' "$subpath" 'volumes: [{name: v}]'
misconfigured subpath-up 'unable to provision' "$subpath, $(from 'configMapKeyRef: {name: settings, key: up}')" \
    'volumes: [{name: v}]'
ready subpath-down "$subpath, $(from 'configMapKeyRef: {name: settings, key: down}')" 'volumes: [{name: v}]'
ready subpath-address "$subpath, $(from 'fieldRef: {fieldPath: status.podIP}')" 'volumes: [{name: v}]'
ready subpath-file "$subpath, $(from 'fileKeyRef: {volumeName: v, path: a, key: A}')" 'volumes: [{name: v}]'
ready subpath-service "${subpath/A/KUBERNETES_SERVICE_HOST}" 'volumes: [{name: v}]'
ready subpath-secret "$subpath, envFrom: [{secretRef: {name: generated}}]" 'volumes: [{name: v}]'

unmounted no-item 'non-existent config key: a' 'projected: {sources: [{configMap: {name: settings, items: [{key: a, path: a}]}}]}'
unmounted bad-path 'invalid path: \.' 'configMap: {name: settings, items: [{key: up, path: .}]}'
unmounted no-resources 'container b not found' \
    'downwardAPI: {items: [{path: a, resourceFieldRef: {containerName: b, resource: limits.cpu}}]}'
unmounted no-bundle 'ClusterTrustBundle.*not found' 'projected: {sources: [{clusterTrustBundle: {name: absent, path: a}}]}'
unmounted medium 'unknown storage medium "memory"' 'emptyDir: {medium: memory}'
unmounted huge-pages 'no resource request for huge pages' 'emptyDir: {medium: HugePages}'
unmounted no-claim 'failed to fetch PVC' 'persistentVolumeClaim: {claimName: absent}' 'nodeName: node-0'
unmounted unbound 'PVC is not bound' 'persistentVolumeClaim: {claimName: unbound}' 'nodeName: node-0'
unmounted block 'has volumeMode Block, but is specified in volumeMounts' 'persistentVolumeClaim: {claimName: block}'
ready host-path "$mount" 'volumes: [{name: v, hostPath: {path: /absent, type: Directory}}]'
pod no-devices ContainerCreating 'FailedPrepareDynamicResources .*fetch ResourceClaim absent' '' \
    'nodeName: node-0, resourceClaims: [{name: gpu, resourceClaimName: absent}]'
pod long-name ContainerCreating 'FailedCreatePodSandBox .*FQDN .* is too long' '' \
    "setHostnameAsFQDN: true, subdomain: $(printf 'a%.0s' {1..40})"

rejected sysctl SysctlForbidden 'forbidden sysctl' '' 'securityContext: {sysctls: [{name: net.core.somaxconn, value: "1"}]}'
rejected windows PodOSNotSupported 'Failed to admit pod' '' 'os: {name: windows}'
rejected selector NodeAffinity 'Predicate NodeAffinity failed' '' 'nodeSelector: {pool: other}'
rejected cpu OutOfcpu '.*requested: 33000, used: 0, capacity: 32000' 'resources: {requests: {cpu: 33}}'
rejected storage OutOfephemeral-storage 'Node didn' 'resources: {requests: {ephemeral-storage: 1Ti}}'
ready first "$host_port, resources: {requests: {memory: 100Gi}}" 'nodeName: node-1'
object Pod late 'spec: {containers: [{name: app, image: shop}], runtimeClassName: gone, schedulingGates: [{name: wait}]}'
verify

node=node-1 rejected same-port NodePorts 'Predicate NodePorts failed' "$host_port"
node=node-1 rejected memory OutOfmemory 'Node didn' 'resources: {requests: {memory: 100Gi}}'
verify
k delete pod first >/dev/null
ready second "$host_port, resources: {requests: {memory: 100Gi}}" 'nodeName: node-1'
verify

k delete runtimeclass gone >/dev/null
k patch pod late --type=merge -p '{"spec": {"schedulingGates": null}}' >/dev/null
comes_to "a pod waits for its RuntimeClass" '^late +FailedCreatePodSandBox .*"gone" not found' all_events
waits_for() { k get pod "$1" -o 'jsonpath={.status.ephemeralContainerStatuses[*].state.waiting.message}'; }
k get pod named-port -o json | jq '.spec.ephemeralContainers = [{name: "debugger", image: "shop:"}]' | # kubectl debug would refuse it
    k replace --raw /api/v1/namespaces/default/pods/named-port/ephemeralcontainers -f - >/dev/null
comes_to "an ephemeral container's image name is checked" 'invalid reference format' waits_for named-port
k debug root --quiet --profile=general --image=shop --target=app >/dev/null 2>&1
comes_to "an ephemeral container waits for its target" 'unable to find target container app' waits_for root
check_lacks "pods whose probes have no port are still not ready" '1/1' k get pod readiness-port startup-port
finish
