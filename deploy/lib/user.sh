# shellcheck shell=bash
# The user who typed sudo: their settings and their files. Sourced by lib.sh, never run.

PROXY_VARIABLES=({http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY)

# require_root COMMAND: says what to type instead.
require_root() {
    ((EUID != 0)) || return 0
    echo "Run \`sudo $1\`. Only root can create and remove the hosts' namespaces." >&2
    exit 1
}

# sudo drops most variables, but its own process still has them. Losing OFFLINE would open a sandbox that the user wants closed.
inherit_settings_from_sudo() {
    local pid=$PPID entry name
    [[ -n ${SUDO_UID:-} ]] || return 0
    while ((pid > 1)) && [[ $(<"/proc/$pid/comm") != sudo ]]; do
        pid=$(awk '$1 == "PPid:" {print $2}' "/proc/$pid/status")
    done
    ((pid > 1)) || return 0
    while IFS= read -r -d '' entry; do
        for name in "${PROXY_VARIABLES[@]}" OFFLINE PROXY_FOR_PODS NO_DEMO INGRESS_PORT SKIFF_KUBERNETES_VERSION FAILOVER; do
            [[ $entry != "$name="* || -v $name ]] || export "${entry?}"
        done
    done <"/proc/$pid/environ"
}

# Prints UID:GID of the user who gets the administrator's kubeconfig.
administrator() {
    if [[ ${SUDO_UID:-0} != 0 ]]; then
        echo "$SUDO_UID:${SUDO_GID:-0}"
    else
        stat -c %u:%g "$CLUSTER/admin.kubeconfig" 2>/dev/null || stat -c %u:%g "$ROOT"
    fi
}

# Gives what root has built to the owner of the checkout, so that `make` works without sudo. Hosts' disks and root file systems stay root's.
return_build_to_owner() {
    [[ -z $INSTALLED && $EUID == 0 && ! -O $ROOT && -d $ROOT/build ]] || return 0
    local tree give=(-user 0 -exec chown --no-dereference --reference="$ROOT" {} +)
    find "$ROOT/build/" -maxdepth 1 \( -type f -o -samefile "$ROOT/build/" \) "${give[@]}"
    for tree in "$ROOT"/build/{amd64,apt,arm64,bin,clang,coverage,downloads,envtest,gen,images,lib,obj,packages,san,test-logs{,-rest},tests,tools,tsan}; do
        [[ ! -d $tree ]] || find "$tree" -xdev -name host.rootfs -prune -o "${give[@]}"
    done
}
