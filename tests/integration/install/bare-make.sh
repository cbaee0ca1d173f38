#!/usr/bin/env bash
# make reads its files, and reaches the step that installs packages, on a machine without a compiler, pkg-config or any library.
# integration-first-start does the same on a real bare root, which takes minutes.
# suite: tier=quick seconds=4 covers=Makefile,common/rules.mk,deploy/install
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
mkdir "$work"/{bin,skiff}
git ls-files -z | tar --null --files-from=- --ignore-failed-read -cf - | tar -C "$work/skiff" -xf -
chown -R nobody "$work/skiff"

# The programs that every Debian has, and make.
mapfile -t packages < <(dpkg-query -W -f '${Essential} ${Package}\n' | awk '$1 == "yes" {print $2}')
dpkg-query -L "${packages[@]}" apt make | grep -E '^(/usr)?/s?bin/.' | xargs ln -sf -t "$work/bin" /usr/bin/awk
bare() { env -i --chdir="$work/skiff" PATH="$work/bin" "$@"; }
check_fails "the machine has no compiler" 'No such file' bare gcc --version
check_fails "and no pkg-config" 'No such file' bare pkg-config --version

mapfile -t targets < <(sed -nE 's/^(\$ )?(sudo )?make ([a-z-]+).*/\3/p' README.md | sort -u)
check_output "the README's targets are found" '\bdown\b.* test .*\bup$' echo "${targets[*]}"
complaints() { { bare make --dry-run "$1" >/dev/null; } 2>&1; }
for target in "${targets[@]}" test-all test-debian archive install uninstall clean; do
    check_empty "make reads its files for \`make $target\` without an error" complaints "$target"
done
check_fails "compiling names what is missing" 'Missing libraries: .*sudo deploy/install' bare make dns

# Without root, a target goes as far as the installation, and says how to continue.
install -D -m 644 /dev/null "$work/dpkg/status" # no package is installed
as_user() { bare DPKG_ADMINDIR="$work/dpkg" setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"; }
for target in "${targets[@]}"; do
    check_fails "make $target asks for sudo" '^Run .sudo ' as_user make "$target"
    check_lacks "and misses no program before that" 'not found|No such file' echo "$LAST_OUTPUT"
done
check_equal "make down has nothing to do" "There is no sandbox on this machine." "$(bare make --no-print-directory down 2>&1)"
finish
