# Objects that draw warnings, or whose validation depends on a feature gate.
- apiVersion: v1
  kind: Service
  only: ^$
  spec: {type: LoadBalancer, ports: [port: 80]}
  creates:
  - metadata: {annotations: {service.kubernetes.io/topology-aware-hints: auto}}
  - spec: {trafficDistribution: PreferClose}
  - spec: {externalIPs: ["2001:db8:0::01"], loadBalancerIP: 1.02.3.4}
  - spec: {externalIPs: [127.000.0.1]}
  - spec: {externalIPs: ["::ffff:169.254.0.1"]}
  - spec: {loadBalancerSourceRanges: [010.0.0.1/8, 10.0.0.0/08, "::ffff:1.2.3.0/120"]}
  - spec: {loadBalancerSourceRanges: ["2001:DB8::/64"]}
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  only: ^$
  spec: {podSelector: {}}
  creates:
  - spec: {ingress: [from: [ipBlock: {cidr: 010.0.0.0/8, except: [010.1.0.0/16]}]]}
  - spec: {ingress: [from: [ipBlock: {cidr: 010.0.0.0/8, except: [011.1.0.0/16]}]]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  only: ^$
  addressType: IPv4
  creates: [endpoints: [addresses: [010.1.1.1]], endpoints: [addresses: ["::ffff:10.1.1.1"]], {addressType: IPv6, endpoints: [addresses: [010.1.1.1]]}]
- {apiVersion: v1, kind: Endpoints, only: ^$, creates: [subsets: [addresses: [ip: 010.1.1.1]]]}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  only: ^$
  spec: {defaultBackend: {service: {name: a, port: {number: 80}}}}
  creates: [metadata: {annotations: {kubernetes.io/ingress.class: a}}, spec: {defaultBackend: {service: {name: 1a}}}]
  updates: [metadata: {annotations: {kubernetes.io/ingress.class: a}}]
- apiVersion: v1
  kind: PersistentVolume
  only: ^$
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /a}}
  creates:
  - metadata: {annotations: {volume.beta.kubernetes.io/storage-class: a}}
  - spec: {nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: beta.kubernetes.io/os, operator: Exists}]]}}}
- apiVersion: v1
  kind: PodTemplate
  only: ^$
  template: {spec: {containers: [{name: c, image: i}]}}
  creates:
  - template: {spec: {nodeSelector: {node-role.kubernetes.io/master: "", beta.kubernetes.io/os: linux}, overhead: {memory: 1m}}}
  - template: {spec: {hostAliases: [ip: 01.1.1.1]}}
  - template: {spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [topologyKey: a]}}}}
  - template: {spec: {volumes: [{name: v, secret: {secretName: s, items: [{key: a, path: a/b}, {key: b, path: a}]}}]}}
  - template: {spec: {volumes: [{name: v, projected: {sources: [secret: {name: s, items: [{key: a, path: a}]}, serviceAccountToken: {path: a/b}]}}]}}
  - template: {spec: {containers: [{name: c, image: i, restartPolicy: Never, restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [1]}}]}]}}
  - template: {spec: {schedulingGroup: {podGroupName: a}, volumes: [{name: v, emptyDir: {mode: 448}}]}}
- apiVersion: batch/v1
  kind: Job
  only: ^$
  spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
  updates: [spec: {template: {spec: {containers: [{name: c, image: i, resources: {requests: {cpu: 1m}}}]}}}]
