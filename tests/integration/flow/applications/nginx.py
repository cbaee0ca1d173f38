"""nginx as a server and as a proxy."""
from programs import *

case("nginx-big-header", "the backend's cookie exceeds the proxy's buffer", "too big header|proxy_buffer_size", *nginx("location / { proxy_pass http://api; }"),
     *server("res.setHeader('set-cookie', 'session=' + 'a'.repeat(9000)); res.end('ok')", name="api"), ingress(), then=[*up("web", "api"), "sleep 4", "visit /"], ask=URL)
case("nginx-upload-limit", "uploads exceed nginx's default body size", "too large body|client_max_body_size|Too Large|\\b413\\b",
     *nginx("location / { return 201; }", name="files"),
     *node(ticks("const r = await fetch(env.STORE, {method: 'POST', body: Buffer.alloc(11e5)}).catch(() => ({})); console.log(r.ok ? 'uploaded' : 'upload failed')"),
           env(STORE="http://files/upload")), then=up("files", "web"))
case("nginx-spa-cycle", "root is a directory without the index.html that try_files falls back to", "redirection cycle|try_files|/app/dist",
     *nginx("root /app/dist; location / { try_files $uri /index.html; }"), ingress(), then=[*up("web"), "sleep 4", "visit /cart"], ask="ingress/web")
case("nginx-fastcgi-to-http", "fastcgi_pass points to an HTTP server", "FastCGI|fastcgi", *server(name="api"), *nginx("location / { fastcgi_pass api:80; }"), ingress(),
     then=[*up("web", "api"), "sleep 4", "visit /"])
case("nginx-envsubst", "the template's variable was never substituted", 'unknown "api_host" variable|API_HOST|envsubst', *backend(),
     *nginx("location / { proxy_pass http://${API_HOST}; }", text=env(API_HOST="api")), ingress(), ask=URL + "/")
case("nginx-alias-slash", "alias lacks its closing slash", "htmlindex|\\balias\\b", *nginx("location /docs/ { alias /app/html; }"), ingress(),
     then=[*up("web"), "sleep 4", "visit /docs/index.html"], ask=URL + "/docs/index.html", hint=True)
case("nginx-rate-unit", "the rate limit is per minute instead of per second", "limiting requests|limit_req",
     *nginx("root /app/html; limit_req zone=all;", "limit_req_zone $server_port zone=all:1m rate=1r/m;", "api"), workload(polls("http://api/index.html")), then=up("api"))
case("nginx-proxy-protocol", "nginx expects the PROXY protocol, which nobody sends", "PROXY protocol|proxy_protocol|broken header",
     settings({"default.conf": "server { listen 8080 proxy_protocol; root /app/html; }"}), workload("", f"image: 'nginx:1', {mount('/app/conf.d')}", volume()),
     service(), ingress(), then=[*up("web"), "sleep 4", "visit /"], ask="ingress/web")
case("nginx-socket-mode", "nginx's workers may not use the application's socket", "app\\.sock.*Permission denied|[Pp]ermission.*sock",
     *nginx("location / { proxy_pass http://unix:/sockets/app.sock; }", text=mount("/sockets"), pod=SCRATCH,
            beside=[container("js:http.createServer((q, r) => r.end('ok')).listen('/sockets/app.sock')", mount("/sockets"), "backend")]),
     ingress(), then=[*up("web"), "sleep 4", "visit /", "visit /favicon.ico"])
case("nginx-drops-underscores", "nginx drops the header api_key because of its underscore", "(?<!-)underscore|api_key",
     *server("if (!req.headers.api_key) { res.statusCode = 401; console.log('rejected: header api_key is missing') } res.end()", name="orders"),
     *nginx("location / { proxy_pass http://orders; }", name="api"), *calls(options="headers: {api_key: 'example'}"), then=up("orders", "api", "web"))
case("nginx-whole-conf-included", "a whole nginx.conf is put into conf.d; the entry point's read-only remark is harmless", "directive is not allowed",
     *nginx("root /app/html;", top="events {}", script="echo '10-listen-on-ipv6-by-default.sh: info: can not modify /app/conf.d/default.conf (read-only file system?)'; exec /app/nginx -e stderr -c /app/nginx.conf"))
case("nginx-no-upgrade", "the proxy does not pass on the WebSocket upgrade", "Upgrade|\\b426\\b",
     *node("http.createServer((q, r) => { r.statusCode = 426; r.end() }).on('upgrade', (q, s) => s.on('error', () => 0).end('HTTP/1.1 101 OK\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\n\\r\\n')).listen(8080)", tcp(), "chat"),
     service("chat"), *nginx("location / { proxy_pass http://chat; }", name="api"),
     *node(ticks("http.get(env.CHAT, {headers: {connection: 'Upgrade', upgrade: 'websocket'}}, r => console.error('Error: Unexpected server response: ' + r.resume().statusCode)).on('upgrade', (r, s) => s.destroy()).on('error', console.error)"),
           env(CHAT="http://api/ws")), then=up("chat", "api", "web"))

case("nginx-scanned", "visitors ask for files that are absent or denied", HEALTHY, *nginx("root /app/html; location /.git { deny all; }"), ingress(),
     then=[*up("web"), "sleep 4", "visit /", "visit /wp-login.php", "visit /.git/config", "visit /favicon.ico"], ask="deployment/web,ingress/web")
case("nginx-backup-idle", "the backup upstream is scaled to 0 and never needed", HEALTHY, *backend(), workload(name="sorry", spec="replicas: 0"), service("sorry"),
     *nginx("location / { proxy_pass http://pool; }", "upstream pool { server api; server sorry backup; }"), ingress(),
     then=[*up("web", "api"), "sleep 4", "visit /"], ask=f"deployment/web,{URL}/")
case("nginx-unprivileged", "nginx warns of its user directive and of a repeated name", HEALTHY, ingress(),
     *nginx("server_name shop shop; root /app/html;", text=mount("/tmp") +
            ", securityContext: {runAsUser: 101, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}",
            pod=SCRATCH), then=[*up("web"), "sleep 4", "visit /"], ask=f"deployment/web,{URL}/")
case("nginx-fallback-page", "every route logs a missing file and is answered with the application's page", HEALTHY, ingress(),
     *nginx("root /app/html; error_page 404 =200 /index.html;"), then=[*up("web"), "sleep 4", "visit /cart", "visit /orders/7"], ask=f"deployment/web,{URL}/cart")
