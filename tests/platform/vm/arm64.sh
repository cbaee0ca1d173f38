#!/usr/bin/env bash
# tests/platform/vm/arm64.sh [STEP...]: part of `make test-vm`. An arm64 machine with Debian 13 and 16 KB pages installs the package, runs `skiff init`,
# and serves the demo through its Ingress.
#   STEP      only these of: boot init demo
#   DEBUG=1   opens a shell at the end, while the machine still runs
#   PACKAGE=FILE.deb DEMO=FILE.tar   a package and an image of the demo to use instead of building them
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
image=$PWD/build/debian-13-arm64
if [ "${1:-}" != apart ]; then
    deploy/install deploy/dependencies/packages-vm.txt mmdebstrap qemu-system-arm qemu-user-static >&2 || exit 1
    if [ -z "${PACKAGE:-}" ]; then
        export PACKAGE=$image/skiff_1.0.0_arm64.deb
        ARCH=arm64 COMPRESSION=1 OUT=$image VERSION=1.0.0 deploy/package/build skiff >&2 || exit 1
    fi
    if [ -z "${DEMO:-}" ]; then
        export DEMO=build/arm64/images/demo.tar
        [ "$(dpkg --print-architecture)" != arm64 ] || DEMO=build/images/demo.tar
        deploy/images/build --arch arm64 demo >&2 || exit 1
    fi
    tests/platform/vm/debian-image "$image" "$PACKAGE" >&2 || exit 1
    exec tests/tools/apart bash "$0" apart "$@"
fi
shift
. tests/platform/vm/debian-machines.sh
ADDRESS=([board]=10.90.1.11)
NS=my-nest-app

step_boot() {
    choose_qemu
    check "the machine is switched on" switch_on board || return
    check "it boots" eventually 150 has_booted board || return
    check_output "it is an arm64 machine with 16 KB pages" '^aarch64 16384$' on board 'echo $(uname -m) $(getconf PAGESIZE)'
}

step_init() {
    check "it installs the package" install_package board "$PACKAGE" || return
    patient_settings | on board 'cat >settings.yaml'
    check "skiff init" on board sudo skiff init --config settings.yaml || return
    check "its kubeconfig is fetched" fetch_kubeconfig board
    check_output "the node is labelled with its architecture" '^board +Ready' k get nodes -l kubernetes.io/arch=arm64
}

# An emulated Node.js starts more slowly than the liveness probe allows, and one replica is enough.
deploy_demo() {
    k create --dry-run=client -o json -f deploy/demo/my-nest-app.yaml |
        jq 'if .kind == "Deployment" then .spec.replicas = 1 | del(.spec.template.spec.containers[0].livenessProbe) else . end' | k apply -f -
}
ask_demo() { curl -sf --noproxy '*' --max-time 30 -H 'Host: my-nest-app.local' "http://${ADDRESS[board]}/" | grep 'Hello from'; }

step_demo() {
    check "the demo's image is imported" import_image board "$DEMO" || return
    check "the demo is applied" deploy_demo
    check "it rolls out" kn rollout status deployment/my-nest-app --timeout=150s
    check "it answers through the Ingress on port 80" eventually 60 ask_demo
    check_output "its pod resolves a name" 'Address: 10\.96\.0\.1$' kn exec deployment/my-nest-app -- nslookup kubernetes.default.svc.cluster.local
    check "kubectl top works" eventually 30 k top node board
    check "skiff backup works" on board skiff backup
    check "skiff status finds nothing wrong" eventually 30 on board skiff status
}

[ "${1:-}" != on ] || { "$@"; exit; }
[ $# -gt 0 ] || set -- boot init demo
run_steps "$@"
