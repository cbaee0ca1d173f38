#!/usr/bin/env bash
# `skiff status` and `kubectl flow` name a node that is being avoided, and stop doing so when it is back.
# suite: tier=full seconds=60 needs=machines covers=tools/skiff/status,tools/flow/diagnosis/avoided_nodes.c
[ "${1:-}" != --help ] || { sed -n '2s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/advice.sh
flow() { build/bin/flow --kubeconfig "$MACHINES/kubeconfig" "$@"; }
HINT='Node two seems to be avoided: .* kube-proxy on one'

start_machines one=192.0.2.10 two=192.0.2.20
must "init" both on one skiff init -- import_busybox one
must "a worker joins" join_cluster two
must "an application runs on both machines" deploy_application
recovers "its pods answer" follows one two
on one skiff kubeconfig >"$MACHINES/kubeconfig"
pod=$(pod_field web two .metadata.name)

must "the worker loses its power" pull_plug two
for subject in node/two "pod/$pod" service/web; do comes_to "kubectl flow $subject names the avoided node" "$HINT" flow "$subject"; done
check_output "so does the path of a URL" "$HINT" flow http://web:8000/ --save "$MACHINES/saved"
check_output "and its saved file" "$HINT" build/bin/flow --load "$MACHINES/saved"
check_lacks "the other node is not named" 'Node one seems' flow node/one
must "the worker is declared lost" declare_lost two
check "settings can be changed meanwhile" apply_settings one 'scheduler: {extraArgs: {v: "1"}}'
cured one node-avoided,node-not-ready power_on two
recovers "kubectl flow stops naming the node" lacks 'avoided' flow node/two
finish
