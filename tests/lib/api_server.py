"""One member that is started from kube-apiserver's flags, with its files in a temporary directory.

With PINTLE_APISERVER=<kube-apiserver>, that program runs in its place, over a real etcd. This shows whether a test
states upstream's behavior. Tests that state Pintle's own are marked `pintle_only`."""

import contextlib
import json
import os
import signal
import ssl
import tempfile
import time
import unittest
from pathlib import Path

from tests.e2e.api_client import CORE, send
from tests.e2e.harness import deploy, wait_for
from tests.e2e.tls_cluster import Authority

UPSTREAM = os.environ.get("PINTLE_APISERVER")
CONFIG = "apiserver.config.k8s.io/v1"
ISSUER = "https://issuer.example"
WHO = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
TOKEN_REVIEWS = "/apis/authentication.k8s.io/v1/tokenreviews"

pintle_only = unittest.skipIf(UPSTREAM, "kube-apiserver differs")


def client_tls(certificate=None):
    context = ssl._create_unverified_context()
    context.set_ciphers("DEFAULT:@SECLEVEL=0")  # the server is to judge weak keys
    if certificate:
        context.load_cert_chain(*certificate)
    return context


class ApiServer(contextlib.ExitStack):
    """The static tokens are admin, who may do everything, and jane and bob. `users` signs client certificates."""

    def __init__(self):
        super().__init__()
        self.directory = self.enter_context(tempfile.TemporaryDirectory(prefix="pintle-e2e-"))
        self.port, self.etcd_port, self.peer_port = deploy.free_ports(3)
        self.url = f"https://127.0.0.1:{self.port}"
        self.etcd_url = f"http://127.0.0.1:{self.etcd_port}"
        self.users = Authority(self.directory, "users")
        self.certificate, self.key = self.users.sign("serving", "serving", "IP:127.0.0.1")
        self.processes = []

    def write(self, name, content):
        """Replaces the file in one step, and returns its path."""
        path = Path(self.directory, name)
        unfinished = path.with_suffix(".new")
        unfinished.write_text(content if isinstance(content, str) else json.dumps(content))
        return str(unfinished.replace(path))

    def authentication_config(self, *issuers, **more):
        return self.write("authentication", {"apiVersion": CONFIG, "kind": "AuthenticationConfiguration", "jwt": issuers, **more})

    def authorization_config(self, *authorizers):
        return self.write("authorization", {"apiVersion": CONFIG, "kind": "AuthorizationConfiguration",
                                            "authorizers": authorizers})

    def admission_config(self, plugin, configuration):
        return self.write("admission", {"apiVersion": CONFIG, "kind": "AdmissionConfiguration",
                                        "plugins": [{"name": plugin, "configuration": configuration}]})

    def start(self, *flags, etcd_flags=(), environment=None, wrapper=(), ready=True):
        """`flags` replace the defaults of the same name. `wrapper` is a command that executes its arguments."""
        defaults = [
            "--bind-address=127.0.0.1", f"--secure-port={self.port}", f"--tls-cert-file={self.certificate}",
            f"--tls-private-key-file={self.key}", f"--client-ca-file={self.users.ca}", f"--service-account-issuer={ISSUER}",
            f"--service-account-key-file={self.certificate}", f"--service-account-signing-key-file={self.key}",
            "--token-auth-file=" + self.write("tokens", "admin,admin,1,system:masters\njane,jane,2\nbob,bob,3\n"),
            "--disable-admission-plugins=ServiceAccount"]
        given = {flag.partition("=")[0] for flag in flags}
        if "--authorization-config" not in given:
            defaults.append("--authorization-mode=RBAC")
        flags = [*(flag for flag in defaults if flag.partition("=")[0] not in given), *flags]
        store = [f"--data-dir={self.directory}/data", "--unsafe-no-fsync", f"--listen-client-urls={self.etcd_url}",
                 f"--advertise-client-urls={self.etcd_url}", f"--listen-peer-urls=http://127.0.0.1:{self.peer_port}", *etcd_flags]
        commands = {"pintle": [*wrapper, deploy.BINARY, *store, "--api-flags-from=" + self.write("flags", " ".join(flags))]}
        if UPSTREAM:
            commands = {"etcd": [os.path.join(deploy.fetch_etcd("3.5"), "etcd"), *store],
                        "kube-apiserver": [UPSTREAM, *flags, f"--etcd-servers={self.etcd_url}", "--advertise-address=192.0.2.1",
                                           "--endpoint-reconciler-type=none"]}
        self.processes = [deploy.Process(name, self.directory, command) for name, command in commands.items()]
        self.callback(self.stop)
        for process in self.processes:
            process.start(environment)
        wait_for("the API", self.is_ready if ready else lambda: self.status("/livez") == 200, 240)

    def stop(self):
        for process in reversed(self.processes):
            process.stop(signal.SIGKILL)

    def is_ready(self):
        for process in self.processes:
            assert process.pid(), process.log_tail()
        return self.status("/readyz") == self.status(CORE) == 200

    def log(self):
        return Path(self.processes[-1].log_file).read_text(encoding="utf-8")

    def wait_for_log(self, text, times=1):
        if UPSTREAM:  # has other words
            time.sleep(3)
        else:
            wait_for(f"the log to say {text!r}", lambda: self.log().count(text) >= times, 60)

    def request(self, method, path, body=None, token="admin", certificate=None, headers=None, raw=False):
        """The status and the decoded body. A certificate replaces the token."""
        credentials = {"Authorization": "Bearer " + token} if token and not certificate else {}
        return send(self.url, method, path, body, {**credentials, **(headers or {})}, client_tls(certificate), 60, raw)

    def status(self, path, token="admin", **more):
        return self.request("GET", path, token=token, **more)[0]

    def create(self, path, body):
        status, created = self.request("POST", path, body)
        assert status == 201, created
        return created

    def user(self, token=None, **more):
        """The UserInfo, or the status of the failure."""
        status, review = self.request("POST", WHO, {}, token, **more)
        return review["status"]["userInfo"] if status == 201 else status

    def username(self, token=None, **more):
        user = self.user(token, **more)
        return user["username"] if isinstance(user, dict) else user
