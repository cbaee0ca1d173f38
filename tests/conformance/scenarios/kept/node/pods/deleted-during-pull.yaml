# Kubernetes keeps the pod until the pull has ended. Skiff cancels the pull, and says so.
world: node
improvement: true
steps:
- {together: [{registry: stall, image: '$ID/x:1'}, {create: {kind: Pod, name: a, spec: {containers: [{name: c, image: '$ID/x:1'}]}}}]}
- {delete: Pod/a}
--- # Kubernetes' result, written by `run record`
- step: 0
  "ConfigMap/kube-root-ca.crt": {"createdInStep": 0, "data.ca.crt": "<set>"}
  "Namespace/$ID": {"createdInStep": 0, "metadata.labels.kubernetes.io/metadata.name": "$ID", "spec.finalizers.0": "kubernetes", "status.phase": "Active"}
  "ServiceAccount/default": {"createdInStep": 0}
- step: 1
  "Events/a": {"Pod.Pulling": "Normal", "Pod.Scheduled": "Normal"}
  "Pod/a": {"createdInStep": 1, "metadata.generation": 1, "spec.containers.0.image": "$ID/x:1", "spec.containers.0.imagePullPolicy": "IfNotPresent", "spec.containers.0.name": "c", "spec.nodeName": "node", "spec.priority": 0, "spec.restartPolicy": "Always", "spec.tolerations.0.effect": "NoExecute", "spec.tolerations.0.key": "node.kubernetes.io/not-ready", "spec.tolerations.0.operator": "Exists", "spec.tolerations.0.tolerationSeconds": 300, "spec.tolerations.1.effect": "NoExecute", "spec.tolerations.1.key": "node.kubernetes.io/unreachable", "spec.tolerations.1.operator": "Exists", "spec.tolerations.1.tolerationSeconds": 300, "status": "{}"}
  "Pull/$ID/x:1": {"image.annotations.kubernetes.io/config.seen": "<time>", "image.annotations.kubernetes.io/config.source": "api", "image.image": "$ID/x:1"}
  "Pulls/waiting": {"$ID/x:1": true}
  "Sandbox/a": {"config.annotations.kubernetes.io/config.seen": "<time>", "config.annotations.kubernetes.io/config.source": "api", "config.dns_config.options.0": "ndots:5", "config.dns_config.searches.0": "$ID.svc.cluster.local", "config.dns_config.searches.1": "svc.cluster.local", "config.dns_config.searches.2": "cluster.local", "config.dns_config.searches.3": "node.test", "config.dns_config.servers.0": "10.96.0.10", "config.hostname": "a", "config.labels.io.kubernetes.pod.name": "a", "config.labels.io.kubernetes.pod.namespace": "$ID", "config.labels.io.kubernetes.pod.uid": "<uid of a>", "config.linux.cgroup_parent": "/kubepods/besteffort/pod<uid of a>", "config.linux.resources.cpu_shares": "2", "config.linux.security_context.namespace_options.pid": "CONTAINER", "config.linux.security_context.seccomp": "{}", "config.log_directory": "/var/log/pods/$ID_a_<uid of a>", "config.metadata.name": "a", "config.metadata.namespace": "$ID", "config.metadata.uid": "<uid of a>"}
  "Step": {"result.1.0": "ok"}
- step: 2
  "Pod/a": {"metadata.deletionGracePeriodSeconds": 30, "metadata.deletionTimestamp": "<time>", "metadata.generation": 2}
  "Step": {"result.0": "ok", "result.1.0": null}
