# shellcheck shell=bash
# What the cases of scale.sh send and wait for.

# wait_until COMMAND...: tries every $POLL seconds. Fails after SCALE_TIMEOUT, or when a program has exited.
wait_until() {
    local end=$((SECONDS + ${SCALE_TIMEOUT:-1800})) pid
    until "$@"; do
        ((SECONDS < end)) || return
        for pid in "${PID[@]}"; do kill -0 "$pid" || return; done
        sleep "${POLL:-0.2}"
    done
}

api_raw() { "${CURL[@]}" "$API$1"; }
api_holds() { api_raw "$1" | jq -en "input | $2" >/dev/null; } # path, jq's condition
# watch_until COLLECTION NAME CONDITION: waits as `kubectl wait` does. Polling would add its pause, and the processor time of
# curl and jq, to cases that take only a second.
watch_until() {
    local events watcher status end=$((SECONDS + ${SCALE_TIMEOUT:-1800}))
    exec {events}< <(exec "${CURL[@]}" --no-show-error -N --max-time "${SCALE_TIMEOUT:-1800}" "$API$1?watch=1&fieldSelector=metadata.name=$2")
    watcher=$!
    jq -n "(inputs.object | select(.metadata.name and ($3)) | halt), (\"\" | halt_error)" <&"$events"
    status=$?
    kill "$watcher" 2>/dev/null
    exec {events}<&-
    ((status == 0)) || SCALE_TIMEOUT=$((end - SECONDS)) wait_until api_holds "$1/$2" "$3" # a server may end a watch
}
api_lacks() { [[ $(api_status "$1") == 404 ]]; }
api_post() { "${CURL[@]}" -fo /dev/null -H 'Content-Type: application/json' -d "$2" "$API$1"; }
api_merge() { "${CURL[@]}" -fo /dev/null -X PATCH -H 'Content-Type: application/strategic-merge-patch+json' -d "$2" "$API$1"; }
api_delete() { "${CURL[@]}" -fo /dev/null -X DELETE "$API$1"; }

# create_many COLLECTION COUNT JSON: each @ in JSON (one line) becomes the object's number, from 1.
create_many() {
    seq "$2" | BODY=${3//\"/\\\"} awk -v url="$API$1" -v pki="$CP_DIR/pki" '{
        body = ENVIRON["BODY"]; gsub(/@/, $1, body)
        printf "%surl=%s\noutput=/dev/null\nfail\ncacert=%s/ca.crt\ncert=%s/admin.crt\nkey=%s/admin.key\n", (NR > 1 ? "next\n" : ""), url, pki, pki, pki
        printf "header=\"Content-Type: application/json\"\ndata=\"%s\"\n", body}' >"$CP_DIR/many.curl"
    curl --no-progress-meter --fail-early --parallel --parallel-max 16 -K "$CP_DIR/many.curl"
}

create_namespace() {
    api_post /api/v1/namespaces "{\"metadata\":{\"name\":\"$1\"}}" &&
        POLL=0.02 wait_until "${CURL[@]}" -fo /dev/null "$API/api/v1/namespaces/$1/serviceaccounts/default" 2>/dev/null
}

delete_namespace() { api_delete "/api/v1/namespaces/$1" && wait_until api_lacks "/api/v1/namespaces/$1"; }

# pod_template APP [MEMBERS OF THE SPEC,]: a web server as charts write it. Running, it is about 6 KB of JSON with its managed fields.
pod_template() {
    tr -d ' \n' <<EOF
{"metadata": {"labels": {"app.kubernetes.io/name": "$1", "app.kubernetes.io/component": "server"},
              "annotations": {"prometheus.io/scrape": "true"}},
 "spec": {${2:-} "containers": [{"name": "server", "image": "registry.example/team/$1:1.0.0",
    "ports": [{"name": "http", "containerPort": 8080}],
    "env": [{"name": "LOG_LEVEL", "value": "info"}, {"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
    "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}},
    "readinessProbe": {"httpGet": {"path": "/ready", "port": "http"}}}]}}
EOF
}

workload() { # name, members of the spec
    echo "{\"metadata\":{\"name\":\"$1\"},\"spec\":{$2,\"selector\":{\"matchLabels\":{\"app.kubernetes.io/name\":\"$1\"}},\"template\":$(pod_template "$1")}}"
}

service() { # name
    echo "{\"metadata\":{\"name\":\"$1\"},\"spec\":{\"selector\":{\"app.kubernetes.io/name\":\"$1\"},\"ports\":[{\"port\":80,\"targetPort\":\"http\"}]}}"
}

ROLLED_OUT='.status.observedGeneration == .metadata.generation and
    ([.status | .replicas, .updatedReplicas, .availableReplicas] | unique) == [.spec.replicas]'
wait_for_rollout() { watch_until "/apis/apps/v1/namespaces/$1/deployments" "$2" "$ROLLED_OUT"; } # namespace, name
pod_count_is() { api_holds "/api/v1/namespaces/$1/pods?limit=1" "(.items | length) + (.metadata.remainingItemCount // 0) == $2"; }
