# An expansion that fails, even with a status that asks for a retry, sets NodeResizeError. A running pod gets no FailedMount.
world: node
steps:
- together:
  - driver: [EXPAND_VOLUME]
  - create:
    - {kind: CSIDriver, name: $ID.csi, spec: {attachRequired: false}}
    - {kind: StorageClass, name: $ID, provisioner: $ID.csi, allowVolumeExpansion: true}
    - kind: PersistentVolume
      name: $ID-a
      spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: $ID, csi: {driver: $ID.csi, volumeHandle: v}}
    - {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], storageClassName: $ID, resources: {requests: {storage: 1Gi}}, volumeName: $ID-a}}
  - {until: PersistentVolumeClaim/a, is: Bound}
  - {driver-answers: ABORTED, to: Expand}
  - create:
      kind: Pod
      name: p
      spec:
        nodeName: node
        volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]
        containers: [{name: c, image: app:1, volumeMounts: [{name: v, mountPath: /v/a}]}]
  - {until: Pod/p, is: Running}
- together:
  - {patch: PersistentVolumeClaim/a, with: {spec: {resources: {requests: {storage: 2Gi}}}}}
  - patch: PersistentVolumeClaim/a
    subresource: status
    with: {status: {allocatedResources: {storage: 2Gi}, allocatedResourceStatuses: {storage: NodeResizePending}}}
  - {patch: PersistentVolume/$ID-a, with: {spec: {capacity: {storage: 2Gi}}}}
  - {patch: Pod/p, with: {metadata: {annotations: {a: b}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CSIDriver/$ID.csi": {"createdInStep": 1, "spec.attachRequired": false, "spec.fsGroupPolicy": "ReadWriteOnceWithFSType", "spec.podInfoOnMount": false, "spec.requiresRepublish": false, "spec.seLinuxMount": false, "spec.storageCapacity": false, "spec.volumeLifecycleModes.0": "Persistent"}
  "Container/p/c": {"config.annotations.io.kubernetes.container.hash": "89517f88", "config.annotations.io.kubernetes.container.restartCount": "0", "config.annotations.io.kubernetes.pod.terminationGracePeriod": "30", "config.envs.KUBERNETES_PORT": "tcp://10.96.0.1:443", "config.envs.KUBERNETES_PORT_443_TCP": "tcp://10.96.0.1:443", "config.envs.KUBERNETES_PORT_443_TCP_ADDR": "10.96.0.1", "config.envs.KUBERNETES_PORT_443_TCP_PORT": "443", "config.envs.KUBERNETES_PORT_443_TCP_PROTO": "tcp", "config.envs.KUBERNETES_SERVICE_HOST": "10.96.0.1", "config.envs.KUBERNETES_SERVICE_PORT": "443", "config.envs.KUBERNETES_SERVICE_PORT_HTTPS": "443", "config.image.image": "sha256:<id>", "config.image.user_specified_image": "app:1", "config.labels.io.kubernetes.container.name": "c", "config.labels.io.kubernetes.pod.name": "p", "config.labels.io.kubernetes.pod.namespace": "$ID", "config.labels.io.kubernetes.pod.uid": "<uid of p>", "config.linux.resources.cpu_shares": "2", "config.linux.resources.oom_score_adj": "1000", "config.linux.security_context.masked_paths": "/proc/acpi /proc/asound /proc/interrupts /proc/kcore /proc/keys /proc/latency_stats /proc/sched_debug /proc/scsi /proc/timer_list /proc/timer_stats /sys/devices/virtual/powercap /sys/firmware", "config.linux.security_context.namespace_options.pid": "CONTAINER", "config.linux.security_context.readonly_paths": "/proc/bus /proc/fs /proc/irq /proc/sys /proc/sysrq-trigger", "config.linux.security_context.run_as_user": "{}", "config.linux.security_context.seccomp.profile_type": "Unconfined", "config.log_path": "c/0.log", "config.metadata.name": "c", "config.mounts./dev/termination-log.host_path": "/var/lib/kubelet/pods/<uid of p>/containers/c/<file>", "config.mounts./etc/hosts.host_path": "/var/lib/kubelet/pods/<uid of p>/etc-hosts", "config.mounts./v/a.host_path": "/var/lib/kubelet/pods/<uid of p>/volumes/kubernetes.io~csi/$ID-a/mount"}
  "Csi/node": {"drivers.0.name": "$ID.csi", "drivers.0.nodeID": "id", "id": "id", "inUse": "[]", "labels": "{}", "registered": true}
  "Csi/v": {"Publish.target_path": "/var/lib/kubelet/pods/<uid of p>/volumes/kubernetes.io~csi/$ID-a/mount", "Publish.volume_capability.access_mode.mode": "SINGLE_NODE_WRITER", "Publish.volume_capability.mount": "{}", "Publish.volume_id": "v", "order": "Publish"}
  "Events/p": {"Pod.Created": "Normal", "Pod.Pulled": "Normal", "Pod.Started": "Normal"}
  "PersistentVolume/$ID-a": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bound-by-controller": "yes", "metadata.finalizers.0": "kubernetes.io/pv-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.capacity.storage": "1Gi", "spec.claimRef.apiVersion": "v1", "spec.claimRef.kind": "PersistentVolumeClaim", "spec.claimRef.name": "a", "spec.claimRef.namespace": "$ID", "spec.claimRef.uid": "<uid of a>", "spec.csi.driver": "$ID.csi", "spec.csi.volumeHandle": "v", "spec.persistentVolumeReclaimPolicy": "Retain", "spec.storageClassName": "$ID", "spec.volumeMode": "Filesystem", "status.lastPhaseTransitionTime": "<time>", "status.phase": "Bound"}
  "PersistentVolumeClaim/a": {"createdInStep": 1, "metadata.annotations.pv.kubernetes.io/bind-completed": "yes", "metadata.finalizers.0": "kubernetes.io/pvc-protection", "spec.accessModes.0": "ReadWriteOnce", "spec.resources.requests.storage": "1Gi", "spec.storageClassName": "$ID", "spec.volumeMode": "Filesystem", "spec.volumeName": "$ID-a", "status.accessModes.0": "ReadWriteOnce", "status.capacity.storage": "1Gi", "status.phase": "Bound"}
  "Pod/p": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "app:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.containers.0.volumeMounts.0.mountPath": "/v/a", "spec.containers.0.volumeMounts.0.name": "v", "spec.nodeName": "node", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "spec.volumes.0.name": "v", "spec.volumes.0.persistentVolumeClaim.claimName": "a", "status.conditions.ContainersReady.observedGeneration": "current", "status.conditions.ContainersReady.status": "True", "status.conditions.Initialized.observedGeneration": "current", "status.conditions.Initialized.status": "True", "status.conditions.PodReadyToStartContainers.observedGeneration": "current", "status.conditions.PodReadyToStartContainers.status": "True", "status.conditions.PodScheduled.observedGeneration": "current", "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.observedGeneration": "current", "status.conditions.Ready.status": "True", "status.containerStatuses.0.containerID": "containerd://<id>", "status.containerStatuses.0.image": "docker.io/library/app:1", "status.containerStatuses.0.imageID": "docker.io/library/app@sha256:<id>", "status.containerStatuses.0.name": "c", "status.containerStatuses.0.ready": true, "status.containerStatuses.0.restartCount": 0, "status.containerStatuses.0.started": true, "status.containerStatuses.0.state.running.startedAt": "<time>", "status.containerStatuses.0.volumeMounts.0.mountPath": "/v/a", "status.containerStatuses.0.volumeMounts.0.name": "v", "status.hostIP": "<ip of the node>", "status.hostIPs.0.ip": "<ip of the node>", "status.observedGeneration": "current", "status.phase": "Running", "status.podIP": "<ip of p>", "status.podIPs.0.ip": "<ip of p>", "status.qosClass": "BestEffort", "status.startTime": "<time>"}
  "Sandbox/p": {"config.annotations.kubernetes.io/config.seen": "<time>", "config.annotations.kubernetes.io/config.source": "api", "config.dns_config.options.0": "ndots:5", "config.dns_config.searches.0": "$ID.svc.cluster.local", "config.dns_config.searches.1": "svc.cluster.local", "config.dns_config.searches.2": "cluster.local", "config.dns_config.searches.3": "node.test", "config.dns_config.servers.0": "10.96.0.10", "config.hostname": "p", "config.labels.io.kubernetes.pod.name": "p", "config.labels.io.kubernetes.pod.namespace": "$ID", "config.labels.io.kubernetes.pod.uid": "<uid of p>", "config.linux.cgroup_parent": "/kubepods/besteffort/pod<uid of p>", "config.linux.resources.cpu_shares": "2", "config.linux.security_context.namespace_options.pid": "CONTAINER", "config.linux.security_context.seccomp": "{}", "config.log_directory": "/var/log/pods/$ID_p_<uid of p>", "config.metadata.name": "p", "config.metadata.namespace": "$ID", "config.metadata.uid": "<uid of p>"}
  "Step": {"result.1.0": "ok", "result.1.1": "ok", "result.1.2": "ok", "result.1.3": "ok", "result.4.0": "ok"}
  "StorageClass/$ID": {"allowVolumeExpansion": true, "createdInStep": 1, "provisioner": "$ID.csi", "reclaimPolicy": "Delete", "volumeBindingMode": "Immediate"}
- step: 2
  "Csi/v": {"Expand.capacity_range.required_bytes": "2147483648", "Expand.staging_target_path": "/var/lib/kubelet/plugins/kubernetes.io/csi/$ID.csi/<hash>/globalmount", "Expand.volume_capability.access_mode.mode": "SINGLE_NODE_WRITER", "Expand.volume_capability.mount": "{}", "Expand.volume_id": "v", "Expand.volume_path": "/var/lib/kubelet/pods/<uid of p>/volumes/kubernetes.io~csi/$ID-a/mount", "order": "Publish Expand"}
  "Events/a": {"PersistentVolumeClaim.ExternalExpanding": "Normal"}
  "Events/p": {"Pod.VolumeResizeFailed": "Warning"}
  "PersistentVolume/$ID-a": {"spec.capacity.storage": "2Gi"}
  "PersistentVolumeClaim/a": {"spec.resources.requests.storage": "2Gi", "status.allocatedResourceStatuses.storage": "NodeResizeInProgress", "status.allocatedResources.storage": "2Gi", "status.conditions.NodeResizeError.message": "failed to expand pvc with Expander.NodeExpand failed to expand the volume : rpc error: code = Aborted desc = as the scenario has ordered", "status.conditions.NodeResizeError.status": "True"}
  "Pod/p": {"metadata.annotations.a": "b"}
  "Step": {"result.0.0": "ok", "result.1.1": null, "result.1.2": null, "result.1.3": null, "result.2.0": "ok", "result.3.0": "ok", "result.4.0": null}
