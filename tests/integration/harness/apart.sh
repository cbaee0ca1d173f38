#!/usr/bin/env bash
# A sandbox inside tests/tools/apart survives `make down` outside it, and a suite's clients compete with its pods as one group.
# suite: tier=full seconds=31 needs=host covers=deploy/down,deploy/lib.sh,tests/tools/apart
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
[[ -n ${1:-} ]] || exec tests/tools/apart bash "$0" outside # which stands for the user's machine

if [[ $1 == inside ]]; then
    . tests/tools/cluster.sh
    programs() { pgrep -x 'host-init|etcd-lite|apiserver|kubelet|haproxy' | xargs; }
    prerequisite "a sandbox starts" env NO_BUILD=1 NO_DEMO=1 deploy/up
    before=$(programs)
    touch build/sandbox-is-up
    eventually 60 test -e build/down-has-run
    check_equal "its programs keep running" "$before" "$(programs)"
    check "it keeps its files, and answers" k get --raw /readyz
    check "its own make down succeeds" deploy/down
    check_empty "and stops its programs" sh -c "! pgrep -a -x 'host-init|etcd-lite|apiserver|kubelet|haproxy'"
    finish
    exit
fi

[[ -e /sys/fs/cgroup/cgroup.controllers ]] && cpu=/sys/fs/cgroup || cpu=/sys/fs/cgroup/cpu
check_lacks "a suite's processes are not beside the control group of its pods" "^$$\$" cat $cpu/cgroup.procs
check_output "they have a group of their own" "^$$\$" cat $cpu/init/cgroup.procs

# As in a user's checkout, build/cluster must be an ordinary directory, which `make down` can remove.
use_private_build_directory() {
    local directory
    for directory in build/{bin,tools,images,downloads,packages}; do
        [[ ! -d $directory ]] || mount --bind -o X-mount.mkdir "$directory" "build/cluster/$directory" || return
    done
    mount --rbind build/cluster/build build
}
prerequisite "build/ is replaced" use_private_build_directory
tests/tools/apart bash "$0" inside >build/inside.log 2>&1 &
inside=$!
is_up_or_has_ended() { [[ -e build/sandbox-is-up ]] || has_ended $inside; }
eventually 120 is_up_or_has_ended
check "make down succeeds beside it" deploy/down
touch build/down-has-run
wait $inside
add_checks_of cat build/inside.log
finish
