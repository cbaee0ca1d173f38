#!/usr/bin/env bash
# Lists and watches in every form and media type, with and without gzip, say what a GET of each object says.
# suite: tier=full seconds=22 covers=apiserver,common/json
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
WORK=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
CP_SINGLE=1 control_plane_start "$WORK/cp" 25900 || tail -n 20 "$WORK"/cp/*.log
python3 -B tests/integration/api/forms.py "$API" "$CP_DIR/pki"
