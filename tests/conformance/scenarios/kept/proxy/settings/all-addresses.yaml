# With masqueradeAll, pods are masqueraded only on their way to a cluster IP. Node ports can be opened on all addresses but
# loopback.
world: proxy
cluster: {config: {nodePortAddresses: [0.0.0.0/0, "::/0"], nftables: {masqueradeAll: true}}}
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: LoadBalancer, externalTrafficPolicy: Local, ports: [{name: tcp, port: 80}]}
  - {ingress: a, is: [{ip: $NET4.1}, {ip: "$NET6::1"}]}
  - {endpoints: a, are: [pod-1b], families: [IPv4]}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "pod-1b sees node-1-gateway", "node-1 to cluster IP": "pod-1b sees node-1-gateway", "node-1 to localhost": "refused", "node-1 to node-1": "pod-1b sees node-1-gateway", "node-1 to node-2": "no answer", "outside to $NET4.1": "pod-1b sees outside", "outside to cluster IP": "pod-1b sees node-1-gateway", "outside to node-1": "pod-1b sees outside", "outside to node-1-second": "pod-1b sees outside", "outside to node-2": "no answer", "pod-1a to $NET4.1": "pod-1b sees pod-1a", "pod-1a to cluster IP": "pod-1b sees node-1-gateway", "pod-1a to node-1": "pod-1b sees pod-1a", "pod-1a to node-2": "no answer"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "Health/a IPv4": {"localhost": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1-second": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-2": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}"}
  "Health/a IPv6": {"localhost": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-1-second": "200 application/json 1 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 1, 'serviceProxyHealthy': True}", "node-2": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok", "result.2.0": "ok"}
