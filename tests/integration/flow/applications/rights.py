"""RBAC, users and capabilities."""
from programs import *

case("rbac", "it may not list pods, and logs nothing", "ServiceAccount default has no Role that lets it list pods",
     workload(api_client("/api/v1/namespaces/NAMESPACE/pods", "")))
case("rbac-hidden", "a viewer does not learn of denied requests", r"\A(?!.*list secrets).*exits with code 1",
     *grant("apiGroups: ['', apps], resources: ['*'], verbs: [get, list]", "name: viewer, namespace: NAMESPACE"),
     job(api_client("/api/v1/secrets", ""), spec="backoffLimit: 0"), ask="--as=system:serviceaccount:NAMESPACE:viewer")
case("binding-namespace", "the binding names another namespace", "namespace default instead",
     *grant("apiGroups: [''], resources: [pods], verbs: [list]", "name: default, namespace: default"), workload(api_client("/api/v1/namespaces/NAMESPACE/pods")))
case("net-admin", "it needs a capability", "SIOCSIFMTU: Operation not permitted.*ip link set", workload(init=[container("ip link set lo mtu 1400", name="tune")]))
case("api-group", "the Role has the wrong API group", "deployments.apps.*allows only", *grant("apiGroups: [''], resources: [deployments], verbs: [list]"),
     job(api_client("/apis/apps/v1/namespaces/NAMESPACE/deployments"), spec="backoffLimit: 0"), ask="job/task")
case("verb-typo", "the Role's verb has a typo", "list pods.*lists", *grant("apiGroups: [''], resources: [pods], verbs: [lists]"), job(api_client(PODS), spec="backoffLimit: 0"), ask="job/task")
case("fixed-namespace", "it asks in another namespace than its Role's", "applies only within", *grant("apiGroups: [''], resources: [pods], verbs: [list]"),
     job(api_client("/api/v1/namespaces/default/pods"), spec="backoffLimit: 0"), ask="job/task")
case("inherited-user", "the init container inherits runAsUser", "runAsUser",
     workload(pod="securityContext: {runAsUser: 1001}", init=[container("ip link set lo mtu 1400", "securityContext: {capabilities: {add: [NET_ADMIN]}}", "net")]))
case("root-exporter", "the second container would run as root", "container metrics.*runAsUser",
     workload(IDLE, "securityContext: {runAsUser: 1001}", "securityContext: {runAsNonRoot: true}", beside=[container(IDLE, name="metrics")]))
case("chown-dropped", "chown needs a capability that is dropped", "capabilities", workload("chown 999 /d && " + IDLE, mount("/d") + ", securityContext: {capabilities: {drop: [ALL]}}", SCRATCH))
case("restricted-init", "Pod Security forbids the init container", "Pod Security.*privileged",
     workload(spec="replicas: 0", init=[container("true", "securityContext: {privileged: true}", "sysctl")]),
     then=["label ns cause-restricted-init pod-security.kubernetes.io/enforce=baseline", "scale deployment/web --replicas=1"])
case("home-directory", "the image is made for root", "runAsUser", workload("mkdir /.local && " + IDLE, "", "securityContext: {runAsUser: 1000}"))
case("hook-order", "the migration runs before its ServiceAccount exists", "ServiceAccount does not exist", job("true", pod="serviceAccountName: app"), ask="job/task")
case("nginx-capabilities", "nginx starts as root without capabilities", "capabilit", workload("", "image: 'nginx:1', securityContext: {capabilities: {drop: [ALL]}}"), service())
case("token-needed", "the token is turned off", "automountServiceAccountToken",
     workload("test -s /var/run/secrets/kubernetes.io/serviceaccount/token || exec cat /var/run/secrets/kubernetes.io/serviceaccount/token; " + IDLE, "",
              "automountServiceAccountToken: false"))
case("token-audience", "the projected token is for another audience than the API", "audience|Unauthorized|\\b401\\b",
     *grant("apiGroups: [''], resources: [pods], verbs: [list]"),
     workload(api_client("/api/v1/namespaces/NAMESPACE/pods"), mount("/var/run/secrets/kubernetes.io/serviceaccount"),
              volume("projected: {sources: [{serviceAccountToken: {path: token, audience: vault}}, {configMap: {name: kube-root-ca.crt}}]}")))
case("role-lacks-subresource", "the Role covers deployments, but not deployments/scale", "deployments.apps/scale", *grant("apiGroups: [apps], resources: [deployments], verbs: ['*']"),
     *kube("const r = await api('/apis/apps/v1/namespaces/NAMESPACE/deployments/web/scale'); console.log(r.ok ? 'scale checked' : JSON.stringify({level: 'error', msg: 'reconcile', err: (await r.json()).message}))"), then=up("web"))
case("seccomp-profile-absent", "the Localhost seccomp profile is not on the node", "seccomp(?!-)|audit\\.json",
     workload(pod="securityContext: {seccompProfile: {type: Localhost, localhostProfile: profiles/audit.json}}"))
case("lease-name-not-granted", "resourceNames lists another Lease; the kubeconfig warning is harmless", "resourceNames|leases|shop-leader", thing("coordination.k8s.io/v1", "Lease", "shop-leader"),
     *grant("apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [controller-leader], verbs: [get, update]"),
     *kube("if (!global.told) console.error(global.told = 'W1231 10:00:00.000112       1 client_config.go:618] Neither --kubeconfig nor --master was specified.  Using the inClusterConfig.  This might not work.'); "
           "const r = await api('/apis/coordination.k8s.io/v1/namespaces/NAMESPACE/leases/shop-leader'), b = await r.json(); "
           "if (!r.ok) console.error(`E1231 ${new Date().toISOString().slice(11, 23)}000       1 leaderelection.go:332] error retrieving resource lock NAMESPACE/shop-leader: ${b.message}`)"), then=up("web"))
case("sysctl-not-allowed", "the kubelet does not allow the unsafe sysctl", "somaxconn|SysctlForbidden",
     job("echo done", pod="securityContext: {sysctls: [{name: net.core.somaxconn, value: '4096'}]}", spec="backoffLimit: 1"), ask="job/task")
