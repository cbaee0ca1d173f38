#!/usr/bin/env bash
# Each field of the Gateway API has a case in the suite integration-gateway-fields, for each kind of backend.
# suite: tier=quick seconds=1 covers=addons/ingress-controller,common/ingress,tests/integration/network/gateway-fields
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
cases=tests/integration/network/gateway-fields
with_line() { node $cases/missing.js <(sed "$1" $cases/fields.txt); }

check_empty "each field has a case, and each case a field" node $cases/missing.js $cases/fields.txt
check_output "a new field needs a case" '^no case: HTTPRoute rules.timeouts.idle, ExternalName' \
    with_line '/^HTTPRoute/a\  rules.timeouts.idle'
check_output "a case needs a field" '^no such field: Gateway listeners.port' with_line '/listeners.port/d'
finish
