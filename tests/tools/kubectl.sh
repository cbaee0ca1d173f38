# shellcheck shell=bash
# Sourced, after lib.sh: KUBECTL, the newest at hand, and `k ARGUMENT...`, which runs it.
KUBECTL=$(tests/tools/kubectl)

# Suites start it thousands of times, and most of what it takes is its start. One thread without garbage collection saves a fifth; French saves a
# third of the rest, as kubectl parses its language's catalogue of help texts at each start and that one is nearly empty.
k() { GOMAXPROCS=1 GOGC=1000 LANG=fr_FR.UTF-8 patiently "$KUBECTL" "$@"; }
