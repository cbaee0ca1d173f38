# A deleted object frees its quota at once, whatever its kind.
steps:
- {create: {kind: ResourceQuota, name: q, spec: {hard: {count/jobs.batch: 1, count/roles.rbac.authorization.k8s.io: 1}}}}
- {create: [{kind: Job, name: a, labels: {app: a}, spec: {template: {metadata: {labels: {app: a}}, spec: {containers: [
                {name: c, image: app}], restartPolicy: Never}}, parallelism: 0}}, {kind: Role, name: a}]}
- {delete: Job/a}
- {delete: Role/a}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "ResourceQuota/q": {"createdInStep": 1, "spec.hard.count/jobs.batch": "1", "spec.hard.count/roles.rbac.authorization.k8s.io": "1", "status.hard.count/jobs.batch": "1", "status.hard.count/roles.rbac.authorization.k8s.io": "1", "status.used.count/jobs.batch": "0", "status.used.count/roles.rbac.authorization.k8s.io": "0"}
  "Step": {"result.0": "ok"}
- step: 2
  "Job/a": {"createdInStep": 2, "metadata.generation": 1, "metadata.labels.app": "a", "spec.backoffLimit": 6, "spec.completionMode": "NonIndexed", "spec.manualSelector": false, "spec.parallelism": 0, "spec.podReplacementPolicy": "TerminatingOrFailed", "spec.selector.matchLabels.batch.kubernetes.io/controller-uid": "<uid of a>", "spec.suspend": false, "spec.template.metadata.labels.app": "a", "spec.template.metadata.labels.batch.kubernetes.io/controller-uid": "<uid of a>", "spec.template.metadata.labels.batch.kubernetes.io/job-name": "a", "spec.template.metadata.labels.controller-uid": "<uid of a>", "spec.template.metadata.labels.job-name": "a", "spec.template.spec.containers.0.image": "app", "spec.template.spec.containers.0.imagePullPolicy": "Always", "spec.template.spec.containers.0.name": "c", "spec.template.spec.restartPolicy": "Never", "status.ready": 0, "status.startTime": "<time>", "status.terminating": 0, "status.uncountedTerminatedPods": "{}"}
  "ResourceQuota/q": {"status.used.count/jobs.batch": "1", "status.used.count/roles.rbac.authorization.k8s.io": "1"}
  "Role/a": {"createdInStep": 2}
  "Step": {"result.1": "ok"}
- step: 3
  "Job/a": null
  "ResourceQuota/q": {"status.used.count/jobs.batch": "0"}
  "Step": {"result.1": null}
- step: 4
  "ResourceQuota/q": {"status.used.count/roles.rbac.authorization.k8s.io": "0"}
  "Role/a": null
