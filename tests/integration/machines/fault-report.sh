#!/usr/bin/env bash
# A packaged program crashes on a machine. The manual's report has the crash and no credential, and the release's symbols explain it.
# suite: tier=full seconds=16 needs=machines covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
root=$MACHINES/one
report=$root/root/skiff-report.txt

prepare_machines
new_machine one 192.0.2.10
check_output "a machine without a cluster writes a report too" 'not part of a cluster' on one skiff status --report -
mkdir -p "$root/etc/kubernetes"
cat >"$root/etc/kubernetes/skiff.yaml" <<'YAML'
# planted-comment
registries: {registry.test: {username: robot, password: planted-password}}
httpProxy: {url: "http://me:planted-proxy@192.0.2.1:3128"}
backup: {command: "true planted-command"}
YAML
check "skiff init" on one skiff init --disable ingress || { finish; exit; }
token=$(on one skiff token create --control-plane | grep -oE '[a-z0-9]{6}\.[a-z0-9]{16}::[0-9a-f:]+')
check "a Secret is created" k create secret generic database --from-literal=value=planted-secret
check "a component's log quotes it, and a join token" on one systemd-run --wait --unit=skiff-flow echo "quoted: planted-secret $token"

# The crash is on purpose, so it must not fail this suite.
crash() { on one systemctl kill --signal=SEGV --kill-whom=main skiff-scheduler; }
has_crashed() { on one journalctl --unit skiff-scheduler | grep -qE 'code=(killed|dumped)|==ABORTING'; }
check "the scheduler crashes" crash
check "and the journal has that" eventually 30 has_crashed
[ -z "${SKIFF_FAULT_LOG:-}" ] || sed -e '/^scheduler\[/d; /Sanitizer: SEGV/,/==ABORTING/d' "$SKIFF_FAULT_LOG" >"$MACHINES/faults"
[ -z "${SKIFF_FAULT_LOG:-}" ] || cat "$MACHINES/faults" >"$SKIFF_FAULT_LOG"

check_output "the manual's command writes a report" 'Wrote skiff-report.txt' on one sh -c 'cd && skiff status --report skiff-report.txt'
check_equal "only its owner can read it" 600 "$(stat -c %a "$report")"
check_fails "an existing file is not replaced" 'File exists' on one skiff status --report /root/skiff-report.txt
for part in "Skiff v$(<VERSION)" '^containerd ' '^ok +API' 'username: robot' \
    'apiserver.*: I[0-9]{4} ' 'coredns.*\.log$' 'quoted: .removed. '; do
    check_output "the report has: $part" "$part" cat "$report"
done
credentials() {
    printf '%s\n' planted- "${token:7:16}" "${token##*:}"
    sed -n 's/.*secret: *//p' "$root/etc/kubernetes/pki/encryption.yaml" | tr -d '"'
    grep -hv -- ----- "$root"/etc/kubernetes/pki/*.key | grep -E '.{20}'
}
credentials_in_report() { grep -Ff <(credentials) "$report" || [ $? -eq 1 ]; }
check_empty "it has no credential" credentials_in_report

if [[ ${SAN:-} == @(1|thread) ]]; then
    crash_line='Sanitizer: SEGV' # they write their own reports
else
    crash_line='crashed: signal SIGSEGV'
    check_output "its crashes come first, in their order" "$crash_line\$" sed -n '/^==== Crashes/{n;p}' "$report"
    check "the symbols are packed" env OUT="$MACHINES" deploy/release/symbols
    tar -C "$MACHINES" -xf "$MACHINES"/skiff-symbols_*.tar.gz
    symbolize() { "$MACHINES/skiff-symbols/symbolize" <"$report"; }
    check_output "they name the functions of the stripped program" 'at scheduler\+0x[0-9a-f]+ main$' symbolize
fi

echo '{' >"$root/etc/kubernetes/skiff-state.json"
check_output "a damaged state does not prevent a report" "$crash_line" on one skiff status --report -
check_lacks "which has no password either" 'planted-(password|proxy|command)' echo "$LAST_OUTPUT"
finish
