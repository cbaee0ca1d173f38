# shellcheck shell=bash disable=SC2154
# Sourced by machine-runtime.sh: a DaemonSet installs the reference plugins ptp and host-local in place of Skiff's pod network.
install -D -t "$root/root/cni" /usr/lib/cni/{ptp,host-local}
put /root/cni/10-other.conflist <<<'{"cniVersion": "0.4.0", "name": "other", "plugins": [{"type": "ptp",
    "ipam": {"type": "host-local", "subnet": "10.244.200.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}'
containerd_pid() { on one systemctl show --property=MainPID skiff-containerd; }

on one install -D -t /etc/cni/net.d /root/cni/10-other.conflist
check_output "status says that a CNI configuration is unused" '^ok .*/etc/cni/net.d/10-other.conflist is unused' status_lines
on one rm /etc/cni/net.d/10-other.conflist
printf 'networking: {backend: none}\nproxy: {enabled: false}\n' >>"$root/etc/kubernetes/skiff.yaml"
check "the pod network and kube-proxy are turned off" upgrade
check_fails "kube-proxy has stopped" 'inactive' on one systemctl is-active skiff-kube-proxy
check_output "status says what is missing" 'PROBLEM.*/etc/cni/net.d has no network configuration' status_lines
before=$(containerd_pid)
k create -f - >/dev/null <<'YAML'
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: cni}
spec:
  selector: {matchLabels: {app: cni}}
  template:
    metadata: {labels: {app: cni}}
    spec:
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
      - name: install
        image: dropped:2
        command: [sh, -c, 'cd /from && cp ptp host-local /plugins && cp *.conflist /configs && exec sleep 1000']
        volumeMounts: [{name: from, mountPath: /from}, {name: plugins, mountPath: /plugins}, {name: configs, mountPath: /configs}]
      volumes:
      - {name: from, hostPath: {path: /root/cni}}
      - {name: plugins, hostPath: {path: /opt/cni/bin}}
      - {name: configs, hostPath: {path: /etc/cni/net.d}}
YAML
check "a pod starts once the DaemonSet has installed the plugins" starts guest shop:1
check_output "with an address from them" '^10\.244\.200\.' k get pod guest -o 'jsonpath={.status.podIP}'
check_equal "containerd was not restarted for that" "$before" "$(containerd_pid)"

check "the machine is reset" on one skiff reset --yes
check_equal "which removes only Skiff's own plugin" $'host-local\nptp' "$(on one ls /opt/cni/bin)"
check "and keeps the user's files" on one ls /etc/cni/net.d/10-other.conflist "$DROP_INS/10-manual.toml" "$IMAGE_DIR/good.tar"
