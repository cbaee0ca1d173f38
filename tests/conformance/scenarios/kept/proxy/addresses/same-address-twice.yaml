# An address that is both an external IP and a load balancer's is subject to the source ranges.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec:
        type: LoadBalancer
        allocateLoadBalancerNodePorts: false
        externalIPs: [$NET4.1]
        loadBalancerSourceRanges: [10.244.0.0/16]
        ports: [{name: tcp, port: 80}]
  - {ingress: a, is: [{ip: $NET4.1}]}
  - {endpoints: a, are: [pod-2a]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "no answer", "node-1 to cluster IP": "pod-2a sees node-1", "outside to $NET4.1": "no answer", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to $NET4.1": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok", "result.2.0": "ok", "result.2.1": "ok"}
