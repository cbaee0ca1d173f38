# shellcheck shell=bash
# Checks of a release's files. Sourced after tests/lib.sh.

# unpack FILE DIRECTORY: also unpacks the images that it is or holds.
unpack() {
    local image
    mkdir -p "$2"
    if [[ $1 == *.deb ]]; then dpkg-deb --extract "$1" "$2"; else tar -C "$2" -xf "$1"; fi || return
    [[ ! -e $2/manifest.json ]] || tar -C "$2" -xf "$2/$(jq -r '.[0].Layers[0]' "$2/manifest.json")" || return
    for image in "$2"/{usr/lib/,}skiff/images/*.tar*; do
        [[ ! -f $image ]] || unpack "$image" "$image.unpacked" || return
    done
}

# versions_in DIRECTORY: the different versions in its files VERSION and its images' labels.
versions_in() {
    local image
    {
        find "$1" -name VERSION -exec cat {} +
        find "$1" -name oci-layout -printf '%h\n' | while read -r image; do
            jq -r '.config.Labels["org.opencontainers.image.version"]' "$image/$(jq -r '.[0].Config' "$image/manifest.json")"
        done
    } | sort -u
}

# listed SBOM FILE: prints "NAME VERSION" for what the file is said to carry.
listed() {
    jq -r --arg file "${2##*/}" '(.components | INDEX(.["bom-ref"])) as $all | .dependencies[] | select(.ref == $file) |
        $all[.dependsOn[]] | "\(.name) \(.version)"' "$1"
}

# unlisted_libraries SBOM FILE DIRECTORY: the libraries in the directory whose package, according to this machine's dpkg, the SBOM omits.
# Debian 13, which the node image has, added "t64" to the names of some packages of Debian 12.
unlisted_libraries() {
    local patterns owners
    mapfile -t patterns < <(find "$3" -type f -name '*.so.*' -printf "*/lib/$(gcc -print-multiarch)/%f\n" | sort -u)
    owners=$(dpkg-query --search "${patterns[@]}" 2>/dev/null | grep -v '^diversion' | cut -d: -f1 | sed s/t64// | sort -u)
    [[ -n $owners ]] && comm -23 - <(listed "$1" "$2" | cut -d' ' -f1 | sed s/t64// | sort -u) <<<"$owners"
}

# check_contents SBOM FILE SCRATCH_DIRECTORY
check_contents() {
    local name=${2##*/}
    check_output "$name: the SBOM has its checksum" "^$(sha256sum <"$2" | cut -c1-64)$" \
        jq -r --arg name "$name" '.components[] | select(.name == $name).hashes[].content' "$1"
    [[ $name != skiff-@(kubectl|envtest|node)_* ]] || check_output "and kubectl's modules" 'spf13.cobra v?[0-9]' listed "$1" "$2"
    [[ $name != skiff_*.tar.gz ]] || check_output "and the runtime" '^containerd [0-9]' listed "$1" "$2"
    [[ $name != skiff-kubectl_* ]] || return 0
    check "it unpacks" unpack "$2" "$3"
    check_equal "and reports the version" "$(<VERSION)" "$(versions_in "$3")"
    check_empty "the SBOM has its shared libraries" unlisted_libraries "$@"
    if [[ $name == skiff-sandbox_* ]]; then
        check_output "and the demo's modules" '^@nestjs/core [0-9]' listed "$1" "$2"
    else
        check_output "and the static libraft" '^libraft-dev [0-9]' listed "$1" "$2"
    fi
    rm -rf "$3"
}
