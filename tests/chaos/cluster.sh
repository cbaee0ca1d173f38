#!/usr/bin/env bash
# tests/chaos/cluster.sh [SECONDS [SEED]]: a whole cluster under load, while programs are killed, hosts lose power or their network, disks
# stall and clocks jump. See tests/chaos/cluster/README.md. The logs stay in build/chaos/ after a failure, or with KEEP=1.
#   FAULTS="power clock"   injects only these faults
#   SABOTAGE=1             breaks each rule on purpose, and passes if the checks notice
#   SLOW=1                 with a slow network, slow disks and slow processors, and a cold start before the faults
#   INSTALLER=1            instead, builds clusters and cuts the power during each of skiff's commands
# suite: tier=full seconds=131 needs=host,examples covers=etcd-lite,apiserver,scheduler,controller-manager,kubelet
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
[ $# -gt 0 ] || set -- 10 1 # as in `make test-all`
seconds=$1 seed=${2:-$((RANDOM * 32768 + RANDOM))}
logs=$PWD/build/chaos/cluster-$seed-$$
python=(/usr/bin/python3 -B)
echo "seed $seed, faults for $seconds s: repeat with $0 $seconds $seed"

prepare() { # what needs the network or the compiler
    deploy/install tests/packages.txt && make -s all build/lib/chaos-clock.so && deploy/dependencies/tools && deploy/images/build &&
        IMAGES_ONLY=1 deploy/example postgresql
}
run() { tests/tools/apart "${python[@]}" tests/chaos/cluster/main.py "$seconds" "$seed" "$logs" 2>&1 | tee "$logs/run.log"; }

check "the checks reject incorrect histories" "${python[@]}" tests/chaos/cluster/test_checks.py
if check "the programs and images are built" prepare; then
    mkdir -p "$logs"
    add_checks_of run
    if [ "$FAILED" -eq 0 ] && [ -z "${KEEP:-}" ]; then rm -rf "$logs"; else echo "The logs are in $logs."; fi
fi
finish
