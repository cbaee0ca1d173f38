# shellcheck shell=bash
# Pauses the containers of pods for the duration of a command.
export CONTAINERD_NAMESPACE=k8s.io

select_tasks() { # a regular expression for their state, container...
    local id state
    ctr tasks list | while read -r id _ state; do
        [[ ! $state =~ ^($1)$ || " ${*:2} " != *" $id "* ]] || echo "$id"
    done
    return "${PIPESTATUS[0]}"
}

# This asks containerd, because a pod's status in the API may be behind.
list_running_containers() { # NAMESPACE/POD...
    local pod containers filters=()
    for pod; do
        filters+=("labels.\"io.cri-containerd.kind\"==container,labels.\"io.kubernetes.pod.namespace\"==\"${pod%/*}\",labels.\"io.kubernetes.pod.name\"==\"${pod#*/}\"")
    done
    (($# == 0)) || { containers=$(ctr containers list --quiet "${filters[@]}") && select_tasks RUNNING "${containers//$'\n'/ }"; }
}

for_tasks() { printf '%s\n' "${@:2}" | xargs --no-run-if-empty --max-args=1 --max-procs=8 ctr tasks "$1"; } # action, container...

# The state decides, because ctr also fails for a container that has exited or was never paused.
resume_containers() { # container...
    local paused
    for_tasks resume "$@" 2>/dev/null || { paused=$(select_tasks 'PAUSED|PAUSING|UNKNOWN' "$@") && [[ -z $paused ]]; }
}

# Takes over when its input ends without a line, which also happens if the caller is killed.
guard_containers() { # container...
    read -r || until resume_containers "$@"; do sleep 1; done
}

# while_paused COMMAND NAMESPACE/POD...: fails without running the command if a container cannot be paused.
# A container that someone else has paused stays so.
while_paused() {
    local running containers guard tries=1 status=0
    running=$(list_running_containers "${@:2}") || return
    [[ -n $running ]] || { "$1"; return; }
    mapfile -t containers <<<"$running"
    exec {guard}> >(exec setsid --fork bash -c '. "$0" && guard_containers "$@"' "${BASH_SOURCE[0]}" "${containers[@]}" &>/dev/null)
    if for_tasks pause "${containers[@]}" >&2; then
        "$1" {guard}>&- || status=$?
    else
        echo "Cannot pause all containers that use volumes: ${containers[*]}" >&2
        status=1
    fi
    until resume_containers "${containers[@]}"; do
        ((tries++ < 5)) || die "Cannot resume all of the containers ${containers[*]}. The node keeps trying; see \`ctr -n k8s.io tasks list\`."
        sleep 0.5
    done
    (echo resumed >&"$guard") || true # someone may have killed the guard
    exec {guard}>&-
    return $status
}
