#!/usr/bin/env bash
# `kubectl flow` names the true cause for applications that are all broken at once, each in another way, and for components that
# are stopped. SHOW=1 also prints what it says about each.
# suite: tier=full seconds=66 needs=cluster covers=tools/flow
. "$(dirname "$0")/../tools/cluster.sh"
. tests/e2e/stuck/applications.sh
export PATH=$PWD/build/tools:$PATH
work=$(mktemp -d)
test_namespace stuck

services() { # up or down
    local host
    for host in "${CONTROL_PLANES[@]}"; do
        on "$host" sv "$1" "$PWD/build/cluster/hosts/$host/service/"{scheduler,controller-manager}
    done
    on worker-1 sv "$1" "$PWD/build/cluster/hosts/worker-1/service/kube-proxy"
    on worker-2 sv "$1" "$PWD/build/cluster/hosts/worker-2/service/kubelet"
}
runtime() { on worker-1 sv "$1" "$PWD/build/cluster/hosts/worker-1/service/containerd"; }
scale_ingress() { k -n ingress-nginx scale deployment/ingress-nginx-controller --replicas="$1"; }
ingress_replicas=$(k -n ingress-nginx get deployment/ingress-nginx-controller -o jsonpath='{.spec.replicas}')
clean_up() {
    runtime up
    services up
    scale_ingress "$ingress_replicas"
    k uncordon worker-1
    k taint node worker-2 stuck-
    k -n stuck-ending patch configmap/kept --type=merge -p '{"metadata":{"finalizers":null}}'
    kn patch shop/closing --type=merge -p '{"metadata":{"finalizers":null}}'
    k delete validatingwebhookconfigurations,storageclasses,crds,namespaces -l test=stuck --wait=false
    k delete namespace "$NS" --wait=false
    rm -rf "$work"
}
trap 'clean_up >/dev/null 2>&1' EXIT

# The first finding on one line, and all of the output in a file.
first_finding() {
    build/tools/kubectl-flow -n "$NS" "$@" >"$work/output" &&
        awk '/^STUCK/ && !seen++ {on = 1} /^$/ {on = 0} on {printf "%s ", $0}' "$work/output"
}
# says OBJECT REGEX [FLAG...]
says() {
    comes_to "$1${3:+ ${*:3}}: $2" "$2" first_finding "$1" "${@:3}" || cat "$work/output"
    [ -z "${SHOW:-}" ] || cat "$work/output"
}

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 -subj /CN=judge -addext subjectAltName=DNS:judge.stuck.svc \
    -keyout "$work/judge.key" -out "$work/judge.crt" 2>/dev/null
# Objects that name a namespace of their own cannot be applied with -n.
KUBECONFIG=$work/context:$KUBECONFIG
k config set-context stuck --namespace="$NS" --cluster="$(k config view --minify -o jsonpath='{.clusters[0].name}')" \
    --user="$(k config view --minify -o jsonpath='{.users[0].name}')" --kubeconfig="$work/context" >/dev/null
apply() { "$@" | k --context=stuck apply -f -; }
check "the surroundings are applied" apply surroundings "$work"
check "the webhook's server runs" kn rollout status deployment/judge --timeout=30s
check "the broken applications are applied" apply applications
owner="ownerReferences: [{apiVersion: stuck.test/v1, kind: Shop, name: books, controller: true, uid: $(kn get shop/books -o jsonpath='{.metadata.uid}')}]"
check "as is one with a custom owner" apply deployment "books, $owner" 'envFrom: [{configMapRef: {name: catalogue}}]'
check "a CronJob is run" kn create job nightly-1 --from=cronjob/nightly
check "a pod uses a claim" kn wait pod/user --for=condition=Ready --timeout=30s
check "three objects are deleted" kn delete pvc/used shop/closing namespace/stuck-ending --wait=false

echo "== no node"
says deployment/greedy 'none fits. +The same goes for 2 more Pods. +worker-1.*too little cpu: the pod requests 640.*Lower the'
says deploy/choosy 'worker-1, worker-2: no label disk=ssd'
says Deployment/zonal 'no match for the pod.s nodeAffinity \(zone In a,b\)'
says deployments.apps/solitary 'worker-1: podAntiAffinity keeps it away from the pod solitary-.*worker-2: no label'
says deployments.v1.apps/lonely 'podAffinity needs a running pod with app=nobody'
says deployment/ported 'worker-1: host port 31999 is taken by the pod stuck/ported-'
says ds/nowhere 'no node matches.*no label gpu=yes'
says po/gated 'scheduling gate example.com/approval'
says pod/deviceless 'ResourceClaim nosuch, which does not exist'
says pod/unheard 'a scheduler named fancy'

echo "== what a pod needs"
says deployment/typo 'the image skiff.local/busybox:nosuch of its container app cannot be pulled'
says sts/classless 'PersistentVolumeClaim v-classless-0 is not bound: its StorageClass fast does not exist.*local-path'
says pvc/static 'no PersistentVolume matches it'
says deployment/claimless 'PersistentVolumeClaim nosuch, which does not exist'
says deployment/unconfigured 'ConfigMap nosuch, which does not exist'
says deployment/secretless 'Secret password, which does not exist'
says deployment/keyless 'needs the key color, which is missing'
says deployment/accountless 'ServiceAccount does not exist.*robot'
says deployment/rootless 'runAsNonRoot.*runAsUser'

echo "== admission"
says deployment/many 'ResourceQuota is used up.*few' -n stuck-quota
says deployment/large 'LimitRange.*64Mi' --namespace=stuck-limits
says daemonset/privileged 'Pod Security.*allowPrivilegeEscalation' -nstuck-security
says deployment/denied 'webhook denies it.*a team label is required'
says statefulset/unanswered 'Deployment absent-judge runs none.*affects: StatefulSet unanswered'
check "and the refusal that follows from it" grep 'call to an admission webhook fails' "$work/output"

echo "== containers"
says deployment/unready 'fails its readiness probe.*/healthz on port 8081'
says deployment/unhealthy 'fails its liveness probe.*cat /alive'
says deployment/unstarted 'fails its startup probe.*port 81'
says deployment/crashing 'exits with code 3.*\| starting .*\| .x1b\]0;owned.x07no database at db:5432 '
check_lacks "a log cannot send escape sequences" $'\e' cat "$work/output"
says deployment/quitting 'exits with code 0 instead of running on'
says deployment/misspelt 'command of its container app cannot be run.*/bin/serve'
says deployment/hungry 'out of memory.*16Mi'
says deployment/unprepared 'init container migrate exits with code 1.*table exists'

echo "== owners"
says job/failing 'exits with code 2.*bad input'
comes_to "a suspended Job is not stuck" '^As configured: Job held is suspended' k flow job/held --context=stuck
comes_to "nor is a CronJob" '^As configured: CronJob dormant is suspended' k flow cj/dormant --context=stuck
says cronjob/nightly 'cannot be run.*/bin/backup.*CronJob nightly > Job nightly-1 > Pod'
says deployment/paused 'is paused.*patch deployment.apps/paused .*/metadata/uid.*/spec/paused'
says shp/books 'ConfigMap catalogue.*Shop books > Deployment books > ReplicaSet'
says svc/mislabelled 'selector app=healthi matches no pod.*app=healthy'
says service/misdirected 'port 80 .its targetPort.*listens on port 8080'
says ing/typo 'cannot be pulled.*Ingress typo > Service typo > Pod'
says ingress/serviceless 'Service nosuch, which does not exist'
says ingress/portless 'port 81 of the Service sound'
says ingress/foreign 'IngressClass traefik does not exist'
says pvc/cloud 'provisioner disks.example.com'
says shops.stuck.test/ignored 'waits for its operator'
comes_to "an Ingress that works is not stuck" '^Ingress sound. Nothing is stuck' k flow ingress/sound --context=stuck

echo "== deletion"
says shop/closing 'its finalizer stuck.test/refunds'
says pvc/used 'the pod user still uses it'
says ns/stuck-ending 'ConfigMap kept is being deleted.*example.com/backup'

echo "== nodes"
k cordon worker-1 >/dev/null
k taint node worker-2 stuck=yes:NoSchedule >/dev/null
# The scheduler watches nodes and pods separately. A pod that fits nowhere shows what it knows of the nodes.
scheduler_sees_taint() {
    local name=probe-$RANDOM
    apply pod "$name" '' 'nodeSelector: {disk: ssd}' && kn wait "pod/$name" --for=condition=PodScheduled=False --timeout=10s &&
        kn get "pod/$name" -o jsonpath='{.status.conditions[*].message}' | grep 'untolerated taint' | grep 'were unschedulable'
}
check "the scheduler knows of the cordon and the taint" eventually 20 scheduler_sees_taint
apply pod late >/dev/null
says pod/late 'worker-1: cordoned +worker-2: the pod does not tolerate the taint stuck=yes:NoSchedule'
says node/worker-1 'Pod stuck/guarded-.* cannot be evicted from worker-1: the PodDisruptionBudget guarded'
says deployment/guarded 'PodDisruptionBudget guarded allows no disruption'
says pdb/guarded 'allows no eviction'
k uncordon worker-1 >/dev/null
k taint node worker-2 stuck- >/dev/null

echo "== a user with few rights"
kn create rolebinding viewer --clusterrole=view --user=viewer >/dev/null
kn create role lister --verb=get,list --resource=deployments,replicasets,pods >/dev/null
kn create rolebinding lister --role=lister --user=lister >/dev/null
says deployment/greedy 'none fits.*Insufficient cpu' --as=viewer
check_lacks "and learns no node's name" 'worker-|cp-[123]|kubernetes-admin' cat "$work/output"
says deployment/crashing 'exits with code 3' --as=lister
check_lacks "and no log without the right to it" 'x07no database|last log lines' cat "$work/output"
says deployment/unhealthy 'fails its liveness probe' --as=lister
says deployment/accountless 'ServiceAccount does not exist' --as=lister

echo "== components that are not running"
scale_ingress 0 >/dev/null
says ingress/sound 'the ingress controller is not running.*scaled to 0'
scale_ingress "$ingress_replicas" >/dev/null
check "it is started again" k -n ingress-nginx rollout status deployment/ingress-nginx-controller --timeout=30s
check "four more are stopped" services down
check "and a container runtime" runtime down
exited() { # sv does not wait for that
    local host
    for host in "${CONTROL_PLANES[@]}"; do
        if component_runs "$host" scheduler || component_runs "$host" controller-manager; then return 1; fi
    done
    ! component_runs worker-2 kubelet
}
check "those that would act on new objects have exited" eventually 20 exited
apply deployment unnoticed >/dev/null
apply pod unscheduled >/dev/null
apply pod unstarted '' 'nodeName: worker-2' >/dev/null
apply pod astray '' 'nodeName: worker-9' >/dev/null
says pod/astray 'node worker-9, which does not exist'
says deployment/unnoticed 'the controller-manager is not running'
says pod/unscheduled 'the scheduler is not running'
says pod/unscheduled 'the scheduler is not running' --as=viewer
says pod/unstarted 'kubelet on worker-2 to start it, but the kubelet is not running'
says pod/unstarted 'the kubelet is not running' --as=viewer
says service/sound 'kube-proxy on worker-1 .* is not running'
says deployment/guarded 'is on the node worker-1, which is not ready'
check "the runtime is started again" runtime up
check "its node becomes ready" k wait node/worker-1 --for=condition=Ready --timeout=30s
check "the others are started again" services up
check "the pod then runs" kn wait pod/unscheduled pod/unstarted --for=condition=Ready --timeout=30s
check "and so does the Deployment" kn rollout status deployment/unnoticed --timeout=30s
finish
