#!/usr/bin/env bash
# A machine with systemd gets wrong settings and broken packages, and its upgrades are interrupted. `make chaos` has more.
# suite: tier=ci seconds=98 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
start_machines one=192.0.2.10
must "init" on one skiff init --disable ingress
remember_settings
check_fails "at first there is nothing to roll back" 'no earlier change' on one skiff rollback

echo "-- mistakes are refused"
pids=$(service_pids one)
echo 'rules: [' >"$MACHINES/one/etc/audit.yaml"
while IFS='|' read -r message settings; do
    add_settings "$settings"
    check_fails "the dry run finds $settings" "$message" on one skiff upgrade --dry-run
    check_fails "and the upgrade refuses it" "$message" on one skiff upgrade
done <<'EOF'
unknown flag: --audit-log-maxag|apiServer: {extraArgs: {audit-log-maxag: 3}}
audit policy|apiServer: {extraArgs: {audit-policy-file: /etc/audit.yaml}}
no such file|scheduler: {extraArgs: {tls-cert-file: /srv/missing.crt}}
heartbeat-interval|etcd: {local: {extraArgs: {heartbeat-interval: often}}}
must be cgroupfs or systemd|nodeRegistration: {kubeletExtraArgs: {cgroup-driver: sytemd}}
not an address of this machine|apiServer: {extraArgs: {bind-address: 192.0.2.99}}
could not read the cluster's objects|apiServer: {extraArgs: {etcd-servers: "https://127.0.0.1:9"}}
crunn is not installed|containerd: {runtime: crunn}
no such setting|apiSrever: {}
EOF
check_equal "no service was restarted" "${pids:-some services}" "$(service_pids one)"
cut_power one && power_on one
recovers "the machine boots with the typo in its file" k create configmap first
check_fails "and status names it" 'PROBLEM +changes .*apiSrever' on one skiff status
must "rollback gives the change up" on one skiff rollback
check "the file is as it was" has_remembered_settings
check "and the user's text is saved" grep apiSrever "$MACHINES/one/etc/kubernetes/skiff.yaml.rejected"

echo "-- settings that fail only when they run"
add_settings 'scheduler: {extraArgs: {secure-port: 6443}}'
must "are rolled back" fails_with 'was rolled back' on one skiff upgrade
check "and the API answers" k get configmap first
check "a backup was written first" compgen -G "$MACHINES/one/var/lib/skiff/backups/*upgrade*.tar.gz"
check_fails "status says what happened" 'PROBLEM +changes .*rolled back \(scheduler did not start' on one skiff status
add_settings 'apiServer: {extraArgs: {bind-address: 192.0.2.10}}'
begin_upgrade one apiserver bind-address=192.0.2.10
on one systemctl kill --signal=KILL upgrading
recovers "a killed upgrade is rolled back" is_rolled_back one
begin_upgrade one apiserver bind-address=192.0.2.10
cut_power one && power_on one
recovers "and so is one that loses its power" is_rolled_back one

echo "-- rollback on request"
add_settings 'apiServer: {extraArgs: {event-ttl: 2h}}'
must "a good change is applied" on one skiff upgrade
check "and takes effect" runs_with one apiserver --event-ttl=2h
k create configmap second >/dev/null
must "and rolled back" typed one "Undo an upgrade"
check_lacks "the flag is gone" event-ttl command_line one apiserver
check "also from the file" has_remembered_settings

echo "-- programs"
check_output "a package whose scheduler crashes after its start is rolled back" 'was rolled back' install_variant one crashes_later scheduler
check "the earlier programs run" runs_with one scheduler /usr/lib/skiff.kept/
check "with all writes" k get configmap first second
check_output "a package with a newer data format warns" 'cannot be rolled back' install_variant one has_newer_format
check "it runs" runs_with one scheduler /usr/lib/skiff/bin/
check_fails "and a rollback is refused" 'may be in format 99' on one skiff rollback
recovers "status finds nothing wrong" on one skiff status
check "reset" on one skiff reset --yes
check_empty "removes the copies and the units" find "$MACHINES/one"/{usr/lib,etc/systemd/system} -name skiff.kept -o -name 'skiff-rollback*' -o -name 50-skiff.conf
finish
