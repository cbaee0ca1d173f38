#!/usr/bin/env bash
# npm's etcd3, unmodified, against three members over TLS with client certificates.
#   STORE=etcd tests/integration/store/etcd3-client.sh    holds the test itself against etcd
# suite: tier=full seconds=11 needs=clients covers=etcd-lite
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/store.sh
store_begin etcd3-client 21900

if ! modules=$(tests/tools/npm etcd3@1); then
    fail "the npm package etcd3 can be installed"
    finish
    exit
fi
hosts= extra=()
[ "${STORE:-}" != etcd ] || STORE_PROGRAM=etcd extra=(--log-level=error)
for i in 1 2 3; do
    hosts+="${hosts:+,}$(client $i)"
    store_start $i "${extra[@]}"
done
for i in 1 2 3; do check "member $i starts" eventually 15 healthy $i; done

ended=
while IFS= read -r line; do
    case $line in
    "ok "*) pass "${line#ok }" ;;
    "not ok "*) fail "${line#not ok }" ;;
    "done") ended=1 ;;
    *) printf '        | %s\n' "$line" ;;
    esac
done < <(HOSTS=$hosts CA=$DIR/ca.crt CERT=$DIR/client.crt KEY=$DIR/client.key MODULES=$modules \
    timeout $((90 * PATIENCE)) node tests/integration/store/etcd3-client.mjs 2>&1)
[ "$ended" ] || fail "the program comes to its end"
finish
