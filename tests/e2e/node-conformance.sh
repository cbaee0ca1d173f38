#!/usr/bin/env bash
# What Kubernetes' conformance descriptions for sig-node promise of a pod, and the other suites don't look at: defaults of images,
# names and /etc/hosts, DNS, namespaces, the downward API, termination messages, gRPC probes, readiness gates, hooks, sidecars' order,
# deadlines, restarts, what a node refuses. All pods start side by side.
# suite: tier=full seconds=55 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-conformance
WORK=$(mktemp -d)
HOST=worker-1
cleanup() {
    rm -rf "$WORK"
    k delete runtimeclass e2e-overhead --ignore-not-found >/dev/null 2>&1
    k delete ns "$NS" --wait=false >/dev/null 2>&1
}
trap cleanup EXIT
field() { kn get pod "$1" -o jsonpath="$2"; }
field_is() { [ "$(field "$1" "$2")" = "$3" ]; }
becomes() { eventually 60 field_is "$@"; }
ready() { kn wait "pod/$1" --for=condition=Ready --timeout=60s; }
in_pod() { kn exec "$1" -- sh -c "$2"; }
condition() { field "$1" "{.status.conditions[?(@.type==\"$2\")]$3}"; }
event() { eventually_output 20 "$2" kn describe pod "$1"; }
pod() { # name, fields of the container "main" (YAML, indented by 4), fields of the pod (indented by 2), metadata (flow)
    cat >>"$WORK/pods.yaml" <<YAML
---
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {app: $1}${4:+, $4}}
spec:
  terminationGracePeriodSeconds: 5
${3:-  nodeName: $HOST}
  containers:
  - name: main
    image: $BUSYBOX
${2:-    command: [sleep, "1000"]}
YAML
}
all_pods() {
    kn apply -f "$WORK/pods.yaml"
    local status=$?
    : >"$WORK/pods.yaml"
    return $status
}
SLEEP='    command: [sleep, "1000"]'

# --- what they are ---
pod arguments '    command: [echo]
    args: [one, "two three"]' '  restartPolicy: Never'
pod expansion '    command: [echo, "$(FOO);;$(BAR) $$(FOO) $(NONE)"]
    env: [{name: FOO, value: foo}, {name: BAR, value: "$(FOO)-bar"}]' '  restartPolicy: Never'
pod names "$SLEEP" '  hostname: own
  subdomain: sub
  setHostnameAsFQDN: true
  hostAliases: [{ip: 123.45.67.89, hostnames: [foo, bar]}, {ip: 123.45.67.90, hostnames: [baz]}]'
pod own-hosts "$SLEEP"'
    volumeMounts: [{name: h, mountPath: /etc/hosts}]' "  nodeName: $HOST
  volumes: [{name: h, hostPath: {path: /etc/hostname, type: File}}]"
pod host-network "$SLEEP" '  hostNetwork: true
  hostAliases: [{ip: 123.45.67.91, hostnames: [alias]}]'
pod host-network-dns "$SLEEP" '  hostNetwork: true
  dnsPolicy: ClusterFirstWithHostNet'
pod host-pid "$SLEEP" '  hostPID: true
  hostIPC: true'
pod shared-pid "$SLEEP" '  shareProcessNamespace: true'
pod dns-none "$SLEEP" '  dnsPolicy: None
  dnsConfig: {nameservers: [1.1.1.1], searches: [resolv.conf.local], options: [{name: ndots, value: "2"}, {name: edns0}]}'
pod dns-more "$SLEEP" '  dnsConfig: {searches: [more.local], options: [{name: ndots, value: "3"}]}'
pod dns-default "$SLEEP" '  dnsPolicy: Default'
pod downward "$SLEEP"'
    resources: {requests: {cpu: 250m, memory: 32Mi}}
    env:
    - {name: UID_, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
    - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
    - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
    - {name: IPS, valueFrom: {fieldRef: {fieldPath: status.podIPs}}}
    - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
    - {name: ACCOUNT, valueFrom: {fieldRef: {fieldPath: spec.serviceAccountName}}}
    - {name: LABEL, valueFrom: {fieldRef: {fieldPath: "metadata.labels['"'app'"']"}}}
    - {name: ANNOTATION, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['"'note'"']"}}}
    - {name: CPU_LIMIT, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
    - {name: MEMORY_LIMIT, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
    - {name: CPU_REQUEST, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: 1m}}}
    - {name: MEMORY_REQUEST, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}}' '' 'annotations: {note: text}'
pod bad-key "$SLEEP"'
    env: [{name: X, valueFrom: {secretKeyRef: {name: sec, key: absent}}}]'
pod overhead "$SLEEP"'
    resources: {limits: {cpu: 20m, memory: 16Mi}}' '  runtimeClassName: e2e-overhead'

# --- how they end ---
ends() { pod "$1" "$2" '  restartPolicy: Never'; }
ends message-file '    command: [sh, -c, "printf DONE >/dev/termination-custom"]
    securityContext: {runAsUser: 1000}
    terminationMessagePath: /dev/termination-custom'
ends message-log '    command: [sh, -c, "printf FROM-LOG; exit 1"]
    terminationMessagePolicy: FallbackToLogsOnError'
ends message-none '    command: [sh, -c, "echo not this"]
    terminationMessagePolicy: FallbackToLogsOnError'
ends message-both '    command: [sh, -c, "echo not this; printf FROM-FILE >/dev/termination-log; exit 1"]
    terminationMessagePolicy: FallbackToLogsOnError'
ends message-long '    command: [sh, -c, "head -c 9000 /dev/zero | tr \"\\0\" x >/dev/termination-log; exit 1"]'
ends no-command '    command: [no-such-command]'
pod deadline "$SLEEP" '  activeDeadlineSeconds: 600'
pod init-fails "$SLEEP" "  restartPolicy: Never
  initContainers: [{name: one, image: $BUSYBOX, command: ['true']}, {name: two, image: $BUSYBOX, command: [sh, -c, 'exit 4']}]"
pod init-loops "$SLEEP" "  initContainers: [{name: one, image: $BUSYBOX, command: ['false']}, {name: two, image: $BUSYBOX, command: ['true']}]"
pod failing '    command: ["false"]'
pod sidecars '    command: [sh, -c, "date +main.up.%s.%N >>/e/log; trap \"ended=1\" TERM; until [ \"$ended\" ] && grep -q a.prestop /e/log && grep -q b.prestop /e/log; do sleep 0.1; done; echo main.down >>/e/log"]
    volumeMounts: [{name: e, mountPath: /e}]' "  nodeName: $HOST
  volumes: [{name: e, hostPath: {path: /var/lib/skiff/e2e-sidecars, type: DirectoryOrCreate}}]
  initContainers:
$(for n in a b; do cat <<YAML
  - name: $n
    image: $BUSYBOX
    restartPolicy: Always
    command: [sh, -c, 'echo $n.up >>/e/log; trap "sleep 0.3; echo $n.down >>/e/log; exit 0" TERM; while :; do sleep 0.1; done']
    startupProbe: {exec: {command: [grep, -q, $n.up, /e/log]}, periodSeconds: 1, timeoutSeconds: 20, failureThreshold: 60}
    lifecycle: {preStop: {exec: {command: [sh, -c, 'echo $n.prestop >>/e/log']}}}
    volumeMounts: [{name: e, mountPath: /e}]
YAML
done)
  - {name: last, image: $BUSYBOX, command: [sh, -c, 'echo init >>/e/log'], volumeMounts: [{name: e, mountPath: /e}]}"
pod stubborn '    command: [sh, -c, "trap : TERM; while :; do sleep 1; done"]' "  nodeName: $HOST
  volumes: [{name: e, hostPath: {path: /var/lib/skiff/e2e-sidecars, type: DirectoryOrCreate}}]
  initContainers:
  - name: side
    image: $BUSYBOX
    restartPolicy: Always
    command: [sh, -c, 'trap \"sleep 0.3; echo in time >>/e/stubborn; exit 0\" TERM; while :; do sleep 0.1; done']
    resources: {requests: {cpu: 100m}}
    volumeMounts: [{name: e, mountPath: /e}]"
pod job-sidecar '    command: ["true"]' "  restartPolicy: Never
  initContainers: [{name: side, image: $BUSYBOX, restartPolicy: Always, command: [sleep, '1000']}]"
pod stop-sleep '    command: [sh, -c, "trap \"exit 0\" TERM; while :; do sleep 0.1; done"]
    lifecycle: {preStop: {sleep: {seconds: 2}}}'
pod hooks '    command: [sh, -c, "mkdir /www; exec httpd -f -p 8080 -h /www"]
    lifecycle: {postStart: {exec: {command: [touch, /started]}}}'
pod hook-fails "$SLEEP"'
    lifecycle: {postStart: {exec: {command: ["false"]}}}'

# --- whether they are well ---
cat >"$WORK/health.py" <<'PY'
import os, sys, time
from concurrent import futures
import grpc
def check(request, context):
    service = request[2:].decode() if request else ""
    if service == "unknown":
        context.abort(grpc.StatusCode.NOT_FOUND, "unknown service")
    return b"\x08\x02" if service == "sick" else b"\x08\x01"
server = grpc.server(futures.ThreadPoolExecutor(max_workers=2))
server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler("grpc.health.v1.Health", {
    "Check": grpc.unary_unary_rpc_method_handler(check, request_deserializer=lambda b: b, response_serializer=lambda b: b)}),))
server.add_insecure_port("[::]:" + sys.argv[1])
server.start()
time.sleep(100000)
PY
# Python and gRPC are the host's.
grpc_pod() { # name, port, service of the liveness probe
    pod "$1" "    command: [chroot, /host, /usr/bin/python3, $WORK/health.py, '$2']
    volumeMounts: [{name: h, mountPath: /host, readOnly: true}]
    resources: {requests: {cpu: 50m}}
    startupProbe: {grpc: {port: $2}, periodSeconds: 1, failureThreshold: $((60 * PATIENCE)), timeoutSeconds: 5}
    readinessProbe: {grpc: {port: $2}, periodSeconds: 1, timeoutSeconds: 5}
    livenessProbe: {grpc: {port: $2, service: $3}, periodSeconds: 1, timeoutSeconds: 5}" '  volumes: [{name: h, hostPath: {path: /}}]'
}
grpc_pod grpc 5001 fine
grpc_pod grpc-sick 5002 sick
pod gate "$SLEEP" '  readinessGates: [{conditionType: example.com/gate}]'
pod never-ready "$SLEEP"'
    readinessProbe: {exec: {command: ["false"]}, periodSeconds: 1}'
pod late '    command: [sh, -c, "mkdir /www; exec httpd -f -p 8080 -h /www"]
    readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 5, periodSeconds: 1}'
pod live-http '    command: [sh, -c, "mkdir /www; echo ok >/www/healthz; (sleep 3; rm /www/healthz) & exec httpd -f -p 8080 -h /www"]
    ports: [{name: web, containerPort: 8080}]
    livenessProbe: {httpGet: {path: /healthz, port: web}, initialDelaySeconds: 2, periodSeconds: 1, failureThreshold: 1, timeoutSeconds: 5}'
pod slow-probe "$SLEEP"'
    readinessProbe: {exec: {command: [sleep, "20"]}, periodSeconds: 5, timeoutSeconds: 1}'
pod startup-fails '    command: [sh, -c, "trap exit TERM; while :; do sleep 0.1; done"]
    startupProbe: {exec: {command: ["false"]}, periodSeconds: 1, failureThreshold: 2}
    livenessProbe: {exec: {command: ["false"]}, periodSeconds: 1}'

# --- what a node refuses ---
pod windows "$SLEEP" "  nodeName: $HOST
  os: {name: windows}"
pod elsewhere "$SLEEP" "  nodeName: $HOST
  nodeSelector: {kubernetes.io/hostname: nowhere}"
pod hugepages "$SLEEP"'
    resources: {limits: {hugepages-2Mi: 4Mi, memory: 16Mi, cpu: 10m}}' "  nodeName: $HOST"

on $HOST rm -rf /var/lib/skiff/e2e-sidecars
kn create secret generic sec --from-literal=password=hunter2 >/dev/null
k apply -f - >/dev/null <<YAML
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: e2e-overhead}
handler: runc
overhead: {podFixed: {cpu: 30m, memory: 8Mi}}
YAML
check "many pods at once" all_pods

# --- what they are ---
check "names" ready names
check_output "hostname and subdomain, the whole of it as the host's name" "^own\.sub\.$NS\.svc\.cluster\.local\$" in_pod names hostname
hosts=$(in_pod names 'cat /etc/hosts')
check_output "/etc/hosts is the kubelet's" '^# Kubernetes-managed hosts file\.$' echo "$hosts"
check_output "with the pod's own names" "^$(field names '{.status.podIP}' | sed 's/\./\\./g')	own\.sub\.$NS\.svc\.cluster\.local	own\$" echo "$hosts"
check_output "and hostAliases" '^# Entries added by HostAliases\.$' echo "$hosts"
check_output "each on a line" '^123\.45\.67\.89	foo	bar$' echo "$hosts"
check "a container with an /etc/hosts of its own" ready own-hosts
check_output "keeps it" "^$HOST\$" in_pod own-hosts 'cat /etc/hosts'
check "hostNetwork" ready host-network
check_output "the host's name" '^worker-' in_pod host-network hostname
check_equal "the host's address" "$(field host-network '{.status.hostIP}')" "$(field host-network '{.status.podIP}')"
check_output "the host's /etc/hosts with the aliases" '^123\.45\.67\.91	alias$' in_pod host-network 'cat /etc/hosts'
check_output "and a first line of its own" '^# Kubernetes-managed hosts file \(host network\)\.$' in_pod host-network 'head -n 1 /etc/hosts'
check_output "ClusterFirst is the host's DNS there" "^$(on "$(field host-network '{.spec.nodeName}')" sed -n 's/^nameserver //p' /etc/resolv.conf | head -n 1)\$" in_pod host-network "sed -n 's/^nameserver //p' /etc/resolv.conf"
check "ClusterFirstWithHostNet" ready host-network-dns
check_output "is the cluster's" "^$DNS_IP\$" in_pod host-network-dns "sed -n 's/^nameserver //p' /etc/resolv.conf"
check "hostPID, hostIPC" ready host-pid
node=$(field host-pid '{.spec.nodeName}')
check_equal "are the host's namespaces" "$(on "$node" sh -c 'echo $(readlink /proc/1/ns/pid /proc/1/ns/ipc)')" "$(in_pod host-pid 'echo $(readlink /proc/self/ns/pid) $(readlink /proc/self/ns/ipc)')"
check "shareProcessNamespace" ready shared-pid
check_output "its first process is the sandbox's" '/pause' in_pod shared-pid 'tr "\0" " " </proc/1/cmdline'
check "dnsPolicy None" ready dns-none
check_equal "has what dnsConfig says" "search resolv.conf.local nameserver 1.1.1.1 options ndots:2 edns0" "$(in_pod dns-none 'echo $(cat /etc/resolv.conf)')"
check "dnsConfig beside ClusterFirst" ready dns-more
check_output "adds a domain and replaces an option" "search $NS.svc.cluster.local svc.cluster.local cluster.local .*more.local nameserver $DNS_IP options ndots:3" in_pod dns-more 'echo $(cat /etc/resolv.conf)'
check "dnsPolicy Default" ready dns-default
check_output "is the host's" "^$(on "$(field dns-default '{.spec.nodeName}')" sed -n 's/^nameserver //p' /etc/resolv.conf | head -n 1)\$" in_pod dns-default "sed -n 's/^nameserver //p' /etc/resolv.conf"
check "the downward API" ready downward
node=$(field downward '{.spec.nodeName}')
check_equal "fields" "$(field downward '{.metadata.uid} {.metadata.namespace} {.status.podIP}') $(field downward '{.status.podIPs[*].ip}' | tr ' ' ,) $(field downward '{.status.hostIP}') default downward text" \
    "$(in_pod downward 'echo $UID_ $NAMESPACE $IP $IPS $HOST_IP $ACCOUNT $LABEL $ANNOTATION')"
check_equal "resources; a limit that is missing is the node's" "$(k get node "$node" -o jsonpath='{.status.allocatable.cpu}') $(($(k get node "$node" -o jsonpath='{.status.allocatable.memory}' | tr -d Ki) * 1024)) 250 32" \
    "$(in_pod downward 'echo $CPU_LIMIT $MEMORY_LIMIT $CPU_REQUEST $MEMORY_REQUEST')"
check_output "a key that a Secret lacks" "couldn't find key absent in Secret $NS/sec" event bad-key "couldn't find key"
check "an overhead by RuntimeClass" ready overhead
check_equal "is in the spec" "30m 8Mi" "$(field overhead '{.spec.overhead.cpu} {.spec.overhead.memory}')"
check_output "arguments" '^one two three$' eventually_output 20 one kn logs arguments
check_output "\$(VAR) in a command" '^foo;;foo-bar \$\(FOO\) \$\(NONE\)$' eventually_output 20 foo kn logs expansion
check "observedGeneration" becomes names '{.status.observedGeneration}' "$(field names '{.metadata.generation}')"
check_output "kubectl describe" 'PodReadyToStartContainers +True' kn describe pod names
comes_to "with the node's events" 'Created +[0-9]+.* kubelet +Container created|Created container: main' kn describe pod names

# --- whether they are well ---
check "gRPC probes" ready grpc
check "a service that is not serving is a failure" eventually 60 sh -c "[ \"\$('$KUBECTL' -n $NS get pod grpc-sick -o jsonpath='{.status.containerStatuses[0].restartCount}')\" -ge 1 ]"
check_output "by an event" 'Liveness probe failed: service unhealthy \(responded with "NOT_SERVING"\)' event grpc-sick 'NOT_SERVING'
check_equal "the other is not restarted" 0 "$(field grpc '{.status.containerStatuses[0].restartCount}')"
check "a readiness gate" becomes gate '{.status.containerStatuses[0].ready}' true
check_equal "holds the pod back" "False ReadinessGatesNotReady True" "$(condition gate Ready .status) $(condition gate Ready .reason) $(condition gate ContainersReady .status)"
check_output "and says so" 'corresponding condition of pod readiness gate "example.com/gate" does not exist\.' condition gate Ready .message
gate() { kn patch pod gate --subresource status --type strategic -p "{\"status\":{\"conditions\":[{\"type\":\"example.com/gate\",\"status\":\"$1\"}]}}"; }
gate False >/dev/null
check_output "of its status, too" 'the status of pod readiness gate "example.com/gate" is not "True", but False' eventually_output 10 'but False' condition gate Ready .message
gate True >/dev/null
check "until its condition is true" ready gate
check_output "kubectl get -o wide" '1/1' kn get pod gate -o wide
check "a readiness probe with a delay" ready late
started=$(date -d "$(field late '{.status.containerStatuses[0].state.running.startedAt}')" +%s) since=$(date -d "$(condition late Ready .lastTransitionTime)" +%s)
check "is not asked before" test $((since - started)) -ge 4
check "a liveness probe over HTTP restarts" eventually 60 sh -c "[ \"\$('$KUBECTL' -n $NS get pod live-http -o jsonpath='{.status.containerStatuses[0].restartCount}')\" -ge 1 ]"
check_output "says what was answered" 'Liveness probe failed: HTTP probe failed with statuscode: 404' event live-http 'statuscode: 404'
check_output "a probe that takes too long" 'Readiness probe failed: command timed out|Readiness probe failed: command .* timed out' event slow-probe 'timed out'
check "a startup probe that fails restarts" eventually 60 sh -c "[ \"\$('$KUBECTL' -n $NS get pod startup-fails -o jsonpath='{.status.containerStatuses[0].restartCount}')\" -ge 1 ]"
check_output "by its own event" 'Startup probe failed' event startup-fails 'Startup probe failed'
check_lacks "and no other probe ran" 'Liveness probe' kn describe pod startup-fails
check_equal "never ready, never restarted" "false 0" "$(field never-ready '{.status.containerStatuses[0].ready} {.status.containerStatuses[0].restartCount}')"

# --- how they end ---
terminated() { field "$1" "{.status.containerStatuses[0].state.terminated.$2}"; }
check "a termination message" becomes message-file '{.status.phase}' Succeeded
check_equal "of a file that the user may write" "DONE" "$(terminated message-file message)"
check "a failure" becomes message-log '{.status.phase}' Failed
check_equal "has the end of the log" "FROM-LOG" "$(terminated message-log message)"
check "success" becomes message-none '{.status.phase}' Succeeded
check_empty "does not" terminated message-none message
check "a file" becomes message-both '{.status.phase}' Failed
check_equal "comes first" "FROM-FILE" "$(terminated message-both message)"
check "a long message" becomes message-long '{.status.phase}' Failed
check_equal "is cut" 4096 "$(terminated message-long message | wc -c)"
check_output "a command that is not there" 'StartError|ContainerCannotRun|RunContainerError' eventually_output 20 'Error|CannotRun' kn get pod no-command
check "is a failure" becomes no-command '{.status.phase}' Failed
check_equal "with its code" "StartError 128" "$(terminated no-command reason) $(terminated no-command exitCode)"
check_output "and an event" 'Warning +Failed .*no-such-command' event no-command 'Warning +Failed'
check "a failed init container fails the pod" becomes init-fails '{.status.phase}' Failed
check_equal "the next ones never ran" "PodInitializing" "$(field init-fails '{.status.containerStatuses[0].state.waiting.reason}')"
check_equal "conditions" "False ContainersNotInitialized" "$(condition init-fails Initialized .status) $(condition init-fails Initialized .reason)"
check_output "columns" 'Init:Error' kn get pod init-fails
check "else it is tried again" eventually 60 sh -c "[ \"\$('$KUBECTL' -n $NS get pod init-loops -o jsonpath='{.status.initContainerStatuses[0].restartCount}')\" -ge 2 ]"
comes_to "with back-off" 'Init:CrashLoopBackOff|Init:Error' kn get pod init-loops
check_equal "the pod is pending, the others wait" "Pending PodInitializing PodInitializing" "$(field init-loops '{.status.phase} {.status.initContainerStatuses[1].state.waiting.reason} {.status.containerStatuses[0].state.waiting.reason}')"
check_equal "a command that always fails" Error "$(eventually_output 20 '^Error$' field failing '{.status.containerStatuses[0].lastState.terminated.reason}{.status.containerStatuses[0].state.terminated.reason}')"
check "can be deleted" kn delete pod failing --timeout=20s
check "a deadline" kn patch pod deadline -p '{"spec":{"activeDeadlineSeconds":1}}'
check "ends the pod" becomes deadline '{.status.phase} {.status.reason}' "Failed DeadlineExceeded"
check_equal "and says so" "Pod was active on the node longer than the specified deadline" "$(field deadline '{.status.message}')"
check_output "by an event" 'Normal +DeadlineExceeded' event deadline DeadlineExceeded
check "a job's sidecar ends with it" becomes job-sidecar '{.status.phase}' Succeeded
check "sidecars" ready sidecars
check_output "came up in order, the init container after them, then the rest" '^a.up b.up init main.up' sh -c "deploy/host $HOST cat /var/lib/skiff/e2e-sidecars/log | sed 's/up\..*/up/' | tr '\n' ' '"
check "a sidecar beside one who does not listen" ready stubborn
kn delete pod stubborn --wait=false >/dev/null
kn delete pod sidecars --grace-period=$((10 * PATIENCE)) --wait=false >/dev/null
begin=$SECONDS
kn delete pod stop-sleep --timeout=30s >/dev/null
check "preStop sleep" test $((SECONDS - begin)) -ge 2
check "sidecars end" kn wait pod/sidecars --for=delete --timeout=20s
order=$(on $HOST sed -n 's/down.*/down/; /down/p' /var/lib/skiff/e2e-sidecars/log | tr '\n' ' ')
check_equal "after the others, the last one first" "main.down b.down a.down " "$order"
check_equal "whose hooks ran at once" 2 "$(on $HOST sed -n '/main.down/q; /prestop/p' /var/lib/skiff/e2e-sidecars/log | wc -l)"
check "a pod whose time is over ends" kn wait pod/stubborn --for=delete --timeout=30s
check_equal "and its sidecar was asked first" "in time" "$(on $HOST cat /var/lib/skiff/e2e-sidecars/stubborn)"
check "a postStart hook" ready hooks
check "has run" in_pod hooks 'test -e /started'
check "one that fails" eventually 60 sh -c "[ \"\$('$KUBECTL' -n $NS get pod hook-fails -o jsonpath='{.status.containerStatuses[0].restartCount}')\" -ge 1 ]"
check_output "is an event" 'FailedPostStartHook' event hook-fails FailedPostStartHook

# --- what a node refuses ---
check "an operating system that the node does not have" becomes windows '{.status.phase} {.status.reason}' "Failed PodOSNotSupported"
check_equal "and why" "Pod was rejected: Failed to admit pod as the OS field doesn't match node OS" "$(field windows '{.status.message}')"
check "a node selector that does not fit" becomes elsewhere '{.status.phase} {.status.reason}' "Failed NodeAffinity"
check_equal "and why" "Pod was rejected: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector" "$(field elsewhere '{.status.message}')"
check "huge pages that the node does not have" becomes hugepages '{.status.phase} {.status.reason}' "Failed OutOfhugepages-2Mi"
check_equal "and why" "Pod was rejected: Node didn't have enough resource: hugepages-2Mi, requested: 4194304, used: 0, capacity: 0" "$(field hugepages '{.status.message}')"
with_host_port() { # name, more of the port
    kn apply -f - >/dev/null <<<"---
{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {nodeName: worker-1, terminationGracePeriodSeconds: 0,
 containers: [{name: c, image: '$BUSYBOX', command: [sleep, '1000'], ports: [{containerPort: 80, hostPort: 21017, $2}]}]}}"
}
with_host_port port-first 'protocol: TCP'
check "a pod with a port of the host" becomes port-first '{.status.phase}' Running
with_host_port port-second 'hostIP: 127.0.0.1'
with_host_port port-udp 'protocol: UDP'
check "another one with the same port" becomes port-second '{.status.phase} {.status.reason}' "Failed NodePorts"
check "but not with another protocol" becomes port-udp '{.status.phase}' Running

finish
