#!/usr/bin/env bash
# A device plugin (devices/plugin.py, on worker-1), the PodResources API, the static CPU policy,
# drop-in configuration files and the node's logs.
# suite: tier=full seconds=18 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-devices
WORK=$(mktemp -d)
DATA=/var/lib/skiff/e2e-devices
protoc --proto_path=. --python_out="$WORK" kubelet/devices/devices.proto kubelet/csi/registration.proto
on worker-1 mkdir -p $DATA/conf.d
plugin() { on worker-1 env PYTHONPATH="$WORK" /usr/bin/python3 -B "$PWD/tests/e2e/devices/plugin.py" "$@"; }
start_plugin() { plugin "$1" $DATA >>"$WORK/plugin.log" 2>&1 </dev/null & }
stop_plugin() { on worker-1 kill "$(on worker-1 cat $DATA/pid)"; }
clean_up() {
    k delete ns "$NS" --wait=false
    stop_plugin
    on worker-1 rm -rf $DATA /var/lib/kubelet/{device-resources.json,plugins_registry/example.com} /var/log/e2e-devices{,.link}
    kubelet_flags worker-1
    k patch node worker-1 --subresource=status --type=merge \
        -p '{"status": {"capacity": {"example.com/widget": null}, "allocatable": {"example.com/widget": null}}}'
    rm -rf "$WORK"
}
trap 'clean_up >/dev/null 2>&1' EXIT

pod() { # NAME LIMITS [LINE OF THE SPEC]
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: app, image: $BUSYBOX, command: [sleep, "1000"], resources: {limits: {$2}}}]
  ${3:-}
YAML
}
ready() { kn wait "pod/$1" --for=condition=Ready --timeout=20s; }
widgets() { k get node worker-1 -o jsonpath='{.status.allocatable.example\.com/widget} of {.status.capacity.example\.com/widget}'; }
widgets_of() { kn exec "$1" -c app -- env | sed -n 's/^WIDGETS=//p'; }
health_is() { # WHAT POD HEALTH
    check_equal "$1" "$3" "$(eventually_output 15 "^$3$" kn get pod "$2" -o jsonpath='{.status.containerStatuses[0].allocatedResourcesStatus[0].resources[*].health}')"
}
is_rejected() { # WHAT POD REASON
    comes_to "$1" "^Failed UnexpectedAdmissionError .* $3, which is unexpected$" \
        kn get pod "$2" -o jsonpath='{.status.phase} {.status.reason} {.status.message}'
}

start_plugin serve
check_equal "the node has the plugin's devices" "3 of 3" "$(eventually_output 15 "3 of 3" widgets)"
check_output "a name without a domain is refused" 'ResourceName "widget" is invalid' plugin register widget
pod first 'example.com/widget: 2' \
    "initContainers: [{name: init, image: $BUSYBOX, command: [env], resources: {limits: {example.com/widget: 2}}}]"
check "a pod that asks for two is scheduled there and starts" ready first
check_equal "it has those that the plugin prefers" b,c "$(widgets_of first)"
check_equal "its init container had the same" b,c "$(kn logs first -c init | sed -n 's/^WIDGETS=//p')"
check "with their device nodes" kn exec first -c app -- sh -c 'test -c /dev/widget-b && echo x >/dev/widget-c && ! test -e /dev/widget-a'
check_output "the mount shows that the plugin was told before the start" '^PreStartContainer b,c$' kn exec first -c app -- cat /widget-driver/calls
check_equal "the PodResources API names them, with their NUMA nodes" '["b1","c2","c3"]' \
    "$(plugin resources List | jq -c '.pods[] | select(.name == "first") | [.containers[].devices[] | .ids[] + .topology.nodes[].id] | sort')"

check "the kubelet restarts" kubelet_flags worker-1
check_equal "the plugin registers again" "3 of 3" "$(eventually_output 15 "3 of 3" widgets)"
on worker-1 touch $DATA/a.sick
check_equal "an unhealthy device is not allocatable" "2 of 3" "$(eventually_output 15 "2 of 3" widgets)"
pod second 'example.com/widget: 1' 'nodeName: worker-1'
is_rejected "a pod gets neither it nor one that is taken" second 'Requested: 1, Available: 0'
pod greedy 'example.com/widget: 2' 'nodeName: worker-1'
is_rejected "one that asks for more than the other pods have left is rejected" greedy 'Requested: 2, Available: [01]'
kn delete pod second >/dev/null
pod second 'example.com/widget: 1'
on worker-1 rm $DATA/a.sick
check "a pod is scheduled and starts when the device has recovered" ready second
check_equal "with that device" a "$(widgets_of second)"
health_is "its status says that the device is healthy" second Healthy
on worker-1 touch $DATA/a.sick
health_is "and when it fails" second Unhealthy
on worker-1 rm $DATA/a.sick
kn delete pod first >/dev/null
pod third 'example.com/widget: 2'
check "a deleted pod's devices go to the next" ready third
stop_plugin
check_equal "without the plugin nothing is allocatable" "0 of 3" "$(eventually_output 15 "0 of 3" widgets)"
health_is "and the health of its devices is unknown" second Unknown
pod late 'example.com/widget: 1' 'nodeName: worker-1'
is_rejected "a new pod fails, so that its controller replaces it" late 'cannot allocate unhealthy devices example.com/widget'
kn delete pod second third >/dev/null
start_plugin announce
check_equal "a plugin registers through a subdirectory of plugins_registry" "3 of 3" "$(eventually_output 15 "3 of 3" widgets)"
pod fourth 'example.com/widget: 3'
check "a pod that asks for its devices starts" ready fourth
check_equal "and has them" a,b,c "$(widgets_of fourth)"
on worker-1 rm /var/lib/kubelet/plugins_registry/example.com/widget.sock
check_equal "the plugin is dropped with its socket" "0 of 3" "$(eventually_output 15 "0 of 3" widgets)"
kn delete pod fourth >/dev/null

drop_in() { # FILE FIELDS
    echo "{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, $2}" | on worker-1 tee "$DATA/conf.d/$1" >/dev/null
}
drop_in 10-first.conf 'cpuManagerPolicy: none, kubeReserved: {cpu: 100m}, enableSystemLogQuery: true'
drop_in 20-second.conf 'cpuManagerPolicy: static, maxParallelImagePulls: 2'
drop_in 30-ignored.yaml 'cpuManagerPolicy: none'
check "the kubelet starts with drop-in files" kubelet_flags worker-1 --config-dir=$DATA/conf.d
cpus_of() { kn exec "$1" -- sed -n 's/^Cpus_allowed_list:.//p' /proc/1/status; }
all_cpus=$(cat /sys/devices/system/cpu/online)
pod sharing '' 'nodeName: worker-1'
check "a BestEffort pod starts" ready sharing
check_equal "on all CPUs" "$all_cpus" "$(cpus_of sharing)"
pod pinned 'cpu: 1, memory: 16Mi' 'nodeName: worker-1'
check "a Guaranteed pod starts" ready pinned
own=$(cpus_of pinned)
check_output "on one CPU that is not the reserved one" '^[1-9][0-9]*$' echo "$own"
quotas() { on worker-1 find /sys/fs/cgroup -path "*pod$(kn get pod pinned -o jsonpath='{.metadata.uid}')/*" '(' -name cpu.max -o -name cpu.cfs_quota_us ')' -exec cut -d' ' -f1 {} + | sort -u | xargs; }
comes_to "and without a CPU quota" '^(-1|max)$' quotas
check_equal "the PodResources API names it" "${own:-a CPU}" "$(plugin resources List | jq -r '.pods[] | select(.name == "pinned") | .containers[].cpus[]')"
cpu_count() { cpus_of sharing | tr , '\n' | awk -F- '{n += $NF - $1 + 1} END {print n}'; }
check_equal "the other pod loses that CPU" $(($(nproc --all) - 1)) "$(eventually_output 15 $(($(nproc --all) - 1)) cpu_count)"
kn patch pod pinned --subresource=resize --type=json -p '[{"op": "add", "path": "/spec/containers/0/resources", "value": {"limits": {"cpu": "500m", "memory": "16Mi"}}}]' >/dev/null
comes_to "a resize of its CPU is infeasible" '^Infeasible$' kn get pod pinned -o jsonpath='{.status.conditions[?(@.type=="PodResizePending")].reason}'
kn delete pod pinned >/dev/null
check_equal "and gets it back" "$all_cpus" "$(eventually_output 15 "$all_cpus" cpus_of sharing)"

logs() { k get --raw "/api/v1/nodes/worker-1/proxy/logs/$1"; }
on worker-1 sh -c 'echo a line >/var/log/e2e-devices; ln -sf ../../etc/passwd /var/log/e2e-devices.link'
check_output "the node's log directory is listed" '^<a href="pods/">pods/</a>$' logs ''
check_equal "a file is served" "a line" "$(logs e2e-devices)"
check_equal "also to a query" "a line" "$(logs '?query=/e2e-devices')"
check_equal "and to one for a service without a journal" "a line" "$(logs '?query=e2e-devices')"
check_fails "a file takes no options" 'BadRequest' logs '?query=/e2e-devices&tailLines=1'
check_fails "options need a query" 'BadRequest' logs '?tailLines=1'
check_fails "a link out of it is not followed" 'NotFound' logs e2e-devices.link
check_fails "nor is a path" 'NotFound' logs '?query=/../../etc/passwd'
check_fails "a service's name cannot be a command" 'BadRequest' logs '?query=a%3Bb'
finish
