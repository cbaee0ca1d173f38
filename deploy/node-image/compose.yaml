# A cluster of three machines. `docker compose up --detach` starts it, and
# `docker compose exec -T control-plane kubeconfig >skiff.kubeconfig` waits for it.
x-node: &node
  image: skiff.invalid/node
  privileged: true
  restart: unless-stopped

services:
  control-plane:
    <<: *node
    hostname: control-plane
    command: [init, --control-plane-endpoint, control-plane]
    ports: ["127.0.0.1:6443:6443", "127.0.0.1:8080:80"]
    volumes: ["control-plane:/var", "join:/join", "/lib/modules:/lib/modules:ro"]
  worker-1:
    <<: *node
    hostname: worker-1
    command: [join, control-plane]
    volumes: ["worker-1:/var", "join:/join:ro", "/lib/modules:/lib/modules:ro"]
  worker-2:
    <<: *node
    hostname: worker-2
    command: [join, control-plane]
    volumes: ["worker-2:/var", "join:/join:ro", "/lib/modules:/lib/modules:ro"]

volumes:
  control-plane:
  worker-1:
  worker-2:
  join:
