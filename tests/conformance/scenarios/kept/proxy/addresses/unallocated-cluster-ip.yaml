# An unused port of a cluster IP is refused. Packets to an address of the range that no Service has are dropped.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {ipFamilyPolicy: RequireDualStack}
  - {endpoints: a, are: [pod-2a]}
- delete: Service/a
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 80/TCP IPv6": {"node-1 to cluster IP": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 80/UDP IPv4": {"node-1 to cluster IP": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 80/UDP IPv6": {"node-1 to cluster IP": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Connections/a 9/TCP IPv6": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 80/TCP IPv6": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 80/UDP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 80/UDP IPv6": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 9/TCP IPv6": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Service/a": null
  "Step": {"result.0": "ok", "result.0.0": null, "result.1.0": null, "result.1.1": null}
