"""Extreme and colliding values for a field of the schema. Not all are valid there; the apiserver decides."""
import ipaddress
import json
import re
from pathlib import Path

INT32, INT64 = 2**31 - 1, 2**63 - 1
# Seconds at which milliseconds or nanoseconds no longer fit in 32 or 64 bits, and the ends of the usual types.
NUMBERS = [-INT64 - 1, -INT32 - 1, -1, 0, 1, 2, 100, 511, 65535, 65536, 2147484, 4294968, 2**30, INT32 - 1, INT32, 2**31, 2**32,
           9223372037, 2**53 + 1, INT64 // 1000 + 1, INT64 - 1, INT64]
QUANTITIES = ["0", "1n", "1m", "1", "999999999n", "2Gi", "2147483648", "92233720368548", "9223372036854776", "7Ei", "8Ei", str(INT64),
              f"{INT64}m", "1e19", "1e100", "9" * 40]
RESOURCES = ["cpu", "memory", "cpu", "memory", "ephemeral-storage", "hugepages-2Mi", "hugepages-4Ei", "hugepages-1", "a.io/b", "storage"]
TIMES = ["0001-01-01T00:00:01", "1970-01-01T00:00:00", "2262-04-12T00:00:00", "9999-12-31T23:59:59"]
DURATIONS = ["0s", "1ns", "-1s", "2562047h", "-2562047h"]
PERCENTAGES = ["0%", "1%", "100%", "101%", f"{INT32}%", f"{INT64}%", "9" * 30 + "%"]
TEXTS = ["a", "0", "x" * 15, "x" * 63, ".".join(["x" * 63] * 3 + ["x" * 61]), "x" * 5000, "x" * 200000, "%s%n%s", "\"'; {}\\\n#", "\0", "é"]
PATHS = ["/", ".", "/dev", "/proc", "/etc/hosts", "/a/a", "x" * 255, "x" * 300, "d/" * 1500 + "d", "/d" * 1500, "d/" * 50000 + "d"]
ADDRESSES = ["0.0.0.0", "255.255.255.255", "192.0.2.1", "224.0.1.1", "::", "2001:db8::1", "2001:DB8:0::1", "::ffff:192.0.2.1"]
RANGES = ["0.0.0.0/0", "0.0.0.0/1", "10.0.0.0/8", "10.0.0.0/9", "10.255.255.255/32", "255.255.255.255/32", "::/0", "ffff::/16",
          " 10.0.0.0/8 "]
BY_NAME = {
    "schedule": ["@every 5s", "@every 2562047h", "0 0 30 2 *", "0 0 29 2 1", "*/2147483647 * * * *", "0-59," * 5000 + "0 * * * *"],
    "timeZone": ["Pacific/Kiritimati", "Etc/GMT+12", "Australia/Lord_Howe"],
    "succeededIndexes": ["0", f"0-{INT32 - 1}"],
    "topologyKey": ["kubernetes.io/hostname", "kubernetes.io/os"],
    "key": ["app", "k", "kubernetes.io/hostname", "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"],
    "nodeName": ["worker-1", "worker-2", "cp-1", "absent"],
    "value": [*TEXTS, "$(A)" * 20000, "$(" * 100000],
}
# What makes the items of a list differ.
IDENTITIES = {"name", "key", "path", "mountPath", "port", "containerPort", "ip", "cidr", "host", "hostname", "prefix", "topologyKey",
              "uid", "addresses", "app", "conditionType"}
ROOT = Path(__file__).parents[3]


def annotation_keys():
    """Those that the components read."""
    sources = [file for directory in ("controller-manager", "kubelet", "kube-proxy", "scheduler", "common")
               for file in (ROOT / directory).rglob("*.[ch]")]
    keys = {key for file in sources for key in re.findall(r'"([a-z.-]+\.io/[a-z.-]+)"', file.read_text())}
    ingress = re.findall(r'^    \{"([a-z-]+)", [A-Z]', (ROOT / "common/ingress/annotations.c").read_text(), re.M)
    return sorted(keys), [f"nginx.ingress.kubernetes.io/{name}" for name in ingress]


def numbered(value, n):
    """A value like this one that differs for each n."""
    if value is None:
        return None
    if isinstance(value, list):
        return [numbered(item, n) for item in value]
    if isinstance(value, dict):
        return {key: numbered(item, n) if key in IDENTITIES or isinstance(item, dict) or is_list_of_structs(item) else item
                for key, item in value.items()}
    if isinstance(value, int):
        return n % 65535 + 1
    if match := re.fullmatch(r"\d+\.\d+\.\d+\.\d+(/\d+)?", value):
        return f"{ipaddress.IPv4Address('10.128.0.0') + 2 * n}{'/32' if match[1] else ''}"
    return f"{value}{n}"


def is_list_of_structs(value):
    return isinstance(value, list) and value and isinstance(value[0], dict)


class Values:
    """taken: the addresses and ports that others use."""

    def __init__(self, random, taken):
        self.random, self.taken = random, taken

    def number(self, field, limit):
        low = int(field.attributes.get("min", int(field.attributes.get("above", -limit - 2)) + 1))
        high = int(field.attributes.get("max", limit))
        if field.name.lower().endswith("port"):
            return self.random.choice([1, 80, 30000, 32767, 65535, *self.taken["ports"]])
        return self.random.choice([high, high, low, *(n for n in NUMBERS if low <= n <= high)])

    def text(self, field):
        listed = field.attributes.get("enum") or field.attributes.get("values") or field.attributes.get("published")
        if listed:
            return self.random.choice(listed.split(",")).partition("@")[0]
        if re.search(r"(^ip|IPs?|^addresses|^nameservers)$", field.name):
            return self.random.choice(self.random.choice([ADDRESSES, self.taken["addresses"]]))
        if field.name in ("cidr", "except", "loadBalancerSourceRanges"):
            return self.random.choice(RANGES)
        if re.search(r"([pP]ath|Dir|PathExpr)$", field.name):
            return self.random.choice(PATHS)
        longest = ["x" * int(field.attributes["max-length"])] if "max-length" in field.attributes else []
        return self.random.choice(BY_NAME.get(field.name, TEXTS) + longest)

    def scalar(self, field, kind):
        choose = self.random.choice
        return {
            "int32": lambda: self.number(field, INT32),
            "int64": lambda: self.number(field, INT64),
            "intorstring": lambda: choose([self.number(field, INT32), choose(PERCENTAGES + ["http"])]),
            "quantity": lambda: choose(QUANTITIES),
            "duration": lambda: choose(DURATIONS),
            "time": lambda: choose(TIMES) + "Z",
            "microtime": lambda: choose(TIMES) + ".000000Z",
            "bool": lambda: choose([True, False]),
            "bytes": lambda: choose(["", "AA==", "////" * 250000]),
            "string": lambda: self.text(field),
        }[kind]()

    def length(self, field, item):
        """Of a list or map of such items, which a request can still hold."""
        wanted = int(field.attributes.get("max-items", self.random.choice([2, 2, 20, 20, 100, 100, 1000, 1000, 10000])))
        return max(2, min(wanted, 600000 // (len(json.dumps(item)) + 20)))

    def annotation(self):
        numbers = [str(n) for n in NUMBERS] + ["9" * 30]
        return self.random.choice(self.random.choice([numbers, numbers, TEXTS, QUANTITIES, ["true", "file"], [f"{t}Z" for t in TIMES]]))
