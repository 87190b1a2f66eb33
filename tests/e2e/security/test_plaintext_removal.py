"""The procedure of docs/keys.md: a secret stored before encryption leaves history, the store, the WAL and new backups."""

import base64
import json
import os
import pathlib

from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.processes import main

CONFIG = """apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers: [{secretbox: {keys: [{name: key1, secret: %s}]}}, {identity: {}}]
"""


class PlaintextRemoval(ClusterTest):
    def fill(self, megabytes):
        for _ in range(megabytes):
            self.cluster.gateway().put("/filler", "0" * 1_000_000)

    def compact_and_defragment(self):
        revision = json.loads(self.cluster.etcdctl("del", "/filler", "-w", "json").stdout)["header"]["revision"]
        self.cluster.etcdctl("compact", "--physical", str(revision))
        self.cluster.etcdctl("defrag", "--cluster")

    def files_with(self, needle):
        """In the data directories and in a new backup."""
        backup = pathlib.Path(self.folder, "backup.db")
        self.cluster.etcdctl("snapshot", "save", str(backup), endpoints=self.cluster.client_url(0))
        found = []
        for path in [backup, *(path for i in range(3) for path in pathlib.Path(self.cluster.data_dir(i)).rglob("*"))]:
            try:
                if path.is_file() and needle in path.read_bytes():
                    found.append(path)
            except FileNotFoundError:
                continue
        backup.unlink()
        return found

    def encrypt(self):
        path = pathlib.Path(self.folder, "encryption.yaml")
        path.touch(0o600)
        path.write_text(CONFIG % base64.b64encode(os.urandom(32)).decode())
        for i in range(3):
            self.cluster.members[i].arguments.append(f"--api-encryption-provider-config={path}")
            self.cluster.restart(i)
        self.cluster.kubectl("replace", "-f", "-", stdin=self.cluster.kubectl("get", "secrets", "-A", "-o", "json").stdout)

    def test_plaintext_leaves_every_file(self):
        self.fill(100)  # Only segments of full size are kept for reuse.
        password = os.urandom(30).hex()
        stored = base64.b64encode(password.encode())
        needle = stored[20:32]  # short, so that compression is unlikely to split it
        created = self.cluster.api().create(CORE + "/secrets", {"metadata": {"name": "early"},
                                                                "data": {"password": stored.decode()}})
        revision = created["metadata"]["resourceVersion"]
        history = ("get", "/registry/secrets/default/early", f"--rev={revision}")
        self.encrypt()
        self.assertIn(stored.decode(), self.cluster.etcdctl(*history).stdout)
        self.assertLessEqual({".db", ".wal"}, {path.suffix for path in self.files_with(needle)})

        for _ in range(4):
            self.fill(40)
            self.compact_and_defragment()

        self.assertIn("compacted", self.cluster.etcdctl(*history, check=False).stderr)
        self.assertEqual(self.files_with(needle), [])
        self.assertEqual(self.cluster.api().get(CORE + "/secrets/early")["data"], {"password": stored.decode()})


if __name__ == "__main__":
    main()
