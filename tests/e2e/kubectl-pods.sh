#!/usr/bin/env bash
# What a user does with a running pod, with several kubectl releases: logs with each of its options, debug in its three ways, cp of
# folders, attach and run with a terminal. What else goes as a stream is in streams.sh.
# suite: tier=full seconds=72 needs=cluster,clients covers=kubelet,apiserver
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/dialogue.sh
test_namespace e2e-kubectl-pods
WORK=$(mktemp -d)
cleanup() {
    jobs -p | xargs -r kill 2>/dev/null
    rm -rf "$WORK"
    k delete ns "$NS" --wait=false >/dev/null 2>&1
}
trap cleanup EXIT
kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: app, labels: {app: app}}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: s, emptyDir: {}}]
  containers:
  - name: main
    image: $BUSYBOX
    command: [sh, -c, '[ -e /s/lived ] || { touch /s/lived; echo first life; exit 1; }; echo one; echo two; echo three; exec sleep 100000']
    volumeMounts: [{name: s, mountPath: /s}]
  - {name: reader, image: $BUSYBOX, command: [sh, -c, 'echo reads; while read line; do echo "got \$line"; done; sleep 100000'], stdin: true}
YAML
mkdir -p "$WORK/folder/below/empty" "$WORK/back"
echo small >"$WORK/folder/below/a file"
: >"$WORK/folder/nothing"
head -c 20000000 /dev/urandom >"$WORK/folder/big"
restarted() { [ "$(kn get pod app -o jsonpath='{.status.containerStatuses[?(@.name=="main")].restartCount}')" = 1 ]; }
check "a container has its second life" eventually 30 restarted
check "and its pod runs" kn wait pod/app --for=condition=Ready --timeout=30s
eventually_output 20 '^three$' kn logs app -c main >/dev/null

echo "-- wget's timeout in the BusyBox image"
in_app() { timeout $((10 * PATIENCE)) "$KUBECTL" -n "$NS" exec app -c main -- "$@"; }
in_app sh -c 'exec >/dev/null 2>&1; nc -ll -p 8081 -e sleep 300 & echo hello >/tmp/index.html; httpd -p 8080 -h /tmp'
comes_to "wget -T downloads a page" '^hello$' in_app wget -T 5 -qO - 127.0.0.1:8080
check_fails "and reports the server's error" '^wget: .* 404' in_app wget -qT 30 127.0.0.1:8080/missing
check_fails "and times out on a silent server" '^wget: download timed out' in_app wget -T 1 127.0.0.1:8081
for option in '-T 1' -T1 '-qT 1' --timeout=1; do
    check_fails "so does wget $option in a shell" '^wget: download timed out' in_app sh -c "wget $option 127.0.0.1:8081"
done
check_fails "busybox wget -T times out too" '^wget: download timed out' in_app busybox wget -T 1 127.0.0.1:8081

lines() { kn logs "$@" | paste -sd' '; }
say() { kn exec app -c reader -- sh -c "echo $1 >/proc/1/fd/1"; } # in the log of its main process
# follow NAME COMMAND...: in the background, what it prints in $WORK/NAME.
follow() {
    local name=$1
    shift
    timeout 90 "$KUBECTL" -n "$NS" "$@" <&0 >"$WORK/$name" 2>&1 &
}
typed_and_seen() { echo typed >&7 && grep -q '^got typed' "$WORK/attached"; }
in_terminal() { in_dialogue script -qec "$KUBECTL -n $NS $*" /dev/null; }

for version in "${KUBECTL_VERSIONS[@]}"; do
    echo "-- kubectl $version"
    if ! KUBECTL=$(tests/tools/kubectl "$version"); then
        fail "it is at hand"
        continue
    fi
    id=${version//./-}
    check_equal "logs --tail" "two three" "$(lines app -c main --tail=2)"
    check_equal "logs --previous" "first life" "$(lines app -c main --previous)"
    check_equal "logs --limit-bytes" "one t" "$(lines app -c main --limit-bytes=5)"
    check_output "logs --timestamps" '^20..-..-..T..:..:[0-9.]+Z three$' kn logs app -c main --timestamps
    check_output "logs of the first container, which kubectl names" 'Defaulted container "main" out of: main, reader' kn logs app
    comes_to "logs --all-containers --prefix" '^\[pod/app/reader\] reads' kn logs app --all-containers --prefix
    check_fails "logs by selector, too many at once" 'attempting to follow [0-9]+ log streams, but maximum allowed concurrency is 1' kn logs -l app=app --all-containers -f --max-log-requests=1
    check_equal "logs since a time" "one two three" "$(lines app -c main --since-time=2020-01-01T00:00:00Z)"
    nothing_since() { prints_nothing kn logs app -c main --since=1s; }
    check "logs --since" eventually 5 nothing_since
    check_fails "logs of a container that is none" 'container nope is not valid for pod app' kn logs app -c nope
    follow followed logs -f app -c reader --tail=0 --pod-running-timeout=5s
    said_and_seen() { say "now-$id" && grep -q "^now-$id$" "$WORK/followed"; }
    check "logs -f" eventually 10 said_and_seen

    check_output "debug: a container beside the others, among the main one's processes" '^typed sleep$' \
        in_dialogue "$KUBECTL" -n "$NS" debug app -i --profile=general -c "debug-$id" --image="$BUSYBOX" --target=main -- sh -c "$(answering '$x $(cat /proc/1/comm)')"
    check "debug: a copy of the pod, with another command" kn debug app --profile=general --copy-to="copy-$id" --container=main --share-processes -- sleep 100000
    check "it runs" kn wait "pod/copy-$id" --for=condition=Ready --timeout=30s
    check_equal "and shares its processes" "true sleep" "$(kn get pod "copy-$id" -o jsonpath='{.spec.shareProcessNamespace} {.spec.containers[0].command[0]}')"
    check_output "debug: a node, with its files" '^typed /host/etc/kubernetes$' \
        in_dialogue "$KUBECTL" -n "$NS" debug node/worker-1 -i --profile=general --image="$BUSYBOX" -- sh -c "$(answering '$x $(ls -d /host/etc/kubernetes)')"

    check "cp: a folder into the pod" timeout 120 "$KUBECTL" -n "$NS" cp "$WORK/folder" "app:/s/$id" -c main
    check "and out of it" timeout 120 "$KUBECTL" -n "$NS" cp "app:/s/$id" "$WORK/back/$id" -c main
    check "nothing is missing or other" diff -r "$WORK/folder" "$WORK/back/$id"
    rm -rf "$WORK/back/$id"

    with_line follow attached attach app -i -c reader
    check "attach -i" eventually 10 typed_and_seen
    check_output "run -it --rm" '^here: typed on /dev/pts/0' in_terminal run "once-$id" -it --rm --restart=Never --image="$BUSYBOX" --command -- sh -c "'$(answering 'here: $x on $(tty)')'"
    check "and the pod is gone" not_found kn get pod "once-$id"
    kn delete pod "copy-$id" --wait=false >/dev/null
done
finish
