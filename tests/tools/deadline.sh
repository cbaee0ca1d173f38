# shellcheck shell=bash
# Runs one suite under a deadline. Sourced by run-suites, never run.

# usual_seconds NAME LOGS: how long the suite says that it takes, according to the list that tests/run has written into that directory.
usual_seconds() { cat "$2/suites" 2>/dev/null | awk -v name="$1" '$1 == name {found = $3} END {print found ? found : 60}'; }

# end_session PID: ends all processes of the session that PID leads. The leader is killed last, because tests/tools/apart must clean up.
end_session() {
    local tries
    pkill -TERM --session "$1" || return 0
    for ((tries = 0; tries < 50; tries++)); do
        pgrep --session "$1" --runstates R,S,D,T >/dev/null || return 0
        ((tries != 25)) || pgrep --session "$1" | grep -vx "$1" | xargs -r kill -KILL
        sleep 0.2
    done 2>/dev/null
    pkill -KILL --session "$1"
}

# watch_suite PID LOG SECONDS: ends the suite when it has printed nothing for that long, or at its deadline, and says why in LOG.late.
# While the file $SUITE_YIELDS exists, the suite gets only the processor time that others leave, so it may last as long as the whole run.
# Its time then starts again whenever another suite adds its line to the results beside LOG.
watch_suite() {
    local began=$SECONDS changed=$SECONDS size last_size=0 results last_results=0 reason=''
    local deadline=${TEST_DEADLINE:-$(($3 > 675 * PATIENCE ? $3 : 675 * PATIENCE))}
    while [ -z "$reason" ]; do
        sleep 3
        kill -0 "$1" 2>/dev/null || return 0
        size=$(stat -c %s "$2")
        [ "$size" = "$last_size" ] || changed=$SECONDS last_size=$size
        if [ -e "$SUITE_YIELDS" ]; then
            results=$(stat -c %s "${2%/*}/results")
            [ "$results" = "$last_results" ] || began=$SECONDS changed=$SECONDS last_results=$results
        fi
        ((SECONDS - changed < $3)) || reason="it printed nothing for $3 s"
        ((SECONDS - began < deadline)) || reason="it did not finish in $deadline s"
    done
    {
        echo "  FAIL  the suite ends in time: $reason"
        {
            [ ! -s "$SUITE_WAITS_FOR" ] || echo "It was last waiting for: $(head -n 3 "$SUITE_WAITS_FOR")"
            echo "Its processes were:"
            ps --sid "$1" --forest --width 200 -o etime,stat,args
        } | sed 's/^/        | /'
    } >"$2.late"
    end_session "$1"
}

# run_with_deadline NAME LOG COMMAND...: returns the command's status. Its output goes to a file, because a process that it leaves behind
# would keep a pipe open. With LIVE=1, the file is shown as it grows.
run_with_deadline() {
    local log=$2 status watcher viewer=''
    local -x SUITE_WAITS_FOR SUITE_YIELDS
    SUITE_WAITS_FOR=$(realpath "$log").waiting
    SUITE_YIELDS=$(realpath "$log").yields
    : >"$log"
    rm -f "$log.late" "$SUITE_YIELDS"
    setsid "${@:3}" </dev/null >>"$log" 2>&1 &
    suite_pid=$!
    watch_suite "$suite_pid" "$log" $(((300 + 3 * $(usual_seconds "$1" "${log%/*}")) * PATIENCE / 4)) &>/dev/null &
    watcher=$!
    disown "$watcher"
    if [ -n "${LIVE:-}" ]; then
        tail -n +1 -s 0.2 --pid="$suite_pid" -f "$log" &
        viewer=$!
    fi
    wait "$suite_pid" 2>/dev/null
    status=$?
    kill -KILL "$watcher" 2>/dev/null # with SIGTERM just after its start, it would run our EXIT trap
    end_session "$suite_pid"
    suite_pid=''
    [ -z "$viewer" ] || wait "$viewer"
    if [ -e "$log.late" ]; then
        cat "$log.late" >>"$log"
        [ -z "${LIVE:-}" ] || cat "$log.late"
        status=124
    fi
    rm -f "$log.late" "$SUITE_WAITS_FOR" "$SUITE_YIELDS"
    return "$status"
}
