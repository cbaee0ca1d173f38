# shellcheck shell=bash disable=SC2154
# Sourced by machine-runtime.sh: `skiff image`, and the directory of archives.
IMAGE_DIR=/var/lib/skiff/images
mkdir "$MACHINES/unpacked" && tar -xf build/images/busybox.tar -C "$MACHINES/unpacked"
repack() { # the file that names the image, a jq filter for it, further members...
    tar -xOf build/images/busybox.tar "$1" | jq "$2" >"$MACHINES/unpacked/$1" && tar -cC "$MACHINES/unpacked" blobs "$1" "${@:3}"
}
docker_archive() { repack manifest.json ".[0].RepoTags = [\"$1\"]"; }
oci_archive() { repack index.json ".manifests[0].annotations = $1" oci-layout; }
ctr_images() { on one ctr --address /run/skiff/containerd/containerd.sock --namespace k8s.io images "$@"; }

docker_archive shop:1 | gzip -1 >"$root/root/shop.tar.gz"
oci_archive '{"org.opencontainers.image.ref.name": "short:1"}' >"$root/root/short.tar"
oci_archive '{}' >"$root/root/unnamed.tar"
check_output "skiff image imports a compressed archive" '^docker.io/library/shop:1 is on one' typed one "Images without a registry"
check "a pod runs from it" starts shop shop:1
check_output "it reads a pipe, and completes a short name" '^docker.io/library/short:1 is on' on one sh -c 'cat /root/short.tar | skiff image -'
check_fails "it asks for a name that is missing" 'no named image' on one skiff image /root/unnamed.tar
check "and takes one" on one skiff image /root/unnamed.tar me/named:2
check "by which a pod finds the image" starts named me/named:2
check_fails "an invalid name is refused" 'not a valid image name' on one skiff image /root/short.tar Shop:1
check_fails "so is half an archive" 'could not import' on one sh -c 'head -c 200000 /root/shop.tar.gz | skiff image -'
check_fails "a directory needs the build tools" 'install the package skiff-sandbox' on one skiff image /root hello:1 -- true

echo 'no archive' | put $IMAGE_DIR/bad.tar
docker_archive dropped:1 | put "$IMAGE_DIR/good.tar"
comes_to "an archive in the directory is imported" 'library/dropped:1' ctr_images list --quiet
comes_to "status names a damaged one" "PROBLEM.*$IMAGE_DIR/bad.tar" status_lines
on one rm $IMAGE_DIR/bad.tar
docker_archive dropped:2 | put "$IMAGE_DIR/good.tar"
comes_to "a changed archive is imported again" 'library/dropped:2' ctr_images list --quiet

ctr_images rm skiff.local/pause:1 >/dev/null
check "the kubelet imports a removed pause image again" starts after-removal shop:1
check "an image of an add-on that is off can be imported too" on one skiff image --bundled skiff.local/ingress-controller:1
check_fails "but not any other" 'shop:1 does not come with Skiff' on one skiff image --bundled shop:1
