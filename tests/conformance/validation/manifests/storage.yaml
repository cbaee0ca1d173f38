- apiVersion: v1
  kind: PersistentVolume
  spec:
    capacity: {storage: 1Gi}
    accessModes: [ReadWriteOncePod]
    persistentVolumeReclaimPolicy: Retain
    storageClassName: c
    volumeMode: Block
    csi: {driver: a.io, volumeHandle: h, nodePublishSecretRef: {name: s, namespace: a}}
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  spec:
    accessModes: [ReadWriteOnce]
    storageClassName: c
    volumeAttributesClassName: v
    resources: {requests: {storage: 1Gi}}
    dataSourceRef: {apiGroup: a.io, kind: K, name: k}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  provisioner: a.io/b
  parameters: {a: b}
  reclaimPolicy: Retain
  volumeBindingMode: WaitForFirstConsumer
  allowedTopologies: [{matchLabelExpressions: [{key: a, values: [b]}]}]
- apiVersion: storage.k8s.io/v1
  kind: CSIDriver
  spec: {attachRequired: true, fsGroupPolicy: File, volumeLifecycleModes: [Ephemeral], tokenRequests: [{audience: a, expirationSeconds: 600}]}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, spec: {drivers: [{name: a.io, nodeID: i, topologyKeys: [a], allocatable: {count: 1}}]}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, spec: {attacher: a.io, nodeName: node, source: {persistentVolumeName: v}}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttributesClass, driverName: a.io, parameters: {a: b}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.awsElasticBlockStore., spec: {<<: &volume {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce]}, awsElasticBlockStore: {volumeID: v}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.azureFile., spec: {<<: *volume, azureFile: {secretName: s, shareName: s, secretNamespace: a}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.cephfs., spec: {<<: *volume, cephfs: {monitors: [m], secretRef: {name: s, namespace: a}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.cinder., spec: {<<: *volume, cinder: {volumeID: v, secretRef: {name: s, namespace: a}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.csi., spec: {<<: *volume, csi: {driver: a.io, volumeHandle: h, nodeStageSecretRef: {name: s, namespace: a}, controllerExpandSecretRef: {name: s, namespace: a}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.fc., spec: {<<: *volume, fc: {wwids: [w]}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.flexVolume., spec: {<<: *volume, flexVolume: {driver: d, options: {a: b}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.glusterfs., spec: {<<: *volume, glusterfs: {endpoints: e, path: p, endpointsNamespace: a}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.hostPath., spec: {<<: *volume, hostPath: {path: /a}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.iscsi., spec: {<<: *volume, iscsi: {targetPortal: t, iqn: "iqn.2003-01.a.b:c", lun: 1, secretRef: {name: s, namespace: a}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.local., spec: {<<: *volume, local: {path: /a}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.nfs., spec: {<<: *volume, nfs: {server: s, path: /p}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.rbd., spec: {<<: *volume, rbd: {monitors: [m], image: i, secretRef: {name: s}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.scaleIO., spec: {<<: *volume, scaleIO: {gateway: g, system: s, volumeName: v, secretRef: {name: s}}}}
- {apiVersion: v1, kind: PersistentVolume, only: spec.storageos., spec: {<<: *volume, storageos: {volumeName: v, secretRef: {name: s, namespace: a}}}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  spec:
    accessModes: [ReadWriteOnce]
    volumeName: v
    volumeMode: Block
    volumeAttributesClassName: v
    selector: {matchLabels: {app: a}}
    resources: {requests: {storage: 2Gi}, limits: {storage: 3Gi}}
    dataSource: {kind: PersistentVolumeClaim, name: c}
  status:
    phase: Bound
    accessModes: [ReadWriteOnce]
    capacity: {storage: 1Gi}
    allocatedResources: {storage: 1Gi}
    allocatedResourceStatuses: {storage: NodeResizePending}
    currentVolumeAttributesClassName: v
    modifyVolumeStatus: {status: Pending}
  updates: [spec: {resources: {requests: {storage: 1500Mi}}}, spec: {resources: {requests: {storage: 1Gi}}}]
- {apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, storageClassName: c, capacity: 1Gi, maximumVolumeSize: 1Gi, nodeTopology: {matchLabels: {app: a}}}
- apiVersion: storage.k8s.io/v1
  kind: VolumeAttachment
  spec: {attacher: a.io, nodeName: node, source: {inlineVolumeSpec: {accessModes: [ReadWriteOnce], csi: {driver: a.io, volumeHandle: h}}}}
  status: {attached: true, attachmentMetadata: {app: a}, attachError: {message: m, errorCode: 1}}
