"""Configuration files as editors save them, and errors that name the file and the line."""

import base64
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.e2e.harness import deploy, main, wait_for
from tests.e2e.tls_cluster import Authority

LINE_ENDS = ("\n", "\r\n", "\r")
TOKENS = '# token,user,uid,groups\nfirst,ann,1,dev\n\nsecond,bob,2,"system:masters,ops"\n'
ENCRYPTION = f"""# keys
kind: EncryptionConfiguration
apiVersion: apiserver.config.k8s.io/v1
resources:
- resources:
  - secrets
  providers:
  - aescbc:
      keys:
      - name: one
        secret: {base64.b64encode(bytes(32)).decode()}
  - identity: {{}}
"""


class ConfigFiles(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="pintle-e2e-"))

    def write(self, name, text, line_end, encoding="utf-8"):
        path = Path(self.folder, name)
        path.write_bytes(text.replace("\n", line_end).encode(encoding))
        return str(path)

    def check_member(self, line_end, encoding):
        """Starts a member whose files all have these line ends, and uses each of them."""
        cluster = deploy.Cluster(tempfile.mkdtemp(dir=self.folder), 1)
        authority = Authority(cluster.folder, "ca")
        certificate, key = authority.sign("api", "api", "IP:127.0.0.1")
        user_certificate, user_key = authority.sign("user", "carol")
        url = cluster.api_url(0).replace("http", "https")
        flags = dict(argument[2:].split("=", 1) for argument in cluster.member_arguments(0)[1:]) | {
            "api-listen-url": url,
            "api-token-auth-file": self.write("tokens.csv", TOKENS, line_end, encoding),
            "api-encryption-provider-config": self.write("encryption.yaml", ENCRYPTION, line_end, encoding)}
        for flag, path in (("api-tls-cert-file", certificate), ("api-tls-private-key-file", key),
                           ("api-client-ca-file", authority.ca), ("api-service-account-signing-key-file", key)):
            flags[flag] = self.write(flag, Path(path).read_text(encoding="ascii"), line_end)
        text = "# member\n" + "".join(f"{flag}: {value}\n" for flag, value in flags.items())
        cluster.members[0].arguments[1:] = ["--config-file=" + self.write("member.yaml", text, line_end, encoding)]
        self.addCleanup(cluster.stop)
        cluster.start()
        wait_for("the API", lambda: "serving the Kubernetes API" in cluster.members[0].log_tail(100))

        def post(path, body, *credentials):
            return json.loads(subprocess.run(
                ["curl", "-sS", "--cacert", authority.ca, "-H", "Content-Type: application/json", "-d", json.dumps(body),
                 *credentials, url + path], check=True, capture_output=True).stdout)

        def user(*credentials):
            return post("/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, *credentials)["status"]["userInfo"]
        self.assertEqual(user("--oauth2-bearer", "first")["groups"], ["dev", "system:authenticated"])
        self.assertEqual(user("--oauth2-bearer", "second")["username"], "bob")
        self.assertEqual(user("--cert", user_certificate, "--key", user_key)["username"], "carol")
        post("/api/v1/namespaces/default/secrets", {"metadata": {"name": "s"}}, "--oauth2-bearer", "second")
        stored = json.loads(cluster.etcdctl("get", "/registry/secrets/default/s", "-w", "json").stdout)["kvs"][0]["value"]
        self.assertTrue(base64.b64decode(stored).startswith(b"k8s:enc:aescbc:v1:one:"))
        cluster.stop()

    def test_line_ends_and_encodings_do_not_change_the_meaning(self):
        for line_end, encoding in (("\r", "utf-8"), ("\r\n", "utf-8-sig"), ("\r\n", "utf-16")):
            with self.subTest(line_end=line_end, encoding=encoding):
                self.check_member(line_end, encoding)

    def test_errors_name_the_file_and_the_line(self):
        encryption = "api-encryption-provider-config"
        cases = (("api-token-auth-file", TOKENS + "third,eve\n", "line 5: expected token,user,uid"),
                 ("api-service-account-key-file", "nothing\n", "no PEM key"),
                 (encryption, ENCRYPTION.replace("secret: AAAA", "secret: "), "line 11: resources[0].providers[0].aescbc"),
                 (encryption, ENCRYPTION.replace("- secrets", "- Secrets"), "line 6: resources[0].resources[0]"),
                 (encryption, ENCRYPTION.replace("identity", "rot13"), "line 12: resources[0].providers[1]: unknown field"),
                 (encryption, ENCRYPTION.replace("/v1", "/v2"), "line 3: expected kind"),
                 (encryption, ENCRYPTION + "a: b: c\n", "error converting YAML to JSON: yaml: line 13"),
                 ("config-file", "# member\nname: a\nmax-txn-ops: many\n", "line 3: "),
                 ("config-file", "peer-transport-security:\n  cert-file: a\n  auto-tls: perhaps\n", "line 3: "),
                 ("config-file", "name: a\ndata-dir:\n  a: b\n", "line 2: data-dir: expected a value"),
                 ("config-file", "name: a\na: b: c\n", "line 2: "))
        cluster = deploy.Cluster(self.folder, 1, secure=True)
        for flag, text, says in cases:
            for line_end in LINE_ENDS:
                with self.subTest(says, line_end=line_end):
                    path = self.write("wrong", text, line_end)
                    done = subprocess.run([*cluster.member_arguments(0), f"--{flag}={path}"], cwd=self.folder,
                                          capture_output=True, text=True, timeout=60, check=False)
                    self.assertNotEqual(done.returncode, 0)
                    self.assertIn(f"{path}: {says}", done.stderr)


if __name__ == "__main__":
    main()
