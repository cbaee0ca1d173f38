- podNodeSelectorPluginConfig: {clusterDefaultNodeSelector: a=b, default: "a=b, c=d"}
  spec: {nodeSelector: {c: d}}
- apiVersion: podtolerationrestriction.admission.k8s.io/v1alpha1
  kind: Configuration
  default: [{key: a, operator: Exists, effect: NoExecute, tolerationSeconds: 5}]
  whitelist: [{key: a, operator: Exists}, {key: b, value: c}]
  spec: {tolerations: [{key: b, operator: Equal, value: c}]}
- metadata:
    annotations:
      scheduler.alpha.kubernetes.io/node-selector: a=b
      scheduler.alpha.kubernetes.io/defaultTolerations: '[{"key": "a"}]'
      scheduler.alpha.kubernetes.io/tolerationsWhitelist: '[{"operator": "Exists"}]'
  spec: {nodeSelector: {a: b}, containers: [{name: c, resources: {requests: {cpu: "1"}}}]}
- imagePolicy: {allowTTL: 50, denyTTL: -1, retryBackoff: 500, defaultAllow: true}
