# shellcheck shell=bash disable=SC2034
# The architecture that programs, images and packages are built for. Sourced after ../lib.sh, never run.

NODE_PROGRAMS=(etcd-lite apiserver scheduler controller-manager kubelet kube-proxy cni containerd-shim flow skiff) # dns and ingress-controller are in images
ENVTEST_PROGRAMS=(etcd-lite apiserver scheduler controller-manager hollow-nodes skiff)
NODE_IMAGES=(pause dns ingress_controller)
SANDBOX_IMAGES=(busybox demo)
# Another system's NSS modules need these, and its own copies work only with its own C library.
LIBC_PARTS=(libdl.so.2 libnss_compat.so.2 libpthread.so.0 libresolv.so.2 librt.so.1 libutil.so.1)
NATIVE_BIN=$BIN
export LC_ALL=C # the order of files must not depend on the language of whoever builds

# choose_target [ARCHITECTURE]: sets ARCH and TRIPLET. For another architecture than this machine's, CROSS is the prefix of the compiler and
# binutils, SYSROOT holds Debian's files for it, and BUILD, BIN, TOOLS and IMAGES move to build/ARCH. Otherwise CROSS and SYSROOT are empty.
choose_target() {
    local native
    native=$(dpkg --print-architecture)
    ARCH=${1:-$native} CROSS='' SYSROOT=''
    case $ARCH in
    amd64) TRIPLET=x86_64-linux-gnu LOADER=/lib64/ld-linux-x86-64.so.2 ;;
    arm64) TRIPLET=aarch64-linux-gnu LOADER=/lib/ld-linux-aarch64.so.1 ;;
    *)
        echo "Skiff cannot be built for \"$ARCH\". ARCH is amd64 or arm64." >&2
        exit 2
        ;;
    esac
    [[ $ARCH != "$native" ]] || return 0
    CROSS=$TRIPLET- BUILD=build/$ARCH
    SYSROOT=$ROOT/$BUILD/sysroot BIN=$ROOT/$BUILD/bin TOOLS=$ROOT/$BUILD/tools IMAGES=$ROOT/$BUILD/images
}

# Not $TOOLS/kubectl, which may be the machine's own.
shipped_kubectl() { echo "$TOOLS/kubectl.package/usr/bin/kubectl"; }

package_version() { echo "${VERSION:-$(<"$ROOT/VERSION")}"; }

# find_library SONAME: its path on a machine of the target architecture.
find_library() {
    local directory
    for directory in {/lib,/usr/lib}/"$TRIPLET" /usr/lib; do
        [[ ! -e $SYSROOT$directory/$1 ]] || { echo "$directory/$1" && return; }
    done
    echo "The library $1 is missing for $ARCH." >&2
    return 1
}

needed_by() { readelf --dynamic "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'; }

# libraries_for FILE...: the paths of the loader and of all libraries that these files need. Unlike ldd, it runs none of them.
libraries_for() {
    local -A seen=(["${LOADER##*/}"]=1)
    local files=("$@") names name path
    while ((${#files[@]})); do
        names=$(needed_by "${files[@]}") || return
        files=()
        for name in $names; do
            [[ -z ${seen[$name]:-} ]] || continue
            seen[$name]=1
            path=$(find_library "$name") || return
            echo "$path"
            files+=("$SYSROOT$path")
        done
    done
    echo "$LOADER"
}

# bundle_libraries DIRECTORY LICENSES PROGRAM...: copies the loader, the programs' libraries and those in the array LOADED_LATER to
# DIRECTORY, and their copyright files and inventory to LICENSES. It needs ../images/licenses.sh.
bundle_libraries() {
    local name later=() paths libraries packages
    for name in "${LOADED_LATER[@]}" "${LIBC_PARTS[@]}"; do
        later+=("$(find_library "$name")")
    done
    paths=$(libraries_for "${@:3}" "${later[@]/#/$SYSROOT}")
    mapfile -t libraries < <(printf '%s\n' "$paths" "${later[@]}" | sort -u)
    install -D -m 755 -t "$1" "${libraries[@]/#/$SYSROOT}"
    mapfile -t packages < <(packages_of_libraries "${libraries[@]##*/}")
    credit_packages "$2" "${packages[@]}"
}

# bind_to_libraries DIRECTORY PROGRAM...: makes the programs use the loader and the libraries in that directory.
# A wrapper that runs the loader would make /proc/self/exe the loader, and the programs find each other by it. DT_RPATH, unlike DT_RUNPATH,
# also holds for the libraries of libraries, unless one has a search path of its own.
bind_to_libraries() {
    local program
    for program in "${@:2}"; do
        # In the other order or in one call, patchelf 0.18 damages Debian 13's containerd.
        patchelf --force-rpath --set-rpath "$1" "$program"
        patchelf --set-interpreter "$1/${LOADER##*/}" "$program"
    done
}

# debian_sources RELEASE: the lines of a sources.list for that release and its security archive, at this machine's mirrors or else Debian's.
# An empty RELEASE means this machine's own, with all of its suites.
debian_sources() {
    # shellcheck disable=SC2016 # apt's variables
    apt-get indextargets --format '$(REPO_URI) $(CODENAME) $(LABEL)' 'Origin: Debian' |
        awk -v other="$1" -v release="${1:-$(debian_release)}" -v keys=/usr/share/keyrings/debian-archive-keyring.gpg '
            function add(uri, suite, option) { if (!seen[uri, suite]++) print "deb [target=Packages" option "]", uri, suite, "main" }
            BEGIN { has_security = release !~ /^(sid|unstable)$/ }
            other == "" { add($1, $2) }
            NF == 3 && $3 == "Debian" { found_main = 1; if (other) add($1, release) }
            $3 == "Debian-Security" { found_security = 1; if (other && has_security) add($1, release "-security") }
            END {
                if (!found_main) add("http://deb.debian.org/debian", release, " signed-by=" keys)
                if (!found_security && has_security) add("http://deb.debian.org/debian-security", release "-security", " signed-by=" keys)
            }'
}

# The machine's default release may not be among the sources, and apt reads that setting after APT_CONFIG.
own_apt_get() { apt-get -qq -o APT::Default-Release= "$@"; }

# has_package_list SUITE: after use_own_apt.
has_package_list() { compgen -G "${APT_CONFIG%/*}/lists/*_dists_$1_main_binary-*" >/dev/null; }

# use_own_apt DIRECTORY [RELEASE]: from now on, apt in this shell sees an empty machine of the target architecture, with this machine's
# release of Debian or the given one, and its security archive. This machine's package lists and dpkg's architectures stay as they are.
# It fails only if the given release itself is unavailable.
use_own_apt() {
    mkdir -p "$1"/{lists,archives}/partial
    : >"$1/status"
    debian_sources "${2:-}" >"$1/sources.list"
    cat >"$1/apt.conf" <<EOT
APT::Architecture "$ARCH";
APT::Architectures { "$ARCH"; };
APT::Sandbox::User "root";
Acquire::Languages "none";
Dir::State "$1";
Dir::State::status "$1/status";
Dir::Cache "$1";
Dir::Etc::SourceList "$1/sources.list";
Dir::Etc::SourceParts "/dev/null";
Dir::Etc::Preferences "/dev/null";
Dir::Etc::PreferencesParts "/dev/null";
EOT
    export APT_CONFIG=$1/apt.conf
    own_apt_get -o pkgCacheFile::Generate=false update || true
    [[ -z ${2:-} ]] || has_package_list "$2" || { echo "The package list of Debian $2 cannot be downloaded." >&2 && return 1; }
}

# For what is shipped; after use_own_apt.
require_security_archive() {
    has_package_list "$1-security" && return
    echo "Debian's security archive, $1-security, cannot be downloaded. Add a mirror of it to this machine's apt sources." >&2
    return 1
}

debian_release() { sed -n 's/^VERSION_CODENAME=//p' /etc/os-release; }
