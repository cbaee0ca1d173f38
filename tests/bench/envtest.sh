#!/usr/bin/env bash
# envtest's start and stop, and the servers' memory: Skiff beside kube-apiserver and etcd, if `tests/conformance/build servers` has run.
# This takes the steps of controller-runtime's library, which asks each server for its health every 100 ms. The second row asks every
# 2 ms, which shows the servers' own time. Figures are medians of ROUNDS runs.
# Then a control plane is started from a snapshot, beside one run of installing its objects.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../.." || exit 1
. tests/bench/cgroups.sh
. tests/bench/figures.sh
. tests/tools/control-plane.sh
work=$(mktemp -d)
trap 'rm -rf "$work"; remove_groups' EXIT
deploy/dependencies/tools --own-kubectl && OUT=$work NO_BUILD=1 NO_ARCHIVE=1 deploy/package/envtest >/dev/null &&
    make_group "$BENCH_GROUPS/envtest/parent" || exit 1
API='' control_plane_pki "$work/pki"
cp "$work"/pki/{server,apiserver}.crt && cp "$work"/pki/{server,apiserver}.key
sides=("$work/envtest")
peer=$PWD/build/conformance/kubernetes/bin/kube-apiserver
if [[ -x $peer ]] && etcd=$(command -v etcd); then
    mkdir "$work/peer" && ln -s "$peer" "$etcd" "$work/peer/" && sides+=("$work/peer")
fi
KINDS=$(sized 250 5) python3 -B tests/bench/envtest.py "$work/pki" "$BENCH_GROUPS/envtest" "${ROUNDS:-$(sized 3 1)}" "${sides[@]}"
