# Kubernetes serves all ports at a load balancer's address. Skiff serves only those that the status lists, and says so.
world: proxy
improvement: true
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: LoadBalancer, allocateLoadBalancerNodePorts: false, ports: [{name: tcp, port: 80}]}
  - {ingress: a, is: [{ip: $NET4.1, ports: [{port: 81, protocol: TCP}]}]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "refused", "node-1 to cluster IP": "refused", "outside to $NET4.1": "refused", "outside to cluster IP": "refused", "pod-1a to $NET4.1": "refused", "pod-1a to cluster IP": "refused"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok"}
