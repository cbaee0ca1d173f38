#!/usr/bin/env bash
# Every download is in deploy/dependencies/downloads.txt, a changed file is refused, no install script runs, and a program of Debian's
# testing release falls back to stable. The scripts run in a copy of deploy/, against servers on loopback.
# suite: tier=full seconds=17 needs=host covers=deploy/dependencies
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
[ "${1:-}" = apart ] || exec tests/tools/apart bash "$0" apart
. tests/lib.sh
. tests/integration/install/downloads/servers.sh
work=$PWD/build/cluster/downloads
SERVED=$work/served copy=$work/checkout
list=$copy/deploy/dependencies/downloads.txt installed=$copy/build/downloads
mkdir -p "$copy" "$work"/{probe,layer/lib,stand-ins} && cp -r deploy VERSION "$copy" || exit 1
unset {http,https}_proxy {HTTP,HTTPS}_PROXY APT_CONFIG
export PATH=$PATH:$PWD/build/tools/npm.package/usr/bin npm_config_userconfig=/dev/null npm_config_registry=$SERVER
export npm_config_update_notifier=false npm_config_fetch_retries=0

echo "-- the list"
unlisted() { python3 tests/integration/install/downloads/unlisted.py "$1"; }
check_empty "no script downloads anything that is not listed, and no row is out of date" unlisted .
mkdir -p "$work/bypass/deploy/dependencies" && : >"$work/bypass/deploy/dependencies/downloads.txt"
printf '%s\n' 'npm install left-pad' 'npm ci' 'micromamba create -p x jq' 'pip install yq' 'go install a/b@latest' \
    'curl -LO https://dl.k8s.io/kubectl' 'use_own_apt lists sid' 'tests/tools/debian-root root forky' '  - uses: actions/cache@v5' \
    'FROM alpine:3' >"$work/bypass/script.sh"
check_equal "each of ten ways around the list is found" "$(seq 10)" "$(unlisted "$work/bypass" | cut -d: -f2)"

echo "-- npm"
fetch() { npm_config_cache=$(mktemp -d "$work/cache.XXXXXX") "$copy/deploy/dependencies/fetch" "$1"; }
lock_probe() { # version
    publish probe "$1" "$work/probe"
    jq -n --arg version "$1" '{dependencies: {probe: $version}}' >"$copy/package.json"
    jq --arg integrity "$INTEGRITY" '{lockfileVersion: 3, packages: {"": .,
        "node_modules/probe": {version: .dependencies.probe, $integrity, hasInstallScript: true}}}' \
        "$copy/package.json" >"$copy/package-lock.json"
}
probe_version() { jq -r .version "$(fetch probe)/node_modules/probe/package.json"; }
start_server >/dev/null || exit 1
check_fails "a name that is not listed is refused" '"probe" is not listed in deploy/dependencies/downloads.txt' fetch probe
echo "probe npm-lock probe 1.0.0 ./package-lock.json" >>"$list"
lock_probe 1.0.0
echo 'changed' >"$work/probe/index.js" && publish probe 1.0.0 "$work/probe"
check_fails "a package that differs from the lock file is refused" 'EINTEGRITY' fetch probe
check_empty "nothing of the refused package is installed" find "$installed" -mindepth 1 -type d
lock_probe 1.0.0
check_equal "the locked package is installed" 1.0.0 "$(probe_version)"
requests=$(wc -l <"$SERVED.log")
check_equal "an installed package is not downloaded again" "1.0.0 $requests" "$(probe_version) $(wc -l <"$SERVED.log")"
lock_probe 1.0.1
# shellcheck disable=SC2016
printf '#!/bin/sh\nmkdir -p "$3/node_modules/probe"; echo killed >&2; kill -KILL $PPID\n' | install /dev/stdin "$work/stand-ins/npm"
PATH=$work/stand-ins:$PATH check_fails "a changed lock file starts a new installation, which is killed here" '^killed$' fetch probe
check_equal "the killed installation is repeated" 1.0.1 "$(probe_version)"

if [[ $(dpkg --print-architecture) == amd64 ]]; then
    publish_layer() { # what its programs print
        (cd "$work" && for name in kubectl helm; do echo "echo $1" | install -D /dev/stdin $name/$name; done &&
            python3 -m zipfile -c layer/lib/layer.zip kubectl helm) && publish layer 1.0.0 "$work/layer"
    }
    publish_layer genuine
    sum=$(sha256sum <"$SERVED/files/layer-1.0.0.tgz" | cut -c-64)
    echo "layer npm-layer layer 1.0.0 $sum" >>"$list"
    check_output "an archive with the listed checksum is unpacked" '^genuine$' sh "$(fetch layer)/bin/helm"
    rm -r "$installed/layer" && publish_layer tampered
    check_fails "a tampered archive is refused, although the registry vouches for it" \
        "^Cannot install layer: layer-1.0.0.tgz has the SHA-256 [0-9a-f]{64}, but .*downloads.txt requires $sum" fetch layer
    check_empty "nothing of the tampered archive is installed" find "$installed" -name 'layer*' -type d
fi
check "no install script has run" test ! -e "$SERVED.ran"
check "npm alone does run that script" \
    sh -c "npm ci --prefix '$copy' --silent --cache '$work/cache' --no-audit --ignore-scripts=false && test -e '$SERVED.ran'"

echo "-- Debian"
. deploy/dependencies/downloads.sh
newer=$(listed_version kubectl) stable=$(listed_version debian-stable) api=$(cut -d. -f1,2 VERSION)
kubectl=$copy/build/tools/kubectl.package/usr/bin/kubectl
fetch_kubectl() { "$copy/deploy/package/debian-kubectl"; }
in_scripts() { bash -c ". '$copy/deploy/lib.sh' && . \$DEPLOY/package/target.sh && choose_target && $1"; }
check "apt uses the mirror" use_mirror || { finish; exit; }
check_fails "without any release, kubectl is not installed" "kubectl cannot be downloaded from Debian $stable" fetch_kubectl
offer "$stable" 1.30.0 2.0
check_fails "the node image is not built without the security archive" "security archive, $stable-security, cannot be downloaded" \
    in_scripts ". \$DEPLOY/node-image/base.sh && make_base '$work/base'"
offer "$stable-security" 1.30.1 2.0
check_output "an unavailable release falls back to stable" "^Using the kubectl of Debian $stable instead" fetch_kubectl
check_output "the package is from the security archive" '^1\.30\.1$' "$kubectl"
offer "$newer" "$api.0" 9.9
check_output "a package that needs a newer C library is not used" "^The kubectl of Debian $newer needs libc6 9\.9, but" fetch_kubectl
check_output "the fallback names its disadvantage" '^Warning: kubectl 1\.30 is outside the supported version skew' echo "$LAST_OUTPUT"
offer "$newer" "$api.0" 2.0
check "the listed release is tried again after a fallback" fetch_kubectl
check_output "its package replaces the fallback" "^$api\.0$" "$kubectl"
check_output "the SBOM's inventory names the origin" "^pkg:deb/debian/kubectl@$api\.0\?arch=.*&distro=debian-[0-9]+$" \
    in_scripts '. $DEPLOY/package/inventory.sh && kubectl_purls'
check_fails "a malformed CONTAINERD_RELEASE is refused" '^CONTAINERD_RELEASE must be a release of Debian' \
    env CONTAINERD_RELEASE='2.1 main' "$copy/deploy/node-image/build"
finish
