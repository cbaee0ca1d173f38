#!/usr/bin/env bash
# tests/integration/install/kind.sh [STEP...]: the node image under unmodified kind and Docker. `make test-kind` runs all steps, with two releases of kind.
#   STEP       of: tutorial three-nodes objects settings fields versions docker cni compose restart prepared prepared-docker set-ups
#              failover three-restarts three-chaos three-interrupted three-slow; by default the first two
#   ONLY=REGEX chooses among the set-ups in tests/platform/kind/set-ups/table.txt
#   KIND=sid   the kind of Debian unstable instead of Debian 13's; KIND=0.23.0 takes that release from conda-forge
#   IMAGE_IS_BUILT=1   uses the node image that is in build/
#   DEBUG=1    keeps a cluster that fails, and opens a shell at the end
# suite: tier=full seconds=403 needs=host,docker covers=deploy/node-image,tools/skiff,tests/platform/kind
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
if [ "${1:-}" != apart ]; then
    { deploy/install tests/packages.txt deploy/dependencies/packages-docker.txt dnsmasq-base && tests/platform/kind/fetch trixie "${KIND:-trixie}" && tests/tools/helm &&
        { [ -n "${IMAGE_IS_BUILT:-}" ] || NO_LOAD=1 deploy/node-image/build; } && deploy/images/build busybox demo; } >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
. tests/lib.sh
. tests/platform/kind/lib.sh
. tests/platform/kind/cluster.sh
. tests/platform/kind/steps.sh
. tests/platform/kind/fields.sh
. tests/platform/kind/objects.sh
. tests/platform/kind/prepared.sh
. tests/platform/kind/three.sh
. tests/platform/kind/versions.sh
check "a Docker engine loads the node image" prepare_engine || { finish; exit; }
[ $# -gt 0 ] || set -- tutorial three-nodes
kind --version
call_steps "$@"
[ -z "${DEBUG:-}" ] || bash
finish
