#!/usr/bin/env bash
# Every program and the table of releases agree with the file VERSION, and `make release` refuses what would spoil a release.
# suite: tier=ci seconds=2 covers=VERSION,deploy/release
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
version=$(<VERSION)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for main in */main.c {runtime,addons,tools}/*/main.c; do
    program=$(basename "${main%/*}")
    check_output "$program --version" " v$version\)?$" "${BIN:-build/bin}/$program" --version
done
check_output "it is the newest in the table, with its Kubernetes version and data format" \
    "^\| $version \| [^|]+ \| ${version%%-*} \| $(<etcd-lite/data-format) \|$" grep -m1 '^| [0-9]' docs/reference/releases.md
check_equal "no other page names a commit" docs/reference/releases.md "$(grep -lzP '([Cc]ommit\s|\| )`?(?=\d*[a-f])[0-9a-f]{7,40}\b' README.md docs/*/*.md)"

echo mine >"$work/program"
check_fails "a release does not go among other files" 'OUT must be a new or empty directory' make -s release OUT="$work"
check_fails "nor get another version than its programs" 'edit the file VERSION' make -s release VERSION=2.0
check_fails "an unknown architecture is refused before anything is built" 'ARCH is amd64 or arm64' make -s release ARCH='amd64 vax'

time_of_program() ( # contents
    export SOURCE_DATE_EPOCH=1700000000 VERSION=1
    echo "$1" >"$work/program"
    . deploy/lib.sh "" && . deploy/package/target.sh && . deploy/package/reproducible.sh && normalize_tree "$work" && stat -c %Y "$work/program"
)
check "other programs of the same commit and size get another time, which upgrades go by" test "$(time_of_program a)" -ne "$(time_of_program b)"
check "which is not after the commit" test "$(time_of_program a)" -le 1700000000
finish
