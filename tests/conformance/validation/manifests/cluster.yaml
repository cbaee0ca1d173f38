- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: x
    labels: {app: a}
    annotations: {app: a}
    ownerReferences: [{apiVersion: v1, kind: Pod, name: p, uid: u, controller: true}]
  data: {app: a}
  binaryData: {b: YQ==}
  immutable: true
- {apiVersion: v1, kind: Secret, type: kubernetes.io/tls, data: {tls.crt: YQ==, tls.key: YQ==}}
- {apiVersion: v1, kind: Node, spec: {podCIDRs: [10.0.0.0/24], providerID: p, taints: [{key: a, value: b, effect: NoSchedule}]}}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, handler: h, overhead: {podFixed: {cpu: 1m}}, scheduling: {tolerations: [{key: a, operator: Exists}]}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 1000000000, preemptionPolicy: Never}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, spec: {leaseDurationSeconds: 1, leaseTransitions: 1}}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, rules: [{apiGroups: [a], resources: [b], verbs: [get]}]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: r}
  subjects: [{kind: ServiceAccount, name: s, namespace: a}]
- apiVersion: v1
  kind: LimitRange
  spec: {limits: [{type: Container, min: {cpu: 1m}, max: {cpu: "2"}, default: {cpu: "1"}, maxLimitRequestRatio: {cpu: "2"}}]}
- apiVersion: v1
  kind: ResourceQuota
  spec: {hard: {cpu: "1"}, scopes: [Terminating], scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [a]}]}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: x, generateName: x-, finalizers: [a.io/b]}
  creates: [{data: {a: b}, binaryData: {a: YQ==}}, data: {..a: b}, metadata: {finalizers: [orphan, foregroundDeletion]}]
  updates: [metadata: {creationTimestamp: "2020-01-01T00:00:00Z"}, metadata: {deletionTimestamp: "2020-01-01T00:00:00Z"}]
- {apiVersion: v1, kind: Secret, type: kubernetes.io/dockerconfigjson, data: {.dockerconfigjson: e30=}}
- {apiVersion: v1, kind: Secret, type: kubernetes.io/dockercfg, data: {.dockercfg: e30=}}
- {apiVersion: v1, kind: Secret, type: kubernetes.io/basic-auth, stringData: {username: a}}
- {apiVersion: v1, kind: Secret, type: kubernetes.io/ssh-auth, data: {ssh-privatekey: YQ==}, immutable: true}
- {apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token, metadata: {name: x, annotations: {kubernetes.io/service-account.name: a}}}
- {apiVersion: v1, kind: ServiceAccount, secrets: [{name: s}], imagePullSecrets: [{name: s}]}
- {apiVersion: v1, kind: Namespace, spec: {finalizers: [a.io/b]}, status: {phase: Active}, finalize: [spec: {finalizers: [other]}]}
- apiVersion: v1
  kind: Node
  only: status
  status: {capacity: {cpu: "1"}, allocatable: {cpu: "1"}, addresses: [{type: InternalIP, address: 10.0.0.1}], nodeInfo: {swap: {capacity: 1}}}
  creates: [spec: {podCIDRs: [10.0.0.0/24, 10.0.1.0/24]}, spec: {podCIDRs: [10.0.0.1/24]}, status: {capacity: {a.io/b: 1500m}}]
- apiVersion: v1
  kind: Event
  involvedObject: {kind: Pod, namespace: default, name: p}
  reason: R
  message: m
  type: Normal
  count: 1
- apiVersion: events.k8s.io/v1
  kind: Event
  eventTime: "2021-01-01T00:00:00.000000Z"
  regarding: {kind: Pod, namespace: default, name: p}
  reportingController: a.io/b
  reportingInstance: i
  action: A
  reason: R
  note: m
  type: Normal
  series: {count: 2, lastObservedTime: "2021-01-01T00:00:00.000000Z"}
- apiVersion: v1
  kind: LimitRange
  spec:
    limits:
    - {type: Pod, min: {memory: 1Mi}, max: {memory: 1Gi}}
    - {type: PersistentVolumeClaim, min: {storage: 1Mi}}
    - {type: Container, default: {a.io/b: "1"}, defaultRequest: {a.io/b: "1"}}
- {apiVersion: v1, kind: ResourceQuota, spec: {hard: {pods: "1", count/a.b: "1"}, scopes: [BestEffort]}, status: {hard: {pods: "1"}, used: {pods: "1"}}}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  rules: [{nonResourceURLs: [/a], verbs: [get]}]
  aggregationRule: {clusterRoleSelectors: [{matchLabels: {app: a}}]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  roleRef: {kind: Role, name: r}
  subjects: [{kind: User, name: u, apiGroup: rbac.authorization.k8s.io}, {kind: Group, name: g}, {kind: ServiceAccount, name: s}]
- apiVersion: authorization.k8s.io/v1
  kind: SubjectAccessReview
  metadata: {}
  spec:
    user: u
    resourceAttributes: {verb: get, resource: pods, labelSelector: {requirements: [{key: a, operator: In, values: [b]}]}, fieldSelector: {rawSelector: a=b}}
- {apiVersion: authorization.k8s.io/v1, kind: LocalSubjectAccessReview, metadata: {}, spec: {groups: [g], resourceAttributes: {namespace: default}}}
- {apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, metadata: {}, spec: {nonResourceAttributes: {path: /a, verb: get}}}
- {apiVersion: authorization.k8s.io/v1, kind: SelfSubjectRulesReview, metadata: {}, spec: {namespace: a}}
- {apiVersion: authentication.k8s.io/v1, kind: TokenReview, metadata: {}, spec: {token: t}}
- apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  spec:
    signerName: a.io/b
    expirationSeconds: 600
    usages: [client auth]
    request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QllUQXFNQVVHQXl0bGNBTWhBRXZjNjk0SktoWTQyUmFGaEZNTgp5L0hvOUV3MzZ2SzBRVFN0NS9sRWNtRW1vQUF3QlFZREsyVndBMEVBYWNtb1k5ZGRTZEc5d0NiNVFpWXRieU90CmxMMWp6L0xPUWgweXM3dzZReVVoS1FybFc4cGZuZmVLbzJIU1Q4cFJ5Ynk2R0o0NEh1NEFSUEFOVmZEUEF3PT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
  status: {conditions: [{type: Other, status: "True"}]}
  approval:
  - status: {conditions: [{type: Approved, status: "True"}]}
  - status: {conditions: [{type: Approved, status: "False"}]}
  - status: {conditions: [{type: Approved, status: "True"}, {type: Denied, status: "True"}]}
