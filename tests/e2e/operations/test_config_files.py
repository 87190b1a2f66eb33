"""Configuration files as editors save them, and errors that name the file and the line."""

import base64
import tempfile
import unittest
from pathlib import Path

from tests.lib.api import CORE, Api
from tests.lib.api_server import ApiServer
from tests.lib.cluster import Cluster
from tests.lib.member import Member, wait_ready
from tests.lib.pki import Authority, client_tls
from tests.lib.processes import KUBECTL, ROOT, main, pintle, run, temporary_directory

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
        self.folder = temporary_directory(self.addCleanup)

    def write(self, name, text, line_end, encoding="utf-8"):
        path = Path(self.folder, name)
        path.write_bytes(text.replace("\n", line_end).encode(encoding))
        return str(path)

    def check_member(self, line_end, encoding):
        """Starts a member whose files all have these line ends, and uses each of them."""
        member = Member(tempfile.mkdtemp(dir=self.folder))
        authority = Authority(member.directory, "ca")
        certificate, key = authority.sign("api", "api", "IP:127.0.0.1")
        carol = authority.sign("user", "carol")
        url = f"https://127.0.0.1:{member.api_port}"
        flags = dict(argument[2:].split("=", 1) for argument in member.command()[1:]) | {
            "api-listen-url": url,
            "api-token-auth-file": self.write("tokens.csv", TOKENS, line_end, encoding),
            "api-encryption-provider-config": self.write("encryption.yaml", ENCRYPTION, line_end, encoding)}
        for flag, path in (("api-tls-cert-file", certificate), ("api-tls-private-key-file", key),
                           ("api-client-ca-file", authority.ca), ("api-service-account-signing-key-file", key)):
            flags[flag] = self.write(flag, Path(path).read_text(encoding="ascii"), line_end)
        text = "# member\n" + "".join(f"{flag}: {value}\n" for flag, value in flags.items())
        member.process.arguments = [member.program, "--config-file=" + self.write("member.yaml", text, line_end, encoding)]
        self.addCleanup(member.stop)
        member.process.start()
        wait_ready(member.process, member.client_url, url, data_dir=member.data_dir, api_token="second")

        def api(token=None, certificate=None):
            return Api(url, client_tls(certificate, authority.ca), token)

        def user(**credential):
            return api(**credential).create("/apis/authentication.k8s.io/v1/selfsubjectreviews", {})["status"]["userInfo"]
        self.assertEqual(user(token="first")["groups"], ["dev", "system:authenticated"])
        self.assertEqual(user(token="second")["username"], "bob")
        self.assertEqual(user(certificate=carol)["username"], "carol")
        api("second").create(CORE + "/secrets", {"metadata": {"name": "s"}})
        self.assertTrue(member.gateway.get("/registry/secrets/default/s").startswith(b"k8s:enc:aescbc:v1:one:"))
        member.stop()

    def test_line_ends_and_encodings_do_not_change_the_meaning(self):
        for line_end, encoding in (("\r", "utf-8"), ("\r\n", "utf-8-sig"), ("\r\n", "utf-16")):
            with self.subTest(line_end=line_end, encoding=encoding):
                self.check_member(line_end, encoding)

    def test_an_invalid_edit_of_the_encryption_file_keeps_its_rules(self):
        api = self.enterContext(ApiServer())
        api.start("--encryption-provider-config=" + api.write("encryption", ENCRYPTION),
                  "--encryption-provider-config-automatic-reload")
        head, providers = ENCRYPTION.split("- resources:\n  - secrets\n ")
        for number, text in enumerate((f'{head}-{providers}  resources:\n  - "configmaps\n  - secrets\n', ""), 1):
            api.write("encryption", text)
            api.wait_for_log("keeping the previous one", number)
            api.create(CORE + "/secrets", {"metadata": {"name": f"s{number}"}})
            self.assertTrue(api.gateway.get(f"/registry/secrets/default/s{number}").startswith(b"k8s:enc:aescbc:"))

    def test_the_packaged_file_overrides_nothing(self):
        packaged = Path(ROOT, "deploy/install/pintle.yaml").read_text(encoding="utf-8")
        for line, says in (("data-dir: /srv/pintle", "data-dir has another value"), ("quota-backend-byte: 1", "unknown key")):
            file = self.write("pintle.yaml", f"{line}\n{packaged}", "\n")
            done = pintle("upgrade", "check", "--config-file", file, check=False)
            self.assertIn(says, done.stdout)
        self.assertNotRegex(packaged, "(?m)^api-")  # it would override the file of api-flags-from

    def test_kubectl_reads_the_names_in_a_kubeconfig(self):
        pintle("certs", "1=10.0.0.1", "no=10.0.0.2", cwd=self.folder)
        text = pintle("kubeconfig", "--keyring=1.keyring", "--user=José: #1", cwd=self.folder).stdout
        names = run(KUBECTL, "--kubeconfig", self.write("kubeconfig", text, "\n"), "config", "view", "-o",
                    "jsonpath={.current-context} {.clusters[*].name} {.users[0].name}").stdout
        self.assertEqual(names, "1 1 no José: #1")

    def test_options_that_would_be_misread(self):
        pintle("certs", "m1=127.0.0.1", cwd=self.folder)
        for words, says in ((("certs", "--out=None", "m1=127.0.0.1"), "write ./None"),
                            (("kubeconfig", "--keyring=m1.keyring", "--group=dev,ops"), "repeat"),
                            (("history", "--from=.", "--kind=pods secrets"), "only commas"),
                            (("rollback", "--quota-backend-bytes=8G"), "8GiB")):
            self.assertIn(says, pintle(*words, cwd=self.folder, check=False).stderr)

    def test_errors_name_the_file_and_the_line(self):
        encryption = "api-encryption-provider-config"
        cases = (("api-token-auth-file", TOKENS + "third,eve\n", "line 5: expected token,user,uid"),
                 ("api-service-account-key-file", "nothing\n", "no PEM key"),
                 (encryption, ENCRYPTION.replace("secret: AAAA", "secret: "), "line 11: resources[0].providers[0].aescbc"),
                 (encryption, ENCRYPTION.replace("- secrets", "- Secrets"), "line 6: resources[0].resources[0]"),
                 (encryption, ENCRYPTION.replace("identity", "rot13"), "line 12: resources[0].providers[1]: unknown field"),
                 (encryption, ENCRYPTION.replace("/v1", "/v2"), "line 3: expected kind"),
                 (encryption, ENCRYPTION + "a: b: c\n", "line 13: mapping values"),
                 ("config-file", "# member\nname: a\nmax-txn-ops: many\n", "line 3: "),
                 ("config-file", "peer-transport-security:\n  cert-file: a\n  auto-tls: perhaps\n", "line 3: "),
                 ("config-file", "name: a\ndata-dir:\n  a: b\n", "line 2: data-dir: expected a value"),
                 ("config-file", "name: a\na: b: c\n", "line 2: "),
                 ("config-file", "name: 'a\nclient-cert-auth: true\n", "line 1: while scanning a quoted scalar"),
                 ("config-file", "name: a\n---\nclient-cert-auth: true\n", "line 3: a second YAML document"),
                 ("config-file", "archive: none\narchive-keyfile: a\n",
                  "line 2: unknown key 'archive-keyfile'; the nearest known key is archive-key-file"))
        cluster = Cluster(self.folder, 1, secure=True)
        for flag, text, says in cases:
            for line_end in LINE_ENDS:
                with self.subTest(says, line_end=line_end):
                    path = self.write("wrong", text, line_end)
                    done = run(*cluster.member_arguments(0), f"--{flag}={path}", cwd=self.folder, check=False)
                    self.assertNotEqual(done.returncode, 0)
                    self.assertIn(f"{path}: {says}", done.stderr)


if __name__ == "__main__":
    main()
