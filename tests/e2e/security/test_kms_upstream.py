"""kube-apiserver and Pintle on one store with one KMS plugin, and Pintle's commands on that store. Exit status 77: no conda.

PINTLE_KMS_SOCKET names the socket of a real plugin to use instead."""

import contextlib
import itertools
import json
import os
from pathlib import Path

from tests.lib import kube_apiserver
from tests.e2e.security.grpc_peers import KmsPlugin
from tests.e2e.undo.archived_cluster import ArchivedClusterTest, put
from tests.lib.api import CORE, Api
from tests.lib.api_server import CONFIG
from tests.lib.processes import main, temporary_directory


class OnOneStore(ArchivedClusterTest):
    members = 1
    program = ""

    @classmethod
    def setUpClass(cls):
        files = temporary_directory(cls.addClassCleanup)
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

        upstream, ours, secrets = Api(server.url, token="admin"), self.cluster.api(), CORE + "/secrets"
        since = upstream.get(secrets)["metadata"]["resourceVersion"]
        upstream.create(secrets, {"metadata": {"name": "theirs"}, "stringData": {"a": "b"}})
        ours.create(secrets, {"metadata": {"name": "ours"}, "stringData": {"a": "c"}})
        for name in ("theirs", "ours"):
            self.assertRegex(self.cluster.gateway().get("/registry/secrets/default/" + name), b"^k8s:enc:kms:v2:test:")
        ours.delete(secrets + "/theirs")
        for api in (upstream, ours):
            with api.watch(f"{secrets}?watch&resourceVersion={since}") as events:
                self.assertEqual([(event["type"], event["object"]["data"]) for event in itertools.islice(events, 3)],
                                 [("ADDED", {"a": "Yg=="}), ("ADDED", {"a": "Yw=="}), ("DELETED", {"a": "Yg=="})])

        self.wait_archived(put(self.cluster, "tick"))
        self.assertRegex(self.pintle("history", "secret/theirs", "-n", "default"), r"(?s)created.*deleted")
        with self.past("--at=latest") as shell:
            self.assertIn("Yw==", shell("kubectl get secrets -o yaml"))
        self.pintle("undo", "secret/theirs", "-n", "default")
        self.assertEqual(upstream.get(secrets + "/theirs")["data"], {"a": "Yg=="})


if __name__ == "__main__":
    OnOneStore.program = kube_apiserver.find_program()
    main()
