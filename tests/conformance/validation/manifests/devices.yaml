- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  spec:
    devices:
      requests: [{name: r, exactly: {deviceClassName: c, allocationMode: ExactCount, count: 1, adminAccess: false, selectors: [{cel: {expression: "true"}}]}}]
      constraints: [{requests: [r], matchAttribute: a.io/b}]
      config: [{opaque: {driver: a.io, parameters: {a: b}}}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  spec:
    driver: a.io
    pool: {name: p, generation: 1, resourceSliceCount: 1}
    nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}
    devices: [{name: d, attributes: {app: {version: 1.0.0}}, capacity: {cpu: {value: "1"}}}]
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, spec: {extendedResourceName: a.io/b, selectors: [{cel: {expression: "true"}}], config: [{opaque: {driver: a.io, parameters: {a: b}}}]}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaimTemplate
  spec:
    metadata: {labels: {app: a}, annotations: {app: a}}
    spec:
      devices:
        requests:
        - name: r
          firstAvailable: [{name: s, deviceClassName: c, allocationMode: All, capacity: {requests: {a: "1"}}, tolerations: [{key: a, operator: Equal, value: b, effect: NoSchedule}]}]
        constraints: [{requests: [r/s], distinctAttribute: a.io/b}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  only: status
  spec: {devices: {requests: [{name: r, exactly: {deviceClassName: c}}]}}
  status:
    allocation: {devices: {results: [{request: r, driver: a.io, pool: p, device: d}]}}
    reservedFor: [{resource: pods, name: p, uid: u}]
    devices: [{driver: a.io, pool: p, device: d, data: {a: b}, networkData: {interfaceName: e, hardwareAddress: h, ips: [10.0.0.1/8]}}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  only: none
  spec: {devices: {requests: [{name: r, exactly: {deviceClassName: c}}]}}
  updates:
  - status: {allocation: {devices: {results: [{request: r, driver: a.io, pool: p, device: d}]}}}
  - status: {allocation: {devices: {results: [{request: s, driver: a.io, pool: p, device: d}]}}}
  - status: {allocation: {devices: {results: [{request: r, driver: a_b, pool: p, device: d}]}}}
  - status: {allocation: {devices: {results: [{request: r, driver: a.io, device: d}]}}}
  - status: {allocation: {devices: {results: [{request: r, driver: a.io, pool: p, device: D}]}}}
  - status: {allocation: {devices: {config: [{source: other, opaque: {driver: a.io, parameters: {}}}]}}}
  - status: {allocation: {nodeSelector: {}}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  spec:
    driver: a.io
    pool: {name: p, generation: 1, resourceSliceCount: 1}
    perDeviceNodeSelection: true
    devices:
    - name: d
      nodeName: node
      attributes: {a.io/b: {string: s}, c: {int: 1}}
      taints: [{key: a, value: b, effect: NoSchedule}]
      bindingConditions: [A]
      bindingFailureConditions: [B]
      allowMultipleAllocations: true
      capacity:
        a: {value: "8", requestPolicy: {default: "2", validRange: {min: "2", max: "4", step: "2"}}}
        b: {value: "8", requestPolicy: {default: "1", validValues: ["1", "2"]}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  only: sharedCounters|nodeName
  spec: {driver: a.io, pool: {name: p, generation: 1, resourceSliceCount: 1}, nodeName: node, sharedCounters: [{name: s, counters: {a: {value: "1"}}}]}
