#!/usr/bin/env bash
# skiff does not take a key for missing, and replace it, because a call on its file has failed.
# suite: tier=ci seconds=1 covers=tools/skiff,common/linux
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/fail-calls.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
build_fail_calls "$work"
create_cas() { # the rule
    rm -f "$work"/rule.*
    echo "$*" >"$work/rule"
    "$FAIL_CALLS" "$work/rule" "$work/pki" "${BUILD:-build}/bin/skiff" certs create-ca "$work/pki"
}
keeps_keys() {
    local n last calls
    create_cas EIO 0 0 && calls=$(stat -c %s "$work/rule.count") || return
    for n in $(seq "$calls"); do
        for last in "$n" $((n + 1)) 1000; do
            create_cas EIO "$n" "$last"
            diff -r "$work/before" "$work/pki" || return
        done
    done
}

check "skiff creates the CAs" create_cas EIO 0 0
cp -r "$work/pki" "$work/before"
check "they stay as they are when it runs again and any call fails" keeps_keys
finish
