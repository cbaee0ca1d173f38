#!/usr/bin/env bash
# Three control planes under systemd: for how long the floating address fails when its holder loses power or freezes.
# A client in their network asks ten times a second, and the figure is the time until its last failure has ended.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
if [ "${1:-}" != apart ]; then
    deploy/dependencies/tools --own-kubectl && deploy/images/build pause busybox dns ingress_controller &&
        exec tests/tools/apart bash "$0" apart
    exit 1
fi
. tests/lib.sh
. tests/bench/lib.sh
. tests/bench/figures.sh
. tests/tools/machines.sh
. tests/tools/floating-address.sh
WATCH_MS=$(sized 12000 8000)
row() { printf '  %-62s %8s %8s\n' "$1" "$([[ -z $1 ]] && echo "$2" || or_unmeasured "$2")" "$3"; }

api_answers() {
    curl -sf --noproxy '*' --max-time 0.5 --cacert "$MACHINES/one/etc/kubernetes/pki/ca.crt" -o /dev/null \
        --header "Authorization: Bearer $token" "https://$FLOATING:6443/api/v1/namespaces/default"
}

# seconds_until_steady BEGAN_MS COMMAND...: prints nothing if the command still fails at the end.
seconds_until_steady() {
    local recovered=$1
    while (($(now_ms) - $1 < WATCH_MS)); do
        if "${@:2}"; then recovered=${recovered:-$(now_ms)}; else recovered=; fi
        sleep 0.1
    done
    [ -z "$recovered" ] || awk -v ms=$((recovered - $1)) 'BEGIN {printf "%.1f", ms / 1000}'
}

is_whole() {
    local machine
    for machine in one two three; do is_candidate $machine || return; done
    has_one_holder $FLOATING && has_spread_ingress && api_answers && ingress_answers "http://$FLOATING/"
}

# measure EVENT COMMAND: the command gets the holder's name, which is left in `holder`.
measure() {
    local began
    prerequisite "the cluster is whole" eventually 60 is_whole
    holder=$(holders $FLOATING) began=$(now_ms)
    "$2" "$holder" >/dev/null &
    seconds_until_steady "$began" api_answers >"$MACHINES/api" &
    row "the Ingress, after $1 (s)" "$(seconds_until_steady "$began" ingress_answers "http://$FLOATING/" 0.5)" 5
    wait
    row "the API, after $1 (s)" "$(<"$MACHINES/api")" 5
}

prepare_machines
new_machine one 192.0.2.11
new_machine two 192.0.2.12
new_machine three 192.0.2.13
prerequisite "skiff init" on one skiff init --floating-address $FLOATING
join=$(on one skiff token create --control-plane)
prerequisite "two joins" on two sh -c "$join"
prerequisite "three joins" on three sh -c "$join"
save_kubeconfig one
prerequisite "a client may read" remote_kubectl create clusterrolebinding reader --clusterrole view --serviceaccount default:default
token=$(remote_kubectl create token default)

echo "The floating address of three control planes, when its holder fails"
row "" measured goal
measure "a freeze" freeze
set_frozen "$holder" 0
sleep "$(sized 20 5)" # the others avoid it for a while
measure "a power cut" pull_plug
