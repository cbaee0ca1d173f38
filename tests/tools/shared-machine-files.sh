# shellcheck shell=bash
# Sourced by machines.sh. Most suites with machines need the same package and the same root; the first builds them and the others copy them.
SHARED_MACHINE_FILES=$PWD/build/test-machines

# Changes when anything changes that the package or the root is made from.
machine_inputs_checksum() {
    local programs
    read -ra programs < <(sed -n 's/^COMPONENTS := //p' Makefile)
    find "${programs[@]/#/build/bin/}" build/images/{pause,dns,ingress_controller}.stamp deploy docs ./*.md VERSION etcd-lite/data-format \
        tests/tools/machines.sh /var/lib/dpkg/status -type f -printf '%p %i %s %T@\n' | sha256sum
}

# build_or_copy NAME COMMAND...: provides $MACHINES/NAME, which the command creates.
# It is kept as an archive, because the files in build/ are given to the owner of the checkout.
build_or_copy() (
    archive=$SHARED_MACHINE_FILES/$1.tar
    mkdir -p "$SHARED_MACHINE_FILES" "$MACHINES" && exec 9<"$SHARED_MACHINE_FILES" && flock 9 || exit
    checksum=$(machine_inputs_checksum)
    if [ "$checksum" = "$(cat "$archive.inputs" 2>/dev/null)" ]; then
        rm -rf --one-file-system "${MACHINES:?}/$1" && tar -C "$MACHINES" --numeric-owner -xf "$archive"
    else
        rm -f "$archive.inputs"
        "${@:2}" && tar -C "$MACHINES" --numeric-owner -cf "$archive" "$1" && echo "$checksum" >"$archive.inputs"
    fi
)
