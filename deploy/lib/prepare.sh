# shellcheck shell=bash
# Makes from the sources what the package brings ready made: packages, programs, tools and images. Sourced after progress.sh, never run.

MAKE_LOG=$ROOT/build/make.log

compile() {
    [[ -z ${NO_BUILD:-} ]] || return 0
    local san=() as_owner=()
    [[ $BUILD != build/san ]] || san=(SAN=1)
    # As the checkout's owner, so that even a run that is killed leaves objects that a plain `make` can replace.
    [[ -O $ROOT ]] || as_owner=(setpriv --reuid "$(stat -c %u "$ROOT")" --regid "$(stat -c %g "$ROOT")" --clear-groups)
    "${as_owner[@]}" test -w "$ROOT/build" || as_owner=()
    # The downloads beside it are one long chain, so they get the processor first. The extra job runs while make itself waits.
    if ! nice -n 3 "${as_owner[@]}" make -C "$ROOT" --no-print-directory -s -j$(($(nproc) + 1)) "${san[@]}" all >"$MAKE_LOG" 2>&1; then
        grep -vE '^  (CC|LD)  ' "$MAKE_LOG" >&2
        return 1
    fi
}

# download LIST|PACKAGE...: all that does not need Skiff's programs. $download_more names a command that fetches more.
download() {
    "$DEPLOY/install" "$@"
    [[ -z ${SUDO_UID:-} ]] || local -x npm_config_cache=$IMAGES/npm-cache # not in a home directory
    "${download_more:-true}"
    "$DEPLOY/dependencies/tools"
    "$DEPLOY/images/build" pause busybox demo
}

# These run two commands at once as a pipeline, through which nothing flows: a command that & starts would outlive Ctrl-C.
compile_and_download() { { download "$@" >&3 3>&- | compile 3>&-; } 3>&1; }
install_compiler_and_unpack() { { "$DEPLOY/install" --compiler >&3 3>&- | unpack_early 3>&-; } 3>&1; }

# dpkg keeps only one processor busy. What fails here is tried again, and reported, when it is needed.
unpack_early() { { "$DEPLOY/dependencies/unpack-npm" && "$DEPLOY/images/build" --fetch; } &>/dev/null || true; }

describe_installation() {
    local total unpacked
    [[ -s $ROOT/build/installing ]] || return 0
    total=$(wc -l <"$ROOT/build/installing")
    unpacked=$(grep -c '^Selecting previously' "$ROOT/build/apt.log")
    if ((unpacked == 0)); then
        echo "downloading $total packages"
    elif ((unpacked < total)); then
        echo "unpacked $unpacked of $total packages"
    else
        echo "setting up $total packages"
    fi
}

count_sources() {
    env --chdir="$ROOT" find . -regextype egrep -regex '\./(build|deploy|tests|\.git)' -prune -o -regex '.*\.(c|proto)' -print | wc -l
}

describe_build() {
    local compiled total packages
    if [[ -n $is_first_build ]]; then # a killed run may have compiled some
        compiled=$(find "$ROOT/$BUILD/obj" -name '*.o' | wc -l)
        total=$(count_sources)
    else
        compiled=$(grep -c '^  CC  ' "$MAKE_LOG")
    fi
    packages=$(describe_installation)
    if ((compiled)); then echo "compiled $compiled${total:+ of about $total} files${packages:+, $packages}"; else echo "$packages"; fi
}

# prepare_checkout [LIST|PACKAGE...]: with these further Debian packages. Only the compiler and the libraries are installed before compiling.
prepare_checkout() {
    . "$DEPLOY/dependencies/apt.sh" # not in the package
    is_first_build=
    [[ -x $RELAY || -n ${NO_BUILD:-} ]] || is_first_build=1
    if [[ -n $is_first_build ]]; then
        echo "The first run installs packages and compiles Skiff, which takes two to five minutes on two cores."
        step "package lists" update_package_lists
        local -x PACKAGE_LISTS_ARE_CURRENT=1
    fi
    details=describe_installation step "compiler and libraries" install_compiler_and_unpack
    mkdir -p "$TOOLS" # the compiler writes there too
    return_build_to_owner
    details=describe_build step "programs, packages and tools" compile_and_download "$@"
    "$DEPLOY/debian-root/export-programs"
    step "images" "$DEPLOY/images/build"
}
