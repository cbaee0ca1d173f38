# shellcheck shell=bash
# Sourced after tests/tools/machines.sh: the demo on the machine "edge", behind its Ingress.

demo_kubectl() { on edge skiff kubectl --namespace my-nest-app "$@"; }
demo_answers() {
    curl --silent --fail --max-time 10 --noproxy '*' --output /dev/null --header 'Host: my-nest-app.local' "http://${ADDRESS[edge]}/"
}

# start_demo REPLICAS
start_demo() {
    on edge ctr --address /run/skiff/containerd/containerd.sock --namespace k8s.io images import - <build/images/demo.tar &&
        sed "s/^  replicas: .*/  replicas: $1/" deploy/demo/my-nest-app.yaml | demo_kubectl apply --filename - &&
        demo_kubectl rollout status deployment/my-nest-app --timeout=$((120 * PATIENCE))s && eventually 30 demo_answers
}

# request_demo SECONDS: sends five requests a second, and prints how many were answered and how many were not.
request_demo() {
    local end=$((SECONDS + $1)) answered=0 failed=0
    while ((SECONDS < end)); do
        if demo_answers; then answered=$((answered + 1)); else failed=$((failed + 1)); fi
        sleep 0.2
    done
    echo "$answered $failed"
}
