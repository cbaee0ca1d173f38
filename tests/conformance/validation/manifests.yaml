# Objects that both servers take. Those without metadata are called x.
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
- apiVersion: v1
  kind: Pod
  spec:
    activeDeadlineSeconds: 100
    terminationGracePeriodSeconds: 5
    tolerations: [{key: a, operator: Equal, value: b, effect: NoExecute, tolerationSeconds: 5}]
    schedulingGates: [{name: a.io/b}]
    nodeSelector: {app: a}
    containers: [{name: a, image: a}]
- apiVersion: v1
  kind: PodTemplate
  template:
    spec:
      hostname: h
      subdomain: s
      nodeName: node
      serviceAccountName: s
      priorityClassName: p
      runtimeClassName: r
      preemptionPolicy: Never
      restartPolicy: OnFailure
      os: {name: linux}
      dnsPolicy: None
      dnsConfig: {nameservers: [10.0.0.1], searches: [a.example], options: [{name: ndots}]}
      hostAliases: [{ip: 10.0.0.2, hostnames: [a]}]
      readinessGates: [{conditionType: a.io/b}]
      resourceClaims: [{name: gpu, resourceClaimName: c}, {name: nic, resourceClaimTemplateName: t}]
      securityContext:
        runAsUser: 1
        fsGroup: 1
        fsGroupChangePolicy: Always
        supplementalGroups: [2]
        sysctls: [{name: net.core.somaxconn, value: many}]
        seccompProfile: {type: Localhost, localhostProfile: p.json}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: a, operator: In, values: [b]}], matchFields: [{key: metadata.name, operator: In, values: [b]}]}]
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - {weight: 100, podAffinityTerm: {topologyKey: zone, namespaces: [a], matchLabelKeys: [k], labelSelector: {matchLabels: {app: a}}}}
      topologySpreadConstraints: [{maxSkew: 1, minDomains: 2, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor}]
      initContainers: [{name: side, image: a, restartPolicy: Always, startupProbe: {grpc: {port: 1}}}]
      containers:
      - name: a
        image: a
        imagePullPolicy: Never
        ports: [{name: http, containerPort: 80, hostPort: 80, protocol: TCP}]
        env:
        - {name: A, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}}
        - {name: B, valueFrom: {secretKeyRef: {name: s, key: k}}}
        - {name: C, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
        envFrom: [{prefix: P, configMapRef: {name: c}}]
        resources: {requests: {cpu: 100m, a.io/b: "1"}, limits: {cpu: "1", a.io/b: "1"}, claims: [{name: gpu, request: r}]}
        resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]
        livenessProbe: {httpGet: {port: http, scheme: HTTP, httpHeaders: [{name: A, value: b}]}, successThreshold: 1, terminationGracePeriodSeconds: 1}
        lifecycle: {preStop: {sleep: {seconds: 1}}, postStart: {exec: {command: [a]}}}
        securityContext: {privileged: false, allowPrivilegeEscalation: false, procMount: Default}
        volumeMounts: [{name: a, mountPath: /a, subPath: s, readOnly: true, recursiveReadOnly: Enabled, mountPropagation: None}]
        volumeDevices: [{name: c, devicePath: /dev/c}]
      volumes:
      - {name: a, configMap: {name: c, defaultMode: 511, items: [{key: k, path: p}]}}
      - {name: b, hostPath: {path: /a, type: Directory}}
      - {name: c, persistentVolumeClaim: {claimName: c}}
      - {name: d, projected: {sources: [{serviceAccountToken: {path: t, expirationSeconds: 600}}]}}
      - {name: e, emptyDir: {sizeLimit: 1Gi}}
      - {name: f, csi: {driver: a.io, nodePublishSecretRef: {name: s}}}
- apiVersion: apps/v1
  kind: Deployment
  spec:
    replicas: 1
    minReadySeconds: 5
    progressDeadlineSeconds: 6
    revisionHistoryLimit: 1
    strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 10%, maxUnavailable: 0}}
    selector: &selector {matchLabels: {app: a}}
    template: &template {metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: a}]}}
- apiVersion: apps/v1
  kind: StatefulSet
  spec:
    serviceName: s
    podManagementPolicy: Parallel
    revisionHistoryLimit: 1
    ordinals: {start: 1}
    updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
    volumeClaimTemplates: [{metadata: {name: v}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
    selector: *selector
    template: *template
- apiVersion: apps/v1
  kind: DaemonSet
  spec: {updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}, selector: *selector, template: *template}
- {apiVersion: apps/v1, kind: ControllerRevision, revision: 1, data: {a: b}}
- apiVersion: batch/v1
  kind: Job
  spec:
    completionMode: Indexed
    completions: 3
    parallelism: 2
    backoffLimitPerIndex: 1
    maxFailedIndexes: 3
    ttlSecondsAfterFinished: 1
    podReplacementPolicy: Failed
    managedBy: a.io/b
    successPolicy: {rules: [{succeededIndexes: 0-1, succeededCount: 2}]}
    podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: {containerName: a, operator: In, values: [1]}}]}
    template: &once {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
- apiVersion: batch/v1
  kind: CronJob
  spec: {schedule: "* * * * *", timeZone: UTC, concurrencyPolicy: Forbid, startingDeadlineSeconds: 1, jobTemplate: {spec: {template: *once}}}
- apiVersion: v1
  kind: Service
  spec:
    type: LoadBalancer
    selector: {app: a}
    ports: [{name: a, port: 80, targetPort: http, protocol: TCP, appProtocol: http}, {name: b, port: 81}]
    ipFamilies: [IPv4]
    ipFamilyPolicy: SingleStack
    externalIPs: [10.1.1.1]
    externalTrafficPolicy: Local
    loadBalancerClass: a.io/b
    loadBalancerSourceRanges: [10.0.0.0/8]
    sessionAffinity: ClientIP
    sessionAffinityConfig: {clientIP: {timeoutSeconds: 5}}
    trafficDistribution: PreferClose
- {apiVersion: v1, kind: Endpoints, subsets: [{addresses: [{ip: 10.0.0.1, hostname: h, nodeName: node}], ports: [{name: a, port: 1, protocol: TCP}]}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  addressType: IPv4
  endpoints: [{addresses: [10.0.0.1], hostname: h, nodeName: node, hints: {forZones: [{name: z}]}}]
  ports: [{name: a, port: 1, protocol: TCP, appProtocol: http}]
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  spec:
    ingressClassName: c
    tls: [{hosts: [a.example], secretName: s}]
    defaultBackend: {resource: {apiGroup: a.io, kind: K, name: k}}
    rules: [{host: a.example, http: {paths: [{path: /a, pathType: Prefix, backend: {service: {name: s, port: {number: 80}}}}]}}]
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, spec: {controller: a.io/b, parameters: {kind: K, name: k, scope: Namespace, namespace: a}}}
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  spec:
    podSelector: {matchExpressions: [{key: a, operator: In, values: [b]}]}
    policyTypes: [Ingress, Egress]
    ingress: [{ports: [{port: 80, endPort: 80, protocol: TCP}], from: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}]
- apiVersion: v1
  kind: PersistentVolume
  spec:
    capacity: {storage: 1Gi}
    accessModes: [ReadWriteOncePod]
    persistentVolumeReclaimPolicy: Retain
    storageClassName: c
    volumeMode: Block
    csi: {driver: a.io, volumeHandle: h, nodePublishSecretRef: {name: s, namespace: a}}
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  spec:
    accessModes: [ReadWriteOnce]
    storageClassName: c
    volumeAttributesClassName: v
    resources: {requests: {storage: 1Gi}}
    dataSourceRef: {apiGroup: a.io, kind: K, name: k}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  provisioner: a.io/b
  parameters: {a: b}
  reclaimPolicy: Retain
  volumeBindingMode: WaitForFirstConsumer
  allowedTopologies: [{matchLabelExpressions: [{key: a, values: [b]}]}]
- apiVersion: storage.k8s.io/v1
  kind: CSIDriver
  spec: {attachRequired: true, fsGroupPolicy: File, volumeLifecycleModes: [Ephemeral], tokenRequests: [{audience: a, expirationSeconds: 600}]}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, spec: {drivers: [{name: a.io, nodeID: i, topologyKeys: [a], allocatable: {count: 1}}]}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, spec: {attacher: a.io, nodeName: node, source: {persistentVolumeName: v}}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, driverName: a.io, parameters: {a: b}}
- {apiVersion: v1, kind: Node, spec: {podCIDRs: [10.0.0.0/24], providerID: p, taints: [{key: a, value: b, effect: NoSchedule}]}}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, handler: h, overhead: {podFixed: {cpu: 1m}}, scheduling: {tolerations: [{key: a, operator: Exists}]}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, value: 1000000000, preemptionPolicy: Never}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, spec: {leaseDurationSeconds: 1, leaseTransitions: 1}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {minAvailable: 10%, selector: *selector, unhealthyPodEvictionPolicy: AlwaysAllow}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}
    minReplicas: 2
    maxReplicas: 2
    metrics:
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}
    - {type: External, external: {metric: {name: m}, target: {type: Value, value: "1"}}}
    behavior: {scaleUp: {stabilizationWindowSeconds: 3600, selectPolicy: Min, policies: [{type: Pods, value: 1, periodSeconds: 1800}]}}
- {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, rules: [{apiGroups: [a], resources: [b], verbs: [get]}]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: r}
  subjects: [{kind: ServiceAccount, name: s, namespace: a}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  spec:
    devices:
      requests: [{name: r, exactly: {deviceClassName: c, allocationMode: ExactCount, count: 1, adminAccess: false, selectors: [{cel: {expression: "true"}}]}}]
      constraints: [{requests: [r], matchAttribute: a.io/b}]
      config: [{opaque: {driver: a.io, parameters: {a: b}}}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  spec:
    driver: a.io
    pool: {name: p, generation: 1, resourceSliceCount: 1}
    nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}
    devices: [{name: d, attributes: {app: {version: 1.0.0}}, capacity: {cpu: {value: "1"}}}]
- apiVersion: v1
  kind: LimitRange
  spec: {limits: [{type: Container, min: {cpu: 1m}, max: {cpu: "2"}, default: {cpu: "1"}, maxLimitRequestRatio: {cpu: "2"}}]}
- apiVersion: v1
  kind: ResourceQuota
  spec: {hard: {cpu: "1"}, scopes: [Terminating], scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [a]}]}}
