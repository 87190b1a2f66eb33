"""The servers that the benchmarks start, and what the kernel reports about them."""

import contextlib
import ctypes
import glob
import os
import re
import resource
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence

import cluster as deploy
from tests.lib.kube_apiserver import KubeApiserver

QUOTA = "--quota-backend-bytes=8589934592"
CLONE_NEWNET = 0x40000000
Costs = dict[str, tuple[float, float]]  # by row: of all processes, and of the store alone


def run(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise deploy.ClusterError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout.strip()


def log(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


def run_main(main: Callable[[], None]) -> None:
    deploy.clean_up_on_signals()
    try:
        main()
    except deploy.ClusterError as error:
        sys.exit(f"bench/{os.path.basename(sys.argv[0])}: {error}")


@contextlib.contextmanager
def sandbox(address: str | None = None) -> Iterator[str]:
    """Enters a new network namespace, if permitted, and gives a temporary directory on the disk that holds build/.
    The namespace's loopback interface also gets `address`."""
    if shutil.which("ip") and ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0:
        run("ip", "link", "set", "lo", "up")
        if address:
            run("ip", "address", "add", address, "dev", "lo")
    elif address:
        raise deploy.ClusterError("cannot create a network namespace: run as root, with iproute2 installed")
    else:
        log("cannot create a network namespace: using the host's loopback interface")
    _, max_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max_files, max_files))
    os.makedirs(os.path.join(deploy.ROOT, "build"), exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="pintle-bench-", dir=os.path.join(deploy.ROOT, "build")) as directory:
        yield directory


def pid_of(process: deploy.Process) -> int:
    pid: int | None = process.pid()
    if pid is None:
        raise deploy.ClusterError(f"{process.name} exited:\n{process.log_tail()}")
    return pid


def cpu_seconds(pid: int) -> float:
    """Reads the process's CPU clock (clock_getcpuclockid), which is finer than the ticks in /proc."""
    return time.clock_gettime(~pid << 3 | 2)


def context_switches(pid: int) -> int:
    """Of the threads that are alive, with preemptions."""
    total = 0
    for path in glob.glob(f"/proc/{pid}/task/*/status"):
        with contextlib.suppress(OSError), open(path, encoding="utf-8") as file:
            total += sum(int(line.split()[1]) for line in file if "ctxt_switches" in line)
    return total


def megabytes(pid: int, field: str = "VmRSS") -> float:
    with open(f"/proc/{pid}/status", encoding="utf-8") as file:
        return next(int(line.split()[1]) for line in file if line.startswith(field)) * 1024 / 1e6


class Store(deploy.Cluster):
    """Pintle or etcd, without the Kubernetes API and with the same flags. `tls`: mutual TLS for clients and peers."""

    def __init__(self, directory: str, program: str, members: int, tls: bool, flags: Sequence[str] = ()) -> None:
        self.program = program
        self.flags = flags
        self.stem = f"{os.path.abspath(directory)}/certs/{deploy.ETCD_CLIENT}"
        super().__init__(directory, members, secure=tls)

    def make_certificates(self) -> None:
        """One certificate serves members and clients."""
        os.makedirs(os.path.dirname(self.stem), exist_ok=True)
        issue = ("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2")
        run(*issue, "-subj", "/CN=bench-ca", "-keyout", f"{self.stem}-ca.key", "-out", f"{self.stem}-ca.crt")
        run(*issue, "-subj", "/CN=bench", "-keyout", f"{self.stem}.key", "-out", f"{self.stem}.crt",
            "-CA", f"{self.stem}-ca.crt", "-CAkey", f"{self.stem}-ca.key", "-addext", "basicConstraints=CA:FALSE",
            "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "extendedKeyUsage=serverAuth,clientAuth")

    def tls_flags(self, ca: str, certificate: str, key: str) -> list[str]:
        flags: list[str] = self.shown_by(deploy.ETCD_CLIENT, ca, certificate, key)
        return flags

    def member_arguments(self, i: int) -> list[str]:
        common = [flag for flag in super().member_arguments(i)[1:] if not flag.startswith(("--api-", "--keyring"))]
        return [self.program, *common, "--log-level=error", QUOTA, *self.flags,
                *self.tls_flags("--trusted-ca-file", "--cert-file", "--key-file"),
                *self.tls_flags("--peer-trusted-ca-file", "--peer-cert-file", "--peer-key-file"),
                *(["--client-cert-auth", "--peer-client-cert-auth"] if self.secure else [])]

    def leader(self) -> int:
        def leaders() -> list[int]:
            return [i for i, url in enumerate(self.client_urls())
                    if "\netcd_server_is_leader 1\n" in deploy.http_get(url + "/metrics", 60, self.tls())[1]]
        found: list[int] = deploy.wait_for("a leader", leaders)
        return found[0]


class ControlPlane:
    """Servers of the Kubernetes API with TLS, client certificates, Node and RBAC authorization and NodeRestriction."""

    def __init__(self, directory: str, members: int, flags: Sequence[str] = ()) -> None:
        self.directory = directory
        self.cluster = deploy.Cluster(directory, members, secure=True, extra=[QUOTA, *flags])
        self.store = self.cluster
        run(deploy.BINARY, "certs", f"--keyring={self.cluster.keyring(0)}", f"--out={directory}/certs", "--upstream-controllers")
        self.client_ca = f"{directory}/certs/cluster-signing"  # .crt and .key
        self.urls: list[str] = self.cluster.api_urls()
        self.processes: list[deploy.Process] = list(self.cluster.members)

    def use_kube_apiserver(self, program: str, store: Store, flags: Sequence[str] = ()) -> None:
        """Replaces the members with one kube-apiserver on the store."""
        self.store = store
        apiserver = KubeApiserver(program, self.directory, [
            *store.tls_flags("--etcd-cafile", "--etcd-certfile", "--etcd-keyfile"),
            f"--tls-cert-file={store.stem}.crt", f"--tls-private-key-file={store.stem}.key",
            f"--client-ca-file={self.client_ca}.crt", "--authorization-mode=Node,RBAC",
            "--enable-admission-plugins=NodeRestriction", *flags], ",".join(store.client_urls()))
        self.urls = [apiserver.url]
        self.processes = [*store.members, *apiserver.processes]

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for process in self.processes:
                stack.callback(process.stop)  # not SIGKILL: a build of deploy/optimize writes its profile at the end
                process.start()
            context = ssl.create_default_context()
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
            deploy.wait_for("the API to be ready", lambda: self.pids() and all(
                deploy.http_get(url + "/readyz", tls=context)[0] == 200 for url in self.urls), 240)
            yield

    def pids(self) -> list[int]:
        return [pid_of(process) for process in self.processes]

    def metric(self, member: int, name: str) -> float:
        _, page = deploy.http_get(self.store.client_url(member) + "/metrics", 60, self.store.tls())
        found = re.search(rf"^{name} (\S+)$", page, re.MULTILINE)
        if found is None:
            raise deploy.ClusterError(f"m{member + 1} does not report {name}: {page[:200]}")
        return float(found[1])
