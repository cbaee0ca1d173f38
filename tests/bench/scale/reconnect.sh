# shellcheck shell=bash
# All nodes lose their watches at once, dial again, list their pods and watch them. It follows the case "fill".
watches_are_back() { [[ $(grep -c '^reconnected' "$LOGS/hollow.log") -gt $1 ]]; }

reconnections=$(grep -c '^reconnected' "$LOGS/hollow.log")
hollow_latencies >/dev/null
begin_measuring
kill -USR2 "${PID[hollow]}"
POLL=0.05 wait_until watches_are_back "$reconnections" || return
end_measuring "All nodes reconnect" "$NODES" node
figure "  requests meanwhile, 99th percentile in ms" "$(hollow_latencies | cut -d' ' -f8)"
