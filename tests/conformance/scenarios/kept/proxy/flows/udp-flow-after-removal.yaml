# UDP flows stay when their address or their Service is removed.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: NodePort, externalIPs: [$NET4.1], ports: [{name: udp, protocol: UDP, port: 80}]}
  - {endpoints: a, are: [pod-2a]}
- {patch: Service/a, with: {spec: {externalIPs: null}}}
- {patch: Service/a, with: {spec: {externalIPs: [$NET4.1]}}}
- delete: Service/a
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/UDP IPv4": {"node-1 to $NET4.1": "pod-2a sees node-1", "node-1 to cluster IP": "pod-2a sees node-1", "node-1 to localhost": "refused", "node-1 to node-1": "pod-2a sees node-1", "node-1 to node-2": "pod-2a sees node-2-gateway", "outside to $NET4.1": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees node-2-gateway", "pod-1a to $NET4.1": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a", "pod-1a to node-1": "pod-2a sees node-1", "pod-1a to node-2": "pod-2a sees node-2-gateway"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Connections/a 80/UDP IPv4": {"node-1 to $NET4.1": "no answer", "outside to $NET4.1": "no answer", "pod-1a to $NET4.1": "no answer"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.1.0": null, "result.1.1": null}
- step: 3
  "Connections/a 80/UDP IPv4": {"node-1 to $NET4.1": "pod-2a sees node-1", "outside to $NET4.1": "pod-2a sees node-1", "pod-1a to $NET4.1": "pod-2a sees node-1"}
  "Flows/a 80/UDP IPv4": {"outside to $NET4.1": "no answer -> another endpoint"}
- step: 4
  "Connections/a 80/UDP IPv4": {"node-1 to $NET4.1": "no answer", "node-1 to cluster IP": "no answer", "node-1 to node-1": "refused", "node-1 to node-2": "refused", "outside to $NET4.1": "no answer", "outside to cluster IP": "no answer", "outside to node-1": "refused", "outside to node-2": "refused", "pod-1a to $NET4.1": "no answer", "pod-1a to cluster IP": "no answer", "pod-1a to node-1": "refused", "pod-1a to node-2": "refused"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Flows/a 80/UDP IPv4": null
  "Service/a": null
