"""One member that is started from kube-apiserver's flags, with its files in a temporary directory.

With PINTLE_APISERVER=<kube-apiserver>, that program runs in its place, over a real etcd. This shows whether a test
states upstream's behavior. Tests that state Pintle's own are marked `pintle_only`."""

import contextlib
import json
import os
import signal
import time
import unittest
from pathlib import Path

from tests.lib import member
from tests.lib.api import CORE, Api
from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway
from tests.lib.metrics import scrape
from tests.lib.pki import Authority, client_tls
from tests.lib.processes import BINARY, Process, fetch_etcd, free_ports, temporary_directory

UPSTREAM = os.environ.get("PINTLE_APISERVER")
CONFIG = "apiserver.config.k8s.io/v1"
ISSUER = "https://issuer.example"
WHO = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
TOKEN_REVIEWS = "/apis/authentication.k8s.io/v1/tokenreviews"

pintle_only = unittest.skipIf(UPSTREAM, "kube-apiserver differs")


class ApiServer(contextlib.ExitStack):
    """The static tokens are admin, who may do everything, and jane and bob. `users` signs client certificates."""

    def __init__(self):
        super().__init__()
        self.directory = temporary_directory(self.callback)
        self.port, self.etcd_port, self.peer_port = free_ports(3)
        self.url = f"https://127.0.0.1:{self.port}"
        self.etcd_url = f"http://127.0.0.1:{self.etcd_port}"
        self.data_dir = self.directory + "/data"
        self.gateway = Gateway(self.etcd_url)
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
        store = [f"--data-dir={self.data_dir}", "--unsafe-no-fsync", f"--listen-client-urls={self.etcd_url}",
                 f"--advertise-client-urls={self.etcd_url}", f"--listen-peer-urls=http://127.0.0.1:{self.peer_port}", *etcd_flags]
        commands = {"pintle": [*wrapper, BINARY, *store, "--api-flags-from=" + self.write("flags", " ".join(flags))]}
        if UPSTREAM:
            commands = {"etcd": [os.path.join(fetch_etcd("3.5"), "etcd"), *store],
                        "kube-apiserver": [UPSTREAM, *flags, f"--etcd-servers={self.etcd_url}", "--advertise-address=192.0.2.1",
                                           "--endpoint-reconciler-type=none"]}
        self.processes = [Process(name, self.directory, command) for name, command in commands.items()]
        self.callback(self.stop)
        for process in self.processes:
            process.start(environment)
        wait_for("the API", self.is_ready if ready else self.is_live)

    def stop(self):
        for process in reversed(self.processes):
            process.stop(signal.SIGKILL)

    def is_live(self):
        self.assert_running()
        return self.status("/livez") == 200

    def is_ready(self):
        self.assert_running()
        # kube-apiserver is ready before it has made the namespace.
        return (member.is_ready(self.etcd_url, self.url, data_dir=None if UPSTREAM else self.data_dir, api_token="admin")
                and self.status(CORE) == 200)

    def assert_running(self):
        for process in self.processes:
            assert process.pid(), f"{process.name} has exited:\n{process.log_tail()}"

    def log(self):
        return self.processes[-1].log()

    def wait_for_log(self, text, times=1):
        if UPSTREAM:  # has other words
            time.sleep(3)
        else:
            self.processes[-1].wait_for_log(text, times)

    def client(self, token="admin", certificate=None, **options):
        """An Api. A certificate replaces the token."""
        return Api(self.url, client_tls(certificate), None if certificate else token, **options)

    def metrics(self):
        return scrape(self.url, headers=self.client().credentials)

    def request(self, method, path, body=None, token="admin", certificate=None, headers=None, raw=False):
        """The status and the decoded body, or with `raw` the text."""
        response = self.client(token, certificate).response(method, path, body, headers)
        return response.status, response.text if raw else response.value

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
