# shellcheck shell=bash disable=SC2154
# Sourced by setting-changes.sh.
echo "-- containerd.root"
count_pods() { on one pgrep --count -f '^sleep infinity'; }
must "a pod runs" start_pod slow one Always 1
add_settings 'containerd: {root: /srv/large/containerd}'
check_output "a dry run says that the pods will be stopped" 'Because containerd.root changes, all pods .* will be stopped' upgrade --dry-run
check_fails "a terminal is asked" 'nothing was changed' on one sh -c 'echo n | script -qec "skiff upgrade" /dev/null'
must "the change is applied" upgrade
comes_to "the pod has had its hook and its grace period, and runs again from the imported image" '^started preStop flushed started$' diary one slow
check_equal "once" 1 "$(count_pods)"
must "the change is rolled back" on one skiff rollback
comes_to "in the same way" '^(started preStop flushed ){2}started$' diary one slow
add_settings $'containerd: {state: /run/other/containerd}\n---'
must "init is run again with another containerd.state" on one skiff init
comes_to "which stops the pods too" '^(started preStop flushed ){3}started$' diary one slow
check_equal "so the pod still runs once" 1 "$(count_pods)"
remember_settings

echo "-- the Node"
taint='nodeRegistration: {kubeletExtraArgs: {register-with-taints: "gpu=yes:PreferNoSchedule"}}'
check_fails "a taint that would have no effect is refused" 'register-with-taints cannot be changed.*kubectl' change "$taint"
k taint node one gpu=yes:PreferNoSchedule >/dev/null
check_output "until the Node has it" 'kubelet will be restarted' upgrade --dry-run
check_fails "encryptSecrets is refused too" 'encryptSecrets cannot be changed' change 'encryptSecrets: false'
