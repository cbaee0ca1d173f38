#!/usr/bin/env bash
# `kubectl flow --load` gives the expected findings for every recording in tests/integration/flow/, and refuses other files. No sandbox is needed.
# suite: tier=quick seconds=56 covers=tools/flow,tests/integration/flow
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
export KUBECONFIG=/nonexistent
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
add_checks_of /usr/bin/python3 -B tests/integration/flow/messages.py
add_checks_of /usr/bin/python3 -B tests/integration/flow/replay.py

load() { build/bin/flow --load "$@"; }
zcat tests/integration/flow/version-1.json.gz >"$work/saved"
check_output "a file of version 1 is asked its own question" '^STUCK: Service web .*nothing listens' load "$work/saved"
check_output "or another one" '^Service web: .*Something is stuck' load "$work/saved" service/web
check_output "what it lacks is named" '^warning: the file lacks' load "$work/saved" namespace/cause-no-target-port
check_fails "and is not called missing" 'the file does not have' load "$work/saved" job/other
{ printf '\xef\xbb\xbf' && jq . "$work/saved" | sed 's/$/\r/'; } >"$work/edited"
check_equal "an editor's line endings and byte order mark change nothing" "$(load "$work/saved")" "$(load "$work/edited")"
jq '(.. | select(.containers?).containers[0].env) = [{name: "SETTING", value: "Zx81hunter2Qq"}]' "$work/saved" >"$work/private"
check "a file of an earlier release can be saved again" load "$work/private" --save "$work/masked"
check_output "it had a variable's value" Zx81hunter2Qq cat "$work/private"
check_lacks "which is now masked" Zx81hunter2Qq cat "$work/masked"
head -c 5000 "$work/saved" >"$work/cut"
check_fails "a file that is cut short is refused" 'not a complete file' load "$work/cut"
echo '{"kind": "Pod"}' >"$work/other"
check_fails "so is other JSON" 'not a complete file' load "$work/other"
jq '.version = 2' "$work/saved" >"$work/newer"
check_fails "a newer one" 'needs a newer kubectl-flow' load "$work/newer"
check_fails "an endless one" 'at most 128 MiB' load /dev/zero
check_fails "and a directory" 'Is a directory' load "$work"
ln -s saved "$work/link"
check_fails "--save replaces only a regular file" 'not a regular file' load "$work/saved" --save "$work/link"
check_fails "without a cluster it saves nothing" 'the API server at' build/bin/flow --kubeconfig /dev/null --server http://127.0.0.1:1 --save "$work/saved"
check "and leaves the old file" cmp "$work/saved" <(zcat tests/integration/flow/version-1.json.gz)
. tests/tools/kubectl.sh
cat >"$work/edge.yaml" <<'END'
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: edge, labels: &labels {app.kubernetes.io/name: ingress-nginx}}
spec: {selector: {matchLabels: *labels}, template: {metadata: {labels: *labels}, spec: {containers: [{name: app, image: app}]}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec: {ingressClassName: nginx, defaultBackend: {resource: {kind: Bucket, name: pages}}}
END
# shellcheck disable=SC2016 # its own shell expands these
check_output "a user's own ingress-nginx is found by its labels" 'Its controller seems to be Deployment default/edge' \
    build/bin/skiff test --nodes 1 -- sh -c '"$0" create -f "$1" && "$0" rollout status deployment/edge && sleep 11 && build/bin/flow ingress/web' \
    "$KUBECTL" "$work/edge.yaml"
finish
