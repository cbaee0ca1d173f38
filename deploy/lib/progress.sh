# shellcheck shell=bash
# Tells the user what a long script is doing. Sourced after lib.sh, never run.

PROGRESS_INTERVAL=5 # seconds

# report_progress WHAT PID: prints a line at every interval while that process lives. $details names a function that adds to the line.
report_progress() {
    local began=$SECONDS more
    set +e
    while sleep $PROGRESS_INTERVAL &>/dev/null && kill -0 "$2" 2>/dev/null; do
        more=$("${details:-true}" 2>/dev/null)
        printf '  %s, after %d s%s\n' "$1" $((SECONDS - began)) "${more:+: $more}"
    done
}

# [details=FUNCTION] step WHAT COMMAND...: runs the command, reports progress meanwhile, and prints how long it took. If the command
# fails, the script exits with WHAT in $current_step, and its trap must call stop_progress.
step() {
    local from
    from=$(date +%s%N)
    current_step=$1
    report_progress "$1" $$ 7>&- 9>&- & # without the caller's locks
    progress_pid=$!
    disown "$progress_pid"
    "${@:2}"
    stop_progress
    printf '%-46s %6d ms\n' "$current_step" $((($(date +%s%N) - from) / 1000000))
    current_step=
}

# SIGKILL, because a subshell that gets SIGTERM just after its start runs the script's EXIT trap.
stop_progress() {
    [[ -z ${progress_pid:-} ]] || kill -KILL "$progress_pid" 2>/dev/null || true
    progress_pid=
}
