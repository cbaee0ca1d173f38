apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: roads.e2e.skiff.dev, labels: {e2e: webhooks}}
spec:
  group: e2e.skiff.dev
  names: {plural: roads, singular: road, kind: Road, listKind: RoadList}
  scope: Namespaced
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: {service: {name: $SERVICE, namespace: $NS, path: $PATH}, caBundle: $CA}
  versions:
  - name: v1
    served: true
    storage: $V1
    selectableFields: [{jsonPath: .spec.hostPort}]
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {hostPort: {type: string}}}}}}
  - name: v2
    served: true
    storage: $V2
    selectableFields: [{jsonPath: .spec.host}]
    additionalPrinterColumns: [{name: Host, type: string, jsonPath: .spec.host}, {name: Port, type: string, jsonPath: .spec.port}]
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {host: {type: string}, port: {type: string}}}}}}
