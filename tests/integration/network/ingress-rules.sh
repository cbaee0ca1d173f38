#!/usr/bin/env bash
# What nginx makes of Ingresses and their annotations: the controller's documents and the real nginx of its image, without a cluster. It has a
# network of its own.
# suite: tier=ci seconds=21 covers=addons/ingress-controller,common/ingress
# shellcheck disable=SC1091,SC2016,SC2154
[ "${1:-}" != --help ] || { sed -n '2,3s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh

# --- applications: "NAME METHOD URL {headers}", each on a port of its own; 127.0.0.1 is where a pod would be ---
cat >"$work/servers.js" <<'JS'
const fs = require('fs'), http = require('http'), https = require('https');
const seen = {}; // the last request of each, but for those that ask for it
const answer = name => (q, r) => {
  const query = new URL(q.url, 'http://x').searchParams;
  let size = 0;
  if (q.url.startsWith('/seen')) return r.end(seen[name] || 'nothing');
  seen[name] = `${q.method} ${q.url} ${q.headers.host}`;
  if (q.url.startsWith('/half') && name === 'a2') r.statusCode = 503;
  if (query.get('location')) { r.statusCode = 302; r.setHeader('Location', query.get('location')); }
  if (query.get('refresh')) r.setHeader('Refresh', query.get('refresh'));
  if (query.get('cookie')) r.setHeader('Set-Cookie', query.getAll('cookie'));
  q.on('data', d => size += d.length);
  q.on('end', () => {
    const status = +(/[?&]status=(\d+)/.exec(q.url) || [])[1];
    if (status) r.statusCode = status;
    if (q.url.startsWith('/big')) r.setHeader('X-Big', 'x'.repeat(+q.url.slice(4)));
    if (q.url.startsWith('/accel')) r.setHeader('X-Accel-Redirect', '@body_any');
    r.end(`${name} ${q.method} ${q.url} size=${size} ${JSON.stringify(q.headers)}\n`);
  });
};
'abcd'.split('').forEach((name, i) => http.createServer({maxHeaderSize: 65536}, answer(name)).listen(9001 + i, '127.0.0.1'));
http.createServer(answer('a2')).listen(9011, '127.0.0.1');
http.createServer((q, r) => { // who may enter: the header X-Key says so
  const key = q.headers['x-key'];
  r.setHeader('X-User', `user-${key}`);
  r.setHeader('Set-Cookie', 'session=1');
  r.statusCode = key === 'good' ? 200 : key === 'bad' ? 403 : key === 'broken' ? 418 : 401;
  if (r.statusCode === 401) r.setHeader('WWW-Authenticate', 'Bearer');
  r.end(`${q.method} ${q.url} ${q.headers['x-original-url']}`);
}).listen(9005, '127.0.0.1');
http.createServer((q, r) => { // pages of errors
  r.statusCode = +q.headers['x-code'];
  r.end(`page ${q.headers['x-code']} ${q.url} ${q.headers['x-ingress-name']} ${q.headers['x-service-name']} ${q.headers['x-original-uri']}\n`);
}).listen(9006, '127.0.0.1');
const secret = n => fs.readFileSync(`${process.argv[2]}/${n}`);
https.createServer({key: secret('server.key'), cert: secret('server.crt'), ca: secret('ca.crt'), requestCert: true, rejectUnauthorized: false}, (q, r) => {
  r.end(`tls ${q.socket.servername} ${q.socket.authorized} ${(q.socket.getPeerCertificate().subject || {}).CN}\n`);
}).listen(9007, '127.0.0.1');
console.log('ready');
JS
cat >"$work/backends.json" <<'JSON'
{"n/a/80": [["127.0.0.1", 9001], ["127.0.0.1", 9011]], "n/b/80": [["127.0.0.1", 9002]], "n/c/80": [["127.0.0.1", 9003]],
 "n/d/80": [["127.0.0.1", 9004]], "n/tls/80": [["127.0.0.1", 9007]], "n/auth/80": [["127.0.0.1", 9005]], "n/pages/": [["127.0.0.1", 9006]], "n/none/80": []}
JSON

# --- Ingresses ---
objects=()
N=nginx.ingress.kubernetes.io
path() { echo "{\"path\": \"$1\", \"pathType\": \"${3:-Prefix}\", \"backend\": {\"service\": {\"name\": \"$2\", \"port\": {\"number\": 80}}}}"; }
# ingress NAME ANNOTATIONS PATH...: of the host NAME.test, unless $host says another; ANNOTATIONS as `name=value|name=value`.
ingress() {
    local name=$1 annotations host=${host:-$1.test}
    annotations=$(jq -nc --arg all "$2" --arg prefix "$N/" '[$all | split("|")[] | select(. != "") | capture("^(?<key>[^=]*)=(?<value>.*)$"; "s") | .key |= $prefix + .] | from_entries')
    shift 2
    objects+=("{\"kind\": \"Ingress\", \"metadata\": {\"name\": \"$name\", \"namespace\": \"n\", \"annotations\": $annotations, \"creationTimestamp\": \"${age:-2026-01-01T00:00:00Z}\"},
      \"spec\": {\"tls\": [${tls:-}], \"rules\": [{\"host\": \"$host\", \"http\": {\"paths\": [$(IFS=,; echo "$*")]}}]}}")
}
secret() { # name, key, value
    objects+=("{\"kind\": \"Secret\", \"metadata\": {\"name\": \"$1\", \"namespace\": \"n\"}, \"data\": {\"$2\": \"$(printf %s "$3" | base64 -w0)\"}}")
}
headers() { # name, JSON: a ConfigMap
    objects+=("{\"kind\": \"ConfigMap\", \"metadata\": {\"name\": \"$1\", \"namespace\": \"n\"}, \"data\": $2}")
}
post() { curl -s --unix-socket "$run/control.sock" -o /dev/null -w '%{http_code}' --data-binary @"$2" "http://nginx/configuration/$1"; }
# Gives nginx what the controller makes of the objects; prints what users would be told.
apply() {
    printf '%s\n' "${objects[@]}" | jq -cs . | ASAN_OPTIONS=detect_leaks=0 build/bin/tests/ingress-documents "$run" >"$work/told" # it frees nothing
    chmod a+r "$run"/*
    cat "$work/told"
    [ ! -S "$run/control.sock" ] || {
        post certificates <(echo '{}') && post backends "$work/backends.json" && post routes "$run/routes.json"
    }
}
told() { grep "^\(n/\)\?$1: " "$work/told"; }

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/ca.key" -out "$work/ca.crt" -subj /CN=clients -days 2 2>/dev/null
openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/client.key" -out "$work/client.csr" -subj /CN=alice 2>/dev/null
openssl x509 -req -in "$work/client.csr" -CA "$work/ca.crt" -CAkey "$work/ca.key" -CAcreateserial -days 2 -out "$work/client.crt" 2>/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$work/server.key" -out "$work/server.crt" -subj /CN=server -days 2 2>/dev/null
node "$work/servers.js" "$work" >"$work/servers.log" &
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$run/default.key" -out "$run/default.crt" -subj /CN=default -days 2 2>/dev/null
chmod 644 "$run"/default.*

# shellcheck disable=SC2016 # passwords' salts
secret users auth "$(printf 'alice:%s\nbob:{PLAIN}word\n' "$(openssl passwd -apr1 secret)")"
secret map carol "$(openssl passwd -6 secret)"
secret authority ca.crt "$(cat "$work/ca.crt")"
secret empty other x
objects+=("{\"kind\": \"Secret\", \"metadata\": {\"name\": \"pair\", \"namespace\": \"n\"}, \"data\": {\"tls.crt\": \"$(base64 -w0 "$work/client.crt")\", \"tls.key\": \"$(base64 -w0 "$work/client.key")\"}}")
headers security '{"X-Frame-Options": "DENY", "X-Served-For": "$host"}'
headers question '{"X-Key": "good"}'
headers framing '{"Transfer-Encoding": "chunked"}'

ingress basic 'auth-type=basic|auth-secret=users|auth-realm=Staff only' "$(path / a)"
ingress map 'auth-type=basic|auth-secret=n/map|auth-secret-type=auth-map' "$(path / a)"
ingress lost 'auth-type=basic|auth-secret=lost' "$(path / a)"
ingress wrong 'auth-type=basic|auth-secret=empty' "$(path / a)"
ingress digest 'auth-type=digest|auth-secret=users' "$(path / a)"
ingress unknown 'auth-of-tomorrow=yes' "$(path / a)"
ingress allow 'whitelist-source-range=10.1.0.0/16, 2001:db8::/33' "$(path / a)"
ingress badlist 'whitelist-source-range=10.1.0.0/16;allow all' "$(path / a)"
ingress deny 'denylist-source-range=10.1.2.0/25' "$(path / a)"
ingress any 'auth-type=basic|auth-secret=users|whitelist-source-range=10.1.2.3|satisfy=any' "$(path / a)"
ingress ext "auth-url=http://auth.n.svc.cluster.local/check?x=1|auth-response-headers=X-User" "$(path / a)" "$(path /.well-known/acme-challenge/x b)"
ingress sign "auth-url=http://127.0.0.1:9005/\$host|auth-signin=https://login.test/start?a=1|auth-method=POST" "$(path / a)"
ingress cert 'auth-tls-secret=n/authority|auth-tls-pass-certificate-to-upstream=true' "$(path / a)"
host=cert.test ingress beside '' "$(path /beside b)"
ingress opt 'auth-tls-secret=authority|auth-tls-verify-client=optional' "$(path / a)"
age=2025-01-01T00:00:00Z host=main.test ingress canary 'canary=true|canary-weight=0|canary-by-header=X-Canary|canary-by-cookie=canary' "$(path / b)"
ingress main '' "$(path / a)"
host=half.test ingress half-canary 'canary=true|canary-weight=50' "$(path / b)"
ingress half '' "$(path / c)"
ingress lonely 'canary=true|canary-weight=100' "$(path / b)"
ingress slash '' "$(path / a)" "$(path /api b)"
ingress spell 'ssl-redirect=False|force-ssl-redirect=0|backend-protocol=http|proxy-body-size=10MB|rewrite-target=' "$(path / a)"
ingress strange 'enable-access-log=perhaps|proxy-read-timeout=-1' "$(path / a)"
ingress small 'proxy-body-size=2k' "$(path / a)"
ingress query 'rewrite-target=/x?id=$1&b=2' "$(path '/item/([^/]*)' a)"
ingress strip 'rewrite-target=/$2' "$(path '/api(/|$)(.*)' a ImplementationSpecific)"
ingress bad 'rewrite-target=/x;y' "$(path / a)"
ingress snippet 'configuration-snippet=return 200;' "$(path / a)"
ingress sticky 'affinity=cookie|session-cookie-name=where|session-cookie-max-age=60' "$(path / a)"
ingress cors 'enable-cors=true|cors-allow-origin=https://*.example.com, http://one.test:8080|cors-allow-methods=GET' "$(path / a)"
ingress corsany 'enable-cors=true' "$(path / a)"
ingress rps 'limit-rps=1|limit-burst-multiplier=3' "$(path / a)"
ingress free 'limit-rps=1|limit-burst-multiplier=1|limit-whitelist=127.0.0.0/8' "$(path / a)"
ingress root 'app-root=/start' "$(path / a)"
ingress moved 'permanent-redirect=https://new.test$request_uri' "$(path / a)"
ingress away 'temporal-redirect=https://new.test/|temporal-redirect-code=307' "$(path / a)"
ingress plain 'from-to-www-redirect=true' "$(path / a)"
ingress alias 'server-alias=other.test, third.test' "$(path / a)"
ingress vhost 'upstream-vhost=inner.test|x-forwarded-prefix=/outer' "$(path / a)"
ingress errors 'custom-http-errors=404,503|default-backend=pages' "$(path / a)"
ingress down 'default-backend=pages' "$(path / none)"
ingress empty '' "$(path / none)"
tls='{"hosts": ["safe.test"], "secretName": "x"}' ingress safe '' "$(path / a)" "$(path /.well-known/acme-challenge/token b Exact)"
ingress hash 'upstream-hash-by=$arg_user' "$(path / a)"
# Values as charts and manuals have them.
ingress back 'proxy-redirect-from=$scheme://$host/|proxy-redirect-to=$scheme://$host/app/|proxy-cookie-domain=inner.test outer.test|proxy-cookie-path=/ "/; HTTPOnly; Secure; SameSite=strict"' "$(path / a)"
ingress pgadmin 'proxy-redirect-from=~^http://([^/]+)/(pgadmin4/)?(.*)$|proxy-redirect-to=https://$1/pgadmin4/$3|proxy-cookie-path=~*^/.* /' "$(path / a)"
ingress scheme 'proxy-redirect-from=http://|proxy-redirect-to=https://|proxy-cookie-path=/ /$1;|rewrite-target=/$2' "$(path '/(team)(.*)' a ImplementationSpecific)"
ingress headers 'custom-headers=n/security' "$(path / a)"
ingress unsafe 'custom-headers=framing' "$(path / a)"
ingress mesh 'service-upstream=true|upstream-vhost=$service_name.$namespace.svc.cluster.local' "$(path / a)"
ingress address 'upstream-hash-by=$binary_remote_addr' "$(path / a)"
ingress subset 'upstream-hash-by=$request_uri|upstream-hash-by-subset=true|upstream-hash-by-subset-size=2' "$(path / a)"
ingress any-end 'server-alias=any.*,~^www[0-9]+[.]end[.]test$' "$(path / a)"
ingress again 'proxy-next-upstream=error timeout invalid_header http_502 http_503 http_504|proxy-next-upstream-tries=3|proxy-next-upstream-timeout=600' "$(path / a)"
ingress once 'proxy-next-upstream=off' "$(path / a)"
ingress lonely-tls 'auth-tls-verify-client=false' "$(path / a)"
ingress bits 'whitelist-source-range=10.1.2.99/24,' "$(path / a)"
ingress slashed 'enable-cors=true|cors-allow-origin=https://app.test/|cors-expose-headers=*, X-CustomResponseHeader' "$(path / a)"
ingress patient 'proxy-read-timeout=2147483647|proxy-send-timeout=1h|proxy-connect-timeout=6000|proxy-body-size=11024m|connection-proxy-header=keep-alive' "$(path / a)"
ingress shadow 'mirror-target=http://d.n.svc.cluster.local/copy$request_uri|mirror-host=shadow.test' "$(path / a)"
ingress upstream-tls 'backend-protocol=HTTPS|proxy-ssl-secret=n/pair|proxy-ssl-name=inner.test|proxy-ssl-server-name=on|proxy-ssl-verify=false' "$(path / tls)"
ingress other-tls 'backend-protocol=HTTPS' "$(path / tls)"
ingress ask 'auth-url=http://auth.n.svc.cluster.local/check|auth-proxy-set-headers=n/question' "$(path / a)"
ingress quiet 'enable-access-log=false' "$(path / a)"
ingress pageless 'custom-http-errors=404,415' "$(path / a)"
. tests/integration/network/ingress/rewrites.sh
add_rewriting_ingresses
. tests/integration/network/ingress/traffic.sh
add_counted_ingresses
apply >/dev/null

: >"$work/nginx.log" && chmod 666 "$work/nginx.log"
chroot --userspec=1000:1000 "$root" /usr/sbin/nginx -e stderr -g 'daemon off; worker_processes 2;' >"$work/nginx.log" 2>&1 &
check "nginx takes its configuration" eventually 20 test -S "$run/control.sock" || {
    cat "$work/nginx.log"
    finish
    exit 1
}
check_equal "and the documents" 204204204 "$(eventually 10 grep -q ready "$work/servers.log"; apply | tail -n 1 | grep -o '[0-9]*$')"

get() { # name, path, curl's options...
    local name=$1 path=$2
    shift 2
    curl -s --max-time $((10 * PATIENCE)) --path-as-is --noproxy '*' --resolve "$name.test:8080:127.0.0.1" "$@" "http://$name.test:8080$path"
}
get_tls() {
    local name=$1 path=$2
    shift 2
    curl -sk --max-time $((10 * PATIENCE)) --noproxy '*' --resolve "$name.test:8443:127.0.0.1" "$@" "https://$name.test:8443$path"
}
status() { get "$@" -o /dev/null -w '%{http_code}'; }
where() { get "$@" -o /dev/null -w '%{http_code} %{redirect_url}'; }

echo "# who may enter"
check_equal "a password is asked for" 401 "$(status basic /)"
check_output "with its realm" 'WWW-Authenticate: Basic realm="Staff only"' get basic / -I
check_equal "a wrong one" 401 "$(status basic / -u alice:wrong)"
check_output "the right one" '^a' get basic / -u alice:secret
check_lacks "which the application does not see" authorization get basic / -f -u alice:secret
check_output "a Secret with a key for each user" '^a' get map / -u carol:secret
check_equal "where others stay out" 401 "$(status map / -u alice:secret)"
for name in lost wrong digest unknown badlist; do check_equal "a rule that can't be kept closes: $name" 503 "$(status $name / -u alice:secret)"; done
check_output "which is told" 'closed: .*it has no auth' told wrong
check_output "of what is unknown, too" 'auth-of-tomorrow is not supported' told unknown
check_equal "an address that is not on the list" 403 "$(status allow /)"
check_output "and one that is" '^a' get allow / --interface 10.1.2.3
check_equal "an address that is shut out" 403 "$(status deny / --interface 10.1.2.3)"
check_output "and another" '^a' get deny /
check_output "satisfy any: by the address" '^a' get any / --interface 10.1.2.3
check_equal "or not at all" 401 "$(status any /)"
check_output "or by a password" '^a' get any / -u bob:word
check_output "another server lets a client in, whose answer's headers are passed on" '"x-user":"user-good"' get ext / -H 'X-Key: good' -H 'X-User: root'
check_output "its cookies too" 'Set-Cookie: session=1' get ext / -H 'X-Key: good' -D -
check_equal "also with HTTP/2 and a body" 200 "$(get_tls ext / -H 'X-Key: good' -d abc -o /dev/null -w '%{http_code}')"
check_equal "it refuses one" 403 "$(status ext / -H 'X-Key: bad')"
check_output "it asks for more" 'WWW-Authenticate: Bearer' get ext / -D -
check_equal "what it answers otherwise lets nobody in" 500 "$(status ext / -H 'X-Key: broken')"
check_output "but for ACME" '^b' get ext /.well-known/acme-challenge/x
check_equal "who must sign in is sent there" "302 https://login.test/start?a=1&rd=http://sign.test:8080%2Fx%3Fy%3D1" "$(where sign '/x?y=1')"
check_output "and comes in afterwards" '^a' get sign / -H 'X-Key: good'
check_equal "client certificates: not by HTTP" 308 "$(status cert /)"
check_equal "none" 400 "$(get_tls cert / -o /dev/null -w '%{http_code}')"
check_output "a good one, of which the application learns" '^a.*"ssl-client-verify":"SUCCESS","ssl-client-subject-dn":"CN=alice"' \
    get_tls cert / --cert "$work/client.crt" --key "$work/client.key" -H 'ssl-client-verify: SUCCESS'
check_equal "a stranger's" 400 "$(get_tls cert / --cert "$run/default.crt" --key "$run/default.key" -o /dev/null -w '%{http_code}')"
check_equal "the host's other paths ask for it as well" 400 "$(get_tls cert /beside -o /dev/null -w '%{http_code}')"
check_equal "another name in the handshake is no way round" 421 "$(get_tls main / -H 'Host: cert.test' -o /dev/null -w '%{http_code}')"
check_output "optional" '"ssl-client-verify":"NONE"' get_tls opt /
for i in 1 2 3 4 5; do # five that take more than a second are no burst: then another client tries
    burst=$(get rps '/?[1-5]' --interface "127.0.0.$i" -o /dev/null -w '%{http_code}\n' | paste -sd' ')
    [ "$burst" = "200 200 200 200 200" ] || break
done
check_equal "one request of a burst too many" "200 200 200 200 503" "$burst"
check_equal "limits spare whom they should" "200 200 200 200" "$(for _ in 1 2 3 4; do status free /; echo; done | paste -sd' ')"

echo "# which application"
check_output "a canary without weight, though older, takes nothing" '^a' get main /
check_output "but who asks for it" '^b' get main / -H 'X-Canary: always'
check_output "by a cookie" '^b' get main / -b canary=always
check_output "or not" '^a' get main / -H 'X-Canary: never' -b canary=always
check_output "half and half" '^ *[1-9][0-9]* b ' bash -c "for i in \$(seq 40); do curl -s --resolve half.test:8080:127.0.0.1 http://half.test:8080/; done | cut -d' ' -f1,2 | sort | uniq -c | sed 's/GET//' "
check_equal "a canary of nothing" 404 "$(status lonely /)"
check_output "which is told" 'canary of nothing' told lonely
check_output "doubled slashes lead nowhere else" '^b GET /api/x ' get slash //api/x
check_output "nor do dots" '^b ' get slash /x/../api/x
check_equal "unusual spellings are understood" 200 "$(head -c 9000000 /dev/zero | get spell / --data-binary @- -o /dev/null -w '%{http_code}')"
check_output "what is none has no effect" '^a' get strange /
check_output "and is told" 'enable-access-log: "perhaps" is not true or false and has no effect' told strange
check_equal "a body up to its limit" 200 "$(head -c 2048 /dev/zero | get small / --data-binary @- -o /dev/null -w '%{http_code}')"
check_equal "one byte more" 413 "$(head -c 2049 /dev/zero | get small / --data-binary @- -o /dev/null -w '%{http_code}')"
check_equal "answers with large headers" 200 "$(status main /big30000)"
check_output "rewrites: a query, from a path of type Prefix" '^a2? GET /x\?id=a%26b&b=2&c=3 ' get query '/item/a&b?c=3'
check_output "an escaped slash stays one" '^a2? GET /one%2Ftwo/%20 ' get strip /api/one%2Ftwo/%20
check_output "also where nothing is rewritten" '^b GET /api/a%2Fb%20c ' get slash /api/a%2Fb%20c
check_equal "a target that is no path" 404 "$(status bad /)"
check_output "configuration is refused" 'refused: .*configuration in annotations is not allowed' told snippet
check_equal "an application names no location of nginx" 200 "$(status main /accel)"
first=$(get sticky / -c "$work/cookies" | cut -d' ' -f1)
check_equal "a cookie binds to one pod" "$first" "$(for _ in $(seq 10); do get sticky / -b "$work/cookies" | cut -d' ' -f1; done | sort -u)"
check_output "as it was asked for" 'Set-Cookie: where=[0-9a-f]*\|[0-9a-f]*; Path=/; Max-Age=60; HttpOnly' get sticky / -D -
check_equal "a hash too" 1 "$(for _ in $(seq 10); do get hash '/?user=7' | cut -d' ' -f1; done | sort -u | wc -l)"
check_output "a host of its own for the application" '"host":"inner.test".*"x-forwarded-prefix":"/outer"' get vhost /
check_output "aliases" '^a' get third /
check_equal "an ordinary name of its own" 404 "$(status fourth /)"

echo "# answers"
check_equal "a page for an error" "page 404 / errors a /x?status=404" "$(get errors '/x?status=404')"
check_equal "with its status" 503 "$(status errors '/?status=503')"
check_output "not for others" '^a2? GET /\?status=500 .*"x-forwarded-for":"127.0.0.1"' get errors '/?status=500'
check_output "nobody else can mark an answer" '^a' get errors / -H 'X-Ingress-Turn: {}'
check_equal "a page where no pod is" "page 503 / down none /y" "$(get down /y)"
check_equal "nor a page" 503 "$(status empty /)"
check_equal "app-root" "302 http://root.test:8080/start" "$(where root /)"
check_output "its other paths" '^a' get root /x
check_equal "permanent-redirect" "301 https://new.test/x?y" "$(where moved '/x?y')"
check_equal "temporal-redirect" "307 https://new.test/" "$(where away /x)"
check_equal "www" "308 http://plain.test/x" "$(where www.plain /x)"
check_equal "TLS where there is a certificate" "308 https://safe.test/x" "$(where safe /x)"
check_output "but for ACME" '^b' get safe /.well-known/acme-challenge/token
check_output "browsers are told to stay with TLS" 'strict-transport-security: max-age=31536000; includeSubDomains' get_tls safe / -D -
check_lacks "not for other hosts" '[Ss]trict-[Tt]ransport' get_tls main / -f -D -
check_output "CORS: an origin by its domain" 'Access-Control-Allow-Origin: https://a.example.com' get cors / -D - -H 'Origin: https://a.example.com'
check_lacks "no other" Access-Control get cors / -f -D - -H 'Origin: https://a.example.com.evil.test'
check_equal "a question before" "204 GET" "$(get cors / -X OPTIONS -H 'Origin: http://one.test:8080' -D - -o /dev/null -w '%{http_code}' | tr -d '\r' | awk '/Methods/ {m = $2} END {print $0, m}')"
check_output "any origin" 'Access-Control-Allow-Origin: \*' get corsany / -D -

check_rewrites

echo "# what applications say of themselves"
location() { get "$1" "$2" -o /dev/null -D - | tr -d '\r' | sed -n 's/^Location: //p'; }
cookies() { get "$1" "$2" -o /dev/null -D - | tr -d '\r' | sed -n 's/^Set-Cookie: //p' | paste -sd'|'; }
check_equal "proxy-redirect: a text with variables" http://back.test/app/x "$(location back '/?location=http://back.test/x')"
check_equal "another host's stays" http://other.test/x "$(location back '/?location=http://other.test/x')"
check_equal "an expression" https://db.test/pgadmin4/browser/ "$(location pgadmin '/?location=http://db.test/browser/')"
check_equal "the scheme alone" https://a.test/ "$(location scheme '/team?location=http://a.test/')"
check_equal "also in Refresh" "0; url=https://a.test/" "$(get scheme '/team?refresh=0;%20url=http://a.test/' -o /dev/null -D - | tr -d '\r' | sed -n 's/^Refresh: //p')"
check_equal "proxy-cookie-path and -domain" "a=1; Path=/; HTTPOnly; Secure; SameSite=strictx; Domain=outer.test|b=2" \
    "$(cookies back '/?cookie=a=1;%20Path=/x;%20Domain=.inner.test&cookie=b=2')"
check_equal "by an expression" "a=1; path=/" "$(cookies pgadmin '/?cookie=a=1;%20path=/Monolith')"
check_equal "with what the request's path has captured" "a=1; Path=/teamx" "$(cookies scheme '/team?cookie=a=1;%20Path=/x')"
check_output "custom-headers" 'X-Frame-Options: DENY' get headers / -D -
check_output "which may name the host" 'X-Served-For: headers.test' get headers / -D -
check_equal "those that frame a message close" 503 "$(status unsafe /)"
check_output "mesh: the Service's name as the host" '"host":"a.n.svc.cluster.local"' get mesh /
check_equal "upstream-hash-by: each client's address" "a a2" "$(for i in $(seq 20); do get address / --interface "127.0.0.$i" | cut -d' ' -f1; done | sort -u | paste -sd' ')"
check_equal "stays where it is" 1 "$(for _ in $(seq 10); do get address / | cut -d' ' -f1; done | sort -u | wc -l)"
check_equal "a subset" "a a2" "$(for _ in $(seq 30); do get subset / | cut -d' ' -f1; done | sort -u | paste -sd' ')"
check_output "server-alias: any end" '^a' curl -s --resolve any.where.example:8080:127.0.0.1 http://any.where.example:8080/
check_output "an expression" '^a' get www7.end /
check_equal "which must match" 404 "$(status www.end /)"
check_equal "proxy-next-upstream: another pod's answer" 200 "$(for _ in $(seq 10); do status again /half; echo; done | sort -u)"
check_equal "or none" "200 503" "$(for _ in $(seq 10); do status once /half; echo; done | sort -u | paste -sd' ')"
check_output "auth-tls-... without its Secret guards nothing" '^a' get lonely-tls /
check_output "a range by any of its addresses" '^a' get bits / --interface 10.1.2.3
check_equal "and no others" 403 "$(status bits /)"
check_output "an origin with a slash" 'Access-Control-Allow-Origin: https://app.test' get slashed / -D - -H 'Origin: https://app.test'
check_output "large numbers" '"connection":"keep-alive"' get patient /
check_output "mirror-target" '^a' get shadow '/x?y'
check_output "gets the request" '^GET /copy/x\?y shadow.test$' eventually_output 5 copy curl -s http://127.0.0.1:9004/seen
check_output "a certificate for the application" '^tls inner.test true alice' get upstream-tls /
check_output "only where it is asked for" '^tls .* false undefined' get other-tls /
check_output "headers for the question whether a client may enter" '^a' get ask /
check_lacks "which the application does not see" x-key get ask / -f
get quiet /unheard >/dev/null
get main /heard >/dev/null
check_output "the log has a request" /heard eventually_output 5 /heard cat "$work/nginx.log"
check_lacks "but for an Ingress without one" /unheard cat "$work/nginx.log"
check_output "pages of errors that nobody has are told" 'custom-http-errors has no effect without' told pageless
check_equal "and the application's own are shown" 404 "$(status pageless '/?status=404')"

echo "# headers"
check_output "underscores are no way to write the controller's" '"x-forwarded-for":"127.0.0.1"' get main / -H 'X_Forwarded_For: 6.6.6.6'
check_lacks "they are gone" '6\.6\.6\.6' get main / -f -H 'X_Forwarded_For: 6.6.6.6'
check_output "the port that clients see" '"x-forwarded-port":"80"' get main /
check_output "and with TLS" '"x-forwarded-port":"443"' get_tls main /

echo "# response counts"
check_counted_ingresses

echo "# the administrator's ConfigMap"
objects+=('{"kind": "ConfigMap", "metadata": {"name": "ingress-nginx-controller", "annotations": {"backend": "n/pages/"}}, "data": {"add-headers": "n/security", "proxy-set-headers": "n/question", "global-allowed-response-headers": "X-Other",
  "use-forwarded-headers": "true", "enable-underscores-in-headers": "true",
  "proxy-body-size": "1k", "hsts": "false", "denylist-source-range": "10.1.2.3", "server-tokens": "on; return 200", "tomorrow": "1"}}')
apply >/dev/null
master=$(pgrep -o -x nginx)
workers=$(pgrep -d, -P "$master")
kill -HUP "$master"
retired() { ! ps -ww -o args= -p "$workers" | grep -qv 'shutting down'; } # until then they take connections beside the new ones
eventually 10 retired
check_output "a load balancer in front is believed" '"x-forwarded-for":"6.6.6.6".*"x-forwarded-port":"443","x-forwarded-proto":"https"' \
    eventually_output 10 '"x-forwarded-for":"6.6.6.6' get main / -H 'X-Forwarded-For: 6.6.6.6' -H 'X-Forwarded-Proto: https'
check_equal "settings for all Ingresses" 413 "$(head -c 1025 /dev/zero | get main / --data-binary @- -o /dev/null -w '%{http_code}')"
check_equal "which an Ingress may have otherwise" 200 "$(head -c 1025 /dev/zero | get small / --data-binary @- -o /dev/null -w '%{http_code}')"
check_equal "rules of access too" 403 "$(status main / --interface 10.1.2.3)"
check_counted "response counts survive a reload" t-closed '3: 502x3 unanswered'
check_output "what nobody serves" 'page 404' get nobody /
check_output "headers for all answers" 'X-Frame-Options: DENY' get main / -D -
check_output "and all requests" '"x-key":"good"' get main /
check_equal "an Ingress adds only those that it may" 503 "$(status headers /)"
change_backends() { post backend-changes <(echo "$1"); }
answerers() { for _ in 1 2 3 4 5 6 7 8 9 10 11 12; do get main / | cut -d' ' -f1; done | sort -u | paste -sd' '; }
check_equal "a backend is posted by slices" 204 "$(change_backends '{"n/a/80": {"slices": ["n/a/80 1", "n/a/80 2"]},
    "n/a/80 1": [["127.0.0.1", 9002]], "n/a/80 2": [["127.0.0.1", 9003]]}')"
check_equal "all of its slices serve" "b c" "$(answerers)"
change_backends '{"n/a/80": {"slices": ["n/a/80 1", "n/a/80 2"]}, "n/a/80 2": [["127.0.0.1", 9004]]}' >/dev/null
check_equal "one slice changes and the other stays" "b d" "$(answerers)"
change_backends '{"n/a/80": {"slices": ["n/a/80 2"]}, "n/a/80 1": false}' >/dev/null
check_equal "a slice is removed" d "$(answerers)"
post backends <(echo '{}') >/dev/null
check_equal "a whole document removes the backends that it lacks" 503 "$(status main /)"
check_output "text is no configuration" 'server-tokens: "on; return 200" is not true or false' cat "$work/told"
check_output "nor is what is unknown" 'tomorrow is not supported' cat "$work/told"
grep -E '\[(error|emerg|alert)\]' "$work/nginx.log" | grep -v 'host: "t-\|auth-of\|access forbidden\|user ".*" was not\|password mismatch\|too many\|client intended' | head -5 | cut -c1-400
finish
