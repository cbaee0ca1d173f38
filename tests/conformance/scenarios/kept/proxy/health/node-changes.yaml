# /healthz fails while the autoscaler is about to delete the node, and /livez does not. Hints follow the node's zone.
# A node whose object is deleted goes on as before.
world: proxy
alone: true
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [{at: pod-1b, hints: {forZones: [{name: zone-1}]}}, {at: pod-2a, hints: {forZones: [{name: zone-2}]}}]}
- {node: node-1, with: {metadata: {labels: {topology.kubernetes.io/zone: zone-2}},
    spec: {taints: [{key: ToBeDeletedByClusterAutoscaler, effect: NoSchedule}]}}}
- together: [{get: /healthz}, {get: /livez}, {get: /other}, {get: /livez, family: IPv6}]
- together: [{node: node-1, with: {spec: {taints: null}}}, {node: node-1, delete: true}]
- get: /healthz
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-1b sees node-1-gateway", "outside to cluster IP": "pod-1b sees node-1-gateway", "pod-1a to cluster IP": "pod-1b sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Step": {"result": "ok", "result.0.0": null, "result.1.0": null, "result.1.1": null}
- step: 3
  "Step": {"result": null, "result.0.Content-Type": "application/json", "result.0.body.currentTime": "<time>", "result.0.body.healthy": true, "result.0.body.lastUpdated": "<time>", "result.0.body.nodeEligible": false, "result.0.body.status.IPv4.healthy": true, "result.0.body.status.IPv4.lastUpdated": "<time>", "result.0.body.status.IPv6.healthy": true, "result.0.body.status.IPv6.lastUpdated": "<time>", "result.0.status": 503, "result.1.Content-Type": "application/json", "result.1.body.currentTime": "<time>", "result.1.body.healthy": true, "result.1.body.lastUpdated": "<time>", "result.1.body.status.IPv4.healthy": true, "result.1.body.status.IPv4.lastUpdated": "<time>", "result.1.body.status.IPv6.healthy": true, "result.1.body.status.IPv6.lastUpdated": "<time>", "result.1.status": 200, "result.2.Content-Type": "text/plain; charset=utf-8", "result.2.body": "404 page not found\n", "result.2.status": 404, "result.3.Content-Type": "application/json", "result.3.body.currentTime": "<time>", "result.3.body.healthy": true, "result.3.body.lastUpdated": "<time>", "result.3.body.status.IPv4.healthy": true, "result.3.body.status.IPv4.lastUpdated": "<time>", "result.3.body.status.IPv6.healthy": true, "result.3.body.status.IPv6.lastUpdated": "<time>", "result.3.status": 200}
- step: 4
  "Step": {"result.0": "ok", "result.0.Content-Type": null, "result.0.body.currentTime": null, "result.0.body.healthy": null, "result.0.body.lastUpdated": null, "result.0.body.nodeEligible": null, "result.0.body.status.IPv4.healthy": null, "result.0.body.status.IPv4.lastUpdated": null, "result.0.body.status.IPv6.healthy": null, "result.0.body.status.IPv6.lastUpdated": null, "result.0.status": null, "result.1": "ok", "result.1.Content-Type": null, "result.1.body.currentTime": null, "result.1.body.healthy": null, "result.1.body.lastUpdated": null, "result.1.body.status.IPv4.healthy": null, "result.1.body.status.IPv4.lastUpdated": null, "result.1.body.status.IPv6.healthy": null, "result.1.body.status.IPv6.lastUpdated": null, "result.1.status": null, "result.2.Content-Type": null, "result.2.body": null, "result.2.status": null, "result.3.Content-Type": null, "result.3.body.currentTime": null, "result.3.body.healthy": null, "result.3.body.lastUpdated": null, "result.3.body.status.IPv4.healthy": null, "result.3.body.status.IPv4.lastUpdated": null, "result.3.body.status.IPv6.healthy": null, "result.3.body.status.IPv6.lastUpdated": null, "result.3.status": null}
- step: 5
  "Step": {"result.0": null, "result.1": null, "result.Content-Type": "application/json", "result.body.currentTime": "<time>", "result.body.healthy": true, "result.body.lastUpdated": "<time>", "result.body.nodeEligible": true, "result.body.status.IPv4.healthy": true, "result.body.status.IPv4.lastUpdated": "<time>", "result.body.status.IPv6.healthy": true, "result.body.status.IPv6.lastUpdated": "<time>", "result.status": 200}
