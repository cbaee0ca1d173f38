# shellcheck shell=bash disable=SC2034
# A Docker engine with the node image, and kind; sourced inside tests/tools/apart, after tests/lib.sh. KIND is Debian's release to take it from.
WORK=$PWD/build/cluster/kind
BUSYBOX=skiff.local/busybox:1
NODE_ARCHIVE=${NODE_ARCHIVE:-$PWD/build/skiff-node_$(dpkg --print-architecture).tar}
export DOCKER_HOST=unix:///run/docker.sock DOCKER_CONFIG=$WORK/client KUBECONFIG=$WORK/kubeconfig
unset {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY
PATH=$WORK/bin:$PWD/build/kind/${KIND:-trixie}/usr/bin:$PWD/build/tools:$PATH

# shellcheck disable=SC2120
start_engine() { # [option...]
    local old_flags=()
    [[ $(dockerd --help) != *--oom-score-adjust* ]] || old_flags=(--oom-score-adjust 0)
    dockerd --data-root "$WORK/docker" --exec-opt native.cgroupdriver=cgroupfs "${@:---dns=192.0.2.1}" --log-level warn "${old_flags[@]}" \
        >>"$WORK/dockerd.log" 2>&1 </dev/null &
    eventually 30 docker version >/dev/null || { tail "$WORK/dockerd.log" && return 1; }
}

stop_engine() { kill "$(</run/docker.pid)" && eventually 60 test ! -e /run/docker.pid; }

# The engine sees neither the sockets nor the settings of this computer's own, and what it creates in /opt and /lib/modules ends with it.
isolate_engine() {
    local path
    mkdir -p "$WORK/bin" "$DOCKER_CONFIG"
    ln -s "$PWD/build/kind/${KIND:-trixie}/usr/libexec/docker/cli-plugins" "$DOCKER_CONFIG/"
    ln -s "$PWD/tests/platform/kind/docker" "$WORK/bin/"
    mount -t tmpfs -o mode=755 tmpfs /run || return
    for path in /etc /opt /usr/lib; do
        mkdir -p "/run/layers$path"/{upper,work}
        mount -t overlay -o "lowerdir=$path,upperdir=/run/layers$path/upper,workdir=/run/layers$path/work" overlay $path || return
    done
    rm -f /etc/docker/daemon.json
    mount --make-rshared /
}

prepare_engine() {
    isolate_engine && ip address add 192.0.2.1 dev lo || return
    start_engine && docker load --quiet --input "$NODE_ARCHIVE" && docker load --quiet --input build/images/busybox.tar
}

# create NAME CONFIG [OPTION...]: CONFIG is YAML without kind and apiVersion.
create() {
    printf 'kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n%s\n' "$2" >"$WORK/$1.yaml"
    kind create cluster --image skiff.invalid/node --name "$1" --config "$WORK/$1.yaml" ${DEBUG:+--retain} "${@:3}"
}
delete() { [[ -n ${DEBUG:-} && $FAILED -gt 0 ]] || check "kind delete cluster --name $1" kind delete cluster --name "$1"; }
ready_nodes() { kubectl --request-timeout=20s get nodes --no-headers | awk '$2 == "Ready" {n++} END {print n + 0; exit !NR}'; }
fetch() { curl -sS --max-time $((5 * PATIENCE)) "$@"; }
rolled_out() { kubectl rollout status --timeout=$((60 * PATIENCE))s "$@"; }

# serve_hostname NAME IMAGE: a Deployment and its Service, at node port 30000.
serve_hostname() {
    kubectl create deployment "$1" --image="$2" -- httpd -f -h /etc && kubectl create service nodeport "$1" --tcp=80 --node-port=30000 &&
        rolled_out "deployment/$1"
}

# make_image NAME PROGRAM COMMAND: an image of one of this computer's programs, for one that cannot be pulled.
make_image() (
    . deploy/images/lib.sh
    export BUSYBOX_PROGRAM=$PWD/build/images/busybox
    fresh_rootfs "$WORK/rootfs" && copy_busybox "$WORK/rootfs" && copy_program "$WORK/rootfs" "$(command -v "$2")" "bin/$2" &&
        echo "$3" >"$WORK/rootfs/start" && tar -C "$WORK/rootfs" -cf - . | docker import --change 'CMD ["sh", "/start"]' - "$1"
)

# start_registry: the container kind-registry on kind's network and on 127.0.0.1:5001, which holds the image web:1.
start_registry() {
    make_image registry docker-registry \
        "echo '{version: 0.1, storage: {inmemory: {}}, http: {addr: \":5000\"}}' >/c && exec docker-registry serve /c" &&
        docker run --detach --publish 127.0.0.1:5001:5000 --name kind-registry registry && docker network connect kind kind-registry &&
        docker tag $BUSYBOX localhost:5001/web:1 && eventually 20 docker push localhost:5001/web:1
}

# add_registry_host NODE NAME URL: as kind's documentation does it.
add_registry_host() {
    docker exec "$1" mkdir -p "/etc/containerd/certs.d/$2" && docker exec -i "$1" cp /dev/stdin "/etc/containerd/certs.d/$2/hosts.toml" <<<"[host.\"$3\"]"
}

start_local_registry() { start_registry && add_registry_host "$1" localhost:5001 http://kind-registry:5000; } # node
