"""Scheduling, resources and rollouts."""
from programs import *

case("memory-unit", "128m is not 128Mi", "0.128 bytes.*128Mi", workload(SERVE, "resources: {limits: {memory: 128m}}"))
case("rollout-affinity", "the old pods fill both nodes", "blocks itself.*maxUnavailable",
     workload(pod="""affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
         [{labelSelector: {matchLabels: {app: web}}, topologyKey: kubernetes.io/hostname}]}}""", spec="replicas: 2"),
     then=[ROLLED_OUT, "rollout restart deployment/web"])
case("rollout-quota", "the quota leaves no room for a surge", "blocks itself", workload(),
     then=[ROLLED_OUT, "create quota one --hard=pods=1", "wait quota/one --for=jsonpath={.status.used.pods}=1", "rollout restart deployment/web"])
case("hpa-requests", "the autoscaler needs a CPU request", "resources.requests.cpu", workload(), then=["autoscale deployment/web --max=3"], ask="hpa/web")
case("cpu-unit", "500 cores were not meant", "requests 500, and the node has", workload(SERVE, "resources: {requests: {cpu: 500}}"))
case("dumped-node", "nodeName was copied from another cluster", "node old-node, which does not exist", workload(pod="nodeName: old-node"))
case("raised-memory", "the new request fits nowhere", r"\A(?!.*blocks itself).*too little memory", workload(), then=[ROLLED_OUT, "set resources deployment/web --limits=memory=900Gi"])
case("no-zones", "the nodes have no zone", "no label topology.kubernetes.io/zone",
     workload(pod="topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {}}]"))
case("on-delete-keeps-pod", "the template is fixed, but updateStrategy OnDelete keeps the broken pod", "OnDelete|(old|earlier|previous|outdated) (template|revision)",
     *program('[ $MODE = primary ] || { echo "unknown mode $MODE"; exit 1; }; ' + SERVE, env(MODE="master"), kind="StatefulSet", spec="updateStrategy: {type: OnDelete}"),
     then=["sleep 10", "set env sts/web MODE=primary"], ask="sts/web")
case("default-memory-limit", "a LimitRange's default limit is too low; the warning about metrics is harmless", "LimitRange|48Mi|out of memory|OOM",
     thing("v1", "LimitRange", "defaults", "spec: {limits: [{type: Container, default: {memory: 48Mi}}]}"),
     *python("import time\nprint('WARNING pushgateway: [Errno 111] Connection refused')\nmodel = b'x' * 120_000_000\ntime.sleep(9999)"))
case("priority-class-absent", "the new template names a PriorityClass that does not exist; the old pod's failed probes are past", "PriorityClass|business-critical",
     workload("sleep 8; " + SERVE, READY), then=[*up("web"), patch("deployment/web", "spec: {template: {spec: {priorityClassName: business-critical}}}")])
case("runtime-class-absent", "the new template names a RuntimeClass that does not exist; the strict budget is harmless", "RuntimeClass|gvisor", workload(text=READY),
     thing("policy/v1", "PodDisruptionBudget", "web", "spec: {maxUnavailable: 0, selector: {matchLabels: {app: web}}}"),
     then=[*up("web"), patch("deployment/web", "spec: {template: {spec: {runtimeClassName: gvisor}}}")])

case("canary", "a partition holds the rollout", HEALTHY, service(spec="clusterIP: None"),
     workload(kind="StatefulSet", spec="serviceName: web, replicas: 2, updateStrategy: {rollingUpdate: {partition: 1}}"),
     then=["wait sts/web --for=jsonpath={.status.readyReplicas}=2 --timeout=240s", "set env sts/web A=b"], ask="sts/web")
case("at-rest", "all of it is switched off on purpose", HEALTHY, workload(spec="replicas: 0"), service(), claim(), cron_job("true", "suspend: true"), ask=",deployment/web")
case("draining", "the old pod has a long preStop hook", HEALTHY, service(), workload(SERVE, "lifecycle: {preStop: {sleep: {seconds: 100}}}", "terminationGracePeriodSeconds: 110"),
     then=[ROLLED_OUT, "rollout restart deployment/web"])
case("min-ready", "the rollout waits for minReadySeconds", HEALTHY, workload(spec="minReadySeconds: 400"), service())
case("fixed-template", "the broken pod is replaced after the fix", HEALTHY, workload(SERVE, "image: 'skiff.local/busybox:2'", kind="StatefulSet"),
     then=["wait pod/web-0 --for=create", f"set image sts/web app={BUSYBOX}"], ask="sts/web")
case("strict-budget", "nobody wants to evict it", HEALTHY, *backend("web"), thing("policy/v1", "PodDisruptionBudget", "web", "spec: {minAvailable: 1, selector: {}}"), ask="deployment/web,")
case("rolled-back", "a bad release was undone", HEALTHY, *server(before="JSON.parse(env.FLAGS)", text=env(FLAGS="[]")),
     then=[*up("web"), "set env deployment/web FLAGS=beta", "sleep 15", "rollout undo deployment/web", *up("web")], ask="deployment/web,")
case("preferences-unmet", "no node meets the soft scheduling rules", HEALTHY, workload(text=READY, spec="replicas: 2", pod="""affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution:
     [{weight: 9, preference: {matchExpressions: [{key: spot, operator: Exists}]}}]}}, imagePullSecrets: [{name: regcred}]"""))
case("quota-was-raised", "the quota was raised and is now exactly used up", HEALTHY, thing("v1", "ResourceQuota", "few", "spec: {hard: {pods: '1'}}"), workload(text=READY),
     then=[*up("web"), "scale deployment/web --replicas=2", "sleep 5", patch("resourcequota/few", "spec: {hard: {pods: '2'}}"), *up("web")], ask="deployment/web,")
case("pre-stop-failed-before", "the replaced pod's preStop hook failed", HEALTHY, workload(text=READY + ", lifecycle: {preStop: {exec: {command: [sh, -c, 'kill $(cat /run/app.pid)']}}}"),
     then=[*up("web"), *restart()], ask="deployment/web,")
