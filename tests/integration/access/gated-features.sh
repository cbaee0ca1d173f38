#!/usr/bin/env bash
# The apiserver's features that depend on the emulated version, each with its gate on and off (scenarios in entry/).
# suite: tier=ci seconds=13 covers=apiserver
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
exec bash tests/integration/access/entry.sh gates impersonation manifests
