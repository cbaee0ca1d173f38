# Objects for the seeded sequences, in addition to those of ../validation/manifests. A nested list is one object in several versions.
- apiVersion: apps/v1
  kind: Deployment
  spec:
    replicas: 2
    paused: true
    selector: {matchLabels: {app: a}}
    template:
      metadata: {labels: {app: a}, annotations: {one: a}}
      spec: &pod
        serviceAccountName: default
        tolerations: [{key: a, operator: Exists}]
        imagePullSecrets: [{name: s}]
        volumes: [{name: a, emptyDir: {}}, {name: b, configMap: {name: c, optional: true}}]
        containers:
        - name: a
          image: a:1
          args: [a, b]
          env: [{name: A, value: a}, {name: B, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          ports: [{containerPort: 80}, {containerPort: 80, protocol: UDP}]
          resources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}
          volumeMounts: [{name: a, mountPath: /a, readOnly: true}]
          readinessProbe: {httpGet: {port: 80}, initialDelaySeconds: 3}
        - {name: b, image: b:1, livenessProbe: {grpc: {port: 81}}}
  status: {replicas: 2, conditions: [{type: Available, status: "True", reason: R}]}
- {apiVersion: apps/v1, kind: DaemonSet, spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: *pod}}}
- {apiVersion: batch/v1, kind: CronJob, spec: {schedule: "@daily", suspend: true, jobTemplate: {spec: {template: {spec: {<<: *pod, restartPolicy: Never}}}}}}
- apiVersion: v1
  kind: Pod
  spec: {containers: [{name: a, image: a:1}]}
  status: {phase: Running, podIP: 10.0.0.1, podIPs: [{ip: 10.0.0.1}], conditions: [{type: Ready, status: "True"}, {type: A, status: "False"}]}
- {apiVersion: v1, kind: ConfigMap, data: {a: a, b: ""}}
- {apiVersion: v1, kind: Secret, data: {a: YQ==}, stringData: {a: b, c: d}}
- apiVersion: v1
  kind: Node
  spec: {unschedulable: true, podCIDR: 10.0.0.0/24}
  status: {conditions: [{type: Ready, status: "True"}], nodeInfo: {kubeletVersion: v1}, daemonEndpoints: {kubeletEndpoint: {Port: 1}}}
- apiVersion: v1
  kind: PersistentVolume
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /a}, claimRef: {namespace: a, name: c}}
- {apiVersion: networking.k8s.io/v1, kind: Ingress, spec: {defaultBackend: {service: {name: s, port: {number: 80}}}}}
- - apiVersion: autoscaling/v1
    kind: HorizontalPodAutoscaler
    spec: {scaleTargetRef: &target {apiVersion: apps/v1, kind: Deployment, name: d}, minReplicas: 2, maxReplicas: 3, targetCPUUtilizationPercentage: 50}
  - apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    spec: {scaleTargetRef: *target, maxReplicas: 4, metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}}]}
- - {apiVersion: v1, kind: Event, involvedObject: &about {kind: Pod, namespace: default, name: p}, message: m, reportingComponent: a.io/b,
     <<: &event {eventTime: "2021-01-01T00:00:00.000000Z", reportingInstance: i, action: A, reason: R, type: Normal}}
  - {apiVersion: events.k8s.io/v1, kind: Event, regarding: *about, note: m, reportingController: a.io/b, <<: *event}
- - {apiVersion: example.com/v1, kind: Gadget, spec: &v1 {size: 1, color: red, enabled: true, parts: [{name: a, count: 1}]}, status: {phase: A}}
  - {apiVersion: example.com/v2, kind: Gadget, spec: {size: 2, color: red, parts: [{name: b}]}}
- - {apiVersion: example.com/v1, kind: Widget, spec: *v1, status: {phase: A}}
  - {apiVersion: example.com/v2, kind: Widget, spec: {replicas: 2, colour: red, components: [{name: b}]}}
- {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.a.io},
   spec: {group: a.io, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: a, name: s}}}
