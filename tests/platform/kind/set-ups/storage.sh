# shellcheck shell=bash
# Set-ups that use kind's local-path provisioner, or bring storage of their own.

set_up_kept_volumes() {
    mkdir "$WORK/volumes"
    up "nodes: [{role: control-plane, extraMounts: [{hostPath: $WORK/volumes, containerPath: /var/local-path-provisioner}]}]"
    kubectl apply -f - <<<'{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: kept}, provisioner: rancher.io/local-path,
        reclaimPolicy: Retain, volumeBindingMode: WaitForFirstConsumer}'
    write_to_claim brief standard
    prints '/pvc-[-0-9a-f]+_default_brief/brief$' find "$WORK/volumes"
    write_to_claim lasting kept
    kubectl delete pods,persistentvolumeclaims brief lasting
    eventually 15 lacks brief find "$WORK/volumes"
    kind delete cluster
    prints '_default_lasting/lasting$' find "$WORK/volumes"
}

set_up_shared_volumes() {
    local mounts="extraMounts: [{hostPath: $WORK/shared, containerPath: /shared}]"
    mkdir "$WORK/shared"
    up "nodes: [{role: control-plane, $mounts}, {role: worker, $mounts}]"
    kubectl --namespace local-path-storage patch configmap local-path-config --patch '{"data": {"config.json": "{\"sharedFileSystemPath\": \"/shared\"}"}}'
    kubectl --namespace local-path-storage rollout restart deployment/local-path-provisioner
    rolled_out --namespace local-path-storage deployment/local-path-provisioner
    write_to_claim both standard ReadWriteMany
    prints '_default_both/both$' find "$WORK/shared"
    prints '^$' kubectl get persistentvolumes -o 'jsonpath={.items[0].spec.nodeAffinity}'
}

set_up_topolvm() {
    mkdir "$WORK"/{kubelet,scheduler}
    echo '{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration, clientConnection: {kubeconfig: /etc/kubernetes/scheduler.conf},
        profiles: [{schedulerName: default-scheduler}, {schedulerName: second}]}' >"$WORK/scheduler/config.yaml"
    up "kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    scheduler:
      extraVolumes: [{name: config, hostPath: /mnt/host/scheduler, mountPath: /var/lib/scheduler, readOnly: true}]
      extraArgs: {config: /var/lib/scheduler/config.yaml}
  - '{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {read-only-port: \"10255\"}}}'
nodes:
  - role: control-plane
    extraMounts:
      - {hostPath: $WORK/kubelet, containerPath: /var/lib/kubelet, propagation: Bidirectional}
      - {hostPath: $WORK/scheduler, containerPath: /mnt/host/scheduler}"
    run_pod other "{schedulerName: second, containers: [{name: main, image: '$BUSYBOX', command: [sleep, 1h]}]}"
    await --for=condition=Ready pod/other
    prints '^kubelet_running_pods' fetch "http://$(address_of "$NODE"):10255/metrics"
}
