# shellcheck shell=bash disable=SC2034
# Sourced by the suites about pulls: the machine "one", and the registries of registry.py.
# With CONTAINERD=2 the machine runs containerd 2 from Debian's testing release.
. tests/tools/machines.sh
PRIVATE=private.test:5000
PLAIN=plain.test:5001
PASSWORD=$(printf 'x%.0s' {1..70})
FILES=$MACHINES/registry
root=$MACHINES/one
CONTAINERD_ROOT=$root/var/lib/skiff/containerd
ctr() { on one ctr --address /run/skiff/containerd/containerd.sock --namespace k8s.io "$@"; }

install_containerd() {
    [[ ${CONTAINERD:-} == 2 ]] || return 0
    tests/conformance/build runtimes && install build/conformance/runtimes/bin/{containerd,ctr,crun,runc} "$root/usr/bin/"
}

# start_with_registry KUBELET-FLAGS NAME...: the flags are a YAML map.
start_with_registry() {
    install_containerd && mkdir "$FILES" || return
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=registry -addext subjectAltName=DNS:private.test,DNS:mirror.test \
        -keyout "$FILES/tls.key" -out "$FILES/tls.crt" && cp "$FILES/tls.crt" "$root/root/ca.pem" || return
    /usr/bin/python3 tests/integration/machines/pulls/registry.py "$FILES" build/images/busybox.tar "${@:2}" \
        >"$FILES/requests" 2>"$FILES/log" &
    echo '192.0.2.1 private.test plain.test mirror.test other.test own.test registry-1.docker.io' >>"$root/etc/hosts"
    cat >"$root/root/skiff.yaml" <<YAML
registries:
  "*": {mirrors: ["https://mirror.test:5000/v2/cache"]}
  mirror.test:5000: {username: mirror, password: mirror, caFile: /root/ca.pem}
  $PRIVATE: {mirrors: [], caFile: /root/ca.pem}
  other.test:5001: {mirrors: []}
  $PLAIN: {mirrors: ["http://$PLAIN"]}
nodeRegistration: {kubeletExtraArgs: $1}
YAML
    on one skiff init --config /root/skiff.yaml --disable ingress --timeout $((40 * PATIENCE))s &&
        eventually 20 on one curl -fs "http://$PLAIN/v2/" && eventually 20 k get serviceaccount default
}

set_up() {
    prepare_machines
    new_machine one 192.0.2.10
    start_with_registry "$@" >"$MACHINES.log" 2>&1 && return
    fail "a machine and its registries start" "$(tail -n 20 "$MACHINES.log" "$FILES/log")"
    finish
    exit
}

# pod NAME IMAGE [FIELDS OF THE POD [OF THE CONTAINER]]: prints a pod that prints its file /name.
pod() {
    cat <<YAML
---
{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {terminationGracePeriodSeconds: 0, ${3:+$3,}
 containers: [{name: main, image: "$2", command: [sh, -c, "grep -hs . /name /volume/name; exec sleep 1000"], ${4:-}}]}}
YAML
}
# pod_with_volume NAME IMAGE [FIELDS OF THE POD]
pod_with_volume() {
    pod "$1" "$PLAIN/base:1" "volumes: [{name: v, image: {reference: \"$2\"}}]${3:+, $3}" 'volumeMounts: [{name: v, mountPath: /volume}]'
}
create() { k create -f - "$@" >/dev/null; }
events() { k get events -A --field-selector "involvedObject.name=$1" -o 'jsonpath={range .items[*]}{.reason}: {.message}{"\n"}{end}'; }
# runs POD IMAGE [SECONDS]: the pod has the files of the image with this name.
runs() { eventually "${3:-30}" output_matches "^$2\$" k logs "$1" || { events "$1" && false; }; }

digest_of() { tar -xOf "$FILES/$1.tar" index.json | jq -r '.manifests[0].digest'; }
manifest_of() { tar -xOf "$FILES/$1.tar" "blobs/$(digest_of "$1" | tr : /)"; }
config_of() { manifest_of "$1" | jq -r .config.digest; }
layer_of() { manifest_of "$1" | jq -r '.layers[-1].digest'; }
snapshot_of() { manifest_of "$1" | jq -j '[.layers[].digest] | join(" ")' | sha256sum | sed 's/^/sha256:/; s/ .*//'; }
blob_file() { echo "$CONTAINERD_ROOT/io.containerd.content.v1.content/blobs/${1/://}"; }
remove_manifest_of() { rm "$(blob_file "$(tar -xOf "build/images/$1.tar" index.json | jq -r '.manifests[0].digest')")"; }
remove_layer_with() { [[ -f $1 && $1 == "$CONTAINERD_ROOT"/*/snapshots/*/fs/* ]] && rm -r "${1%%/fs/*}"; } # one of its files
