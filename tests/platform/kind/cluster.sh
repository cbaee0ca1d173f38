# shellcheck shell=bash disable=SC2034
# Helpers for a cluster that has kind's default name. The set-ups call them with `set -e`, as projects' scripts run.
NODE=kind-control-plane

# up CONFIG [OPTION...]: a cluster whose nodes have the busybox image.
up() { create kind "$@" && kind load docker-image --quiet "$BUSYBOX"; }
system() { kubectl --namespace kube-system "$@"; }
on_node() { docker exec -i $NODE "$@"; }
ignored_settings() { kubectl get events --field-selector reason=IgnoredSetting -o 'jsonpath={range .items[*]}{.message}{"\n"}{end}'; }
corefile() { system get configmap coredns -o 'jsonpath={.data.Corefile}'; }
address_of() { docker inspect --format '{{.NetworkSettings.Networks.kind.IPAddress}}' "$1"; }

# prints REGEX COMMAND...: waits until the command's output matches.
prints() { eventually 15 output_matches "$@"; }

await() { kubectl wait --timeout=$((20 * PATIENCE))s "$@"; }

# run_pod NAME SPEC: SPEC is YAML of the pod's spec.
run_pod() { eventually 10 kubectl get serviceaccount default && kubectl apply -f - <<<"{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: $2}"; }

start_client() { run_pod client "{containers: [{name: client, image: '$BUSYBOX', command: [sleep, 1h]}]}" && await --for=condition=Ready pod/client; }
start_web_and_client() { serve_hostname web "$BUSYBOX" && start_client; }
in_client() { kubectl exec client -- timeout 10 "$@"; }
resolves() { # name, address
    local type=a
    [[ $2 != *:* ]] || type=aaaa
    prints "^Address: $2\$" in_client nslookup -type=$type "$1"
}

# Its server answers 192.0.2.77 for every name.
make_name_server_image() { make_image name-server dnsmasq 'exec dnsmasq --no-daemon --no-resolv --address=/#/192.0.2.77' >/dev/null; }
start_name_server() { make_name_server_image && docker run --detach --name name-server --network kind name-server >/dev/null && address_of name-server; }

# install_cni NODE RANGE: stands in for a project's own network plugin.
install_cni() {
    docker exec -i "$1" cp /dev/stdin /etc/cni/net.d/05-other.conflist <<<"{\"cniVersion\": \"0.3.1\", \"name\": \"other\", \"plugins\": [
        {\"type\": \"ptp\", \"ipam\": {\"type\": \"host-local\", \"subnet\": \"$2\", \"routes\": [{\"dst\": \"0.0.0.0/0\"}]}}]}"
}

# write_to_claim NAME CLASS [ACCESS-MODE]: a claim, and a pod that creates the file NAME in it.
write_to_claim() {
    kubectl apply -f - <<<"{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1},
        spec: {storageClassName: $2, accessModes: [${3:-ReadWriteOnce}], resources: {requests: {storage: 1Mi}}}}" &&
        run_pod "$1" "{restartPolicy: Never, securityContext: {runAsUser: 1234}, volumes: [{name: data, persistentVolumeClaim: {claimName: $1}}],
            containers: [{name: writer, image: '$BUSYBOX', command: [touch, /data/$1], volumeMounts: [{name: data, mountPath: /data}]}]}" &&
        await --for='jsonpath={.status.phase}=Succeeded' "pod/$1"
}

internal_kubectl() {
    kind get kubeconfig --internal | docker run --rm --interactive --network kind --entrypoint bash skiff.invalid/node \
        -c 'cat >/kubeconfig && kubectl --kubeconfig /kubeconfig --request-timeout 20s "$@"' kubectl "$@"
}

containerd_environment() { docker exec "$1" sh -c 'tr "\0" "\n" <"/proc/$(systemctl show --value -p MainPID containerd)/environ"'; }

token_claims() { kubectl create token default | cut -d. -f2 | jq -R 'gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson'; }
