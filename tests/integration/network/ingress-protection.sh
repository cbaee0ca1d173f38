#!/usr/bin/env bash
# A request for protection is enforced, or it blocks: client certificates, verified backends, mistyped rules, and the subjects of
# ingress-nginx's security advisories. The real controller and its nginx run against a control plane without nodes.
[ "${1:-}" != --help ] || { sed -n '2,3s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh
. tests/integration/network/ingress-protection/setup.sh
start_controller || { finish; exit; }
for part in ${PARTS:-gateway backends mistakes config-map advisories}; do
    echo "# $part"
    # shellcheck disable=SC1090
    . "tests/integration/network/ingress-protection/$part.sh"
done
check_lacks "no Lua code has failed" 'runtime error|lua entry thread aborted|failed to run' cat "$WORK/controller.log"
finish
