"""kube-apiserver and Pintle on one store with one KMS plugin, and Pintle's commands on that store. Exit status 77: no conda.

PINTLE_KMS_SOCKET names the socket of a real plugin to use instead."""

import contextlib
import json
import os
import tempfile
from pathlib import Path

from tests.e2e import harness
import kube_apiserver
from tests.e2e.api_client import CORE, send
from tests.lib.api_server import CONFIG, client_tls
from tests.e2e.undo.archived_cluster import Archived, put
from tests.e2e.security.grpc_peers import KmsPlugin


class OnOneStore(Archived, harness.ClusterTest):
    members = 1
    program = ""

    @classmethod
    def setUpClass(cls):
        files = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="pintle-e2e-"))
        plugin = KmsPlugin(os.environ.get("PINTLE_KMS_SOCKET", files + "/kms.sock"))
        cls.addClassCleanup(plugin.stop)
        if "PINTLE_KMS_SOCKET" not in os.environ:
            plugin.start()
        cls.file = Path(files, "encryption")
        cls.file.write_text(json.dumps({"apiVersion": CONFIG, "kind": "EncryptionConfiguration", "resources": [
            {"resources": ["secrets"], "providers": [plugin.provider()]}]}))
        cls.extra = (f"--api-encryption-provider-config={cls.file}", f"--archive={files}/archive")
        super().setUpClass()

    def test_each_reads_and_watches_what_the_other_writes(self):
        server = kube_apiserver.KubeApiserver(self.program, self.folder, [
            f"--token-auth-file={kube_apiserver.write_token_file(self.folder)}", f"--encryption-provider-config={self.file}"],
            self.cluster.client_url(0))
        server.start(self.enterContext(contextlib.ExitStack()))
        server.wait_ready()

        def upstream(method, path, body=None):
            return send(server.url, method, path, body, {"Authorization": "Bearer admin"}, client_tls(), raw=True)[1]
        since = json.loads(upstream("GET", CORE + "/secrets"))["metadata"]["resourceVersion"]
        upstream("POST", CORE + "/secrets", {"metadata": {"name": "theirs"}, "stringData": {"a": "b"}})
        self.cluster.kubectl("create", "secret", "generic", "ours", "--from-literal=a=c")
        watch = f"{CORE}/secrets?watch&resourceVersion={since}&timeoutSeconds=2"
        for events in (upstream("GET", watch), self.cluster.kubectl("get", "--raw", watch).stdout):
            self.assertEqual([json.loads(line)["object"]["data"] for line in events.splitlines()], [{"a": "Yg=="}, {"a": "Yw=="}])
        self.assertEqual(self.cluster.etcdctl("get", "/registry/secrets/", "--prefix", "-w", "fields").stdout.count(
            '"k8s:enc:kms:v2:test:'), 2)

        self.cluster.kubectl("delete", "secret", "theirs")
        self.wait_archived(put(self.cluster, "tick"))
        self.assertRegex(self.pintle("history", "secret/theirs", "-n", "default"), r"(?s)created.*deleted")
        with self.past("--at=latest") as shell:
            self.assertIn("Yw==", shell("kubectl get secrets -o yaml"))
        self.pintle("undo", "secret/theirs", "-n", "default")
        self.assertEqual(json.loads(upstream("GET", CORE + "/secrets/theirs"))["data"], {"a": "Yg=="})


if __name__ == "__main__":
    OnOneStore.program = kube_apiserver.find_program()
    harness.main()
