# Go leaves a 0 out of an applied Scale.
observe: true
cluster: {flags: {controller-manager: [--use-service-account-credentials]}}
steps:
- create:
    kind: Deployment
    name: a
    spec:
      paused: true
      replicas: 2
      selector: {matchLabels: {app: a}}
      template: {metadata: {labels: {app: a}}, spec: {containers: [{name: c, image: app}]}}
- {send: PATCH, to: Deployment/a/scale, type: apply, query: force=true, with: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: a}, spec: {replicas: 3}}}
- {send: PATCH, to: Deployment/a/scale, type: apply, with: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: a, resourceVersion: "1"}, spec: {}}}
- {send: PATCH, to: Deployment/a/scale, type: apply, with: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: a}, spec: {}}}
- {send: PATCH, to: Deployment/a/scale, with: {metadata: {uid: other}, spec: {replicas: 1}}}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Deployment/a": {"createdInStep": 1, "metadata.generation": 1, "spec.paused": true, "spec.progressDeadlineSeconds": 600, "spec.replicas": 2, "spec.revisionHistoryLimit": 10, "spec.selector.matchLabels.app": "a", "spec.strategy.rollingUpdate.maxSurge": "25%", "spec.strategy.rollingUpdate.maxUnavailable": "25%", "spec.strategy.type": "RollingUpdate", "spec.template.metadata.labels.app": "a", "spec.template.spec.containers.0.image": "app", "spec.template.spec.containers.0.imagePullPolicy": "Always", "spec.template.spec.containers.0.name": "c", "spec.template.spec.restartPolicy": "Always", "status.conditions.Available.message": "Deployment does not have minimum availability.", "status.conditions.Available.reason": "MinimumReplicasUnavailable", "status.conditions.Available.status": "False", "status.conditions.Progressing.message": "Deployment is paused", "status.conditions.Progressing.reason": "DeploymentPaused", "status.conditions.Progressing.status": "Unknown", "status.observedGeneration": "current"}
  "Requests/deployment-controller": {"UPDATE deployments/status v1.Deployment named": true}
  "Step": {"result.0": "ok"}
  "Watch/Deployment/a": {"events": "ADDED generation=1"}
- step: 2
  "Admission/1": {"object.spec.replicas": 3, "old": "name namespace uid resourceVersion creationTimestamp", "options": "{\"fieldManager\": \"operator\", \"kind\": \"UpdateOptions\"}", "request": "mutating UPDATE deployments/scale v1.Scale named"}
  "Admission/2": {"object.spec.replicas": 3, "options": "{\"fieldManager\": \"operator\", \"kind\": \"UpdateOptions\"}", "request": "validating UPDATE deployments/scale v1.Scale named"}
  "Deployment/a": {"metadata.generation": 2, "spec.replicas": 3}
  "Step": {"result.0": null, "result.code": 200, "result.is": "Scale"}
  "Watch/Deployment/a": {"events": "MODIFIED generation=2"}
- step: 3
  "Admission/1": {"object.spec": "{}", "object.spec.replicas": "<absent>"}
  "Admission/2": null
  "Requests/deployment-controller": null
  "Step": {"result.code": 409, "result.is": null, "result.message": "Operation cannot be fulfilled on deployments.apps \"a\": the object has been modified; please apply your changes to the latest version and try again", "result.reason": "Conflict"}
  "Watch/Deployment/a": null
- step: 4
  "Admission/2": {"object.spec": "{}", "object.spec.replicas": "<absent>", "options": "{\"fieldManager\": \"operator\", \"kind\": \"UpdateOptions\"}", "request": "validating UPDATE deployments/scale v1.Scale named"}
  "Deployment/a": {"metadata.generation": 3, "spec.replicas": 0, "status.conditions.Available.message": "Deployment has minimum availability.", "status.conditions.Available.reason": "MinimumReplicasAvailable", "status.conditions.Available.status": "True"}
  "Requests/deployment-controller": {"UPDATE deployments/status v1.Deployment named": true}
  "Step": {"result.code": 200, "result.is": "Scale", "result.message": null, "result.reason": null}
  "Watch/Deployment/a": {"events": "MODIFIED generation=3"}
- step: 5
  "Admission/1": {"object.spec": "<absent>", "object.spec.replicas": 1, "options": "{\"kind\": \"UpdateOptions\"}"}
  "Admission/2": null
  "Requests/deployment-controller": null
  "Step": {"result.code": 409, "result.is": null, "result.message": "Operation cannot be fulfilled on deployments/scale.apps \"a\": Precondition failed: UID in precondition: other, UID in object meta: UID", "result.reason": "Conflict"}
  "Watch/Deployment/a": null
