# shellcheck shell=bash
# The image of kind's system pods. It holds only links into the node's /usr, which those pods mount, so they share their programs and
# libraries with the node, and the image is imported in a moment.

POD_PROGRAMS=(etcd:etcd-lite kube-apiserver:apiserver kube-controller-manager:controller-manager kube-scheduler:scheduler kube-proxy:kube-proxy
    local-path-provisioner:local-path-provisioner)

# add_programs_image NODE-ROOT WORK-DIRECTORY
add_programs_image() {
    local name rootfs=$2/programs archive=$1/usr/lib/skiff/images/node_programs.tar
    mkdir -p "$rootfs"/{etc,usr/local/bin,tmp}
    chmod 1777 "$rootfs/tmp"
    ln -s /node/usr/{bin,sbin,lib,lib64,share} "$rootfs/usr"
    ln -s usr/{bin,sbin,lib,lib64} "$rootfs"
    # Without host.conf, only the first line for a name in /etc/hosts counts, which under Podman has the IPv6 address.
    cp -a "$1"/etc/{alternatives,group,host.conf,nsswitch.conf,passwd,protocols} "$rootfs/etc"
    for name in "${POD_PROGRAMS[@]}"; do
        ln -s "/usr/lib/skiff/bin/${name#*:}" "$rootfs/usr/local/bin/${name%:*}"
    done
    chmod -R u+w,go=u-w "$rootfs"/{etc,usr} && chmod 755 "$rootfs"
    IMAGE_ARCH=$ARCH "$DEPLOY/images/mkimage" "$rootfs" skiff.local/node-programs:1 \
        '{"Entrypoint": ["/usr/local/bin/kube-proxy"], "Env": ["PATH=/usr/local/bin:/usr/sbin:/usr/bin"]}' "$archive"
    sha256sum <"$archive" | cut -d' ' -f1 >"${archive%.tar}.stamp"
}
