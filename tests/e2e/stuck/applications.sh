# shellcheck shell=bash
# Sourced by ../stuck.sh: prints the manifests of applications that are each broken in one way.

SLEEP="command: [sh, -c, 'trap exit TERM; sleep 9999 & wait']"

object() { printf -- '---\n{apiVersion: %s, kind: %s, metadata: {%s}, %s}\n' "$1" "$2" "$3" "${4:-}"; }
# pod_spec [CONTAINER'S FIELDS [POD'S FIELDS]]
pod_spec() {
    local container=${1:-}
    [[ $container == *command:* ]] || container="$SLEEP${container:+, $container}"
    [[ $container == *image:* ]] || container="image: '$BUSYBOX', $container"
    echo "terminationGracePeriodSeconds: 1, containers: [{name: app, $container}], ${2:-}"
}
pod() { object v1 Pod "name: $1" "spec: {$(pod_spec "${2:-}" "${3:-}")}"; }
# workload KIND 'NAME[, MORE METADATA]' [CONTAINER'S FIELDS [POD'S FIELDS [WORKLOAD'S FIELDS]]]
workload() {
    local name=${2%%,*}
    object apps/v1 "$1" "name: $2" "spec: {selector: {matchLabels: {app: $name}},
        template: {metadata: {labels: {app: $name}}, spec: {$(pod_spec "${3:-}" "${4:-}")}}, ${5:-}}"
}
deployment() { workload Deployment "$@"; }
job_spec() { echo "spec: {template: {spec: {$(pod_spec "${1:-}" 'restartPolicy: Never')}}, ${2:-}}"; }
service() { object v1 Service "name: $1" "spec: {selector: {app: $2}, ports: [{port: ${4:-80}, targetPort: $3}]}"; }
ingress() { # name, Service, port, more of the spec
    object networking.k8s.io/v1 Ingress "name: $1" "spec: {rules: [{host: $1.stuck.test, http: {paths: [
        {path: /, pathType: Prefix, backend: {service: {name: $2, port: {number: $3}}}}]}}], ${4:-}}"
}
claim() { object v1 PersistentVolumeClaim "name: $1" "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}, ${2:-}}"; }
mounts() { echo "volumes: [{name: v, $1}]"; }
MOUNT='volumeMounts: [{name: v, mountPath: /v}]'
ON_WORKER_1='nodeSelector: {kubernetes.io/hostname: worker-1}'

webhook() { # name, Service, CA bundle
    object admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration "name: stuck-$1, labels: {test: stuck}" "webhooks: [{
        name: $1.stuck.test, admissionReviewVersions: [v1], sideEffects: None, objectSelector: {matchLabels: {app: $1}},
        clientConfig: {service: {namespace: stuck, name: $2}, caBundle: '$3'},
        rules: [{operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [pods]}]}]"
}

# What must be in place before the applications come. $1: the directory with the webhook's key pair.
surroundings() {
    local name
    for name in quota limits ending; do object v1 Namespace "name: stuck-$name, labels: {test: stuck}"; done
    object v1 Namespace 'name: stuck-security, labels: {test: stuck, pod-security.kubernetes.io/enforce: restricted}'
    object v1 ResourceQuota 'name: few, namespace: stuck-quota' 'spec: {hard: {pods: "1", count/jobs.batch: "0"}}'
    object v1 LimitRange 'name: small, namespace: stuck-limits' 'spec: {limits: [{type: Container, max: {memory: 64Mi}}]}'
    object v1 ConfigMap 'name: kept, namespace: stuck-ending, finalizers: [example.com/backup]'
    object v1 ConfigMap 'name: settings' 'data: {colour: blue}'
    object storage.k8s.io/v1 StorageClass 'name: stuck-cloud, labels: {test: stuck}' 'provisioner: disks.example.com'
    object apiextensions.k8s.io/v1 CustomResourceDefinition 'name: shops.stuck.test, labels: {test: stuck}' 'spec: {group: stuck.test,
        scope: Namespaced, names: {kind: Shop, plural: shops, shortNames: [shp]}, versions: [{name: v1, served: true, storage: true,
        subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}'
    object v1 Secret 'name: judge' "data: {crt: $(base64 -w0 "$1/judge.crt"), key: $(base64 -w0 "$1/judge.key")}"
    deployment judge "image: '$DEMO_IMAGE', $MOUNT, readinessProbe: {tcpSocket: {port: 8443}, periodSeconds: 1}, command: [node, -e, '
        const read = name => require(\"fs\").readFileSync(\"/v/\" + name);
        require(\"https\").createServer({cert: read(\"crt\"), key: read(\"key\")}, (request, response) => {
            let body = \"\";
            request.on(\"data\", piece => body += piece).on(\"end\", () => response.setHeader(\"Content-Type\", \"application/json\").end(JSON.stringify({
                apiVersion: \"admission.k8s.io/v1\", kind: \"AdmissionReview\",
                response: {uid: JSON.parse(body).request.uid, allowed: false, status: {message: \"a team label is required\"}}})));
        }).listen(8443)']" "$(mounts 'secret: {secretName: judge}')"
    service judge judge 8443 443
    deployment absent-judge '' '' 'replicas: 0'
    service absent-judge absent-judge 8443 443
    webhook denied judge "$(base64 -w0 "$1/judge.crt")"
    webhook unanswered absent-judge ''
}

applications() {
    deployment healthy 'command: [httpd, -f, -p, "8080"], ports: [{name: http, containerPort: 8080}]' "$ON_WORKER_1"
    service sound healthy http
    ingress sound sound 80

    deployment greedy 'resources: {requests: {cpu: 640}}' '' 'replicas: 3'
    deployment choosy '' 'nodeSelector: {disk: ssd}'
    deployment zonal '' 'affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
        {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [a, b]}]}]}}}'
    deployment solitary '' "$ON_WORKER_1, affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
        [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: solitary}}}]}}" 'replicas: 2'
    deployment lonely '' 'affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
        [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: nobody}}}]}}'
    deployment ported 'ports: [{containerPort: 80, hostPort: 31999}]' "$ON_WORKER_1" 'replicas: 2'
    workload DaemonSet nowhere '' 'nodeSelector: {gpu: "yes"}'
    pod gated '' 'schedulingGates: [{name: example.com/approval}]'
    pod deviceless '' 'resourceClaims: [{name: gpu, resourceClaimName: nosuch}]'
    pod unheard '' 'schedulerName: fancy'

    deployment typo 'image: skiff.local/busybox:nosuch, imagePullPolicy: IfNotPresent'
    service typo typo 80
    ingress typo typo 80
    workload StatefulSet classless "$MOUNT" '' 'volumeClaimTemplates: [{metadata: {name: v},
        spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}]'
    claim static "storageClassName: ''"
    claim cloud 'storageClassName: stuck-cloud'
    deployment claimless "$MOUNT" "$(mounts 'persistentVolumeClaim: {claimName: nosuch}')"
    deployment unconfigured "$MOUNT" "$(mounts 'configMap: {name: nosuch}')"
    deployment secretless 'envFrom: [{secretRef: {name: password}}]'
    deployment keyless 'env: [{name: A, valueFrom: {configMapKeyRef: {name: settings, key: color}}}]'
    deployment accountless '' 'serviceAccountName: robot'
    deployment rootless 'securityContext: {runAsNonRoot: true}'

    deployment 'many, namespace: stuck-quota' '' '' 'replicas: 2'
    deployment 'large, namespace: stuck-limits' 'resources: {limits: {memory: 1Gi}}'
    workload DaemonSet 'privileged, namespace: stuck-security'
    deployment denied
    workload StatefulSet unanswered

    deployment unready 'command: [httpd, -f, -p, "8080"], readinessProbe: {httpGet: {path: /healthz, port: 8081}, periodSeconds: 1, failureThreshold: 1}'
    deployment unhealthy 'livenessProbe: {exec: {"command": [cat, /alive]}, periodSeconds: 1, failureThreshold: 2}'
    deployment unstarted 'startupProbe: {tcpSocket: {port: 81}, periodSeconds: 1, failureThreshold: 2}'
    deployment crashing "command: [sh, -c, 'echo starting; printf \"\\033]0;owned\\007\\033[31mno database at db:5432\\033[0m\\n\"; exit 3']"
    deployment quitting 'command: [echo, done]'
    deployment misspelt 'command: [/bin/serve]'
    deployment hungry "command: [tail, /dev/zero], resources: {limits: {memory: 16Mi}}"
    deployment unprepared '' "initContainers: [{name: migrate, image: '$BUSYBOX', command: [sh, -c, 'echo table exists; exit 1']}]"
    object batch/v1 Job 'name: failing' "$(job_spec "command: [sh, -c, 'echo bad input; exit 2']" 'backoffLimit: 0')"
    object batch/v1 Job 'name: held' "$(job_spec '' 'suspend: true')"
    object batch/v1 CronJob 'name: dormant' "spec: {schedule: '* * * * *', suspend: true, jobTemplate: {$(job_spec)}}"
    object batch/v1 CronJob 'name: nightly' "spec: {schedule: '0 3 1 1 *', jobTemplate: {$(job_spec 'command: [/bin/backup]' 'backoffLimit: 0')}}"
    deployment paused '' '' 'paused: true'

    service mislabelled healthi 8080
    service misdirected healthy 80
    ingress serviceless nosuch 80
    ingress portless sound 81
    ingress foreign sound 80 'ingressClassName: traefik'

    deployment guarded '' "$ON_WORKER_1"
    object policy/v1 PodDisruptionBudget 'name: guarded' 'spec: {minAvailable: 1, selector: {matchLabels: {app: guarded}}}'
    claim used
    pod user "$MOUNT" "$(mounts 'persistentVolumeClaim: {claimName: used}')"
    object stuck.test/v1 Shop 'name: books'
    object stuck.test/v1 Shop 'name: ignored'
    object stuck.test/v1 Shop 'name: closing, finalizers: [stuck.test/refunds]'
}
