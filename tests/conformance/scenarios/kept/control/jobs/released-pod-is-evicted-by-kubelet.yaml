# The failure policy also applies to a pod that the controller has deleted, if its kubelet evicts it meanwhile.
steps:
- create:
    kind: Job
    name: a
    spec:
      podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: NotIn, values: [1]}}]}
      template: {spec: {containers: [{name: c, image: stuck}], restartPolicy: Never}}
- {patch: Job/a, with: {spec: {parallelism: 0}}}
- {pod: Pod/*#0, becomes: evicted}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/a": {"Job.SuccessfulCreate": "Normal"}
  "Events/a-@1": {"Pod.Scheduled": "Normal"}
  "Job/a": {"createdInStep": 1, "metadata.generation": 1, "metadata.labels.batch.kubernetes.io/controller-uid": "<uid of a>", "metadata.labels.batch.kubernetes.io/job-name": "a", "metadata.labels.controller-uid": "<uid of a>", "metadata.labels.job-name": "a", "spec.backoffLimit": 6, "spec.completionMode": "NonIndexed", "spec.completions": 1, "spec.manualSelector": false, "spec.parallelism": 1, "spec.podFailurePolicy.rules.0.action": "FailJob", "spec.podFailurePolicy.rules.0.onExitCodes.operator": "NotIn", "spec.podFailurePolicy.rules.0.onExitCodes.values.0": 1, "spec.podReplacementPolicy": "Failed", "spec.selector.matchLabels.batch.kubernetes.io/controller-uid": "<uid of a>", "spec.suspend": false, "spec.template.metadata.labels.batch.kubernetes.io/controller-uid": "<uid of a>", "spec.template.metadata.labels.batch.kubernetes.io/job-name": "a", "spec.template.metadata.labels.controller-uid": "<uid of a>", "spec.template.metadata.labels.job-name": "a", "spec.template.spec.containers.0.image": "stuck", "spec.template.spec.containers.0.imagePullPolicy": "Always", "spec.template.spec.containers.0.name": "c", "spec.template.spec.restartPolicy": "Never", "status.active": 1, "status.ready": 1, "status.startTime": "<time>", "status.terminating": 0, "status.uncountedTerminatedPods": "{}"}
  "Pod/a-@1": {"createdInStep": 1, "metadata.finalizers.0": "batch.kubernetes.io/job-tracking", "metadata.generation": 1, "metadata.labels.batch.kubernetes.io/controller-uid": "<uid of a>", "metadata.labels.batch.kubernetes.io/job-name": "a", "metadata.labels.controller-uid": "<uid of a>", "metadata.labels.job-name": "a", "metadata.ownerReferences.0.apiVersion": "batch/v1", "metadata.ownerReferences.0.blockOwnerDeletion": true, "metadata.ownerReferences.0.controller": true, "metadata.ownerReferences.0.kind": "Job", "metadata.ownerReferences.0.name": "a", "metadata.ownerReferences.0.uid": "<uid of a>", "spec.containers.0.image": "stuck", "spec.containers.0.imagePullPolicy": "Always", "spec.containers.0.name": "c", "spec.nodeName": "$ID-n1", "spec.priority": 0, "spec.restartPolicy": "Never", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status.conditions.PodScheduled.status": "True", "status.conditions.Ready.status": "True", "status.phase": "Running", "status.qosClass": "BestEffort"}
  "Step": {"result.0": "ok"}
- step: 2
  "Events/a": {"Job.SuccessfulDelete": "Normal"}
  "Job/a": {"metadata.generation": 2, "spec.parallelism": 0, "status.active": null, "status.ready": 0, "status.terminating": 1}
  "Pod/a-@1": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.finalizers.0": null, "metadata.generation": 2}
- step: 3
  "Events/a": {"Job.PodFailurePolicy": "Warning"}
  "Job/a": {"status.conditions.Failed.message": "Container c for pod $ID/a-@1 failed with exit code 137 matching FailJob rule at index 0", "status.conditions.Failed.reason": "PodFailurePolicy", "status.conditions.Failed.status": "True", "status.conditions.FailureTarget.message": "Container c for pod $ID/a-@1 failed with exit code 137 matching FailJob rule at index 0", "status.conditions.FailureTarget.reason": "PodFailurePolicy", "status.conditions.FailureTarget.status": "True", "status.terminating": 0}
  "Pod/a-@1": {"status.conditions.DisruptionTarget.reason": "TerminationByKubelet", "status.conditions.DisruptionTarget.status": "True", "status.conditions.Ready.status": "False", "status.phase": "Failed", "status.reason": "Evicted"}
  "Step": {"result": 1, "result.0": null}
