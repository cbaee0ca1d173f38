# 1.34 refuses the list extensions of CEL in new expressions, a device field whose gate is off, and an SELinux policy.
steps:
- {create: [{kind: ValidatingAdmissionPolicy, name: $ID-0, spec: {matchConstraints: {resourceRules: [{apiGroups: [
                  x], apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[2,1].sort()==[1]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-1, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[1].sortBy(x,x)==[1]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-2, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[1].slice(0,1)==[1]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-3, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[[1]].flatten()==[1]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-4, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[1].distinct()==[1]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-5, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[1].reverse()==[1]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-6, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: 'lists.range(1)==[0]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-7, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[1].first().hasValue()'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-8, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: 'optional.unwrap([optional.of(1)])==[1]'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-9, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[1].all(i,v,i<v)'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-10, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: 'semver(''1.0'',true).major()==1'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-11, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '''a''.reverse()==''a'''}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-12, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: 'sets.contains([1],[1])'}]}},
      {kind: ValidatingAdmissionPolicy, name: $ID-13, spec: {matchConstraints: {resourceRules: [{apiGroups: [x],
                apiVersions: [v1], operations: [CREATE], resources: [y]}]}, validations: [{expression: '[1].includes(1)'}]}}]}
- {create: [{kind: CustomResourceDefinition, name: shops.$ID.example.com, spec: {group: $ID.example.com, scope: Cluster,
          names: {plural: shops, kind: Shop}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {
                  type: object, x-kubernetes-validations: [{rule: '[2,1].sort()==[1]'}]}}}]}}, {kind: DeviceClass,
        name: $ID-a, spec: {selectors: [{cel: {expression: '[2,1].sort()==[1]'}}]}}, {kind: DeviceClass, name: $ID-b,
        spec: {selectors: [{cel: {expression: device.allowMultipleAllocations}}]}}, {kind: Pod, metadata: {name: p,
          labels: {app: a}}, spec: {containers: [{name: c, image: 'app:1'}], securityContext: {seLinuxChangePolicy: MountOption}}}]}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Events/$ID-n1": {"Node.RegisteredNode": "Normal"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "Node/$ID-n1": {"createdInStep": 0, "metadata.annotations.node.alpha.kubernetes.io/ttl": "<set>", "metadata.annotations.volumes.kubernetes.io/controller-managed-attach-detach": "true", "metadata.labels.kubernetes.io/hostname": "$ID-n1", "metadata.labels.scenario": "$ID", "metadata.labels.topology.kubernetes.io/region": "$ID", "spec": "{}", "status.allocatable.cpu": "64", "status.allocatable.ephemeral-storage": "100Gi", "status.allocatable.memory": "256Gi", "status.allocatable.pods": "110", "status.capacity.cpu": "64", "status.capacity.ephemeral-storage": "100Gi", "status.capacity.memory": "256Gi", "status.capacity.pods": "110", "status.conditions.Ready.reason": "Scenario", "status.conditions.Ready.status": "True"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Step": {"result.0": 422, "result.1": 422, "result.10": "ok", "result.11": 422, "result.12": "ok", "result.13": 422, "result.2": 422, "result.3": 422, "result.4": 422, "result.5": 422, "result.6": 422, "result.7": "ok", "result.8": "ok", "result.9": "ok"}
- step: 2
  "Step": {"result.10": null, "result.11": null, "result.12": null, "result.13": null, "result.4": null, "result.5": null, "result.6": null, "result.7": null, "result.8": null, "result.9": null}
