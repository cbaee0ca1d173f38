# shellcheck shell=bash disable=SC2154
# Part of security.sh: a control plane whose flags name files that only root can use. It ends with a reset.
private=$root/etc/private audit=$root/var/log/kubernetes
pid_of() { on one systemctl show -P MainPID "skiff-$1"; }
status_of() { on one cat "/proc/$(pid_of "$1")/status" | grep -E '^(Uid|Gid|Groups|CapPrm|NoNewPrivs|Seccomp):' | xargs; }
filters_of() { on one sed -n 's/^Seccomp_filters:\s*//p' "/proc/$(pid_of "$1")/status"; }
permissions() { stat -c '%n %U:%G %a' "$private"{,/*} "$audit"{,/audit.log} && cat "$root"/etc/{passwd,group}; }

write_private_files() (
    umask 077
    mkdir -p "$private" "$audit" "$root/etc/kubernetes" && cd "$private" || exit
    truncate -s 2M "$audit/audit.log"
    touch "$audit/audit-2020-01-01T00-00-00.000.log"
    echo first-key >key-id
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hook -addext subjectAltName=IP:192.0.2.1 -keyout hook.key -out hook.crt
    echo '--- {apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata, verbs: [create], resources: [{resources: [secrets]}]}]}' >policy.yaml
    echo '--- {apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration,
        resources: [{resources: [secrets], providers: [{kms: {apiVersion: v2, name: vault, endpoint: "unix:///etc/private/kms.sock", timeout: 20s}}]}]}' >encryption.yaml
    echo '--- {apiVersion: v1, kind: Config, current-context: a, contexts: [{name: a, context: {cluster: a, user: a}}],
        clusters: [{name: a, cluster: {server: "https://192.0.2.1:8443/events", certificate-authority: hook.crt}}],
        users: [{name: a, user: {client-certificate: hook.crt, client-key: /etc/private/hook.key}}]}' >hook.conf
    cat >"$root/etc/kubernetes/skiff.yaml" <<'YAML'
nodeRegistration: {enabled: false}
addons: {flow: true}
scheduler: {extraArgs: {secure-port: 259}}
etcd: {local: {extraArgs: {listen-metrics-urls: "http://127.0.0.1:2381"}}}
apiServer:
  extraArgs:
    audit-policy-file: /etc/private/policy.yaml
    audit-log-path: /var/log/kubernetes/audit.log
    audit-log-maxsize: 1
    audit-log-compress: true
    audit-webhook-config-file: /etc/private/hook.conf
    audit-webhook-batch-max-wait: 100ms
    encryption-provider-config: /etc/private/encryption.yaml
YAML
)

echo "-- confinement"
check "the user's files are for root alone" write_private_files
sed -i '$a somebody:x:65524:100::/:/bin/false' "$root/etc/passwd"
# The path of the directory may be too long for a socket.
env -C "$private" /usr/bin/python3 "$PWD/tests/integration/access/encryption/kms.py" /proc/self/cwd >"$MACHINES/kms.log" 2>&1 &
kms=$!
env -C "$private" python3 "$PWD/tests/integration/access/security/audit_sink.py" >"$MACHINES/events" 2>&1 &
sink=$!
check "a KMS plugin listens" eventually 30 test -S "$private/kms.sock"
before=$(permissions)
check "init" on one skiff init --disable ingress,dns --timeout $((30 * PATIENCE))s || give_up

while read -r name id capabilities; do
    check_output "$name has a user of its own and a system call filter" \
        "^Uid:( $id){4} Gid:( $id){4} Groups: CapPrm: 0+$capabilities NoNewPrivs: 1 Seccomp: 2\$" status_of "$name"
    # The agent has only the filters that systemd adds for the restrictions in all these units.
    check "the filter is its own, beside systemd's" test "$(filters_of "$name")" -gt "$(filters_of agent)"
    check_empty "that user can read no key" on one sh -c "for file in /etc/kubernetes/*.conf /etc/kubernetes/pki/*.key /etc/kubernetes/pki/*.yaml; do
        setpriv --reuid $id --regid $id --clear-groups sh -c '! test -r \$0' \$file || exit; done"
done <<'TABLE'
etcd-lite 65521 [01]000000
apiserver 65522 0
controller-manager 65523 0
scheduler 60804 400
flow 65525 0
TABLE
check_lacks "no component has skipped a step" 'Not running as a user|without a system call filter|not implemented' on one journalctl -u 'skiff-*'
comes_to "a port below 1024 works" '^ok$' on one curl -sk https://127.0.0.1:259/healthz
check_lacks "flow has no key for the store" 'etcd-keyfile' on one pgrep -ax flow
comes_to "and still knows its leader" '^true$' eval 'k get --raw /flow/v1/components | jq ".. | select(.name? == \"store\").leader"'
check_output "beside the user's own metrics URL" '^etcd_server_is_leader 1' on one curl -s http://127.0.0.1:2381/metrics

check "a Secret is created" k create secret generic confined
check_output "the KMS plugin encrypts it" '^k8s:enc:kms:v2:vault:' stored_secret confined
comes_to "the audit log records it" '"name":"confined"' cat "$audit/audit.log"
comes_to "so does the webhook, which requires a client certificate" '"name":"confined"' cat "$MACHINES/events"
comes_to "the full log is rotated and compressed, and the old one deleted" '^audit-[-0-9T.]+log.gz, audit.log$' env LC_ALL=C ls -m -w 0 "$audit"
check_equal "the user's files and accounts are as they were" "$before" "$(permissions)"

check "root takes the store's files" on one sh -c 'systemctl stop skiff-etcd-lite && chown -R 0:0 /var/lib/etcd-lite && chmod 700 /var/lib/etcd-lite/data'
check "the store starts" on one systemctl start skiff-etcd-lite
check_output "as its user" '^Uid: 65521 ' status_of etcd-lite
check "and takes writes" eventually 30 k annotate secret confined --overwrite step=1
as_earlier_release() {
    sed -i /CAP_SETUID/d "$root/etc/systemd/system/skiff-etcd-lite.service" && on one sh -c 'systemctl daemon-reload && systemctl restart skiff-etcd-lite'
}
check "an earlier release's unit starts it" as_earlier_release
check_output "as root" '^Uid: 0 ' status_of etcd-lite
check "and it still takes writes" eventually 30 k annotate secret confined --overwrite step=2
check "an upgrade" on one skiff upgrade
check_output "confines it again" '^Uid: 65521 ' status_of etcd-lite

check "a reset" on one skiff reset --yes
check "leaves no broker" eventually 10 lacks skiff-broker on one ps -e
check_lacks "and systemd never waited for one" "final-sigterm' timed out" on one journalctl
kill "$kms" "$sink"
