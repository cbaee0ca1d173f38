# shellcheck shell=bash disable=SC2154
# Sourced by setting-changes.sh.
echo "-- containerd.root"
count_pods() { on one pgrep --count -f '^sleep infinity'; }
must "a pod runs" start_pod slow one Always 1
add_settings 'containerd: {root: /srv/large/containerd}'
check_output "a dry run says that the pods will be stopped" 'Because containerd.root changes, all pods .* will be stopped' upgrade --dry-run
check_fails "a terminal is asked" 'nothing was changed' on one sh -c 'echo n | script -qec "skiff upgrade" /dev/null'
must "the change is applied" upgrade
check "the former directory is named" has_line 'containerd no longer uses /var/lib/skiff/containerd,' "$LAST_OUTPUT"
comes_to "the pod has had its hook and its grace period, and runs again from the imported image" '^started preStop flushed started$' diary one slow
check_equal "once" 1 "$(count_pods)"
must "the change is rolled back" on one skiff rollback
comes_to "in the same way" '^(started preStop flushed ){2}started$' diary one slow
on one mv /var/lib/skiff/containerd /srv/moved
must "the setting can follow a directory that the user has moved" change 'containerd: {root: /srv/moved}'
comes_to "and the pod finds its image there" '^(started preStop flushed ){3}started$' diary one slow
add_settings $'containerd: {root: /srv/moved, state: /run/other/containerd}\n---'
must "init is run again with another containerd.state" on one skiff init
comes_to "which stops the pods too" '^(started preStop flushed ){4}started$' diary one slow
check_equal "so the pod still runs once" 1 "$(count_pods)"
remember_settings

echo "-- a runtime that starts no pod"
change_containerd() { sed "s|^containerd: {|&$1, |" "$MACHINES/settings" >"$(settings_file)" && upgrade; }
before=$(on one pgrep -f '^sleep infinity')
for setting in runtime shim; do
    check_fails "containerd.$setting: /bin/true is rolled back" 'containerd cannot start a pod' change_containerd "$setting: /bin/true"
    check "and containerd does not use it" lacks /bin/true on one cat /etc/kubernetes/containerd.toml
done
check_equal "the pod has kept running" "$before" "$(on one pgrep -f '^sleep infinity')"
check "and no trial pod is left" prints_nothing on one ctr --address /run/other/containerd/containerd.sock --namespace k8s.io \
    containers list --quiet 'labels."io.kubernetes.pod.uid"~=trial'

echo "-- files that are edited under the same name"
on one cp /etc/kubernetes/containerd.toml /srv/containerd.toml
must "containerd gets a configuration of the user's" change_containerd 'configFile: /srv/containerd.toml'
echo '# An edit.' >>"$root/srv/containerd.toml"
check_output "an edit of it is noticed" 'containerd will be restarted' upgrade --dry-run
on one sed -i 's|^root = .*|root = "/srv/other"|' /srv/containerd.toml
check_fails "and refused if containerd would lose sight of its pods" 'nothing was changed: containerd.configFile: .* must have root' upgrade
kubelet_config() { echo "{kind: KubeletConfiguration, apiVersion: kubelet.config.k8s.io/v1beta1, $2}" | put "$1"; } # path, fields
kubelet_config /srv/kubelet.d/a.conf 'maxPods: 50'
must "the kubelet gets a directory of configurations" change 'nodeRegistration: {kubeletExtraArgs: {config-dir: /srv/kubelet.d}}'
kubelet_config /srv/kubelet.d/a.conf 'maxPods: 1'
check_fails "an edit there is checked" 'allocatable pods would be 1' upgrade

echo "-- the Node"
kubelet_flag() { change "nodeRegistration: {kubeletExtraArgs: {$1}}" --dry-run; }
check_fails "max-pods below the number of pods is refused" 'kubeletExtraArgs: .*allocatable pods would be 1, but its pods need' kubelet_flag 'max-pods: 1'
check_fails "and a reservation that leaves them too little" 'allocatable cpu would be 10m' \
    kubelet_flag "system-reserved: cpu=$(($(getconf _NPROCESSORS_ONLN) * 1000 - 10))m"
kubelet_config /srv/kubelet.yaml 'evictionHard: {memory.available: 1Mi}'
must "the kubelet gets a configuration file" change 'nodeRegistration: {kubeletExtraArgs: {config: /srv/kubelet.yaml}}'
on one sed -i s/1Mi/100Ti/ /srv/kubelet.yaml
check_fails "a threshold in it that would evict the pods is refused" 'memory.available would be .*, below the threshold of 100Ti' upgrade
kubelet_config /srv/kubelet.yaml 'podLogsDir: /srv/logs, clusterDomain: other, cgroupDriver: systemd,
    registerWithTaints: [{key: gpu, effect: NoSchedule}]'
for field in podLogsDir clusterDomain registerWithTaints; do
    check_output "$field there would have no effect, which is reported" "kubeletExtraArgs: .*\"$field\"" upgrade --dry-run
done
check_lacks "unlike a field that agrees with Skiff's flag" cgroupDriver upgrade --dry-run
check_output "an ignored flag is reported too" 'apiServer.extraArgs: .*--goaway-chance' change 'apiServer: {extraArgs: {goaway-chance: 0.001}}' --dry-run
check_output "and an API that Skiff lacks" 'apiServer.extraArgs: .*example.com/v1' change 'apiServer: {extraArgs: {runtime-config: example.com/v1=true}}' --dry-run
check_lacks "but none of Skiff's own" 'xtraArgs: ' change "$(printf '%s\n' {apiServer,controllerManager,scheduler,proxy}': {extraArgs: {v: 1}}' \
    'nodeRegistration: {kubeletExtraArgs: {v: 1}}' 'etcd: {local: {extraArgs: {v: 1}}}')" --dry-run
check_fails "a flag's rule also holds if it is spelled with underscores" 'root-dir cannot be changed' kubelet_flag 'root_dir: /srv/kubelet'
check_output "a lower limit that they fit is accepted" 'kubelet will be restarted' kubelet_flag 'max-pods: 20'
if ip link add trial type wireguard 2>/dev/null; then
    check "a backend that the kernel has is accepted" change 'networking: {backend: wireguard}' --dry-run
else
    check_fails "a backend that the kernel lacks is refused" 'networking.backend: the kernel module wireguard is missing' \
        change 'networking: {backend: wireguard}' --dry-run
fi
check_fails "an apiserver that locks the kubelets out is rolled back" 'no longer authorizes system:node:one' \
    change 'apiServer: {extraArgs: {authorization-mode: RBAC}}'
taint='nodeRegistration: {kubeletExtraArgs: {register-with-taints: "gpu=yes:PreferNoSchedule"}}'
check_fails "a taint that would have no effect is refused" 'register-with-taints cannot be changed.*kubectl' change "$taint"
k taint node one gpu=yes:PreferNoSchedule >/dev/null
check_output "until the Node has it" 'kubelet will be restarted' upgrade --dry-run
check_fails "encryptSecrets is refused too" 'encryptSecrets cannot be changed' change 'encryptSecrets: false'
