"""Combinations of the API's flags that must not leave it open."""

import http.client
import json
import signal
import ssl
import tempfile
import unittest
from pathlib import Path

from tests.e2e.harness import deploy, main, wait_for
from tests.e2e.tls_cluster import Authority

SECRETS = "/api/v1/secrets"


class ApiFlags(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="pintle-e2e-"))
        self.users = Authority(self.directory, "users")
        self.certificate, self.key = self.users.sign("serving", "serving", "IP:127.0.0.1")
        self.client_port, self.peer_port, self.port = deploy.free_ports(3)

    def start(self, *flags):
        url = f"http://127.0.0.1:{self.client_port}"
        member = deploy.Process("pintle", self.directory, [
            deploy.BINARY, f"--data-dir={self.directory}/data", f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
            f"--listen-peer-urls=http://127.0.0.1:{self.peer_port}", *flags])
        self.addCleanup(member.stop, signal.SIGKILL)
        member.start()
        wait_for("the API", lambda: self.status(self.users.sign("ann", "ann")) == 200, 60)

    def serving_flags(self):
        return ["--bind-address=127.0.0.1", f"--secure-port={self.port}", f"--client-ca-file={self.users.ca}",
                f"--tls-cert-file={self.certificate}", f"--tls-private-key-file={self.key}"]

    def request(self, certificate, method, path, body=None):
        context = ssl._create_unverified_context()
        if certificate:
            context.load_cert_chain(*certificate)
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=context)
        self.addCleanup(connection.close)
        connection.request(method, path, body, {"Content-Type": "application/json"})
        return connection.getresponse()

    def status(self, certificate=None):
        """None: there is no connection."""
        try:
            return self.request(certificate, "GET", SECRETS).status
        except OSError:
            return None

    def test_always_allow_from_kube_apiserver_admits_no_anonymous_request(self):
        flags = Path(self.directory, "flags")
        flags.write_text(" ".join(self.serving_flags()))
        self.start(f"--api-flags-from={flags}")
        self.assertEqual(self.status(), 401)

    def test_a_file_names_another_in_a_mount_and_the_first_entry_of_a_plugin_counts(self):
        def write(name, content):
            Path(self.directory, name).write_text(json.dumps(content))
        for level in ("baseline", "privileged"):
            write(level, {"apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
                          "defaults": {"enforce": level}})
        write("admission", {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": [
            {"name": "PodSecurity", "path": "/inside/baseline"}, {"name": "PodSecurity", "path": "privileged"},
            {"name": "EventRateLimit", "path": "/absent"}]})
        write("manifest", {"kind": "Pod", "spec": {
            "volumes": [{"name": "v", "hostPath": {"path": self.directory}}],
            "containers": [{"volumeMounts": [{"name": "v", "mountPath": "/inside"}], "command": [
                "kube-apiserver", *self.serving_flags(), "--admission-control-config-file=/inside/admission"]}]}})
        self.start(f"--api-flags-from={self.directory}/manifest")
        pod = {"metadata": {"name": "p"}, "spec": {"hostPID": True, "containers": [{"name": "c", "image": "i"}]}}
        self.assertIn('violates PodSecurity \\"baseline', self.request(
            self.users.sign("ann", "ann"), "POST", "/api/v1/namespaces/default/pods", json.dumps(pod)).read().decode())

    def test_a_tls_version_keeps_the_client_certificates_of_etcds_flags(self):
        self.start(f"--api-listen-url=https://127.0.0.1:{self.port}", f"--cert-file={self.certificate}", f"--key-file={self.key}",
                   f"--trusted-ca-file={self.users.ca}", "--client-cert-auth", "--api-tls-min-version=VersionTLS13")
        self.assertIsNone(self.status())


if __name__ == "__main__":
    main()
