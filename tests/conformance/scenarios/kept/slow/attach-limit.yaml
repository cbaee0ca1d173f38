# The node has no room for a volume. The kubelet asks the driver for its limit again, and fails the pod after two minutes.
world: node
cluster:
  flags:
    apiserver: [--feature-gates=MutableCSINodeAllocatableCount=true]
    kubelet: [--feature-gates=MutableCSINodeAllocatableCount=true]
steps:
- together:
  - {driver: [STAGE_UNSTAGE_VOLUME], limit: 5}
  - create:
    - {kind: CSIDriver, name: $ID.csi, spec: {nodeAllocatableUpdatePeriodSeconds: 3600}}
    - kind: PersistentVolume
      name: $ID-a
      spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: $ID.csi, volumeHandle: v}}
    - {kind: PersistentVolumeClaim, name: a, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeName: $ID-a}}
  - {until: PersistentVolumeClaim/a, is: Bound}
- together:
  - driver-is-full: 1
  - create:
      kind: Pod
      name: p
      spec:
        nodeName: node
        volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]
        containers: [{name: c, image: app:1, volumeMounts: [{name: v, mountPath: /v}]}]
  - wait: 120
  - {until: Pod/p, is: Failed}
  - wait: 12
