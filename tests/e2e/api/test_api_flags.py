"""Combinations of the API's flags that must not leave it open."""

import json
import signal
import unittest
from pathlib import Path

from tests.lib.api import CORE, Api
from tests.lib.member import Member
from tests.lib.pki import Authority, client_tls
from tests.lib.processes import main, temporary_directory

SECRETS = "/api/v1/secrets"


class ApiFlags(unittest.TestCase):
    def setUp(self):
        self.directory = temporary_directory(self.addCleanup)
        self.users = Authority(self.directory, "users")
        self.certificate, self.key = self.users.sign("serving", "serving", "IP:127.0.0.1")
        self.member = Member(self.directory)
        self.addCleanup(self.member.stop, signal.SIGKILL)
        self.port = self.member.api_port
        self.anonymous = Api(f"https://127.0.0.1:{self.port}")
        self.ann = Api(self.anonymous.url, client_tls(self.users.sign("ann", "ann")))

    def start(self, *flags):
        self.member.start(*flags)
        self.ann.wait_for(SECRETS)

    def serving_flags(self):
        return ["--bind-address=127.0.0.1", f"--secure-port={self.port}", f"--client-ca-file={self.users.ca}",
                f"--tls-cert-file={self.certificate}", f"--tls-private-key-file={self.key}"]

    def test_always_allow_from_kube_apiserver_admits_no_anonymous_request(self):
        flags = Path(self.directory, "flags")
        flags.write_text(" ".join(self.serving_flags()))
        self.start(f"--api-flags-from={flags}")
        self.assertEqual(self.anonymous.status(SECRETS), 401)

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
        self.assertIn('violates PodSecurity "baseline', self.ann.request("POST", CORE + "/pods", pod)[1]["message"])

    def test_a_tls_version_keeps_the_client_certificates_of_etcds_flags(self):
        self.start(f"--api-listen-url=https://127.0.0.1:{self.port}", f"--cert-file={self.certificate}", f"--key-file={self.key}",
                   f"--trusted-ca-file={self.users.ca}", "--client-cert-auth", "--api-tls-min-version=VersionTLS13")
        self.assertEqual(self.anonymous.status(SECRETS), 0)


if __name__ == "__main__":
    main()
