# Without clusterCIDR, both families are served and nothing is masqueraded on its way to a cluster IP.
world: proxy
cluster: {config: {clusterCIDR: "", bindAddress: 0.0.0.0}}
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: LoadBalancer, externalTrafficPolicy: Local, ipFamilyPolicy: RequireDualStack, ports: [{name: tcp, port: 80}]}
  - {ingress: a, is: [{ip: $NET4.1}, {ip: "$NET6::1"}]}
  - {endpoints: a, are: [pod-1a, pod-2a]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "pod-1a sees node-1-gateway, pod-2a sees node-1", "node-1 to cluster IP": "pod-1a sees node-1, pod-2a sees node-1", "node-1 to localhost": "refused", "node-1 to node-1": "pod-1a sees node-1-gateway, pod-2a sees node-1", "node-1 to node-2": "pod-2a sees node-1", "outside to $NET4.1": "pod-1a sees outside", "outside to cluster IP": "no answer, pod-1a sees outside", "outside to node-1": "pod-1a sees outside", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees outside", "pod-1a to $NET4.1": "pod-1a sees node-1-gateway", "pod-1a to cluster IP": "pod-1a sees node-1-gateway, pod-2a sees pod-1a", "pod-1a to node-1": "pod-1a sees node-1-gateway", "pod-1a to node-2": "pod-2a sees pod-1a"}
  "Connections/a 80/TCP IPv6": {"node-1 to $NET6::1": "pod-1a sees node-1-gateway, pod-2a sees node-1", "node-1 to cluster IP": "pod-1a sees node-1, pod-2a sees node-1", "node-1 to localhost": "refused", "node-1 to node-1": "pod-1a sees node-1-gateway, pod-2a sees node-1", "node-1 to node-2": "pod-2a sees node-1", "outside to $NET6::1": "pod-1a sees outside", "outside to cluster IP": "no answer, pod-1a sees outside", "outside to node-1": "pod-1a sees outside", "outside to node-1-second": "refused", "outside to node-2": "pod-2a sees outside", "pod-1a to $NET6::1": "pod-1a sees node-1-gateway", "pod-1a to cluster IP": "pod-1a sees node-1-gateway, pod-2a sees pod-1a", "pod-1a to node-1": "pod-1a sees node-1-gateway", "pod-1a to node-2": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Connections/a 9/TCP IPv6": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Health/a IPv4": {"localhost": "refused", "node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1-second": "refused", "node-2": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
  "Health/a IPv6": {"localhost": "refused", "node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1-second": "refused", "node-2": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok", "result.2.0": "ok", "result.2.1": "ok"}
