#!/usr/bin/env bash
# Files that common/linux/durable.c writes into new directories survive every state that a power cut may leave.
# suite: tier=ci seconds=3 covers=common/linux
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
tool=tests/tools/power_cut.py
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

check "skiff creates the CAs" $tool record "$work/recording" "$work/disk" build/bin/skiff certs create-ca "$work/disk/etc/kubernetes/pki"
$tool mark "$work/recording" finished
check "the recording explains the directory" $tool verify "$work/recording"
# Each file is whole or absent, and all are there once the command has finished.
# shellcheck disable=SC2016
check_output "after a power cut, it can be repeated" '^40 states passed' $tool check --states 40 "$work/recording" "$work/cut" sh -ec '
    for file in $(cd "$0/disk" && find . -type f); do
        [ ! -e "$0/cut/$file" ] && [ ! -s "$MARKS" ] || cmp "$0/disk/$file" "$0/cut/$file"
    done
    build/bin/skiff certs create-ca "$0/cut/etc/kubernetes/pki"' "$work"
finish
