# A pod that reaches itself is masqueraded, also through another node's port.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: NodePort, externalTrafficPolicy: Local, ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [pod-1a]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-1a sees node-1-gateway", "node-1 to localhost": "refused", "node-1 to node-1": "pod-1a sees node-1-gateway", "node-1 to node-2": "no answer", "outside to cluster IP": "pod-1a sees node-1-gateway", "outside to node-1": "pod-1a sees outside", "outside to node-1-second": "refused", "outside to node-2": "no answer", "pod-1a to cluster IP": "pod-1a sees node-1-gateway", "pod-1a to node-1": "pod-1a sees node-1-gateway", "pod-1a to node-2": "pod-1a sees node-2"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
