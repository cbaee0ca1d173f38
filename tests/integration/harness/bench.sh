#!/usr/bin/env bash
# bench.sh SECTION...: these sections of `make bench` run at a tiny size and print all of their figures, whatever the values are.
# The section streams needs Kubernetes' servers, so `make conformance` runs it.
# suite: name=bench-api tier=full seconds=77 needs=uninstrumented covers=tests/bench arguments=api,clients,builds,custom,policies
# suite: name=bench-store tier=full seconds=127 needs=uninstrumented covers=tests/bench arguments=start,store,store_bounds,elections
# suite: name=bench-scale tier=full seconds=279 needs=uninstrumented covers=tests/bench arguments=controllers,failing,scale,proxy,envtest
# suite: name=bench-nodes tier=full seconds=275 needs=uninstrumented covers=tests/bench arguments=memory,machine,waterfall,boot,spans
# suite: name=bench-small-machine tier=full seconds=50 needs=uninstrumented covers=tests/bench arguments=small-machine
# suite: name=bench-failover tier=full seconds=105 needs=uninstrumented covers=tests/bench arguments=failover
# suite: name=bench-pods tier=full seconds=47 needs=cluster,uninstrumented,ipv4 covers=tests/bench arguments=pods,kubelet,flow,dns,ingress
# suite: name=bench-kind tier=full seconds=204 needs=host,docker,uninstrumented covers=tests/bench arguments=kind
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
for section; do
    check "the section $section measures all of its figures" env BENCH_SIZE=tiny tests/bench/run "$section" &&
        printf '%s\n' "$LAST_OUTPUT" | sed 's/^/        /'
done
finish
