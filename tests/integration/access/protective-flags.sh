#!/usr/bin/env bash
# A flag that asks for protection has its effect, or is reported. Harmless ones raise no alarm, and a mistyped value is an error.
# suite: tier=ci seconds=5 covers=apiserver,kubelet,common/component
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
WORK=$(mktemp -d) CP_SINGLE=1
trap 'control_plane_stop; rm -rf "$WORK"' EXIT
control_plane_prepare "$WORK/cp" 26800
pki=$CP_DIR/pki

validate() { # program, flags
    local needed=(--kubeconfig="$KUBECONFIG")
    [ "$1" != apiserver ] || needed=(--etcd-servers="unix://$WORK/none" --tls-{cert,private-key}-file="$pki/server.crt")
    [ "$1" != etcd-lite ] || needed=()
    "build/bin/$1" "${needed[@]}" "${@:2}" --validate-protection
}
findings() { validate "$@" >"$WORK/findings" 2>"$WORK/log" && jq -rs '"found:" + (map(" " + .setting) | add // "")' "$WORK/findings"; }
reports() { check_equal "$2 reports ${1:-nothing}" "found:${1:+ $1}" "$(findings "${@:2}" || cat "$WORK/log")"; }
kubelet_config() {
    echo "--- {apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, $1}" >"$WORK/kubelet.yaml"
    echo "--config=$WORK/kubelet.yaml"
}
admission_config() {
    echo "--- {apiVersion: apiserver.config.k8s.io/v1, kind: AdmissionConfiguration, plugins: [$1]}" >"$WORK/admission.yaml"
    echo "--admission-control-config-file=$WORK/admission.yaml"
}

echo "-- what kubeadm, kind and the CIS benchmark set"
DELEGATING=(--profiling=false --auth{entic,oriz}ation-kubeconfig="$KUBECONFIG" --bind-address=127.0.0.1)
reports '' apiserver --profiling=false --service-account-lookup=true --service-account-extend-token-expiration=false \
    --kubelet-preferred-address-types=InternalIP --max-connection-bytes-per-sec=0 --egress-selector-config-file=
reports '' apiserver "$(admission_config '{name: PodSecurity, configuration: {apiVersion: pod-security.admission.config.k8s.io/v1,
    kind: PodSecurityConfiguration, defaults: {enforce: restricted, enforce-version: latest, audit: restricted, audit-version: latest,
    warn: restricted, warn-version: latest}, exemptions: {usernames: [], runtimeClasses: null, namespaces: [kube-system]}}}')"
reports '' controller-manager "${DELEGATING[@]}" --service-account-private-key-file="$pki/sa.key" --cluster-name=kind \
    --requestheader-client-ca-file="$pki/ca.crt" --enable-hostpath-provisioner=true
reports '' scheduler "${DELEGATING[@]}"
reports '' kube-proxy --conntrack-max-per-core=0 --feature-gates=AllowServiceExternalIPs=true
reports '' etcd-lite --auto-tls=false --peer-auto-tls=false --enable-grpc-gateway --proxy=off
reports '' kubelet --authorization-mode=Webhook --streaming-connection-idle-timeout=5m --event-qps=0 \
    --make-iptables-util-chains=true --runtime-cgroups=/a --enforce-node-allocatable=pods "$(kubelet_config 'failSwapOn: false,
    authentication: {webhook: {enabled: true, cacheTTL: 0s}}, enforceNodeAllocatable: [pods], podLogsDir: /var/log/pods, qosReserved: {},
    authorization: {mode: Webhook, webhook: {cacheAuthorizedTTL: 0s, cacheUnauthorizedTTL: 0s}}')"

echo "-- protective settings that are ignored"
reports '--egress-selector-config-file --tls-sni-cert-key' apiserver --egress_selector_config_file /a --tls-sni-cert-key={a,b},c
check_output "the warning says so" 'Ignoring a protective setting.*egress-selector-config-file.*connects directly' cat "$WORK/log"
reports 'the admission configuration of PodSecurty' apiserver "$(admission_config '{name: PodSecurty}, {name: EventRateLimit}')"
reports 'the admission configuration of ValidatingAdmissionWebhook' apiserver \
    "$(admission_config '{name: ValidatingAdmissionWebhook, configuration: {kubeConfigFile: /a}}')"
echo '--- {apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration,
    resources: [{resources: [secret, configmaps, deployments.apps], providers: [{identity: {}}]}]}' >"$WORK/encryption.yaml"
reports 'the encryption of "secret"' apiserver --encryption-provider-config="$WORK/encryption.yaml"
reports AllowServiceExternalIPs kube-proxy --feature-gates=AllowServiceExternalIPs=false
reports --enable-grpc-gateway etcd-lite --enable-grpc-gateway=0
ETCD_WAL_DIR=/a ETCD_MAX_WALS=5 reports ETCD_WAL_DIR etcd-lite
reports --enforce-node-allocatable kubelet --enforce-node-allocatable=pods,kube-reserved
reports 'enforceNodeAllocatable qosReserved authentication.anonymus' kubelet \
    "$(kubelet_config 'enforceNodeAllocatable: [pods, system-reserved], qosReserved: {memory: 50%}, authentication: {anonymus: {}}')"

echo "-- mistyped values"
refuses() { check_fails "$2 refuses ${*:3}" "$1" validate "${@:2}"; }
refuses 'cannot reserve .*memroy' kubelet --system-reserved=cpu=100m,memroy=100Mi
refuses 'more process IDs' kubelet --kube-reserved=pid=10M
refuses 'true or false' kubelet --enable-server=no
refuses 'unknown curve' kubelet "$(kubelet_config 'tlsCurvePreferences: [23, 92]')"
refuses 'must include' scheduler --tls-curve-preferences=4588
refuses 'enfroce.*unknown field' apiserver "$(admission_config '{name: PodSecurity, configuration: {defaults: {enfroce: baseline}}}')"
refuses 'configuraton.*unknown field' apiserver "$(admission_config '{name: PodSecurity, configuraton: {}}')"
refuses 'proxy-mode must be' kube-proxy --proxy-mode=nftable
refuses 'is none of' apiserver --strict-transport-security-directives=max-age=1y
refuses 'must be numbers' controller-manager --unhealthy-zone-threshold=55%
refuses 'true or false' controller-manager --disable-force-detach-on-timeout=yes

echo "-- effects"
CP_APISERVER_FLAGS=(--enable-garbage-collector=false '--strict-transport-security-directives=max-age=60,preload'
    --tls-curve-preferences=24 --http2-max-streams-per-connection=50)
control_plane_member 0
control_plane_apiserver 0
check "the apiserver starts" eventually 30 "${CURL[@]}" -f "$API/readyz"
check_output "it sends the HSTS header" '^strict-transport-security: max-age=60; preload' "${CURL[@]}" -i "$API/version"
check_fails "it refuses other curves" '^curl: \(35\)' "${CURL[@]}" --curves X25519:P-256 "$API/version"
check_output "it limits streams" 'MAX_CONCURRENT_STREAMS.*:50]' nghttp -nv "$API/version"

MAPS=/api/v1/namespaces/default/configmaps CLAIM=/api/v1/namespaces/default/persistentvolumeclaims/claim
api_apply $MAPS/owner '{apiVersion: v1, kind: ConfigMap, metadata: {name: owner}}'
api_apply $MAPS/dependent "{apiVersion: v1, kind: ConfigMap, metadata: {name: dependent,
    ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: owner, uid: $(api_get $MAPS/owner .metadata.uid)}]}}"
api_apply /apis/storage.k8s.io/v1/storageclasses/fast \
    '{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: example.com/fast}'
api_apply $CLAIM '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: claim},
    spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}'
check_equal "without a collector, a deletion does not wait for it" '200 404' \
    "$(api_status "$MAPS/owner?propagationPolicy=Foreground" -X DELETE) $(api_status $MAPS/owner)"
start_manager() {
    build/bin/controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=26820 --client-ca-file="$pki/ca.crt" \
        "${DELEGATING[@]}" --controllers=garbagecollector,persistentvolume-binder "$@" 2>"$WORK/manager.log" &
    CP_PIDS+=($!)
}
metrics_for() { curl -sSk --cert "$pki/$1.crt" --key "$pki/$1.key" -w '\n%{http_code}\n' https://127.0.0.1:26820/metrics; }
state() { echo "$(api_status $MAPS/dependent) $(api_get $CLAIM '.metadata.annotations["volume.kubernetes.io/storage-provisioner"]')"; }
start_manager --enable-garbage-collector=false --enable-dynamic-provisioning=false
comes_to "the controller-manager has handled the claim" '^workqueue_work_duration_seconds_count.*(claim|volume).* [1-9]' metrics_for admin
check_lacks "it runs no garbage collector" 'name="garbage' metrics_for admin
check_equal "the dependent stays, and no volume is requested" '200 null' "$(state)"
check_output "a certificate alone does not open its metrics" '^403$' metrics_for nobody
api_apply /apis/rbac.authorization.k8s.io/v1/clusterrolebindings/nobody '{apiVersion: rbac.authorization.k8s.io/v1,
    kind: ClusterRoleBinding, metadata: {name: nobody}, subjects: [{kind: User, name: nobody}],
    roleRef: {kind: ClusterRole, name: "system:monitoring"}}'
comes_to "its user's role does" '^200$' metrics_for nobody
control_plane_kill "${CP_PIDS[-1]}"
start_manager
comes_to "by default, the dependent is deleted and a volume is requested" '^404 example.com/fast$' state
check_output "and the garbage collector has a queue" 'name="garbage' metrics_for admin
finish
