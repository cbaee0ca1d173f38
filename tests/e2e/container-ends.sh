#!/usr/bin/env bash
# Containers that end at any moment beside probes, hooks and `kubectl exec`: their neighbours live on, their last words are kept. And what
# containers without root may do in their network.
# suite: tier=full seconds=56 needs=cluster covers=kubelet,runtime/containerd-shim
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-ends
field() { kn get pod "$1" -o jsonpath="$2"; }

# --- ends beside execs: each pod has a container that ends again and again, a tenth of a second later in every next pod, and one that lives.
PODS=10
manifests() {
    local i
    for i in $(seq 0 $((PODS - 1))); do
        cat <<YAML
---
apiVersion: v1
kind: Pod
metadata: {name: end-$i, labels: {app: ends}}
spec:
  terminationGracePeriodSeconds: 1
  restartPolicy: OnFailure
  containers:
  - name: short
    image: $BUSYBOX
    command: [sh, -c, 'sleep 0.$i; exit \$((\$(date +%s) >= $END ? 0 : 1))']
    lifecycle: {postStart: {exec: {command: [sh, -c, 'sleep 0.1']}}}
    livenessProbe: {exec: {command: ["true"]}, periodSeconds: 1}
    readinessProbe: {exec: {command: [sleep, "0.2"]}, periodSeconds: 1}
  - name: steady
    image: $BUSYBOX
    command: [sleep, "100000"]
    readinessProbe: {exec: {command: ["true"]}, periodSeconds: 1}
YAML
    done
}
END=$(($(date +%s) + 12))
manifests | kn apply -f - >/dev/null
ask_meanwhile() { # whatever they answer
    while (($(date +%s) < END)); do
        kn exec "end-$1" -c short -- sleep 0.1 >/dev/null 2>&1
    done
}
for i in 1 4 7; do
    ask_meanwhile "$i" &
done
all_over() { [ "$(pods_path app=ends '{.items[*].status.containerStatuses[?(@.name=="short")].state.terminated.exitCode}' | tr ' ' '\n' | grep -c '^0$')" = $PODS ]; }
check "$PODS containers end at other moments each, beside probes, hooks and exec" eventually 60 all_over
wait
check_equal "those beside them were never disturbed" 0 \
    "$(pods_path app=ends '{.items[*].status.containerStatuses[?(@.name=="steady")].restartCount}' | tr ' ' '\n' | sort -n | tail -n 1)"
running() { pods_path app=ends '{range .items[*]}{.status.containerStatuses[?(@.name=="steady")].state}{"\n"}{end}' | grep -c running; }
comes_to "and run" "^$PODS\$" running
check_output "they can be asked" '^alive$' kn exec end-3 -c steady -- echo alive
check_empty "no sandbox was made anew" kn get events --field-selector reason=SandboxChanged -o name
kn delete pod -l app=ends --wait=false >/dev/null

# --- the last words
for i in 1 2 3 4 5 6; do
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: words-$i, labels: {app: words}}
spec:
  restartPolicy: Never
  containers:
  - {name: c, image: $BUSYBOX, command: [sh, -c, 'seq 1 30000; echo THE REASON; exit 1'], terminationMessagePolicy: FallbackToLogsOnError}
YAML
done
all_failed() { [ "$(kn get pods -l app=words -o jsonpath='{.items[*].status.phase}' | tr ' ' '\n' | grep -c Failed)" = 6 ]; }
check "six containers write much and fail at once" eventually 40 all_failed
for i in 1 2 3 4 5 6; do
    check_equal "log $i is whole" "30001 THE REASON" "$(kn logs "words-$i" | awk '{last = $0} END {print NR, last}')"
done
check_equal "the reason is in each status" 6 \
    "$(kn get pods -l app=words -o json | jq '[.items[].status.containerStatuses[0].state.terminated.message | select(endswith("THE REASON\n"))] | length')"

# --- a sandbox dies: what was to run once does not run again
HOST=worker-1
pod_of() { # name, restart policy, containers and more (flow YAML)
    kn apply -f - >/dev/null <<<"{apiVersion: v1, kind: Pod, metadata: {name: $1},
      spec: {nodeName: $HOST, terminationGracePeriodSeconds: 1, restartPolicy: $2, $3}}"
}
kill_processes() { # pod, regular expression of their command lines
    on $HOST sh -c "kill -9 \$(for p in \$(pgrep -f '$2'); do grep -qs '$(field "$1" '{.metadata.uid}' | sed 's/-/./g')' /proc/\$p/cgroup && echo \$p; done)"
}
runs() { kn get pod "$1" -o json | jq -r '[.status.phase, (.status.containerStatuses[]? | "\(.name)=\(.restartCount),\(.state | keys[0])")] | join(" ")'; }
address_is_free() { on $HOST test ! -e "/var/lib/cni/networks/skiff/$1"; }
long="{name: long, image: $BUSYBOX, command: [sleep, '100000']}"
pod_of never Never "containers: [$long]"
pod_of half OnFailure "containers: [{name: done, image: $BUSYBOX, command: ['true']}, $long]"
pod_of unseen Never "containers: [$long]"
comes_to "a pod that is never restarted" '^Running long=0,running$' runs never
comes_to "another" '^Running long=0,running$' runs unseen
comes_to "and one of which a container is done" '^Running done=0,terminated long=0,running$' runs half
check "the first loses its sandbox" kill_processes never '^/pause'
comes_to "and fails" '^Failed long=0,terminated$' runs never
check "the third loses its sandbox" kill_processes half '^/pause'
comes_to "and only its unfinished container runs again" '^Running done=0,terminated long=1,running$' runs half
address=$(field unseen '{.status.podIP}')
check "a running pod holds its address" on $HOST test -e "/var/lib/cni/networks/skiff/$address"
on $HOST pkill -STOP -x kubelet
check "all its processes die while the kubelet does not look" kill_processes unseen '^(/pause|sleep)'
sleep 1 # for containerd to notice: the kubelet must not find the sandbox ready
on $HOST pkill -CONT -x kubelet
comes_to "it fails" '^Failed long=0,terminated$' runs unseen
check "and gives the address back" eventually 10 address_is_free "$address"

# --- stopped by the kubelet: an exit code 0 in answer to TERM is no success
polite="name: c, image: $BUSYBOX, command: [sh, -c, 'trap \"exit 0\" TERM; touch /tmp/alive; sleep 100000 & wait']"
pod_of hangs OnFailure "containers: [{$polite, livenessProbe: {exec: {command: [test, '!', -e, /tmp/hung]}, periodSeconds: 1, timeoutSeconds: 30, failureThreshold: 1}}]"
pod_of changed Never "containers: [{$polite}]"
check "a container that ends well on TERM" eventually 20 kn exec hangs -- test -e /tmp/alive
kn exec hangs -- touch /tmp/hung >/dev/null 2>&1
comes_to "runs again when its liveness probe has failed" '^Running c=1,running$' runs hangs
check "and another" eventually 20 kn exec changed -- test -e /tmp/alive
kn set image pod/changed c="$DEMO_IMAGE" >/dev/null
comes_to "when it gets a new image" '^Running c=1,running$' runs changed

# --- a task of which containerd's CRI knows nothing, as a kubelet leaves it that dies during a start
pod_of forgotten OnFailure "containers: [{name: done, image: $BUSYBOX, command: ['true']}, $long]"
comes_to "a container has ended" '^Running done=0,terminated long=0,running$' runs forgotten
id=$(field forgotten '{.status.containerStatuses[0].containerID}')
check "and has a task again" on $HOST ctr -n k8s.io tasks start --detach --null-io "${id#*://}"
check "its pod can be deleted" kn delete pod forgotten --timeout=30s
check_fails "and nothing of it stays" 'container .*not found' on $HOST ctr -n k8s.io containers info "${id#*://}"
# The same with one that runs on, though its start has failed.
pod_of ghost Never "volumes: [{name: late, emptyDir: {}}], containers: [{name: ghost, image: $BUSYBOX, command: [/late/sleep, '54321'],
    volumeMounts: [{name: late, mountPath: /late}]}, {name: long, image: $BUSYBOX, command: [sleep, '100000'], volumeMounts: [{name: late, mountPath: /late}]}]"
comes_to "a container could not start" '^Running ghost=0,terminated long=0,running$' runs ghost
id=$(field ghost '{.status.containerStatuses[0].containerID}')
kn exec ghost -c long -- ln -s /bin/busybox /late/sleep
ghosts() { on $HOST pgrep -fc '^/late/sleep 54321$' || [ $? = 1 ]; }
one_ghost() { [ "$(ghosts)" = 1 ]; }
haunt() { on $HOST ctr -n k8s.io tasks start --detach --null-io "${id#*://}" && eventually 5 one_ghost; }
check "and runs all the same" haunt
on $HOST pkill -9 -x kubelet
comes_to "the next kubelet ends it" '^0$' ghosts
check "it runs once more" eventually 10 haunt
check "its pod can be deleted" kn delete pod ghost --timeout=30s
check_equal "and takes it along" 0 "$(ghosts)"

# --- without root
kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: user}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 1000, runAsNonRoot: true}
  containers:
  - name: c
    image: $BUSYBOX
    command: [httpd, -f, -p, "80", -h, /etc]
    readinessProbe: {httpGet: {path: /passwd, port: 80}, periodSeconds: 1}
    securityContext: {capabilities: {drop: [ALL]}, allowPrivilegeEscalation: false}
YAML
check "a container without root listens on port 80" kn wait pod/user --for=condition=Ready --timeout=30s
check_output "and may ping, as any group" '^0[[:space:]]+2147483647$' kn exec user -- cat /proc/sys/net/ipv4/ping_group_range
finish
