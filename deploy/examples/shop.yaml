# A web server with one replica, at http://shop.localhost:8080/. It does not survive `skiff chaos`; see docs/tasks/chaos.md.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
      - name: web
        image: skiff.local/busybox:1
        # After SIGTERM it answers for another second, until no node sends it requests.
        command: [sh, -c, 'echo open >/tmp/index.html; trap "sleep 1; exit 0" TERM; httpd -f -p 8080 -h /tmp & wait $!']
        readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 1}
        resources: {requests: {cpu: 50m}}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: shop}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.localhost
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}
