#!/usr/bin/env bash
# A machine as people set it up on an SD card: logs in memory, hardened mounts, data behind links, and a name server of its own.
# suite: tier=ci seconds=50 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
KUBECTL_FLAGS=(--request-timeout=10s)
run() { on one sh -ec "$1"; }
put() { on one sh -c 'cat >"$0.new" && mv "$0.new" "$0"' "$1"; }
AUDIT_LOG=/var/log/kubernetes/audit.log
UNIT=/etc/systemd/system/skiff-apiserver.service
is_audited() { k get configmap "$1" --ignore-not-found && on one grep -q "configmaps/$1" $AUDIT_LOG; }
apiserver_pid() { on one systemctl show -P MainPID skiff-apiserver; }
look_up() { k exec talker -- nslookup -type=a -timeout=$((10 * PATIENCE)) "$1.test."; }

prepare_machines
new_machine one 192.0.2.10
put /etc/fstab <<'TABLE'
/usr  /usr     none  bind,ro
/var  /var     none  bind,noexec,nosuid,nodev
tmpfs /var/log tmpfs mode=755,size=20m,nr_inodes=500,noexec
tmpfs /tmp     tmpfs noexec,nosuid,nodev
TABLE
echo '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata, resources: [{resources: [configmaps]}]}]}' | put /etc/audit.yaml
put /root/skiff.yaml <<YAML
apiServer: {extraArgs: {audit-policy-file: /etc/audit.yaml, audit-log-path: $AUDIT_LOG}}
nodeRegistration: {kubeletExtraArgs: {container-log-monitor-interval: 3s}}
YAML
check "the machine is prepared" run 'busybox hostname Kitchen-Pi; mkdir /usr/lib/skiff.kept; mount -a
    for name in skiff kubelet etcd-lite; do mkdir -p /disk/$name; ln -s /disk/$name /var/lib/$name; done'
check "init works with umask 077" run "umask 077; skiff init --config /root/skiff.yaml --disable ingress --timeout $((40 * PATIENCE))s" ||
    { finish; exit; }
import_busybox one >/dev/null
eventually 30 k get serviceaccount default >/dev/null
k run talker --image="$BUSYBOX" --overrides='{"spec": {"securityContext": {"runAsUser": 1000}, "terminationGracePeriodSeconds": 1}}' -- \
    sh -c 'while sleep 0.5; do echo tick; done' >/dev/null
comes_to "a pod runs as another user than root" '^tick$' k logs talker

echo "-- logs are deleted and renamed"
pid=$(apiserver_pid)
check "logs, caches and temporary files are deleted" run 'rm -rf /var/log/* /tmp/* /var/tmp/* /var/cache/* /dev/shm/*'
check "the next request is audited" is_audited deleted
comes_to "the container's log is begun anew" '^tick$' k logs talker
comes_to "and its link" '^.* tick$' run 'cat /var/log/containers/talker_default_talker-*.log'
check "logs are rotated as by logrotate" \
    run "for log in $AUDIT_LOG /var/log/pods/*_talker_*/talker/0.log; do mv \$log \$log.1; : >\$log; done"
check "the audit log follows" eventually 20 is_audited renamed
comes_to "so does the container's" '^tick$' k logs talker
check_equal "the apiserver has not restarted" "$pid" "$(apiserver_pid)"

echo "-- /var/log is full"
fill_logs() { run 'rm -rf /var/log/*; for i in $(seq 500); do true >/var/log/full$i || break; done'; }
on one systemctl stop skiff-apiserver skiff-kubelet
check_output "no file can be created" 'No space left' fill_logs
check "the apiserver and the kubelet start" on one timeout $((30 * PATIENCE)) systemctl start skiff-apiserver skiff-kubelet
check "and work" eventually 30 k exec talker -- true
run 'rm /var/log/full*'
check "auditing goes on when there is space" eventually 20 is_audited space

echo "-- name servers on the machine itself"
ip -n one address add fe80::53/64 dev eth0 nodad
nsenter --net=/run/netns/one python3 tests/integration/network/dns-upstreams/servers.py \
    127.0.0.1=edns+formerr+bare 127.0.0.2=slower 127.0.0.3=edns+silent fe80::53%eth0=good 192.0.2.10=good >"$MACHINES/servers.log" 2>&1 &
comes_to "without a line in resolv.conf, pods use 127.0.0.1 as the node does" 203.0.113.1 look_up default
while read -r server what; do
    echo "nameserver $server" | put /etc/resolv.conf
    check "$what" eventually 40 output_matches 203.0.113.1 look_up "name$((++names))" </dev/null
done <<'TABLE'
127.0.0.2 a slow server on the loopback interface
127.0.0.3 one that ignores EDNS
fe80::53%eth0 a link-local address with a zone
TABLE
run "nft 'add table inet wall; add chain inet wall input {type filter hook input priority 0;}
    add rule inet wall input iifname cni0 ip daddr 192.0.2.10 udp dport 53 drop'"
echo "nameserver 192.0.2.1" | put /etc/resolv.conf
comes_to "pods ask another machine directly" '^nameserver 192.0.2.1$' on one cat /run/skiff/resolver/upstream
echo "nameserver 192.0.2.10" | put /etc/resolv.conf
comes_to "but not the node's own address" '^relay$' on one cat /run/skiff/resolver/upstream
comes_to "so that may be closed to them" 203.0.113.1 look_up own

cp "$MACHINES/one/etc/kubernetes/skiff.yaml" "$MACHINES/skiff.yaml"
echo 'backup: {directory: /var/tmp/backups}' >>"$MACHINES/one/etc/kubernetes/skiff.yaml"
check_output "a directory that the system may empty draws a warning" 'may empty /var/tmp, and the backups' on one skiff upgrade --dry-run
put /etc/kubernetes/skiff.yaml <"$MACHINES/skiff.yaml"

echo "-- an earlier release's unit has lost its directory"
sed -i -e '/^ExecStartPre/d; /^BindPaths/d' -e 's|^ReadWritePaths=.*|ReadWritePaths=/var/log/kubernetes|' "$MACHINES/one$UNIT"
run 'systemctl daemon-reload; systemctl stop skiff-apiserver; rm -rf /var/log/kubernetes'
check_fails "the apiserver does not start" 'failed' on one systemctl start skiff-apiserver
check "an upgrade repairs that, also with a read-only /usr" on one skiff upgrade --timeout $((40 * PATIENCE))s || { finish; exit; }

echo "-- a reboot with another host name, and with /var/log as a link to a directory that is gone"
cut_power one
sed -i '\|/var/log|d' "$MACHINES/one/etc/fstab"
rm -r "$MACHINES/one/var/log" && ln -s ../run/logs "$MACHINES/one/var/log"
echo garage >"$MACHINES/one/etc/hostname"
power_on one
check "the API returns, and audits" eventually 60 is_audited booted
check "the pod logs again" eventually 60 output_matches '^tick$' k logs talker
check_equal "the node has kept its name" node/kitchen-pi "$(k get nodes -o name)"
finish
