# shellcheck shell=bash disable=SC2034
# Sourced: the names in the controller's tables of settings. An annotation's name begins with @.
CASES=tests/integration/network/ingress-settings/cases.txt

# names_of 'MEANING|MEANING...'
names_of() {
    sed -nE "s/^    \{\"([a-z0-9-]+)\", ($1),.*/@\1/p" common/ingress/annotations.c
    sed -nE "s/^    \{\"([a-z0-9-]+)\", ($1),.*/\1/p" addons/ingress-controller/global_keys.c
}

# One name for each pattern.
ignored_keys() { sed -n '/ ignored_keys\[\] = /,/};/p' addons/ingress-controller/global_keys.c | grep -o '".*"' | tr -d '"' | tr '*' x; }
