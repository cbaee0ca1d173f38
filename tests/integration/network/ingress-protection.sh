#!/usr/bin/env bash
# A request for protection is enforced, or it blocks: client certificates, verified backends, mistyped rules, and the subjects of
# ingress-nginx's security advisories. The real controller and its nginx run against a control plane without nodes.
# Usage: [PARTS='paths ...'] ingress-protection.sh [SEED [COUNT]], which are those of the generated request paths.
# suite: tier=ci seconds=68 covers=addons/ingress-controller
[ "${1:-}" != --help ] || { sed -n '2,4s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh
. tests/integration/network/ingress-protection/setup.sh
export SEED=${1:-1} COUNT=${2:-4000}
start_controller || { finish; exit; }
for part in ${PARTS:-gateway backends mistakes config-map advisories paths tenants}; do
    echo "# $part"
    # shellcheck disable=SC1090
    . "tests/integration/network/ingress-protection/$part.sh"
done
check_lacks "no Lua code has failed" 'runtime error|lua entry thread aborted|failed to run' cat "$WORK/controller.log"
finish
