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
- apiVersion: v1
  kind: PodTemplate
  only: volumes
  template:
    spec:
      containers: &one [{name: a, image: a}]
      volumes:
      - {name: a, awsElasticBlockStore: {volumeID: v, partition: 1}}
      - {name: b, azureDisk: {diskName: d, diskURI: "https://a/b", cachingMode: None, kind: Shared}}
      - {name: c, azureFile: {secretName: s, shareName: s}}
      - {name: d, cephfs: {monitors: [m], secretRef: {name: s}}}
      - {name: e, cinder: {volumeID: v, secretRef: {name: s}}}
      - {name: f, fc: {targetWWNs: [w], lun: 1}}
      - {name: g, flexVolume: {driver: d, options: {a: b}}}
      - {name: h, flocker: {datasetName: d}}
      - {name: i, gcePersistentDisk: {pdName: d, partition: 1}}
      - {name: j, gitRepo: {repository: r, directory: d}}
      - {name: k, glusterfs: {endpoints: e, path: p}}
      - {name: l, iscsi: {targetPortal: t, iqn: "iqn.2003-01.a.b:c", lun: 1, initiatorName: "iqn.2003-01.a.b:d", chapAuthSession: true, secretRef: {name: s}}}
      - {name: m, nfs: {server: s, path: /p}}
      - {name: "n", photonPersistentDisk: {pdID: p}}
      - {name: o, portworxVolume: {volumeID: v}}
      - {name: p, quobyte: {registry: "a:1", volume: v, tenant: t}}
      - {name: q, rbd: {monitors: [m], image: i}}
      - {name: r, scaleIO: {gateway: g, system: s, volumeName: v, secretRef: {name: s}}}
      - {name: s, storageos: {volumeName: v, volumeNamespace: a, secretRef: {name: s}}}
      - {name: t, vsphereVolume: {volumePath: p}}
  creates:
  - template: {spec: {volumes: {6: {flexVolume: {options: {kubernetes.io/a: b}}}}}}
  - template: {spec: {volumes: {6: {flexVolume: {options: {a.k8s.io/a: b}}}}}}
  - template: {spec: {volumes: {11: {iscsi: {iqn: iqn.bad}}}}}
  - template: {spec: {volumes: {11: {iscsi: {iqn: eui.0123456789abcdef}}}}}
- apiVersion: v1
  kind: PodTemplate
  only: volumes|env
  template:
    spec:
      containers: [{name: a, image: a, env: [{name: A, valueFrom: {fileKeyRef: {volumeName: f, path: p, key: K}}}, {name: B, valueFrom: {configMapKeyRef: {name: c, key: k}}}], envFrom: [{secretRef: {name: s}}]}]
      volumes:
      - {name: a, secret: {secretName: s, defaultMode: 1, items: [{key: k, path: p, mode: 1}]}}
      - name: b
        downwardAPI:
          items: [{path: a, mode: 1, fieldRef: {fieldPath: "metadata.labels['a']"}}, {path: b, resourceFieldRef: {containerName: a, resource: limits.memory, divisor: 1Mi}}]
      - name: c
        projected:
          sources:
          - secret: {name: s, items: [{key: k, path: a}]}
          - configMap: {name: s, items: [{key: k, path: other}]}
          - downwardAPI: {items: [{path: c, fieldRef: {apiVersion: v1, fieldPath: metadata.name}}]}
          - serviceAccountToken: {path: t}
      - {name: d, ephemeral: {volumeClaimTemplate: {metadata: {labels: {app: a}}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}
      - {name: e, image: {reference: r, pullPolicy: Never}}
      - {name: f, emptyDir: {medium: Memory}}
- apiVersion: v1
  kind: PodTemplate
  template:
    metadata: {labels: {app: a}, annotations: {app: a}}
    spec:
      hostNetwork: true
      imagePullSecrets: [{name: s}]
      overhead: {cpu: 1m}
      resources: {requests: {cpu: "1", memory: 1Gi}, limits: {cpu: "2", memory: 1Gi}}
      securityContext:
        runAsGroup: 1
        supplementalGroupsPolicy: Strict
        seLinuxChangePolicy: Recursive
        seLinuxOptions: {level: s0}
        appArmorProfile: {type: Localhost, localhostProfile: p}
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: a, operator: Gt, values: ["1"]}]}}]
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: zone, matchLabelKeys: [other], mismatchLabelKeys: [k], labelSelector: {matchLabels: {app: a}}, namespaceSelector: {matchLabels: {app: a}}}
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway, matchLabelKeys: [k], labelSelector: {matchLabels: {other: a}}}]
      initContainers: [{name: i, image: a, ports: [{containerPort: 80, hostPort: 80}]}]
      containers:
      - name: a
        image: a
        terminationMessagePolicy: File
        restartPolicy: Never
        restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [1]}}]
        ports: [{containerPort: 80, hostIP: 10.0.0.1}]
        resources: {limits: {memory: 1Mi, hugepages-2Mi: 2Mi}}
        readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 1}
        startupProbe: {exec: {command: [a]}}
        lifecycle: {preStop: {httpGet: {port: 80, path: /}}, postStart: {tcpSocket: {port: 80}}}
        securityContext: {runAsUser: 1, allowPrivilegeEscalation: false, capabilities: {add: [NET_ADMIN]}, seccompProfile: {type: RuntimeDefault}}
  creates:
  - template: {spec: {securityContext: {sysctls: [{name: net.core.somaxconn, value: "1"}]}}}
  - template: {spec: {hostIPC: true, securityContext: {sysctls: [{name: kernel.shmmax, value: "1"}]}}}
  - template: {spec: {hostPID: true, shareProcessNamespace: true}}
  - template: {spec: {os: {name: windows}}}
  - template: {spec: {containers: {0: {securityContext: {capabilities: {add: [CAP_SYS_ADMIN]}}}}}}
  - template: {spec: {resources: null, containers: {0: {resources: {limits: {memory: null}}}}}}
  - template: {spec: {containers: {0: {resources: {limits: {hugepages-2Mi: 3Mi}}}}}}
  - template: {spec: {containers: {0: {resources: {limits: {requests.a.io/b: "1"}}}}}}
  - template: {spec: {containers: {0: {resources: {limits: {storage: "1"}}}}}}
  - template: {spec: {initContainers: {0: {resizePolicy: [{resourceName: cpu, restartPolicy: RestartContainer}]}}}}
  - template: {spec: {restartPolicy: Never, containers: {0: {resizePolicy: [{resourceName: cpu, restartPolicy: RestartContainer}]}}}}
  - template: {spec: {dnsConfig: {nameservers: [1.1.1.1, 1.1.1.2, 1.1.1.3, 1.1.1.4]}}}
  - template: {spec: {dnsConfig: {nameservers: [01.1.1.1]}}}
  - template: {spec: {dnsConfig: {nameservers: ["::ffff:1.1.1.1"]}}}
  - template: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: "+1"}}}
  - template: {metadata: {annotations: {kubernetes.io/config.mirror: a}}}
  - template: {metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/b: runtime/default}}}
  - template: {metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/a: other}}}
  - template: {metadata: {annotations: {seccomp.security.alpha.kubernetes.io/pod: other}}}
- apiVersion: v1
  kind: PodTemplate
  template:
    spec:
      os: {name: windows}
      hostNetwork: true
      securityContext: {windowsOptions: {hostProcess: true, runAsUserName: u, gmsaCredentialSpecName: g, gmsaCredentialSpec: s}}
      containers: [{name: a, image: a, securityContext: {windowsOptions: {hostProcess: true}}}]
- apiVersion: v1
  kind: PodTemplate
  only: host|securityContext|volume
  template:
    spec:
      hostUsers: false
      hostnameOverride: h
      volumes: [{name: a, emptyDir: {}}, {name: c, persistentVolumeClaim: {claimName: c}}]
      containers: [{name: a, image: a, securityContext: {procMount: Unmasked}, volumeMounts: [{name: a, mountPath: /a, subPathExpr: s}]}]
  creates:
  - template: {spec: {hostUsers: null, containers: {0: {securityContext: null, volumeDevices: [{name: c, devicePath: /a}]}}}}
  - template: {spec: {hostUsers: null, containers: {0: {securityContext: null, volumeMounts: {0: {name: c}}, volumeDevices: [{name: c, devicePath: /c}]}}}}
- apiVersion: v1
  kind: Pod
  only: status|image$|volumes
  spec:
    nodeName: node
    resourceClaims: [{name: gpu, resourceClaimTemplateName: t}]
    volumes: [{name: v, image: {reference: r}}]
    initContainers: [{name: i, image: a}]
    containers: [{name: a, image: a, resources: {requests: {cpu: "1"}, limits: {cpu: "2", memory: 1Gi}}}]
  status:
    phase: Running
    observedGeneration: 1
    qosClass: Burstable
    podIP: 10.0.0.1
    podIPs: [{ip: 10.0.0.1}, {ip: "fd00::1"}]
    hostIP: 10.0.0.2
    hostIPs: [{ip: 10.0.0.2}]
    conditions: [{type: a.io/b, status: "True", observedGeneration: 1}]
    resourceClaimStatuses: [{name: gpu, resourceClaimName: c}]
    containerStatuses: [{name: a, image: a, imageID: a, ready: true, restartCount: 0, state: {running: {}}, resources: {requests: {cpu: "1"}}, user: {linux: {uid: 1, gid: 1, supplementalGroups: [1]}}}]
  resize:
  - spec: {containers: {0: {resources: {requests: {cpu: "2"}}}}}
  - spec: {containers: {0: {resources: {requests: {cpu: "3"}}}}}
  - spec: {containers: {0: {resources: {limits: {cpu: null}}}}}
  - spec: {containers: {0: {resources: {limits: {ephemeral-storage: 1Gi}}}}}
  - spec: {containers: {0: {image: b}}}
  - spec: {containers: {0: {resources: {requests: {cpu: "-1"}}}}}
  - spec: {containers: {0: {resources: {limits: {memory: 1Mi}}}}}
  - spec: {containers: {0: {resources: {requests: {cpu: "2"}, limits: {cpu: "3"}}}}}
  - spec: {containers: {0: {resources: {claims: [{name: gpu}]}}}}
  - spec: {containers: {0: {resizePolicy: [{resourceName: cpu, restartPolicy: RestartContainer}]}}}
  - spec: {containers: {0: {resizePolicy: [{resourceName: disk, restartPolicy: Odd}]}}}
  - spec: {containers: {0: {name: b}}}
  - spec: {containers: [{name: a, image: a, resources: {requests: {cpu: "1", memory: 1Gi}, limits: {cpu: "2", memory: 1Gi}}}, {name: b, image: a}]}
  - spec: {initContainers: null}
  - spec: {initContainers: {0: {name: j}}}
  - spec: {initContainers: {0: {resources: {requests: {cpu: 100m}}}}}
  ephemeralcontainers:
  - spec: {ephemeralContainers: [{name: e, image: a, targetContainerName: a}]}
  - spec: {ephemeralContainers: [{name: a, image: a}]}
  - spec: {ephemeralContainers: [{name: e}]}
  - spec: {ephemeralContainers: [{name: e, image: a, targetContainerName: b}]}
  - spec: {ephemeralContainers: [{name: e, image: a, ports: [{containerPort: 1}]}]}
  - spec: {ephemeralContainers: [{name: e, image: a, volumeMounts: [{name: b, mountPath: /b}]}]}
- apiVersion: v1
  kind: Pod
  only: containerStatuses.0.state
  spec: {restartPolicy: Never, containers: *one}
  status: {containerStatuses: [{name: a, image: a, imageID: a, ready: false, restartCount: 0, state: {terminated: {exitCode: 1}}}]}
- apiVersion: v1
  kind: Pod
  only: affinity|[aA]nnotations|nodeSelector
  metadata: {name: x, annotations: {container.apparmor.security.beta.kubernetes.io/a: runtime/default}}
  spec:
    schedulingGates: [{name: g}]
    nodeSelector: {app: a}
    affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}}
    containers: *one
- apiVersion: v1
  kind: Pod
  only: Statuses.\d.state$
  spec:
    restartPolicy: OnFailure
    initContainers: [{name: i, image: a, resources: {limits: {cpu: "1"}}}, {name: s, image: a, restartPolicy: Always, resources: {limits: {cpu: "1"}}}]
    containers: [{name: a, image: a, resources: {limits: {cpu: "1", ephemeral-storage: 1Gi}}}, {name: b, image: a}]
  status:
    initContainerStatuses: [{name: i, state: {terminated: {exitCode: 0}}}, {name: s, state: {terminated: {exitCode: 0}}}]
    containerStatuses: [{name: a, state: {terminated: {exitCode: 0}}}, {name: b, state: {terminated: {exitCode: 1}}}]
    ephemeralContainerStatuses: [{name: e, state: {terminated: {exitCode: 1}}}]
  updates:
  - status: {containerStatuses: {0: {allocatedResourcesStatus: [{name: cpu, resources: [{resourceID: a, health: Healthy}]}]}}}
  - status: {containerStatuses: {0: {allocatedResourcesStatus: [{name: "claim:a", resources: [{resourceID: a, health: Odd}, {resourceID: a}]}]}}}
  resize:
  - spec: {initContainers: {0: {resources: {limits: {cpu: null}}}}}
  - spec: {initContainers: {1: {resources: {limits: {cpu: "2"}}}}}
  - spec: {initContainers: {1: {resources: {limits: {ephemeral-storage: 2Gi}}}}}
  - spec: {containers: {0: {resources: {limits: {ephemeral-storage: null}}}}}
  - spec: {resources: {limits: {cpu: 1m}}}
- apiVersion: v1
  kind: Pod
  only: ^spec.resources$
  spec: {resources: {limits: {cpu: "2"}}, containers: &sized [{name: a, image: a, resources: {limits: {cpu: "1"}}}]}
  resize: &growth
  - spec: {containers: {0: {resources: {limits: {cpu: "2"}}}}}
  - spec: {resources: {limits: {cpu: "3"}}}
- apiVersion: v1
  kind: Pod
  only: ^spec.os$
  spec: {os: {name: windows}, containers: *sized}
  resize: *growth
- apiVersion: v1
  kind: Pod
  only: Statuses.0.state$
  spec: {containers: *sized}
  status: {containerStatuses: [{name: a, state: {running: {}}}]}
  resize: *growth
