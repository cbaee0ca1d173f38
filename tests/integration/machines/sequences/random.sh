# shellcheck shell=bash disable=SC2154
# What the random sequences share. They set `seed` and `steps`.
picks=0

# pick VARIABLE CHOICE...: bash's RANDOM differs between its releases.
pick() {
    local hash
    hash=$(md5sum <<<"$seed $picks")
    picks=$((picks + 1))
    printf -v "$1" %s "${@:2 + 16#${hash:0:7} % ($# - 1):1}"
}

# As check, but a failure ends the run, because later steps would fail with it.
must() {
    check "$@" && return
    on "${target:-one}" skiff status
    k describe pods 2>/dev/null | tail -n 15
    on "${target:-one}" journalctl --no-pager -n 40 -u 'skiff-*' | cut -c 1-300
    echo "To repeat this run: $0 $seed $steps"
    finish
    exit 1
}

reboot_machine() { cut_power "$1" && power_on "$1" && on "$1" busybox arping -q -U -c 1 -w 0 -I eth0 "${ADDRESS[$1]}"; has_booted "$1"; }
