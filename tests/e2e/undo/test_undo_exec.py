"""`pintle undo` with a kubeconfig's exec plugin. kubectl shows what a plugin must be given. Exit status 77: no conda."""

import json
import os
import pty
import subprocess
import tempfile
from pathlib import Path

from tests.e2e.undo.archived_cluster import run_pintle
from tests.e2e.undo.undo_cluster import UndoTest, item, path_of
from tests.lib.deadline import DEADLINE
from tests.lib.processes import BINARY, fetch_conda, main, run

V1, V1BETA1 = (f"client.authentication.k8s.io/{version}" for version in ("v1", "v1beta1"))
PLUGIN = """#!/bin/sh
cd "${0%/*}"
test -t 0 && terminal=true || terminal=false
echo "[\\"$*\\", \\"$HOME\\", $terminal, $KUBERNETES_EXEC_INFO]" | tr -d '\\n' >>calls; echo >>calls
echo "log in, please" >&2
if test -e first; then cat first; rm first; else cat response; fi
"""


class ExecPlugin(UndoTest):
    controllers = False
    kubectl = ""

    def setUp(self):
        super().setUp()
        self.home = Path(tempfile.mkdtemp(dir=self.folder))
        (self.home / "plugin").write_text(PLUGIN)
        (self.home / "plugin").chmod(0o755)
        self.kubeconfig = f"--kubeconfig={self.home}/config"
        stem = self.cluster.administrator()
        self.certificate = {"clientCertificateData": Path(f"{stem}.crt").read_text(),
                            "clientKeyData": Path(f"{stem}.key").read_text()}
        self.create("default", item("ConfigMap", "lost"))
        self.delete("default", "ConfigMap/lost")
        self.addCleanup(self.api.request, "DELETE", path_of("default", "ConfigMap/lost"))

    def respond(self, status, version=V1, file="response"):
        (self.home / file).write_text(json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": status}))

    def configure(self, user=None, **plugin):
        cluster = {"server": self.cluster.api_url(0), "certificate-authority": f"{self.cluster.administrator()}-ca.crt",
                   "tls-server-name": "kubernetes", "extensions": [
                       {"name": "client.authentication.k8s.io/exec", "extension": {"a": ["1", 1, 1.5, True, None, {}]}}]}
        plugin = {"apiVersion": V1, "command": "./plugin", "interactiveMode": "Never", **plugin}
        (self.home / "config").write_text(json.dumps({
            "current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": cluster}], "users": [{"name": "a", "user": {"exec": plugin, **(user or {})}}]}))

    def take_calls(self):
        lines = (self.home / "calls").read_text().splitlines()
        (self.home / "calls").unlink()
        return [json.loads(line) for line in lines]

    def restore(self, status=0):
        return self.undo("configmap/lost", self.kubeconfig, status=status)

    def test_a_plugin_is_given_what_kubectl_gives_it(self):
        for version, fields in ((V1, {"provideClusterInfo": True}), (V1BETA1, {"interactiveMode": None})):
            self.configure(apiVersion=version, args=["a b", "", "c"], env=[{"name": "HOME", "value": "/x"}], **fields)
            self.respond(self.certificate, version)
            run(self.kubectl, self.kubeconfig, "get", "--raw=/api")
            expected = self.take_calls()[:1]
            self.assertIn("log in, please", self.restore())
            self.assertEqual(self.take_calls(), expected)
        self.get("default", "ConfigMap/lost")

    def test_a_rejected_or_expired_credential_is_renewed(self):
        self.create("default", item("ServiceAccount", "robot"))
        self.create(None, item("ClusterRoleBinding", "robot", roleRef={"kind": "ClusterRole", "name": "cluster-admin"},
                               subjects=[{"kind": "ServiceAccount", "name": "robot", "namespace": "default"}]))
        token = self.api.create(path_of("default", "ServiceAccount/robot/token"), {"spec": {}})["status"]["token"]
        self.configure()
        (self.home / "response").write_text(f"apiVersion: {V1}\nkind: ExecCredential\nstatus:\n  token: {token}\n")
        for first in ({"token": "revoked"}, {**self.certificate, "expirationTimestamp": "2001-01-01T00:00:00Z"}):
            self.respond(first, file="first")
            self.restore()
            self.assertEqual(len(self.take_calls()), 2)
        self.configure({"token": token}, command="./missing")
        self.restore()

    def test_the_terminal_is_shared_as_the_mode_says(self):
        self.wait_archived(self.archive_now())
        self.respond(self.certificate)
        ends = pty.openpty()
        for end in ends:
            self.addCleanup(os.close, end)
        for mode, shared in (("Never", False), ("IfAvailable", True), ("Always", True)):
            self.configure(interactiveMode=mode)
            subprocess.run([BINARY, "undo", "configmap/lost", "--dry-run", self.kubeconfig, f"--from={self.folder}/archive"],
                           stdin=ends[1], capture_output=True, timeout=DEADLINE, check=True)
            _, _, has_terminal, request = self.take_calls()[0]
            self.assertEqual((has_terminal, request["spec"]["interactive"]), (shared, shared))

    def test_a_failed_login_with_the_default_kubeconfig_is_reported(self) -> None:
        self.wait_archived(self.archive_now())
        self.configure(command="no-such-plugin", installHint="Ask Jane.")
        (self.home / ".kube").symlink_to(".")
        environment = {**os.environ, "HOME": str(self.home), "KUBECONFIG": "", "KUBERNETES_SERVICE_HOST": ""}
        url = self.cluster.client_url(0)
        member = [f"--data-dir={self.home}/none", f"--listen-client-urls={url}", f"--advertise-client-urls={url}"]
        self.assertIn("Ask Jane.", run_pintle("undo", "--by=jane", "--since=1h", "--dry-run", f"--from={self.folder}/archive",
                                              "--", *member, status=1, environment=environment))

    def test_errors_say_why_and_quote_no_credential(self):
        token = {"token": "hunter2"}
        for plugin, status, error in (
                ({"command": "no-such-plugin", "installHint": "Ask Jane."}, token, "was not found\nAsk Jane."),
                ({"command": "false"}, token, "plugin failed"),
                ({"command": "echo", "args": ["hunter2"]}, token, "no ExecCredential"),
                ({"apiVersion": V1BETA1}, token, "another apiVersion"),
                ({"apiVersion": f"{V1}alpha1"}, token, "invalid apiVersion"),
                ({"interactiveMode": None}, token, "needs interactiveMode"),
                ({"interactiveMode": "Always"}, token, "not a terminal"),
                ({}, {}, "neither a token nor"), ({}, {"clientKeyData": "hunter2"}, "not both"),
                ({}, {**token, "expirationTimestamp": "soon"}, "invalid expirationTimestamp"), ({}, token, "Unauthorized")):
            self.configure(**plugin)
            self.respond(status)
            output = self.restore(status=1)
            self.assertIn(error, output)
            self.assertNotIn("hunter2", output)
        self.configure(args="a")
        self.assertIn("args has the wrong type: expected a list", self.restore(status=2))


if __name__ == "__main__":
    ExecPlugin.kubectl = fetch_conda("kubernetes-client", "1.34.3") + "/kubectl"  # Debian's lacks v1
    main()
