"""envtest.py PKI CGROUP ROUNDS SKIFF_ASSETS [PEER_ASSETS]: see envtest.sh."""
import contextlib, os, pathlib, re, socket, ssl, statistics, subprocess, sys, tempfile, time, urllib.request
from typing import Callable, Iterator, Optional

import prepared

PKI, GROUP, ROUNDS, *SIDES = sys.argv[1:]
tls = ssl.create_default_context(cafile=f"{PKI}/ca.crt")
tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
client = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def is_healthy(url: str) -> bool:
    try:
        with client.open(url, timeout=20):
            return True
    except OSError:
        return False


@contextlib.contextmanager
def running(command: list[str], health: str, interval: float, group: Optional[str]) -> Iterator[None]:
    usage = subprocess.run([command[0], "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=True).stdout
    command += ["--unsafe-no-fsync=true"] * (b"--unsafe-no-fsync" in usage)
    join = (lambda: pathlib.Path(group, "cgroup.procs").write_text("0")) if group else None
    deadline = time.monotonic() + 120
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, preexec_fn=join) as server:
        try:
            while not is_healthy(health):
                if server.poll() is not None or time.monotonic() > deadline:
                    raise SystemExit(f"this did not start: {' '.join(command)}")
                time.sleep(interval)
            yield
        finally:
            server.terminate()


@contextlib.contextmanager
def environment(assets: str, interval: float, group: Optional[str] = None) -> Iterator[str]:
    store_port, peer_port, port = free_ports(3)
    store, api = f"http://127.0.0.1:{store_port}", f"https://127.0.0.1:{port}"
    with tempfile.TemporaryDirectory() as data:
        etcd = [f"{assets}/etcd", f"--data-dir={data}", f"--listen-client-urls={store}", f"--advertise-client-urls={store}",
                f"--listen-peer-urls=http://127.0.0.1:{peer_port}"]
        # Without a default route, kube-apiserver must be told an address. Nothing connects to it.
        apiserver = [f"{assets}/kube-apiserver", "--advertise-address=192.0.2.1", "--allow-privileged=true", "--authorization-mode=RBAC",
                     "--bind-address=127.0.0.1", f"--cert-dir={PKI}", f"--client-ca-file={PKI}/ca.crt", f"--etcd-servers={store}",
                     "--disable-admission-plugins=ServiceAccount", f"--secure-port={port}", f"--service-account-issuer={api}/",
                     f"--service-account-key-file={PKI}/sa.pub", f"--service-account-signing-key-file={PKI}/sa.key",
                     "--service-cluster-ip-range=10.0.0.0/24"]
        with running(etcd, store + "/health", interval, group), running(apiserver, api + "/healthz", interval, group):
            yield f"127.0.0.1:{port}"


def milliseconds(assets: str, interval: float) -> float:
    began = time.monotonic()
    with environment(assets, interval):
        pass
    return (time.monotonic() - began) * 1000


def megabytes(assets: str, interval: float) -> float:
    group = tempfile.mkdtemp(dir=GROUP)
    with environment(assets, interval, group):
        return float(subprocess.check_output(["tests/bench/cgroup_memory.py", group]).split()[0])


def seconds_until_listed(assets: str, snapshot: str = "") -> float:
    os.environ["SKIFF_ENVTEST_SNAPSHOT"] = snapshot
    began = time.monotonic()
    with environment(assets, 0.002) as address:
        if not snapshot:
            prepared.install(address, PKI)
        prepared.list_all(address, PKI)
        return time.monotonic() - began


def seconds_under_skiff_test(option: str, snapshot: str, action: Callable[[str, str], None]) -> float:
    began = time.monotonic()
    command = [f"{SIDES[0]}/skiff", "test", option, snapshot, "--", "sh", "-c", 'echo "$KUBECONFIG"; cat']
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as skiff:
        kubeconfig = pathlib.Path(skiff.stdout.readline().strip())
        action(re.findall(r"https://(\S+)", kubeconfig.read_text())[0], str(kubeconfig.parent))
        return time.monotonic() - began


def measure_snapshot() -> None:
    snapshot = f"{PKI}/snapshot"
    seconds_under_skiff_test("--save", snapshot, prepared.install)
    print(f"\n{prepared.KINDS} CRDs and {prepared.KINDS * prepared.OBJECTS_PER_KIND:,} objects, until all are listed, s (goal: 0.5); the snapshot has {os.path.getsize(snapshot) / 1e6:.0f} MB")
    print(f"{'installing them':40}" + "".join(f"{seconds_until_listed(side):12.2f}" for side in SIDES))
    for title, measure in (("from a snapshot, envtest", lambda: seconds_until_listed(SIDES[0], snapshot)),
                           ("from a snapshot, skiff test", lambda: seconds_under_skiff_test("--from", snapshot, prepared.list_all))):
        print(f"{title:40}{statistics.median(measure() for _ in range(int(ROUNDS))):12.2f}", flush=True)


def main() -> None:
    print(f"{'envtest (goal: a ratio of 30)':40}{'Skiff':>12}{'Kubernetes':>12}{'ratio':>12}")
    for title, measure, interval in (("start and stop, ms", milliseconds, 0.1), ("  without the library's pauses", milliseconds, 0.002),
                                     ("memory after the start, MB", megabytes, 0.1)):
        runs = [[measure(side, interval) for side in SIDES] for _ in range(int(ROUNDS))]
        figures = [statistics.median(side) for side in zip(*runs)]
        print(f"{title:40}" + "".join(f"{figure:12.1f}" for figure in figures + [peer / figures[0] for peer in figures[1:]]), flush=True)
    measure_snapshot()


main()
