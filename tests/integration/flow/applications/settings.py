"""Variables, ConfigMaps and Secrets."""
from programs import *

case("stale-config", "the ConfigMap changed after the start", "ConfigMap settings was changed.*rollout restart",
     settings({"COLOR": "red"}), workload(SERVE, "envFrom: [{configMapRef: {name: settings}}]"),
     then=[ROLLED_OUT, "exec deployment/web -- sleep 1", """patch configmap settings -p '{"data":{"COLOR":"blue"}}'"""])
case("variable-order", "$(HOST) is defined too late", "not defined earlier", workload(IDLE, env(URL="x/$(HOST)", HOST="a")))
case("env-file", "the variables are lines of one key", "MODE: parameter not set.*variable app.env=MODE", settings({"app.env": "MODE=a\n"}), workload(": ${MODE:?}", FROM_SETTINGS))
case("quoted-value", "the value has quotes", "PORT=.8080.,", workload("httpd -f -p $PORT", env(PORT='"8080"')))
case("search-path", "PATH cannot be extended", "not found in .PATH.*PATH=.PATH", workload(IDLE, env(PATH="$PATH:/opt")))
case("optional-typo", "an optional ConfigMap is missing", "optional: true hides", workload("cat /c/a", mount("/c"), volume("configMap: {name: nosuch, optional: true}")))
case("secret-key", "the Secret has another key", "keys are: pass", secret(**{"pass": "x"}), workload(IDLE, "env: [{name: A, valueFrom: {secretKeyRef: {name: private, key: pw}}}]"))
case("service-link", "REDIS_PORT is set by the Service", "enableServiceLinks", *backend("redis"),
     workload('case $REDIS_PORT in *[!0-9]*) echo "invalid port: $REDIS_PORT"; exit 1;; esac; ' + IDLE))
case("dollar-args", "$PORT is not expanded without a shell", "bad address '.PORT'", workload("", "command: [httpd, -f, -p, $PORT], " + env(PORT="8080")))
case("variable-typo", "the variable has another name", "DATABASE_URL.*DATABASE_URI", workload(': "${DATABASE_URL:?}"; sleep 9999', env(DATABASE_URI="x")))
case("secret-newline", "the password ends with a newline", "authentication failed.*of the Secret db", thing("v1", "Secret", "db", "data: {PASSWORD: b3Blbgo=}"),
     workload('[ "$PASSWORD" = open ] || { echo password authentication failed; exit 1; }', "envFrom: [{secretRef: {name: db}}]"))
case("stale-sub-path", "a subPath mount is never updated", "subPath", settings({"a": "b"}), workload(SERVE, mount("/opt/a", "subPath: a"), volume()),
     then=[ROLLED_OUT, """patch configmap settings -p '{"data":{"a":"c"}}'"""])
case("silent-link", "KMS_PORT is set by the Service, and it logs nothing", "enableServiceLinks", service("kms", app="web"), workload("echo starting; httpd -f -p ${KMS_PORT:-8080} 2>&-"))
case("env-beats-env-from", "a leftover env entry overrides the ConfigMap's right value; the absent optional Secret is harmless", "overrid|6380", settings({"CACHE_PORT": "6379"}), *redis(),
     workload(every(f"timeout 3 {CLI} -p $CACHE_PORT ping || echo 'cache unreachable'"),
              f"{REDIS}, {env(CACHE_PORT='6380')}, envFrom: [{{configMapRef: {{name: settings}}}}, {{secretRef: {{name: extra, optional: true}}}}]"), then=CACHE)
case("annotation-on-owner", "the downward API reads an annotation that is on the Deployment, not on its pods; .env is optional", "annotation(?!-)|SHARD",
     *(lambda code, owner: (code, edit(owner, "metadata.annotations", {"shard": "3"})))(*program(
         'cat /app/.env; : "${SHARD:?must not be empty}"; ' + SERVE, "env: [{name: SHARD, valueFrom: {fieldRef: {fieldPath: \"metadata.annotations['shard']\"}}}]")))
case("env-prefix-doubled", "envFrom adds a prefix that the keys already have; the optional volume is harmless", "prefix(?!-)|APP_TOKEN", secret(APP_TOKEN="example"),
     *python("import os, time\nprint('cannot read /overrides/local.ini: No such file or directory')\nos.environ['APP_TOKEN']\ntime.sleep(9999)",
             "envFrom: [{prefix: APP_, secretRef: {name: private}}], " + mount("/overrides"), pod=volume("configMap: {name: overrides, optional: true}")))

case("labelled-config", "only the ConfigMap's label changed", HEALTHY, settings({"A": "b"}), workload(SERVE, "envFrom: [{configMapRef: {name: settings}}]"),
     then=[ROLLED_OUT, "label configmap settings team=shop"])
case("live-config", "a mounted ConfigMap is updated in place", HEALTHY, settings({"a": "b"}), workload(SERVE, mount("/c"), volume()),
     then=[ROLLED_OUT, """patch configmap settings -p '{"data":{"a":"c"}}'"""])
case("secret-came-late", "the Secret was made after the pod, which now runs", HEALTHY, workload(text=f"{READY}, {mount('/keys')}", pod=volume("secret: {secretName: private}")),
     then=["sleep 12", "create secret generic private --from-literal=a=b", *up("web")])
