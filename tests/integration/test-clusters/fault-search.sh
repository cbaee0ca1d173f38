#!/usr/bin/env bash
# `skiff test --search` with tests that are broken, flaky, random or interrupted. faulty-operators.sh has the bugs that it must find.
# suite: tier=full seconds=40 covers=tools/skiff
# shellcheck disable=SC2016 # the commands' own shells expand these
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
ln -s "$(realpath "$KUBECTL")" "$work/kubectl"
PATH=$work:$PATH
printf -- '- {fault: 500, verbs: create, resources: secrets}\n- {fault: slow, delay: 1ms}\n' >"$work/rules.yaml"
search() ( # option..., script
    cd "$work" && exec "$SKIFF" test --controllers=serviceaccount --faults rules.yaml --seed 1 --search 1s "${@:1:$#-1}" -- sh -c "${*: -1}"
)

echo mine >"$work/faults-1.yaml"
check_fails "a test with random names shrinks" 'It fails when the 1st create of secrets \(of each name\) by kubectl is refused with 500' \
    search --save-failure failed 'kubectl create configmap c$$ && kubectl create secret generic s$$'
check_output "  the output of the failure is shown" 'failed to create secret' echo "$LAST_OUTPUT"
check_equal "  the rules go to a new file" 'mine - {fault: 500, clients: kubectl, verbs: create, resources: secrets, nth: 1} - seed: 1' \
    "$(grep -hv '^#' "$work"/faults-1{,-2}.yaml | paste -sd ' ')"
check_output "  and the failed run is saved" 'configmap/c[0-9]+' "$SKIFF" test --from "$work/failed" -- kubectl get configmaps -o name

cat >"$work/counter" <<'END'
kubectl create configmap c
for i in $(seq $((RANDOM % 4))); do kubectl patch configmap c --patch "data: {step: '$i'}"; done
kubectl patch configmap c --patch 'data: {phase: done}'
END
echo '- {fault: 500, verbs: patch, rate: 0.5}' >"$work/patches.yaml"
check_fails "a write is found by what it changes, however many come before" 'that sets data.phase=done is refused with 500' \
    search --faults patches.yaml --search 1m 'bash counter'
check_output "  and so always fails" 'reproduced the failure 10 times in 10' echo "$LAST_OUTPUT"

check_fails "a test that always fails is not searched" 'must pass without faults' search 'exit 7'
check_fails "nor is one that stays broken" 'cannot be shrunk' \
    search 'test -e broken || kubectl create secret generic s || touch broken; test ! -e broken'
check_fails "a failure that does not come again is not blamed on faults" 'no rules were found' \
    search 'kubectl get secrets; echo >>runs; test $(wc -l <runs) != 2'
check_fails "a search without any fault does not pass" 'NO FAULT WAS INJECTED' search true
check_output "one without a failure passes" 'no failure in [0-9]+ seeds? from 1, under [1-9]' search 'kubectl get secrets'
check_fails "--write-rules is checked first" 'cannot write its rules to /nowhere' search --write-rules /nowhere/rules.yaml true

search 'sleep 1000 & echo $! >>left; kubectl get secrets; [ $(wc -l <left) = 1 ] || wait' 2>"$work/log" &
has_two() { [[ $(wc -l <"$work/left") == 2 ]]; }
check "a run starts" eventually 20 has_two
kill "$(pgrep -P $! -x skiff || echo $!)"
wait $!
check_equal "SIGTERM ends the search" 143 $?
while read -r pid; do check "  and what each run has left behind" eventually 10 has_ended "$pid"; done <"$work/left"
finish
