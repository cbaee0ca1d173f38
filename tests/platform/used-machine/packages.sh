# shellcheck shell=bash disable=SC2154
# A used machine's conflicting packages, and deploy/install beside them. Sourced after steps.sh; `root` is the machine's root directory.

# stand_in NAME FIELD...: installs an empty package with the relations of the real one, which Debian's mirrors may not have.
stand_in() {
    mkdir -p "$WORK/$1/DEBIAN"
    printf '%s\n' "Package: $1" 'Version: 99' 'Architecture: all' 'Maintainer: none' 'Description: stand-in' "${@:2}" >"$WORK/$1/DEBIAN/control"
    dpkg-deb --build "$WORK/$1" "$root/tmp/$1.deb" && as_root "dpkg --force-unsafe-io --install /tmp/$1.deb"
}

add_conflicting_packages() {
    as_root 'rm -f /var/lib/dpkg/info/haproxy.{pre,post}rm; dpkg --force-depends --purge slirp4netns haproxy libldns-dev' || return
    # The files of these packages stay, and count as those of the stand-ins. The machine has only a part of its packages' dependencies.
    awk 'BEGIN {RS = ""; ORS = "\n\n"} $2 !~ /^(containerd(\.io)?|runc|docker[.-].*|libcurl4-.*-dev|busybox.*)$/' "$root/var/lib/dpkg/status" |
        grep -vE '^(Pre-)?Depends:' >"$WORK/status" && mv "$WORK/status" "$root/var/lib/dpkg/status"
    stand_in containerd.io 'Provides: containerd, runc' 'Conflicts: containerd, runc' &&
        stand_in docker-ce 'Depends: containerd.io' 'Conflicts: docker.io' &&
        stand_in libcurl4-openssl-dev 'Provides: libcurl-dev' 'Conflicts: libcurl4-gnutls-dev' &&
        stand_in busybox 'Conflicts: busybox-static' &&
        stand_in company-tools 'Conflicts: haproxy, libldns-dev' &&
        as_root 'echo jq hold | dpkg --set-selections'
}

add_repository() {
    local package
    mkdir -p "$root"/{srv/apt,etc/apt/{apt.conf.d,preferences.d,sources.list.d},var/{lib/apt/lists,cache/apt/archives}/partial,var/log/apt}
    for package in "${OFFERED[@]}"; do cp "$DOWNLOADS/$package"_*.deb "$root/srv/apt/$package.deb"; done
    (cd "$root/srv/apt" && dpkg-scanpackages . >Packages) && echo 'deb [trusted=yes] file:/srv/apt ./' >"$root/etc/apt/sources.list"
}

step_packages() {
    check "packages that conflict with Skiff's" add_conflicting_packages && check "a repository" add_repository || return
    remember packages
    as_user 'touch addons/dns/main.c'
    check_fails "make names a missing library" 'Missing libraries: ldns\.' as_user 'make dns'
    check_fails "an unknown package is named" 'does not offer the package no-such-package' as_user 'sudo deploy/install no-such-package'
    check "and nothing was installed" is_unchanged packages
    check "sudo deploy/install" as_user 'sudo deploy/install deploy/dependencies/packages-docker.txt' || return
    check_equal "it adds the one package that fits, and removes none" '> ii slirp4netns' \
        "$(inventory packages | diff "$WORK/packages" - | awk '/^[<>]/ {print $1, $2, $3}')"
    check_equal "those that conflict are unpacked" 'haproxy libldns-dev' "$(as_user 'xargs <build/packages/list')"
    check_empty "a second run has nothing to do" as_user deploy/install
}
