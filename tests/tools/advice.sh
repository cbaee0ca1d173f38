# shellcheck shell=bash disable=SC2154
# Sourced after tests/lib.sh: follows the advice of `skiff status`. The problems are listed in tools/skiff/base/problems.c.
. tests/tools/machines.sh
. tests/tools/mishaps.sh
. tests/tools/changes.sh

# cured MACHINE PROBLEM[,PROBLEM...] REMEDY...: waits until status there reports these problems and no others, runs the remedy, and
# waits until status finds nothing wrong. The remedy takes its commands from that output. `healthy=NAME cured ...` asks another machine
# at the end. tests/unit/skiff/test_problems.c looks for these calls.
cured() {
    recovers "status on $1 reports $2" reports "$1" "$2"
    grep '^PROBLEM' "$MACHINES/status" | grep -v 'agent-task-failed]$' | sed 's/^/        /'
    must "its advice can be followed" "${@:3}"
    thaw_agents
    recovers "and then it finds nothing wrong on ${healthy:-$1}" on_clock "${healthy:-$1}" skiff status
}

# The agent reports the effects of other problems for a while, so its lines count only if they are expected. The same holds for
# avoided nodes, which come with every problem that silences a machine.
reports() {
    local found
    fails_with 'problems? found' on_clock "$1" skiff status >"$MACHINES/status"
    cat "$MACHINES/status"
    found=$(sed -n 's/^PROBLEM .* \[\([a-z-]*\)\]$/\1/p' "$MACHINES/status" | sort -u)
    [[ $2 == *agent-task-failed* ]] || found=$(grep -vx agent-task-failed <<<"$found")
    [[ $2 == *node-avoided* ]] || found=$(grep -vx node-avoided <<<"$found")
    expect "the problems" "$(sorted <<<"${2//,/ }")" "$(sorted <<<"$found")"
}

# advised PERL_REGEX: prints the first match in the reported problems, or fails.
advised() {
    grep -E '^(PROBLEM| )' "$MACHINES/status" | grep -oP -- "$1" | head -n 1 | grep . || { echo "the advice has no $1" >&2 && return 1; }
}

# type_in MACHINE COMMAND: on a terminal, where it answers questions with yes.
type_in() { on "$1" env SYSTEMD_PAGER=cat script -qec "$2" /dev/null <<<y; }

# follow MACHINE BEGINNING...: for each beginning, runs the advice's first command that has it, as it was printed.
follow() {
    local beginning command
    for beginning in "${@:2}"; do
        command=$(advised "(?<=\`)${beginning}[^\`]*(?=\`)") && type_in "$1" "$command" || return
    done
}

# follow_join MACHINE: runs there what the advised `skiff token create` prints on the control plane.
follow_join() {
    local create join
    create=$(advised '(?<=`)skiff token create[^`]*') && join=$(on "$at" sh -c "$create") && type_in "$1" "$join"
}

# both COMMAND... -- COMMAND...: a remedy of two steps.
both() {
    local first=()
    while [ "$1" != -- ]; do first+=("$1") && shift; done
    "${first[@]}" && "${@:2}"
}

signal() { on "$1" systemctl kill --kill-who=main --signal="$2" "skiff-$3"; } # machine, signal, component

# freeze_agent MACHINE: until the next remedy has run, the agent repairs nothing by itself. It does not hold the lock meanwhile.
frozen=()
freeze_agent() { on "$1" flock /run/skiff.lock systemctl kill --kill-who=main --signal=STOP skiff-agent && frozen+=("$1"); }
thaw_agents() {
    local machine
    for machine in "${frozen[@]}"; do signal "$machine" CONT agent; done
    frozen=()
}

# interrupted MACHINE PATTERN COMMAND: kills the command when it calls systemctl with arguments that match the shell pattern.
interrupted() {
    local wrapper=$MACHINES/$1/usr/local/bin/systemctl status
    install /dev/stdin "$wrapper" <<SH
#!/bin/sh
case "\$*" in $2) [ -z "\$INTERRUPT" ] || { kill -KILL "\$INTERRUPT"; exit 1; } ;; esac
exec /bin/systemctl "\$@"
SH
    on "$1" sh -c "export INTERRUPT=\$\$; exec $3"
    status=$?
    rm "$wrapper"
    expect "the exit status" 137 $status
}

# change_settings MACHINE LINE: the settings file has this line in place of the one that was added before.
change_settings() {
    local file=$MACHINES/$1/etc/kubernetes/skiff.yaml
    [ -e "$MACHINES/$1.settings" ] || cp "$file" "$MACHINES/$1.settings"
    cat "$MACHINES/$1.settings" - <<<"$2" >"$file"
}
apply_settings() { change_settings "$@" && on "$1" skiff upgrade; }

damage_store() {
    local segment
    on "$1" systemctl stop skiff-etcd-lite
    for segment in "$MACHINES/$1"/var/lib/etcd-lite/data/member/raft/0*; do
        printf '%064d' 0 | dd of="$segment" bs=1 seek=100 conv=notrunc status=none
    done
    on "$1" systemctl start --no-block skiff-etcd-lite
}

# The node controller would take most of a minute.
declare_lost() {
    k patch node "$1" --subresource status \
        -p '{"status": {"conditions": [{"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown"}]}}'
}

# block MACHINE HOOK RULE: a firewall that Skiff cannot analyse, because it sees the packets before routing or after it.
block() {
    on "$1" nft "add table ip test; add chain ip test wall {type filter hook $2 priority -150;}; add rule ip test wall $3 drop"
}
allow() { on "$1" nft "insert rule ip test wall $2 accept"; } # machine, rule
unblock() { on "$1" nft delete table ip test; }
