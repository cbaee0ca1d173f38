# Three nodes that are each a control plane and a worker, behind a load balancer. See docs/tutorials/three-nodes.md.
#   docker compose --file compose.three.yaml up --wait
#   docker exec skiff-1 kubeconfig >skiff.kubeconfig
name: skiff

# No node depends on another, because after a restart none is healthy before a second one runs.
x-node: &node
  image: skiff.invalid/node
  privileged: true
  restart: unless-stopped
  environment: [FAILOVER] # fast, or kubernetes for Kubernetes' timing
  healthcheck:
    test: [CMD, /usr/local/lib/skiff-node/is-ready]
    interval: 5s
    timeout: 1m
    start_period: 24h # `up --wait` waits for a slow computer; its option --wait-timeout sets a limit

services:
  skiff-1:
    <<: *node
    container_name: skiff-1
    hostname: skiff-1
    command: [init]
    volumes: ["node-1:/var", "join:/join-control-plane", "/lib/modules:/lib/modules:ro"]
  skiff-2:
    <<: *node
    container_name: skiff-2
    hostname: skiff-2
    command: [join, skiff-1, --control-plane]
    volumes: ["node-2:/var", "join:/join-control-plane:ro", "/lib/modules:/lib/modules:ro"]
  skiff-3:
    <<: *node
    container_name: skiff-3
    hostname: skiff-3
    command: [join, skiff-1, --control-plane]
    volumes: ["node-3:/var", "join:/join-control-plane:ro", "/lib/modules:/lib/modules:ro"]
  load-balancer:
    image: skiff.invalid/node
    container_name: skiff-load-balancer
    restart: unless-stopped
    command: [load-balancer, skiff-1, skiff-2, skiff-3]
    user: nobody
    cap_drop: [ALL]
    tmpfs: [/var] # instead of the image's volume
    stop_signal: SIGTERM
    ports: ["127.0.0.1:${API_PORT:-6443}:6443", "127.0.0.1:${HTTP_PORT:-8080}:8080", "127.0.0.1:${HTTPS_PORT:-8443}:8443"]

volumes:
  node-1:
  node-2:
  node-3:
  join:
