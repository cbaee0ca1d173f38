# shellcheck shell=bash
# A control plane and a worker get broken and good packages, and go back. EARLIER_PACKAGE names the package of a release to start from.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh
prepare_machines
earlier=${EARLIER_PACKAGE:-$PACKAGE}
PACKAGE=$earlier new_machine one 192.0.2.10
PACKAGE=$earlier new_machine two 192.0.2.20
must "init" on one skiff init --disable ingress
must "a worker joins" join_cluster two
must "and runs a pod" start_pod web two Always 0
KEPT=/usr/lib/skiff.kept/ INSTALLED=/usr/lib/skiff/bin/

check_output "a package whose skiff command crashes" 'Starting the earlier programs' install_variant two crashes_at_once skiff
check "leaves units that do not need it" on two systemctl restart skiff-kubelet
check_output "a kubelet that crashes later is rolled back" 'was rolled back' install_variant two crashes_later kubelet
check "to the earlier one" runs_with two kubelet $KEPT

build_variant one crashes_at_once apiserver
must "a package with a broken apiserver is unpacked" on one dpkg --force-unsafe-io --unpack /root/variant.deb
cut_power one && power_on one
recovers "after a power cut the earlier programs run" k create configmap first
check_output "and configuring the package keeps them" 'was rolled back' on one dpkg --configure skiff
check_fails "status says why" 'PROBLEM +changes .*apiserver does not work' on one skiff status

for machine in two one; do
    must "$machine installs a good package" eval "install_variant $machine true && runs_with $machine kubelet $INSTALLED"
done
must "the new store takes a write" k create configmap second
for machine in two one; do
    must "$machine goes back on request" on $machine skiff rollback
    check "to the earlier programs" runs_with $machine kubelet $KEPT
    check_fails "and no further" 'no earlier change' on $machine skiff rollback
done
must "new pods start" start_pod later two Always 0
cut_power one && power_on one
recovers "after a boot all writes are there" k get configmap first second
check "in the earlier store" runs_with one etcd-lite $KEPT
recovers "status finds nothing wrong" on one skiff status
must "upgrade goes forward again" on one skiff upgrade
check "to the installed programs" runs_with one etcd-lite $INSTALLED
must "the worker installs the earlier package" install_package two "$earlier"
check "and runs it" runs_with two kubelet $INSTALLED
check_output "its pod has never been restarted" '^started$' diary two web
finish
