# loadBalancerSourceRanges drop other clients' packets, also without endpoints. They do not apply to node ports or to the other
# family.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec:
        type: LoadBalancer
        ipFamilyPolicy: RequireDualStack
        loadBalancerSourceRanges: [' 192.168.7.1/32 ']
        ports: [{name: tcp, port: 80}]
  - {ingress: a, is: [{ip: $NET4.1}, {ip: "$NET6::1"}]}
  - {endpoints: a, are: [pod-2a]}
- {patch: Service/a, with: {spec: {loadBalancerSourceRanges: [10.244.0.0/16, 10.244.1.0/24, "::/0"]}}}
- {endpoints: a, are: []}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "no answer", "node-1 to cluster IP": "pod-2a sees node-1", "node-1 to localhost": "refused", "node-1 to node-1": "pod-2a sees node-1", "node-1 to node-2": "pod-2a sees node-2-gateway", "outside to $NET4.1": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees node-2-gateway", "pod-1a to $NET4.1": "no answer", "pod-1a to cluster IP": "pod-2a sees pod-1a", "pod-1a to node-1": "pod-2a sees node-1", "pod-1a to node-2": "pod-2a sees node-2-gateway"}
  "Connections/a 80/TCP IPv6": {"node-1 to $NET6::1": "pod-2a sees node-1", "node-1 to cluster IP": "pod-2a sees node-1", "node-1 to localhost": "refused", "node-1 to node-1": "pod-2a sees node-1", "node-1 to node-2": "pod-2a sees node-2-gateway", "outside to $NET6::1": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees node-2-gateway", "pod-1a to $NET6::1": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a", "pod-1a to node-1": "pod-2a sees node-1", "pod-1a to node-2": "pod-2a sees node-2-gateway"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Connections/a 9/TCP IPv6": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok", "result.2.0": "ok", "result.2.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"outside to $NET4.1": "no answer", "pod-1a to $NET4.1": "pod-2a sees node-1"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.1": null, "result.2.0": null, "result.2.1": null}
- step: 3
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "refused", "node-1 to node-1": "refused", "node-1 to node-2": "refused", "outside to cluster IP": "refused", "outside to node-1": "refused", "outside to node-2": "refused", "pod-1a to $NET4.1": "refused", "pod-1a to cluster IP": "refused", "pod-1a to node-1": "refused", "pod-1a to node-2": "refused"}
  "Connections/a 80/TCP IPv6": {"node-1 to $NET6::1": "refused", "node-1 to cluster IP": "refused", "node-1 to node-1": "refused", "node-1 to node-2": "refused", "outside to $NET6::1": "refused", "outside to cluster IP": "refused", "outside to node-1": "refused", "outside to node-2": "refused", "pod-1a to $NET6::1": "refused", "pod-1a to cluster IP": "refused", "pod-1a to node-1": "refused", "pod-1a to node-2": "refused"}
  "Step": {"result.1": "ok"}
