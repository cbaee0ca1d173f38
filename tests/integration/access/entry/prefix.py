"""--etcd-prefix: servers with different prefixes share a store and nothing else."""
import subprocess

from harness import MAPS, PKI, STORE_PORT, apiserver, ask, check


def etcdctl(*arguments):
    return subprocess.check_output(["etcdctl", f"--endpoints=https://127.0.0.1:{STORE_PORT}", f"--cacert={PKI}/ca.crt", f"--cert={PKI}/server.crt",
                                    f"--key={PKI}/server.key", "--dial-timeout=120s", "--command-timeout=120s", *arguments], text=True).split()


def all_keys():
    return set(etcdctl("get", "--prefix", "--keys-only", "/"))


def map_names():
    return [item["metadata"]["name"] for item in ask(MAPS).body["items"]]


def separate_prefixes():
    before = all_keys()
    with apiserver("--etcd-prefix=a//b/"):
        ask(MAPS, {"metadata": {"name": "mine"}})
        service = {"metadata": {"name": "web"}, "spec": {"type": "NodePort", "ports": [{"port": 80}]}}
        check("a Service gets its address and port", ask("/api/v1/namespaces/default/services", service).status, 201)
        written = all_keys() - before
        check("the prefix is cleaned as a path", "/a/b/configmaps/default/mine" in written)
        check("no key is outside it", [key for key in written if not key.startswith("/a/b/")], [])
        etcdctl("put", "/a/bc/configmaps/default/other", '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"other","namespace":"default"}}')
        check("a write under another prefix is not seen", map_names(), ["mine"])
    with apiserver("--etcd-prefix=/a/bc"):
        check("a server loads only the keys under its prefix", map_names(), ["other"])


SCENARIOS = [separate_prefixes]
