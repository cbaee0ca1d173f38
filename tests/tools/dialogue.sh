# shellcheck shell=bash
# Sourced by suites that type into an attached container. They have a folder $WORK.

# with_line COMMAND...: somebody has typed a line, and may go on (on file 7): an attached container's output ends with its input.
with_line() {
    rm -f "$WORK/keys"
    mkfifo "$WORK/keys"
    exec 7<>"$WORK/keys"
    echo typed >&7
    "$@" <&7
}
# containerd passes on neither what is said before it has joined the output nor, on a busy machine, a container's very last words. So the
# container repeats its answer until a second line comes, which is typed when the answer has been seen.
answering() { echo "read x; until echo $1; read -t 1 y; do :; done"; }
in_dialogue() {
    local line
    with_line timeout 120 "$@" 2>&1 | while IFS= read -r line; do
        printf '%s\n' "${line%$'\r'}"
        [[ $line != *'typed '* ]] || echo heard 1<>"$WORK/keys"
    done
}
