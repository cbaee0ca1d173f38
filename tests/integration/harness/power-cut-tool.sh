#!/bin/bash
# tests/tools/power_cut.py accepts a program that syncs correctly, and catches each missing sync.
# suite: tier=full seconds=9 covers=tests/tools
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
set -u
cd "$(dirname "$0")/../../.." || exit 1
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

# libraft 0.22 writes a snapshot to a file that has no name yet.
record_unnamed() { # what Python does before it links the file
    record "cd \$d; /usr/bin/python3 -Sc \"import os; f = os.open('.', os.O_TMPFILE | os.O_WRONLY, 0o644); os.write(f, b'new'); $1
os.link(f'/proc/self/fd/{f}', 'tmp', dst_dir_fd=os.open('.', os.O_RDONLY))\"; mv \$d/tmp \$d/state; sync \$d"
}
record_unnamed 'os.fsync(f)'
check "a file that gets its name later is explained" $tool verify "$DIR/recording"
check_output "it passes if it was synced" '80 states passed' cut
record_unnamed pass
check_fails "and is caught if not" 'failed in state' cut
finish
