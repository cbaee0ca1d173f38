#!/usr/bin/env bash
# Changes of settings that could delete or strand what the user has made: add-ons beside the user's own objects, a failed change of the
# encryption, another containerd.root, the backup from before an upgrade, an external etcd, and the user's files at a reset.
# setting-sequences.sh tries every setting. FIRST_PACKAGE=skiff.deb sets the machine up with an earlier release.
# The argument `data` or `node` chooses a part.
# suite: name=integration-setting-changes tier=ci seconds=120 needs=machines covers=tools/skiff arguments=data
# suite: name=integration-setting-changes-node tier=full seconds=290 needs=machines covers=tools/skiff arguments=node
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
root=$MACHINES/one
PKI=/etc/kubernetes/pki
put() { on one sh -c 'mkdir -p "${0%/*}" && cat >"$0.new" && mv "$0.new" "$0"' "$1"; }
upgrade() { on one skiff upgrade --timeout $((20 * PATIENCE))s "$@"; }
change() { add_settings "$1" && upgrade "${@:2}"; }

start_machines one=192.0.2.10
[ -z "${FIRST_PACKAGE:-}" ] || must "the earlier release is installed" install_package one "$FIRST_PACKAGE"
mkdir -p "$root$PKI"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3000 -subj /CN=company -keyout "$root$PKI/ca.key" -out "$root$PKI/ca.crt" 2>/dev/null
echo '# Mine.' >"$(settings_file)"
must "init" on one skiff init
[ -z "${FIRST_PACKAGE:-}" ] || must "and is upgraded" install_package one "$PACKAGE"
must "an image is imported" on one skiff image /root/busybox.tar
remember_settings
cp "$root$PKI/ca.crt" "$root$PKI/ca.key" "$MACHINES/"

[ "${1:-}" = node ] || . tests/integration/machines/settings/addons.sh
[ "${1:-}" = data ] || . tests/integration/machines/settings/node.sh
[ "${1:-}" != node ] || { finish; exit; }
. tests/integration/machines/settings/store.sh

echo "-- the user's files"
echo '# Edited.' >>"$(settings_file)"
remember_settings
check_lacks "a reset would not delete them" 'Would delete.*(skiff.yaml|/ca\.(crt|key))$' on one skiff reset --dry-run
on one mkdir -p /root/tmp/.skiff-restore-one.incomplete /var/lib/skiff/backups/.skiff-restore-one.incomplete
check_equal "but it would delete what killed restores have left" 2 \
    "$(on one env TMPDIR=/root/tmp skiff reset --dry-run | grep -c 'Would delete.*skiff-restore-one')"
check_output "it says that the settings will be used again" 'next .skiff init. or .skiff join. uses your settings' on one skiff reset --yes
check "the settings are as they were" has_remembered_settings
check "and so is the CA" sh -ec "cmp $MACHINES/ca.crt $root$PKI/ca.crt; cmp $MACHINES/ca.key $root$PKI/ca.key"
check_equal "Skiff's own keys are gone" 'ca.crt ca.key' "$(on one ls $PKI | xargs)"
echo 'addons: {ingress: false, dns: false}' >"$root/root/other.yaml"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 100 -subj /CN=company -keyout "$root$PKI/ca.key" -out "$root$PKI/ca.crt" 2>/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mine -keyout "$root$PKI/apiserver.key" -out "$root$PKI/apiserver.crt" 2>/dev/null
cp "$root$PKI/ca.crt" "$root$PKI/apiserver.crt" "$MACHINES/"
must "init with another settings file" on one skiff init --config /root/other.yaml --no-wait
check "sets the user's aside" cmp "$MACHINES/settings" "$(settings_file).supplied"
check "and a certificate that does not fit" cmp "$MACHINES/apiserver.crt" "$root$PKI/apiserver.crt.supplied"
check "a CA with little time left is not rewritten" cmp "$MACHINES/ca.crt" "$root$PKI/ca.crt"
check_output "unless that is asked for" 'kept as /etc/kubernetes/pki/ca.crt.supplied' on one skiff certs renew
check "then it is extended" openssl x509 -noout -checkend $((5 * YEAR)) -in "$root$PKI/ca.crt"
check "and the original is kept" cmp "$MACHINES/ca.crt" "$root$PKI/ca.crt.supplied"
finish
