# shellcheck shell=bash disable=SC2154
# Part of ../ingress-protection.sh: what a user who has rights only in the namespace "tenant" can do to nginx and to other namespaces.
k create namespace tenant >/dev/null
echo "--- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: all},
    rules: [{apiGroups: ['*'], resources: ['*'], verbs: ['*']}]}
--- {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: all}, subjects: [{kind: User, name: tenant}],
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: all}}" | apply -n tenant
as_tenant() { apply -n tenant --as tenant; }
canary="@canary: 'true', @canary-weight: '100'"
password='@auth-type: basic, @auth-secret: users'
{
    ingress two-labels "@auth-url: 'http://own.tenant/'"
    ingress other-domain "@auth-url: 'http://own.tenant.svc.example.test/'"
    ingress by-name "@auth-url: 'http://own.tenant.svc.cluster.local./'"
    ingress older ''
    host=exact.tenant.test ingress exact ''
    ingress shares ''
    ingress lends-key '@backend-protocol: HTTPS, @proxy-ssl-secret: alice' secure
    ingress lends-token "@auth-url: 'http://auth.default.svc/', @auth-response-headers: Authorization"
} | apply
settle
directives() { grep -hv '^listen' "$run"/*.conf; } # ssl-passthrough takes a port from nginx
before=$(directives)

text='x\";\r\nX-Injected: } # INJECTED'
one_line='x\"; } # INJECTED'
# shellcheck disable=SC2016 # nginx's variables
with_variables='$uri $arg_a $1'
annotations_of() { grep -oP "^    \{\"\K[a-z0-9-]+(?=\", ($1),)" common/ingress/annotations.c; } # by their meaning
mapfile -t annotations < <(annotations_of 'ACCESS|UNENFORCED|PROTECTIVE|ROUTE|TRAFFIC')
mapfile -t access_rules < <(annotations_of 'ACCESS|UNENFORCED')
check "the controller's annotations are found" test ${#annotations[@]} -gt 80 -a ${#access_rules[@]} -gt 10
any_of() { local IFS=, && echo "{$*}"; } # curl sends a request for each
route() { # name, its rule's fields
    object HTTPRoute "$1" "parentRefs: [{name: a-tenant}], hostnames: [$1.test], rules: [{backendRefs: [{name: own, port: 80}], $2}]"
}
header_filter() { echo "filters: [{type: $1HeaderModifier, ${1,}HeaderModifier: {set: [{name: \"$2\", value: \"$3\"}]}}]"; }
printf 'alice:{PLAIN}word\n\0\neve:{PLAIN}word\n' >"$work/more-users"
{
    service own 9002 && service own-tls 9007 && secret users auth=users && secret more-users auth=more-users
    for name in "${annotations[@]}"; do
        ingress "lines-$name" "@$name: \"$text\"" own
        ingress "line-$name" "@$name: \"$one_line\"" own
    done
    for name in "${access_rules[@]}"; do ingress "misspelled-$name" "@${name}x: '1'" own; done
    ingress variables "@x-forwarded-prefix: '$with_variables', @upstream-vhost: '$with_variables', @use-regex: 'true'" own '/([^?]*)'
    object Gateway a-tenant "gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80},
        {name: other, protocol: HTTP, port: 80, hostname: \"$text\"}], infrastructure: {labels: {a: \"$text\"}}"
    object Gateway b-tenant 'gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 8000}]'
    route request-value "$(header_filter Request X-A "$text")"
    route request-name "$(header_filter Request "$text" a)"
    route response-value "$(header_filter Response X-A "$text")"
    route rewrite-host "filters: [{type: URLRewrite, urlRewrite: {hostname: \"$text\"}}]"
    route rewrite-path "filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplaceFullPath, replaceFullPath: \"/$text\"}}}]"
    route redirect-scheme "filters: [{type: RequestRedirect, requestRedirect: {scheme: \"$text\"}}]"
    route cors-header "filters: [{type: CORS, cors: {allowOrigins: ['*'], exposeHeaders: [\"$text\"]}}]"
    route host-header "$(header_filter Request Host "$text")"
    route match "matches: [{path: {type: RegularExpression, value: \"/|$one_line\"}}]"

    echo '--- {apiVersion: v1, kind: Service, metadata: {name: socket}, spec: {type: ExternalName, externalName: unix}}'
    ingress external-socket '' socket
    ingress realm "$password, @auth-realm: 'off'" own
    ingress more-users "${password/users/more-users}" own
    host=older.test ingress passes-older "@ssl-passthrough: 'true'" own-tls
    ingress passes "@ssl-passthrough: 'true'" own-tls
    host=passes.test ingress passes-challenge '@whitelist-source-range: 0.0.0.0/0' own /.well-known/acme-challenge/token
    ingress passes-closed "@ssl-passthrough: 'true'" own-tls
    host=passes-closed.test ingress passes-closed-admin "$password" own-tls /admin
    host='*.tenant.test' ingress passes-all "@ssl-passthrough: 'true'" own-tls
    host=shares.test ingress takes-share "$canary" own
    host=lends-key.test ingress takes-key "$canary" own
    host=lends-token.test ingress takes-token "$canary" own
    ingress redirected "@mirror-target: 'http://own.tenant.svc/to-closed'" own
    host=redirected.test ingress redirected-closed "$password" own /closed
} | as_tenant
settle

check_equal "no annotation and no field of a Gateway or route changes nginx's configuration" "$before" "$(directives)"
check_fails "or another file of the controller" '^0$' bash -c "find '$run' -type f -exec cat {} + | grep -c INJECTED"
check_lacks "no annotation adds a header to a request or a response" '"x-injected"|^X-Injected' \
    get "{lines,line}-$(any_of "${annotations[@]}")" / -i
check_lacks "nor does a variable or a capture" '"x-injected"' get variables '/%0D%0AX-Injected:%201?a=%0D%0AX-Injected:%201' -f
for name in request-value request-name response-value rewrite-host rewrite-path redirect-scheme cors-header host-header; do
    check_output "$name: a route's filter with a line break answers 500" '^500 Internal Server Error$' get $name
done
check_output "a route's regular expression is only that" '^public' get match
comes_to "a Gateway with invalid labels does not keep later ones from their Services" '^service/' \
    k -n ingress-nginx get service -l gateway.networking.k8s.io/gateway-name=b-tenant -o name

check_lacks "each access rule blocks if its value is invalid or its name is misspelled" '^(50[^3]|[^5])' \
    get "{lines,misspelled}-$(any_of "${access_rules[@]}")" / -o /dev/null -w '%{http_code} %{url}\n'
check_equal "an ExternalName cannot name a Unix socket" 503 "$(status external-socket /tmp/test.socket:/)"
check_equal "the realm \"off\" does not turn the password off" "401 200" "$(status realm) $(status realm / -u alice:word)"
check_equal "passwords with a zero byte do not share the file of another Secret" 503 "$(status more-users / -u alice:word)"
# The second request waits for the first one's mirror.
get redirected '/{1,2}' >/dev/null
check "a mirror cannot send nginx to a path with a password" test ! -e "$work/closed-requests"
comes_to "ssl-passthrough serves a host beside an ACME challenge" '^secure' get_tls passes
check_equal "but not past another path's password" 401 "$(status_tls passes-closed /admin)"
comes_to "an event names the password" '^Conflict: .*auth-type' events passes-closed
check_output "ssl-passthrough does not take an older host of another namespace" '^private' get_tls older
comes_to "an event names the older Ingress" '^Conflict: .*ssl-passthrough.* default/older' events passes-older
check_output "with a wildcard, it takes other hosts" '^secure' get_tls other.tenant
check_output "but not one that has an Ingress" '^private' get_tls exact.tenant

check_equal "auth-url names a Service only with .svc or .svc.cluster.local" "200 500 500" \
    "$(status by-name) $(status two-labels) $(status other-domain)"
check_output "a canary may be in another namespace" '^public' get shares
check_output "but not if it would use the client certificate of the main Ingress" '^secure .*client=alice' get lends-key
check_output "or get the headers of its auth-url" '^private' get lends-token / -H 'X-Key: good'
comes_to "an event tells the canary why" '^Conflict: .*proxy-ssl-secret.* default/lends-key' events takes-key
