# shellcheck shell=bash disable=SC2154 # $run and $work are defined in ingress-rules.sh
# The response statuses that nginx counts. Each Ingress here has a backend of its own, with the same name.
add_counted_ingresses() {
    local name annotations
    while read -r name annotations; do
        ingress "t-$name" "$annotations" "$(path / "t-$name")"
    done <<'LIST'
own proxy-body-size=1
closed
retried
empty
tls backend-protocol=HTTPS
paged custom-http-errors=404|default-backend=pages
replaced default-backend=pages
limited limit-rpm=1|limit-burst-multiplier=1
auth auth-url=http://auth.n.svc.cluster.local/check
moved permanent-redirect=https://new.test/
mirrored mirror-target=http://t-copy.n.svc.cluster.local/
LIST
    jq '["127.0.0.1", 9002] as $open | ["127.0.0.1", 9099] as $closed | .["n/t-closed/80"] = [$closed] | .["n/t-retried/80"] = [$closed, $open] |
        .["n/t-\("own", "tls", "paged", "limited", "auth", "moved", "mirrored", "copy")/80"] = [$open]' "$work/backends.json" >"$work/more.json"
    mv "$work/more.json" "$work/backends.json"
}

traffic() { curl -sf --unix-socket "$run/control.sock" "http://nginx/traffic?namespace=$1"; }
# counted NAME: "FAILURES: STATUSxCOUNT KIND, ...", or "nothing".
counted() {
    traffic n | jq -r --arg name "$1" '(.backends[] | select(.service == $name) | "\(.failuresInARow): " + (.statuses |
        map("\(.status)x\(.count)" + if .refused then " refused" elif .unanswered then " unanswered" else "" end) | join(", "))) // "nothing"'
}
check_counted() { check_output "$1" "^$3\$" eventually_output 3 "^$3\$" counted "$2"; }

check_counted_ingresses() {
    local name
    {
        for name in own closed retried empty tls paged replaced limited auth moved mirrored; do
            for _ in 1 2 3; do get "t-$name" /; done
        done
        get t-own '/?status=502'
        get t-own / -d long
        get t-paged '/?status=404'
        get t-auth / -H 'X-Key: good'
        get t-auth / -H 'X-Key: broken'
    } >/dev/null
    check_counted "a backend's own statuses are counted, and a refusal is no success" t-own '1: 200x3, 413x1 refused, 502x1'
    get t-own '/?status=404' >/dev/null
    check_counted "a status below 500 ends the failures" t-own '0: .*'
    check_counted "a closed port is unanswered" t-closed '3: 502x3 unanswered'
    check_counted "so is a backend without endpoints" t-empty '3: 503x3 unanswered'
    check_counted "also behind an error page" t-replaced '3: 503x3 unanswered'
    check_counted "and a TLS mismatch" t-tls '3: 502x3 unanswered'
    check_counted "only the last try counts" t-retried '0: 200x3'
    check_counted "custom-http-errors counts each response once" t-paged '0: 200x3, 404x1'
    check_counted "a rate limit is a refusal" t-limited '0: 200x[12], 503x[12] refused'
    check_counted "so is failed authentication" t-auth '0: 200x1, 401x3 refused, 500x1 refused'
    check_counted "a mirrored request counts once" t-mirrored '0: 200x3'
    check_counted "mirrors are not counted" t-copy nothing
    check_counted "nor authentication requests" auth nothing
    check_counted "nor redirects" t-moved nothing
    check_equal "another namespace has no counts" '{"windowSeconds":300,"backends":[]}' "$(traffic other)"
}
