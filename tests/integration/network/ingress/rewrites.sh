# shellcheck shell=bash disable=SC2016,SC2034
# Part of ingress-rules.sh: regular expressions, rewrites and redirects. The expected results are those of the configuration that
# ingress-nginx generates for the same Ingresses, except where a check says otherwise.

expression() { path "$1" "$2" ImplementationSpecific; }

add_rewriting_ingresses() {
    local later=2026-02-01T00:00:00Z canary='canary=true|canary-weight=100'
    ingress rewriting 'rewrite-target=/$2|server-alias=rewriting-alias.test' "$(expression '/x(/|$)(.*)' a)" "$(expression '/v\\d{1,2}/()(.*)' a)" \
        "$(expression /dir/ a)" "$(path /plain/ a)"
    host=rewriting.test ingress rewriting-canary "$canary" "$(expression '/x(/|$)(.*)' b)" "$(expression '/v\\d{1,2}/()(.*)' b)" \
        "$(expression /dir/ b)" "$(path /plain/ b)"
    ingress literal '' "$(expression /app c)"
    host=literal.test ingress literal-canary "$canary|use-regex=true" "$(expression /app b)"

    ingress implied 'rewrite-target=/' "$(expression '/.*/foo' b)"
    host=implied.test ingress neighbor '' "$(expression '/n/[0-9]+' c)" "$(expression '/a+b' c)" "$(expression '/open(' c)" \
        "$(path /exact d Exact)" "$(path /prefix d)"
    ingress same 'rewrite-target=/' "$(path / b)"
    ingress order 'use-regex=true' "$(expression '/a.*' b)" "$(path /abcd c Exact)" "$(expression / b)" "$(path / d Exact)"

    ingress captured 'use-regex=true|permanent-redirect=https://new.test/$1x?from=$1' "$(expression '/old/(.*)' a)"
    ingress relative 'use-regex=true|temporal-redirect=/$1' "$(expression '/old(.*)' a)"
    ingress schemed 'permanent-redirect=$scheme://new.test$request_uri' "$(path / a)"
    ingress forwarded 'rewrite-target=/$2|x-forwarded-prefix=/$1|upstream-vhost=$1.inner.test' "$(expression '/(one|two)/(.*)' b)"
    ingress url 'rewrite-target=https://new.test/$1' "$(expression '/(.*)' none)"
    ingress url-query 'rewrite-target=$scheme://$host/find?q=$1?' "$(expression '/s/(.*)' none)"
    ingress whole 'rewrite-target=$1' "$(expression '/api(/.*)' b)"
    ingress variable 'rewrite-target=/static$uri?' "$(path / b)"

    ingress app 'app-root=/app' "$(path /app b)"
    ingress shared '' "$(path / c)"
    age=$later host=shared.test ingress shared-app 'app-root=/app' "$(path /app b)"
    ingress bare 'permanent-redirect=https://new.test/'
    ingress bare-app 'app-root=/app'
    ingress partly 'temporal-redirect=https://new.test/' "$(path /old a)"
    age=$later host=partly.test ingress partly-kept '' "$(path /kept b)"
    ingress served '' "$(path /kept b)"
    age=$later host=served.test ingress served-moved 'temporal-redirect=https://new.test/' "$(path /old a)"
    tls='{"hosts": ["secure.test"], "secretName": "x"}' ingress secure '' "$(path /app b)"

    secret newline ann $'{PLAIN}word\r\n\n'
    secret lines ann $'{PLAIN}word\neve:{PLAIN}x'
    ingress newline 'auth-type=basic|auth-secret=newline|auth-secret-type=auth-map' "$(path / b)"
    ingress lines 'auth-type=basic|auth-secret=lines|auth-secret-type=auth-map' "$(path / b)"
}

check_rewrites() {
    echo "# canaries of rewritten paths"
    check_output "a canary inherits rewrite-target" '^b GET /y ' get rewriting /x/y
    check_output "with backslashes and braces in the path" '^b GET /y ' get rewriting /v12/y
    check_output "with a slash at the end of an expression" '^b ' get rewriting /dir/
    check_output "with a slash at the end of a prefix" '^b ' get rewriting /plain
    check_output "on an alias of the host" '^b GET /y ' get rewriting-alias /x/y
    check_output "use-regex on the canary alone" '^b ' get literal /app
    check_equal "does not change the host's paths" 404 "$(status literal /APP)"

    echo "# hosts whose paths are regular expressions"
    check_output "rewrite-target implies use-regex" '^b GET / ' get implied /x/foo
    check_output "also for the host's other Ingresses" '^c GET /n/12 ' get implied /n/12
    check_output "whose paths still match literally, unlike in ingress-nginx" '^c ' get implied /a+b
    check_output "even if they are not valid expressions" '^c ' get implied '/open('
    check_output "an Exact path ignores case" '^d ' get implied /EXACT
    check_output "a Prefix path ignores case" '^d ' get implied /Prefix/x
    check_equal "but both keep their end, unlike in ingress-nginx" "404 404" "$(status implied /exact/x) $(status implied /prefixed)"
    check_output "a target that equals the path rewrites nothing" '^b GET /style.css ' get same /style.css
    check_output "the longer path wins" '^c ' get order /abcd
    check_output "then the Exact one" '^d ' get order /

    echo "# captures"
    check_equal "in a redirect" "301 https://new.test/bx?from=b" "$(where captured /old/b)"
    check_equal "they are escaped" "301 https://new.test/a%2F%0D%3F&x?from=a%2F%0D%3F%26" "$(where captured '/old/a%2F%0d%3f&')"
    check_equal "a redirect to a path stays on its host" "302 http://relative.test:8080/other.test" "$(where relative /old/other.test)"
    check_equal "a redirect may keep the scheme" "301 http://new.test/a?b" "$(where schemed '/a?b')"
    check_output "in x-forwarded-prefix and upstream-vhost" '^b GET /x .*"host":"two.inner.test".*"x-forwarded-prefix":"/two"' get forwarded /two/x
    check_equal "a rewrite to a URL redirects, with the query" "302 https://new.test/a?b=1" "$(where url '/a?b=1')"
    check_equal "a final question mark drops the query" "302 http://url-query.test/find?q=a%26" "$(where url-query '/s/a&?b=1')"
    check_output "a target may begin with a capture" '^b GET /x\?y ' get whole '/api/x?y'
    check_output "and may name variables" '^b GET /static/a%20b ' get variable '/a%20b?y'

    echo "# requests that no path matches"
    check_equal "app-root needs no path /, and drops the query" "302 http://app.test:8080/app" "$(where app '/?x=1')"
    check_equal "other paths are not found" 404 "$(status app /other)"
    check_equal "app-root applies to another Ingress' path /" "302 http://shared.test:8080/app" "$(where shared /)"
    check_equal "a host without paths redirects" "301 https://new.test/" "$(where bare /x)"
    check_equal "also to its app-root" "302 http://bare-app.test:8080/app" "$(where bare-app /)"
    check_equal "the oldest Ingress' redirect applies to the rest of the host" "302 https://new.test/" "$(where partly /other)"
    check_output "but not to another Ingress' paths" '^b ' get partly /kept
    check_equal "a newer Ingress' redirect does not" 404 "$(status served /other)"
    check_equal "a host with a certificate redirects them to HTTPS" "308 https://secure.test/other" "$(where secure /other)"

    echo "# auth-map"
    check_output "a hash may end with newlines" '^b ' get newline / -u ann:word
    check_equal "the password is still checked" 401 "$(status newline / -u ann:other)"
    check_equal "a second line closes the host" 503 "$(status lines / -u eve:x)"
}
