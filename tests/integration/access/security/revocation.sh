# shellcheck shell=bash disable=SC2154,SC2016
# Part of security.sh: `skiff revoke` and `skiff leave NAME`, as seen at the other control plane.
pairs=$MACHINES/pairs pki=$root/etc/kubernetes/pki
mkdir -p "$pairs"
pair_of() { awk '/client-(certificate|key)-data/ {print $2}' "$1" | base64 -d; }
issue() { on one skiff kubeconfig "${@:2}" >"$root/root/$1.conf" && pair_of "$root/root/$1.conf" >"$pairs/$1"; }
request() { curl -s --cacert "$pki/ca.crt" --cert "$pairs/$1" "${@:2}"; }
status_for() { request "$1" -o /dev/null -w '%{http_code}' "https://${2:-192.0.2.20:6443/api}"; }
issue_as_earlier_release() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=system:masters/CN=kubernetes-admin -CA "$pki/ca.crt" -CAkey "$pki/ca.key" \
        -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=clientAuth -set_serial 0x4123456789abcdef0123456789abcdef -keyout - >"$pairs/earlier"
}

echo "-- revoking kubeconfigs"
check "four are issued" eval 'issue lost && issue other && issue student --user student && issue_as_earlier_release'
check "a pod runs" eval 'import_busybox worker && k run sleeper --image=$BUSYBOX -- sleep 3600 && eventually 30 k exec sleeper -- true'
for protocol in http1.1 http2; do
    { request lost -N "--$protocol" 'https://192.0.2.20:6443/api/v1/namespaces?watch'; echo ended; } >"$pairs/$protocol.out" &
done
{ on one kubectl --kubeconfig /root/lost.conf exec sleeper -- sh -c 'echo ADDED; sleep 3600'; echo ended; } >"$pairs/exec.out" 2>&1 &
for stream in http1.1 http2 exec; do
    check "one has an open $stream stream" eventually 20 grep -q ADDED "$pairs/$stream.out"
done
comes_to "and opens the kubelet" '^200$' status_for lost 192.0.2.30:10250/pods
check_lacks "all streams are still open" 'ended$' cat "$pairs"/*.out
check "it is revoked" on one skiff revoke --kubeconfig /root/lost.conf --yes
comes_to "and refused" '^401$' status_for lost
for stream in http1.1 http2 exec; do
    check "its $stream stream is closed" eventually 20 grep -q 'ended$' "$pairs/$stream.out"
done
comes_to "the kubelet refuses it too" '^403$' status_for lost 192.0.2.30:10250/pods
check_equal "the user's others still work" "200 200" "$(status_for other) $(status_for earlier)"
check "all of the administrator's are revoked" on one skiff revoke kubernetes-admin --yes
comes_to "and refused" '^401$' status_for other
check_equal "also that of an earlier release, but not another user's" "401 200" "$(status_for earlier) $(status_for student)"
check_equal "a new one works at once" 200 "$(issue new && status_for new)"
check "so does this control plane's admin.conf" k get nodes
check "the other one replaces its own" eventually 30 on two skiff kubectl get nodes
check_output "the list shows it" 'all until then +kubernetes-admin$' on two skiff revoke
check_fails "the control plane cannot be revoked" 'belongs to the control plane' on one skiff revoke system:kube-scheduler --yes

echo "-- revoking a worker"
copy_worker_pairs() {
    on worker cat /var/lib/kubelet/pki/kubelet-client-current.pem >"$pairs/$1-kubelet" && on worker cat /etc/kubernetes/pki/kube-proxy.{crt,key} >"$pairs/$1-proxy"
}
statuses_of_worker() { echo "$(status_for "$1-kubelet") $(status_for "$1-proxy")"; }
copy_worker_pairs old
check_output "it is removed while it runs" 'Revoked the certificates of system:node:worker' on one skiff leave worker --yes
comes_to "its kubelet and kube-proxy are refused" '^401 401$' statuses_of_worker old
check "the worker reboots, and an apiserver restarts" eval 'cut_power worker && power_on worker && on two systemctl restart skiff-apiserver'
comes_to "its agent says what has happened" 'certificates were revoked' on worker cat /run/skiff/agent-problems
check "its Node stays away" not_found k get node worker
check "it joins again with a token" join_worker
copy_worker_pairs new
comes_to "with new certificates" '^200 200$' statuses_of_worker new
check_output "the old ones stay revoked" '^401 401$' statuses_of_worker old
