# Custom resources as targets: without a selector, with a malformed one, without replicas, too large, and missing.
cluster: {objects: [{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: shops.example.com},
        spec: {group: example.com, scope: Namespaced, names: {plural: shops, kind: Shop}, versions: [{name: v1,
              served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}},
              subresources: {scale: {specReplicasPath: .spec.n, statusReplicasPath: .status.n, labelSelectorPath: .status.s}}}]}}]}
steps:
- {create: [{kind: Shop, name: a, spec: {n: 2}}, {kind: Shop, name: b, spec: {n: 2}, status: {s: a b c}}, {kind: Shop,
        name: c}, {kind: Shop, name: d, spec: {n: 9}}]}
- {together: [{create: [{kind: HorizontalPodAutoscaler, name: ha, spec: {scaleTargetRef: {apiVersion: example.com/v1,
                kind: Shop, name: a}, maxReplicas: 3, metrics: [{type: External, external: {metric: {name: queue},
                    target: {type: Value, value: '1'}}}]}}, {kind: HorizontalPodAutoscaler, name: hb, spec: {scaleTargetRef: {
                apiVersion: example.com/v1, kind: Shop, name: b}, maxReplicas: 3, metrics: [{type: External, external: {
                    metric: {name: queue}, target: {type: Value, value: '1'}}}]}}, {kind: HorizontalPodAutoscaler,
            name: hc, spec: {scaleTargetRef: {apiVersion: example.com/v1, kind: Shop, name: c}, maxReplicas: 3,
              metrics: [{type: External, external: {metric: {name: queue}, target: {type: Value, value: '1'}}}]}},
          {kind: HorizontalPodAutoscaler, name: hd, spec: {scaleTargetRef: {apiVersion: example.com/v1, kind: Shop,
                name: d}, maxReplicas: 3, metrics: [{type: External, external: {metric: {name: queue}, target: {
                      type: Value, value: '1'}}}]}}, {kind: HorizontalPodAutoscaler, name: he, spec: {scaleTargetRef: {
                apiVersion: example.com/v1, kind: Shop, name: e}, maxReplicas: 3, metrics: [{type: External, external: {
                    metric: {name: queue}, target: {type: Value, value: '1'}}}]}}]}, {wait: 1.5}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Shop/a": {"createdInStep": 1, "metadata.generation": 1, "spec.n": 2}
  "Shop/b": {"createdInStep": 1, "metadata.generation": 1, "spec.n": 2, "status.s": "a b c"}
  "Shop/c": {"createdInStep": 1, "metadata.generation": 1}
  "Shop/d": {"createdInStep": 1, "metadata.generation": 1, "spec.n": 9}
  "Step": {"result.0": "ok", "result.1": "ok", "result.2": "ok", "result.3": "ok"}
- step: 2
  "Events/ha": {"HorizontalPodAutoscaler.FailedComputeMetricsReplicas": "Warning", "HorizontalPodAutoscaler.SelectorRequired": "Warning"}
  "Events/hb": {"HorizontalPodAutoscaler.FailedGetScale": "Warning"}
  "Events/hc": {"HorizontalPodAutoscaler.FailedGetScale": "Warning"}
  "Events/hd": {"HorizontalPodAutoscaler.FailedComputeMetricsReplicas": "Warning", "HorizontalPodAutoscaler.SelectorRequired": "Warning", "HorizontalPodAutoscaler.SuccessfulRescale": "Normal"}
  "Events/he": {"HorizontalPodAutoscaler.FailedGetScale": "Warning"}
  "HorizontalPodAutoscaler/ha": {"createdInStep": 2, "spec.maxReplicas": 3, "spec.metrics.0.external.metric.name": "queue", "spec.metrics.0.external.target.type": "Value", "spec.metrics.0.external.target.value": "1", "spec.metrics.0.type": "External", "spec.minReplicas": 1, "spec.scaleTargetRef.apiVersion": "example.com/v1", "spec.scaleTargetRef.kind": "Shop", "spec.scaleTargetRef.name": "a", "status.conditions.AbleToScale.message": "the HPA controller was able to get the target's current scale", "status.conditions.AbleToScale.reason": "SucceededGetScale", "status.conditions.AbleToScale.status": "True", "status.conditions.ScalingActive.message": "the HPA target's scale is missing a selector", "status.conditions.ScalingActive.reason": "InvalidSelector", "status.conditions.ScalingActive.status": "False", "status.currentReplicas": 2, "status.desiredReplicas": 0}
  "HorizontalPodAutoscaler/hb": {"createdInStep": 2, "spec.maxReplicas": 3, "spec.metrics.0.external.metric.name": "queue", "spec.metrics.0.external.target.type": "Value", "spec.metrics.0.external.target.value": "1", "spec.metrics.0.type": "External", "spec.minReplicas": 1, "spec.scaleTargetRef.apiVersion": "example.com/v1", "spec.scaleTargetRef.kind": "Shop", "spec.scaleTargetRef.name": "b", "status.conditions.AbleToScale.message": "the HPA controller was unable to get the target's current scale: received an object from a /scale endpoint which was not convertible to autoscaling Scale: failed to parse target selector: couldn't parse the selector string \"a b c\": unable to parse requirement: found 'b', expected: in, notin, =, ==, !=, gt, lt", "status.conditions.AbleToScale.reason": "FailedGetScale", "status.conditions.AbleToScale.status": "False", "status.desiredReplicas": 0}
  "HorizontalPodAutoscaler/hc": {"createdInStep": 2, "spec.maxReplicas": 3, "spec.metrics.0.external.metric.name": "queue", "spec.metrics.0.external.target.type": "Value", "spec.metrics.0.external.target.value": "1", "spec.metrics.0.type": "External", "spec.minReplicas": 1, "spec.scaleTargetRef.apiVersion": "example.com/v1", "spec.scaleTargetRef.kind": "Shop", "spec.scaleTargetRef.name": "c", "status.conditions.AbleToScale.message": "the HPA controller was unable to get the target's current scale: Internal error occurred: the spec replicas field \".spec.n\" does not exist", "status.conditions.AbleToScale.reason": "FailedGetScale", "status.conditions.AbleToScale.status": "False", "status.desiredReplicas": 0}
  "HorizontalPodAutoscaler/hd": {"createdInStep": 2, "spec.maxReplicas": 3, "spec.metrics.0.external.metric.name": "queue", "spec.metrics.0.external.target.type": "Value", "spec.metrics.0.external.target.value": "1", "spec.metrics.0.type": "External", "spec.minReplicas": 1, "spec.scaleTargetRef.apiVersion": "example.com/v1", "spec.scaleTargetRef.kind": "Shop", "spec.scaleTargetRef.name": "d", "status.conditions.AbleToScale.message": "the HPA controller was able to get the target's current scale", "status.conditions.AbleToScale.reason": "SucceededGetScale", "status.conditions.AbleToScale.status": "True", "status.conditions.ScalingActive.message": "the HPA target's scale is missing a selector", "status.conditions.ScalingActive.reason": "InvalidSelector", "status.conditions.ScalingActive.status": "False", "status.currentReplicas": 3, "status.desiredReplicas": 3, "status.lastScaleTime": "<time>"}
  "HorizontalPodAutoscaler/he": {"createdInStep": 2, "spec.maxReplicas": 3, "spec.metrics.0.external.metric.name": "queue", "spec.metrics.0.external.target.type": "Value", "spec.metrics.0.external.target.value": "1", "spec.metrics.0.type": "External", "spec.minReplicas": 1, "spec.scaleTargetRef.apiVersion": "example.com/v1", "spec.scaleTargetRef.kind": "Shop", "spec.scaleTargetRef.name": "e", "status.conditions.AbleToScale.message": "the HPA controller was unable to get the target's current scale: shops.example.com \"e\" not found", "status.conditions.AbleToScale.reason": "FailedGetScale", "status.conditions.AbleToScale.status": "False", "status.desiredReplicas": 0}
  "Shop/d": {"metadata.generation": 2, "spec.n": 3}
  "Step": {"result.0": null, "result.0.0": "ok", "result.0.1": "ok", "result.0.2": "ok", "result.0.3": "ok", "result.0.4": "ok", "result.1": null, "result.2": null, "result.3": null}
