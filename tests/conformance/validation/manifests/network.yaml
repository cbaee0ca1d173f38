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
  kind: Service
  spec: {type: ClusterIP, clusterIP: 10.96.0.77, ports: [{port: 80, targetPort: 80}], internalTrafficPolicy: Local}
  creates: [metadata: {name: 1a}, spec: {externalIPs: [010.0.0.1]}, spec: {clusterIP: 10.0.0.1}, spec: {ipFamilies: [IPv6]}, spec: {clusterIPs: [10.96.0.77, 10.96.0.78]}]
- {apiVersion: v1, kind: Service, spec: {clusterIP: None, selector: {app: a}}}
- {apiVersion: v1, kind: Service, spec: {type: ExternalName, externalName: a.example}}
- {apiVersion: v1, kind: Service, spec: {type: NodePort, externalTrafficPolicy: Cluster, ports: [{name: a, port: 80, nodePort: 30080}, {name: b, port: 81, nodePort: 30081}]}}
- apiVersion: v1
  kind: Service
  only: status|healthCheck|allocate
  spec: {type: LoadBalancer, externalTrafficPolicy: Local, healthCheckNodePort: 30090, allocateLoadBalancerNodePorts: false, ports: [{port: 80}]}
  status: {loadBalancer: {ingress: [{ip: 10.0.0.1, ipMode: VIP, ports: [{port: 80, protocol: TCP}]}, {hostname: a.example}]}}
  creates: [metadata: {annotations: {service.beta.kubernetes.io/load-balancer-source-ranges: other}}, spec: {loadBalancerSourceRanges: [10.0.0.1/8]}]
  updates: [status: {loadBalancer: {ingress: [hostname: 10.0.0.1]}}]
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: FQDN, endpoints: [{addresses: [a.example], hints: {forNodes: [{name: a}]}}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  only: address
  addressType: IPv6
  endpoints: [{addresses: ["fd00::1"]}]
  creates: [endpoints: [addresses: ["FD00:0::1"]], endpoints: [addresses: ["::1"]], endpoints: [addresses: [10.0.0.1]]]
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  spec: {rules: [{host: "*.example", http: {paths: [{path: /a, pathType: ImplementationSpecific, backend: {service: {name: s, port: {name: http}}}}]}}]}
  status: {loadBalancer: {ingress: [{ip: 10.0.0.1, hostname: a.example, ports: [{port: 80, protocol: TCP}]}]}}
  creates: [{metadata: {annotations: {kubernetes.io/ingress.class: a}}, spec: {ingressClassName: b}}, spec: {rules: {0: {host: 10.0.0.1}}}]
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  spec: {egress: [{ports: [{port: http}], to: [{podSelector: {matchLabels: {app: a}}, namespaceSelector: {}}]}]}
  creates: [spec: {egress: [to: [ipBlock: {cidr: 10.0.0.1/8}]]}]
- apiVersion: networking.k8s.io/v1
  kind: ServiceCIDR
  spec: {cidrs: [10.200.0.0/24, "fd00::/112"]}
  status: {conditions: [{type: A, status: "True", reason: R, message: m, lastTransitionTime: "2021-01-01T00:00:00Z"}]}
  creates: [spec: {cidrs: [10.200.0.1/24]}, spec: {cidrs: [10.200.0.0/24, 10.201.0.0/24]}, spec: {cidrs: ["FD00::/112"]}]
- apiVersion: networking.k8s.io/v1
  kind: IPAddress
  metadata: {name: 10.200.0.1}
  spec: {parentRef: {group: a.io, resource: r, namespace: a, name: a}}
  creates: [metadata: {name: "FD00::1"}, metadata: {name: "fd00::1"}]
