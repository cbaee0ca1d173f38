# shellcheck shell=bash
# What the scripts that save and start a prepared image know about this node's paths. A name can hold any byte but NUL.
export LC_ALL=C
ENGINE_MOUNTS=/run/skiff-node-mounts # written by the entrypoint, in the format of list_mounts

die() { echo "$*" >&2 && exit 1; }
is_within() { [[ $1/ == "${2%/}"/* ]]; } # path, directory

is_within_any() { # path, directory...
    local directory
    for directory in "${@:2}"; do ! is_within "$1" "$directory" || return 0; done
    return 1
}

# Prints the mount points, one per line with \x escapes, without those that hold the node's own files.
list_mounts() {
    local own='/|/var'
    # kind or systemd mounts a tmpfs there, unless the user of `docker run` has mounted something.
    if [[ -e /kind/kubeadm.conf ]] || ! grep -qx /tmp $ENGINE_MOUNTS; then own+='|/tmp'; fi
    findmnt --raw --noheadings --output TARGET | sed -E "\#^($own)\$#d"
}

decode_mounts() { # the name of an array, lines of list_mounts
    local -n decoded=$1
    local line path
    decoded=()
    while IFS= read -r line; do
        printf -v path %b "$line"
        [[ -z $path ]] || decoded+=("$path")
    done <<<"$2"
}
