# Ordinary objects that work on the sandbox. The generator makes them extreme. They share names and labels, so that they refer to
# and compete with each other. Each has a weight, and those with `fixture` are also created unchanged in every namespace.
- {weight: 1, fixture: c, apiVersion: v1, kind: ConfigMap, data: {k: v}}
- {weight: 1, fixture: s, apiVersion: v1, kind: Secret, data: {k: dg==}}
- weight: 14
  apiVersion: v1
  kind: Pod
  metadata: &labels {labels: {app: a}}
  spec: &plain
    terminationGracePeriodSeconds: 1
    containers:
    - &container
      name: a
      image: a
      command: [sh, -c, 'trap exit TERM; httpd -p 80 -h /etc; sleep 9999 & wait']
      ports: [{name: http, containerPort: 80}]
- weight: 14
  apiVersion: v1
  kind: Pod
  metadata: *labels
  spec:
    terminationGracePeriodSeconds: 2
    activeDeadlineSeconds: 1000
    securityContext: {fsGroup: 1, supplementalGroups: [2]}
    initContainers: [{name: i, image: a, command: ["true"]}]
    containers:
    - <<: *container
      env:
      - {name: A, value: a}
      - {name: B, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: "1"}}}
      - {name: C, valueFrom: {resourceFieldRef: {resource: requests.cpu, divisor: 1m}}}
      envFrom: [{prefix: P, configMapRef: {name: c}}]
      resources: {requests: {cpu: 1m, memory: 1Mi}}
      startupProbe: {tcpSocket: {port: 80}, periodSeconds: 1}
      readinessProbe: {httpGet: {port: http, path: /hosts}}
      livenessProbe: {exec: {command: ["true"]}}
      lifecycle: {postStart: {sleep: {seconds: 0}}, preStop: {sleep: {seconds: 1}}}
      volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}, {name: c, mountPath: /c}]
    volumes:
    - {name: a, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
    - {name: b, configMap: {name: c, items: [{key: k, path: p}]}}
    - name: c
      projected:
        sources:
        - serviceAccountToken: {path: t, expirationSeconds: 600}
        - downwardAPI: {items: [{path: m, resourceFieldRef: {containerName: a, resource: limits.cpu, divisor: 1m}}]}
- weight: 7
  apiVersion: apps/v1
  kind: Deployment
  spec:
    strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 1}}
    selector: &selector {matchLabels: {app: a}}
    template: &template {metadata: *labels, spec: *plain}
- {weight: 2, apiVersion: apps/v1, kind: ReplicaSet, spec: {selector: *selector, template: *template}}
- {weight: 1, apiVersion: v1, kind: ReplicationController, spec: {selector: {app: a}, template: *template}}
- weight: 3
  apiVersion: apps/v1
  kind: DaemonSet
  spec: {selector: *selector, template: *template, updateStrategy: {rollingUpdate: {maxUnavailable: 1}}}
- weight: 5
  apiVersion: apps/v1
  kind: StatefulSet
  spec: {serviceName: s, ordinals: {start: 0}, updateStrategy: {rollingUpdate: {partition: 0}}, selector: *selector, template: *template}
- weight: 3
  apiVersion: batch/v1
  kind: Job
  spec: &job {template: {metadata: *labels, spec: {<<: *plain, restartPolicy: Never}}}
- weight: 3
  apiVersion: batch/v1
  kind: Job
  spec:
    completionMode: Indexed
    completions: 2
    backoffLimitPerIndex: 1
    template: {spec: {restartPolicy: Never, containers: [{name: a, image: a, command: ["false"]}]}}
- {weight: 3, apiVersion: batch/v1, kind: CronJob, spec: {schedule: "* * * * *", jobTemplate: {spec: *job}}}
- weight: 5
  fixture: s
  apiVersion: v1
  kind: Service
  spec: {selector: {app: a}, ports: [{name: http, port: 80, targetPort: http}]}
- weight: 4
  apiVersion: v1
  kind: Service
  spec:
    type: LoadBalancer
    selector: {app: a}
    ports: [{name: http, port: 80}]
    externalIPs: [192.0.2.1]
    externalTrafficPolicy: Local
    loadBalancerSourceRanges: [10.0.0.0/8]
    sessionAffinity: ClientIP
- weight: 3
  apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {labels: {kubernetes.io/service-name: s}}
  addressType: IPv4
  endpoints: [{addresses: [192.0.2.2], hostname: h}]
  ports: [{name: http, port: 80}]
- weight: 6
  apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  spec:
    podSelector: *selector
    ingress: [{ports: [{port: 80, endPort: 81}, {port: http}], from: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}]
    egress: [{to: [{podSelector: *selector}, {namespaceSelector: {}}]}]
- weight: 3
  apiVersion: networking.k8s.io/v1
  kind: Ingress
  spec:
    ingressClassName: nginx
    rules: [{host: a.example, http: {paths: [{path: /a, pathType: Prefix, backend: {service: {name: s, port: {number: 80}}}}]}}]
- {weight: 2, apiVersion: v1, kind: PersistentVolumeClaim, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
- {weight: 2, apiVersion: policy/v1, kind: PodDisruptionBudget, spec: {minAvailable: 1, selector: *selector}}
- weight: 3
  apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}
    maxReplicas: 2
    metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}]
    behavior: {scaleUp: {policies: [{type: Percent, value: 1, periodSeconds: 1}]}}
