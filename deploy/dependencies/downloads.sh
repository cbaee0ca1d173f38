# shellcheck shell=bash
# Reads downloads.txt. Sourced, never run.

DOWNLOAD_LIST=$(realpath "${BASH_SOURCE[0]%.sh}.txt")

# listed_download NAME: prints "ORIGIN PACKAGE VERSION CHECKSUM" for each of its rows.
listed_download() {
    local name origin package version checksum is_found=
    while read -r name origin package version checksum _; do
        [[ $name != "$1" ]] || { is_found=1 && echo "$origin $package $version $checksum"; }
    done <"$DOWNLOAD_LIST"
    [[ -z $is_found ]] || return 0
    echo "\"$1\" is not listed in deploy/dependencies/downloads.txt, so it is not downloaded." >&2
    return 1
}

listed_version() {
    local row
    row=$(listed_download "$1") && cut -d' ' -f3 <<<"$row"
}
