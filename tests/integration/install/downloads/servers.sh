# shellcheck shell=bash
# An npm registry and a Debian mirror on loopback, both served from $SERVED. Sourced inside tests/tools/apart.
SERVER=http://127.0.0.1:8000

start_server() {
    mkdir -p "$SERVED/files"
    python3 -m http.server --bind 127.0.0.1 --directory "$SERVED" 8000 &>"$SERVED.log" &
    eventually 10 curl -sSf --noproxy '*' $SERVER/
}

# publish NAME VERSION DIRECTORY: makes that the only version, with an install script that creates $SERVED.ran. It sets INTEGRITY.
publish() {
    local archive=files/$1-$2.tgz
    jq -n --arg name "$1" --arg version "$2" --arg script "touch $SERVED.ran" \
        '{$name, $version, scripts: {preinstall: $script, postinstall: $script, prepare: $script}}' >"$3/package.json"
    tar -C "$3" --transform 's/^\./package/' -czf "$SERVED/$archive" .
    INTEGRITY=sha512-$(openssl dgst -sha512 -binary "$SERVED/$archive" | base64 -w0)
    jq --arg tarball "$SERVER/$archive" --arg integrity "$INTEGRITY" \
        '{name, "dist-tags": {latest: .version}, versions: {(.version): (. + {dist: {$tarball, $integrity}})}}' \
        "$3/package.json" >"$SERVED/$1"
}

# offer SUITE VERSION LIBC: the suite's only package is a kubectl that prints this version and needs that libc6.
offer() (
    archive=debian label=Debian
    [[ $1 != *-security ]] || archive=debian-security label=Debian-Security
    index=main/binary-$(dpkg --print-architecture)/Packages
    mkdir -p "$SERVED/$archive/dists/$1/${index%/*}" "$SERVED/tree/DEBIAN" && cd "$SERVED/$archive" || exit
    printf '#!/bin/sh\necho %s\n' "$2" | install -D /dev/stdin ../tree/usr/bin/kubectl
    printf '%s\n' 'Package: kubectl' "Version: $2" "Architecture: $(dpkg --print-architecture)" "Depends: libc6 (>= $3)" \
        'Maintainer: Test <test@localhost>' 'Description: test' >../tree/DEBIAN/control
    dpkg-deb --build ../tree "$1.deb" >/dev/null
    printf '%s\nFilename: %s\nSize: %s\nSHA256: %s\n' "$(<../tree/DEBIAN/control)" "$1.deb" "$(wc -c <"$1.deb")" \
        "$(sha256sum <"$1.deb" | cut -c-64)" >"dists/$1/$index"
    cd "dists/$1" || exit
    printf '%s\n' 'Origin: Debian' "Label: $label" "Codename: $1" "Date: $(LC_ALL=C date -Ru)" 'Components: main' SHA256: \
        " $(sha256sum <"$index" | cut -c-64) $(wc -c <"$index") $index" >Release
)

# In this mount namespace, apt knows only that mirror, which is not signed.
use_mirror() {
    mount -t tmpfs tmpfs /etc/apt && mount -t tmpfs tmpfs /var/lib/apt && mount -t tmpfs tmpfs /var/cache/apt || return
    mkdir -p /etc/apt/{apt.conf.d,preferences.d,sources.list.d} /var/lib/apt/lists/partial
    printf '%s;\n' 'Acquire::AllowInsecureRepositories true' 'APT::Get::AllowUnauthenticated true' 'APT::Sandbox::User root' \
        'APT::Default-Release bookworm' >/etc/apt/apt.conf
    printf 'deb %s main\n' "$SERVER/debian bookworm" "$SERVER/debian-security bookworm-security" >/etc/apt/sources.list
    offer bookworm 1.20.0 2.0 && offer bookworm-security 1.20.1 2.0 && apt-get update -qq
}
