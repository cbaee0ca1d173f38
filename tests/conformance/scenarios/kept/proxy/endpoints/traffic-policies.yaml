# Local policies drop what has no endpoint on the node, and use terminating endpoints there before ready ones elsewhere.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: LoadBalancer, internalTrafficPolicy: Local, externalTrafficPolicy: Local, ports: [{name: tcp, port: 80}]}
  - {ingress: a, is: [{ip: $NET4.1}]}
  - {endpoints: a, are: [pod-2a]}
- {endpoints: a, are: [pod-1b terminating, pod-2a]}
- {endpoints: a, are: [node-1, node-2]}
- {endpoints: a, are: [pod-1b unready]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "pod-2a sees node-1", "node-1 to cluster IP": "no answer", "node-1 to localhost": "refused", "node-1 to node-1": "pod-2a sees node-1", "node-1 to node-2": "pod-2a sees node-1", "outside to $NET4.1": "no answer", "outside to cluster IP": "no answer", "outside to node-1": "no answer", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees outside", "pod-1a to $NET4.1": "pod-2a sees pod-1a", "pod-1a to cluster IP": "no answer", "pod-1a to node-1": "pod-2a sees pod-1a", "pod-1a to node-2": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Health/a IPv4": {"localhost": "refused", "node-1": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}", "node-1-second": "refused", "node-2": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
  "Health/a IPv6": {"localhost": "refused", "node-1": "refused", "node-1-second": "refused", "node-2": "refused"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok", "result.2.0": "ok", "result.2.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-1b sees node-1-gateway", "outside to $NET4.1": "pod-1b sees outside", "outside to cluster IP": "pod-1b sees node-1-gateway", "outside to node-1": "pod-1b sees outside", "pod-1a to cluster IP": "pod-1b sees pod-1a"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.2.0": null, "result.2.1": null}
- step: 3
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "node-1 sees node-1-second, node-2 sees node-1", "node-1 to cluster IP": "node-1 sees node-1-second", "node-1 to node-1": "node-1 sees node-1-second, node-2 sees node-1", "node-1 to node-2": "node-2 sees node-1", "outside to $NET4.1": "node-1 sees outside", "outside to cluster IP": "node-1 sees outside", "outside to node-1": "node-1 sees outside", "outside to node-2": "node-2 sees outside", "pod-1a to $NET4.1": "node-1 sees pod-1a, node-2 sees pod-1a", "pod-1a to cluster IP": "node-1 sees pod-1a", "pod-1a to node-1": "node-1 sees pod-1a, node-2 sees pod-1a", "pod-1a to node-2": "no answer, node-2 sees pod-1a"}
  "Health/a IPv4": {"node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
- step: 4
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "refused", "node-1 to cluster IP": "refused", "node-1 to node-1": "refused", "node-1 to node-2": "refused", "outside to $NET4.1": "refused", "outside to cluster IP": "refused", "outside to node-1": "refused", "outside to node-2": "refused", "pod-1a to $NET4.1": "refused", "pod-1a to cluster IP": "refused", "pod-1a to node-1": "refused", "pod-1a to node-2": "refused"}
  "Health/a IPv4": {"node-1": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}", "node-2": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}"}
