#!/usr/bin/env bash
# `skiff test --save` and --from. integration-envtest starts a copy under envtest.
# suite: tier=ci seconds=14 covers=tools/skiff
cd "$(dirname "$0")/../../.." || exit 1
here=tests/integration/test-clusters
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
. tests/integration/test-clusters/service-routes/lib.sh
. tests/integration/test-clusters/snapshots/lib.sh
export KUBECTL
snapshot="$work/a snapshot"
from() { "$SKIFF" test --from "$@"; }

start_webhook
plane_start --nodes 2 --save "$snapshot"
check "a control plane is set up" $here/snapshots/set-up
register_webhook "service: {namespace: default, name: hook}, caBundle: $BUNDLE"
pods=$(k get pods -o json | jq '[.items[].status]')
plane_stop
check_equal "  and saved, for its owner only" 600 "$(stat -c %a "$snapshot")"
check_lacks "  without what was deleted" forgotten strings "$snapshot"
sum=$(sha256sum "$snapshot")

plane_start --from "$snapshot" --service "default/hook=$PORT"
check_refusal "a copy verifies a webhook by its saved CA bundle" 'from localhost'
check_equal "  its pods are unchanged" "$pods" "$(k get pods -o json | jq '[.items[].status]')"
check_copy "a copy"
check_output "a second copy beside it is independent" ' 2/2 ' from "$snapshot" -- "$KUBECTL" get deployment web
plane_stop
check "a copy can have more nodes" from "$snapshot" --nodes 3 -- "$KUBECTL" get node node-2
check_fails "  but not fewer" "keeps the snapshot's nodes" from "$snapshot" --nodes 1 -- true
check_fails "a failed command saves nothing" 'was not written' from "$snapshot" --save "$snapshot" -- false
check_equal "the file is unchanged" "$sum" "$(sha256sum "$snapshot")"
check "a copy can replace its snapshot" from "$snapshot" --skip-webhooks --save "$snapshot" -- true
check "  which remembers --skip-webhooks" from "$snapshot" -- "$KUBECTL" create secret generic a

echo notes >"$work/notes"
check_fails "another file is not replaced" 'not a snapshot' "$SKIFF" test --save "$work/notes" -- true
check_fails "  nor read" 'not a snapshot' from "$work/notes" -- true
check_fails "a missing directory is found before the command runs" 'cannot write' "$SKIFF" test --save "$work/no/file" -- false
damage() { cp "$snapshot" "$work/bad" && printf %s "$2" | dd of="$work/bad" bs=1 seek="$1" conv=notrunc status=none && from "$work/bad" -- true; }
check_fails "a newer format is refused" 'newer release' damage 15 9
check_fails "a newer release" 'newer release, v9' damage 18 9
check_fails "a damaged header" 'is damaged' damage 500 '!!'
check_fails "damaged objects" 'is damaged' damage 100000 damage
head -c -1 "$snapshot" >"$work/bad"
check_fails "a truncated file" 'is damaged: it has [0-9]+ bytes' from "$work/bad" -- true

gzip -dc $here/snapshots/format-1.gz >"$work/old"
plane_start --from "$work/old"
check_copy "a snapshot of format 1"
plane_stop

# The apiserver loads these on several threads, and skips their pages while it loads the built-in kinds.
many_kinds() { PYTHONPATH=tests/bench python3 -B -c "import sys, prepared; prepared.KINDS = 40; prepared.$1(*sys.argv[1:])" "$(grep -o '127.0.0.1:[0-9]*' "$KUBECONFIG")" "${KUBECONFIG%/*}"; }
plane_start --save "$snapshot" && many_kinds install && plane_stop && plane_start --from "$snapshot"
check "a copy with many CRDs has all their objects" many_kinds list_all
finish
