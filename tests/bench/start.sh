#!/usr/bin/env bash
# Time from the start of the processes, with empty data, to /readyz: store and API; beside etcd alone.
cd "$(dirname "$0")/../.." || exit 1
. tests/lib.sh
. tests/bench/figures.sh
. tests/bench/lib.sh
. tests/tools/control-plane.sh
. tests/bench/against.sh
build_earlier etcd-lite apiserver
work=$(mktemp -d)
spin() { POLL=0 eventually 15 "$@" >&2 || { control_plane_stop; exit 1; }; }
readyz() { curl -sf --max-time 1 --cacert "$CP_DIR/pki/ca.crt" "$API/readyz"; }
healthy() { curl -sf --max-time 1 --cacert "$CP_DIR/pki/ca.crt" --cert "$CP_DIR/pki/admin.crt" --key "$CP_DIR/pki/admin.key" "https://127.0.0.1:$CP_PORT/health" | grep -q true; }
CP_DIR=$work/cp CP_PORT=31100 API=https://127.0.0.1:31110
control_plane_pki "$CP_DIR/pki"
measure() { # store, members, with apiserver (yes/no)
    local i t runs=()
    CP_STORE=$1
    for _ in $(sized "1 2 3 4 5" 1); do
        rm -rf "$CP_DIR"/m?
        t=$(now_ms)
        if [ "$2" = 1 ]; then
            CP_SINGLE=1 control_plane_member 0
        else
            for i in 0 1 2; do control_plane_member $i; done
        fi
        if [ "$3" = yes ]; then
            control_plane_apiserver 0
            spin readyz
        else
            spin healthy
        fi
        runs+=($(($(now_ms) - t)))
        control_plane_stop 2>/dev/null
    done
    median "${runs[@]}"
}
row() { printf '%-52s %8s %10s   %s\n' "$@"; }
compare() { row "$1" "$(or_unmeasured "$(measure "${@:2:3}")")" "${EARLIER:+$(with_earlier measure "${@:2:3}")}" "${5:-}"; } # label, measure's arguments, note
row "Start to ready (ms, median of 5)" "${EARLIER:+Skiff}" "$EARLIER_NAME"
compare "etcd-lite, 1 member, to healthy" lite 1 no
compare "etcd-lite, 3 members, to healthy" lite 3 no
compare "etcd-lite, 1 member, and apiserver, to /readyz" lite 1 yes "(budget 300; Kubernetes 4400)"
compare "etcd-lite, 3 members, and apiserver, to /readyz" lite 3 yes
row "etcd, 1 member, to healthy" "$(or_unmeasured "$(measure etcd 1 no)")"
row "etcd, 3 members, to healthy" "$(or_unmeasured "$(measure etcd 3 no)")"
compare "etcd, 3 members, and apiserver, to /readyz" etcd 3 yes
rm -rf "$work"
