# The ingress controller with its nginx, behind a Service.
# tools/skiff/cluster/addons.c adds the replica count and sets the Service's type.
apiVersion: v1
kind: Namespace
metadata:
  name: ingress-nginx
  labels:
    app.kubernetes.io/name: ingress-nginx
    app.kubernetes.io/component: controller
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ingress-nginx
  namespace: ingress-nginx
---
# RBAC cannot tell the Services that the controller makes for Gateways from the user's. The variables `own` and `alias`
# follow addons/ingress-controller/gateway_services.c and gateway_aliases.c. This comes before the roles that it limits.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ingress-nginx-services
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [services], operations: [CREATE, UPDATE, DELETE]}
  matchConditions:
    - name: is-controller
      expression: request.userInfo.username == 'system:serviceaccount:ingress-nginx:ingress-nginx'
  variables:
    - name: services
      expression: "[object, oldObject].filter(s, s != null)"
    - name: own
      expression: >-
        request.namespace == 'ingress-nginx' && variables.services.all(s,
          s.metadata.name.matches('^gateway-[0-9a-f]{16}$') && s.spec.type != 'ExternalName' &&
          s.metadata.?labels[?'app.kubernetes.io/component'].orValue('') == 'gateway' &&
          s.metadata.?annotations[?'skiff.local/gateway'].hasValue())
    - name: alias
      expression: >-
        variables.services.all(s,
          s.spec.type == 'ExternalName' && s.spec.externalName.matches('^gateway-[0-9a-f]{16}[.]ingress-nginx[.]svc[.]') &&
          s.metadata.?annotations[?'skiff.local/gateway-alias-hash'].hasValue() &&
          s.metadata.?ownerReferences.orValue([]).exists(owner,
            owner.kind == 'Gateway' && owner.apiVersion == 'gateway.networking.k8s.io/v1' && s.metadata.name in [
              owner.name + '-' + s.metadata.?labels[?'gateway.networking.k8s.io/gateway-class-name'].orValue(''),
              'gateway-' + owner.uid]))
  validations:
    - expression: >-
        (variables.own || variables.alias) && (object == null ||
          object.spec.?externalIPs.orValue([]) == (oldObject == null ? [] : oldObject.spec.?externalIPs.orValue([])))
      reason: Forbidden
      message: the ingress controller may only write the Services of Gateways
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ingress-nginx-services
spec:
  policyName: ingress-nginx-services
  validationActions: [Deny]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ingress-nginx
rules:
  - apiGroups: [networking.k8s.io]
    resources: [ingresses, ingressclasses]
    verbs: [get, list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses/status]
    verbs: [update, patch]
  - apiGroups: [""]
    resources: [services, secrets, configmaps] # the latter two for what Ingresses name
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # The Gateway API, if its definitions are installed.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses, gateways, httproutes, grpcroutes, tlsroutes, tcproutes, udproutes, referencegrants, backendtlspolicies]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses/status, gateways/status, httproutes/status, grpcroutes/status, tlsroutes/status, tcproutes/status,
                udproutes/status, backendtlspolicies/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [services] # with a Gateway's infrastructure labels, in its namespace; limited by the policy above
    verbs: [create, delete]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ingress-nginx
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: ingress-nginx
subjects:
  - kind: ServiceAccount
    name: ingress-nginx
    namespace: ingress-nginx
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ingress-nginx
  namespace: ingress-nginx
rules: # who writes the statuses
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [ingress-nginx-leader]
    verbs: [get, update]
  # Gateways' addresses.
  - apiGroups: [""]
    resources: [services]
    verbs: [create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ingress-nginx
  namespace: ingress-nginx
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: ingress-nginx
subjects:
  - kind: ServiceAccount
    name: ingress-nginx
    namespace: ingress-nginx
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: nginx
  annotations:
    ingressclass.kubernetes.io/is-default-class: "true"
spec:
  controller: k8s.io/ingress-nginx
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ingress-nginx-controller
  namespace: ingress-nginx
  labels:
    app.kubernetes.io/name: ingress-nginx
    app.kubernetes.io/component: controller
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: ingress-nginx
      app.kubernetes.io/component: controller
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ingress-nginx
        app.kubernetes.io/component: controller
    spec:
      serviceAccountName: ingress-nginx
      terminationGracePeriodSeconds: 300
      topologySpreadConstraints: # also of one rollout's pods, whatever the former ones leave free
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app.kubernetes.io/name: ingress-nginx}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: controller
          image: skiff.local/ingress-controller:1
          imagePullPolicy: IfNotPresent
          args:
            - --publish-service=ingress-nginx/ingress-nginx-controller
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: NODE_NAME # with HOST_IP, for asking this node's kube-proxy which nodes to avoid
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
          ports:
            - {name: http, containerPort: 8080}
            - {name: https, containerPort: 8443}
            - {name: metrics, containerPort: 10254}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5 # a busy node must not lose its ingress controller
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 5
          resources:
            requests: {cpu: 50m, memory: 48Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            runAsUser: 1000
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: run, mountPath: /run/ingress}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: run # keys are kept in memory only
          emptyDir: {medium: Memory}
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: ingress-nginx-controller
  namespace: ingress-nginx
  labels:
    app.kubernetes.io/name: ingress-nginx
    app.kubernetes.io/component: controller
spec:
  type: NodePort
  selector:
    app.kubernetes.io/name: ingress-nginx
    app.kubernetes.io/component: controller
  ports:
    - {name: http, port: 80, targetPort: http, appProtocol: http}
    - {name: https, port: 443, targetPort: https, appProtocol: https}
