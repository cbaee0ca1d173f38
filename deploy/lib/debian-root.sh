# shellcheck shell=bash
# Decides whether commands run in a Debian root of their own; see ../debian-root/README.md. Sourced by lib.sh, never run.

DEBIAN_DIR=$ROOT/build/debian-root
DEBIAN_MARK=/etc/skiff-debian-root

is_inside_debian_root() { [[ -e $DEBIAN_MARK ]]; }
has_debian_root() { [[ -e $DEBIAN_DIR/complete ]]; }

os_release_field() (
    [[ ! -r /etc/os-release ]] || . /etc/os-release
    echo "${!1:-}"
)

# Debian 12 and 13, and the systems that add to their packages, such as Raspberry Pi OS.
has_debian_packages() {
    local family
    family=" $(os_release_field ID) $(os_release_field ID_LIKE) "
    [[ $family == *' debian '* && $family != *' ubuntu '* ]] && grep -qsE '^1[23](\.|$)' /etc/debian_version
}

needs_debian_root() {
    [[ -z $INSTALLED ]] && ! is_inside_debian_root || return 1
    case ${DEBIAN_ROOT:-} in
    '')
        has_debian_root || ! has_debian_packages
        return
        ;;
    1) return 0 ;;
    0)
        has_debian_root || return 1
        echo "build/ was built in a Debian root. Run \`sudo make down clean\` before you use DEBIAN_ROOT=0." >&2
        ;;
    *) echo "DEBIAN_ROOT must be 1 (build in a Debian root) or 0 (use this system's packages), not \"$DEBIAN_ROOT\"." >&2 ;;
    esac
    exit 2
}

# Both take the script's arguments, and start it again in the root where one is needed. Only the first creates the root.
build_in_debian_root() { ! needs_debian_root || exec "$DEPLOY/debian-root/run" "$0" "$@"; }
continue_in_debian_root() { ! has_debian_root || ! needs_debian_root || exec "$DEPLOY/debian-root/enter" "$0" "$@"; }

# For the scripts that stay outside: `status` needs no privileges, and `image` copies this computer's programs.
! has_debian_root || [[ $PATH == *"$DEBIAN_DIR/utilities"* ]] || PATH+=:$DEBIAN_DIR/utilities
