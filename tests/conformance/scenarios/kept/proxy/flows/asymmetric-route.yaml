# In nftables mode, a node forwards a connection whose answers take another way.
world: proxy
steps:
- connect: pod-2a
--- # Kubernetes' result, written by `run record`
- step: 0
- step: 1
  "Step": {"result.node-1 IPv4.0": "pod-2a sees node-1", "result.node-1 IPv6.0": "pod-2a sees node-1", "result.outside IPv4.0": "pod-2a sees outside", "result.outside IPv6.0": "pod-2a sees outside", "result.pod-1a IPv4.0": "pod-2a sees pod-1a", "result.pod-1a IPv6.0": "pod-2a sees pod-1a"}
