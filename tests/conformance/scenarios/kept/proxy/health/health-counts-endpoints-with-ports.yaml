# The health check counts only endpoints that have a port.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: LoadBalancer, externalTrafficPolicy: Local, allocateLoadBalancerNodePorts: false, ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [pod-1a], ports: []}
- {endpoints: a, are: [pod-1a], ports: [{name: other, port: 8080}]}
- {endpoints: a, are: [pod-1a], ports: [{name: tcp}]}
- {endpoints: a, are: [pod-1a, pod-1a unready, pod-1b]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Health/a IPv4": {"localhost": "refused", "node-1": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}", "node-1-second": "refused", "node-2": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}"}
  "Health/a IPv6": {"localhost": "refused", "node-1": "refused", "node-1-second": "refused", "node-2": "refused"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Health/a IPv4": {"node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.1": "ok", "result.1.0": null, "result.1.1": null}
- step: 3
  "Health/a IPv4": {"node-1": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}"}
- step: 4
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-1b sees node-1-gateway", "outside to cluster IP": "pod-1b sees node-1-gateway", "pod-1a to cluster IP": "pod-1b sees pod-1a"}
  "Health/a IPv4": {"node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
