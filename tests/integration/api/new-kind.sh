#!/usr/bin/env bash
# A kind, its rules and a subresource take lines in one file and in one schema (new-kind/), and nothing else.
# suite: tier=full seconds=3 needs=uninstrumented covers=apiserver
# It needs uninstrumented programs, because it compiles its own.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_APISERVER_PROGRAM=build/bin/tests/apiserver-with-batons
check "an apiserver builds with them" make -s $CP_APISERVER_PROGRAM || { finish; exit; }
CP_SINGLE=1 control_plane_start "$(mktemp -d)" "${SKIFF_TEST_PORT:-25760}" || exit 1
kubectl=$(tests/tools/kubectl)
baton=/apis/coordination.k8s.io/v1/namespaces/default/batons/a
apply() { "$kubectl" apply "${@:2}" -f - <<<"# YAML"$'\n'"{apiVersion: coordination.k8s.io/v1, kind: Baton, metadata: {name: a}, spec: $1}"; }
patch() { api_get "$baton/$1" '[.spec.runner, .spec.laps, .status.lap]' -X PATCH -H 'Content-Type: application/merge-patch+json' -d "$2"; }

check_output "kubectl explains it" 'Who carries it' "$kubectl" explain baton.spec.runner
check_fails "its rules hold" 'spec.laps: Invalid value: 0' apply '{runner: first, laps: 0}'
check_fails "unknown fields are refused" 'unknown field "spec.lane"' apply '{runner: first, lane: 1}'
check_output "it is applied" 'serverside-applied' apply '{runner: first, color: Red}' --server-side
check_output "it has its columns" '^a +first$' "$kubectl" get batons
check_fails "what may not change stays" 'spec.color: .*immutable' apply '{runner: first, color: Blue}' --server-side
all='{"spec":{"runner":"second","laps":9},"status":{"lap":2}}'
check_equal "a subresource changes its own part, and defaults are there" '["second",4,null]' "$(patch handover "$all")"
check_equal "so does status" '["second",4,2]' "$(patch status "$all")"
check_equal "it speaks protobuf" 200 "$(api_status $baton -H 'Accept: application/vnd.kubernetes.protobuf')"
check_output "it is deleted" 'deleted' "$kubectl" delete baton a
finish
