# shellcheck shell=bash
# Services that run on this computer beside the hosts, and that are off until `up` starts them. Sourced by lib.sh, never run.

define_service() {
    [[ -d $SERVICE/$1 ]] || install -D -m 644 /dev/null "$SERVICE/$1/down"
    ln -sfn "$DEPLOY/services/$1" "$SERVICE/$1/run"
}

# start_service NAME [SETTINGS]: restarts it if it runs with other settings, which may be any text.
start_service() {
    local directory=$SERVICE/$1
    [[ ! -e $directory/settings || $(<"$directory/settings") == "${2:-}" ]] || stop_service "$1"
    echo "${2:-}" >"$directory/settings"
    rm -f "$directory/down"
    see=$RUN/supervisor.log wait_for 20 "the supervisor of $1" sv up "$directory"
}

service_is_down() { [[ $(sv status "$SERVICE/$1") != run:* ]]; }
stop_service() {
    : >"$SERVICE/$1/down"
    sv down "$SERVICE/$1" >/dev/null || true
    wait_for 20 "the end of $1" service_is_down "$1"
}
