"""`pintle status`, the web UI and the metrics agree on what is wrong, and a misconfigured member does no harm."""

import base64
import json
import os
import re
from pathlib import Path

from tests.lib import http1
from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.processes import main, pintle

ENCRYPTION = """apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - secretbox: {keys: [{name: key1, secret: %s}]}
"""


class Diagnosis(ClusterTest):
    def pintle(self, *arguments):
        done = pintle(*arguments, "--", *self.cluster.members[0].arguments[1:], check=False)
        return done.stdout + done.stderr

    def restart(self, i, *extra):
        self.cluster.members[i].arguments = [*self.cluster.member_arguments(i), *extra]
        self.cluster.restart(i)

    def encryption_flag(self, name):
        path = Path(self.folder, name)
        path.write_text(ENCRYPTION % base64.b64encode(os.urandom(32)).decode())
        return f"--api-encryption-provider-config={path}"

    def create(self, i, plural, name):
        response = self.cluster.api(i).response("POST", f"{CORE}/{plural}", {"metadata": {"name": name}})
        return response.status, response.text

    def all_report(self, severity, topic, pattern):
        def says(findings):
            return any((each["severity"], each["topic"]) == (severity, topic) and re.search(pattern, each["message"])
                       for each in findings)
        wait_for("pintle status", lambda: says(json.loads(self.pintle("status", "--json"))["findings"]))
        self.assertNotIn("healthy", self.pintle("status"))
        wait_for("the web UI", lambda: says(http1.get(self.cluster.client_url(0) + "/page/overview").json["findings"]))
        wait_for("the metric", lambda: self.cluster.metrics().total("pintle_health_findings", severity=severity, topic=topic))

    def wait_until_healthy(self):
        wait_for("health", lambda: "The cluster is healthy." in self.pintle("status"))

    def test_1_a_backup_has_an_origin_and_an_age(self):
        self.wait_until_healthy()
        backup = os.path.join(self.folder, "backup.db")
        self.assertNotIn("warning", self.pintle("snapshot", "save", backup))
        cluster = json.loads(self.pintle("status", "--json"))["clusterID"]
        shown = pintle("snapshot", "status", backup)
        self.assertRegex(shown.stderr, rf"^The backup was taken at 20.* UTC from member m1 of cluster {cluster}")
        self.assertNotIn("warning", shown.stderr)
        self.assertEqual(len(shown.stdout.splitlines()), 1)

        self.restart(0, "--backup-max-age=1s")
        self.all_report("warning", "backup", "the last backup is .* old")

        for member in self.cluster.members[1:]:
            member.stop()
        self.assertIn("may lack acknowledged writes", self.pintle("snapshot", "save", backup))
        shown = pintle("snapshot", "status", backup)
        self.assertIn("had no leader", shown.stderr)
        self.cluster.start()
        self.restart(0)

    def test_2_a_setting_that_differs(self):
        self.restart(2, "--max-txn-ops=64")
        self.all_report("warning", "settings", r"differ in max-txn-ops \(m1, m2: 128; m3: 64\)")
        self.restart(2)
        self.wait_until_healthy()

    def test_3_a_member_without_the_encryption_key_is_seen_and_writes_no_plaintext(self):
        flag = self.encryption_flag("encryption.yaml")
        for i in (0, 1):
            self.restart(i, flag)
        self.all_report("problem", "encryption", "m3 cannot read the secrets that m1 writes")
        self.assertEqual(self.create(0, "secrets", "first")[0], 201)
        self.all_report("problem", "encryption", "m3 cannot read objects in /registry/secrets/ with")
        status, message = self.create(2, "secrets", "second")
        self.assertEqual(status, 500)
        self.assertIn("does not store plaintext", message)
        self.assertIsNone(self.cluster.gateway().get("/registry/secrets/default/second"))
        self.assertEqual(self.create(2, "configmaps", "not-encrypted")[0], 201)

        self.restart(2, self.encryption_flag("same-name-other-key.yaml"))
        self.all_report("problem", "encryption", "cannot read the secrets that m. writes with the encryption key key1/")
        self.restart(2, flag)
        self.wait_until_healthy()
        self.assertEqual(self.create(2, "secrets", "second")[0], 201)

    def test_4_objects_that_were_never_rewritten(self):
        path = Path(self.folder, "encryption.yaml")
        path.write_text(path.read_text().replace("[secrets]", "[secrets, configmaps]") + "  - identity: {}\n")
        for i in range(3):
            self.restart(i, f"--api-encryption-provider-config={path}")
        for i in range(20):
            self.assertEqual(self.create(0, "configmaps", f"{'az'[i % 2]}{i}")[0], 201)
        self.all_report("warning", "encryption", "^objects in /registry/configmaps/ are still stored in plaintext")
        self.cluster.kubectl("replace", "-f", "-", stdin=self.cluster.kubectl("get", "configmaps", "-A", "-o", "json").stdout)
        self.wait_until_healthy()

        # A member stores this while identity is its first provider. The older Secrets are encrypted.
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "later", "namespace": "default"}}
        self.cluster.gateway().put("/registry/secrets/default/later", json.dumps(secret))
        self.all_report("warning", "encryption", "^objects in /registry/secrets/ are still stored in plaintext")


if __name__ == "__main__":
    main()
