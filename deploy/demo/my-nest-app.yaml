# The application of the demo: three copies behind a Service, reached by name through the ingress controller, and at port 30080 of
# every worker.
apiVersion: v1
kind: Namespace
metadata:
  name: my-nest-app
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
# It never asks the API, so it gets no token.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: my-nest-app
  namespace: my-nest-app
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: my-nest-app
  namespace: my-nest-app
  labels:
    app: my-nest-app
spec:
  replicas: 3
  selector:
    matchLabels:
      app: my-nest-app
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app: my-nest-app
    spec:
      serviceAccountName: my-nest-app
      terminationGracePeriodSeconds: 10
      topologySpreadConstraints: # so that no node has all copies, also after a rollout
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app: my-nest-app
          matchLabelKeys: [pod-template-hash]
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: app
          image: skiff.local/my-nest-app:1
          imagePullPolicy: IfNotPresent
          ports:
            - name: http
              containerPort: 3000
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
            limits: # none for CPU: with cgroup v1, one above that of the node's own container keeps the pod from starting
              memory: 256Mi
          readinessProbe:
            httpGet:
              path: /healthz
              port: http
            # Only this takes a copy that hangs out of the Service. One long wait spares a busy copy better than several short ones.
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 1
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 18 # on a slow or busy computer, Node.js needs more than a minute to start
---
apiVersion: v1
kind: Service
metadata:
  name: my-nest-app
  namespace: my-nest-app
spec:
  type: NodePort
  selector:
    app: my-nest-app
  ports:
    - name: http
      port: 80
      targetPort: http
      nodePort: 30080
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: my-nest-app
  namespace: my-nest-app
spec:
  ingressClassName: nginx
  rules:
    - host: my-nest-app.local
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: my-nest-app
                port:
                  name: http
