#!/usr/bin/env bash
# Hooks, probes, stops and pulls that hang, with the longest durations that the API accepts. They hold no thread of the kubelet,
# end with their containers, and do not delay the pods of another namespace.
# suite: tier=full seconds=50 needs=cluster covers=kubelet/pod,kubelet/probe,kubelet/cri,kubelet/pool.c
. "$(dirname "$0")/../tools/cluster.sh"
HOST=worker-1
INT32=2147483647 INT64=9223372036854775807
CONTAINERS=12 # per pod
test_namespace e2e-hung-bystander
OTHER=$NS
test_namespace e2e-hung-programs
work=$(mktemp -d)
registry=build/cluster/hosts/$HOST/etc/kubernetes/certs.d/cp-1:5002
cleanup() {
    [ ! -e "$work/registry.pid" ] || on cp-1 kill "$(<"$work/registry.pid")"
    kn delete pods --all --grace-period=1 --wait=false >/dev/null 2>&1
    k delete ns "$NS" "$OTHER" --wait=false >/dev/null 2>&1
    rm -rf "$work" "$registry"
}
trap cleanup EXIT

kubelet=$(component_pid $HOST kubelet)
threads() { on $HOST awk '/^Threads:/ { print $2 }' "/proc/$kubelet/status"; }
has_few_threads() { [ "$(threads | tee /dev/stderr)" -le $((idle_threads + ${1:-0} + 15)) ]; }
idle_threads=$(threads)
ko() { k -n "$OTHER" "$@"; }
field() { kn get pod "$1" -o jsonpath="$2"; }
pod() { # name, fields of the spec, containers
    echo "{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {nodeName: $HOST, $2, containers: [$3]}}"
}
container() { # name, fields, script
    echo "{name: $1, image: $BUSYBOX, command: [sh, -c, '${3:-exec sleep 9999}'], $2}"
}

# The port 8080 is silent, 8081 trickles a response, 8443 answers with TLS, and 8000 counts the connections to the first two.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=any -keyout "$work/tls" -out "$work/tls" 2>/dev/null
kn create configmap server --from-file="$work/tls" --from-literal=server.js='
const net = require("net"), pem = require("fs").readFileSync("/server/tls");
let open = 0;
const hold = socket => { open++; socket.on("error", () => {}).on("close", () => open--).resume(); };
net.createServer(hold).listen(8080);
net.createServer(socket => {
    hold(socket);
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    const timer = setInterval(() => socket.write("."), 1000);
    socket.on("close", () => clearInterval(timer));
}).listen(8081);
require("https").createServer({key: pem, cert: pem}, (_, response) => response.end("x".repeat(100000))).listen(8443);
require("http").createServer((_, response) => response.end(`${open}`)).listen(8000);' >/dev/null
server="{name: server, image: $DEMO_IMAGE, command: [node, /server/server.js], volumeMounts: [{name: server, mountPath: /server}],
    lifecycle: {postStart: {exec: {command: [node, -e,
        'const ask = () => require(\"net\").connect(8000, () => process.exit()).on(\"error\", () => setTimeout(ask, 100)); ask()']}}},
    readinessProbe: {httpGet: {port: 8443, scheme: HTTPS}, periodSeconds: 1, timeoutSeconds: $INT32}}"
with_server="terminationGracePeriodSeconds: $INT64, volumes: [{name: server, configMap: {name: server}}]"
connections() { on $HOST curl -sf --max-time 10 "http://$(bracketed "$(field "$1" '{.status.podIP}')"):8000/"; }
has_connections() { output_matches "^$2\$" connections "$1"; }

hung_pod() { # name, the action of its liveness probes, that of its readiness probes, its preStop hooks
    local containers=$server i
    for ((i = 0; i < CONTAINERS; i++)); do
        containers+=,$(container "c$i" "lifecycle: {preStop: {$4}},
            livenessProbe: {$2, timeoutSeconds: $INT32, periodSeconds: $INT32}, readinessProbe: {$3, timeoutSeconds: $INT32}")
    done
    pod "$1" "$with_server, activeDeadlineSeconds: $INT32" "$containers" | kn create -f -
}
sleeps='exec: {command: [sleep, "9999"]}'
prerequisite "a pod with hung HTTP probes" hung_pod http 'httpGet: {port: 8080}' 'httpGet: {port: 8081}' 'httpGet: {port: 8080}'
prerequisite "one with hung gRPC and HTTPS probes" hung_pod grpc 'grpc: {port: 8080}' 'httpGet: {port: 8080, scheme: HTTPS}' \
    "sleep: {seconds: $INT64}"
prerequisite "one with hung commands" hung_pod exec "$sleeps" "$sleeps" "$sleeps"
for name in http grpc; do
    check "all probes of the pod $name are waiting" eventually 90 has_connections $name $((2 * CONTAINERS))
done
check "an HTTPS probe succeeds beside them" eventually 20 output_matches '^true$' \
    field http '{.status.containerStatuses[?(@.name=="server")].ready}'
check "the containers with hung commands run" eventually 90 output_matches '^Running$' field exec '{.status.phase}'
check "hung probes hold no threads" eventually 20 has_few_threads

# --- a postStart hook holds back the next container, and ends with its own
exits='until [ -e /tmp/exit ]; do sleep 0.2; done'
for hook in "sleep: {seconds: $INT64}" 'httpGet: {port: 8080}'; do
    name=post-start-${hook%%[G:]*}
    pod "$name" "$with_server, restartPolicy: Never" \
        "$server, $(container first "lifecycle: {postStart: {$hook}}" "echo runs; $exits"), $(container second 'env: []')" |
        kn create -f - >/dev/null
    check "$name: the hook has begun" eventually 60 output_matches runs kn logs "$name" -c first
    [ "$name" != post-start-http ] || check "$name: it is connected" eventually 20 has_connections "$name" 1
    check_output "$name: the next container waits" waiting field "$name" '{.status.containerStatuses[?(@.name=="second")].state}'
    kn exec "$name" -c first -- touch /tmp/exit >/dev/null 2>&1 # the container may exit first
    check "$name: it starts when the first has exited" eventually 30 output_matches running \
        field "$name" '{.status.containerStatuses[?(@.name=="second")].state}'
    check "$name: no connection is left" eventually 20 has_connections "$name" 0
done

# --- stops
fails='exec: {command: [test, "!", -e, /tmp/up]}, periodSeconds: 1, failureThreshold: 1'
pod term "terminationGracePeriodSeconds: $INT64" "$(container c "livenessProbe: {$fails, terminationGracePeriodSeconds: $INT64}" \
    'trap "echo TERM" TERM; touch /tmp/up; while :; do sleep 0.2; done')" | kn create -f - >/dev/null
check "a container that fails its liveness probe gets SIGTERM" eventually 60 output_matches TERM kn logs term
kn delete pods --all --wait=false >/dev/null
check "hung preStop hooks and stops hold no threads" eventually 20 has_few_threads

pod fills "terminationGracePeriodSeconds: $INT64, volumes: [{name: d, emptyDir: {sizeLimit: 1Mi}}]" \
    "$(container c 'volumeMounts: [{name: d, mountPath: /d}]' \
        'trap "dd if=/dev/zero of=/d/big bs=1M count=2" TERM; echo up; while :; do sleep 0.2; done')" | kn create -f - >/dev/null
check "a pod that fills its volume on SIGTERM runs" eventually 60 output_matches up kn logs fills
kn delete pod fills --wait=false >/dev/null

# --- pulls
on cp-1 sh -c 'echo $$ >"$0" && exec "$@"' "$work/registry.pid" \
    /usr/bin/python3 "$PWD/tests/e2e/stalling-registry.py" 5002 "$work/never" >"$work/stalled" 2>/dev/null &
mkdir -p "$registry"
printf 'server = "http://cp-1:5002"\n[host."http://cp-1:5002"]\n' >"$registry/hosts.toml"
prerequisite "a registry that never answers" eventually 15 on $HOST curl -s http://cp-1:5002/
volumes='' mounts=''
for i in {1..300}; do
    volumes+="{name: v$i, image: {reference: 'cp-1:5002/image-$i'}}," mounts+="{name: v$i, mountPath: /v$i},"
done
pod pulls "volumes: [$volumes]" "$(container c "volumeMounts: [$mounts]")" | kn create -f - >/dev/null
stalled() { sort -u "$work/stalled" | wc -l; }
comes_to "a namespace gets 32 of its 300 pulls at once" '^32$' stalled
check "the others hold no threads" eventually 20 has_few_threads 32

pod loud 'terminationGracePeriodSeconds: 1' \
    "$(container c 'readinessProbe: {exec: {command: [head, -c, "8000000", /dev/zero]}, timeoutSeconds: 600}')" | kn create -f - >/dev/null
check "a probe with 8 MB of output succeeds" patiently kn wait pod/loud --for=condition=Ready --timeout=60s

# --- another namespace
pod bystander 'terminationGracePeriodSeconds: 30' "$(container c 'readinessProbe: {exec: {command: ["true"]}, periodSeconds: 1},
    lifecycle: {postStart: {exec: {command: ["true"]}}, preStop: {sleep: {seconds: 1}}}' 'trap exit TERM; sleep 9999 & wait')" |
    ko create -f - >/dev/null
pod full 'terminationGracePeriodSeconds: 1, volumes: [{name: d, emptyDir: {sizeLimit: 1Mi}}]' \
    "$(container c 'volumeMounts: [{name: d, mountPath: /d}]' 'dd if=/dev/zero of=/d/big bs=1M count=2; exec sleep 9999')" |
    ko create -f - >/dev/null
pod pulling 'restartPolicy: Never' '{name: c, image: "cp-1:5002/bystander"}' | ko create -f - >/dev/null
check "another namespace's pod starts and is probed" patiently ko wait pod/bystander --for=condition=Ready --timeout=30s
check "it stops" patiently ko delete pod bystander --timeout=30s
check "its pull begins" eventually 20 grep bystander "$work/stalled"
check "its pod is evicted" patiently ko wait pod/full --for='jsonpath={.status.reason}=Evicted' --timeout=60s
ko delete pod pulling --wait=false >/dev/null

# --- the end
check "the grace period does not protect a pod from eviction" eventually 30 not_found kn get pod fills
check_lacks "no duration has overflowed into a kill" terminated kn get pods http grpc exec term -o jsonpath='{..state}'
check "the HTTP preStop hooks are waiting" eventually 20 has_connections http $((3 * CONTAINERS))
check_lacks "no probe or hook has timed out" 'timeout|deadline|timed out|Hook' \
    kn get events --field-selector type=Warning -o jsonpath='{range .items[*]}{.reason} {.message}{"\n"}{end}'
check "a second deletion shortens the grace period" patiently kn delete pods --all --grace-period=1 --timeout=90s
check "the kubelet's threads are as before" eventually 20 has_few_threads
check_equal "the kubelet has not restarted" "$kubelet" "$(component_pid $HOST kubelet)"
finish
