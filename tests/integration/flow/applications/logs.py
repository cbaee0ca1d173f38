"""Errors in a log that are harmless, or that no pattern explains."""
from programs import *

REDIS_AND_CLIENT = (workload("", "image: 'redis:1'", name="cache"), service("cache", "port: 6379"),
                    workload("while sleep 3; do /app/redis-cli -u $REDIS_URL incr visits; done", "image: 'redis:1', " + env(REDIS_URL="redis://cache:6379")))

case("harmless-then-typo", "a remark about a read-only file comes before the real error", r"\A(?!.*read-only).*syntax error", settings({"site.sh": "if true; echo hello"}),
     workload("touch /s/site.sh 2>&- || echo 'info: leaving /s/site.sh as it is (read-only file system?)'; exec sh /s/site.sh", mount("/s"), volume()))
case("link-then-crash", "it uses DB_PORT as intended, and a migration fails", "No known cause.*price already exists", *backend("db"),
     workload("echo connected to $DB_PORT; echo 'migration 7: column price already exists'; exit 1"))
case("writable-mount", "the log says read-only of a mount that is not", "No known cause", workload("echo 'open /d/db: read-only file system'; exit 1", mount("/d"), SCRATCH))
case("changed-value", "it crashes since a ConfigMap was changed", "variable MODE=turbo.*ConfigMap settings.*data.MODE: [*]+ -> turbo", settings({"MODE": "fast"}),
     workload("[ $MODE = fast ] || { echo cannot run in $MODE; exit 1; }; " + SERVE, FROM_SETTINGS),
     then=[ROLLED_OUT, "sleep 2", """patch configmap settings -p '{"data":{"MODE":"turbo"}}'""", "delete pods --all"])
case("protected-mode", "Redis refuses every other pod", "protected mode", *REDIS_AND_CLIENT)
case("refusing-server", "the same, asked about the server", "client of Service cache.*protected mode", *REDIS_AND_CLIENT, ask="deployment/cache", hint=True)
case("spring-placeholder", "the property jwt.issuer is not set; the config server is optional", "jwt\\.issuer|JWT_ISSUER", *program(
     say(f'{NOW}  WARN 1 --- [main] c.c.c.ConfigServicePropertySourceLocator : Could not locate PropertySource: I/O error on GET request for "http://localhost:8888/shop/default": Connection refused',
         f"{NOW}  INFO 1 --- [main] o.s.b.w.embedded.tomcat.TomcatWebServer  : Tomcat initialized with port 8080 (http)") + 'if [ -z "$JWT_ISSUER" ]; then ' +
     say(f"{NOW} ERROR 1 --- [main] o.s.boot.SpringApplication               : Application run failed", "",
         "org.springframework.beans.factory.BeanCreationException: Error creating bean with name 'tokenService': Injection of autowired dependencies failed",
         *[f"\tat org.springframework.beans.factory.support.AbstractBeanFactory.doGetBean(AbstractBeanFactory.java:{n}) ~[spring-beans-6.1.6.jar!/:6.1.6]" for n in range(310, 330)],
         "Caused by: java.lang.IllegalArgumentException: Could not resolve placeholder 'jwt.issuer' in value \"\\${jwt.issuer}\"",
         *[f"\tat org.springframework.util.PropertyPlaceholderHelper.parseStringValue(PropertyPlaceholderHelper.java:{n}) ~[spring-core-6.1.6.jar!/:6.1.6]" for n in range(172, 181)],
         "\t... 17 common frames omitted") + "exit 1; fi; " + SERVE, READY))
case("go-flag-removed", "the new version no longer has a flag that the manifest passes", "not defined|metrics-addr\\b", *program(
     'if [ "${1%=*}" = --metrics-addr ]; then ' + say("flag provided but not defined: -metrics-addr", "Usage of /manager:", "  -health-probe-bind-address string",
         '    \tThe address the probe endpoint binds to. (default ":8081")', "  -kubeconfig string", "    \tPaths to a kubeconfig. Only required if out-of-cluster.", "  -leader-elect",
         "    \tEnable leader election for controller manager.", "  -metrics-bind-address string", "    \tThe address the metric endpoint binds to.", "  -zap-stacktrace-level value",
         "    \tZap Level at and above which stacktraces are captured (one of 'info', 'error', 'panic').") + "exit 2; fi; " + SERVE, "command: [sh, /srv/run], args: ['--metrics-addr=:8080']"))
case("php-memory-limit", "PHP's memory_limit is too low; the missing imagick is harmless", "Allowed memory size|(?i:memory_limit)", ingress(), *server(
     "if (parseInt(env.PHP_MEMORY_LIMIT) < 128) { res.statusCode = 500; console.error('NOTICE: PHP message: PHP Fatal error:  Allowed memory size of 33554432 bytes exhausted (tried to allocate 20480 bytes) in /var/www/html/wp-includes/class-wpdb.php on line 2324') } "
     "console.log(`${req.socket.remoteAddress} - \"GET /index.php\" ${res.statusCode}`); res.end()", env(PHP_MEMORY_LIMIT="32M"),
     before="console.error(`PHP Warning:  PHP Startup: Unable to load dynamic library 'imagick.so' (imagick.so: cannot open shared object file: No such file or directory) in Unknown on line 0`)"), then=VISIT, ask=URL + "/")
case("broker-advertises-localhost", "the broker advertises localhost to its clients", "(?i:advertised)|localhost[/0-9.]*:8080",
     *server("res.end(env.KAFKA_ADVERTISED_LISTENERS)", env(KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://localhost:8080"), "api"),
     *program(every("a=$(wget -qO- http://$BOOTSTRAP_SERVERS/) || continue; a=${a#*//}; nc -w 2 ${a%:*} ${a#*:} -e true 2>/dev/null || "
                    f'echo "[{NOW}] WARN [Producer clientId=producer-1] Connection to node 1 (${{a%:*}}/127.0.0.1:${{a#*:}}) could not be established. Broker may not be available. (org.apache.kafka.clients.NetworkClient)"'),
              env(BOOTSTRAP_SERVERS="api:80")), then=BOTH, hint=True)
case("bucket-other-region", "AWS_REGION is not the store's region; the failed usage report is harmless", "(?<!-)(?i:region)",
     *server("if (req.headers.region != 'eu-west-1') res.statusCode = 400; res.end()", name="api"),
     *node("const log = o => console.log(JSON.stringify({time: Date.now(), pid: 1, ...o})); " + ticks(
         "const r = await fetch(env.S3_ENDPOINT, {headers: {region: env.AWS_REGION}}); log(r.ok ? {level: 30, msg: 'stored'} : {level: 50, err: {type: 'AuthorizationHeaderMalformed', message: `the region '${env.AWS_REGION}' is wrong, expecting 'eu-west-1'`}, msg: 'invoice not stored'}); "
         "log({level: 40, err: {message: 'connect ECONNREFUSED 127.0.0.1:8126'}, msg: 'usage report dropped'})"), env(S3_ENDPOINT="http://api/", AWS_REGION="us-east-1")), then=BOTH)
case("java-keystore-password", "the keystore's password is wrong; SLF4J's failure is harmless", "password was incorrect|KEYSTORE_PASSWORD", secret(KEYSTORE_PASSWORD="changeme"), *program(
     say('SLF4J: Failed to load class "org.slf4j.impl.StaticLoggerBinder".', "SLF4J: Defaulting to no-operation (NOP) logger implementation") + "if [ $KEYSTORE_PASSWORD != changeit ]; then " +
     say('Exception in thread "main" java.lang.IllegalStateException: Failed to start connector on port 8443',
         *[f"\tat org.eclipse.jetty.util.component.ContainerLifeCycle.start(ContainerLifeCycle.java:{n})" for n in range(160, 175)],
         "Caused by: java.io.IOException: keystore password was incorrect", "\tat java.base/sun.security.pkcs12.PKCS12KeyStore.engineLoad(PKCS12KeyStore.java:2159)",
         "\tat java.base/java.security.KeyStore.load(KeyStore.java:1473)", "\t... 15 more",
         "Caused by: java.security.UnrecoverableKeyException: failed to decrypt safe contents entry: javax.crypto.BadPaddingException: Given final block not properly padded.", "\t... 18 more")
     + "exit 1; fi; " + SERVE, f"{READY}, {FROM_SECRET}"))
case("go-no-zoneinfo", "the image has no time zone data", "unknown time zone|Europe/Berlin", *program(
     "if [ $REPORT_TZ != UTC -a ! -e /usr/share/zoneinfo/$REPORT_TZ ]; then " + say(f"{GO} starting scheduler v1.8.2", "panic: unknown time zone $REPORT_TZ", "", "goroutine 1 [running]:",
         "main.mustLocation({0xc00001e04a, 0xd})", "\t/src/clock.go:21 +0x54", "main.newScheduler(0xc0000a2000)", "\t/src/scheduler.go:48 +0x3b", "main.main()", "\t/src/main.go:33 +0x1a5")
     + "exit 2; fi; " + SERVE, env(REPORT_TZ="Europe/Berlin")))
case("laravel-key-length", "APP_KEY has the wrong length; Xdebug's failure is harmless", "incorrect key length|APP_KEY", ingress(), secret(APP_KEY="SomeRandomString"), *server(
     "console.error('NOTICE: PHP message: Xdebug: [Step Debug] Could not connect to debugging client. Tried: localhost:9003 (through xdebug.client_host/xdebug.client_port).'); "
     "if (env.APP_KEY.length != 32) { res.statusCode = 500; console.error(`[${new Date().toISOString().slice(0, 19).replace('T', ' ')}] production.ERROR: Unsupported cipher or incorrect key length. Supported ciphers are: aes-128-cbc, aes-256-cbc.\\n"
     "[stacktrace]\\n#0 /var/www/vendor/laravel/framework/src/Illuminate/Encryption/EncryptionServiceProvider.php(32): Encrypter->__construct()\\n#1 /var/www/public/index.php(51): Kernel->handle()\\n#2 {main}`) } res.end()",
     FROM_SECRET), then=VISIT, ask=URL + "/")
case("oidc-issuer-differs", "the provider announces another issuer than the client is given", "issuer did not match|ISSUER",
     *server("res.end(env.KC_HOSTNAME + '/realms/shop')", env(KC_HOSTNAME="https://login.NAMESPACE.test"), "api"),
     *program('got=$(wget -qO- $ISSUER/.well-known/openid-configuration); if [ "$got" != $ISSUER ]; then ' + say(f"[{GO}] [provider.go:55] Performing OIDC Discovery...",
         f'[{GO}] [main.go:60] ERROR: Failed to initialise OAuth2 Proxy: error initialising provider: could not create provider data: error building OIDC ProviderVerifier: oidc: issuer did not match the issuer returned by provider, expected "$ISSUER" got "$got"')
         + "exit 1; fi; " + SERVE, env(ISSUER="http://api/realms/shop"), init=awaits("api", 80)), then=up("api"))
case("grpc-message-cap", "the catalogue exceeds the client's message limit; the profiler's failure is harmless", "larger than max|ResourceExhausted|MAX_RECV", *server("res.end(Buffer.alloc(90000))", name="api"),
     *program(every("n=$(wget -qO- http://$CATALOGUE/ | wc -c); if [ $n -gt $MAX_RECV_BYTES ]; then " +
         say('{"level":"error","ts":$(date +%s).12,"caller":"sync/sync.go:88","msg":"catalogue not loaded","error":"rpc error: code = ResourceExhausted desc = grpc: received message larger than max ($n vs. $MAX_RECV_BYTES)"}') + "fi; " +
         say('{"level":"warn","ts":$(date +%s).31,"caller":"prof/upload.go:41","msg":"profile upload","error":"dial tcp 127.0.0.1:4040: connect: connection refused"}') + ":"),
         env(CATALOGUE="api:80", MAX_RECV_BYTES="65536")), then=BOTH)
case("descriptors-run-out", "the start script's ulimit is too low for the open segments", "Too many open files|ulimit",
     *python("import time\nwhile 1:\n    try: print('indexed', len([open(f'/tmp/segment-{i}', 'a') for i in range(300)]))\n    except OSError as e: print('ERROR:indexer:flush failed:', e)\n    time.sleep(4)",
             run="ulimit -n 256; exec python3 -u /srv/main.py"), then=up("web"), hint=True)

case("no-cache", "it says that it does without", HEALTHY, workload(polls("http://cache/ || echo continuing without the cache"), "", QUICK_DNS))
case("optional-tracing", "it works without its trace collector", HEALTHY, service(),
     workload("echo 'warning: cannot connect to jaeger:4317, tracing is off'; " + SERVE, READY + ", " + env(TRACES="http://jaeger:4317")))
case("restarted-once", "it crashed once and has run since", HEALTHY,
     workload("[ -e /d/ran ] || { touch /d/ran; exit 1; }; " + SERVE, mount("/d"), volume("emptyDir: {}")), service())
case("noisy-watch", "it logs harmless errors", HEALTHY, service(), workload("(while sleep 4; do echo 'ERROR watch failed: too old resource version'; done) & " + SERVE, READY))
case("no-kubeconfig", "it looks for a file, and does without", HEALTHY, workload("cat /c/kubeconfig /c/local.yaml; echo started; " + SERVE, mount("/c"), volume()), settings({"a": "b"}))
case("no-token-needed", "a library looks for the token once", HEALTHY, service(),
     workload("cat /var/run/secrets/kubernetes.io/serviceaccount/namespace; sleep 1; echo listening; " + SERVE, READY, "automountServiceAccountToken: false"))
case("log-forwarder", "it relays other programs' errors", HEALTHY,
     workload(every("""echo '{"level":"info","msg":"event stored","project":"mobile","title":"Error: connect ECONNREFUSED 127.0.0.1:5432"}'""")))
case("long-poll", "an idle long poll times out by design", HEALTHY, *server("if (++n % 4 == 0) res.end('1 message')", name="api", before="let n = 0"),
     *node(ticks("console.log(await fetch(env.API, {signal: AbortSignal.timeout(3000)}).then(r => r.text(), e => `no messages (${e}), polling again`))"),
           env(API="http://api/poll")), then=up("api", "web"))
case("go-handshake-noise", "TCP probes make the server log handshake errors", HEALTHY, service(),
     *program("(" + every(f'echo "{GO} http: TLS handshake error from 10.244.1.1:$((32768 + RANDOM / 2)): EOF"') + ") & " + SERVE, tcp()), then=up("web"))
case("operator-conflicts", "update conflicts are retried with success", HEALTHY, settings({}), *grant("apiGroups: [''], resources: [configmaps], verbs: [patch]"),
     *kube("for (const metadata of [{resourceVersion: '1'}, {}]) { const r = await api('/api/v1/namespaces/NAMESPACE/configmaps/settings', 'PATCH', JSON.stringify({metadata, data: {a: 'b'}})), b = await r.json(); "
           "console.log(JSON.stringify(r.ok ? {level: 'info', msg: 'reconciled'} : {level: 'error', msg: 'Reconciler error', error: b.message})) }"), then=up("web"))
case("hibernate-clob-trace", "Hibernate prints a harmless stack trace at its start", HEALTHY, *program(
     say(f"{NOW}  INFO 1 --- [main] o.h.e.j.e.i.LobCreatorBuilderImpl : HHH000424: Disabling contextual LOB creation as createClob() method threw error : java.lang.reflect.InvocationTargetException",
         "java.lang.reflect.InvocationTargetException: null", "\tat java.lang.reflect.Method.invoke(Method.java:498)",
         "Caused by: java.sql.SQLFeatureNotSupportedException: Method org.postgresql.jdbc.PgConnection.createClob() is not yet implemented.", "\t... 44 common frames omitted",
         f"{NOW}  INFO 1 --- [main] com.shop.Application : Started Application in 6.2 seconds") + SERVE, READY))
case("mysql-aborted-notes", "TCP probes make the server note aborted connections", HEALTHY, service(), *program("(" + every(
     f"i=$((i+1)); echo \"{NOW} $i [Warning] Aborted connection $i to db: 'unconnected' user: 'unauthenticated' host: '10.244.1.1' (Got an error reading communication packets)\"") + ") & " + SERVE, tcp()), then=up("web"))
case("operator-probes-crd", "it looks for an optional API, and works without", HEALTHY, *grant("apiGroups: ['', monitoring.coreos.com], resources: [pods, servicemonitors], verbs: [list]"),
     *kube("if (!(await api('/apis/monitoring.coreos.com/v1')).ok) console.log('level=info msg=\"ServiceMonitor not registered\" err=\"the server could not find the requested resource\"'); "
           f"console.log('level=info msg=reconciled pods=' + (await (await api('{PODS}')).json()).items.length)"), then=up("web"))
case("php-deprecations", "PHP warns at every request and answers it", HEALTHY, ingress(), *server(
     "console.error('PHP Warning:  include(/var/www/html/wp-content/advanced-cache.php): Failed to open stream: No such file or directory in /var/www/html/wp-settings.php on line 97'); "
     "console.log(req.socket.remoteAddress + ' - - \"GET / HTTP/1.1\" 200 2'); res.end('ok')", ready=probe("httpGet: {port: 8080}")), then=VISIT, ask=f"deployment/web,{URL}/")
case("throttled-then-served", "each 429 is retried with success", HEALTHY, *server("if (++n % 3 == 0) res.statusCode = 429; res.end()", name="api", before="let n = 0"),
     *node(ticks("while (!(await fetch(env.API)).ok) console.error('WARN request failed: 429 Too Many Requests, attempt 1/5'); console.log('INFO batch delivered')"), env(API="http://api/")), then=BOTH)
