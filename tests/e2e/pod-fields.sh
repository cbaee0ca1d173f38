#!/usr/bin/env bash
# Pod fields that are rarely used have their effect; those that cannot have it are dropped or draw a warning.
# suite: tier=full seconds=13 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-fields
field() { kn get pod "$1" -o jsonpath="$2"; }
waiting_message() { field "$1" '{.status.containerStatuses[0].state.waiting.message}'; }

file_pod() { # name, command that writes the file, members of the reference
    cat <<YAML
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  restartPolicy: Never
  volumes: [{name: v, emptyDir: {}}]
  initContainers: [{name: i, image: $BUSYBOX, volumeMounts: [{name: v, mountPath: /v}], command: [sh, -c, "$2"]}]
  containers:
  - name: c
    image: $BUSYBOX
    command: [sh, -c, 'echo "[\$A]" | tr "\n" /']
    env: [{name: A, valueFrom: {fileKeyRef: {volumeName: v, path: e, $3}}}]
YAML
}

kn create service clusterip linked --tcp=80 >/dev/null
{
    file_pod from-file "echo \\\"# note\\nB='b'\\nA='x y\\nz' # end\\\" >/v/e" 'key: A'
    file_pod optional "echo \\\"B='b'\\\" >/v/e" 'key: A, optional: true'
    file_pod missing "echo \\\"B='b'\\\" >/v/e" 'key: A'
    file_pod link 'ln -s /etc/passwd /v/e' 'key: root'
    file_pod pipe 'mkfifo /v/e' 'key: A'
    cat <<YAML
---
apiVersion: v1
kind: Pod
metadata: {name: restart-all}
spec:
  restartPolicy: Never
  volumes: [{name: v, emptyDir: {}}]
  initContainers: [{name: i, image: $BUSYBOX, volumeMounts: &v [{name: v, mountPath: /v}], command: [sh, -c, 'echo init >>/v/runs']}]
  containers:
  - name: neighbour
    image: $BUSYBOX
    volumeMounts: *v
    command: [sh, -c, '[ -e /v/second ] || { touch /v/first; exec sleep 9999; }']
  - name: c
    image: $BUSYBOX
    volumeMounts: *v
    command: [sh, -c, '[ ! -e /v/second ] || exec wc -l /v/runs; until [ -e /v/first ]; do sleep 0.1; done; touch /v/second; exit 42']
    restartPolicy: Never
    restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [42]}}]
---
apiVersion: v1
kind: Pod
metadata: {name: pod-limits}
spec:
  restartPolicy: Never
  resources: {limits: {memory: 50Mi, cpu: 200m}}
  containers:
  - name: c
    image: $BUSYBOX
    command: [sh, -c, 'echo \$M \$C']
    env:
    - {name: M, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
    - {name: C, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
---
apiVersion: v1
kind: Pod
metadata: {name: users}
spec: {hostUsers: false, restartPolicy: Never, containers: [{name: c, image: $BUSYBOX, command: [cat, /proc/self/uid_map]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: input}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 0
  containers:
  - {name: once, image: $BUSYBOX, stdin: true, stdinOnce: true, command: [cat]}
  - {name: again, image: $BUSYBOX, stdin: true, command: [cat]}
YAML
    for links in true false; do
        echo "---
            {apiVersion: v1, kind: Pod, metadata: {name: links-$links}, spec: {enableServiceLinks: $links, restartPolicy: Never,
            containers: [{name: c, image: $BUSYBOX, command: [sh, -c, 'echo \$(env | grep -o ^.*_SERVICE_HOST | sort)']}]}}"
    done
} | kn create -f - >/dev/null

comes_to "fileKeyRef takes a value of several lines from a file" '^\[x y/z\]/$' kn logs from-file -c c
comes_to "an optional key may be absent" '^\[\]/$' kn logs optional -c c
comes_to "another must not" 'key "A" not found in file "e"' waiting_message missing
comes_to "a link does not lead to the node's files" 'open e: No such file' waiting_message link
comes_to "a pipe does not hold the kubelet up" 'not a regular file' waiting_message pipe
comes_to "a pod's limits are its containers' in the downward API" '^50 200$' kn logs pod-limits
comes_to "RestartAllContainers runs the pod again" '^Succeeded$' field restart-all '{.status.phase}'
check_equal "each container twice" '1 1 1' "$(field restart-all '{.status.initContainerStatuses[*].restartCount} {.status.containerStatuses[*].restartCount}')"
check_output "with its volume as it was" '^2 /v/runs$' kn logs restart-all -c c

comes_to "a pod has its namespace's Services in its environment" '^KUBERNETES_SERVICE_HOST LINKED_SERVICE_HOST$' kn logs links-true
comes_to "without enableServiceLinks, only the API's" '^KUBERNETES_SERVICE_HOST$' kn logs links-false

send() { kn attach -qi input -c "$1" <<<"$2" >/dev/null; }
kn wait pod/input --for=condition=Ready --timeout=30s >/dev/null
send again first
send once only
comes_to "stdinOnce closes the input when the first client leaves" '^Completed$' field input '{.status.containerStatuses[?(@.name=="once")].state.terminated.reason}'
send again second
comes_to "without it, the next client can write" '^second$' kn logs input -c again

# tests/conformance/user-namespaces brings a runtime that supports them.
if [ "$(runtime_features "$(field users '{.spec.nodeName}')" | jq .userNamespaces)" = true ]; then
    comes_to "hostUsers: false gives a pod its own IDs" '^ +0 +[1-9][0-9]+ +65536$' kn logs users
else
    comes_to "hostUsers: false is refused where the runtime cannot do it" 'FailedCreatePodSandBox.*runtime does not support user namespaces' kn events --for pod/users
fi

dry_run() { # members of the pod's spec, members of its container
    kn create --dry-run=server -o json -f - 2>&1 <<<"---
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {selector: {matchLabels: {a: a}},
        template: {metadata: {labels: {a: a}}, spec: {$1 containers: [{$2 name: c, image: c}]}}}}"
}
check_lacks "stopSignal is dropped, as in Kubernetes" stopSignal dry_run 'os: {name: linux},' 'lifecycle: {stopSignal: SIGUSR1},'
check_output "a volume that the kubelet cannot mount draws a warning" 'Warning: spec.template.spec.volumes\[\*\].cephfs: .* use a CSI driver' \
    dry_run 'volumes: [{name: v, cephfs: {monitors: [m]}}],' ''
check_output "so does an SELinux label" 'Warning: spec.template.spec.containers\[\*\].securityContext.seLinuxOptions: ' \
    dry_run '' 'securityContext: {seLinuxOptions: {level: s0}},'
check_lacks "but not an empty one" Warning dry_run '' 'securityContext: {seLinuxOptions: {}},'
finish
