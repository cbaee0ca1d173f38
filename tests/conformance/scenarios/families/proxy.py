"""A Service whose fields and endpoints change, and who reaches whom after each change.

There are no ties: an address is in one slice at a time, and with session affinity endpoints come one at a time.
"""
WORLD = "proxy"
HOSTS = ["pod-1a", "pod-1b", "pod-2a", "pod-2b", "node-1", "node-2"]
CLIENTS = ["pod-1a", "node-1"]
STATES = ["ready"] * 6 + ["terminating"] * 2 + ["unready", "stopped"]
# Few, because each needs a cluster of its own.
CONFIGS = [{"nftables": {"masqueradeAll": True}, "nodePortAddresses": ["0.0.0.0/0", "::/0"]},
           {"detectLocalMode": "NodeCIDR", "nodePortAddresses": ["192.168.8.0/24"]}]
PORTS = [[{"name": "tcp", "port": 80}, {"name": "udp", "protocol": "UDP", "port": 80}],
         [{"name": "tcp", "port": 65535}, {"name": "udp", "protocol": "UDP", "port": 1}],
         [{"name": "udp", "protocol": "UDP", "port": 80}], [{"name": "tcp", "port": 80}], [{"port": 80}],
         [{"name": "udp", "port": 80}, {"name": "other", "port": 81}]]
SLICE_PORTS = [[{"name": "tcp", "port": 8081}, {"name": "udp", "protocol": "UDP", "port": 8081}],
               [{"name": "tcp", "port": 8080}], [{"port": 8080}], [{"name": "tcp"}, {"name": "udp", "protocol": "UDP", "port": 8080}], []]
RANGES = ["192.168.7.1/32", "192.168.7.0/24", " 192.168.7.8/29 ", "10.244.0.0/16", "0.0.0.0/0", "203.0.113.0/24",
          "fd00:7::1/128", "fd00:244::/32", "::/0"]
FAMILIES = [{"ipFamilyPolicy": "SingleStack"}] * 3 + [{"ipFamilies": ["IPv6"]}, {"ipFamilyPolicy": "RequireDualStack"}]
LABELS = ["service.kubernetes.io/service-proxy-name", "service.kubernetes.io/headless"]


def endpoint(random, host, hinted):
    if not hinted and random.random() < 0.8:
        return f"{host} {random.choice(STATES)}"
    ready, serving, terminating = random.choice([(None, None, None)] * 3 + [(True, True, False)] * 3 + [
        (True, None, True), (False, None, True), (False, True, True), (False, True, False), (False, None, None), (False, False, True)])
    fields = {"at": host, "conditions": {"ready": ready, "serving": serving, "terminating": terminating}}
    if random.random() < 0.15:
        fields["nodeName"] = None if host in CLIENTS else random.choice([None, "node-3"])
    if hinted and random.random() < 0.92:
        numbers = random.choice([[host[-1] if "node" in host else host[-2]]] * 3 + [["1"], ["2"], ["1", "2"], ["3"]])
        fields["hints"] = {key: [{"name": f"{key[3:7].lower()}-{number}"} for number in numbers] for key in hinted}
    return fields


def endpoints_step(random, second=False):
    hosts = HOSTS[1::2] if second else HOSTS[::2]
    hinted = random.choice([[]] * 5 + [["forZones"], ["forNodes"], ["forZones", "forNodes"]])
    count = random.choice([0, 1, 1, 2] if second else [0, 1, 1, 2, 2, 2, 3])
    step = {"endpoints": "a", "are": [endpoint(random, host, hinted) for host in random.sample(hosts, count)]}
    if count and random.random() < 0.1:
        step["are"].append(endpoint(random, random.choice(hosts), hinted))  # often a duplicate
    if second:
        step["slice"] = "b"
    if random.random() < 0.15:
        step["ports"] = random.choice(SLICE_PORTS)
    if random.random() < 0.05:
        step["labels"] = {random.choice(LABELS): ""}
    if random.random() < 0.1:
        step["families"] = [random.choice(["IPv4", "IPv6"])]
    return step


def ingress_step(random):
    entries = [{"ip": "$NET4.1"}, {"ip": "$NET6::1"}, {"ip": "$NET4.2", "ipMode": "Proxy"}, {"ip": "$NET4.3", "ipMode": "VIP"},
               {"hostname": "lb.example.com"}]
    return {"ingress": "a", "is": random.sample(entries, random.choice([0, 1, 2, 2, 3]))}


def spec_change(random, spec):
    """A valid change, which is also applied to `spec`."""
    choices = [{"internalTrafficPolicy": "Cluster" if spec.get("internalTrafficPolicy") == "Local" else "Local"},
               {"externalIPs": random.choice([None, ["$NET4.8"], ["$NET4.8", "$NET6::8"], ["$NET4.1"]])},
               {"ports": random.choice(PORTS)}, {"ipFamilyPolicy": "PreferDualStack"},
               {"type": random.choice(["ClusterIP", "NodePort", "LoadBalancer"]), "loadBalancerSourceRanges": None}]
    if spec["type"] != "ClusterIP" or spec.get("externalIPs"):
        choices += [{"externalTrafficPolicy": "Cluster" if spec.get("externalTrafficPolicy") == "Local" else "Local"}] * 3
    if spec["type"] == "LoadBalancer":
        choices += [{"loadBalancerSourceRanges": random.sample(RANGES, random.randint(0, 3))}] * 2
    change = random.choice(choices)
    spec.update(change)
    if spec["type"] == "ClusterIP" and not spec.get("externalIPs"):
        spec["externalTrafficPolicy"] = change["externalTrafficPolicy"] = None
    return change


def change_step(random, spec):
    draw = random.random()
    if draw < 0.5:
        return endpoints_step(random, draw < 0.15)
    if draw < 0.6 and spec["type"] == "LoadBalancer":
        return ingress_step(random)
    if 0.6 <= draw < 0.64:
        return {"patch": "Service/a", "with": {"metadata": {"labels": {random.choice(LABELS): random.choice(["", "other", None])}}}}
    if 0.64 <= draw < 0.68:
        return {"delete": "EndpointSlice/a-*"}
    return {"patch": "Service/a", "with": {"spec": spec_change(random, spec)}}


def affinity_steps(random):
    """Each client has chosen its endpoint while there was only one to choose."""
    present = [random.choice(HOSTS)]
    yield {"endpoints": "a", "are": present[:]}
    for _ in range(4):
        if len(present) == 3 or len(present) == 2 and random.random() < 0.5:
            present = [random.choice(present)]
        else:
            present.insert(random.randint(0, len(present)), random.choice([host for host in HOSTS if host not in present]))
        yield {"endpoints": "a", "are": present[:]}


def generate(random):
    spec = {"type": random.choice(["ClusterIP", "NodePort", "LoadBalancer", "LoadBalancer"])}
    for _ in range(random.randint(0, 3)):
        spec_change(random, spec)
    spec.update(random.choice(FAMILIES))
    if spec["type"] == "LoadBalancer" and random.random() < 0.2:
        spec["allocateLoadBalancerNodePorts"] = False
    has_affinity = random.random() < 0.15
    if has_affinity:
        seconds = random.choice([None, 600, 86400])
        spec.update(sessionAffinity="ClientIP", sessionAffinityConfig=seconds and {"clientIP": {"timeoutSeconds": seconds}})
    first = [{"create": {"kind": "Service", "name": "a", "spec": dict(spec)}}]
    first += [ingress_step(random)] if spec["type"] == "LoadBalancer" else []
    if has_affinity:
        steps = list(affinity_steps(random))
    else:
        steps = [endpoints_step(random)] + [change_step(random, spec) for _ in range(4)]
    steps[0] = {"together": first + steps[:1]}
    if random.random() < 0.2:
        steps.append({"delete": "Service/a"})
    draw, head = random.random(), {"world": WORLD}
    if draw < 0.1:
        index = random.randrange(1, len(steps))
        steps[index] = {"restart": "kube-proxy", "meanwhile": [steps[index]]}
    elif draw < 0.3 and "DualStack" not in str(steps):  # on all addresses, 1.34's two families race for the health check port
        head["cluster"] = {"config": random.choice(CONFIGS)}
    return {**head, "steps": steps}
