# shellcheck shell=bash
# Images that hold a prepared cluster. Sourced after steps.sh.
PREPARED=skiff.invalid/prepared

# A database with a claim, a pod that only this node can run, and a webhook that would refuse to create either again.
prepare_cluster() { # container, node
    fill_volumes "$1" || return
    docker exec -i "$1" ctr --namespace k8s.io images import - <build/images/busybox.tar && kubectl label node "$2" disk=fast &&
        kubectl create secret generic password --from-literal=PASSWORD=secret && kubectl create service clusterip db --tcp=80 &&
        eventually 20 kubectl get serviceaccount default && kubectl create -f - <<END || return
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: db}},
 template: {metadata: {labels: {app: db}}, spec: {securityContext: {runAsUser: 1234}, containers: [{name: db, image: '$BUSYBOX',
   command: [httpd, -f, -h, /data], envFrom: [{secretRef: {name: password}}], volumeMounts: [{name: data, mountPath: /data}]}]}},
 volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: client}, spec: {nodeSelector: {disk: fast, kubernetes.io/hostname: $2},
 containers: [{name: client, image: '$BUSYBOX', command: [sleep, '9999']}]}}
END
    rolled_out statefulset/db && kubectl wait --for=condition=Ready --all --all-namespaces --timeout=5m pods --field-selector status.phase!=Succeeded &&
        kubectl exec db-0 -- sh -c 'umask 077; echo saved >/data/row' && kubectl create -f - <<END
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: down}, webhooks: [{name: down.example.com,
 clientConfig: {url: 'https://127.0.0.1:1'}, sideEffects: None, admissionReviewVersions: [v1], namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}},
 rules: [{apiGroups: ['*'], apiVersions: [v1], operations: ['*'], resources: [pods, statefulsets, persistentvolumes]}]}]}
END
}

# The directories of both provisioners, and one of a PersistentVolume.
VOLUMES=(/var/local-path-provisioner/odd /var/lib/skiff/volumes/odd '/srv/own [1]')
in_node_files() { (cd "/proc/$(docker inspect --format '{{.State.Pid}}' "$1")/root" && "${@:2}"); }
describe_volumes() { in_node_files "$1" python3 "$PWD/tests/kind/volume_files.py" describe "${VOLUMES[@]#/}" opt/.wh.outside; }

fill_volumes() { # container
    in_node_files "$1" python3 "$PWD/tests/kind/volume_files.py" create "${VOLUMES[@]#/}" opt/.wh.outside && kubectl create -f - <<<"{apiVersion: v1,
        kind: PersistentVolume, metadata: {name: own}, spec: {capacity: {storage: 1Mi}, accessModes: [ReadWriteOnce], hostPath: {path: '${VOLUMES[2]}/'}}}"
}

# containerd downloads no layer of web:1, which it has from busybox. The upper layer of web:2 is left only as a snapshot.
pull_images() { # container
    start_local_registry "$1" && docker run --name upper "$BUSYBOX" sh -c 'echo upper >/layer && rm /bin/wget' &&
        docker commit upper localhost:5001/web:2 && docker push localhost:5001/web:2 && docker exec "$1" bash -ec '
            export CONTAINERD_NAMESPACE=k8s.io
            crictl pull localhost:5001/web:1; crictl pull localhost:5001/web:2
            read -r _ _ manifest _ < <(ctr images list | grep web:2)
            ctr content delete "$(ctr content get "$manifest" | jq -r ".layers[-1].digest")"' && docker rm --force upper kind-registry
}

describe_image() { docker exec "$1" crictl inspecti localhost:5001/web:1 | jq -c '.status | [.id, (.repoTags + .repoDigests | map(select(test("web"))) | sort)]'; }

check_pulled_images() { # container, its original
    check_equal "  a pulled image has its ID and its names" "$(describe_image "$2")" "$(describe_image "$1")"
    kubectl --namespace kube-public run pulled --restart=Never --image-pull-policy=Never \
        --image="$(docker inspect --format '{{index .RepoDigests 0}}' localhost:5001/web:2)" -- sh -c 'test ! -e /bin/wget && cat /layer' >/dev/null
    comes_to "  an image whose layer was only unpacked runs by its digest" '^upper$' kubectl --namespace kube-public logs pulled
}

save_image() { docker exec "$1" skiff backup --image $PREPARED | docker load; }
read_row() { docker exec "$1" kubectl exec client -- timeout 5 wget -qO- http://db/row; }
paused_tasks() { docker exec "$1" ctr --namespace k8s.io tasks list | grep -c PAUSED; }

check_copy() { # container, its original
    check_equal "  its pods are ready at once" 'true true' "$(kubectl get pods -o 'jsonpath={..containerStatuses[*].ready}')"
    check_equal "  the volumes' files are as they were" "$(describe_volumes "$2" || echo failed)" "$(describe_volumes "$1")"
    comes_to "  with their volume, DNS and Services" '^saved$' read_row "$1"
    check_output "  and their Secret" '^secret$' kubectl exec db-0 -- sh -c 'echo changed >/data/row && echo "$PASSWORD"'
    comes_to "  the original is unaffected" '^saved$' read_row "$2"
    docker stop "$1" "$2" >/dev/null && docker start "$1" >/dev/null && eventually 60 read_row "$1" >/dev/null && docker start "$2" >/dev/null
    check_output "  both work after they have swapped addresses" '^saved$' eventually_output 60 '^saved$' read_row "$2"
    comes_to "  each with its own data" '^changed$' read_row "$1"
}

step_prepared() {
    check "a cluster with settings of its own" create first "$(
        cat <<'END'
networking: {podSubnet: 10.77.0.0/16, serviceSubnet: 10.78.0.0/16}
kubeadmConfigPatches: ["kind: ClusterConfiguration\nkubernetesVersion: v1.35.0\napiServer: {extraArgs: {event-ttl: 7h}}"]
END
    )" --image skiff.invalid/node:v1.34.0 && check "is prepared" prepare_cluster first-control-plane{,} || return
    check "and pulls images" pull_images first-control-plane || return
    kubectl annotate storageclass standard storageclass.kubernetes.io/is-default-class=false --overwrite >/dev/null
    docker exec first-control-plane bash -c 'setsid skiff backup --image killed >/dev/null & until [ -e /var/lib/skiff-node/image/node.tar ] || ((SECONDS > 120)); do sleep 0.02; done
        kill -KILL $(pgrep -P "$(pgrep -P $!)" -x tar) $(pgrep -P $!) $!' 2>/dev/null
    comes_to "a command that is killed leaves no pod paused" '^0$' paused_tasks first-control-plane
    check "one command makes an image" save_image first-control-plane || return
    check "kind creates a copy under another name" kind create cluster --image $PREPARED --name second || return
    check_output "  its only node has that name" '^second-control-plane kind://docker/second/' kubectl get nodes -o 'jsonpath={..metadata.name} {..providerID}'
    check_lacks "  and no object has the old one" first-control-plane kubectl get all,pv,pvc,configmaps,leases,endpointslices,csinodes --all-namespaces -o yaml
    check_output "  it has the original's flags" event-ttl=7h docker exec second-control-plane cat /etc/kubernetes/manifests/kube-apiserver.yaml
    comes_to "  and its version" '^v1.35.0$' kubectl get nodes -o 'jsonpath={..kubeletVersion}'
    check_lacks "  kind has not reset its StorageClass" default kubectl get storageclass
    check_output "  only root can enter its store's directory" '^700$' docker exec second-control-plane stat -c %a /var/lib/etcd
    check_pulled_images {second,first}-control-plane
    check_copy {second,first}-control-plane
    delete first
    check "a copy can be saved again" save_image second-control-plane
    delete second
    mkdir "$WORK/mounted" && echo mine >"$WORK/mounted/file"
    check "  and started" create third "nodes: [{role: control-plane, extraMounts: [{hostPath: $WORK/mounted, containerPath: ${VOLUMES[0]}}]}]" --image $PREPARED
    check_equal "  a directory that is mounted over a volume is untouched" 'file mine' "$(ls -A "$WORK/mounted") $(<"$WORK/mounted/file")"
    comes_to "  with its data" '^changed$' read_row third-control-plane
    delete third
    check_fails "another subnet is refused" 'needs networking.podSubnet to be 10.77' create other 'networking: {podSubnet: 10.79.0.0/16}' --image $PREPARED
    check_fails "and a worker" 'cluster of one node' create other 'nodes: [{role: control-plane}, {role: worker}]' --image $PREPARED
    check_fails "and docker run" 'made with `kind create cluster`' docker run --rm --privileged $PREPARED init
    echo damaged >"$WORK/damaged"
    check_fails "and a damaged backup" 'is damaged' create other \
        "nodes: [{role: control-plane, extraMounts: [{hostPath: $WORK/damaged, containerPath: /kind/prepared/backup.tar.gz}]}]" --image $PREPARED
}

run_alone() { # name, image, port
    docker run --detach --name "$1" --privileged --publish "127.0.0.1:$3:6443" "$2" init && docker exec "$1" kubeconfig "$3" >"$KUBECONFIG" || { docker logs "$1" && false; }
}

step_prepared-docker() {
    check "a cluster of docker run" run_alone first skiff.invalid/node 6443 && check "is prepared" prepare_cluster first skiff || return
    check "one command makes an image" save_image first && check "docker run starts a copy" run_alone second $PREPARED 6444 || return
    check_copy second first
    check "  neither takes the other for a problem" eventually 30 sh -c 'docker exec first skiff status && docker exec second skiff status'
    docker kill second >/dev/null && docker run --detach --name third --privileged --volumes-from second $PREPARED init >/dev/null
    check_output "a new container with the copy's /var keeps the data there" '^changed$' eventually_output 60 '^changed$' read_row third
    check_equal "  and has the volumes elsewhere as they were saved" "$(describe_volumes first || echo failed)" "$(describe_volumes third)"
    docker rm --force --volumes first second third >/dev/null
    check_fails "kind is refused" 'made with `docker run' kind create cluster --image $PREPARED
}
