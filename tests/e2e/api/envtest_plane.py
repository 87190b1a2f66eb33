"""Starts etcd and kube-apiserver from a KUBEBUILDER_ASSETS directory with the commands, files, probes and signals of
controller-runtime 0.24's envtest. Used by test_envtest.py and bench/envtest."""

import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import time

from tests.e2e.harness import deploy
from kube_apiserver import required_flags
from tests.e2e.tls_cluster import Authority

TIMEOUT = 60


class ControlPlane:
    def __init__(self, assets, folder, environment=None):
        self.assets, self.folder = assets, tempfile.mkdtemp(dir=folder)
        self.environment = {name: value for name, value in os.environ.items() if name != "PINTLE_ENVTEST_CONTROLLERS"}
        self.environment.update(environment or {})
        self.client_port, self.peer_port, self.port = deploy.free_ports(3)
        self.etcd_url = f"http://127.0.0.1:{self.client_port}"
        self.processes = {}
        self.serving_ca, self.client_ca, self.signer = (Authority(self.folder, name) for name in ("serving", "clients", "signer"))
        self.serving_pair = self.serving_ca.sign("apiserver", "localhost", "DNS:localhost,IP:127.0.0.1")
        self.anonymous = ssl.create_default_context(cafile=self.serving_ca.ca)
        self.admin = self.add_user("admin/O=system:masters")
        self.cert_dir = None

    def add_user(self, subject):
        context = ssl.create_default_context(cafile=self.serving_ca.ca)
        context.load_cert_chain(*self.client_ca.sign(subject.partition("/")[0], subject))
        return context

    def has_flag(self, program, flag):
        text = subprocess.run(
            [os.path.join(self.assets, program), "--help"],
            env=self.environment,
            check=True,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=TIMEOUT,
        ).stdout
        return re.search(rf"(?m)^\s*--{flag}\b", text) is not None

    def log(self, program):
        with open(os.path.join(self.folder, program + ".log"), encoding="utf-8") as file:
            return file.read()

    def start(self, program, arguments, healthy):
        with open(os.path.join(self.folder, program + ".log"), "w", encoding="utf-8") as log:
            process = subprocess.Popen(
                [os.path.join(self.assets, program), *arguments],
                env=self.environment,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.processes[program] = process
        deadline = time.monotonic() + TIMEOUT
        while not healthy():
            if process.poll() is not None or time.monotonic() > deadline:
                raise deploy.ClusterError(f"{program} did not start:\n{self.log(program)}")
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
        self.start("etcd", arguments, lambda: self.etcd_request("GET", "/health")[0] == 200)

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
        self.start(
            "kube-apiserver",
            arguments,
            lambda: (
                self.request("GET", "/healthz", user=self.anonymous)[0] == 200
                and self.request("GET", "/api/v1/namespaces/default")[0] == 200
            ),
        )

    def stop(self, program, number=signal.SIGTERM):
        process = self.processes.pop(program, None)
        if process is not None and process.poll() is None:
            os.killpg(process.pid, number)
            process.wait(TIMEOUT)
        if program == "kube-apiserver" and self.cert_dir is not None:
            shutil.rmtree(self.cert_dir)
            self.cert_dir = None

    def close(self):
        self.stop("kube-apiserver")
        self.stop("etcd")

    def pids(self):
        """The two programs and their children."""
        parents = {process.pid for process in self.processes.values()}
        found = set(parents)
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{pid}/stat", "rb") as file:
                    if int(file.read().rpartition(b")")[2].split()[1]) in parents:
                        found.add(int(pid))
            except (OSError, IndexError):
                continue  # it has exited
        return found

    def request(self, method, path, body=None, user=None):
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=user or self.admin, timeout=TIMEOUT)
        return exchange(connection, method, path, body)

    def etcd_request(self, method, path, body=None):
        return exchange(http.client.HTTPConnection("127.0.0.1", self.client_port, timeout=TIMEOUT), method, path, body)


def exchange(connection, method, path, body):
    """The status code (0 without a response) and the body."""
    content_type = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
    try:
        connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": content_type})
        response = connection.getresponse()
        data = response.read()
        return response.status, json.loads(data) if data.startswith(b"{") else data
    except (OSError, http.client.HTTPException):
        return 0, None
    finally:
        connection.close()
