# shellcheck shell=bash disable=SC2034,SC2154
# Sourced after tests/tools/machines.sh: a cluster with a floating address, as another computer in its network sees it.
FLOATING=192.0.2.100

# holders ADDRESS: the machines whose kernels have the address. Those of machines that are off or frozen count too.
holders() {
    local machine
    for machine in "${!ADDRESS[@]}"; do
        [ -z "$(ip -n "$machine" -o address show to "$1")" ] || echo "$machine"
    done | sort | xargs
}
has_one_holder() { holders "$1" | grep -x '[^ ]\+'; }
has_left() { has_one_holder "$1" | grep -vx "$2"; } # address, machine
has_no_holder() { ! holders "$1" | grep .; }
# Whether the machine would take the address with the priority of a ready apiserver.
is_candidate() { (($(on "$1" cat /run/skiff/floating-address/priority) >= 199)); }

# The kubeconfig is the one that save_kubeconfig MACHINE has got.
save_kubeconfig() { on "$1" skiff kubeconfig >"$MACHINES/kubeconfig"; }
remote_kubectl() { no_proxy='*' NO_PROXY='*' build/tools/kubectl.package/usr/bin/kubectl --kubeconfig "$MACHINES/kubeconfig" "$@"; }
# Without any Ingress, the controller answers 404.
ingress_answers() { # URL [SECONDS]
    [ "$(curl -sk --noproxy '*' --max-time "${2:-2}" -o /dev/null -w '%{http_code}' "$1")" = 404 ]
}
has_spread_ingress() {
    remote_kubectl -n ingress-nginx get deployment ingress-nginx-controller -o 'jsonpath={.status.readyReplicas}' | grep -x '[2-9]'
}
