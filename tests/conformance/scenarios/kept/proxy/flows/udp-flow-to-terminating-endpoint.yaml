# A UDP flow stays with its endpoint for as long as that is serving.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {ports: [{name: udp, protocol: UDP, port: 80}]}
  - {endpoints: a, are: [pod-1b, pod-2a]}
- {endpoints: a, are: [pod-1b terminating, pod-2a terminating, pod-2b]}
- {endpoints: a, are: [pod-2b stopped, pod-1b]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/UDP IPv4": {"node-1 to cluster IP": "pod-1b sees node-1-gateway, pod-2a sees node-1", "outside to cluster IP": "pod-1b sees node-1-gateway, pod-2a sees node-1", "pod-1a to cluster IP": "pod-1b sees pod-1a, pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Connections/a 80/UDP IPv4": {"node-1 to cluster IP": "pod-2b sees node-1", "outside to cluster IP": "pod-2b sees node-1", "pod-1a to cluster IP": "pod-2b sees pod-1a"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.1": "ok", "result.1.0": null, "result.1.1": null}
- step: 3
  "Connections/a 80/UDP IPv4": {"node-1 to cluster IP": "pod-1b sees node-1-gateway", "outside to cluster IP": "pod-1b sees node-1-gateway", "pod-1a to cluster IP": "pod-1b sees pod-1a"}
  "Flows/a 80/UDP IPv4": {"node-1 to cluster IP": "pod-2b -> another endpoint", "pod-1a to cluster IP": "pod-2b -> another endpoint"}
