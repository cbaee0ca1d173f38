# Of two endpoints with the same address in different slices, the one on this node counts.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [{at: pod-1b, nodeName: node-2}, pod-2b]}
  - {endpoints: a, are: [pod-1b unready], slice: b}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-2b sees node-1", "outside to cluster IP": "pod-2b sees node-1", "pod-1a to cluster IP": "pod-2b sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "EndpointSlice/b-ipv4": {"": "{}"}
  "EndpointSlice/b-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok", "result.2.0": "ok", "result.2.1": "ok"}
