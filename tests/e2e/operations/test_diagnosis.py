"""`pintle status`, the web UI and the metrics agree on what is wrong, and a misconfigured member does no harm."""

import base64
import json
import os
import re
import subprocess
import time
import urllib.error
import urllib.request
from pathlib import Path

from tests.e2e import harness
from tests.e2e.harness import deploy

ENCRYPTION = """apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - secretbox: {keys: [{name: key1, secret: %s}]}
"""


class Diagnosis(harness.ClusterTest):
    def pintle(self, *arguments, member=0):
        return subprocess.run([deploy.BINARY, *arguments, "--", *self.cluster.members[member].arguments[1:]], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False).stdout

    def restart(self, i, *extra):
        self.cluster.members[i].stop()
        self.cluster.members[i].arguments = [*self.cluster.member_arguments(i), *extra]
        self.cluster.members[i].start()
        self.cluster.wait_healthy(i)

    def encryption_flag(self, name):
        path = Path(self.folder, name)
        path.write_text(ENCRYPTION % base64.b64encode(os.urandom(32)).decode())
        return f"--api-encryption-provider-config={path}"

    def create(self, i, plural, name):
        request = urllib.request.Request(f"{self.cluster.api_url(i)}/api/v1/namespaces/default/{plural}",
                                         json.dumps({"metadata": {"name": name}}).encode(), {"Content-Type": "application/json"})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as response:
                return response.status, ""
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def page(self, path):
        body = deploy.http_get(self.cluster.client_url(0) + path)[1]
        return body if isinstance(body, str) else body.decode()

    def all_report(self, severity, topic, pattern):
        def says(findings):
            return any((each["severity"], each["topic"]) == (severity, topic) and re.search(pattern, each["message"])
                       for each in findings)
        self.eventually("pintle status", lambda: says(json.loads(self.pintle("status", "--json"))["findings"]))
        self.assertNotIn("healthy", self.pintle("status"))
        self.eventually("the web UI", lambda: says(json.loads(self.page("/page/overview"))["findings"]))
        series = rf'pintle_health_findings\{{severity="{severity}",topic="{topic}"\}} [1-9]'
        self.eventually("the metric", lambda: re.search(series, self.page("/metrics")))

    def wait_until_healthy(self):
        self.eventually("health", lambda: "The cluster is healthy." in self.pintle("status"))

    def test_1_a_backup_has_an_origin_and_an_age(self):
        self.wait_until_healthy()
        backup = os.path.join(self.folder, "backup.db")
        self.assertNotIn("warning", self.pintle("snapshot", "save", backup))
        cluster = json.loads(self.pintle("status", "--json"))["clusterID"]
        shown = subprocess.run([deploy.BINARY, "snapshot", "status", backup], capture_output=True, text=True, check=True)
        self.assertRegex(shown.stderr, rf"^The backup was taken at 20.* UTC from member m1 of cluster {cluster}")
        self.assertNotIn("warning", shown.stderr)
        self.assertEqual(len(shown.stdout.splitlines()), 1)

        self.restart(0, "--backup-max-age=1s")
        time.sleep(2)
        self.all_report("warning", "backup", "the last backup is .* old")

        for member in self.cluster.members[1:]:
            member.stop()
        self.assertIn("may lack acknowledged writes", self.pintle("snapshot", "save", backup))
        shown = subprocess.run([deploy.BINARY, "snapshot", "status", backup], capture_output=True, text=True, check=True)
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
        self.assertEqual(self.cluster.etcdctl("get", "/registry/secrets/default/second").stdout, "")
        self.assertEqual(self.create(2, "configmaps", "not-encrypted")[0], 201)

        self.restart(2, self.encryption_flag("same-name-other-key.yaml"))
        self.all_report("problem", "encryption", "cannot read the secrets that m. writes with the encryption key key1/")
        self.restart(2, flag)
        self.wait_until_healthy()
        self.assertEqual(self.create(2, "secrets", "second")[0], 201)


if __name__ == "__main__":
    harness.main()
