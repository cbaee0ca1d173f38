# shellcheck shell=bash
# Gives the Debian root this computer's host names, CAs and proxy for apt. Sourced after ../lib.sh, never run.

# update_file FILE TEXT: fails if the file had that text already.
update_file() {
    [[ ! -f $1 || $(<"$1") != "$2" ]] || return 1
    mkdir -p "${1%/*}" && printf '%s\n' "$2" >"$1.$$~" && mv "$1.$$~" "$1" || exit
}

print_existing() {
    local file
    for file; do
        [[ ! -f $file ]] || { cat "$file" && echo; }
    done
}

apt_settings() {
    [[ -z $(type -P apt-config) ]] || apt-config dump Acquire | grep -iE '::(Proxy(::[^ ]*)?|Check-Date|Check-Valid-Until|ForceIPv[46]) ' || true
    print_existing "${APT_CONFIG:-}"
}

trusted_cas() {
    print_existing /etc/ssl/certs/ca-certificates.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/ssl/ca-bundle.pem \
        /usr/local/share/ca-certificates/*.crt "${SSL_CERT_FILE:-}" "${NODE_EXTRA_CA_CERTS:-}"
}

# copy_settings ROOT
copy_settings() {
    update_file "$1/etc/hostname" "$HOSTNAME" || true
    update_file "$1/etc/hosts" "$(print_existing /etc/hosts && echo '127.0.0.1 localhost')" || true
    update_file "$1/etc/apt/apt.conf.d/90computer" "$(apt_settings)" || true
    if update_file "$1/usr/local/share/ca-certificates/computer.crt" "$(trusted_cas)" && has_debian_root; then
        "$DEPLOY/debian-root/enter" --alone update-ca-certificates &>/dev/null </dev/null
    fi
}

# The root has neither the computer's locales nor the files that these variables name. Its make may not know the caller's kind of jobserver.
adapt_environment() {
    unset APT_CONFIG SSL_CERT_FILE SSL_CERT_DIR NODE_EXTRA_CA_CERTS CURL_CA_BUNDLE LD_LIBRARY_PATH LD_PRELOAD PKG_CONFIG_PATH LANGUAGE "${!LC_@}"
    export LANG=C.UTF-8 SHELL=/bin/bash
    SKIFF_OUTER_LIBC=$(getconf GNU_LIBC_VERSION 2>/dev/null) || SKIFF_OUTER_LIBC='none 0' # for export-programs
    export SKIFF_OUTER_LIBC
    [[ ! ${MAKEFLAGS:-} =~ \ --jobserver-[^\ ]* ]] || MAKEFLAGS=${MAKEFLAGS/"${BASH_REMATCH[0]}"/}
}

# lib.sh exports the present sandbox's settings, which must not bind a shell or a test that starts another one.
restore_callers_variables() {
    local entry names=(HOSTS HOST_KIND VM_HOSTS KUBECACHEDIR)
    unset "${names[@]}"
    while IFS= read -r -d '' entry; do
        [[ " ${names[*]} " != *" ${entry%%=*} "* ]] || export "${entry?}"
    done </proc/$$/environ
}
