#!/usr/bin/env bash
# `make test-vm`: a cluster whose worker-2 is a virtual machine, beside hosts that are namespaces: its containers, under control groups of
# version 2, and the network. Not a part of `make test`: where KVM does not run, the machine is emulated and all this takes minutes; the deadlines are made for that. The cluster stands
# beside any other.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
if [ "${1:-}" != apart ]; then
    # What may have to be fetched: where the cluster stands there is no way out.
    { deploy/install deploy/dependencies/packages-vm.txt && make -s all && deploy/dependencies/tools && deploy/images/build && deploy/vm/image; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart
fi
. tests/tools/cluster.sh
. tests/tools/kubelet-flags.sh
export VM_HOSTS=worker-2 NO_BUILD=1 NO_DEMO=1
check "a cluster whose worker-2 is a virtual machine" deploy/up || finish || exit 1
check_output "it has a kernel of its own" 'cloud-amd64' k get node worker-2 -o 'jsonpath={.status.nodeInfo.kernelVersion}'

test_namespace vm

echo "-- containers under control groups of version 2"
check_equal "the virtual machine has these" cgroup2fs "$(on worker-2 stat -fc %T /sys/fs/cgroup)"
container() { # name, memory limit, command: on the virtual machine, never restarted
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: worker-2
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  containers: [{name: c, image: $BUSYBOX, command: [sh, -c, "$3"], resources: {limits: {memory: $2, cpu: 100m}}}]
YAML
}
container hungry 24Mi 'tail /dev/zero'
container failing 24Mi 'exit 7'
container steady 40Mi 'sleep 100000'
ended() { kn get pod "$1" -o 'jsonpath={.status.containerStatuses[0].state.terminated.reason} {.status.containerStatuses[0].state.terminated.exitCode}'; }
ended_as() { [ "$(ended "$1")" = "$2" ]; }
check "who needs more memory than its limit is killed, and the pod says why" eventually 120 ended_as hungry "OOMKilled 137"
check "an exit code is told" eventually 60 ended_as failing "Error 7"
check "one that keeps to its limit runs" kn wait pod steady --for=condition=Ready --timeout=120s
id=$(kn get pod steady -o 'jsonpath={.status.containerStatuses[0].containerID}')
uid=$(kn get pod steady -o 'jsonpath={.metadata.uid}')
check_output "its pod has a group that the kubelet made" '^41943040$' on worker-2 cat "/sys/fs/cgroup/skiff/worker-2/kubepods/pod$uid/memory.max"
check_output "the runtime has its statistics" 'pids\.current +1 *$' on worker-2 ctr -n k8s.io task metrics "${id#*//}"
check_output "and its memory" 'memory\.usage_limit +41943040 *$' on worker-2 ctr -n k8s.io task metrics "${id#*//}"
kn patch pod steady --subresource resize -p '{"spec":{"containers":[{"name":"c","resources":{"limits":{"memory":"48Mi"},"requests":{"memory":"48Mi"}}}]}}' >/dev/null
resized() { on worker-2 ctr -n k8s.io task metrics "${id#*//}" | grep -qE 'memory\.usage_limit +50331648 *$'; }
check "its limit changes while it runs" eventually 60 resized

echo "-- MemoryQoS"
KUBEPODS=/sys/fs/cgroup/skiff/worker-2/kubepods
bounds() { on worker-2 cat "$1"/memory.{min,low,high} | awk '{print $1 == "max" ? $1 : $1 / 1048576}' | xargs; } # in MiB
bounds_are() { bounds "$1" | awk -v want="$2" '{print; exit $0 != want}'; }
check_bounds() { check "$1" eventually 30 bounds_are "$2" "$3"; } # description, cgroup, "min low high"
burstable_group() { echo "$KUBEPODS/burstable/pod$(kn get pod "$1" -o 'jsonpath={.metadata.uid}')"; }
container_id() { kn get pod "$1" -o 'jsonpath={.status.containerStatuses[0].containerID}' | sed 's|.*//||'; }
memory() { echo "\"resources\":{\"requests\":{\"memory\":\"$1Mi\"},\"limits\":{\"memory\":\"$2Mi\"}}"; }
resize() { kn patch pod "$1" --subresource resize -p "{\"spec\":{\"containers\":[{\"name\":\"$2\",$(memory "$3" "$4")}]}}" >/dev/null; }
sleeper() { # name, members of its spec; it ends when /tmp/end appears
    kn run "$1" --image="$BUSYBOX" --restart=Never --override-type=strategic \
        --overrides="{\"spec\":{\"nodeName\":\"worker-2\",\"terminationGracePeriodSeconds\":1,$2}}" \
        --command -- sh -c 'until [ -e /tmp/end ]; do sleep 2; done' >/dev/null
}
check_bounds "by default, a container is neither protected nor throttled" "$KUBEPODS/pod$uid/${id#*//}" "0 0 max"
on worker-2 mkdir /run/memory-qos
on worker-2 tee /run/memory-qos/memory.conf >/dev/null <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
memoryThrottlingFactor: 0.5
memoryReservationPolicy: TieredReservation
YAML
check "the kubelet restarts with both settings" kubelet_flags worker-2 --config-dir=/run/memory-qos
sleeper elastic "\"containers\":[{\"name\":\"elastic\",$(memory 20 60)}]"
sleeper whole "$(memory 16 48)"
check "Burstable pods start" kn wait pod elastic whole --for=condition=Ready --timeout=120s
elastic=$(burstable_group elastic)/$(container_id elastic)
check_bounds "a container has memory.low and memory.high" "$elastic" "0 20 40"
check_bounds "its pod has memory.low" "${elastic%/*}" "0 20 max"
check_bounds "a pod with its own limit is throttled as a whole" "$(burstable_group whole)" "0 16 32"
check_bounds "a Guaranteed pod has memory.min" "$KUBEPODS/pod$uid" "48 0 max"
# Add-ons may run on this node too.
low=$(on worker-2 sh -c "cat $KUBEPODS/burstable/pod*/memory.low" | awk '{sum += $1} END {print sum / 1048576}')
check_bounds "the Burstable class has the sum of its pods" "$KUBEPODS/burstable" "0 $low max"
check_bounds "kubepods covers both classes" "$KUBEPODS" "$((low + 48)) $low max"
resize elastic elastic 30 90
resize steady c 44 44
kn patch pod whole --subresource resize -p "{\"spec\":{$(memory 12 40)}}" >/dev/null
check_bounds "a resize reaches the Burstable container" "$elastic" "0 30 60"
check_bounds "... the Guaranteed one" "$KUBEPODS/pod$uid/${id#*//}" "44 0 max"
check_bounds "... the whole pod" "$(burstable_group whole)" "0 12 26"
check_bounds "... and kubepods" "$KUBEPODS" "$((low + 6 + 44)) $((low + 6)) max"
kn exec whole -- touch /tmp/end
check_bounds "a pod that has finished no longer counts" "$KUBEPODS/burstable" "0 $((low - 6)) max"
check "the kubelet restarts with the gate off" kubelet_flags worker-2 --config-dir=/run/memory-qos --feature-gates=MemoryQoS=false
check_bounds "the pod loses its protection" "${elastic%/*}" "0 0 max"
check_bounds "so does kubepods" "$KUBEPODS" "0 0 max"
resize elastic elastic 30 100
check_bounds "a resize resets the container" "$elastic" "0 0 max"
check "the kubelet restarts as it was" kubelet_flags worker-2
check "the pods are deleted" kn delete pod hungry failing steady elastic whole --timeout=120s

# A pod on each worker, answering with its name and with who asks.
web web 0 >/dev/null
kn patch deployment web -p '{"spec":{"template":{"spec":{"topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname",
    "whenUnsatisfiable":"DoNotSchedule","labelSelector":{"matchLabels":{"app":"web"}}}]}}}}' >/dev/null
kn patch svc web -p '{"spec":{"type":"NodePort"}}' >/dev/null
kn scale deployment web --replicas=2 >/dev/null
check "a pod on each worker" kn rollout status deployment/web --timeout=300s
declare -A pod address address6
for node in "${WORKERS[@]}"; do
    of_pod() { pods_path app=web "{.items[?(@.spec.nodeName==\"$node\")]$1}"; }
    pod[$node]=$(of_pod .metadata.name)
    address[$node]=$(of_pod '.status.podIPs[0].ip')
    address6[$node]=$(of_pod '.status.podIPs[1].ip')
done
ip=$(service_ip web)
port=$(kn get svc web -o 'jsonpath={.spec.ports[0].nodePort}')

in_pod() { kn exec "${pod[$1]}" -- timeout 60 "${@:2}"; } # node, command...
ask() { in_pod "$1" wget -qO- "http://$2/cgi-bin/who"; }
# Who answers there, of 12 requests: to start a process in an emulated machine takes seconds.
answering() { in_pod "$1" sh -c "for _ in \$(seq 12); do timeout 10 wget -qO- http://$2/cgi-bin/who || echo nobody; done" | grep -E '^(web-|nobody)' | sort -u | xargs; }
BOTH=$(printf '%s\n' "${pod[@]}" | sort | xargs)
both() { [ "$(answering "$1" "$2")" = "$BOTH" ]; } # node of the client, address
outside() { on cp-1 curl -sf --max-time 10 "$@"; }
outside_answers_from() { outside "${@:2}" | grep -x "${pod[$1]}"; }

for client in "${WORKERS[@]}"; do
    [ "$client" = worker-1 ] && server=worker-2 || server=worker-1
    echo "-- from the pod on $client"
    check_output "the pod on $server sees its own address" "(^|[^0-9.])${address[$client]//./\\.}($|[^0-9.])" ask "$client" "${address[$server]}:8080"
    [ -z "${address6[$client]}" ] ||
        check_output "... and its own IPv6 address" "(^|\\[)${address6[$client]}($|\\])" ask "$client" "[${address6[$server]}]:8080"
    check_output "a packet as large as the network takes passes" ' 0% packet loss' in_pod "$client" ping -c 2 -W 10 -s 1472 "${address[$server]}"
    check_output "... and one in fragments" ' 0% packet loss' in_pod "$client" ping -c 2 -W 10 -s 8000 "${address[$server]}"
    in_pod "$server" dd if=/dev/zero of=/www/big bs=1M count=1 2>/dev/null
    check_output "a megabyte passes" '^1048576$' in_pod "$client" sh -c "wget -qO- http://${address[$server]}:8080/big | wc -c"
    check "the Service's address leads to both pods, itself (hairpin) and the other" eventually 60 both "$client" "$ip"
    check "by its name too" eventually 60 both "$client" "web.$NS.svc.cluster.local"
    for node in 10.89.0.21 10.89.0.22; do
        check "the node port on $node leads to both" eventually 60 both "$client" "$node:$port"
    done
    check "the API server's Service answers" in_pod "$client" nc 10.96.0.1 443 -e true
done

echo "-- from a host without pods"
for node in "${WORKERS[@]}"; do
    for asked in 10.89.0.21 10.89.0.22; do
        check "the node port on $asked leads to the pod on $node" eventually 60 outside_answers_from "$node" "http://$asked:$port/cgi-bin/who"
    done
done
# Answers must come back by the node that was asked: for the other one's pod it is the client.
asked_by() { outside "http://$1:$port/cgi-bin/who" | paste -sd' ' | grep "^${pod[$2]} .*$1\]*\$"; }
check "masquerade: the pod on worker-1 is asked by the virtual machine" eventually 60 asked_by 10.89.0.22 worker-1
check "... and the one in it by worker-1" eventually 60 asked_by 10.89.0.21 worker-2
kn create ingress web --class=nginx --rule="vm.test/*=web:80" >/dev/null
ingress=$(k -n ingress-nginx get service ingress-nginx-controller -o 'jsonpath={.spec.ports[?(@.name=="http")].nodePort}')
for node in "${WORKERS[@]}"; do
    check "a request through the Ingress reaches the pod on $node" eventually 60 outside_answers_from "$node" \
        --resolve "vm.test:$ingress:10.89.0.22" "http://vm.test:$ingress/cgi-bin/who"
done

echo "-- kubectl and the pod in the virtual machine"
check_output "logs" 'response:200' kn logs "${pod[worker-2]}"
check_output "exec" "^${pod[worker-2]}\$" in_pod worker-2 hostname
"$KUBECTL" -n "$NS" port-forward "pod/${pod[worker-2]}" 18080:8080 >/dev/null 2>&1 &
forward=$!
forwarded() { curl -sf --max-time 10 http://127.0.0.1:18080/cgi-bin/who | grep -x "${pod[worker-2]}"; }
check "port-forward" eventually 60 forwarded
kill "$forward"

echo "-- NetworkPolicy in the virtual machine"
policy() { # what may come in
    kn apply -f - >/dev/null <<YAML
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: guard}
spec:
  podSelector: {matchLabels: {guarded: "yes"}}
  ingress: [$1]
YAML
}
kn label pod "${pod[worker-2]}" guarded=yes >/dev/null
reaches() { in_pod worker-1 timeout 5 wget -qO- "http://${address[worker-2]}:8080/ready"; }
kept_out() { fails_with 'command terminated with exit code (124|143)' reaches; } # by timeout
policy ""
check "a pod that nobody may reach is not reached" eventually 60 kept_out
check "its probes and its own requests go on" ask worker-2 "${address[worker-1]}:8080"
policy '{from: [{podSelector: {matchLabels: {app: web}}}]}'
check "whom the policy names reaches it" eventually 60 reaches
check_fails "others do not" '^curl: \(28\)' outside -S "http://${address[worker-2]}:8080/ready"
kn delete networkpolicy guard >/dev/null
check "without the policy they do" eventually 60 outside "http://${address[worker-2]}:8080/ready"

echo "-- the virtual machine loses power"
ready_is() { [ "$(k get node worker-2 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')" = "$1" ]; }
uids=$(pod_uids)
check "the plug is pulled" deploy/host-stop --power-off worker-2
check "its node is not ready" eventually 120 ready_is Unknown
only_worker_1() { [ "$(answering worker-1 "$ip")" = "${pod[worker-1]}" ]; }
check "the Service answers from the other pod only" eventually 60 only_worker_1
check "the machine is switched on" deploy/host-start worker-2
check "its node is ready again" eventually 300 ready_is True
check "its pod runs again" kn rollout status deployment/web --timeout=300s
check_equal "and is the same" "$uids" "$(pod_uids)"
for client in "${WORKERS[@]}"; do
    check "both pods answer the one on $client" eventually 60 both "$client" "$ip"
done
check_output "skiff chaos breaks a virtual machine too" 'passed under 4 faults' build/bin/skiff chaos --namespace vm --for 3s \
    --fault kill:vm/web,pause:kubelet@worker-2,partition:worker-2,power-off:worker-2
echo "$LAST_OUTPUT"
trap - EXIT
check "down" deploy/down
finish
