#!/usr/bin/env bash
# A scheduler or controller-manager whose Lease another instance has taken exits with an error, and leaves the Lease alone.
# suite: tier=ci seconds=2 covers=scheduler,controller-manager,common/client
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
trap 'control_plane_stop; rm -rf "$CP_DIR"' EXIT
CP_SINGLE=1
control_plane_prepare "$(mktemp -d)" "${SKIFF_TEST_PORT:-26440}"
control_plane_member 0
control_plane_apiserver 0
eventually 20 "${CURL[@]}" -fo /dev/null "$API/readyz" || exit 1

for program in scheduler controller-manager; do
    for time in lease-duration=10s renew-deadline=1s retry-period=0s; do
        check_fails "the $program refuses --leader-elect-$time" 'lease duration > renew deadline > retry period > 0' \
            "build/bin/$program" --kubeconfig="$KUBECONFIG" --validate-only "--leader-elect-$time"
    done
    lease=/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-$program
    "build/bin/$program" --kubeconfig="$KUBECONFIG" --secure-port=0 --leader-elect-retry-period=100ms 2>"$CP_DIR/$program.log" &
    pid=$!
    CP_PIDS+=("$pid")
    comes_to "the $program leads" '_' api_get "$lease" .spec.holderIdentity
    check_output "another instance takes the Lease of the $program" '^200$' api_status "$lease" -X PATCH \
        -H 'Content-Type: application/merge-patch+json' -d '{"spec":{"holderIdentity":"other","leaseDurationSeconds":3600}}'
    check "the $program exits" eventually 20 has_ended "$pid"
    has_ended "$pid" || kill -9 "$pid"
    wait "$pid"
    check_equal "the $program reports a failure, so that it is restarted" 1 $?
    check "the $program logs why" grep -q 'Leadership lost' "$CP_DIR/$program.log"
    check_output "the $program has not released the other's Lease" '^other$' api_get "$lease" .spec.holderIdentity
done
finish
