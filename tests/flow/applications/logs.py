"""Errors in a log that are harmless, or that no pattern explains."""
from manifests import *

REDIS_AND_CLIENT = (workload("", "image: 'redis:1'", name="cache"), service("cache", "port: 6379"),
                    workload("while sleep 3; do /app/redis-cli -u $REDIS_URL incr visits; done", "image: 'redis:1', " + env(REDIS_URL="redis://cache:6379")))

case("harmless-then-typo", "a remark about a read-only file comes before the real error", r"\A(?!.*read-only).*syntax error", settings({"site.sh": "if true; echo hello"}),
     workload("touch /s/site.sh 2>&- || echo 'info: leaving /s/site.sh as it is (read-only file system?)'; exec sh /s/site.sh", mount("/s"), volume()))
case("link-then-crash", "it uses DB_PORT as intended, and a migration fails", "No known cause.*price already exists", *backend("db"),
     workload("echo connected to $DB_PORT; echo 'migration 7: column price already exists'; exit 1"))
case("writable-mount", "the log says read-only of a mount that is not", "No known cause", workload("echo 'open /d/db: read-only file system'; exit 1", mount("/d"), SCRATCH))
case("changed-value", "it crashes since a ConfigMap was changed", "variable MODE=turbo.*ConfigMap settings.*fast -> turbo", settings({"MODE": "fast"}),
     workload("[ $MODE = fast ] || { echo cannot run in $MODE; exit 1; }; " + SERVE, FROM_SETTINGS),
     then=[ROLLED_OUT, "sleep 2", """patch configmap settings -p '{"data":{"MODE":"turbo"}}'""", "delete pods --all"])
case("protected-mode", "Redis refuses every other pod", "protected mode", *REDIS_AND_CLIENT)
case("refusing-server", "the same, asked about the server", "client of Service cache.*protected mode", *REDIS_AND_CLIENT, ask="deployment/cache", hint=True)

case("no-cache", "it says that it does without", HEALTHY, workload(polls("http://cache/ || echo continuing without the cache"), "", QUICK_DNS))
case("optional-tracing", "it works without its trace collector", HEALTHY, service(),
     workload("echo 'warning: cannot connect to jaeger:4317, tracing is off'; " + SERVE, READY + ", " + env(TRACES="http://jaeger:4317")))
case("restarted-once", "it crashed once and has run since", HEALTHY,
     workload("[ -e /d/ran ] || { touch /d/ran; exit 1; }; " + SERVE, mount("/d"), volume("emptyDir: {}")), service())
case("noisy-watch", "it logs harmless errors", HEALTHY, service(), workload("(while sleep 4; do echo 'ERROR watch failed: too old resource version'; done) & " + SERVE, READY))
case("no-kubeconfig", "it looks for a file, and does without", HEALTHY, workload("cat /c/kubeconfig /c/local.yaml; echo started; " + SERVE, mount("/c"), volume()), settings({"a": "b"}))
case("no-token-needed", "a library looks for the token once", HEALTHY, service(),
     workload("cat /var/run/secrets/kubernetes.io/serviceaccount/namespace; sleep 1; echo listening; " + SERVE, READY, "automountServiceAccountToken: false"))
