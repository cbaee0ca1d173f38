- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  webhooks:
  - name: a.b.io
    clientConfig: {service: {namespace: a, name: s, path: /a, port: 443}}
    rules: &rules [{operations: [CREATE], apiGroups: [a.io], apiVersions: [v1], resources: [bs], scope: Cluster}]
    failurePolicy: Ignore
    matchPolicy: Exact
    sideEffects: None
    timeoutSeconds: 30
    admissionReviewVersions: [v1]
    objectSelector: &nothing {matchLabels: {never: a}}
    matchConditions: [{name: a, expression: "false"}]
  creates: [webhooks: {0: {rules: {0: {resources: ["*", a]}}}}, webhooks: {0: {rules: {0: {resources: [a/*, a/b]}}}}, webhooks: {0: {rules: {0: {resources: ["*/*", a]}}}}]
- apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  webhooks:
  - {name: a.b.io, clientConfig: {url: "https://127.0.0.1/a"}, rules: *rules, sideEffects: None, admissionReviewVersions: [v1], reinvocationPolicy: Never}
  creates: [webhooks: {0: {clientConfig: {url: "https://u@127.0.0.1/?a#b"}}}, webhooks: {0: {clientConfig: {url: "http://127.0.0.1"}}}]
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  spec:
    paramKind: {apiVersion: v1, kind: ConfigMap}
    matchConstraints: {resourceRules: *rules, excludeResourceRules: [{resourceNames: [a], operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*"]}]}
    failurePolicy: Fail
    variables: [{name: v, expression: "1"}]
    matchConditions: [{name: a, expression: "false"}]
    validations: [{expression: "true", message: m, messageExpression: "'m'", reason: Invalid}]
    auditAnnotations: [{key: k, valueExpression: "'v'"}]
  status: {typeChecking: {expressionWarnings: [{fieldRef: spec, warning: w}]}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  spec: {policyName: p, validationActions: [Deny], paramRef: {name: a, namespace: a, parameterNotFoundAction: Deny}, matchResources: {objectSelector: *nothing}}
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1.a.io}
  spec: {group: a.io, version: v1, groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service: {namespace: a, name: s, port: 443}}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: bs.b.io}
  only: ^(?!.*openAPIV3Schema\.)
  spec:
    group: b.io
    scope: Namespaced
    names: {plural: bs, singular: b, kind: B, listKind: BList, shortNames: [bb], categories: [all]}
    conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {url: "https://127.0.0.1/a"}}}
    versions:
    - name: v1
      served: true
      storage: true
      deprecated: true
      deprecationWarning: w
      schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {a: {type: string}}}}}}
      selectableFields: [{jsonPath: .spec.a}]
      additionalPrinterColumns: [{name: A, type: string, format: byte, jsonPath: .spec.a, priority: 1}]
      subresources: {status: {}, scale: {specReplicasPath: .spec.r, statusReplicasPath: .status.r, labelSelectorPath: .status.s}}
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: FlowSchema
  spec:
    priorityLevelConfiguration: {name: p}
    matchingPrecedence: 10000
    distinguisherMethod: {type: ByUser}
    rules:
    - subjects: [{kind: User, user: {name: u}}, {kind: Group, group: {name: g}}, {kind: ServiceAccount, serviceAccount: {namespace: a, name: s}}]
      resourceRules: [{verbs: [get], apiGroups: [a], resources: [b], namespaces: [a]}]
      nonResourceRules: [{verbs: [get], nonResourceURLs: [/a]}]
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: PriorityLevelConfiguration
  spec:
    type: Limited
    limited: {nominalConcurrencyShares: 1, lendablePercent: 100, borrowingLimitPercent: 1, limitResponse: {type: Queue, queuing: {queues: 2, handSize: 2, queueLengthLimit: 1}}}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: cs.b.io}
  only: schema\.
  spec:
    group: b.io
    scope: Cluster
    names: {plural: cs, kind: C}
    versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            a: {type: string, default: a, maxLength: 9, x-kubernetes-validations: [{rule: "self != ''", message: m}]}
            b: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k], items: {type: object, required: [k], properties: {k: {type: integer}}}}
- apiVersion: flowcontrol.apiserver.k8s.io/v1
  kind: PriorityLevelConfiguration
  only: spec|status
  spec: {type: Limited, limited: {limitResponse: {type: Reject}}}
  status: {conditions: [{type: A, status: "True"}]}
