#!/bin/bash
# tests/tools/power_cut.py accepts a program that syncs correctly, and catches each missing sync.
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
set -u
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
tool=tests/tools/power_cut.py
DIR=$(mktemp -d)
trap 'rm -rf "$DIR"' EXIT

record() { # shell commands that replace the file "state"
    rm -rf "$DIR/data" && mkdir "$DIR/data" && echo old >"$DIR/data/state"
    $tool record "$DIR/recording" "$DIR/data" sh -c "d=$DIR/data; $1" && $tool mark "$DIR/recording" new
}
# The file is whole, and new once that has been acknowledged.
cut() {
    $tool check --states 80 "$DIR/recording" "$DIR/cut" sh -c \
        'case $(cat "$0/state"),$(cat "$MARKS") in new,* | old,) ;; *) exit 1 ;; esac' "$DIR/cut"
}

record 'echo new >$d/tmp; sync $d/tmp; mv $d/tmp $d/state; sync $d'
check "the recording explains the directory" $tool verify "$DIR/recording"
check_output "an atomic, synced replacement passes" '80 states passed' cut
record 'echo new >$d/tmp; mv $d/tmp $d/state; sync $d'
check_fails "a rename of an unsynced file is caught" 'failed in state' cut
record 'echo new >$d/tmp; sync $d/tmp; mv $d/tmp $d/state'
check_fails "an unsynced directory is caught" 'failed in state' cut
record 'echo new >$d/state; sync $d/state'
check_fails "overwriting in place is caught" 'failed in state' cut
finish
