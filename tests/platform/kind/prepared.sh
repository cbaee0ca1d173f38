# shellcheck shell=bash
# Images that hold a prepared cluster. Sourced after steps.sh.
PREPARED=skiff.invalid/prepared

# A database with a claim, a pod that only this node can run and that keeps writing, and a webhook that would refuse to create either again.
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
 volumes: [{name: busy, hostPath: {path: /srv/busy, type: DirectoryOrCreate}}], containers: [{name: client, image: '$BUSYBOX',
   command: [sh, -c, 'while sleep 0.01; do echo written >/busy/file; done'], volumeMounts: [{name: busy, mountPath: /busy}]}]}}
END
    rolled_out statefulset/db && kubectl wait --for=condition=Ready --all --all-namespaces --timeout=5m pods --field-selector status.phase!=Succeeded &&
        kubectl exec db-0 -- sh -c 'umask 077; echo saved >/data/row' && kubectl create -f - <<END
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: down}, webhooks: [{name: down.example.com,
 clientConfig: {url: 'https://127.0.0.1:1'}, sideEffects: None, admissionReviewVersions: [v1], namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}},
 rules: [{apiGroups: ['*'], apiVersions: [v1], operations: ['*'], resources: [pods, statefulsets, persistentvolumes]}]}]}
END
}

# The directories of both provisioners, and two of PersistentVolumes.
VOLUMES=(/var/local-path-provisioner/odd /var/lib/skiff/volumes/odd '/srv/own [1]' /tmp/own)
in_node_files() { (cd "/proc/$(docker inspect --format '{{.State.Pid}}' "$1")/root" && "${@:2}"); }
describe_volumes() { in_node_files "$1" python3 "$PWD/tests/platform/kind/volume_files.py" describe "${VOLUMES[@]#/}" opt/.wh.outside; }

fill_volumes() { # container
    in_node_files "$1" python3 "$PWD/tests/platform/kind/volume_files.py" create "${VOLUMES[@]#/}" opt/.wh.outside || return
    local i
    for i in 2 3; do
        kubectl create -f - <<<"{apiVersion: v1, kind: PersistentVolume, metadata: {name: own-$i},
            spec: {capacity: {storage: 1Mi}, accessModes: [ReadWriteOnce], hostPath: {path: '${VOLUMES[i]}/'}}}" || return
    done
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

# An image whose tag has moved on is left with its ID, by which a pod can still name it.
load_untagged_image() { # container
    docker run --name untagged "$BUSYBOX" sh -c 'echo untagged >/layer' && docker commit untagged skiff.invalid/untagged && docker rm untagged &&
        kind load docker-image skiff.invalid/untagged --name "${1%-control-plane}" && eventually 20 docker exec "$1" crictl inspecti "$(untagged_id)" &&
        docker exec "$1" ctr --namespace k8s.io images remove skiff.invalid/untagged:latest
}
untagged_id() { docker inspect --format '{{.Id}}' skiff.invalid/untagged; }

describe_image() { docker exec "$1" crictl inspecti localhost:5001/web:1 | jq -c '.status | [.id, (.repoTags + .repoDigests | map(select(test("web"))) | sort)]'; }

check_pulled_images() { # container, its original
    check_equal "  a pulled image has its ID and its names" "$(describe_image "$2")" "$(describe_image "$1")"
    kubectl --namespace kube-public run pulled --restart=Never --image-pull-policy=Never \
        --image="$(docker inspect --format '{{index .RepoDigests 0}}' localhost:5001/web:2)" -- sh -c 'test ! -e /bin/wget && cat /layer' >/dev/null
    comes_to "  an image whose layer was only unpacked runs by its digest" '^upper$' kubectl --namespace kube-public logs pulled
    kubectl --namespace kube-public run untagged --restart=Never --image-pull-policy=Never --image="$(untagged_id)" -- cat /layer >/dev/null
    comes_to "  and one without a tag by its ID" '^untagged$' kubectl --namespace kube-public logs untagged
}

save_image() { docker exec "$1" skiff backup --image $PREPARED | docker load; }
read_row() { docker exec "$1" kubectl exec client -- timeout 5 wget -qO- http://db/row; }
paused_tasks() { docker exec "$1" ctr --namespace k8s.io tasks list | awk '/PAUSED/ {n++} END {print n + 0; exit !NR}'; }

# replace_program CONTAINER NAME SCRIPT: the script runs before each call of that program, until restore_program.
replace_program() { docker exec -i "$1" install /dev/stdin "/usr/local/bin/$2" <<<$'#!/bin/bash\n'"$3; exec /usr/bin/$2 \"\$@\""; }
restore_program() { docker exec "$1" ln -sf "/usr/bin/$2" /usr/local/bin/; }

check_failures() { # container
    local save=(docker exec "$1" sh -c 'skiff backup --image failed >/dev/null')
    replace_program "$1" tar '[[ $* != *volumes.tar* ]] || { echo $$ $PPID >/run/reading; exec sleep 1000; }'
    docker exec --detach "$1" skiff backup --image killed
    eventually 60 docker exec "$1" test -s /run/reading
    check_output "the pods with a claim and a hostPath are paused while their volumes are read" '^2$' paused_tasks "$1"
    docker exec "$1" bash -c 'read -r pids parent </run/reading
        while ((parent > 1)); do pids="$parent $pids" parent=$(ps -o ppid= -p $parent); done; kill -KILL $pids'
    comes_to "a command that is killed leaves no pod paused" '^0$' paused_tasks "$1"
    restore_program "$1" tar
    replace_program "$1" ctr '[[ $* != *"tasks pause"* ]] || exit 1'
    check_fails "a container that cannot be paused fails the command" 'Cannot pause' "${save[@]}"
    restore_program "$1" ctr
    tar -cf "$WORK/lost.tar" -C tests/platform/kind fetch && docker import "$WORK/lost.tar" skiff.invalid/lost >/dev/null
    docker save skiff.invalid/lost | docker exec -i --env CONTAINERD_NAMESPACE=k8s.io "$1" bash -ec 'ctr images import --local --no-unpack -
        read -r _ _ manifest _ < <(ctr images list | grep skiff.invalid/lost)
        ctr content delete "$(ctr content get "$manifest" | jq -r ".layers[0].digest")"' >/dev/null
    check_fails "so does an image that lacks a layer" 'images are incomplete.*skiff.invalid/lost' "${save[@]}"
    check "  which the advice removes" docker exec "$1" sh -c "$(grep -o 'ctr -n [^`]*' <<<"$LAST_OUTPUT")"
}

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
    check "and pulls images" pull_images first-control-plane && check "and loads one" load_untagged_image first-control-plane || return
    kubectl annotate storageclass standard storageclass.kubernetes.io/is-default-class=false --overwrite >/dev/null
    check_failures first-control-plane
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
    local saved
    saved=$(describe_volumes first || echo failed) # a restart empties its /tmp
    check_copy second first
    check "  neither takes the other for a problem" eventually 30 sh -c 'docker exec first skiff status && docker exec second skiff status'
    docker kill second >/dev/null && docker run --detach --name third --privileged --volumes-from second $PREPARED init >/dev/null
    check_output "a new container with the copy's /var keeps the data there" '^changed$' eventually_output 60 '^changed$' read_row third
    check_equal "  and has the volumes elsewhere as they were saved" "$saved" "$(describe_volumes third)"
    docker rm --force --volumes second third >/dev/null
    echo damaged >"$WORK/damaged"
    docker run --detach --name second --privileged --volume copy:/var --volume "$WORK/damaged:/kind/prepared/images.tar" $PREPARED init >/dev/null
    check_output "a first start stops after it has restored the objects" 'could not import' eventually_output 60 'could not import' docker logs second
    docker rm --force second >/dev/null && docker run --detach --name third --privileged --volume copy:/var $PREPARED init >/dev/null
    check_output "  a new container finishes it" '^saved$' eventually_output 60 '^saved$' read_row third
    check_equal "  with all volumes" "$saved" "$(describe_volumes third)"
    docker rm --force --volumes first third >/dev/null && docker volume rm copy >/dev/null
    check_fails "kind is refused" 'made with `docker run' kind create cluster --image $PREPARED
}
