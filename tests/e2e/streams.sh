#!/usr/bin/env bash
# What goes through the apiserver and the kubelet as a stream: exec, cp, attach, run -i, port-forward, with several kubectl
# releases; and that nothing stays behind when the streams are over.
# suite: tier=full seconds=67 needs=cluster,clients covers=apiserver,kubelet,runtime/containerd-shim,common/http
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-streams
WORK=$(mktemp -d)
: >"$WORK/forwards" # the port-forwards' process ids: they are started in subshells
stop_forwards() { xargs -r kill <"$WORK/forwards" 2>/dev/null; }
cleanup() {
    stop_forwards
    rm -rf "$WORK"
    k delete ns "$NS" --wait=false >/dev/null 2>&1
}
trap cleanup EXIT

kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: one, labels: {app: one}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: $BUSYBOX
    command: [sh, -c, 'mkdir -p /www; head -c 3000000 /dev/urandom >/www/big; echo small >/www/small; httpd -p 8080 -h /www; i=0; while true; do echo tick; sleep 0.2; done']
    resources: {requests: {cpu: 50m}}
    ports: [{name: http, containerPort: 8080}]
---
apiVersion: v1
kind: Pod
metadata: {name: two}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - {name: first, image: $BUSYBOX, command: [sleep, "100000"]}
  - {name: second, image: $BUSYBOX, command: [sh, -c, 'read line; echo "got \$line"; sleep 100000'], stdin: true}
---
apiVersion: v1
kind: Pod
metadata: {name: done}
spec: {restartPolicy: Never, containers: [{name: main, image: $BUSYBOX, command: ["true"]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: nowhere}
spec: {nodeSelector: {no: such}, containers: [{name: main, image: $BUSYBOX}]}
---
apiVersion: v1
kind: Service
metadata: {name: one}
spec: {selector: {app: one}, ports: [{port: 80, targetPort: http}]}
YAML
check "pods run" kn wait pod/one pod/two --for=condition=Ready --timeout=30s
check "and one has run" kn wait pod/done --for=jsonpath={.status.phase}=Succeeded --timeout=60s
eventually_output 20 '^tick$' kn logs one >/dev/null # its files and its server are there
head -c 1000000 /dev/urandom >"$WORK/data"

websocket_log() { # protocol
    local server
    server=$(k config view --raw -o jsonpath='{.clusters[0].cluster.server}')
    tests/tools/websocket "$server/api/v1/namespaces/$NS/pods/one/log?container=main&limitBytes=4" build/cluster/pki/ca.crt build/cluster/pki/admin.crt build/cluster/pki/admin.key "$@"
}
check_equal "a log over a WebSocket: bytes, after an empty message" 'protocol none,binary ,binary tick,close 1000' "$(websocket_log | grep -v '^pong' | paste -sd,)"
check_equal "or base64 in text" 'protocol base64.binary.k8s.io,text dGljaw==' "$(websocket_log base64.binary.k8s.io | grep -E '^(protocol|text .)' | paste -sd,)"

status_of() { "$@" >/dev/null 2>&1 </dev/null; echo $?; }
# forward PORT ARGS...: a port-forward in the background, awaited.
forward() {
    local port=$1
    shift
    timeout 300 "$KUBECTL" -n "$NS" port-forward "$@" >"$WORK/forward.$port" 2>&1 &
    echo $! >>"$WORK/forwards"
    eventually 10 grep -q "^Forwarding from 127.0.0.1:$port" "$WORK/forward.$port"
}
four_at_once() { # port: the same large file over four connections
    local i pids=() pid sum
    for i in 1 2 3 4; do
        curl -sf --max-time $((20 * PATIENCE)) "http://127.0.0.1:$1/big" -o "$WORK/big.$i" &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do wait "$pid" || return 1; done
    sum=$(kn exec one -- sha256sum /www/big | sed 's|/www/big|-|')
    for i in 1 2 3 4; do
        [ "$(sha256sum <"$WORK/big.$i")" = "$sum" ] || return 1
    done
}
# The size arrives a moment after the process has started.
in_terminal() {
    cat >"$WORK/terminal" <<END
stty rows 24 cols 80
exec $KUBECTL -n $NS exec -it one -- sh -c 'i=0; until stty size | grep "24 80" || [ \$i -gt 100 ]; do i=\$((i + 1)); sleep 0.1; done'
END
    rm -f "$WORK/keys"
    mkfifo "$WORK/keys"
    timeout 60 script -qec "sh $WORK/terminal" /dev/null <>"$WORK/keys" | tr -d '\r' # nobody types
}
# kubectl 1.31 and later forward through a WebSocket, and would silently fall back to SPDY.
websocket_forward() { # port
    timeout 90 "$KUBECTL" -v=8 -n "$NS" port-forward pod/one "$1:8080" >"$WORK/verbose" 2>&1 &
    echo $! >>"$WORK/forwards"
    eventually 15 grep -q '^Forwarding from 127.0.0.1' "$WORK/verbose"
    curl -sf --max-time $((10 * PATIENCE)) "http://127.0.0.1:$1/small" || echo "nothing came" >&2
    kill $!
    cat "$WORK/verbose"
}
# kubectl 1.31 and later exec through one, too.
over_websocket() { # args of exec...
    timeout 90 "$KUBECTL" -v=8 -n "$NS" "$@" 2>"$WORK/verbose" >"$WORK/printed"
    grep -A6 'Response.*101 Switching Protocols' "$WORK/verbose"
}
over_websocket_with_data() { over_websocket "$@" <"$WORK/data"; }
# A terminal that is made larger while the command runs: its new size arrives.
resized() {
    cat >"$WORK/terminal" <<END
stty rows 24 cols 80
t=\$(tty)
(while sleep 1 && kill -0 \$\$; do stty rows 32 cols 99 <\$t; stty rows 33 cols 99 <\$t; done) & # kubectl listens a while after its start
exec $KUBECTL -n $NS exec -it one -- sh -c 'i=0; until stty size | grep "33 99" || [ \$i -gt 100 ]; do i=\$((i + 1)); sleep 0.1; done'
END
    rm -f "$WORK/keys"
    mkfifo "$WORK/keys"
    timeout 90 script -qec "bash $WORK/terminal" /dev/null <>"$WORK/keys" | tr -d '\r'
}
port=25100
for version in 1.27 1.33 1.36; do
    echo "-- kubectl $version"
    KUBECTL=$(tests/tools/kubectl $version)
    begin=$(date +%s%N)
    check_output "exec prints" '^hello$' timeout 40 "$KUBECTL" -n "$NS" exec one -- echo hello
    took=$((($(date +%s%N) - begin) / 1000000))
    check "it does so at once ($took ms)" [ $took -lt $((3000 * PATIENCE)) ]
    check_equal "stdout alone" out "$(kn exec one -- sh -c 'echo out; echo err >&2' 2>/dev/null)"
    check_equal "stderr alone" err "$(kn exec one -- sh -c 'echo out; echo err >&2' 2>&1 >/dev/null)"
    check_equal "the exit code" 3 "$(status_of kn exec one -- sh -c 'exit 3')"
    check_fails "and what kubectl says of it" 'command terminated with exit code 3' kn exec one -- sh -c 'exit 3'
    check_equal "stdin" hi "$(echo hi | timeout 40 "$KUBECTL" -n "$NS" exec -i one -- cat)"
    check_equal "1 MB there and back" "$(sha256sum <"$WORK/data")" \
        "$(timeout 60 "$KUBECTL" -n "$NS" exec -i one -- cat <"$WORK/data" | sha256sum)"
    timeout 60 "$KUBECTL" -n "$NS" exec -i one -- sh -c 'exec >/tmp/input; sleep 0.5; exec cat' <"$WORK/data"
    check_equal "a command that closes its output gets all input" "$(sha256sum <"$WORK/data")" "$(kn exec one -- sh -c 'sha256sum </tmp/input')"
    check "cp into the pod" timeout 60 "$KUBECTL" -n "$NS" cp "$WORK/data" one:/tmp/data
    check "cp out of it" timeout 60 "$KUBECTL" -n "$NS" cp one:/tmp/data "$WORK/back"
    check "what came back is what went" cmp "$WORK/data" "$WORK/back"
    kn exec one -- rm /tmp/data
    rm -f "$WORK/back"
    check_output "attach" '^tick$' up_to 15 '^tick$' "$KUBECTL" -n "$NS" attach one
    # containerd passes input on a moment before it joins the output.
    check_output "run --rm -i" '^from run: typed$' \
        sh -c "echo typed | timeout $((60 * PATIENCE)) $KUBECTL -n $NS run once-$port --pod-running-timeout=$((30 * PATIENCE))s --rm -i --restart=Never --image=$BUSYBOX --command -- sh -c 'read x; sleep 1; echo from run: \$x'"
    check "and the pod is gone" not_found kn get pod once-$port
    if command -v script >/dev/null; then
        check_output "a terminal, with its size" '^24 80' in_terminal
        check_output "and its new size, when that changes" '^33 99' resized
    fi
    if [ $version != 1.27 ]; then
        check_output "exec goes over a WebSocket" 'Protocol: v5.channel.k8s.io' over_websocket exec one -- echo through
        check_equal "and prints" through "$(cat "$WORK/printed")"
        check_lacks "it did not fall back" '[Ff]all[Bb]ack' cat "$WORK/verbose"
        check_output "stdin ends, and the answer still comes" 'Protocol: v5.channel.k8s.io' over_websocket_with_data exec -i one -- sha256sum
        check_equal "it was all of it" "$(sha256sum <"$WORK/data")" "$(cat "$WORK/printed")"
        kn run soon-$port --image="$BUSYBOX" --restart=Never --command -- sh -c 'while [ ! -e /go ]; do echo waits; sleep 0.1; done; exit 5' >/dev/null
        kn wait pod/soon-$port --for=condition=Ready --timeout=30s >/dev/null
        (eventually 15 grep -q waits "$WORK/printed"; kn exec soon-$port -- touch /go) &
        check_output "attach, too" 'Protocol: v5.channel.k8s.io' over_websocket attach soon-$port
    fi
    check_fails "command not there" 'executable file.* not found|no such file' kn exec one -- no-such-command
    check_fails "no such container" 'container nope is not valid for pod two' kn exec two -c nope -- true
    check_fails "a completed pod" 'completed pod; current phase is Succeeded' kn exec done -- true
    check_fails "a pod without a node" 'pod nowhere does not have a host assigned' kn exec nowhere -- true
    check_fails "no such pod" 'pods "absent" not found' kn exec absent -- true
    check "port-forward to a pod" forward $port pod/one $port:8080
    if [ $version != 1.27 ]; then
        check_output "over a WebSocket" 'SPDY/3.1\+portforward.k8s.io' websocket_forward $((port + 2))
        check_lacks "without falling back" '[Ff]all[Bb]ack' cat "$WORK/verbose"
    fi
    check_equal "a request through it" small "$(curl -sf --max-time $((5 * PATIENCE)) http://127.0.0.1:$port/small)"
    check "four large answers at once" four_at_once $port
    check "port-forward to a Service" forward $((port + 1)) svc/one $((port + 1)):80
    check_equal "a request through that" small "$(curl -sf --max-time $((5 * PATIENCE)) http://127.0.0.1:$((port + 1))/small)"
    port=$((port + 10))
done

echo "-- the API itself"
check_fails "no upgrade asked for" 'Upgrade request required' k get --raw "/api/v1/namespaces/$NS/pods/one/exec?command=true"
check_fails "which container is a must" 'a container name must be specified for pod two, choose one of: \[first second\]' \
    k get --raw "/api/v1/namespaces/$NS/pods/two/exec?command=true"
check_output "discovery" '"name": *"pods/exec".*"kind": *"PodExecOptions"' \
    sh -c "$KUBECTL --kubeconfig $KUBECONFIG get --raw /api/v1 | tr '{' '\n'"
kn create serviceaccount reader >/dev/null
kn create role reader --verb=get --resource=pods,pods/exec >/dev/null
kn create rolebinding reader --role=reader --serviceaccount="$NS:reader" >/dev/null
reader_refused() { fails_with '[Ff]orbidden' kn --as="system:serviceaccount:$NS:reader" exec one -- true; }
comes_to "who may only get may not exec" 'cannot create resource "pods/exec"' reader_refused

kn create serviceaccount forwarder >/dev/null
k create clusterrolebinding "$NS" --clusterrole=cluster-admin --serviceaccount="$NS:forwarder" >/dev/null
token=$(kn create token forwarder) server=$(k config view --minify -o 'jsonpath={..server}')
open_websocket() { # path
    up_to 10 '^HTTP/1.1 101' curl -sikN --http1.1 -H "Authorization: Bearer $token" -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' \
        -H 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==' -H 'Sec-WebSocket-Protocol: v4.channel.k8s.io' -w '\n' "$server/api/v1/$1"
}
of_pod=namespaces/$NS/pods/one/portforward of_kubelet=nodes/$(kn get pod one -o 'jsonpath={.spec.nodeName}')/proxy/portForward/$NS/one
comes_to "port-forward takes a list of ports" '^HTTP/1.1 101' open_websocket "$of_pod?ports=80,81&ports=82"
check_output "also the kubelet, as Kubernetes' apiserver sends it" '^HTTP/1.1 101' open_websocket "$of_kubelet?port=80,81"
check_fails "which refuses an invalid one" 'unable to parse .*80,x.* as a port' open_websocket "$of_kubelet?port=80,x"
check_fails "port 0 is refused" 'port "0" must be > 0' open_websocket "$of_pod?ports=80,0"
check_fails "a WebSocket needs a port" 'query parameter "port" is required' open_websocket "$of_pod"
check_fails "too many ports are refused, not dropped" 'at most 128 ports' open_websocket "$of_pod?ports=$(seq -s, 129)"
k delete clusterrolebinding "$NS" >/dev/null

echo "-- nothing stays behind"
# Open files and threads of all apiservers and kubelets.
holds() {
    local host pid
    for host in "${CONTROL_PLANES[@]}" "${WORKERS[@]}"; do
        for what in apiserver kubelet; do
            pid=$(component_pid "$host" $what) || continue
            [ -n "$pid" ] && on "$host" sh -c "ls /proc/$pid/fd | wc -l; ls /proc/$pid/task | wc -l"
        done
    done | awk '{n += $1} END {print n}'
}
stop_forwards
many() { # count
    tests/tools/execs "$1" "$(k config view --raw -o jsonpath='{.clusters[0].cluster.server}')/api/v1/namespaces/$NS/pods/one/exec?command=true&stdout=true" \
        build/cluster/pki/ca.crt build/cluster/pki/admin.crt build/cluster/pki/admin.key
}
many 16 >/dev/null
sleep 1
before=$(holds)
check_output "200 execs succeed" '^200$' many 200
"$KUBECTL" -n "$NS" exec one -- sleep 1000 >/dev/null 2>&1 & # a client that vanishes
vanishing=$!
disown $vanishing
sleep 1
kill -KILL $vanishing
few_more() { [ "$(holds)" -le $((before + 24)) ]; }
check "200 execs leave no files or threads ($before before)" eventually 20 few_more
finish
