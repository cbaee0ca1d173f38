#!/usr/bin/env bash
# Each annotation and ConfigMap key changes what happens to a request, with each kind of backend, or the user is told that it does not.
# The real controller and its nginx run against a control plane without nodes. The cases are in ingress-settings/cases.txt.
# Usage: [PARTS='annotations keys defaults unsupported'] [ONLY=REGEX] ingress-settings.sh, where REGEX chooses lines of that file.
# suite: tier=full seconds=400 covers=addons/ingress-controller,common/ingress
[ "${1:-}" != --help ] || { sed -n '2,4s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh
. tests/integration/network/ingress-protection/setup.sh
. tests/integration/network/ingress/backends.sh
. tests/integration/network/ingress-settings/names.sh
. tests/integration/network/ingress-settings/probes.sh
PARALLEL_PROBES=8

# each_case REGEX COMMAND...: runs the command for each case whose first two columns match, with the columns in variables.
each_case() {
    local line number=0 section setting others probe without with
    while read -r -u 3 line; do
        number=$((number + 1))
        [[ $line != \[* ]] || section=" ${line//[][]/} "
        [[ $line == [@a-z]* && $line =~ ${ONLY:-.} ]] || continue
        # shellcheck disable=SC2034 # the last two are used as ${!side}
        IFS=$'\t' read -r setting others probe without with <<<"${line// | /$'\t'}"
        [[ $others != - ]] || others=
        [[ ! "$setting & $others" =~ $1 ]] || "${@:2}"
    done 3< <(sed -E 's/ +\| +/ | /g' "$CASES")
}
ONLY_ANNOTATIONS='^@[^&]*(& (@[^&]*)?)*$' WITH_KEYS='(^|& )[a-z]'
option() { [[ $section =~ \ $1=([^ ]*) ]] && echo "${BASH_REMATCH[1]//,/ }" || echo "${2:-}"; } # of the section: name, default

# each_kind COMMAND...: runs it with $kind, and with $name set to a name for this part, case, kind and $side.
each_kind() {
    local kind name
    for kind in $(option backends 'service external https'); do
        [[ $part != defaults || -z ${name:-} ]] || break
        name=${part:0:1}$number-$kind-$side
        "$@"
    done
}
both_sides() { for side in without with; do each_kind "$@"; done; }

# The settings of this side that begin with the expression.
settings_like() {
    local all=$others
    [ "$side" = without ] || all+=" & $setting"
    all=${all//ASSISTANT/${kind:-}-assistant}
    grep -E "^$1" <<<"${all// & /$'\n'}" | sed "s/NAME/${name:-}/g"
}

print_ingresses() {
    local annotations
    annotations=$(settings_like @)
    case $(option shape) in
    canary)
        host=$name.test backend_ingress "$name" "$kind" ''
        host=$name.test backend_ingress "$name-canary" "$kind" "$annotations" canary
        ;;
    beside-canary)
        backend_ingress "$name" "$kind" "$annotations"
        host=$name.test backend_ingress "$name-canary" "$kind" '@canary=true & @canary-by-header=X-Canary' canary
        ;;
    *) has_tls=$(option certificate) backend_ingress "$name" "$kind" "$annotations" "$(option service)" "$(option path)" ;;
    esac
}

run_probe() {
    local result
    result=$(eval "$probe" 2>&1 </dev/null)
    result=${result//$name/NAME}
    echo "${result:--}"
}
gives() { [ "$(run_probe | tee "$work/$name.result")" = "$1" ]; }

# Many probes only wait, so they run beside each other.
start_probe() {
    ((${#probes[@]} < PARALLEL_PROBES)) || { wait -n -p ended "${!probes[@]}"; unset "probes[$ended]"; }
    run_probe >"$work/$name.result" &
    probes[$!]=1
}

# A probe is repeated if nginx was still reloading, or if a busy machine has delayed it.
check_result() {
    [ "$(cat "$work/$name.result" 2>/dev/null)" = "${!side}" ] || eventually 2 gives "${!side}"
    check_equal "$kind, $side $setting${others:+ ($others)}: $probe" "${!side}" "$(<"$work/$name.result")"
}

# configure SETTINGS: applies the ConfigMap and the objects on standard input, and waits until nginx has the ConfigMap.
configure() {
    local agent=agent-$RANDOM$RANDOM
    {
        cat
        echo "--- {apiVersion: v1, kind: ConfigMap, metadata: {name: ingress-nginx-controller, namespace: ingress-nginx},
            data: {$(yaml_members "block-user-agents=AGENT & $1" | sed "s/AGENT/$agent/")}}"
    } | apply
    POLL=0.02 eventually 20 is_blocked "$agent" || fail "nginx gets the ConfigMap with $1"
}
is_blocked() { [ "$(status nobody / -A "$1")" = 403 ] || [ "$(status nobody / -A "$1" --haproxy-protocol)" = 403 ]; }

# A fresh start, because each change of the ConfigMap costs the controller time for every Ingress.
delete_ingresses() { k delete --raw /apis/networking.k8s.io/v1/namespaces/default/ingresses >/dev/null; }

test_annotations() {
    local -A probes=()
    { each_case "$ONLY_ANNOTATIONS" both_sides print_ingresses && service unused; } | apply
    settle
    each_case "$ONLY_ANNOTATIONS" both_sides start_probe
    ((${#probes[@]} == 0)) || wait "${!probes[@]}"
    each_case "$ONLY_ANNOTATIONS" both_sides check_result
}

check_with_config_map() {
    local -A probes=()
    configure "$(kind=service settings_like '[a-z]')" < <(each_kind print_ingresses)
    each_kind start_probe
    wait "${!probes[@]}"
    each_kind check_result
}
check_key() { for side in without with; do check_with_config_map; done; }
test_keys() { each_case "$WITH_KEYS" check_key; }

# An annotation's name is also a key, which sets its default.
check_default() {
    case $(option default) in
    no) ;;
    global) side=with setting=global-${setting#@} others=${others//@/global-} check_with_config_map ;;
    *) side=with setting=${setting#@} check_with_config_map ;;
    esac
}
test_defaults() { each_case "$ONLY_ANNOTATIONS" check_default; }

check_reported() { comes_to "$2 is reported" "$2[: ].*(is not supported|is ignored)" events "$1"; }
test_unsupported() {
    local annotation key keys
    for annotation in $(names_of 'HARMLESS|UNENFORCED' | grep @); do ingress "${annotation#@}" "$annotation: '17'"; done | apply
    for annotation in $(names_of 'HARMLESS|UNENFORCED' | grep @); do check_reported "${annotation#@}" "${annotation#@}"; done
    delete_ingresses
    # An event has room for a few warnings, and for one reason to close Ingresses.
    while read -r -u 3 keys; do
        configure "${keys// /=17$'\n'}=17" </dev/null
        for key in $keys; do check_reported ingress-nginx-controller "$key"; done
    done 3< <({ ignored_keys && names_of HARMLESS | tr -d @; } | xargs -n 10 && names_of UNENFORCED | grep -v @)
}

prerequisite "the controller and the backends start" start_backends
issue lower middle && issue deeper lower && cat "$work"/{lower,middle}.crt >>"$work/deeper.crt"
printf '{PLAIN}word' >"$work/password"
{
    secret user-map alice=password
    echo '--- {apiVersion: v1, kind: ConfigMap, metadata: {name: key}, data: {X-Key: good}}'
} | apply
for part in ${PARTS:-annotations keys defaults unsupported}; do
    echo "# $part"
    delete_ingresses
    configure '' </dev/null
    "test_$part"
done
check_lacks "no Lua code has failed" 'runtime error|lua entry thread aborted|failed to run|exited on signal' cat "$WORK/controller.log"
finish
