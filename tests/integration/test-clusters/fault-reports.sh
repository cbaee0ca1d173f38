#!/usr/bin/env bash
# What `skiff test` says about its faults, its variables and a failed start, and what a seed repeats.
# suite: tier=full seconds=29 covers=tools/skiff,apiserver
# shellcheck disable=SC2016 # the commands' own shells expand these
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
ln -s "$(realpath "$KUBECTL")" "$work/kubectl"
PATH=$work:$PATH
export HOME=$work
unset GOFLAGS GOENV XDG_CONFIG_HOME
plain() { "$SKIFF" test --controllers=serviceaccount "$@"; }
under() { plain --faults <(printf -- '- %s\n' "$1") "${@:2}"; } # rule, option...
CREATE=(kubectl create deployment web --image=web)

for selector in 'resources: "pods, deploy"' 'resources: apps/v1/Deployment' 'names: default/web' 'clients: Kubectl'; do
    check_fails "a rule matches with $selector" 'failed under 1 fault' under "{fault: 500, $selector}" -- "${CREATE[@]}"
done
check_output "--spare takes spaces, and names a client that never came" '--spare Helm matched no client' \
    under 'fault: 500' --spare 'Helm, kubectl' -- "${CREATE[@]}"
check_output "a rule that never matched is named" 'rule 1 never matched: .*deploymnts' \
    under '{fault: 500, resources: deploymnts}' -- "${CREATE[@]}"
report=$LAST_OUTPUT
check_output "  with a warning that no fault fired" 'WARNING: NO FAULT WAS INJECTED' echo "$report"
check_output "  and the clients that there were" 'clients were: kubectl \(admin\)' echo "$report"
check_output "so is one that never fired" 'rule 1 matched, but injected no fault' under '{fault: 500, nth: 9}' -- "${CREATE[@]}"
check_lacks "a rule that has fired is not" 'warning|WARNING' under '{fault: slow, delay: 1ms}' -- "${CREATE[@]}"

check_fails "a failure lists the writes that were not repeated" 'did not repeat' under '{fault: 500, verbs: create, nth: 1}' -- \
    sh -c 'for name in repeated forgotten repeated; do kubectl create configmap $name; done; exit 1'
check_output "  first, and only those" '^Failed writes.* default/forgotten #1, [^#]*Other faults:.* default/repeated #1' \
    paste -s <(sed -n '/^Failed writes/,$p' <<<"$LAST_OUTPUT")
check_output "a write that would be refused anyway is not counted" 'passed under 0 faults' under '{fault: 500, verbs: create, nth: 2}' -- \
    sh -c 'kubectl create configmap twice && kubectl create configmap twice 2>&1 | grep "already exists"'

check_fails "--save-failure saves a failed run" "open it with --from $work/failed" \
    plain --save-failure "$work/failed" -- sh -c 'kubectl create configmap evidence; exit 1'
check "  which has the test's objects" plain --from "$work/failed" -- kubectl get configmap evidence
check "  and nothing after a success" plain --save-failure "$work/passed" -- true
check "  really nothing" test ! -e "$work/passed"

echo '{apiVersion: v1, kind: Namespace, metadata: {generateName: test-}}' >"$work/namespace.yaml"
generated() { under 'fault: none' "$@" -- kubectl create -f "$work/namespace.yaml" -f "$work/namespace.yaml" -o name 2>/dev/null; }
names=$(generated --seed 1 --save "$work/named")
check_equal "a seed repeats generated names" "$names" "$(generated --seed 1)"
check_equal "  which differ from each other, from another seed's and from a snapshot's" 6 \
    "$({ echo "$names" && generated --seed 2 && generated --seed 1 --from "$work/named"; } | sort -u | wc -l)"
check_output "a file of rules can give the seed" 'with --seed 42' plain --faults <(printf -- '- fault: none\n- seed: 42\n') -- true

echo '- fault: 500' >"$work/rules.yaml"
SKIFF_ENVTEST_FAULTS=$work/rules.yaml SKIFF_ENVTEST_SEED=5 check_fails "the variables for faults apply" 'under 1 fault, with --seed 5' \
    plain -- "${CREATE[@]}"
SKIFF_ENVTEST_SNAPSHOT=$work/failed check "so does the one for a snapshot" plain -- kubectl get configmap evidence
check_fails "the faults of a nested control plane count for the outer run" 'failed under 1 fault' \
    under 'fault: 500' -- "$SKIFF" test -- "${CREATE[@]}"
check_output "a patch version is reported" '"gitVersion":"v1.35.4\+' plain --kubernetes-version 1.35.4 -- kubectl get --raw /version
check_output "  also by the nodes" '^v1.35.4$' \
    plain --kubernetes-version 1.35.4 --nodes 1 -- kubectl get nodes -o 'jsonpath={..kubeletVersion}'

check_output "Go does not replay cached tests" '^-count=1$' plain -- printenv GOFLAGS
GOFLAGS='-race -count=3' check_output "  the user's count stays" '^-race -count=3$' plain -- printenv GOFLAGS
install -D /dev/stdin "$work/.config/go/env" <<<$'GOPROXY=off\nGOFLAGS=-mod=vendor'
check_output "  and so do flags from go env -w" '^-mod=vendor -count=1$' plain -- printenv GOFLAGS

check_fails "a failed start names its cause" 'storage.k8s.io/v1 must be on' plain --nodes 1 --runtime-config storage.k8s.io/v1=false -- true
check_fails "  also at a timeout" 'hollow-nodes.*leases' \
    plain --nodes 1 --runtime-config coordination.k8s.io/v1=false --timeout $((3 * PATIENCE))s -- true
finish
