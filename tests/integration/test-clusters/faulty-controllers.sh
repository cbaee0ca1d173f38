#!/usr/bin/env bash
# faulty-controllers.sh [SEED...]: Skiff's controller-manager, scheduler and simulated nodes converge under all faults.
# suite: tier=full seconds=38 covers=controller-manager,scheduler,tools/hollow-nodes
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/kubectl.sh
. tests/tools/test-plane.sh
cat >"$work/rules.yaml" <<'END'
- {fault: restart, clients: '*', verbs: create, resources: replicasets, nth: 1}
- {fault: all, clients: '*'}
END
kn() { k -n shop "$@"; }
workload() { # kind, name, more of its spec
    printf '%s\n' --- "{apiVersion: apps/v1, kind: $1, metadata: {name: $2}, spec: {selector: {matchLabels: {app: $2}},
        template: {metadata: {labels: {app: $2}}, spec: {containers: [{name: app, image: one}]}}, ${3:-}}}"
}
manifests() {
    workload Deployment web 'replicas: 4'
    workload DaemonSet agent
    workload StatefulSet db 'replicas: 2, volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}}]'
    printf '%s\n' --- '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80}]}}' \
        --- '{apiVersion: batch/v1, kind: Job, metadata: {name: job}, spec: {completions: 4, parallelism: 2,
             template: {metadata: {labels: {app: job}}, spec: {restartPolicy: Never, containers: [{name: app, image: one}]}}}}'
}
summary() {
    kn get pods,pv,endpointslices,jobs,services -o json | jq -r '[.items[] |
        if .kind == "Pod" then "\(.metadata.labels.app):\(.spec.containers[0].image):\(.status.phase)"
        elif .kind == "EndpointSlice" then .endpoints[]? | "endpoint"
        elif .kind == "Job" then "succeeded-\(.status.succeeded)"
        elif .kind == "Service" then .status.loadBalancer.ingress[]? | "address"
        else .status.phase end] | group_by(.) | map("\(length) \(.[0])") | join(", ")'
}
converges() { # image
    check_output "seed $seed: all workloads run the image $1" \
        "${wanted//IMAGE/$1}" eventually_output 60 "${wanted//IMAGE/$1}" summary
}
wanted='^2 Bound, 1 address, 2 agent:IMAGE:Running, 2 db:IMAGE:Running, 4 endpoint, 4 job:one:Succeeded, 1 succeeded-4, 4 web:IMAGE:Running$'

for seed in "${@:-1}"; do
    plane_start --nodes 2 --faults "$work/rules.yaml" --spare admin --seed "$seed"
    k create namespace shop >/dev/null && manifests | kn create -f - >/dev/null
    converges one
    kn set image deployment/web daemonset/agent statefulset/db app=two >/dev/null
    converges two
    check "  a Deployment is deleted with its pods" kn delete deployment web --cascade=foreground --timeout=60s
    check "  and the namespace with all the rest" k delete namespace shop --timeout=60s
    plane_stop
    check_output "  under many faults" 'passed under [0-9]{3,} faults' cat "$work/plane.log"
done
finish
