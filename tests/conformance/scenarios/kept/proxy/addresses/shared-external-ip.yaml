# Of two Services with one external IP, the one that has endpoints gets it.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {externalIPs: [$NET4.1], ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [pod-2a]}
- together:
  - {endpoints: a, are: []}
  - create: {kind: Service, name: b, spec: {externalIPs: [$NET4.1], ports: [{name: tcp, port: 80}]}}
  - {endpoints: b, are: [pod-2b]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "pod-2a sees node-1", "node-1 to cluster IP": "pod-2a sees node-1", "outside to $NET4.1": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to $NET4.1": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "pod-2b sees node-1", "node-1 to cluster IP": "refused", "outside to $NET4.1": "pod-2b sees node-1", "outside to cluster IP": "refused", "pod-1a to $NET4.1": "pod-2b sees node-1", "pod-1a to cluster IP": "refused"}
  "Connections/b 80/TCP IPv4": {"node-1 to $NET4.1": "pod-2b sees node-1", "node-1 to cluster IP": "pod-2b sees node-1", "outside to $NET4.1": "pod-2b sees node-1", "outside to cluster IP": "pod-2b sees node-1", "pod-1a to $NET4.1": "pod-2b sees node-1", "pod-1a to cluster IP": "pod-2b sees pod-1a"}
  "Connections/b 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/b-ipv4": {"": "{}"}
  "EndpointSlice/b-ipv6": {"": "{}"}
  "Service/b": {"": "{}"}
  "Step": {"result.0.1": "ok", "result.1.1": null, "result.2.0": "ok", "result.2.1": "ok"}
