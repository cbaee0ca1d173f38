#!/usr/bin/env bash
# The programs are compiled with the flags of common/hardening.mk, and their files show it.
# suite: tier=ci seconds=9 needs=uninstrumented covers=common/hardening.mk
# It needs uninstrumented programs, because instrumented builds leave the hardening flags out.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export LC_ALL=C

FLAGS=(-D_FORTIFY_SOURCE=3 '-O[12g]' -fPIE -fstack-protector-strong -fstack-clash-protection -Werror=format-security
    -fno-delete-null-pointer-checks -fno-strict-overflow -fno-strict-aliasing -ftrivial-auto-var-init=zero)
case $(uname -m) in
x86_64) FLAGS+=(-fcf-protection=full) ;;
aarch64) FLAGS+=(-mbranch-protection=standard) ;;
esac
make --dry-run V=1 BUILD="$work/build" all | grep -E -- " -c .* -o $work/build/obj/" >"$work/commands"
check "make lists the commands that compile the programs" grep -q ' -c apiserver/main.c ' "$work/commands"
compiled_without() { awk -v flag=" $1 " '$0 !~ flag && ++count <= 3 {print $NF}' "$work/commands"; }
for flag in "${FLAGS[@]}"; do
    check_empty "every file is compiled with $flag" compiled_without "$flag"
done

MARKS=('Flags:.* PIE' 'Flags:.* NOW' GNU_RELRO 'GNU_STACK.* RW ' __stack_chk_fail 'printf_chk')
missing_marks() { # program
    local mark
    readelf --wide --segments --dynamic --dyn-syms "$1" >"$work/elf" || return
    for mark in "${MARKS[@]}"; do grep -q "$mark" "$work/elf" || echo "$mark"; done
}
for main in */main.c {runtime,addons,tools}/*/main.c; do
    program=$(basename "${main%/*}")
    check_empty "$program has PIE, full RELRO, no executable stack, canaries and checked calls" missing_marks "build/bin/$program"
done
finish
