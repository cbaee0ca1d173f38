#!/usr/bin/env bash
# A response through the ingress controller arrives whole or ends with an error: with readers that pause or vanish, and with backends
# that die. The real controller and its nginx run against a control plane without nodes.
# Usage: [PAUSE=SECONDS] ingress-streams.sh. The default is longer than nginx's usual time-outs.
# suite: tier=full seconds=85 covers=addons/ingress-controller
[ "${1:-}" != --help ] || { sed -n '2,4s/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")/../../.." || exit 1
. tests/integration/network/ingress/image.sh
. tests/lib.sh
. tests/integration/network/ingress-protection/setup.sh
. tests/integration/network/ingress/backends.sh
PAUSE=${PAUSE:-70} LARGE=100000000 READ_TIMEOUT=$((2 * PATIENCE))
ROUTES='service external https external-https verified pages limited route'

add_routes() {
    local kind short=@proxy-read-timeout=$READ_TIMEOUT
    for kind in service external https external-https verified; do backend_ingress $kind $kind "$short"; done
    backend_ingress pages service "$short & @custom-http-errors=404 & @default-backend=service-assistant"
    backend_ingress limited service "$short & @limit-rate=1000000"
    backend_ingress patient service '@proxy-read-timeout=3600'
    object Gateway route 'gatewayClassName: skiff, listeners: [{name: http, protocol: HTTP, port: 80, hostname: route.test},
        {name: https, protocol: HTTPS, port: 443, hostname: route.test, tls: {certificateRefs: [{name: site}]}}]'
    object HTTPRoute route 'parentRefs: [{name: route}], rules: [{backendRefs: [{name: service, port: 80}]}]'
}
prerequisite "the controller and the backends start" start_backends
add_routes | apply
prerequisite "the routes are served" settle

http1() { get "$1" "$2" -m $((PAUSE + 100 * PATIENCE)) "${@:3}"; }
http2() { get_tls "$1" "$2" -m $((PAUSE + 100 * PATIENCE)) --http2 "${@:3}"; }
# Prints the status of the response, and what curl makes of its end.
outcome() {
    "$@" -o /dev/null -w '%{http_code} '
    case $? in
    0) echo complete ;;
    18 | 56 | 92) echo broken ;;
    *) echo "failed with $?" ;;
    esac
}

# --- Readers that pause or vanish. They wait in the background while the backends die. ---

# The backend's own X-Accel-Buffering must not make nginx store the response.
read_after_pause() { # protocol, route, framing
    local notes=$1-$2-$3
    { "$1" "$2" "/?bytes=$LARGE&framing=$3&notes=$notes${4:-}" || echo failed; } |
        { sleep "$PAUSE" && tail -n 1 "$work/$notes.sent" >"$work/$notes.paused" && cksum >"$work/$notes.sum"; }
}
paused=()
pause_reader() { read_after_pause "$@" & paused+=("$1-$2-$3"); }
for route in $ROUTES; do
    pause_reader http1 "$route" chunks
    pause_reader http2 "$route" length
done
pause_reader http1 service length '&header=X-Accel-Buffering:yes'

# A client on another machine, whose cable is pulled later.
start_remote_machine() {
    unshare --net sleep infinity &
    REMOTE=$!
    eventually 10 has_own_network && ip link add near type veth peer name far netns $REMOTE && ip address add 10.1.4.1/24 dev near &&
        ip link set near up && remotely ip address add 10.1.4.2/24 dev far && remotely ip link set far up
}
has_own_network() { [ "$(readlink "/proc/$REMOTE/ns/net")" != "$(readlink /proc/self/ns/net)" ]; }
remotely() { nsenter -t "$REMOTE" -n "$@"; }
prerequisite "a client has a network of its own" start_remote_machine
vanishing=()
for url in http://10.1.4.1:8080 https://10.1.4.1:8443; do
    remote_get=(remotely curl -sk --noproxy '*' -H 'Host: patient.test')
    "${remote_get[@]}" "$url/?bytes=10&end=silence&notes=idle-${url%%:*}" >/dev/null &
    "${remote_get[@]}" "$url/?bytes=${LARGE}0&notes=slow-${url%%:*}" --limit-rate 1M >/dev/null &
    # shellcheck disable=SC2216 # it never reads
    "${remote_get[@]}" "$url/?bytes=${LARGE}0&notes=paused-${url%%:*}" | sleep infinity &
    disown # it ends with the suite's namespaces
    vanishing+=({idle,slow,paused}-"${url%%:*}")
done
for notes in "${vanishing[@]}"; do prerequisite "the $notes client gets a response" eventually 20 test -s "$work/$notes.sent"; done
sleep 1 # for the windows to fill
remotely ip address flush dev far

check_lacks "nginx keeps no response in a file" /tmp/proxy find "/proc/$(nginx_worker)/fd/" -ignore_readdir_race -printf '%l\n'

echo "# backends that die"
for route in $ROUTES; do
    for protocol in http1 http2; do
        check_equal "$route, $protocol: a whole response ends cleanly" "200 complete" "$(outcome $protocol "$route" '/?bytes=300000')"
        for end in framing={chunks,length}\&end={close,reset}; do
            check_equal "$route, $protocol, $end: the client gets an error" "200 broken" \
                "$(outcome $protocol "$route" "/?bytes=300000&$end")"
        done
    done
done
for route in service external pages limited; do
    check_equal "$route: a reset is an error where the connection's end is the response's" "200 broken" \
        "$(outcome http1 $route '/?bytes=300000&framing=end&end=reset')"
    check_equal "$route: proxy-read-timeout ends a stalled response with an error" "200 broken" \
        "$(outcome http1 $route '/?bytes=300000&end=silence')"
done

echo "# readers that pause"
direct_sum() { request "http://10.1.2.11/?bytes=$1" | cksum; }
# The backend has sent everything, and the rest waits in nginx's buffer.
for route in service https; do
    check_equal "$route: a pause just before the end is no time-out of the backend" "$(direct_sum 120000)" \
        "$(node tests/integration/network/ingress/paused-stream.js $route.test '/?bytes=120000' $((READ_TIMEOUT + 2)) | cksum)"
done
whole=$(direct_sum $LARGE)
for notes in "${paused[@]}"; do
    eventually $((PAUSE + 60)) test -s "$work/$notes.sum"
    check_equal "$notes: everything arrives after a pause of $PAUSE s" "$whole" "$(<"$work/$notes.sum")"
    check "$notes: the backend had to wait" test "$(<"$work/$notes.paused")" -lt $((LARGE / 2))
done

echo "# readers that vanish"
for notes in "${vanishing[@]}"; do
    check "$notes: the backend's connection is closed" eventually 30 test -e "$work/$notes.closed"
done
check_lacks "no Lua code has failed" 'runtime error|lua entry thread aborted|failed to run|exited on signal' cat "$WORK/controller.log"
finish
