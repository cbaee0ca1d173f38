# shellcheck shell=bash
# Sourced, after lib.sh: KUBECTL, the newest at hand, and `k ARGUMENT...`, which runs it with the flags in KUBECTL_FLAGS.
# If `at` names a test machine, k runs that machine's KUBECTL_ON_MACHINE instead.
find_kubectl() { KUBECTL=$(tests/tools/kubectl); }
prerequisite "kubectl is installed or can be downloaded" find_kubectl
KUBECTL_FLAGS=() KUBECTL_ON_MACHINE=(skiff kubectl) at=''

# Suites start it thousands of times, and most of what it takes is its start. One thread without garbage collection saves a fifth; French saves a
# third of the rest, as kubectl parses its language's catalogue of help texts at each start and that one is nearly empty.
k() {
    if [[ -n $at ]]; then
        on "$at" env LANG=fr_FR.UTF-8 "${KUBECTL_ON_MACHINE[@]}" "${KUBECTL_FLAGS[@]}" "$@"
    else
        GOMAXPROCS=1 GOGC=1000 LANG=fr_FR.UTF-8 patiently "$KUBECTL" "${KUBECTL_FLAGS[@]}" "$@"
    fi
}
