"""NetworkPolicies."""
from programs import *

case("ingress-policy", "a policy keeps the ingress controller out", "NetworkPolicy fence drops",
     *backend("web"), ingress(), policy("podSelector: {}, ingress: [{from: [{podSelector: {}}]}]"), ask=EVERY_WAY)
case("egress-dns", "the egress policy forgets DNS", "fence does not allow DNS", policy("podSelector: {}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]"),
     *backend(), workload("sleep 3; wget -qO- http://api && sleep 9999", "", QUICK_DNS))
case("blocked-client", "asked about the server", "NetworkPolicy fence drops", *backend(), workload(polls("http://api/")),
     policy("podSelector: {}, ingress: [{from: [{podSelector: {matchLabels: {app: other}}}]}]"), ask="service/api,deployment/api")
case("policy-label", "the policy admits another label", "NetworkPolicy fence drops", *backend(), workload(polls("http://api/")),
     policy("podSelector: {matchLabels: {app: api}}, ingress: [{from: [{podSelector: {matchLabels: {app: frontend}}}]}]"))
case("dns-tcp-only", "the DNS rule is for TCP only", "does not allow DNS.*UDP", *backend(), workload(polls("http://api/"), "", QUICK_DNS),
     policy("podSelector: {}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}, {ports: [{port: 53}]}]"))
case("egress-api", "the egress policy blocks the API server", "NetworkPolicy fence", workload("nc -w 5 $KUBERNETES_SERVICE_HOST 443 || exit; sleep 9999"),
     policy("podSelector: {}, policyTypes: [Egress], egress: [{to: [{namespaceSelector: {}}]}]"))
case("peer-egress", "the policy allows ingress between peers, but no egress", "NetworkPolicy fence drops.*egress", service(spec="clusterIP: None"),
     workload("echo hi >index.html; httpd -p 8080; " + polls("http://web-0.web:8080/"), kind="StatefulSet", spec="serviceName: web, replicas: 2"),
     policy("podSelector: {}, ingress: [{from: [{podSelector: {}}]}], egress: [{ports: [{port: 53, protocol: UDP}]}]"), ask="sts/web")
case("dns-label", "the DNS rule names a label that kube-system lacks", "does not allow DNS", *backend(), workload(polls("http://api/"), "", QUICK_DNS),
     policy("podSelector: {}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}, {namespaceSelector: {matchLabels: {name: kube-system}}}]}]"))
case("policy-service-port", "the policy names the Service's port", "Policies use the pod's port", *backend("web"), policy("podSelector: {}, ingress: [{ports: [{port: 80}]}]"), ask="service/web")
case("joined-selectors", "a missing dash joins two selectors", "both must match", *backend(), workload(polls("http://api/")),
     policy("podSelector: {matchLabels: {app: api}}, ingress: [{from: [{namespaceSelector: {matchLabels: {team: edge}}, podSelector: {matchLabels: {app: web}}}]}]"))
case("egress-service-range", "the egress rule allows the Services' range, but policies see the pod's address", "ipBlock|NetworkPolicy fence|10\\.96\\.0\\.0", *backend(), *calls(),
     policy("podSelector: {matchLabels: {app: web}}, policyTypes: [Egress], egress: [{ports: [{port: 53, protocol: UDP}]}, {to: [{ipBlock: {cidr: 10.96.0.0/16}}]}]"), then=BOTH)
case("monitoring-policy-isolates", "a policy meant to open the metrics port closes all others; the client's egress policy is harmless", "allow-metrics", *backend(), *calls(),
     policy("podSelector: {matchLabels: {app: api}}, ingress: [{ports: [{port: 9090}]}]", "allow-metrics"),
     policy("podSelector: {matchLabels: {app: web}}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}, {ports: [{port: 53, protocol: UDP}]}]", "restrict-egress"), then=BOTH)

case("tight-policies", "the policies allow what is needed", HEALTHY, *backend(), workload(polls("http://api/")), policy("podSelector: {}, policyTypes: [Ingress, Egress]"),
     policy("podSelector: {}, ingress: [{from: [{podSelector: {}}]}], egress: [{to: [{podSelector: {}}]}, {ports: [{port: 53, protocol: UDP}]}]", "allow"), ask="")
case("policy-lifted", "a policy blocked a client for a while, which is silent when it succeeds", HEALTHY, *backend(), policy("podSelector: {matchLabels: {app: api}}"),
     *node(ticks("await (await fetch(env.API, {signal: AbortSignal.timeout(3000)})).text()"), env(API="http://api/")),
     then=[*up("api", "web"), "sleep 15", patch("networkpolicy/fence", "spec: {ingress: [{from: [{podSelector: {}}]}]}")], ask="deployment/web,")
