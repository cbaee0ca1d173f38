#!/usr/bin/env bash
# `skiff chaos` in the sandbox: the manual's example, that every fault is real and is undone, other clusters, and a search.
# suite: tier=full seconds=251 needs=cluster covers=tools/skiff
# shellcheck disable=SC2016 # the commands' own shells expand these
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/documented-commands.sh
test_namespace shop
work=$(mktemp -d)
trap 'deploy/skiff chaos --undo >/dev/null; k delete namespace shop --wait=false >/dev/null; rm -rf "$work"' EXIT
ln -s "$(realpath "$KUBECTL")" "$work/kubectl"
PATH=$work:$PWD/build/bin:$PATH
chaos() { skiff chaos --namespace shop --timeout $((60 * PATIENCE))s "$@"; }

mapfile -d '' page < <(documented_commands docs/tasks/chaos.md)
typed() { # how the command begins, more words
    local statement
    for statement in "${page[@]}"; do
        [[ $statement != "$1"* ]] || { bash -c "${statement%$'\n'} ${*:2}" && return || return; }
    done
    return 1
}
ingress_is_spread() {
    local nodes
    nodes=$(k -n ingress-nginx get pods -o 'jsonpath={.items[*].spec.nodeName}') && [[ $nodes == *worker-1* && $nodes == *worker-2* ]]
}
ingress_is_spread || k -n ingress-nginx delete pods --all >/dev/null # an earlier suite may have drained a node
check "each node has an ingress controller" eventually 30 ingress_is_spread
check "the example is installed" typed 'NAMESPACE=shop skiff example'
ingress=$(k -n ingress-nginx get service ingress-nginx-controller -o 'jsonpath={.spec.ports[0].nodePort}')
# Without the demo, the sandbox publishes only the node port. A busy machine may need more than five seconds, and each fault lasts ten.
options=(--probe "http://shop.localhost:$ingress/" --max-downtime 9s --timeout $((60 * PATIENCE))s)
check_fails "with one replica it fails" 'the probe was down for .* No other node had a pod of .*shop/shop' \
    typed 'skiff chaos --namespace' "${options[@]}" --faults pause-pod,power-off
check "it is corrected" typed 'kubectl --namespace shop patch'
check "  and rolled out" typed 'kubectl --namespace shop rollout'
check_output "then it passes" 'passed under' typed 'skiff chaos --namespace' "${options[@]}" --duration 1s --faults partition
check_output "  also a drain, a kill and a power cut" 'passed under 3 faults' \
    chaos "${options[@]}" --fault drain:shop/shop,kill:shop/shop,power-off:shop/shop --for 2s --fault-log "$work/log"
check_output "  whose timeline names the pods" 'drain worker.* was replaced on .*kill shop/shop-.* restarted.*power off .* restarted' \
    echo "${LAST_OUTPUT//$'\n'/ }"
check_output "  and which are in the log" '^[0-9-]{10}T[^ ]* power-off 2000ms: power off worker-[12]$' cat "$work/log"
check_output "the API is down without the store's majority" 'API down [3-9]|API down [0-9]{2}' \
    chaos --fault pause:etcd-lite@cp-1,cp-2 --for 6s
check_output "the store's leader can be named" 'kill etcd-lite on cp-[123] \(store-leader\)' chaos --fault kill:store-leader
uncordoned='case $(kubectl get node worker-1) in *SchedulingDisabled*) exit 9 ;; esac'
check_fails "--during sees a fault that is over afterwards" 'the command has exited with 9' \
    chaos --fault drain:worker-1 --for 3s --during -- sh -c "$uncordoned"

effects() {
    k get nodes -o 'jsonpath={range .items[?(@.spec.unschedulable)]}cordoned:{.metadata.name} {end}'
    on worker-1 ps -eo stat=,comm= | awk '/^T/ {print "paused:" $2}' | sort -u | xargs -r printf '%s '
    on cp-3 true 2>/dev/null || printf 'off:cp-3 '
    on worker-2 curl -sko /dev/null --connect-timeout $((2 * PATIENCE)) "https://$(bracketed "$cp_1"):6443/" || printf 'cut:worker-2 '
    echo .
}
cp_1=${HOST_PREFIX}11
hold_all() {
    rm -f "$work/held"
    skiff chaos --hold --fault pause:kubelet@worker-1,drain:worker-2,partition:worker-2,power-off:cp-3 --namespace none -- \
        sh -c 'touch "$0"; exec sleep 1000' "$work/held" >/dev/null 2>&1 &
}
hold_all
check "four faults are held" eventually 60 test -e "$work/held"
check_equal "  and are real" 'cordoned:worker-2 paused:kubelet off:cp-3 cut:worker-2 .' "$(effects)"
check_output "  another run leaves them alone" 'nothing to undo' chaos --undo
kill $! && wait $!
check_equal "SIGTERM ends the run" 143 $?
check_equal "  and undoes all" . "$(effects)"
hold_all
check "they are held again" eventually 60 test -e "$work/held"
kill -KILL $! && { wait $!; } 2>/dev/null
check_output "after SIGKILL the next run undoes them" 'Undoing what an earlier run has left: power off cp-3' \
    chaos --fault kill:scheduler-leader
check_equal "  all of them" . "$(effects)"

k cordon worker-1 >/dev/null
check_fails "a node that the user has cordoned is not drained" 'NO FAULT WAS INJECTED' chaos --fault drain:worker-1
check_equal "  and stays cordoned" 'cordoned:worker-1 .' "$(effects)"
k uncordon worker-1 >/dev/null

check_fails "another cluster is refused" 'refusing to touch the cluster' skiff test -- skiff chaos
sed 's/127.0.0.1:6443/127.0.0.1:1/' "$KUBECONFIG" >"$work/copy"
check_fails "  also one with the sandbox's CA" 'refusing to touch the cluster' chaos --kubeconfig "$work/copy"
check_fails "a wrong host is refused before any fault" '"cp-9" is not one of the hosts' chaos --fault kill:scheduler,power-off:cp-9

# A note in the container's own file system survives a pause, and not a kill.
for_each_pod() { echo "for pod in \$(kubectl -n shop get pods -o name); do kubectl -n shop exec \$pod -- $1 /tmp/note || exit; done"; }
reset="kubectl -n shop delete pods --all && kubectl -n shop rollout status deployment/shop && $(for_each_pod touch)"
cat >"$work/rules.yaml" <<'END'
- {fault: pause, target: shop/shop, for: 1s}
- {fault: kill, target: shop/shop, replica: 1}
END
check_fails "a search shrinks a loss of data to one fault" 'It fails when a pod of shop/shop is killed\.$' \
    chaos --faults "$work/rules.yaml" --search 1s --write-rules "$work/found.yaml" --setup "$reset" -- sh -c "$(for_each_pod cat)"
check_output "  which is in the file" '^- \{fault: kill, target: shop/shop, replica: 1\}$' cat "$work/found.yaml"
check_fails "the command that a search prints leaves out --fault and its --for" '^  skiff chaos .* --faults [^ ]*/named.yaml -- ' \
    chaos --fault drain:worker-1 --for 3s --search 1s --write-rules "$work/named.yaml" --during -- sh -c "$uncordoned"
check_lacks "  which that command would refuse" ' --for ' echo "$LAST_OUTPUT"
finish
