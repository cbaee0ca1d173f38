# With NodeCIDR, other nodes' pods count as clients from outside. nodePortAddresses restricts only the family that it names.
world: proxy
cluster: {config: {detectLocalMode: NodeCIDR, nodePortAddresses: [192.168.8.0/24]}}
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: LoadBalancer, externalTrafficPolicy: Local, ipFamilies: [IPv6], ports: [{name: tcp, port: 80}]}
  - {ingress: a, is: [{ip: $NET4.1}, {ip: "$NET6::1"}]}
  - {endpoints: a, are: [pod-1a, pod-2a]}
- together:
  - create:
      kind: Service
      name: b
      spec: {type: NodePort, ports: [{name: tcp, port: 80}]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv6": {"node-1 to $NET6::1": "pod-1a sees node-1-gateway, pod-2a sees node-1", "node-1 to cluster IP": "pod-1a sees node-1-gateway, pod-2a sees node-1", "node-1 to localhost": "refused", "node-1 to node-1": "pod-1a sees node-1-gateway, pod-2a sees node-1", "node-1 to node-2": "pod-2a sees node-1", "outside to $NET6::1": "pod-1a sees outside", "outside to cluster IP": "pod-1a sees node-1-gateway, pod-2a sees node-1", "outside to node-1": "pod-1a sees outside", "outside to node-1-second": "pod-1a sees outside", "outside to node-2": "pod-2a sees outside", "pod-1a to $NET6::1": "pod-1a sees node-1-gateway, pod-2a sees pod-1a", "pod-1a to cluster IP": "pod-1a sees node-1-gateway, pod-2a sees pod-1a", "pod-1a to node-1": "pod-1a sees node-1-gateway, pod-2a sees pod-1a", "pod-1a to node-2": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv6": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Health/a IPv4": {"localhost": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1-second": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-2": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
  "Health/a IPv6": {"localhost": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1-second": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-2": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok", "result.2.0": "ok", "result.2.1": "ok"}
- step: 2
  "Connections/b 80/TCP IPv4": {"node-1 to cluster IP": "refused", "node-1 to localhost": "refused", "node-1 to node-1": "refused", "node-1 to node-2": "refused", "outside to cluster IP": "refused", "outside to node-1": "refused", "outside to node-1-second": "refused", "outside to node-2": "refused", "pod-1a to cluster IP": "refused", "pod-1a to node-1": "refused", "pod-1a to node-2": "refused"}
  "Connections/b 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Service/b": {"": "{}"}
  "Step": {"result.1": null, "result.2.0": null, "result.2.1": null}
