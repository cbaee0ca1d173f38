#!/usr/bin/env bash
# `skiff test --faults`: each kind of fault, the report, wrong rules, and that a real cluster cannot have faults.
# suite: tier=ci seconds=3 covers=tools/skiff,apiserver,common/testing
# shellcheck disable=SC2016 # the commands' own shells expand these
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
here=tests/integration/test-clusters/faults
ln -s "$(realpath "$KUBECTL")" "$work/kubectl"
PATH=$work:$PATH
under_rules() { "$SKIFF" test --controllers=serviceaccount --faults $here/rules.yaml "$@"; }

add_checks_of under_rules --fault-log "$work/log" -- python3 -B $here/kinds.py
check_equal "every kind is in the log" '429 500 conflict lost-reply restart slow watch-end watch-expire watch-lag' \
    "$(awk -F '[ ]' '{sub(":", "", $2); print $2}' "$work/log" | sort -u | xargs)"
check_fails "a failed command gets the seed" 'failed under 1 fault, with --seed 7' under_rules --seed 7 --fault-log "$work/log" -- kubectl create configmap lost
check_output "  and the last faults" 'lost-reply: create configmaps default/lost #1, client kubectl' echo "$LAST_OUTPUT"
check "--spare" under_rules --spare helm,kubectl -- kubectl create configmap lost
check "SKIFF_SPARED_KUBECONFIG" under_rules -- sh -c 'KUBECONFIG=$SKIFF_SPARED_KUBECONFIG kubectl create configmap lost'
check_output "Skiff's components are spared" 'passed under 0 faults' "$SKIFF" test --nodes 1 --faults <(echo '- fault: 500') -- true
check_fails "a wrong rule is refused" 'rule 2: verb is not one of' "$SKIFF" test --faults <(printf -- '- fault: 500\n- {fault: 500, verb: get}') -- true
check_fails "an endless file too" 'at most 2 MiB' "$SKIFF" test --faults /dev/zero -- true
check_fails "a seed needs faults" 'need --faults' "$SKIFF" test --seed 1 -- true

apiserver_with() { env SKIFF_ENVTEST_FAULTS=all "$@" build/bin/apiserver --validate-only --etcd-servers=http://127.0.0.1:1 --cert-dir="$work/pki"; }
check_output "envtest's apiserver reads the variable" 'Injecting faults' apiserver_with SKIFF_TEST_PLANE=envtest
check_output "another one does not" 'Ignoring a variable' apiserver_with
check_output "nor one that skiff init has installed, whatever else is set" 'Ignoring a variable' apiserver_with SKIFF_TEST_PLANE=envtest SKIFF_FINGERPRINT=1
finish
