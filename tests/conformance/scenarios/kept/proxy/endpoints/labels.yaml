# kube-proxy ignores Services and EndpointSlices with the label service-proxy-name or headless, whatever its value.
world: proxy
steps:
- together:
  - create:
      kind: Service
      name: a
      spec: {ports: [{name: tcp, port: 80}]}
  - {endpoints: a, are: [pod-2a]}
- {patch: Service/a, with: {metadata: {labels: {service.kubernetes.io/service-proxy-name: ""}}}}
- {patch: Service/a, with: {metadata: {labels: {service.kubernetes.io/service-proxy-name: null}}}}
- {endpoints: a, are: [pod-2a], labels: {service.kubernetes.io/headless: ""}}
- {patch: Service/a, with: {metadata: {labels: {service.kubernetes.io/headless: ""}}}}
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "EndpointSlice/a-ipv4": {"": "{}"}
  "EndpointSlice/a-ipv6": {"": "{}"}
  "Service/a": {"": "{}"}
  "Step": {"result.0.0": "ok", "result.1.0": "ok", "result.1.1": "ok"}
- step: 2
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Step": {"result.0": "ok", "result.0.0": null, "result.1.0": null, "result.1.1": null}
- step: 3
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "pod-2a sees node-1", "outside to cluster IP": "pod-2a sees node-1", "pod-1a to cluster IP": "pod-2a sees pod-1a"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
- step: 4
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "refused", "outside to cluster IP": "refused", "pod-1a to cluster IP": "refused"}
  "Step": {"result.1": "ok"}
- step: 5
  "Connections/a 80/TCP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Connections/a 9/TCP IPv4": {"node-1 to cluster IP": "no answer", "outside to cluster IP": "no answer", "pod-1a to cluster IP": "no answer"}
  "Step": {"result.1": null}
