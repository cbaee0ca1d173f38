"""Node.js programs."""
from programs import *

case("node-heap-limit", "the heap limit is too low for the catalogue", "heap out of memory|max-old-space-size|heap limit",
     *server(before="global.rows = []; for (let i = 0; i < 100; i++) rows.push(Array(1e5).fill(i))", text=env(NODE_OPTIONS="--max-old-space-size=24")))
case("node-tls-to-plain", "the client speaks HTTPS to a plain server", "wrong version number|WRONG_VERSION|plain HTTP", server(name="api")[0], server(name="api")[1],
     service("api", "port: 443, targetPort: 8080"), *node(ticks("await fetch(env.API)"), env(API="https://api/")), then=up("api", "web"))
case("node-retired-version", "the backend moved from /v1 to /v2", "/v1/items.*404|404.*/v1/items|API_PREFIX",
     *server("res.statusCode = req.url.startsWith(env.API_PREFIX) ? 200 : 404; console.log(req.method, req.url, res.statusCode); "
             "res.end(res.statusCode > 200 ? '<!DOCTYPE html>' : '[]')", env(API_PREFIX="/v1"), "api"),
     *node(ticks("console.log(await (await fetch(env.API + '/v1/items')).json())"), env(API="http://api")),
     then=[*up("api", "web"), "sleep 8", "set env deployment/api API_PREFIX=/v2", *up("api")])
case("node-file-is-directory", "the ConfigMap is mounted as a directory where a file is read", "EISDIR|subPath|is a directory", settings({"config.json": "{}"}),
     *server(before="JSON.parse(fs.readFileSync('/app/config.json'))", text=mount("/app/config.json"), pod=volume()), ask="service/web")
case("node-twice-encoded", "the key in stringData was already base64", "Invalid key length|INVALID_KEYLEN|base64", secret(COOKIE_KEY="MDEyMzQ1Njc4OWFiY2RlZg=="),
     ingress(),
     *server("try { require('crypto').createCipheriv('aes-128-cbc', env.COOKIE_KEY, Buffer.alloc(16)) } catch (e) { console.error(e); res.statusCode = 500 } res.end()",
             FROM_SECRET, before="setInterval(() => console.warn('telemetry: export skipped, collector unreachable'), 8000)"),
     then=[*up("web"), "sleep 4", "visit /"], ask="ingress/web")
case("node-no-scheme", "the backend's address lacks http://", "unknown scheme|lacks.*http://|no scheme", *backend(),
     *node(ticks("await fetch(env.API_URL + '/')"), env(API_URL="api:80")))
case("node-legacy-hash", "OpenSSL 3 no longer offers md4", "EVP_UNSUPPORTED|digital envelope|md4", *server(before="require('crypto').createHash(env.HASH)", text=env(HASH="md4")))
case("node-json-comma", "the ConfigMap's JSON has a trailing comma", "SyntaxError|in JSON", settings({"app.json": '{\n "retries": 3,\n}'}),
     *mounted(server(before="JSON.parse(fs.readFileSync('/config/app.json'))"), "/config"))

case("node-warnings", "Node prints warnings with stack traces, and counters named after errors", HEALTHY,
     *server(before="new Buffer(1); for (let i = 0; i < 11; i++) process.on('job', () => 0); " + ticks("console.error('stats ok=12 failed=0 timeout=0 error=null')"),
             text=env(NODE_OPTIONS="--trace-warnings")))
