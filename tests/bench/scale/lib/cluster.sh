# shellcheck shell=bash
# The cluster that the cases of scale.sh run on: that of $SIDE, with $NODES hollow nodes.
#   PID[NAME]    of store, apiserver, scheduler, controller-manager and hollow
#   start_NAME   starts one of them again after `stop_program NAME`; start_scheduler passes its arguments on as flags
KUBERNETES_BIN=build/conformance/kubernetes/bin
declare -A PID
UNLIMITED=(--kube-api-qps=100000 --kube-api-burst=100000)

# To the cases, an earlier release is the side "skiff" with its programs in another directory, BIN.
choose_side() {
    SIDE=$1 SIDE_NAME=$1 BIN=build/bin
    [[ $1 != earlier ]] || SIDE=skiff SIDE_NAME=${EARLIER_NAME//\//-} BIN=$EARLIER/build/bin
}

start_program() { # name, command...
    in_own_group "${@:2}" >>"$LOGS/$1.log" 2>&1 &
    PID[$1]=$!
    CP_PIDS+=($!)
}

stop_program() { # name
    control_plane_kill "${PID[$1]}"
    unset "PID[$1]"
}

api_listens() { { : <>"/dev/tcp/127.0.0.1/${API##*:}"; } 2>/dev/null; }

start_apiserver() {
    local program=$BIN/apiserver
    # shellcheck disable=SC2034 # control_plane_apiserver reads it
    local CP_APISERVER_FLAGS=(--token-auth-file="$CP_DIR/tokens.csv" '--authorization-mode=Node,RBAC' --enable-admission-plugins=NodeRestriction)
    [[ $SIDE != kubernetes ]] || { program=$KUBERNETES_BIN/kube-apiserver && CP_APISERVER_FLAGS+=(--endpoint-reconciler-type=none); }
    CP_APISERVER_PROGRAM=$program control_plane_apiserver 0
    PID[apiserver]=${CP_APISERVER[0]}
    POLL=0.1 wait_until api_listens || return
    # shellcheck disable=SC2034 # the case "restart" reads it
    API_LISTENS_MS=$(now_ms)
    wait_until "${CURL[@]}" -fo /dev/null "$API/readyz" 2>/dev/null
}

start_client() { # name, flags...
    local command=("$BIN/$1")
    [[ $SIDE == skiff ]] || command=("$KUBERNETES_BIN/kube-$1" "${UNLIMITED[@]}")
    start_program "$1" "${command[@]}" --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 "${@:2}"
}

# shellcheck disable=SC2120 # cases give flags
start_scheduler() { start_client scheduler "$@"; }

start_controller-manager() {
    start_client controller-manager --allocate-node-cidrs --cluster-cidr=10.128.0.0/9 --root-ca-file="$CP_DIR/pki/ca.crt"
}

start_hollow() {
    local flags
    read -ra flags <<<"${SCALE_HOLLOW:-}"
    [[ ${SCALE_BINDER:-} != hollow ]] || flags+=(--bind)
    : >"$LOGS/hollow.log"
    start_program hollow build/bin/hollow-nodes --kubeconfig="$KUBECONFIG" --nodes="$NODES" --lose=$((NODES / 10)) \
        --token-prefix="$TOKEN" "${flags[@]}"
    wait_until grep -qx ready "$LOGS/hollow.log"
}

# Prints "requests N failed N p50 MS p99 MS max MS watches N" for the hollow nodes' requests since the last call.
hollow_latencies() {
    local before
    before=$(grep -c '^requests' "$LOGS/hollow.log")
    kill -HUP "${PID[hollow]}"
    POLL=0.05 wait_until awk -v before="$before" '/^requests/ {last = $0; n++} END {if (n <= before) exit 1; print last}' "$LOGS/hollow.log"
}

no_node_is_tainted() { [[ $(api_raw /api/v1/nodes | grep -c '"taints"') == 0 ]]; }

# shellcheck disable=SC2034 # tests/tools/control-plane.sh reads the CP_ variables
cluster_start() {
    LOGS=$PWD/build/scale/$SIDE_NAME-$NODES
    CP_DIR=$LOGS CP_PORT=31500 CP_SINGLE=1 CP_STORE=lite CP_STORE_PROGRAM=$BIN/etcd-lite API=https://127.0.0.1:31510
    [[ $SIDE != kubernetes ]] || CP_STORE=etcd
    rm -rf "$LOGS" && control_plane_pki "$CP_DIR/pki"
    [[ -z ${SCALE_STORE:-} ]] || { mkdir -p "$SCALE_STORE/$SIDE_NAME-$NODES" && ln -s "$(realpath "$SCALE_STORE/$SIDE_NAME-$NODES")" "$CP_DIR/m0"; }
    export KUBECONFIG=$CP_DIR/pki/admin.kubeconfig ETCD_QUOTA_BACKEND_BYTES=$((8 << 30))
    CURL=(curl -sS --max-time 120 --cacert "$CP_DIR/pki/ca.crt" --cert "$CP_DIR/pki/admin.crt" --key "$CP_DIR/pki/admin.key")
    TOKEN=$(openssl rand -hex 8)
    seq 0 $((NODES - 1)) | sed "s/.*/${TOKEN}node-&,system:node:node-&,&,system:nodes/" >"$CP_DIR/tokens.csv"
    PID=() CASE=start
    control_plane_member 0
    PID[store]=${CP_MEMBER[0]}
    start_apiserver || return
    start_controller-manager
    [[ ${SCALE_BINDER:-} == hollow ]] || start_scheduler
    begin_measuring
    start_hollow && POLL=1 wait_until no_node_is_tainted && end_measuring "Nodes register" "$NODES" node
}

cluster_stop() {
    control_plane_stop 2>/dev/null
    rm -rf "$CP_DIR/m0" "$CP_DIR"/*.curl
    remove_groups
}
