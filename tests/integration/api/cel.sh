#!/usr/bin/env bash
# The Common Expression Language beside the cases of its authors.
# suite: tier=quick seconds=2 covers=common/cel
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
make -s "${SAN_BUILD:-build}/bin/tests/cel-cases" && build/bin/tests/cel-cases tests/integration/api/cel/spec-tests.jsonl
