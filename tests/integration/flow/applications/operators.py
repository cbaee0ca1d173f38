"""Custom resources and their operators, admission webhooks, Helm releases, and two faults at once."""

from manifests import BUSYBOX, CLAIMED, FROM_SECRET, FROM_SETTINGS, HEALTHY, IDLE, QUICK_DNS, READY, SERVE
from manifests import case, claim, container, env, grant, ingress, job, mount, policy, polls, probe, secret, service, settings, thing
from manifests import volume, workload
from programs import edit, kube, mounted, node, patch, tcp, up

GROUP = "NAMESPACE.example.com"
ORDERS = f"databases.{GROUP}/orders"
DATABASES = f"/apis/{GROUP}/v1/namespaces/NAMESPACE/databases"
RIGHTS = f"apiGroups: [{GROUP}], resources: [databases, databases/status], verbs: ['*']"
RECONCILE = f"""for (const item of (await (await api('{DATABASES}')).json()).items)
    await api('{DATABASES}/' + item.metadata.name + '/status', 'PATCH',
        JSON.stringify({{status: {{conditions: [{{type: 'Ready', status: 'True'}}]}}}}))"""
LEASE = """const r = await api('/apis/coordination.k8s.io/v1/namespaces/NAMESPACE/leases/keeper');
    if (!r.ok) throw Error((await r.json()).message)"""


def definition(kind="Database", status=True):
    plural = kind.lower() + "s"
    return thing(
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        f"{plural}.{GROUP}",
        f"""spec: {{group: {GROUP}, scope: Namespaced,
        names: {{kind: {kind}, plural: {plural}}},
        versions: [{{name: v1, served: true, storage: true, subresources: {{{'status: {}' * status}}},
        schema: {{openAPIV3Schema: {{type: object, x-kubernetes-preserve-unknown-fields: true}}}}}}]}}""",
    )


def custom(text="spec: {size: 1}", name="orders", kind="Database"):
    return thing(f"{GROUP}/v1", kind, name, text)


def not_ready(reason, message):
    return f"status: {{conditions: [{{type: Ready, status: 'False', reason: {reason}, message: '{message}'}}]}}"


def operator(code=RECONCILE, **more):
    return (
        definition(),
        thing("v1", "ServiceAccount", "keeper"),
        *grant(RIGHTS, "name: keeper, namespace: NAMESPACE"),
        *kube(code, name="keeper", pod="serviceAccountName: keeper", **more),
    )


def webhook(rule="apiGroups: [''], resources: [pods], operations: [CREATE]", bundle="CERTIFICATE_A", apps="web", on_failure="Fail"):
    return thing(
        "admissionregistration.k8s.io/v1",
        "ValidatingWebhookConfiguration",
        "NAMESPACE",
        f"""webhooks: [{{
        name: {GROUP}, sideEffects: None,
        admissionReviewVersions: [v1], timeoutSeconds: 5, failurePolicy: {on_failure}, rules: [{{apiVersions: ['*'], {rule}}}],
        namespaceSelector: {{matchLabels: {{kubernetes.io/metadata.name: NAMESPACE}}}},
        objectSelector: {{matchExpressions: [{{key: app, operator: In, values: [{apps}]}}]}},
        clientConfig: {{caBundle: {bundle}, service: {{name: guard, namespace: NAMESPACE}}}}}}]""",
    )


def guard(before="", change="[]"):
    code = f"const patch = {change}; " + before + """; require('https').createServer(
        {key: fs.readFileSync('/tls/key'), cert: fs.readFileSync('/tls/crt')}, async (req, res) => {
        const review = await require('stream/consumers').json(req); res.setHeader('content-type', 'application/json');
        const change = patch.length ? {patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch))} : {};
        res.end(JSON.stringify({...review, response: {uid: review.request.uid, allowed: true, ...change}})) }).listen(8080)"""
    return (
        thing("v1", "Secret", "guard", data={"key": "KEY_A", "crt": "CERTIFICATE_A"}),
        service("guard", "port: 443, targetPort: 8080"),
        *mounted(node(code, tcp(), "guard"), "/tls", "secret: {secretName: guard}"),
    )


def hook(when, script):
    return edit(job(script, spec="backoffLimit: 0"), "metadata.annotations", {"helm.sh/hook": when})


def kept(failed_hook):
    failed_hook["metadata"]["annotations"]["helm.sh/hook-delete-policy"] = "hook-succeeded"
    return failed_hook


def helm(flags, *objects):
    return {"helm": flags, "objects": objects}


def budget(spec):
    return thing("policy/v1", "PodDisruptionBudget", "web", f"spec: {{selector: {{matchLabels: {{app: web}}}}, {spec}}}")


case(
    "operator-lease",
    "the operator may not read its Lease, so it never acts",
    "keeper.*get leases",
    *operator(f"{LEASE}; {RECONCILE}"),
    thing("coordination.k8s.io/v1", "Lease", "keeper"),
    then=[custom()],
    ask=ORDERS + ",",
)
case(
    "operator-crashes",
    "the operator exits at its start",
    "keeper.*unknown flag",
    *operator("console.error('unknown flag: --zap'); process.exit(2)"),
    then=[custom()],
    ask=ORDERS,
)
case(
    "operator-off",
    "the operator is scaled to 0",
    r"\A(?!.*same goes).*Deployment keeper is scaled to 0.*Database orders, Database users",
    *operator(spec="replicas: 0"),
    then=[custom(), custom(name="users")],
    ask="",
)
case(
    "operator-elsewhere",
    "the operator watches another namespace",
    "WATCH_NAMESPACE=billing",
    *operator("console.log('no changes')"),
    then=["set env deployment/keeper WATCH_NAMESPACE=billing", *up("keeper"), custom()],
    ask=ORDERS,
)
case(
    "operator-waits-for-lease",
    "a pod that is gone holds the operator's Lease for an hour",
    "held by keeper-old.*not one of its pods",
    *operator("console.log('attempting to acquire leader lease')"),
    thing("coordination.k8s.io/v1", "Lease", "keeper", "spec: {holderIdentity: keeper-old, leaseDurationSeconds: 3600}"),
    then=[custom()],
    ask=ORDERS,
)
case(
    "operator-absent",
    "only the definition is installed",
    "not written any status.*No Deployment",
    definition(),
    then=[custom()],
    ask=ORDERS,
)
case(
    "operator-keeps-finalizer",
    "the operator that should remove the finalizer cannot start",
    r"\A(?!.*Command).*keeper.*unknown flag",
    *operator("console.error('unknown flag: --zap'); process.exit(2)"),
    then=[custom(name=f"orders, finalizers: [{GROUP}/cleanup]"), f"delete {ORDERS} --wait=false"],
    ask=ORDERS,
)
case(
    "secret-from-certificate",
    "the Secret is to come from a Certificate, whose Issuer is missing",
    "Certificate tls.*no Issuer.*issuerRef",
    definition("Certificate", False),
    definition("Issuer"),
    workload(pod=volume("secret: {secretName: web-tls}"), text=mount("/tls")),
    then=[
        custom(
            "spec: {secretName: web-tls, issuerRef: {name: company}}, " + not_ready("IssuerNotFound", "there is no Issuer company"),
            "tls",
            "Certificate",
        )
    ],
    ask="deployment/web,",
)
case(
    "issuer-not-ready",
    "the Certificate waits for an Issuer that has failed",
    "Issuer company.*cannot register",
    definition("Certificate", False),
    definition("Issuer", False),
    then=[
        custom(not_ready("RegistrationFailed", "cannot register the account"), "company", "Issuer"),
        custom(
            "spec: {issuerRef: {name: company}}, " + not_ready("Pending", "the issuer is not ready, so signing failed"),
            "tls",
            "Certificate",
        ),
    ],
    ask=f"certificates.{GROUP}/tls",
)
case(
    "depends-on",
    "the resource depends on another, which refers to one that has failed",
    "Issuer company.*no such branch",
    definition(status=False),
    definition("Issuer", False),
    then=[
        custom(not_ready("Failed", "no such branch"), "company", "Issuer"),
        custom(f"spec: {{resourceRefs: [{{apiVersion: {GROUP}/v1, kind: Issuer, name: company}}]}}, " + not_ready("Wait", "a"), "base"),
        custom("spec: {dependsOn: [{name: base}]}, " + not_ready("Wait", "b")),
    ],
    ask=ORDERS,
)
case(
    "scaler-fails",
    "a custom autoscaler leaves the Deployment at 0",
    "Scaler web.*cannot read the queue",
    definition("Scaler", False),
    workload(spec="replicas: 0"),
    then=[custom("spec: {scaleTargetRef: {name: web}}, " + not_ready("CheckFailed", "cannot read the queue"), "web", "Scaler")],
)
case(
    "claim-held-by-pod",
    "the StatefulSet's claim is being deleted, and another pod uses it",
    "data-web-0 is being deleted.*pod backup",
    edit(claim(), "metadata.name", "data-web-0"),
    workload(name="backup", pod=volume("persistentVolumeClaim: {claimName: data-web-0}"), text=mount("/data")),
    then=[*up("backup"), "delete pvc/data-web-0 --wait=false", edit(workload(kind="StatefulSet"), "spec.volumeClaimTemplates", [claim()])],
    ask="sts/web",
)
case(
    "webhook-other-ca",
    "the caBundle is of another certificate",
    "not signed by a CA in its caBundle",
    *guard(),
    then=[*up("guard"), webhook(bundle="CERTIFICATE_B"), "sleep 2", workload()],
)
case(
    "webhook-own-pods",
    "the webhook has to admit its own pod",
    "the webhook's own pods.*Exempt",
    *guard(),
    then=[
        *up("guard"),
        webhook(apps="web, guard"),
        "scale deployment/guard --replicas=0",
        "wait pod -l app=guard --for=delete --timeout=120s",
        "scale deployment/guard --replicas=1",
        workload(),
    ],
    ask="deployment/web,deployment/guard,",
)
case(
    "webhook-name-twice",
    "another configuration, which does not apply, has a webhook of that name",
    "not signed by a CA in its caBundle",
    *guard(),
    edit(edit(webhook(apps="other"), "metadata.name", "NAMESPACE-a"), "webhooks.0.clientConfig.service.name", "gone"),
    then=[*up("guard"), edit(webhook(bundle="CERTIFICATE_B"), "metadata.name", "NAMESPACE-b"), "sleep 2", workload()],
)
case(
    "webhook-crashes",
    "the webhook's server exits",
    "guard.*no policy file",
    *guard("throw Error('no policy file')"),
    then=[webhook(), "sleep 2", workload()],
)
case(
    "webhook-left-over",
    "the webhook's Service has been removed",
    "Service NAMESPACE/guard, which does not exist",
    then=[webhook(), "sleep 2", workload()],
)
case(
    "hook-fails",
    "the pre-upgrade hook fails, and the old version runs",
    "task.*column exists.*pre-upgrade hook",
    then=[helm("install --wait", workload()), helm("upgrade", workload(IDLE), hook("pre-upgrade", "echo error: column exists; exit 1"))],
    ask="deployment/web,",
)
case(
    "hook-left-behind",
    "the corrected hook cannot be created, because the failed one is kept",
    "left from before revision 3",
    then=[
        helm("install", workload()),
        helm("upgrade", workload(), kept(hook("pre-upgrade", "exit 1"))),
        "sleep 2",
        helm("upgrade", workload(), kept(hook("pre-upgrade", "true"))),
    ],
)
case(
    "hook-before-install",
    "the pre-install hook fails, so the Deployment is never created",
    "task.*no database.*pre-install hook",
    then=[helm("install", workload(), hook("pre-install", "echo error: no database; exit 1"))],
)
case(
    "hook-after-wait",
    "the pod waits for a post-install hook, which waits for the pod",
    "init container.*Helm release shop, which has failed",
    then=[
        helm(
            "install --wait --timeout=30s",
            workload(init=[container("until false; do echo no schema yet; sleep 3; done", name="wait")]),
            hook("post-install", "true"),
        )
    ],
)
case(
    "budget-with-job",
    "the budget also selects a Job's pod, so it cannot count",
    r"\A(?!.*relax).*SyncFailed.*Job task",
    workload(spec="replicas: 2"),
    edit(job(IDLE), "spec.template.metadata.labels", {"app": "web"}),
    budget("maxUnavailable: 1"),
    ask="pdb/web",
)
case(
    "budget-with-broken-pod",
    "the budget allows nothing, because a pod cannot start",
    "cannot be pulled",
    workload(),
    budget("minAvailable: 1"),
    workload(text="image: 'skiff.local/busybox:2'", name="next", app="web"),
    ask="pdb/web",
)
case(
    "autoscaler-foreign-pod",
    "the target's selector also matches a pod without a request",
    "of Deployment mailer has none",
    workload(text="resources: {requests: {cpu: 5m}}"),
    workload(name="mailer", app="web"),
    then=["autoscale deployment/web --max=3"],
    ask="hpa/web",
)
case(
    "hook-needs-account",
    "the hook's ServiceAccount is created only after it",
    "ServiceAccount does not exist.*pre-install hook",
    then=[
        helm(
            "install --timeout=15s",
            thing("v1", "ServiceAccount", "shop"),
            edit(hook("pre-install", "true"), "spec.template.spec.serviceAccountName", "shop"),
        )
    ],
    ask="",
)
case(
    "webhook-adds-container",
    "an injected container's image is missing",
    "container mesh.*not from its workload's template",
    *guard(change=f"[{{op: 'add', path: '/spec/containers/-', value: {{name: 'mesh', image: '{BUSYBOX}0'}}}}]"),
    then=[*up("guard"), edit(webhook(), "kind", "MutatingWebhookConfiguration"), "sleep 2", workload()],
)

LEVEL = "env: [{name: LEVEL, valueFrom: {configMapKeyRef: {name: settings, key: level}}}]"
case(
    "two-node-name-key",
    "nodeName keeps the claim unbound, and a key is missing",
    "nodeName bypasses",
    claim(),
    settings({"LEVEL": "info"}),
    workload(text=f"{mount('/data')}, {LEVEL}", pod=f"nodeName: worker-1, {CLAIMED}"),
    also="the key level",
)
case(
    "two-image-secret",
    "the tag is wrong, and a Secret is missing",
    "cannot be pulled",
    workload(text=f"image: 'skiff.local/busybox:2', {FROM_SECRET}"),
    also="Secret private",
)
case(
    "two-claim-selector",
    "the claim is missing, and no node has the label",
    "data, which does not exist",
    workload(pod=f"{CLAIMED}, nodeSelector: {{disk: ssd}}"),
    also="no label disk=ssd",
)
case(
    "two-class-key",
    "the claim's StorageClass and a Secret's key are missing",
    "StorageClass fast",
    claim("storageClassName: fast"),
    secret(word="a"),
    workload(text="env: [{name: A, valueFrom: {secretKeyRef: {name: private, key: login}}}]", pod=CLAIMED),
    also="the key login",
)
case(
    "two-dns-selector",
    "a policy blocks DNS, and the Service's selector is wrong",
    "app=apis",
    workload(name="api"),
    service("api", app="apis"),
    workload(polls("$URL"), env(URL="http://api/"), QUICK_DNS),
    policy("podSelector: {matchLabels: {app: web}}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]"),
    also="does not allow DNS",
)
case(
    "two-probe-target-port",
    "the probe's path and the Service's targetPort are wrong",
    "404",
    workload(text=probe("httpGet: {port: 8080, path: /up}")),
    service(port="port: 80"),
    also="targetPort.*listens on port 8080",
)
case(
    "two-quota-config-map",
    "the quota allows no pod, and a ConfigMap is missing",
    "ResourceQuota",
    thing("v1", "ResourceQuota", "none", "spec: {hard: {pods: '0'}}"),
    then=["wait quota/none --for=jsonpath={.status.used.pods}=0", workload(text=FROM_SETTINGS)],
    also="ConfigMap settings",
)
case(
    "two-finalizer-webhook",
    "the operator is gone, and its webhook refuses the removal of the finalizer",
    "cleanup",
    definition(),
    then=[
        custom(name=f"orders, labels: {{app: web}}, finalizers: [{GROUP}/cleanup]"),
        webhook(f"apiGroups: [{GROUP}], resources: [databases], operations: [UPDATE]"),
        f"delete {ORDERS} --wait=false",
    ],
    ask=ORDERS,
    also="guard, which does not exist",
)

case(
    "operator-works",
    "the operator has marked it ready",
    HEALTHY,
    *operator(),
    then=[custom(), f"wait {ORDERS} --for=condition=Ready --timeout=240s"],
    ask=ORDERS + ",",
)
case(
    "machine-stopped",
    "it is switched off on purpose",
    HEALTHY,
    definition(status=False),
    then=[custom("spec: {running: false}, " + not_ready("NoInstance", "the instance does not exist"))],
    ask=ORDERS + ",",
)
case("budget-unused", "the budget is strict, and nothing is to be evicted", HEALTHY, workload(), budget("minAvailable: 1"), ask="pdb/web")
case(
    "standby-services",
    "a database with one member has no standby for its other Services",
    HEALTHY,
    workload(),
    service(),
    edit(service("web-standby"), "spec.selector", {"app": "web", "role": "standby"}),
    thing("v1", "Service", "web-config", "spec: {clusterIP: None}"),
    ask="deployment/web,",
)
case("parked", "the application is scaled to 0, and keeps its Ingress", HEALTHY, workload(spec="replicas: 0"), service(), ingress(), ask="")
case(
    "release-rolled-back",
    "the failed hook's Job remains after a rollback",
    HEALTHY,
    then=[helm("install", workload()), helm("upgrade", workload(), hook("pre-upgrade", "exit 1")), helm("upgrade --wait", workload())],
    ask="deployment/web,",
)
case("operator-paused", "the resource is paused on purpose", HEALTHY, definition(), then=[custom("spec: {paused: true}")], ask=ORDERS)
case(
    "no-special-nodes",
    "the DaemonSet is for nodes that this cluster does not have",
    HEALTHY,
    workload(kind="DaemonSet", pod="nodeSelector: {gpu: 'yes'}"),
    ask="",
)
case(
    "evicted-once",
    "an evicted pod has been replaced",
    HEALTHY,
    edit(thing("v1", "Pod", "first, labels: {app: web}"), "spec", workload()["spec"]["template"]["spec"]),
    then=[
        "wait pod/first --for=condition=Ready --timeout=240s",
        workload(kind="ReplicaSet"),
        "wait pod/first --for=jsonpath={.metadata.ownerReferences[0].name}=web",
        patch("pod/first --subresource=status", "status: {phase: Failed, reason: Evicted}"),
        "sleep 5",
        "wait rs/web --for=jsonpath={.status.readyReplicas}=1 --timeout=240s",
    ],
    ask="rs/web,",
)
case(
    "webhook-works",
    "the webhook admits the pod",
    HEALTHY,
    *guard(),
    then=[*up("guard"), webhook(), workload()],
    ask="deployment/web,validatingwebhookconfiguration/NAMESPACE",
)
case(
    "webhook-ignored",
    "a webhook without a server is ignored",
    HEALTHY,
    then=[webhook(on_failure="Ignore"), workload()],
    ask="deployment/web,validatingwebhookconfiguration/NAMESPACE",
)
case(
    "release-was-slow",
    "Helm gave up, and the pod became ready later",
    HEALTHY,
    then=[helm("install --wait --timeout=3s", workload("sleep 10; " + SERVE, READY)), *up("web")],
    ask="deployment/web,",
)
case(
    "release-repaired",
    "an upgrade has replaced the failed revision",
    HEALTHY,
    then=[helm("install", workload(), hook("post-install", "exit 1")), "delete job/task", helm("upgrade --wait", workload())],
    ask="deployment/web,",
)
