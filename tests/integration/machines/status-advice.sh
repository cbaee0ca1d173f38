#!/usr/bin/env bash
# Following the advice of `skiff status` makes a machine healthy. The other problems are in tests/chaos/machines/advice-*.sh.
# suite: tier=full seconds=204 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
start_machines one=192.0.2.10 two=192.0.2.20
dns_endpoints() {
    k -n kube-system get endpointslices -l kubernetes.io/service-name=kube-dns \
        -o 'jsonpath={range .items[*].endpoints[?(@.conditions.ready==true)]}{.nodeName} {end}' | sorted
}
serves_dns() { expect "the nodes with a DNS endpoint" "$*" "$(dns_endpoints)"; }

echo "-- one control plane"
must "init is interrupted" interrupted one '*start*skiff-kubelet*' 'skiff init --disable ingress'
cured one init-unfinished follow one 'skiff init'

on one systemctl stop skiff-etcd-lite
cured one service-stopped follow one journalctl 'skiff upgrade'

# A table with the flag "owner" refuses all other programs for as long as its creator runs.
must "another program takes kube-proxy's table" on one systemd-run --unit=intruder sh -c \
    '{ echo "delete table ip kube-proxy; add table ip kube-proxy { flags owner; }"; sleep infinity; } | nft -i'
stop_intruder() { advised "Services .*not permitted" && follow one nft journalctl && on one systemctl stop intruder; }
cured one proxy-failing stop_intruder

echo '--- {apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, podLogsDir: /srv,
    enableServer: false}' >"$MACHINES/one/etc/kubelet.yaml"
must "protective settings that are ignored can be applied" apply_settings one \
    $'nodeRegistration: {kubeletExtraArgs: {config: /etc/kubelet.yaml}}\nproxy: {extraArgs: {disabled-metrics: a, profiling: "false"}}'
check_empty "one that is implemented has its effect" on one ss -Hltn 'sport = 10250'
check "they do not stop an upgrade" on one skiff upgrade
remove_ignored() {
    advised 'kubelet ignores podLogsDir' && advised 'kube-proxy ignores --disabled-metrics' && lacks profiling cat "$MACHINES/status" &&
        change_settings one '' && follow one 'skiff upgrade'
}
cured one protection-ignored remove_ignored

must "a write, and a backup" both k create configmap saved -- on one skiff backup
damage_store one
cured one store-damaged follow one 'skiff restore'
check "the write is back" k get configmap saved

echo "-- a worker"
must "join is interrupted" interrupted two '*start*skiff-kube-proxy*' "$(on one skiff token create)"
cured two join-unfinished follow_join two
on one systemctl restart skiff-agent # it would scale the add-ons within a minute
recovers "both nodes serve DNS" serves_dns one two

signal two STOP kubelet
must "the worker is declared lost" declare_lost two
recovers "its pod is no endpoint any more" serves_dns one
signal two CONT kubelet
recovers "until it is back" serves_dns one two

must "its Node is deleted" k delete node two
cured two node-deleted follow two systemctl
recovers "the control plane finds nothing wrong either" on one skiff status

must "the worker is removed" on one skiff leave two --yes
healthy=one cured two node-refused follow two 'skiff reset'

echo "-- a second control plane"
must "it joins" join_cluster two --control-plane
recovers "and is removed" on one skiff leave two --yes
recovers "recover there points to reset" fails_with 'was removed.*skiff reset' on two skiff recover --yes
check_fails "so does leave" 'was removed.*skiff reset' on two skiff leave --yes
check_fails "and so does join" 'was removed.*skiff reset' join_cluster two --control-plane
cured two member-removed both follow two 'skiff reset' -- follow_join two
recovers "both nodes serve DNS" serves_dns one two

must "a backup" on one skiff backup /root/both.tar.gz
cut_power two
# The node controller would need 50 seconds to notice the loss by itself.
drop_lost_machine() { PATIENCE=1 eventually 30 both serves_dns one -- serves one && on one skiff leave two --yes; }
cured one no-quorum both follow one 'skiff recover' -- drop_lost_machine
must "a restore also drops the lost machine's endpoints" both on one skiff restore --yes /root/both.tar.gz -- drop_lost_machine

power_on two
healthy=one cured two member-replaced follow two 'skiff backup' 'skiff reset'
finish
