"""Starts etcd and kube-apiserver from a KUBEBUILDER_ASSETS directory with the commands, files, probes and signals of
controller-runtime 0.24's envtest. Used by test_envtest.py and bench/envtest."""

import os
import re
import shutil
import signal
import tempfile
import time

from tests.lib.kube_apiserver import required_flags
from tests.lib import http1
from tests.lib.api import CORE, Api
from tests.lib.deadline import DEADLINE
from tests.lib.pki import Authority, client_tls
from tests.lib.processes import Process, free_ports, run


class ControlPlane:
    def __init__(self, assets, folder, environment=None):
        self.assets, self.folder = assets, tempfile.mkdtemp(dir=folder)
        self.environment = {name: value for name, value in os.environ.items() if name != "PINTLE_ENVTEST_CONTROLLERS"}
        self.environment.update(environment or {})
        self.client_port, self.peer_port, self.port = free_ports(3)
        self.etcd_url = f"http://127.0.0.1:{self.client_port}"
        self.url = f"https://127.0.0.1:{self.port}"
        self.processes = {}
        self.serving_ca, self.client_ca, self.signer = (Authority(self.folder, name) for name in ("serving", "clients", "signer"))
        self.serving_pair = self.serving_ca.sign("apiserver", "localhost", "DNS:localhost,IP:127.0.0.1")
        self.anonymous = Api(self.url, client_tls(ca=self.serving_ca.ca))
        self.admin = self.add_user("admin/O=system:masters")
        self.cert_dir = None

    def add_user(self, subject):
        return Api(self.url, client_tls(self.client_ca.sign(subject.partition("/")[0], subject), self.serving_ca.ca))

    def has_flag(self, program, flag):
        done = run(os.path.join(self.assets, program), "--help", env=self.environment)
        return re.search(rf"(?m)^\s*--{flag}\b", done.stdout + done.stderr) is not None

    def start(self, program, arguments, healthy):
        """Polls more often than wait_for(), because bench/envtest times it."""
        process = self.processes[program] = Process(program, self.folder, [os.path.join(self.assets, program), *arguments])
        process.start(self.environment)
        deadline = time.monotonic() + DEADLINE
        while not healthy():
            assert process.pid() and time.monotonic() < deadline, f"{program} did not start:\n{process.log()}"
            time.sleep(0.002)

    def start_etcd(self):
        arguments = [
            f"--advertise-client-urls={self.etcd_url}",
            f"--data-dir={self.folder}/data",
            f"--listen-client-urls={self.etcd_url}",
            f"--listen-peer-urls=http://127.0.0.1:{self.peer_port}",
        ]
        if self.has_flag("etcd", "unsafe-no-fsync"):
            arguments.append("--unsafe-no-fsync=true")
        self.start("etcd", arguments, lambda: http1.get(self.etcd_url + "/health").status == 200)

    def apiserver_arguments(self):
        """envtest makes a new directory at each start, and removes the old one."""
        if self.cert_dir is None:
            self.cert_dir = tempfile.mkdtemp(dir=self.folder)
            for name, source in {
                "apiserver.crt": self.serving_pair[0],
                "apiserver.key": self.serving_pair[1],
                "client-cert-auth-ca.crt": self.client_ca.ca,
                "sa-signer.crt": self.signer.ca,
                "sa-signer.key": self.signer.path("ca.key"),
            }.items():
                shutil.copy(source, os.path.join(self.cert_dir, name))
        signer = os.path.join(self.cert_dir, "sa-signer")
        return [
            *required_flags(self.etcd_url, self.port, self.cert_dir, signer + ".crt", signer + ".key"),
            "--allow-privileged=true",
            "--authorization-mode=RBAC",
            f"--client-ca-file={self.cert_dir}/client-cert-auth-ca.crt",
            "--disable-admission-plugins=ServiceAccount",
            "--service-cluster-ip-range=10.0.0.0/24",
        ]

    def start_apiserver(self, *extra):
        arguments = [*self.apiserver_arguments(), *extra]
        if self.has_flag("kube-apiserver", "insecure-port"):
            arguments.append("--insecure-port=0")
        self.start("kube-apiserver", arguments, lambda: self.anonymous.status("/healthz") == self.admin.status(CORE) == 200)

    def stop(self, program, number=signal.SIGTERM):
        process = self.processes.pop(program, None)
        if process is not None and process.pid():
            os.killpg(process.child.pid, number)
            process.child.wait(DEADLINE)
        if program == "kube-apiserver" and self.cert_dir is not None:
            shutil.rmtree(self.cert_dir)
            self.cert_dir = None

    def close(self):
        self.stop("kube-apiserver")
        self.stop("etcd")

    def pids(self):
        """The two programs and their children."""
        parents = {process.child.pid for process in self.processes.values()}
        found = set(parents)
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{pid}/stat", "rb") as file:
                    if int(file.read().rpartition(b")")[2].split()[1]) in parents:
                        found.add(int(pid))
            except (OSError, IndexError):
                continue  # it has exited
        return found

    def request(self, method, path, body=None):
        """As the administrator. A PATCH is a strategic merge patch."""
        headers = {"Content-Type": "application/strategic-merge-patch+json"} if method == "PATCH" else None
        return self.admin.request(method, path, body, headers)
