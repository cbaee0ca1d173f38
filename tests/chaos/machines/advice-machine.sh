#!/usr/bin/env bash
# Following the advice of `skiff status` about a machine's services, settings, certificates, disks and nodes.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
start_machines one=192.0.2.10 two=192.0.2.20
root=$MACHINES/one
pki=$root/etc/kubernetes/pki
on one sh -ec 'mkdir -p /srv/kubelet /var/lib/kubelet; mount --bind /srv/kubelet /var/lib/kubelet'
echo 'nodeRegistration: {kubeletExtraArgs: {housekeeping-interval: 1s, eviction-pressure-transition-period: 1s}}' >"$root/root/skiff.yaml"
must "init" on one skiff init --config /root/skiff.yaml --disable ingress
must "an image" import_busybox one
recovers "status finds nothing wrong" on one skiff status

echo "-- services and settings"
signal one STOP apiserver
cured one api-unresponsive follow one journalctl systemctl

signal one STOP containerd
cured one runtime-not-ready follow one journalctl systemctl

change_settings one 'typo: true'
cured one settings-invalid follow one 'skiff rollback'

cp "$pki/ca.crt" "$root/etc/kubernetes/clients.crt"
change_settings one 'scheduler: {extraArgs: {client-ca-file: /etc/kubernetes/clients.crt}}'
cured one change-pending follow one 'skiff upgrade'

cat "$pki/etcd-ca.crt" >>"$root/etc/kubernetes/clients.crt"
cured one service-outdated follow one 'skiff upgrade'

change_settings one 'scheduler: {extraArgs: {secure-port: 6443}}'
must "a change fails" fails_with 'was rolled back' on one skiff upgrade
cured one change-pending follow one 'skiff rollback'

mv "$root/etc/kubernetes/clients.crt" "$root/root/"
change_settings one 'scheduler: {extraArgs: {secure-port: 6443}}'
must "so does its rollback, because a file is gone" fails_with 'rollback has failed too' on one skiff upgrade
return_named_file() { type_in one "$(advised '(?<=`)journalctl[^`]*')" | grep clients.crt && on one mv /root/clients.crt /etc/kubernetes/; }
cured one change-pending,service-stopped both return_named_file -- follow one 'skiff rollback'

change_settings one 'scheduler: {extraArgs: {v: 3}}'
begin_upgrade one scheduler --v=3
on one sh -c 'systemctl stop skiff-rollback && systemctl kill --signal=KILL upgrading'
cured one change-pending,service-outdated follow one 'skiff rollback'

must "a package's programs fail" has_line 'was rolled back' "$(install_variant one crashes_later scheduler 2>&1)"
cured one change-pending follow one 'skiff rollback'
must "the good package is installed again" install_package one "$PACKAGE"

install_runtime() { printf '#!/bin/sh\nexec runc "$@"\n' | install /dev/stdin "$root/usr/local/bin/own-runc"; }
lose_runtime() { rm "$root/usr/local/bin/own-runc" && on one systemctl restart skiff-containerd; }
install_runtime
install -D /dev/stdin "$root/etc/kubernetes/containerd.d/own.toml" <<'TOML'
[plugins."io.containerd.grpc.v1.cri".containerd]
  default_runtime_name = "own"
  runtimes.own = {runtime_type = "io.containerd.runc.v2", options = {BinaryName = "/usr/local/bin/own-runc"}}
TOML
cured one change-pending follow one 'skiff upgrade'
lose_runtime
cured one drop-ins-refused both install_runtime -- follow one systemctl
lose_runtime
cured one drop-ins-refused both rm "$root/etc/kubernetes/containerd.d/own.toml" -- follow one 'skiff upgrade'

echo "-- add-ons and the agent"
must "an add-on is deleted" k -n kube-system delete deployment coredns
cured one addon-unavailable follow one 'skiff upgrade'

echo 'kind: [' >"$root/etc/kubernetes/addons/broken.yaml"
remove_named_file() { on one rm "$(advised '/etc/\S+\.yaml')"; }
cured one agent-task-failed remove_named_file

echo "-- certificates"
sign_again() {
    openssl x509 -x509toreq -in "$pki/$1.crt" -signkey "$pki/$1.key" |
        openssl x509 -req -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -set_serial 2 -days "$2" -out "$pki/new" && mv "$pki/new" "$pki/$1.crt"
}
freeze_agent one
must "a certificate has one day left" sign_again admin 1
cured one certificate-expiring follow one 'skiff certs'
freeze_agent one
echo damaged >"$pki/admin.crt"
cured one certificate-expired follow one 'skiff certs'

echo "-- backups"
freeze_agent one
touch -d '3 days ago' "$root"/var/lib/skiff/backups/*
cured one backup-overdue follow one 'skiff backup'

# shellcheck disable=SC2016
change_settings one 'backup: {command: cp "$1" /srv/copies/}'
must "backup.command is set" on one skiff upgrade --skip-backup
must "and fails" fails_with 'not copied' on one skiff backup
create_named_directory() { on one mkdir "$(advised '/srv/\w+')"; }
cured one backup-command-failed both create_named_directory -- follow one 'skiff backup'

echo "-- disks"
k apply -f - >/dev/null <<YAML
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
YAML
start_user() {
    k run user --image="$BUSYBOX" --overrides='{"spec": {"terminationGracePeriodSeconds": 0,
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}' --override-type=strategic -- sleep infinity &&
        k get pod user -o json | jq '.spec.containers[0].volumeMounts += [{name: "data", mountPath: "/data"}]' | k replace --force -f -
}
must "a pod uses a volume" both start_user -- eventually 30 k wait pod/user --for=condition=Ready --timeout=2s
must "whose directory is lost" both k delete pod user -- on one sh -c 'rm -r /var/lib/skiff/volumes/pvc-*'
must "the pod is created again" start_user
create_empty_volume() { type_in one "$(advised '(?<=`)mkdir[^`]*') $(advised '/var/lib/\S+(?= is missing)')"; }
cured one volume-data-missing create_empty_volume
must "the pod is deleted" k delete pod user

cut_power one && power_on one
mount_named_disk() { on one mount --bind /srv/kubelet "$(advised '(?<=no disk is mounted on )[^.]+')"; }
cured one disk-not-mounted mount_named_disk

echo "-- a worker"
on two mount -t tmpfs -o size=40M,X-mount.mkdir small /var/lib/kubelet
cp "$root/root/skiff.yaml" "$MACHINES/two/root/"
must "it joins" on two sh -c "$(on one skiff token create) --config /root/skiff.yaml"
on two fallocate -l 37M /var/lib/kubelet/films
free_named_disk() { on two rm "$(advised '/var/lib/\w+(?= has)')/films"; }
cured two disk-low,node-pressure free_named_disk

signal two STOP kubelet
must "it is declared lost" declare_lost two
cured two kubelet-silent follow two journalctl systemctl

ip -n two -4 address flush dev eth0
cured two address-lost set_address two 192.0.2.20

on one systemctl stop skiff-apiserver
ask_control_plane() { advised 'skiff status. on a control plane' && reports one service-stopped && follow one 'skiff upgrade'; }
cured two api-unreachable ask_control_plane

freeze_agent two
on two sh -c 'echo damaged >/var/lib/kubelet/pki/kubelet-client-current.pem'
cured two worker-certificate-expired follow_join two

must "leave is interrupted" interrupted two '*stop*skiff-kube-proxy*' 'skiff leave --yes'
healthy=one cured two leave-unfinished both follow two 'skiff leave' -- on one skiff leave two --yes

must "it joins with a fixed address" on two sh -c "$(on one skiff token create) --address 192.0.2.20"
ip -n two -4 address flush dev eth0
restore_named_address() { set_address two "$(advised '(?<=does not have the address )[0-9.]+')"; }
cured two fixed-address-lost restore_named_address

cut_power two
must "it is lost" declare_lost two
cured one node-not-ready follow one 'skiff leave'

must "the control plane's Node is deleted" k delete node one
cured one node-deleted follow one systemctl
power_on two
must "the worker joins again" both on two skiff reset --yes -- join_cluster two
must "and its Node is deleted" k delete node two
healthy=one cured two node-deleted follow two 'skiff leave'

echo "-- another CNI plugin"
must "the control plane is reset" on one skiff reset --yes
printf 'networking: {backend: none}\n' >"$root/root/skiff.yaml"
must "and set up without a pod network" on one skiff init --config /root/skiff.yaml --disable ingress,dns
install_plugin() {
    install -D -t "$root/opt/cni/bin" /usr/lib/cni/{ptp,host-local,loopback} &&
        install -D /dev/stdin "$root$(advised '\S+(?= has no network configuration)')/10-other.conflist" <<<'{"cniVersion": "0.4.0",
            "name": "other", "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.244.200.0/24"}}]}'
}
cured one cni-unusable install_plugin
finish
