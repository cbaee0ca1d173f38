# A deleted ControllerRevision is created again by the next sync, also during a foreground deletion.
steps:
- create: {kind: StatefulSet, name: a, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: c, image: app}]}}}}
- delete: ControllerRevision/*
- {patch: StatefulSet/a, with: {metadata: {labels: {sync: a}}}}
- kubelets: pause
- {delete: StatefulSet/a, policy: Foreground}
- {patch: StatefulSet/a, with: {metadata: {labels: {sync: b}}}}
- kubelets: resume
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ControllerRevision/a-<a.1>": {"createdInStep": 1, "data.spec.template.$patch": "replace", "data.spec.template.metadata.labels.app": "a", "data.spec.template.spec.containers.0.image": "app", "data.spec.template.spec.containers.0.imagePullPolicy": "Always", "data.spec.template.spec.containers.0.name": "c", "data.spec.template.spec.restartPolicy": "Always", "metadata.labels.app": "a", "metadata.labels.controller.kubernetes.io/hash": "<a.1>", "metadata.ownerReferences.0.apiVersion": "apps/v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "StatefulSet", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "revision": 1}
  "Events/a": {"StatefulSet.SuccessfulCreate": "Normal"}
  "Events/a-0": {"Pod.Scheduled": "Normal"}
  "Pod/a-0": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.app": "a", "metadata.labels.apps.kubernetes.io/pod-index": "0", "metadata.labels.controller-revision-hash": "a-<a.1>", "metadata.labels.statefulset.kubernetes.io/pod-name": "a-0", "metadata.ownerReferences.0.apiVersion": "apps/v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "StatefulSet", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "spec.containers.0.image": "app", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.hostname": "a-0", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "StatefulSet/a": {"createdInStep": 1, "metadata.generation": 1, "spec.persistentVolumeClaimRetentionPolicy.whenDeleted": "Retain", "spec.persistentVolumeClaimRetentionPolicy.whenScaled": "Retain", "spec.podManagementPolicy": "OrderedReady", "spec.replicas": 1, "spec.revisionHistoryLimit": 10, "spec.selector.matchLabels.app": "a", "spec.serviceName": "", "spec.template.metadata.labels.app": "a", "spec.template.spec.containers.0.image": "app", "spec.template.spec.containers.0.imagePullPolicy": "Always", "spec.template.spec.containers.0.name": "c", "spec.template.spec.restartPolicy": "Always", "spec.updateStrategy.rollingUpdate.partition": 0, "spec.updateStrategy.type": "RollingUpdate", "status.availableReplicas": 1, "status.collisionCount": 0, "status.currentReplicas": 1, "status.currentRevision": "a-<a.1>", "status.observedGeneration": "current", "status.readyReplicas": 1, "status.replicas": 1, "status.updateRevision": "a-<a.1>", "status.updatedReplicas": 1}
  "Step": {"result.0": "ok"}
- step: 2
  "ControllerRevision/a-<a.1>": null
- step: 3
  "ControllerRevision/a-<a.1>": {"createdInStep": 3, "data.spec.template.$patch": "replace", "data.spec.template.metadata.labels.app": "a", "data.spec.template.spec.containers.0.image": "app", "data.spec.template.spec.containers.0.imagePullPolicy": "Always", "data.spec.template.spec.containers.0.name": "c", "data.spec.template.spec.restartPolicy": "Always", "metadata.labels.app": "a", "metadata.labels.controller.kubernetes.io/hash": "<a.1>", "metadata.ownerReferences.0.apiVersion": "apps/v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "StatefulSet", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "revision": 1}
  "StatefulSet/a": {"metadata.labels.sync": "a"}
- step: 4
  "Step": null
- step: 5
  "ControllerRevision/a-<a.1>": {"createdInStep": 5}
  "Pod/a-0": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2}
  "StatefulSet/a": {"metadata.deletionGracePeriodSeconds": 0, "metadata.deletionTimestamp": "<time>", "metadata.finalizers.0": "foregroundDeletion", "metadata.generation": 2, "status.currentReplicas": null, "status.updatedReplicas": null}
  "Step": {"result.0": "ok"}
- step: 6
  "StatefulSet/a": {"metadata.labels.sync": "b"}
- step: 7
  "ControllerRevision/a-<a.1>": null
  "Pod/a-0": null
  "StatefulSet/a": null
  "Step": null
