#!/usr/bin/env bash
# Types docs/tutorials/three-nodes.md for three machines with systemd. ssh and scp lead into them, and `docker` is their power switch.
# shellcheck disable=SC2317 # the page calls these functions
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/three-nodes-page.sh
start_machines skiff-1=192.0.2.11 skiff-2=192.0.2.12 skiff-3=192.0.2.13
{ cat /etc/hosts && printf '192.0.2.1%d skiff-%d\n' 1 1 2 2 3 3; } >"$MACHINES/hosts"
mount --bind "$MACHINES/hosts" /etc/hosts
unset {http,https}_proxy {HTTP,HTTPS}_PROXY
# The machines have no mirror, but they have the package's dependencies.
for machine in skiff-{1,2,3}; do
    printf '#!/bin/sh\n[ "$1" = update ] || exec dpkg --install "$3"\n' | install /dev/stdin "$MACHINES/$machine/usr/local/bin/apt-get"
done

# The page has a function `on` of its own.
with_machines() (
    . tests/tools/machines.sh
    ADDRESS=(["skiff-1"]=192.0.2.11 ["skiff-2"]=192.0.2.12 ["skiff-3"]=192.0.2.13)
    set +e
    "$@"
)
ssh() { with_machines on "$1" sh -c "cd && ${*:2}"; }
scp() { ssh "${2%:*}" "cat >${2#*:}" <"$PACKAGE"; }
docker() {
    local word
    for word; do
        [[ $word == skiff-? ]] || continue
        if [[ $1 == start ]]; then with_machines power_on "$word"; else with_machines is_off "$word" || with_machines cut_power "$word"; fi
    done
}
export -f with_machines ssh scp docker eventually prerequisite waiting_for pause
export PACKAGE PATH=$PWD/build/tools:$PATH

check "the page works when it is pasted" type_page "$MACHINES" 'Or start three virtual machines' 'Run the demo on three nodes' \
    'Call the API with curl' 'Kill the leader' 'The other two continue' 'Kill all three' && check_page_output "$MACHINES"
finish
