# shellcheck shell=bash
# Sourced, after lib.sh: control planes of `skiff test` that stay up while a suite uses them. Provides the directory $work.
SKIFF=$PWD/build/bin/skiff
work=$(mktemp -d)
plane_cleanup() {
    jobs -p | xargs -r kill 2>/dev/null
    wait
    rm -rf "$work"
}
trap plane_cleanup EXIT

# plane_start [OPTION...]: sets KUBECONFIG and PLANE, the process. Its messages go to $work/plane.log.
plane_start() {
    rm -f "$work/path"
    # shellcheck disable=SC2016 # that shell expands them
    "$SKIFF" test "$@" -- sh -c 'trap "exit 0" TERM; echo "$KUBECONFIG" >"$0"; while :; do sleep 0.1; done' "$work/path" 2>"$work/plane.log" &
    PLANE=$!
    eventually 20 test -s "$work/path" || { cat "$work/plane.log" && exit 1; }
    KUBECONFIG=$(<"$work/path")
    export KUBECONFIG
}

# Lets its command succeed.
plane_stop() { kill "$PLANE" && wait "$PLANE"; }
