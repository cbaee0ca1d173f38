# Of two endpoints with the same address, the first counts, unless the later one is on this node.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [pod-2a unready, pod-2a, pod-2b]}
- {endpoints: a, are: [pod-1b, pod-1b unready, pod-2b]}
- {endpoints: a, are: [pod-1b unready, pod-1b, pod-2b, pod-2b unready]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-2b sees node-1", "outside to cluster IP": "pod-2b sees node-1", "pod-1a to cluster IP": "pod-2b sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Step": {"result.0": "ok", "result.0.0": null, "result.1": "ok", "result.1.0": null, "result.1.1": null}
- step: 3
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-1b sees node-1-gateway, pod-2b sees node-1", "outside to cluster IP": "pod-1b sees node-1-gateway, pod-2b sees node-1", "pod-1a to cluster IP": "pod-1b sees pod-1a, pod-2b sees pod-1a"}
