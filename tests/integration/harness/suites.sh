#!/usr/bin/env bash
# How suites are declared and chosen (tests/tools/suites), and that the tiers and the GitHub workflows leave none out.
# suite: tier=quick seconds=5 covers=tests/run,tests/tools/suites,.github,Makefile
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# A small tree with three suites.
mkdir -p "$work"/{tests/{tools,e2e/pods,unit/dns,integration/api},kubelet/pods,kubelet-plugin,addons/dns}
cp tests/tools/suites "$work/tests/tools/"
declare_suite() { printf '#!/bin/bash\n# suite: %s\n' "$2" >"$work/tests/$1"; }
declare_suite e2e/pods.sh 'tier=ci seconds=30 needs=cluster,ipv4 covers=kubelet/pods'
declare_suite integration/api/verbs.sh 'tier=full seconds=20 covers=kubelet-plugin'
declare_suite unit/run 'name=unit tier=quick seconds=40'
names() { "$work/tests/tools/suites" --names "$@" | xargs; }
check_equal "all suites are listed, by tier" "unit e2e-pods integration-verbs" "$(names)"
check_equal "--tier chooses tiers" "unit integration-verbs" "$(names --tier quick,full)"
check_equal "--without leaves out those with a need" "unit integration-verbs" "$(names --without ipv4)"
check_equal "--for takes a directory above what a suite covers" e2e-pods "$(names --for kubelet/)"
touch "$work/kubelet/pods/sync.c"
check_equal "--for takes a file below it" e2e-pods "$(names --for kubelet/pods/sync.c)"
check_equal "--for takes a suite's helpers" e2e-pods "$(names --for tests/e2e/pods)"
check_equal "--for finds a program's unit tests" unit-dns "$(names --for addons/dns)"
check_equal "shards are balanced" "unit, e2e-pods integration-verbs" "$(names --shard 1/2), $(names --shard 2/2)"
while IFS='|' read -r arguments message; do
    read -ra arguments <<<"$arguments"
    check_fails "${arguments[*]} is refused" "$message" "$work/tests/tools/suites" "${arguments[@]}"
done <<'EOF'
e2e-nothing|There is no suite e2e-nothing
--for nowhere|There is no directory or file nowhere
--for tests/tools|No suite matches
--tier slow|"slow" is not one of quick, ci, full, long
--shard 3/2|A shard is written like 2/6
--tier|--tier needs a value
EOF
while IFS='|' read -r declaration message; do
    declare_suite e2e/new.sh "$declaration"
    check_fails "the declaration \"$declaration\" is refused" "$message" "$work/tests/tools/suites"
done <<'EOF'
tier=ci|new.sh: a suite must declare its tier and its seconds
tier=nightly seconds=1|new.sh: "nightly" is not one of
tier=ci seconds=1 needs=clutser|new.sh: "clutser" is not one of
tier=ci seconds=1 covers=kublet|it covers kublet, which does not exist
tier=ci seconds=1 need=cluster|"need=cluster" is not a field
tier=ci seconds=1 name=unit|Two suites are called unit
EOF
echo '#!/bin/bash' >"$work/tests/e2e/new.sh"
check_fails "a suite without a declaration is refused" 'new.sh has no line' "$work/tests/tools/suites"

# The project's own suites.
check_lacks "the manual's example is not a suite" README tests/tools/suites --commands
shards=$(sed -n 's/^ *shard: \[\(.*\)\]$/\1/p' .github/workflows/test.yaml | tr -d ,)
check_equal "the workflow's shards hold each suite of make test-all once" "$(tests/run --list | sort)" \
    "$(for shard in $shards; do tests/run --list --shard "$shard"; done | sort)"
for name in $(tests/tools/suites --names --tier long); do
    check "the long suite $name is a target of make" grep -q "^$name:" Makefile
done
check_fails "make test refuses a long suite" 'make test-vm' env TEST_LOGS="$work/logs" tests/run test-vm
read -ra components < <(sed -n 's/^COMPONENTS := //p' Makefile)
in_ci=$(tests/tools/suites --tier quick,ci)
for component in "${components[@]}"; do
    check_output "a suite of CI covers $component" "[ ,/]$component(,|\$)" echo "$in_ci"
done
# Five or six suites run at a time. Within these sums, .ci/run keeps to 35 minutes on two cores of a 2.0 GHz Xeon.
declared_seconds() { tests/tools/suites --commands --tier "$1" | awk '{sum += $3} END {print sum}'; }
check "the quick tier is within its budget" test "$(declared_seconds quick)" -le 1150
check "and so is all of CI" test "$(declared_seconds quick,ci)" -le 5000
sections=$(sed -n 's/.*sections=(\(memory.*\))$/\1 store_bounds/p' tests/bench/run)
check_equal "each section of make bench is tested" "$(xargs -n 1 <<<"$sections" | sort)" \
    "$(tests/tools/suites --commands | cat - tests/conformance/run |
        sed -n 's|.* tests/integration/harness/bench.sh ||p' | xargs -n 1 | sort)"
finish
