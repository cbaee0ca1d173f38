# shellcheck shell=bash disable=SC2016
# Gives every flag of every component some mistaken values. What the check of `skiff upgrade` accepts, the component must start with.
# COMPONENTS='kubelet flow' chooses some, and FLAGS is a regular expression for the flags' names.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
declare -A ARGUMENTS=([scheduler]=scheduler.extraArgs ["controller-manager"]=controllerManager.extraArgs [flow]=flow.extraArgs
    ["kube-proxy"]=proxy.extraArgs [kubelet]=nodeRegistration.kubeletExtraArgs [apiserver]=apiServer.extraArgs ["etcd-lite"]=etcd.local.extraArgs)
declare -A MISTAKES=([bool]='true false' [int]='-1 0 99999999999' [duration]='-1s 0s' [other]='non,sense /no/such/file /etc/hostname')
SETTINGS=$MACHINES/one/etc/kubernetes/skiff.yaml

# Prints "NAME TYPE" for each flag that has an effect.
flags_of() {
    local words=("$1")
    [ "$1" != flow ] || words+=(collect)
    "build/bin/${words[0]}" "${words[@]:1}" --help | sed '/accepted and ignored/,$d' | sed -nE 's/^ {6}--([a-z0-9-]+) ?([a-z]*)$/\1 \2/p' |
        grep -vE '^(help|version) ' | grep -E "${FLAGS:-.}"
}

is_refused() { # component, flag, value
    jq -n --arg path "${ARGUMENTS[$1]}.$2" --arg value "$3" '{addons: {flow: true, ingress: false, dns: false}} | setpath($path | split("."); $value)' >"$SETTINGS"
    fails_with 'nothing was changed' on one skiff upgrade --dry-run >/dev/null
}

# It runs in an empty directory, because some values are taken for relative paths.
keeps_running() { # command line...
    on one sh -c 'rm -rf /no /tmp/empty; echo one >/etc/hostname; mkdir /tmp/empty && cd /tmp/empty && timeout --signal=KILL 0.6 "$@"; test $? = 137' - "$@" 2>&1 | tail -n 3 | cut -c 1-300
    return "${PIPESTATUS[0]}"
}

try_component() {
    local command flag type value
    mapfile -d '' command < <(on one sh -c 'cat "/proc/$(systemctl show -P MainPID "skiff-$1")/cmdline"' - "$1")
    [ "$1" != etcd-lite ] || on one systemctl stop skiff-apiserver # each dry run would wait for its answer
    on one systemctl stop "skiff-$1"
    on one mkdir -p /run/skiff/flow
    check "$1 runs outside its service" keeps_running "${command[@]}" || return
    while read -r flag type; do
        for value in ${MISTAKES[${type:-bool}]:-${MISTAKES[other]}}; do
            if is_refused "$1" "$flag" "$value"; then
                pass "$1 --$flag=$value is refused"
            else
                check "$1 --$flag=$value is accepted, and starts" keeps_running "${command[@]}" "--$flag=$value"
            fi
        done
    done < <(flags_of "$1")
    cp "$MACHINES/settings" "$SETTINGS"
    check "$1 starts again" on one systemctl start "skiff-$1"
}

echo 'addons: {flow: true, ingress: false, dns: false}' >"$MACHINES.yaml"
prepare_machines
new_machine one 192.0.2.10
install -D "$MACHINES.yaml" "$SETTINGS"
prerequisite "a machine is set up" on one skiff init
cp "$SETTINGS" "$MACHINES/settings"
for component in ${COMPONENTS:-scheduler controller-manager flow kube-proxy kubelet apiserver etcd-lite}; do
    try_component "$component"
done
finish
