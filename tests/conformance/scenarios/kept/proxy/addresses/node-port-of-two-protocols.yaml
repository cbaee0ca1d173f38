# TCP and UDP ports with one number share a node port only in a new Service. Each keeps its node port when its number changes.
world: proxy
clients: [outside]
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: ClusterIP}
  - {endpoints: a, are: [pod-2a]}
- {patch: Service/a, with: {spec: {type: NodePort}}}
- {patch: Service/a, with: {spec: {ports: [{name: tcp, port: 81}, {name: udp, protocol: UDP, port: 82}]}}}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"outside to cluster IP": "pod-2a sees node-1"}
  "Connections/a 80/UDP IPv4": {"outside to cluster IP": "pod-2a sees node-1"}
  "Connections/a 9/TCP IPv4": {"outside to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees node-2-gateway"}
  "Connections/a 80/UDP IPv4": {"outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees node-2-gateway"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.1.0": null, "result.1.1": null}
- step: 3
  "Connections/a 80/TCP IPv4": {"outside to cluster IP": "refused"}
  "Connections/a 80/UDP IPv4": {"outside to cluster IP": "refused"}
  "Connections/a 81/TCP IPv4": {"outside to cluster IP": "pod-2a sees node-1", "outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees node-2-gateway"}
  "Connections/a 82/UDP IPv4": {"outside to cluster IP": "pod-2a sees node-1", "outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees node-2-gateway"}
