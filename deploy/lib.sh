# shellcheck shell=bash disable=SC2034
# What the scripts here share: where things are, which hosts there are. Sourced, never run.
set -euo pipefail

ROOT=$(cd "${BASH_SOURCE[0]%lib.sh}.." && pwd -P)
DEPLOY=$ROOT/deploy
if [[ -d $DEPLOY/package ]]; then # the sources; hosts that are containers or machines see this folder of them
    INSTALLED=
    BUILD=${BUILD:-build}          # build/san runs the cluster with the sanitizers' binaries
    BIN=$ROOT/$BUILD/bin
    RELAY=$BIN/sandbox-relay
    TOOLS=$ROOT/build/tools        # programs that only deploying needs
    IMAGES=${IMAGES:-$ROOT/build/images} # deploy/images/import brings all that is there to a worker
    CLUSTER=$ROOT/build/cluster    # all that belongs to the running cluster; `make down` removes it
    UP="make up" DOWN="make down" DOWN_KEEPING="make down KEEP_DATA=1" # what users type
else # as `make install` lays it out
    INSTALLED=1
    BUILD=
    BIN=$ROOT/bin
    TOOLS=$ROOT/tools
    RELAY=$TOOLS/sandbox-relay # bin/ is the node's, which takes any change there for an upgrade
    IMAGES=$ROOT/images
    CLUSTER=/var/lib/skiff/cluster
    UP="skiff up" DOWN="skiff down" DOWN_KEEPING="skiff down --keep-data"
fi
# Every script answers --help: with the help of the `skiff` command that runs it, or else with the comment at its top.
case ${1:-} in --help | -h)
    [[ $(dirname "$0") -ef $DEPLOY ]] && "$BIN/skiff" help "${0##*/}" 2>/dev/null ||
        sed -n '2,/^[^#]/{/^# shellcheck /d; s/^# \{0,1\}//p}' "$0"
    exit
    ;;
esac
UNPACKED=$ROOT/build/packages  # packages that conflict with installed ones (deploy/install)
BUSYBOX_PROGRAM=$IMAGES/busybox # statically linked, for images
[[ :$PATH: == *:/usr/sbin:* ]] || PATH+=:/usr/sbin:/sbin # `su` leaves these out
[[ ! -d $UNPACKED || $PATH == *"$UNPACKED"* ]] || PATH+=:$UNPACKED/usr/sbin:$UNPACKED/usr/bin:$UNPACKED/sbin:$UNPACKED/bin
NPM_PACKAGE=$ROOT/build/tools/npm.package # on a machine without npm (deploy/dependencies/unpack-npm)
[[ -n $INSTALLED || $PATH == *"$NPM_PACKAGE"* ]] || PATH+=:$NPM_PACKAGE/usr/bin
umask 022 # the users in containers must be able to read what goes into images
# shellcheck source=lib/user.sh
. "$DEPLOY/lib/user.sh"
# shellcheck source=lib/debian-root.sh
. "$DEPLOY/lib/debian-root.sh"
# shellcheck source=sandbox/supervisor.sh
. "$DEPLOY/sandbox/supervisor.sh"
PKI=$CLUSTER/pki
HOSTS_DIR=$CLUSTER/hosts
USER_IMAGES=$CLUSTER/images    # one archive for each image that the user has added, for workers that start later
export KUBECACHEDIR=$CLUSTER/kubectl-cache # not in the home directory, where it would stay
RUN=$CLUSTER/run
SERVICE=$CLUSTER/service       # what the supervisor outside of the hosts runs: the hosts and the load balancer

# By Debian's names, also on a system without dpkg.
native_architecture() { uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/'; }

# remembered NAME DEFAULT: what the running cluster was started with.
remembered() { if [[ -r $RUN/$1 ]]; then echo "$(<"$RUN/$1")"; else echo "$2"; fi; }

# What hosts are: `netns` (namespaces made here), `docker` (containers) or `vm` (virtual machines). `make up HOSTS=docker` chooses; a running
# cluster remembers.
export HOST_KIND=${HOSTS:-${HOST_KIND:-$(remembered kind netns)}}
unset HOSTS
CONTROL_PLANES=(cp-1 cp-2 cp-3)
WORKERS=(worker-1 worker-2)
HOSTS=("${CONTROL_PLANES[@]}" "${WORKERS[@]}")
if [[ $HOST_KIND == vm ]]; then # each of them does all
    HOSTS=(vm-1 vm-2 vm-3)
    VMS=${VMS:-$(remembered vms 3)}
    HOSTS=("${HOSTS[@]:0:$VMS}") # VMS=1: a machine alone
    CONTROL_PLANES=("${HOSTS[@]}")
    WORKERS=("${HOSTS[@]}")
fi
declare -A HOST_IP=([cp-1]=10.89.0.11 [cp-2]=10.89.0.12 [cp-3]=10.89.0.13 [worker-1]=10.89.0.21 [worker-2]=10.89.0.22
    [vm-1]=10.89.0.11 [vm-2]=10.89.0.12 [vm-3]=10.89.0.13)
# IPv6 beside IPv4, where this machine has it; IPV6= in the environment leaves it out, and IPV6=only leaves IPv4 out.
# Earlier releases wrote ipv4-only on kernels without nft_fib_ipv6, and a cluster's ranges cannot change.
IPV6=${IPV6-$([[ ! -e /proc/net/if_inet6 || -e $CLUSTER/ipv4-only ]] || echo 1)}
[[ ! -e $CLUSTER/ipv6-only ]] || IPV6=only
declare -A HOST_IP6=([cp-1]=fd00:89::11 [cp-2]=fd00:89::12 [cp-3]=fd00:89::13 [worker-1]=fd00:89::21 [worker-2]=fd00:89::22
    [vm-1]=fd00:89::11 [vm-2]=fd00:89::12 [vm-3]=fd00:89::13)
LB_IP=10.89.0.1
LB_IP6=fd00:89::1
HOST_CIDR=10.89.0.0/24
POD_CIDR=10.244.0.0/16
SERVICE_CIDR=10.96.0.0/16
SERVICE_LB_CIDR=10.89.1.0/24   # addresses of Services of type LoadBalancer
HOST_CIDR6=fd00:89::/64
POD_CIDR6=fd00:10:244::/56
SERVICE_CIDR6=fd00:10:96::/112
SERVICE_LB_CIDR6=fd00:89:1::/112
PAUSE_IMAGE=skiff.local/pause:1
HOST_IMAGE=skiff.local/host:1  # of hosts that are containers
ROUTER=skiff-uplink            # the network namespace of the way out (deploy/sandbox/uplink)
ROUTER_IP=10.89.0.2
ROUTER_IP6=fd00:89::2
UPLINK_NET=10.89.2             # between the router and slirp4netns
UPLINK=$RUN/uplink.json        # the router's settings; absent in a closed sandbox

# The port of 127.0.0.1 that leads to the ingress controller.
ingress_port() { remembered ingress-port 8080; }
is_offline() { [[ ! ${OFFLINE:-$(remembered offline 0)} =~ ^(0|no|false)$ ]]; }

# A range of each IP family that the cluster has: both A B
both() { if has_ipv4; then echo "$1${IPV6:+,$2}"; else echo "$2"; fi; }
has_ipv4() { [[ $IPV6 != only ]]; }
# The addresses that the cluster's components use: of a host, and of the load balancer.
address_of() { if has_ipv4; then echo "${HOST_IP[$1]}"; else echo "${HOST_IP6[$1]}"; fi; }
if has_ipv4; then LB_ADDRESS=$LB_IP; else LB_ADDRESS=$LB_IP6; fi
with_port() { if [[ $1 == *:* ]]; then echo "[$1]:$2"; else echo "$1:$2"; fi; }

# Single hosts may be virtual machines beside others that are not: VM_HOSTS="worker-2".
if [[ $HOST_KIND == vm ]]; then
    VM_HOSTS=${HOSTS[*]}
elif [[ $HOST_KIND != netns ]]; then
    VM_HOSTS=
fi
export VM_HOSTS=${VM_HOSTS-$(remembered vm-hosts '')}
kind_of() { if [[ " $VM_HOSTS " == *" $1 "* ]]; then echo vm; else echo "$HOST_KIND"; fi; }
is_worker() { [[ " ${WORKERS[*]} " == *" $1 "* ]]; }
is_control_plane() { [[ " ${CONTROL_PLANES[*]} " == *" $1 "* ]]; }
# require_hosts NAME...: ends the script unless these are hosts of a running sandbox.
require_hosts() {
    local name
    (($#)) || { echo "Name a host: ${HOSTS[*]}" >&2 && exit 2; }
    for name; do
        [[ $name != *' '* && " ${HOSTS[*]} " == *" $name "* ]] || { echo "There is no host \"$name\". The hosts are: ${HOSTS[*]}" >&2 && exit 2; }
    done
    [[ -p $SERVICE/haproxy/supervise/ok ]] || { echo "The sandbox is not running. Start it with \`sudo $UP\`." >&2 && exit 1; }
}
SWITCH=skiff # the network namespace of the switch between the hosts
netns_of() { echo "skiff-$1"; }

services_of() {
    ! is_control_plane "$1" || echo etcd-lite apiserver controller-manager scheduler
    ! is_control_plane "$1" || [[ ${FLOW:-on} == off ]] || echo flow
    ! is_worker "$1" || echo containerd kubelet
    # On every host: the API server goes to pods and Services as well (proxy, webhooks).
    echo kube-proxy agent
}

container_of() { echo "skiff-$1"; }

# The Docker engine that the cluster uses: the user's own, or the one started for it (deploy/docker/engine).
docker() {
    local host
    host=$(remembered docker-host '')
    if [[ -n $host ]]; then
        DOCKER_HOST=$host command docker "$@"
    else
        command docker "$@"
    fi
}

# The process that is the host, as seen from outside; fails when the host is not running.
host_pid() {
    local pid comm=host-init
    case $(kind_of "$1") in
    docker) pid=$(docker inspect -f '{{.State.Pid}}' "$(container_of "$1")" 2>/dev/null) ;;
    vm) pid=$(cat "$RUN/$1.pid" 2>/dev/null) && comm=qemu-system-x86 ;;
    *) pid=$(cat "$RUN/$1.pid" 2>/dev/null) ;;
    esac && [[ $(cat "/proc/$pid/comm" 2>/dev/null) == "$comm" ]] && echo "$pid"
}

# Runs a command inside a host, as if logged in there.
on_host() {
    local name=$1 pid
    pid=$(host_pid "$1") || { echo "host $1 is not running" >&2; return 1; }
    shift
    if [[ $(kind_of "$name") == vm ]]; then
        nsenter --net="/run/netns/$SWITCH" ssh -F "$CLUSTER/vm/ssh_config" "$name" \
            "cd / && exec $(printf '%q ' env "HOST_KIND=$HOST_KIND" "VM_HOSTS=$VM_HOSTS" "VMS=${VMS:-}" "BUILD=$BUILD" "IPV6=$IPV6" "$@")"
        return
    fi
    env "${PROXY_VARIABLES[@]/#/--unset=}" nsenter --target "$pid" --mount --cgroup --uts --ipc --net --pid --root --wd="/proc/$pid/root" -- "$@"
}

# ctr_on HOST ARGUMENT...: runs ctr against the images and containers of a worker's pods.
ctr_on() { on_host "$1" ctr --address /run/containerd/containerd.sock --namespace k8s.io "${@:2}"; }

# import_on HOST: imports the image archive on standard input, and unpacks it for the worker's snapshotter.
import_on() {
    local options
    options=("--snapshotter=$(on_host "$1" sed -n 's/^snapshotter = "\(.*\)"$/\1/p' /etc/kubernetes/containerd.toml </dev/null)")
    # By default ctr 2 uses the transfer service, which unpacks only for overlayfs.
    [[ ${options[0]} == *=overlayfs || $(ctr_on "$1" images import --help </dev/null) != *--local* ]] || options+=(--local)
    ctr_on "$1" images import "${options[@]}" -
}

# Is the host up, so that commands can be run on it? Virtual machines take a while.
host_up() { host_pid "$1" && { [[ $(kind_of "$1") != vm ]] || on_host "$1" true; }; }

# Was the host switched off (host-stop), so that nothing but host-start brings it back?
is_off() {
    local status
    if [[ $(kind_of "$1") == docker ]]; then
        [[ $(docker inspect -f '{{.State.Status}}' "$(container_of "$1")" 2>/dev/null) == exited ]]
    else
        status=$(sv status "$SERVICE/$1" 2>/dev/null) || true
        [[ $status == down:* && $status != *"want up"* ]]
    fi
}

# Of the cluster's folder a host sees its own part alone: whoever reads its disk, a pod with a hostPath for one, finds neither an authority's
# key nor the operator's. Runs on a host that shares this machine's files.
hide_cluster_from() {
    local dir=$HOSTS_DIR/$1 kept
    [[ -e $PKI ]] || return 0
    # A descriptor keeps the directory reachable. A temporary mount would not do: pods' mounts propagate into it and keep it busy.
    exec {kept}<"$dir"
    mount -t tmpfs -o size=1m,mode=755,nosuid,nodev skiff "$CLUSTER"
    mkdir -p "$dir"
    mount --no-canonicalize --bind "/proc/self/fd/$kept" "$dir"
    exec {kept}<&-
    mount -o remount,ro "$CLUSTER"
}

# How many times longer than usual all may take: PATIENCE tells of a busy machine.
patience() { if [[ $(remembered accelerator '') == tcg ]]; then echo 10; else echo "${PATIENCE:-1}"; fi; }

# Can a file system be laid over a folder of DIR?
overlay_works() {
    local probe works=1
    probe=$(mktemp -d "$1/overlay-probe.XXXXXX")
    mkdir "$probe"/{lower,upper,work,merged}
    touch "$probe"/lower/{renamed,deleted}
    if mount -t overlay -o "lowerdir=$probe/lower,upperdir=$probe/upper,workdir=$probe/work" overlay "$probe/merged" 2>/dev/null; then
        # On ZFS before 2.2 the mount succeeds, but these fail.
        if { mv "$probe"/merged/{renamed,new} && rm "$probe/merged/deleted"; } 2>/dev/null; then works=0; fi
        umount "$probe/merged"
    fi
    rm -rf "$probe"
    return $works
}

# Where control groups are of version 1, version 2 may stand beside them. crun refuses that when it has controllers of its own, and nothing here
# needs it: it goes from this mount namespace, which must be a host's own.
leave_unified_cgroups() {
    local dir=/sys/fs/cgroup/unified
    [[ $(stat -fc %T $dir 2>/dev/null) == cgroup2fs ]] || return 0
    while mountpoint -q $dir; do
        umount --lazy $dir
    done
    # crun makes folders there all the same: they go with the host.
    mount -t tmpfs -o size=16m,mode=755 skiff $dir
}

# in_parallel COMMAND NAME...: runs the command once for each name, all at the same time. Fails if one of them does.
in_parallel() {
    local name job jobs=() status=0
    for name in "${@:2}"; do
        "$1" "$name" &
        jobs+=($!)
    done
    for job in "${jobs[@]}"; do
        wait "$job" || status=1
    done
    return $status
}

# skiff_on HOST ARGUMENT...: runs skiff on a host, and shows its output only if it fails.
skiff_on() {
    local log=$HOSTS_DIR/$1/log/skiff.log
    on_host "$1" "$BIN/skiff" "${@:2}" >"$log" 2>&1 </dev/null && return
    echo "skiff $2 failed on $1. The host's logs are in ${log%/*}." >&2
    cat "$log" >&2
    return 1
}

# Has `skiff init` or `skiff join` finished on the host?
is_set_up() { grep -qsE '"complete": ?true' "$HOSTS_DIR/$1/etc/kubernetes/skiff-state.json"; }

running_control_plane() {
    local host
    for host in "${CONTROL_PLANES[@]}"; do
        if is_set_up "$host" && host_pid "$host" >/dev/null; then
            echo "$host"
            return
        fi
    done
    echo "No control plane is running: skiff host-start ${CONTROL_PLANES[*]}" >&2
    return 1
}

# The CAs are also kept in $PKI, from where they are backed up and can start a new sandbox.
copy_cas_to() { cp "$PKI"/{ca,etcd-ca,front-proxy-ca}.{key,crt} "$PKI"/sa.{key,pub} "$HOSTS_DIR/$1/etc/kubernetes/pki/"; }

# Copies the administrator's credentials from a control plane to where the user finds them.
export_credentials() {
    local etc owner
    owner=$(administrator)
    etc=$HOSTS_DIR/$(running_control_plane)/etc/kubernetes
    install -m 600 -C "$etc"/pki/{ca.crt,etcd-ca.crt,front-proxy-ca.crt,admin.crt,admin.key} "$PKI/"
    install -m 600 -C "$etc/admin.conf" "$PKI/admin.kubeconfig"
    install -m 600 -C -o "${owner%:*}" -g "${owner#*:}" "$etc/admin.conf" "$CLUSTER/admin.kubeconfig"
    : >"$PKI/complete"
}

# The limit is as long as an apiserver waits for its store.
api_get() { curl -q -sSf --noproxy '*' --max-time "$((10 * $(patience)))" --cacert "$PKI/ca.crt" --cert "$PKI/admin.crt" --key "$PKI/admin.key" "https://127.0.0.1:6443$1"; }
wait_for_api() { see=$HOSTS_DIR/${CONTROL_PLANES[0]}/log/apiserver.log wait_for 30 "the API on https://127.0.0.1:6443" api_get /readyz; }

# [see=FILE] wait_for SECONDS WHAT COMMAND...: until the command succeeds; else shows its error and the end of that log. SECONDS are multiplied by `patience`.
wait_for() {
    local deadline=$((SECONDS + $1 * $(patience))) what=$2 tries=0
    shift 2
    until "$@" >/dev/null 2>&1; do
        if ((SECONDS >= deadline)); then
            echo "gave up waiting for $what${see:+; the end of its log, $see:}" >&2
            { [[ -z ${see:-} ]] || tail -n 10 "$see"; "$@" >/dev/null; } 2>&1 | tail -n 15 | sed 's/^/  /' >&2 || true
            return 1
        fi
        if ((tries++ < 10)); then sleep 0.05; else sleep 0.25; fi # on a slow machine, asking takes the time from what is waited for
    done
}

# Processes whose command line starts like this (a regular expression), e.g. a program of this work tree.
pids_of() { { pgrep -f "^$*" || true; } | in_own_pid_namespace; }

# Of the process IDs on standard input, prints those of this PID namespace, and the first processes of namespaces directly below it, which
# hosts are. A sandbox in another PID namespace, such as a test's, has the same paths, but is not this one.
in_own_pid_namespace() {
    local pid
    while read -r pid; do
        ! grep -qsE '^NSpid:\s+[0-9]+(\s+1)?$' "/proc/$pid/status" || echo "$pid"
    done
}

# The process that keeps the hosts and the load balancer running; nothing when there is none.
supervisor_pid() { pids_of "$TOOLS/host-init --supervise $RUN/"; }

# The folder of a cluster that another checkout, or the package, runs on this machine: addresses and names would collide.
other_cluster() {
    local pid folder
    for pid in $(pgrep -f '^[^ ]*/host-init --supervise .*/cluster/run/supervisor\.pid'); do
        folder=$(tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n '3s|/run/supervisor\.pid$||p')
        if [[ $folder != "$CLUSTER" && $(readlink "/proc/$pid/ns/net") == "$(readlink /proc/self/ns/net)" ]]; then
            echo "$folder"
            return
        fi
    done
    return 1
}
