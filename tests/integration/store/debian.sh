#!/bin/bash
# The store on the other Debian release, and beside members of this one. `make test-debian` runs all there. The last line is
# "N passed, N failed".
# suite: tier=full seconds=140 needs=host,uninstrumented covers=etcd-lite,tests/platform/debian
# It needs uninstrumented programs, because it compiles its own.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
# Its packages come by the network, which the tests don't have.
check "a root of the other Debian release" tests/platform/debian/root other store || { finish; exit; }
exec tests/tools/apart tests/platform/debian/run quick
