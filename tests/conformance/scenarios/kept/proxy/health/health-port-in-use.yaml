# A health check port that cannot be opened is reported with an Event.
world: proxy
steps:
- occupy: 11001
- together:
  - create:
      kind: Service
      name: a
      spec:
        type: LoadBalancer
        externalTrafficPolicy: Local
        allocateLoadBalancerNodePorts: false
        healthCheckNodePort: 11001
        ports: [{name: tcp, port: 80}]
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
- step: 2
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Events/a": {"Service.FailedToStartServiceHealthcheck": "Warning"}
  "Health/a IPv4": {"localhost": "refused", "node-1": "refused", "node-1-second": "refused", "node-2": "503 application/json 0 {'service': {'namespace': '$ID', 'name': 'a'}, 'localEndpoints': 0, 'serviceProxyHealthy': True}"}
  "Health/a IPv6": {"localhost": "refused", "node-1": "refused", "node-1-second": "refused", "node-2": "refused"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok"}
