#!/usr/bin/env bash
# `make test-everything` continues where it was interrupted, and reports success only for what has passed on the commit.
# suite: tier=full seconds=5 covers=tests/everything,tests/tools/steps.sh,tests/tools/run-suites
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# A checkout whose targets have two steps each. A file in build/ makes a step fail or interrupts it.
mkdir -p "$work"/{build,tests/tools}
cp tests/{everything,lib.sh} "$work/tests/"
cp tests/tools/{steps.sh,run-suites,deadline.sh,faults,report.py} "$work/tests/tools/"
cd "$work" || exit 1
echo build >.gitignore
install -D /bin/true deploy/install
cat >Makefile <<'END'
up:
	@mkdir -p build/cluster/pki
down:
	@rm -rf build/cluster
test-everything:
	@tests/everything
test-all:
	@mkdir -p build/test-logs && printf '%s\n' 'one ./part suite-1' 'two ./part suite-2' >build/queue && : >build/test-logs/results
	@tests/tools/run-suites build/queue && awk '{p += $$2; f += $$3} END {print p " passed, " f " failed"}' build/test-logs/results
%:
	@./target $@ $(FOCUS)
END
install /dev/stdin target <<'END'
#!/bin/bash
. tests/lib.sh
. tests/tools/steps.sh
step first ./part "$1-1"
[ $# -gt 1 ] || step second ./part "$1-2"
finish
END
install /dev/stdin part <<'END'
#!/bin/bash
. tests/lib.sh
echo "$1" >>build/ran
trap 'exit 130' INT
[ ! -e "build/interrupt-$1" ] || kill -INT 0
[ ! -e "build/edit-$1" ] || touch edited
check "$1" test ! -e "build/fail-$1"
finish
END
commit() { git add --all && git -c user.name=test -c user.email=test@example.com commit --quiet --allow-empty --message test; }
git init --quiet && commit
first=$(git rev-parse HEAD)
unset MAKEFLAGS SUITE TEST_LOGS
everything() { : >build/ran && env --default-signal=INT setsid --fork --wait make -s test-everything "$@"; }
ran() { xargs <build/ran; }

touch build/{fail-suite-2,fail-test-vm-1,interrupt-test-kind-2}
check_fails "an interrupted run prints its table" "^test-kind +0:00:0. +not finished +${first:0:8}\$" everything
table=$LAST_OUTPUT
check_equal "it went on after failures, and stopped at the interruption" \
    "suite-1 suite-2 test-vm-1 test-vm-2 test-kind-1 test-kind-2" "$(ran)"
check_output "the table has the failure" '^test-vm .* 1 passed, 1 failed ' echo "$table"
check_output "and what has not run" '^fuzz .* not run' echo "$table"
rm build/{fail,interrupt}-*
check_output "the next run counts the checks of both" '^22 passed, 0 failed$' everything
check_output "and repeats only what had not passed" '^suite-2 test-vm-1 test-kind-2 test-upgrade-1 ' ran
check "it removes its sandbox" test ! -e build/cluster
check "a third run passes" everything
check_empty "without running anything" cat build/ran

commit
second=$(git rev-parse HEAD)
check_fails "results do not count on another commit" '^0 passed, 11 failed$' everything DRY_RUN=1
check_output "SUITE chooses targets, and other settings cannot shorten them" '^2 passed, 0 failed$' everything SUITE=chaos FOCUS=x
check_output "SINCE accepts the earlier results" "^fuzz .* ${first:0:8}\$" everything SINCE="$first"
check_output "beside the new ones" "^chaos .* ${second:0:8}\$" echo "$LAST_OUTPUT"
touch build/fail-fuzz-2
check_fails "a target fails on the new commit" '^1 passed, 1 failed$' everything SUITE=fuzz
check_fails "an earlier success does not hide that" '^fuzz .* 1 failed' everything SINCE="$first"

make -s up
check_fails "the user's sandbox is not used" 'Remove yours' everything SUITE=conformance
check "or removed" test -d build/cluster/pki
touch build/edit-churn-1
check_fails "a change during the run discards its results" '^churn .* not finished' everything SUITE=churn
check_fails "uncommitted changes are refused" '\?\? edited' everything
check_fails "and so is an unknown target" 'There is no target test-nothing' everything SUITE=test-nothing
check_fails "and an unknown commit" 'is not this commit or an earlier one' everything SINCE=nothing
finish
