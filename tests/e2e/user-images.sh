#!/usr/bin/env bash
# The user's images: what `skiff image` puts into them, how they are named, and that workers which were off or are replaced get them.
# Also what `skiff host-replace` says when the store has no quorum.
# suite: tier=full seconds=55 needs=cluster covers=tools/skiff,deploy/images
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-user-images
work=$(mktemp -d)
trap 'k delete ns "$NS" --wait=false >/dev/null 2>&1; rm -rf "$work"' EXIT

names() { # full name, short name
    local full
    . deploy/images/lib.sh
    export BUSYBOX_PROGRAM=$PWD/build/images/busybox
    full=$(full_image_name "$1") && echo "$full $(short_image_name "$full")"
}
while read -r name wanted; do
    check_equal "the name $name" "$wanted" "$(names "$name")"
done <<'NAMES'
web                        docker.io/library/web:latest web:latest
docker.io/web:1            docker.io/library/web:1 web:1
index.docker.io/web:1      docker.io/library/web:1 web:1
library/web:1              docker.io/library/web:1 web:1
docker.io/team/web:1       docker.io/team/web:1 team/web:1
docker.io/library/a/b:1    docker.io/library/a/b:1 library/a/b:1
docker.io/team.x/web:1     docker.io/team.x/web:1 docker.io/team.x/web:1
localhost:5000/web         localhost:5000/web:latest localhost:5000/web:latest
example.com/web:1          example.com/web:1 example.com/web:1
NAMES

# output_of POD IMAGE NODE: runs the image to its end there.
output_of() {
    kn run "$1" --image="$2" --restart=Never --overrides="{\"spec\": {\"nodeName\": \"$3\"}}" >/dev/null &&
        kn wait "pod/$1" --for=jsonpath='{.status.phase}'=Succeeded --timeout=30s >/dev/null && kn logs "$1"
}
mkdir "$work"/{bare,plugin,foreign,text}
# A program that needs the loader but no library, as Go's -buildmode=pie makes them.
bare_program() { gcc -xc - -nostdlib -fPIE -pie "$@" <<<'void _start(void) { __asm__ volatile("syscall" : : "a"(60), "D"(0)); }'; }
bare_program -o "$work/bare/program"
check_output "an image named docker.io/NAME is added" '^e2e-bare:1 is on worker-1 worker-2' \
    deploy/skiff image "$work/bare" docker.io/e2e-bare:1 -- ./program
check_empty "a program that links no library runs" output_of bare docker.io/e2e-bare:1 worker-1

# A plugin is not executable, and the directory is named by a symbolic link.
gcc -xc - -shared -fPIC -Wl,--no-as-needed -lm -o "$work/plugin/plugin.so" <<<'int answer;'
chmod 644 "$work/plugin/plugin.so"
ln -s plugin "$work/link"
check "an image with a plugin is added" deploy/skiff image "$work/link" e2e-plugin:1 -- find /lib /usr -name 'libm.so*'
check_output "it has the plugin's libraries" 'libm\.so' output_of plugin e2e-plugin:1 worker-1

bare_program -Wl,--dynamic-linker=/lib/ld-other.so.1 -o "$work/foreign/program"
check "worker-2 is switched off" deploy/skiff host-stop worker-2
check_output "a loader that this machine lacks is reported" 'needs the loader /lib/ld-other.so.1' \
    deploy/skiff image "$work/foreign" e2e-text:1 -- ./program
check_output "an image is replaced while a worker is off" '^e2e-text:1 is on worker-1\.' deploy/skiff image "$work/text" e2e-text:1 -- echo second
check "worker-2 is switched on" deploy/skiff host-start worker-2
check_output "it has the newer image" '^second$' output_of after-start e2e-text:1 worker-2

check "three hosts are lost" deploy/skiff host-stop --power-off cp-2 cp-3 worker-2
for host in cp-2 worker-2; do
    PATIENCE=1 check_fails "$host is not replaced without a quorum" 'the store has no quorum. Nothing was changed' deploy/skiff host-replace $host
done
check_output "the message names the hosts to start" 'running: cp-1\. Switched off: cp-2 cp-3\.' echo "$LAST_OUTPUT"
check "the control planes come back" deploy/skiff host-start cp-2 cp-3
for host in "${CONTROL_PLANES[@]}"; do
    check "the API on $host is ready" eventually 30 api_ready_on "$host"
done
check "the load balancer reaches it" eventually 30 k get node worker-2
check "no other worker has the image any more" on worker-1 ctr -n k8s.io images rm docker.io/library/e2e-text:1
check "worker-2 is replaced" deploy/skiff host-replace worker-2
check "the apiserver trusts its kubelet" eventually 20 k get --raw /api/v1/nodes/worker-2/proxy/healthz
check_output "it has the user's image" '^second$' output_of after-replace e2e-text:1 worker-2
for addon in kube-system/coredns ingress-nginx/ingress-nginx-controller; do # later suites need them
    check "$addon is available" k -n "${addon%/*}" rollout status "deployment/${addon#*/}" --timeout=60s
done
finish
