# shellcheck shell=bash disable=SC2154,SC2016
# Part of ../ingress-protection.sh: a backend never gets a path whose own rule would have refused the client, and gets ordinary paths as
# the client wrote them.
node tests/integration/network/ingress-protection/path-sites.js | k create -f - >/dev/null
closed='@allowlist-source-range: 10.1.2.3'
{
    ingress spelled '' public
    host=spelled.test ingress spelled-other '' private /other
    host=spelled.test ingress spelled-closed "$closed" private /admin
    host=spelled.test ingress spelled-escape "$closed" private /my%20files
    ingress only '' public /api/v1
    ingress stripped '@rewrite-target: /$2' public '/api(/|$)(.*)'
    ingress element '@rewrite-target: /users/$1/$name' public '/u/([^/]+)/(?<name>.*)'
    ingress variable '@temporal-redirect: https://new.test$uri'
    ingress moved '@temporal-redirect: https://new.test$request_uri'
    ingress runaway '' public
    host=runaway.test ingress runaway-closed "$closed, @use-regex: 'true'" private '/(.*)/(.*)/(.*)/admin'
    host='*.wild.test' ingress wild '' public
    object Gateway spelled 'gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80, hostname: routed-path.test}]'
    object HTTPRoute spelled "parentRefs: [{name: spelled}], rules: [{backendRefs: [{name: public, port: 80}]},
        {matches: [{path: {value: /caf%C3%A9}}]}, {matches: [{path: {value: /app}}], backendRefs: [{name: public, port: 80}],
        filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /new}}}]}]"
} | apply
settle
check "no generated request reaches a backend past an access rule" \
    node tests/integration/network/ingress-protection/paths.js "$SEED" "$COUNT" && echo "# $LAST_OUTPUT"

# Prints what the backend was asked for, or where the client is sent, or the status.
result_of() {
    local answer
    answer=$(get "$1" / --request-target "$2" -w '\n%{http_code} %header{location}')
    case ${answer##*$'\n'} in
    200*) cut -d' ' -f2 <<<"${answer%%$'\n'*}" ;;
    302*) echo "${answer##* }" ;;
    *) echo "${answer: -4:3}" ;;
    esac
}
while read -r name target wanted; do
    check_equal "$name.test $target: ${wanted:-unchanged}" "${wanted:-$target}" "$(result_of "$name" "$target")"
done <<'TABLE'
spelled /projects/a%2Fb/files/c%2fd%2Erb?ref=%2F..%2F&x
spelled /queues/%2F/name
spelled /proxy/https://a.test//b?
spelled /caf%C3%A9/%25%20%3F%23+@:,=%7E
spelled /other;jsessionid=1
spelled /a..b/.well/...
spelled /admin/../x /x
spelled /admin%2F%2e%2e/x?y /x?y
spelled //x/admin /x/admin
spelled /%78#/../admin /x
spelled /a\b /a%5Cb
spelled /x/..;/admin 400
spelled /admin;x 400
spelled /admin%5Cx 400
spelled /x%0A 400
spelled /my%20files/x 403
only /api/v1/a%2Fb
only /api//v1/x /api/v1/x
only /api/v1%2Fx /api/v1/x
stripped /api/queues/%2F/caf%C3%A9%2561?a=%2F /queues/%2F/caf%C3%A9%2561?a=%2F
element /u/a%2Fb/c%2Fd /users/a/b/c%2Fd
variable /a%3Fb%2561 https://new.test/a%3Fb%2561
moved /a/../b?c https://new.test/b?c
routed-path /a%2Fb//c?d
routed-path /app/a%2Fb?c /new/a%2Fb?c
routed-path /app%2Fa /new/a
routed-path /caf%C3%A9 500
TABLE
check_equal "a regular expression that runs away does not leave its path to an open rule" "403 500" \
    "$(status runaway /a/b/c/admin) $(status runaway "/a/b/c/admin$(printf '/x%.0s' {1..2000})")"
for name in A.wild.test a.wild.test:80 a.wild.test.; do
    check_equal "the host $name is served" 200 "$(status a.wild / -H "Host: $name")"
done
for name in 'other.test?.wild.test' 'a.wild.test:@other.test' 'a.wild.test:80#'; do
    check_equal "the host $name, which would be another one in a URL, is refused" 400 "$(status a.wild / -H "Host: $name")"
done
