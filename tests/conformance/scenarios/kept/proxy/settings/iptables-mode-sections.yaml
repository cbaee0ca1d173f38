# In iptables mode, the section nftables has no effect, and a node's own connections to an external address without endpoints are
# not refused. Both IP families are served, whatever clusterCIDR has.
world: proxy
cluster: {config: {mode: iptables, clusterCIDR: 10.244.0.0/16, nftables: {masqueradeAll: true}}}
clients: [pod-1a, node-1]
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {ipFamilyPolicy: RequireDualStack, externalIPs: [$NET4.1], ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [pod-2a]}
  - {get: /proxyMode, at: localhost, from: node-1, port: 10249}
- {endpoints: a, are: []}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "pod-2a sees node-1", "node-1 to cluster IP": "pod-2a sees node-1", "pod-1a to $NET4.1": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 80/TCP IPv6": {"node-1 to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 9/TCP IPv6": {"node-1 to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok", "result.2.Content-Type": "text/plain; charset=utf-8", "result.2.body": "iptables", "result.2.status": 200}
- step: 2
  "Connections/a 80/TCP IPv4": {"node-1 to $NET4.1": "no answer", "node-1 to cluster IP": "refused", "pod-1a to $NET4.1": "refused", "pod-1a to cluster IP": "refused"}
  "Connections/a 80/TCP IPv6": {"node-1 to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.1": "ok", "result.1.0": null, "result.1.1": null, "result.2.Content-Type": null, "result.2.body": null, "result.2.status": null}
