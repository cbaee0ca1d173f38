#!/usr/bin/env bash
# `skiff test` as an ordinary user: the command's input, output and status, simulated nodes, and cleanup after signals.
# suite: tier=ci seconds=7 covers=tools/skiff,tools/hollow-nodes
# shellcheck disable=SC2016 # the commands' own shells expand these
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -rf "$work"' EXIT
temporary="$work/a, b $(printf '%0120d' 0)" # too long for a socket address
mkdir "$temporary"
cp build/bin/{skiff,etcd-lite,apiserver,controller-manager,scheduler,hollow-nodes} "$work"
chown -R 65534 "$work"
skiff_test=(setpriv --reuid=65534 --regid=65534 --clear-groups env TMPDIR="$temporary" "$work/skiff" test)

leftovers() { ls -A "$temporary" && { pgrep -af "^$work/" || (($? == 1)); }; }
status_of() {
    "${skiff_test[@]}" "$@" 2>&1
    echo "status $?"
}
# Leaves a control plane running in a process group of its own, and sets pid and KUBECONFIG.
start() {
    rm -f "$work/path"
    setsid "${skiff_test[@]}" "$@" -- sh -c 'trap "exit 7" TERM; echo "$KUBECONFIG" >"$0"; while :; do sleep 0.1; done' "$work/path" 2>"$work/log" &
    pid=$!
    eventually 20 test -s "$work/path" || { cat "$work/log" && exit 1; }
    KUBECONFIG=$(<"$work/path")
    export KUBECONFIG
}

check_equal "input, arguments and exit status pass through" $'in\n$a b --help\nstatus 3' \
    "$(status_of -- sh -c 'cat; echo "$0 $1"; exit 3' '$a b' --help <<<in)"
check_output "a missing command" 'status 127' status_of -- "$work/missing"
check_fails "no command" 'usage: skiff test' "${skiff_test[@]}" --nodes 1
check_fails "a wrong number of nodes" 'from 0 to 5000' "${skiff_test[@]}" --nodes 1x -- true
check_fails "a component's error is shown" '"nonsense" is not in the list' "${skiff_test[@]}" --controllers nonsense -- true
check "two run at once, whatever ETCD_* says" env ETCD_INITIAL_CLUSTER=wrong "${skiff_test[@]}" -- "$work/skiff" test -- true
check_empty "nothing is left" leftovers

start --nodes 3
check_equal "the nodes are ready when the command starts" 3 "$(k get nodes | grep -cw Ready)"
check_equal "other users cannot read the directory" 700 "$(stat -c %a "${KUBECONFIG%/*}")"
k create deployment web --image=web --replicas=5 >/dev/null
k create job once --image=once >/dev/null
k run single --image=single --restart=Never --overrides='{"spec":{"initContainers":[{"name":"i","image":"i"}]}}' >/dev/null
check "a Deployment becomes ready" k rollout status deployment/web --timeout=120s
check "a Job completes" k wait --for=condition=Complete job/once --timeout=120s
comes_to "a pod with an init container runs" '1/1 +Running' k get pod single
check_empty "its log is empty" k logs single
check_fails "exec says why it cannot work" 'is simulated' k exec single -- true
check "a pod can be deleted" k delete pod single --timeout=120s
kill "$pid"
wait "$pid"
check_equal "the command handles SIGTERM" 7 $?
check_empty "  and nothing is left" leftovers

for group in '' -; do
    start --nodes 1
    command=$(pgrep -xP "$pid" sh) || exit 1
    kill -KILL -- "$group$pid"
    wait "$pid" 2>/dev/null
    check "nothing is left after SIGKILL${group:+ to the process group}" eventually 10 prints_nothing leftovers
    check "  and the command has exited" eventually 10 test ! -e "/proc/$command/exe"
done

start
kill -KILL "$(pgrep -xP "$pid" scheduler)"
comes_to "a component that dies is reported" 'scheduler has stopped' cat "$work/log"
kill "$pid"
wait "$pid"
check_equal "  and fails the run" 125 $?
finish
