# Sequences written by hand. A step names its verb with the body as the value; apiVersion, kind and name are added to the body.
- about: false, 0, "" and [] are owned, conflict, and undo another manager's change
  apiVersion: apps/v1
  kind: Deployment
  steps:
  - by: gitops
    apply: &zero
      spec:
        paused: false
        minReadySeconds: 0
        selector: &selector {matchLabels: {a: b}}
        template: {metadata: {labels: {a: b}, creationTimestamp: null}, spec: {hostNetwork: false, tolerations: [], priorityClassName: null, containers: [{name: c, image: x:1, env: [{name: DEBUG, value: ""}]}]}}
  - {by: gitops, apply: *zero}
  - by: hand
    strategic: {spec: {paused: true, minReadySeconds: 5, template: {spec: {hostNetwork: true, priorityClassName: p, tolerations: [{operator: Exists}], containers: [{name: c, env: [{name: DEBUG, value: "yes"}]}]}}}}
  - {by: gitops, apply: *zero}
  - {by: gitops, force: true, apply: *zero}
- about: a manager moves to another version
  apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  steps:
  - {by: m, apiVersion: autoscaling/v1, apply: {spec: {scaleTargetRef: &target {apiVersion: apps/v1, kind: Deployment, name: x}, maxReplicas: 3, minReplicas: 2, targetCPUUtilizationPercentage: 50}}}
  - {by: other, apply: {spec: {metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}}]}}}
  - {by: other, apply: {spec: {scaleTargetRef: {name: z}}}}
  - {by: m, apply: {spec: {scaleTargetRef: *target, maxReplicas: 3}}}
  - {by: m, apply: {spec: {scaleTargetRef: *target, maxReplicas: 4}}}
  - {by: other, apply: {spec: {scaleTargetRef: {name: z}}}}
- about: a manager moves to another version
  apiVersion: example.com/v1
  kind: Gadget
  steps:
  - {by: m, apply: {spec: {size: 1, color: red}}}
  - {by: m, apiVersion: example.com/v2, apply: {spec: {size: 2}}}
  - {by: m, apply: {}}
- about: a conversion webhook renames fields
  apiVersion: example.com/v1
  kind: Widget
  steps:
  - {by: m, apply: {spec: {size: 1, color: red, parts: [{name: a}]}}}
  - {by: other, apiVersion: example.com/v2, apply: {spec: {replicas: 2}}}
  - {by: other, apiVersion: example.com/v2, apply: {spec: {colour: red}}}
  - {by: editor, apiVersion: example.com/v2, merge: {spec: {replicas: 3}}}
  - {by: m, apply: {spec: {parts: [{name: a}]}}}
  - {by: m, apiVersion: example.com/v2, apply: {spec: {enabled: false}}}
- about: stringData is owned as data
  apiVersion: v1
  kind: Secret
  steps:
  - {by: creator, create: {stringData: {k: a}}}
  - {by: other, apply: {data: {k: Yg==}}}
  - {by: other, apply: {stringData: {k: b}}}
  - {by: editor, merge: {stringData: {k: c, l: d}}}
  - {by: other, apply: {}}
- about: an object without managedFields is tracked from its first apply
  apiVersion: v1
  kind: ConfigMap
  steps:
  - {by: creator, create: {}}
  - {by: editor, merge: {data: {a: a}}}
  - {by: m, apply: {data: {a: b}}}
  - {by: m, apply: {data: {b: b}}}
  - {by: editor, merge: {metadata: {managedFields: [{}]}, data: {c: c}}}
  - {by: m, force: true, apply: {data: {c: d}}}
- about: a client writes managedFields itself
  apiVersion: v1
  kind: ConfigMap
  steps:
  - by: restore
    create: {metadata: {managedFields: [&entry {manager: m, operation: Apply, apiVersion: v1, fieldsType: FieldsV1, fieldsV1: {"f:data": {"f:a": {}}, "f:immutable": {}}}]}, data: {b: b}}
  - {by: editor, merge: {metadata: {managedFields: [{<<: *entry, operation: Other}]}}}
  - {by: editor, merge: {metadata: {managedFields: [*entry, {<<: *entry, manager: gone, apiVersion: v0}]}, data: {c: c}}}
- about: more than ten updaters
  apiVersion: v1
  kind: ConfigMap
  steps: [{by: m00, create: {data: {a: a}}}, {by: m01, merge: {data: {b: a}}}, {by: m02, merge: {data: {c: a}}}, {by: m03, merge: {data: {d: a}}},
          {by: m04, merge: {data: {e: a}}}, {by: m05, merge: {data: {f: a}}}, {by: m06, merge: {data: {g: a}}}, {by: m07, merge: {data: {h: a}}},
          {by: m08, merge: {data: {i: a}}}, {by: m09, merge: {data: {j: a}}}, {by: m10, merge: {data: {k: a}}}, {by: m11, merge: {data: {l: a}}}]
- about: kubectl moves from client-side to server-side apply, and drops a field
  apiVersion: v1
  kind: ConfigMap
  steps:
  - by: kubectl-client-side-apply
    create: {metadata: {annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion":"v1","kind":"ConfigMap","data":{"a":"a","b":"b"}}'}}, data: {a: a, b: b}}
  - {by: kubectl, apply: &migrated {data: {a: <c>}}}
  - by: kubectl
    merge: {metadata: {managedFields: [{<<: *entry, manager: kubectl, fieldsV1: {"f:data": {".": {}, "f:a": {}, "f:b": {}}}}]}}
  - {by: kubectl, apply: *migrated}
- about: list items with the same key
  apiVersion: apps/v1
  kind: Deployment
  steps:
  - {by: creator, create: {spec: {selector: *selector, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: x:1, env: [{name: A, value: a}, {name: A, value: b}]}]}}}}}
  - {by: editor, json: [{op: replace, path: /spec/template/spec/containers/0/env/1/value, value: c}]}
  - {by: m, apply: {spec: {template: {spec: {containers: [{name: c, env: [{name: B}]}]}}}}}
  - {by: m, apply: &single {spec: {template: {spec: {containers: [{name: c, env: [{name: A, value: d}]}]}}}}}
  - {by: m, force: true, apply: *single}
- about: an applier removes its scheduling gate
  apiVersion: v1
  kind: Pod
  steps:
  - {by: m, apply: {spec: {schedulingGates: [{name: a.io/a}], containers: &containers [{name: c, image: x:1}]}}}
  - {by: m, apply: {spec: {containers: *containers}}}
  - {by: debugger, subresource: ephemeralcontainers, apply: {spec: {ephemeralContainers: [{name: e, image: x:1}]}}}
  - {by: kubelet, subresource: status, apply: {metadata: {labels: {a: b}}, status: {conditions: [{type: A, status: "True"}]}}}
  - {by: m, apply: {metadata: {labels: {a: c}}, spec: {containers: *containers}}}
- about: an applier changes the template of a suspended Job
  apiVersion: batch/v1
  kind: Job
  steps:
  - {by: m, apply: {spec: {suspend: true, template: {spec: {nodeSelector: {a: b}, restartPolicy: Never, containers: *containers}}}}}
  - {by: m, apply: {spec: {suspend: false, template: {spec: {restartPolicy: Never, containers: *containers}}}}}
- about: null removes a struct that the applier owned
  apiVersion: networking.k8s.io/v1
  kind: IngressClass
  steps:
  - {by: m, apply: {spec: {controller: a.io/b, parameters: {kind: K, name: k}}}}
  - {by: m, apply: {spec: {controller: a.io/b, parameters: null}}}
- about: a client in Go writes back the zero values that the manifest left out
  apiVersion: v1
  kind: Pod
  steps:
  - {by: creator, create: {spec: {containers: [{name: c, image: x:1, env: [{name: A, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}]}]}}}
  - {by: editor, json: [{op: add, path: /spec/containers/0/env/0/valueFrom/resourceFieldRef/divisor, value: "0"}]}
- about: approval and status own different parts
  apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  steps:
  - by: node
    create: {spec: {signerName: a.io/b, usages: [client auth], request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QllUQXFNQVVHQXl0bGNBTWhBRXZjNjk0SktoWTQyUmFGaEZNTgp5L0hvOUV3MzZ2SzBRVFN0NS9sRWNtRW1vQUF3QlFZREsyVndBMEVBYWNtb1k5ZGRTZEc5d0NiNVFpWXRieU90CmxMMWp6L0xPUWgweXM3dzZReVVoS1FybFc4cGZuZmVLbzJIU1Q4cFJ5Ynk2R0o0NEh1NEFSUEFOVmZEUEF3PT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==}}
  - {by: approver, subresource: approval, apply: {status: {conditions: [{type: Approved, status: "True", reason: R}]}}}
  - {by: signer, subresource: status, apply: {status: {conditions: [{type: Other, status: "True"}]}}}
- about: a create with resourceVersion 0
  apiVersion: v1
  kind: ConfigMap
  steps:
  - {by: m, create: {metadata: {resourceVersion: "7"}}}
  - {by: m, create: {metadata: {resourceVersion: "0"}, data: {a: a}}}
- about: scale
  apiVersion: apps/v1
  kind: StatefulSet
  steps:
  - {by: m, apply: &set {spec: {replicas: 0, selector: *selector, template: {metadata: {labels: {a: b}}, spec: {containers: *containers}}, updateStrategy: {type: OnDelete}}}}
  - {by: autoscaler, subresource: scale, merge: {apiVersion: autoscaling/v1, kind: Scale, spec: {replicas: 2}}}
  - {by: m, apply: *set}
  - {by: m, force: true, apply: *set}
