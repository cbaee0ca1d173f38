# shellcheck shell=bash disable=SC2154
# Part of security.sh: which credentials open the ports of a cluster that `skiff init` and `skiff join` have set up.
echo "-- ports"
knock() { curl -sSk --noproxy '*' --max-time $((10 * PATIENCE)) -o /dev/null -w '%{http_code}' "$@"; }
read_store() { knock "$@" https://192.0.2.10:2379/v3/kv/range -d '{"key":"YQ=="}'; }
REFUSED_HANDSHAKE='curl: \((16|35|52|55|56)\)'
on worker cat /var/lib/kubelet/pki/kubelet-client-current.pem >"$MACHINES/node.pem"
on one skiff kubeconfig | awk '/client-(certificate|key)-data/ {print $2}' | base64 -d >"$MACHINES/administrator.pem"

check_output "the apiserver's certificate opens the store" '^200$' \
    read_store --cert "$root/etc/kubernetes/pki/apiserver-etcd-client.crt" --key "$root/etc/kubernetes/pki/apiserver-etcd-client.key"
check_fails "a client without a certificate does not open the store" "$REFUSED_HANDSHAKE" read_store
for user in node administrator; do
    check_output "the $user's certificate opens the API" '^200$' knock --cert "$MACHINES/$user.pem" https://192.0.2.10:6443/api
    check_fails "the $user's certificate does not open the store" "$REFUSED_HANDSHAKE" read_store --cert "$MACHINES/$user.pem"
done
check_output "the API refuses an anonymous client" '^403$' knock https://192.0.2.10:6443/api
comes_to "the kubelet refuses an anonymous client" '^401$' knock https://192.0.2.30:10250/pods
for port in 192.0.2.10:{2379,6443} 192.0.2.30:10250; do
    check_output "$port refuses plain HTTP" '^400$' knock "http://$port/version"
done
