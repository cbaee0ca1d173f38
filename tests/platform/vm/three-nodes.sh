#!/usr/bin/env bash
# tests/platform/vm/three-nodes.sh [STEP...]: part of `make test-vm`. Types docs/tutorials/three-nodes.md for three virtual machines with
# Debian 13 and 1 GB of memory, which share a floating address. Then each of them loses its power in turn.
#   STEP      only these of: boot page power_cuts
#   DEBUG=1   opens a shell at the end, while the machines still run
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0" && exit; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-keepalived
PACKAGE=$image/skiff_1.0.0_amd64.deb
if [ "${1:-}" != apart ]; then
    { deploy/install deploy/dependencies/packages-vm.txt mmdebstrap && deploy/package/prepare skiff && deploy/images/build demo &&
        deploy/dependencies/tools && NO_BUILD=1 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff &&
        tests/platform/vm/debian-image "$image" "$PACKAGE" keepalived; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
. tests/platform/vm/debian-machines.sh
. tests/tools/three-nodes-page.sh
MACHINES=(skiff-1 skiff-2 skiff-3)
ADDRESS=(["skiff-1"]=192.0.2.11 ["skiff-2"]=192.0.2.12 ["skiff-3"]=192.0.2.13)
FLOATING=192.0.2.100
VM_MEMORY=1024
KUBECONFIG=$run/skiff.kubeconfig
unset {http,https}_proxy {HTTP,HTTPS}_PROXY

# The page's ssh, scp and docker, which is the machines' power switch.
page_ssh() { on "$@"; }
page_scp() { local target=${*: -1} && copy_to "${target%:*}" "$PACKAGE" "${target#*:}"; }
page_docker() {
    local word
    for word; do
        [[ $word == skiff-? ]] || continue
        if [[ $1 == start ]]; then restore_power "$word"; else cut_power "$word"; fi
    done
}

step_boot() {
    local name
    choose_qemu
    for name in "${MACHINES[@]}"; do
        check "$name is switched on" switch_on "$name" || return
    done
    for name in "${MACHINES[@]}"; do
        check "$name boots" eventually 150 has_booted "$name" || return
        patient_settings | on "$name" install -D /dev/stdin /etc/kubernetes/skiff.yaml
    done
}

step_page() {
    local name
    for name in ssh scp docker; do
        printf '#!/bin/bash\nPATH=%q exec %q apart page_%s "$@"\n' "$PATH" "$0" $name | install -D /dev/stdin "$run/bin/$name"
    done
    PATH=$run/bin:$PWD/build/tools:$PATH PATIENCE=$((5 * PATIENCE)) check "the page works when it is pasted" type_page "$run" \
        'Or start three virtual machines' 'Run the demo on three nodes' 'Call the API with curl' 'Kill the leader' \
        'The other two continue' 'Kill all three' || return
    check_page_output "$run"
}

is_healthy() { on "$1" skiff status; }
write_note() { k create configmap "$1" --dry-run=client -o yaml | k apply --request-timeout=20s -f -; }
demo_answers() { curl -sSf --max-time 20 -H 'Host: my-nest-app.local' "http://$FLOATING/" | grep 'Hello from'; }
has_one_holder() { # of these machines
    local name
    [[ $(for name; do on "$name" ip -o address show to $FLOATING; done | wc -l) == 1 ]]
}

step_power_cuts() {
    local name others began
    for name in "${MACHINES[@]}"; do
        check "$name reports no problem" eventually 200 is_healthy "$name" || return
    done
    for name in "${MACHINES[@]}"; do
        mapfile -t others < <(printf '%s\n' "${MACHINES[@]}" | grep -vx "$name")
        began=$SECONDS
        check "$name loses its power" cut_power "$name"
        check "  the API takes a write at the floating address" eventually 30 write_note "without-$name"
        check "  the demo answers there" eventually 30 demo_answers
        echo "        after $((SECONDS - began)) s"
        check "  one of the others has the address" eventually 30 has_one_holder "${others[@]}"
        check "  it is switched on" restore_power "$name"
        check "  and boots, and no unit fails" eventually 200 has_booted "$name" || return
        check "  and reports no problem" eventually 200 is_healthy "$name" || return
        check "  its own apiserver has what was written meanwhile" \
            k --server "https://${ADDRESS[$name]}:6443" get configmap "without-$name"
        check "  still only one machine has the address" eventually 30 has_one_holder "${MACHINES[@]}"
    done
    check "nothing that was written is lost" k get configmaps note "${MACHINES[@]/#/without-}"
    check "all replicas of the demo return" k -n my-nest-app rollout status deployment/my-nest-app --timeout=200s
}

[[ ${1:-} != @(on|page_*) ]] || { "$@"; exit; }
[ $# -gt 0 ] || set -- boot page power_cuts
run_steps "$@"
