# With a starting deadline, @every counts from the beginning of that deadline. If it is shorter than the interval, no Job starts.
steps:
- {create: {kind: CronJob, name: a, spec: {schedule: '@every 1h', jobTemplate: {metadata: {labels: {app: a}}, spec: {
            template: {metadata: {labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], restartPolicy: Never}},
            backoffLimit: 0}}, startingDeadlineSeconds: 600}}}
- {patch: CronJob/a, subresource: status, with: {status: {lastScheduleTime: $AGO(3700)}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "CronJob/a": {"createdInStep": 1, "metadata.generation": 1, "spec.concurrencyPolicy": "Allow", "spec.failedJobsHistoryLimit": 1, "spec.jobTemplate.metadata.labels.app": "a", "spec.jobTemplate.spec.backoffLimit": 0, "spec.jobTemplate.spec.template.metadata.labels.app": "a", "spec.jobTemplate.spec.template.spec.containers.0.image": "app:1", "spec.jobTemplate.spec.template.spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.jobTemplate.spec.template.spec.containers.0.name": "c", "spec.jobTemplate.spec.template.spec.restartPolicy": "Never", "spec.schedule": "@every 1h", "spec.startingDeadlineSeconds": 600, "spec.successfulJobsHistoryLimit": 3, "spec.suspend": false, "status": "{}"}
  "Step": {"result.0": "ok"}
- step: 2
  "CronJob/a": {"status": null, "status.lastScheduleTime": "<time>"}
