# shellcheck shell=bash
# Three control planes from the Compose file. Sourced after steps.sh.
. tests/tools/three-nodes-page.sh
THREE=(skiff-1 skiff-2 skiff-3)
compose_three() { timeout $((300 * PATIENCE)) docker compose --progress quiet --file deploy/node-image/compose.three.yaml "$@"; }
demo_answers() { fetch --fail --header 'Host: my-nest-app.local' http://127.0.0.1:8080/ | grep 'Hello from my-nest-app-'; }
ask() { kubectl --request-timeout=$((15 * PATIENCE))s "$@"; }
compose_addresses() { docker inspect --format '{{.NetworkSettings.Networks.skiff_default.IPAddress}}' "$@" | xargs; }
log_since_start() { docker logs --since "$(docker inspect --format '{{.State.StartedAt}}' "$1")" "$1" 2>&1; }
has_logged() { log_since_start "$1" | grep -E "$2"; }
has_followed() { [[ $(node_addresses) == "$(compose_addresses "${THREE[@]}")" ]]; }
are_ready() { for node; do docker exec "$node" /usr/local/lib/skiff-node/is-ready || { log_since_start "$node" | tail -n 30 && return 1; }; done; }

# write_note: one more acknowledged write, which check_whole looks for.
write_note() {
    local name=note-$EPOCHREALTIME
    ask create configmap "$name" && echo "configmap/$name" >>"$WORK/notes"
}

check_whole() { # what, [seconds]
    local began=$SECONDS seconds=${2:-60} notes
    check "$1: all nodes are ready" eventually "$seconds" are_ready "${THREE[@]}" || return
    check "  the API takes a write" eventually "$seconds" write_note
    mapfile -t notes <"$WORK/notes"
    check "  and has all earlier ones" eventually "$seconds" ask get configmap/note "${notes[@]}"
    check "  the Nodes have their containers' addresses" eventually "$seconds" has_followed
    check "  the demo answers" eventually "$seconds" demo_answers
    check_equal "  no container has exited" "0 0 0" "$(docker inspect --format '{{.RestartCount}}' "${THREE[@]}" | xargs)"
    echo "        ($((SECONDS - began)) s)"
}

start_three() { # the page's headings after the demo...
    : >"$WORK/notes"
    check "the page works when it is pasted" type_page "$WORK" 'Start three containers' 'Run the demo on three nodes' "$@" &&
        cp "$WORK/skiff.kubeconfig" "$KUBECONFIG"
}

remove_three() {
    [[ -z ${DEBUG:-} || $FAILED == 0 ]] || return
    check "the page's last command" type_page "$WORK" 'Remove the three nodes'
    check_lacks "  leaves no volume" '^skiff_' docker volume ls --quiet
}

# Docker gives out the lowest free address, so starting the node with the highest first moves all three.
order_that_moves() { for node in "${THREE[@]}"; do echo "$(compose_addresses "$node") $node"; done | sort -V | awk '{n[NR] = $2} END {print n[3], n[1], n[2]}'; }

check_return_one_by_one() { # seconds for which the first is alone, [seconds to recover]
    local order before
    read -ra order < <(order_that_moves)
    before=$(compose_addresses "${THREE[@]}")
    docker kill "${THREE[@]}" >/dev/null && docker start "${order[0]}" >/dev/null
    check "a node that returns alone says what it waits for" eventually "${2:-60}" has_logged "${order[0]}" 'no-quorum'
    check_fails "  and is not healthy" 'The node is starting' are_ready "${order[0]}"
    for ((waited = 0; waited < $1; waited += 60)); do echo "        (alone for $waited s)" && sleep 60; done
    docker start "${order[1]}" >/dev/null
    check "with a second node, the API takes a write" eventually "${2:-60}" write_note
    docker start "${order[2]}" >/dev/null
    check "the nodes have exchanged addresses" test "$before" != "$(compose_addresses "${THREE[@]}")"
    check_whole "with the third" "${2:-}"
}

step_three-nodes() {
    start_three 'Call the API with curl' 'Kill the leader' 'The other two continue' 'Kill all three' || return
    check_page_output "$WORK"
    check_whole "after the page"
    check_return_one_by_one 0
    remove_three
}

step_three-chaos() {
    local chaos=(env "XDG_STATE_HOME=$WORK/state" build/bin/skiff chaos --timeout $((120 * PATIENCE))s)
    local demo=my-nest-app/my-nest-app
    start_three 'The other two continue' || return
    kubectl --namespace my-nest-app create ingress probe --class nginx --rule 'demo.localhost/*=my-nest-app:80' >/dev/null
    check_output "the demo survives each fault of skiff chaos" 'passed under 7 faults' "${chaos[@]}" --probe http://demo.localhost:8080/ \
        --max-downtime 9s --fault "kill:$demo,pause:$demo,pause:store-leader,partition:skiff-2,power-off:skiff-1,drain:$demo,restart:$demo"
    echo "$LAST_OUTPUT"
    "${chaos[@]}" --hold --fault power-off:skiff-1,skiff-2,skiff-3 -- sh -c "kill -KILL \$PPID" >/dev/null
    check_empty "a killed run leaves all three off" docker ps --quiet --filter 'name=skiff-[123]'
    check_output "the next one starts them" 'Undoing what an earlier run has left' "${chaos[@]}" --undo
    check_whole "after the chaos"
    remove_three
}

check_store_that_cannot_start() {
    local node
    docker exec skiff-3 sh -c 'echo damaged >/var/lib/etcd-lite/data/member/identity.json'
    for node in skiff-{1,2}; do docker exec $node systemctl stop skiff-etcd-lite; done
    compose_three up --detach --force-recreate --timeout 0 skiff-3
    check "a new container whose store cannot start alone waits" eventually 100 has_logged skiff-3 'Waiting for the API'
    for node in skiff-{1,2}; do docker exec $node systemctl start skiff-etcd-lite; done
    check_whole "when the others have repaired it"
}

# Five minutes alone are longer than any step of `skiff upgrade` waits.
step_three-restarts() {
    local node
    start_three 'The other two continue' || return
    for node in "${THREE[@]}"; do
        docker kill "$node" >/dev/null
        check "without $node, the kubeconfig works" eventually 10 write_note
        check "  and the demo answers" eventually 20 demo_answers
        docker start "$node" >/dev/null
        check_whole "with $node again"
    done
    check_return_one_by_one 300

    compose_three down --timeout 0 && compose_three up --detach skiff-3
    check "a new container outlasts the timeout of its upgrade" eventually 100 has_logged skiff-3 'no-quorum'
    check "  and the others join it" compose_three up --wait
    check_whole "in new containers"

    check_store_that_cannot_start

    docker exec skiff-2 sh -c 'echo "noSuchSetting: 1" >>/etc/kubernetes/skiff.yaml'
    check "a new container starts despite a mistake in skiff.yaml" compose_three up --wait --force-recreate --timeout 0 skiff-2
    check "  and names it" has_logged skiff-2 noSuchSetting

    docker rm --force skiff-1 >/dev/null && docker volume rm skiff_node-1 >/dev/null
    check_fails "without its volume, the first node founds no second cluster" 'belongs to a cluster that exists' compose_three run --rm --no-TTY skiff-1
    remove_three
}

# All nodes are killed during the first start, when the second has logged this step.
step_three-interrupted() {
    local step order
    for step in 'Install the services' 'Join the store' 'Start the control plane'; do
        compose_three up --detach
        check_output "the second node gets to \"$step\"" "^$step" up_to 60 "^$step" docker logs --follow skiff-2
        docker pause "${THREE[@]}" >/dev/null
        read -ra order < <(order_that_moves)
        docker kill "${THREE[@]}" >/dev/null && docker start "${order[@]}" >/dev/null
        check "  after a kill there, the nodes finish with exchanged addresses" eventually 60 are_ready "${THREE[@]}" || return
        check "  and skiff status finds no problem" eventually 60 docker exec skiff-2 skiff status
        remove_three
    done
}

# 200 ms of delay with jitter and a tenth of a core for each node, from before the first start.
step_three-slow() {
    local bridge delay PATIENCE=$((3 * PATIENCE))
    compose_three create && docker update --cpus 0.1 "${THREE[@]}" >/dev/null
    bridge=br-$(docker network inspect --format '{{printf "%.12s" .Id}}' skiff_default)
    tests/tools/delay-link "$bridge" 200 50 >"$WORK/delay.log" &
    delay=$!
    check "the network is slow" eventually 10 grep -x ready "$WORK/delay.log" && start_three 'The other two continue' || return
    docker kill "${THREE[@]}" >/dev/null && docker start "${THREE[@]}" >/dev/null
    check_whole "after a cold start" 100
    check_return_one_by_one 0 100
    kill $delay
    remove_three
}
