# In iptables mode, node ports are open on all addresses, unused ports of a cluster IP and asymmetric routes get no answer, and
# a Service without endpoints refuses clients outside its source ranges too.
world: proxy
cluster: {config: {mode: iptables}}
clients: [pod-1a, outside]
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {type: LoadBalancer, loadBalancerSourceRanges: [10.244.0.0/16], ports: [{name: tcp, port: 80}]}
  - {ingress: a, is: [{ip: $NET4.1}]}
  - {endpoints: a, are: [pod-2a]}
- together: [{endpoints: a, are: []}, {connect: pod-2a}]
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"outside to $NET4.1": "no answer", "outside to cluster IP": "pod-2a sees node-1", "outside to node-1": "pod-2a sees node-1", "outside to node-1-second": "pod-2a sees node-1", "outside to node-2": "pod-2a sees node-2-gateway", "pod-1a to $NET4.1": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a", "pod-1a to node-1": "pod-2a sees node-1", "pod-1a to node-2": "pod-2a sees node-2-gateway"}
  "Connections/a 9/TCP IPv4": {"outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1": "ok", "result.2.0": "ok", "result.2.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"outside to $NET4.1": "refused", "outside to cluster IP": "refused", "outside to node-1": "refused", "outside to node-1-second": "refused", "outside to node-2": "refused", "pod-1a to $NET4.1": "refused", "pod-1a to cluster IP": "refused", "pod-1a to node-1": "refused", "pod-1a to node-2": "refused"}
  "Step": {"result.0.1": "ok", "result.1": null, "result.1.outside IPv4.0": "no answer", "result.1.outside IPv6.0": "no answer", "result.1.pod-1a IPv4.0": "pod-2a sees pod-1a", "result.1.pod-1a IPv6.0": "pod-2a sees pod-1a", "result.2.0": null, "result.2.1": null}
