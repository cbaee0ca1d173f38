# shellcheck shell=bash disable=SC2016,SC2154
# One step of setting-sequences.sh.
VALUES=tests/integration/machines/settings/values.txt
declare -A CHANGES=()
values=() remaining=()

read_table() {
    local path scope changes line
    while IFS=$'\t' read -r path scope changes; do
        CHANGES[$path]=$changes
        [[ $target == one || $scope == machine ]] || continue
        while read -r line; do
            [[ ! $line =~ ${ONLY:-.} ]] || values+=("$line")
        done < <(grep "^$path |" $VALUES)
    done < <(build/bin/skiff settings json | jq -r '.[] | [.path, .scope, .changes] | @tsv')
}
settings_without_values() { printf '%s\n' "${!CHANGES[@]}" | sort | comm -3 - <(grep -v '^#' $VALUES | cut -d ' ' -f 1 | sort -u); }

# Most can go wrong where pods are stopped or the store is read, and least where a value is refused.
weight_of() { # line
    case ${CHANGES[${1%% *}]}$1 in
    *'| bad |'* | never*) echo 1 ;;
    freely*) echo 2 ;;
    *) echo 5 ;;
    esac
}

# Draws without putting back, so a long run has every value.
pick_value() {
    local index count
    [ ${#remaining[@]} -gt 0 ] || for line in "${values[@]}"; do
        for ((count = $(weight_of "$line"); count > 0; count--)); do remaining+=("$line"); done
    done
    pick index "${!remaining[@]}"
    line=${remaining[index]}
    unset 'remaining[index]'
}

set_up_cluster() {
    prepare_machines runc
    new_machine one 192.0.2.10
    prerequisite "the machine gets its CA" supply_ca
    etcd --data-dir "$MACHINES/etcd" --listen-client-urls http://192.0.2.1:2379 --advertise-client-urls http://192.0.2.1:2379 >"$MACHINES/etcd.log" 2>&1 &
    must "init" on one skiff init
    if [ "$target" != one ]; then
        new_machine "$target" 192.0.2.20
        must "a second machine joins" on "$target" sh -c "$(on one skiff token create)"
    fi
    must "the image is imported" on "$target" skiff image /root/busybox.tar
    must "the application is deployed" eventually 10 deploy_application
    write_user_files
    write_data
}

# with_value PATH JSON: a filter of settings.
with_value() { jq --arg path "$1" --argjson value "$2" 'setpath($path | split("."); $value)'; }

# The check finds the typo. It cannot know that a port is in use.
with_failing_setting() {
    case $1 in
    nothing) cat ;;
    typo) with_value scheduler.extraArg '{}' ;;
    kubelet) with_value nodeRegistration.kubeletExtraArgs.port 10256 ;;
    scheduler) with_value scheduler.extraArgs.secure-port 6443 ;;
    esac
}

is_settled() { on "$target" sh -c '! test -e /etc/systemd/system/skiff-rollback.service && ! grep -q \"trial\" /etc/kubernetes/skiff-state.json'; }
service_pids() { on "$target" systemctl show -P MainPID skiff-{etcd-lite,apiserver,controller-manager,scheduler,containerd,kubelet,kube-proxy}; }
upgrade() { on "$target" skiff upgrade --timeout $((20 * PATIENCE))s; }

interrupt_upgrade() { # how
    local delay
    pick delay 0.1 0.3 0.6 1 1.5 2 3 4 6 9
    echo "        a first attempt, with $1 after $delay s"
    on "$target" timeout --signal "${1/power/KILL}" "$delay" skiff upgrade >>"$MACHINES.log" 2>&1 </dev/null
    [ "$1" != power ] || must "the power is cut and returns" reboot_machine "$target"
    must "what was interrupted is rolled back" eventually 90 is_settled
    check_nothing_is_lost
} 2>>"$MACHINES.log"

# A flag is named with its extraArgs, or without its path in a component's own words.
expect_refusal() { # path
    local pids name=${1%Args.*}
    pids=$(service_pids)
    must "it is refused with the setting's name" fails_with "nothing was changed.*$name" upgrade
    echo "        ${LAST_OUTPUT##*skiff: }" | cut -c 1-250
    must "and no service was restarted" test "$pids" = "$(service_pids)"
}

give_up_change() { must "the change is given up" on "$target" skiff rollback --yes; }

take_back() { # settings
    put "$target" $SETTINGS <<<"$1"
    must "it is taken back" upgrade
}

expected_outcome() { # path, outcome, value
    if [[ $2 == good && ${CHANGES[$1]} == never || $target != one && $1 == nodeRegistration.enabled && $3 == false ]]; then
        echo bad
    elif [[ $2 == either || $1 == apiServer.extraArgs && $2 == good ]]; then # the latter drops an encryption configuration
        if on "$target" skiff upgrade --dry-run >/dev/null 2>&1; then echo good; else echo bad; fi
    else
        echo "$2"
    fi
}

try_doubtful_value() { # settings before
    local output
    if output=$(upgrade 2>&1 </dev/null); then
        echo "        it is applied"
        sleep 5 # for the harm to begin
        check_nothing_is_lost
        take_back "$1"
    else
        echo "        ${output##*skiff: }" | cut -c 1-250
        must "it is refused or rolled back" has_line 'nothing was changed|The change was rolled back' "$output"
        check_nothing_is_lost
        give_up_change
    fi
    check_everything
}

change_setting() {
    local path outcome value effect before wanted second=nothing interruption=nothing afterwards=stays
    IFS=$'\t' read -r path outcome value effect <<<"${1// | /$'\t'}"
    value=${value/ADDRESS/${ADDRESS[$target]}}
    value=${value/MACHINE/$target}
    if [ -z "${PLAIN:-}" ]; then
        pick second nothing nothing nothing nothing typo kubelet kubelet scheduler
        pick interruption nothing nothing nothing INT KILL power
        pick afterwards stays stays stays rollback
    fi
    [[ $target == one || $second != scheduler ]] || second=kubelet
    [[ $path != upgrade.rollback ]] || second=nothing
    echo "-- step $step, after $SECONDS s: $path: $value; fails too: $second; interrupted: $interruption; then: $afterwards"
    before=$(applied_settings)
    wanted=$(with_value "$path" "$value" <<<"$before")
    on "$target" cp /etc/kubernetes/containerd.toml /etc/mine/
    put "$target" $SETTINGS <<<"$wanted"
    outcome=$(expected_outcome "$path" "$outcome" "$value")
    if [ "$outcome" = bad ]; then
        expect_refusal "$path"
        give_up_change
        check_nothing_is_lost
        return
    fi
    if [ "$outcome" = doubtful ]; then
        try_doubtful_value "$before"
        return
    fi
    if [ "$second" != nothing ]; then
        with_failing_setting "$second" <<<"$wanted" | put "$target" $SETTINGS
        [ "$interruption" = nothing ] || interrupt_upgrade "$interruption"
        must "the change fails as a whole" fails_with 'nothing was changed|The change was rolled back' upgrade
        check_nothing_is_lost
        give_up_change
        check_everything
        return
    fi
    [ "$interruption" = nothing ] || interrupt_upgrade "$interruption"
    must "it is applied" upgrade
    must "the user's settings file is as it was written" test "$(on "$target" cat $SETTINGS)" = "$wanted"
    [ -z "$effect" ] || must "and has its effect" eventually 30 eval "$effect"
    if [ "$outcome" = briefly ]; then
        check_nothing_is_lost
        take_back "$before"
    elif [[ $afterwards == rollback && $(jq -S . <<<"$before") != "$(jq -S . <<<"$wanted")" ]]; then
        write_data
        roll_back "$path"
    fi
    check_everything
}

roll_back() { # path
    local output
    if output=$(on "$target" skiff rollback --yes 2>&1 </dev/null); then
        pass "it is rolled back on request"
    else
        echo "$output"
        must "only a change in one direction is not rolled back" test "${CHANGES[$1]}" = "in one direction only"
        must "and that is refused by the check" has_line 'unable to transform key' "$output"
    fi
}
