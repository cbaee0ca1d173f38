image: my-nest-app:1.0.0
replicas: 2
host: my-nest-app.local
ingressClassName: nginx
# A local volume keeps all replicas on one node. With "" there is none, and they survive the loss of a node.
storage: 100Mi
# The application's environment variables: a ConfigMap and a Secret.
config:
  DRAIN_MS: "1000"
secrets:
  API_KEY: change-me
