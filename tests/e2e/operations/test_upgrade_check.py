"""`pintle upgrade check` lists all that this release rejects or reads differently in a member's settings, and changes nothing.

A running member's files are edited after its start, which is how those of an earlier release look to the check."""

import json
import os
import re
import unittest
from pathlib import Path

from tests.lib.etcd import Gateway, encoded
from tests.lib.etcd_servers import files_in
from tests.lib.machines import can_make_them, enter
from tests.lib.member import wait_ready
from tests.lib.pki import Authority, issued_tls
from tests.lib.processes import BINARY, Process, main, pintle, temporary_directory

ETCD = "https://127.0.0.1:2379"


@unittest.skipUnless(can_make_them(), "needs root and network namespaces")
class UpgradeCheckTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        enter()

    def setUp(self):
        self.directory = Path(temporary_directory(self.addCleanup))
        pintle("certs", "m1=127.0.0.1", cwd=self.directory)
        pintle("certs", "--keyring=m1.keyring", "--etcd-client=client", cwd=self.directory)
        self.store = Gateway(ETCD, issued_tls(f"{self.directory}/client"))
        self.config = self.directory / "pintle.yaml"
        self.configure()

    def configure(self, *lines):
        self.config.write_text("".join(line + "\n" for line in ("keyring: m1.keyring", "data-dir: data", *lines)))

    def start(self, *wrapper):
        member = Process("m1", self.directory, [*wrapper, "env", "-C", str(self.directory), BINARY, "--config-file=pintle.yaml"])
        member.start()
        self.addCleanup(member.stop)
        wait_ready(member, ETCD, tls=self.store.tls)
        return member

    def check(self, status, *flags, cwd=None):
        done = pintle("upgrade", "check", *flags, check=False, cwd=cwd or self.directory, env={"PATH": os.environ["PATH"]})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def assert_findings(self, printed, label, *expected):
        found = re.findall(f"^{label}: (.*)", printed, re.M)
        self.assertEqual(len(found), len(expected), printed)
        for pattern in expected:
            self.assertTrue(any(re.search(pattern, line) for line in found), f"{pattern} is not in:\n{printed}")

    def own_certificate(self):
        certificate, key = Authority(self.directory, "own").sign("server", "server", "IP:127.0.0.1")
        return {"cert-file": certificate, "key-file": key}

    def test_it_lists_every_error_of_a_running_member(self):
        self.start()
        flags = ("encryption-provider-config", "audit-policy-file", "authentication-config", "authorization-config",
                 "admission-control-config-file", "egress-selector-config-file", "audit-webhook-config-file",
                 "authentication-token-webhook-config-file", "token-auth-file", "service-account-key-file")
        (self.directory / "broken").write_text('kind: "unclosed\n')
        self.configure(*(f"api-{flag}: broken" for flag in flags), "election-timeout: 1",
                       "listen-client-http-urls: http://0.0.0.0:2382", "api-listen-url: https://127.0.0.1:6443",
                       "peer-transport-security: " + json.dumps(self.own_certificate()))
        for name in (f"--config-file={self.config}", f"--data-dir={self.directory}/data"):
            self.assert_findings(self.check(1, name, "--skip-workloads", cwd="/"), "rejected",
                                 *(f"--api-{flag}=" for flag in flags),
                                 "--election-timeout", "--listen-client-http-urls", "without --peer-trusted-ca-file")

    def test_files_may_exist_only_in_the_members_container(self):
        real, inside = self.directory / "real", self.directory / "inside"
        for each in (real, inside):
            each.mkdir()
        (self.directory / "m1.keyring").rename(real / "m1.keyring")
        (real / "jwt").write_text("secret" * 8)
        (real / "hook").write_text("clusters: [{cluster: {server: 'http://127.0.0.1:1'}}]")
        webhook = {"timeout": "1s", "failurePolicy": "NoOpinion", "subjectAccessReviewVersion": "v1",
                   "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": f"{inside}/hook"}}
        (real / "authorization").write_text(json.dumps({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration",
            "authorizers": [{"type": "RBAC", "name": "rbac"}, {"type": "Webhook", "name": "hook", "webhook": webhook}]}))
        self.config.write_text(json.dumps({
            "keyring": f"{inside}/m1.keyring", "data-dir": "data", "api-authorization-config": f"{inside}/authorization",
            "auth-token": f"jwt,priv-key={inside}/jwt,sign-method=HS256"}))
        self.start("unshare", "--mount", "sh", "-c", f'mount --bind {real} {inside} && exec "$@"', "sh")
        self.check(0, f"--data-dir={self.directory}/data", "--skip-workloads")

    def test_always_allow_and_anonymous_requests(self):
        lines = ("api-authorization-mode: AlwaysAllow", "api-listen-url: https://127.0.0.1:6443")
        self.configure(*lines)
        self.assert_findings(self.check(1, "--config-file=pintle.yaml", "--from=1.3.0"), "changed", "AlwaysAllow")
        self.configure(*lines, "api-anonymous-auth: false")
        self.check(0, "--config-file=pintle.yaml", "--from=1.3.0")
        self.assert_findings(self.check(1, "--from=1.3.0", "--", "--api-listen-url=http://127.0.0.1:6443",
                                        "--api-anonymous-auth=false"), "changed", "rejects every request")

    def test_a_timer_with_a_url_and_a_profile_with_an_endpoint(self):
        flags = ("--config-file=pintle.yaml", "--from=1.3.0")
        (self.directory / "backup.env").write_text("PINTLE_BACKUP_KEEP=2\nPINTLE_BACKUP_DIR=s3://b/daily\n")
        self.assertIn("is now a URL", self.check(0, *flags))
        (self.directory / "token").write_text("token")
        (self.directory / "aws").write_text(f"[default]\nrole_arn = arn:x\nweb_identity_token_file = {self.directory}/token\n"
                                            "endpoint_url = http://127.0.0.1:1\n")
        self.configure("archive: s3://b", "archive-credentials-file: aws")
        self.assert_findings(self.check(1, *flags), "changed", "applies to STS")

    def test_changes_to_the_protocol_and_to_backups_are_noted(self):
        flags = ("--config-file=pintle.yaml", "--from=1.3.0")
        (self.directory / "key").write_text("A" * 43 + "=\n")
        (self.directory / "key").chmod(0o600)
        self.configure("grpc-keepalive-interval: 10s", "max-request-bytes: 100000", "archive: archive", "archive-key-file: key")
        printed = self.check(0, *flags)
        for note in ("grpc-keepalive flags", "includes a header", "snapshot decrypt"):
            self.assertIn(note, printed)

    def test_discovery_on_a_member_without_data(self):
        self.assert_findings(self.check(1, "--", "--discovery-token=t"), "rejected", "discovery is unimplemented")

    def test_it_finds_a_running_member_whose_file_does_not_parse(self):
        self.start()
        self.config.write_text("name: [\n")
        self.assert_findings(self.check(1, f"--data-dir={self.directory}/data"), "rejected", "pintle.yaml.*line")

    def test_it_lists_every_bad_flag(self):
        self.assert_findings(self.check(1, "--", "--quota-backend-bytes=x", "--max-txn-ops=y", "--auth-token=z"), "rejected",
                             "quota-backend-bytes", "max-txn-ops", "token")

    def test_values_that_only_earlier_releases_took(self):
        (self.directory / "jwt").write_text("secret" * 8)
        for line, error in (("listen-peer-urls: https://127.1:2380", r"expected IP in URL for binding \(https://127.1:"),
                            ("disable-log-sampling: maybe", '"maybe" for disable-log-sampling'),
                            ("auth-token: jwt,priv-key=jwt,sign-method=HS256,ttl=9999999h", "ttl 9999999h")):
            self.configure(line)
            self.assert_findings(self.check(1, "--config-file=pintle.yaml"), "rejected", error)

    def test_values_that_were_misread(self):
        flags = "--config-file=pintle.yaml", "--from=1.3.0", "--skip-workloads"
        self.configure("api-event-ttl: 86400", "api-audit-log-path: None", "api-audiences: a b")
        self.assert_findings(self.check(1, *flags), "rejected", "api-event-ttl", "api-audit-log-path", "api-audiences")
        self.configure("archive: None", "api-requestheader-client-ca-file: client-ca.crt")
        self.assert_findings(self.check(1, *flags), "changed", "was a directory", "requestheader-client-ca-file")
        self.configure("archive: off")
        self.check(0, *flags)

    def test_more_urls_than_the_member_list_holds(self):
        urls = [f"https://127.0.0.1:{port}" for port in range(3000, 3065)]
        self.configure("advertise-client-urls: " + ",".join(urls[:64]))
        self.check(0, "--config-file=pintle.yaml")
        own, others = "https://127.0.0.1:2380", ",".join("m2=" + url for url in urls)
        for line, error in (("advertise-client-urls: " + ",".join(urls), "advertise-client-urls has more than 64"),
                            (f"initial-cluster: m1={own},{others}", "m2 has more than 64 peer URLs")):
            self.configure(line, "initial-advertise-peer-urls: " + own)
            self.assert_findings(self.check(1, "--config-file=pintle.yaml"), "rejected", error)

    def test_a_changed_meaning_counts_until_it_is_older_than_the_member(self):
        self.configure("archive: None")
        printed = self.check(1, "--config-file=pintle.yaml", "--from=1:1.2.0+local")
        self.assert_findings(printed, "changed", "was a directory")
        self.assertIn("the changes of release 1.3.0 were not checked", printed)
        self.assertNotIn("were not checked", self.check(1, "--config-file=pintle.yaml", "--from=1.3.0.local"))
        self.check(0, "--config-file=pintle.yaml", "--from=1.4.0")
        self.check(2, "--config-file=pintle.yaml", "--from=new")

    def test_an_archive_without_a_keyring_and_a_wal_among_etcds_files(self):
        flags = ["--", "--data-dir=migrated", "--wal-dir=migrated/member/wal"]
        self.assertIn("this member now waits", self.check(0, *flags, "--archive=archive"))
        self.assertNotIn("the WAL moves", self.check(0, *flags))
        (self.directory / "migrated/pintle/member").mkdir(parents=True)
        self.assertIn("the WAL moves", self.check(0, *flags))

    def test_settings_that_would_leave_a_new_member_alone(self):
        pintle("certs", "a=127.0.0.1", "b=127.0.0.2", cwd=self.directory)
        flags = ["--", "--keyring=a.keyring", "--data-dir=data"]
        self.check(0, *flags)
        self.assert_findings(self.check(1, *flags, "--name=other", "--listen-peer-urls=https://127.0.0.1:2390"), "rejected",
                             "a cluster of its own")

    def test_it_writes_no_file_of_a_stopped_member(self):
        self.configure("api-audit-log-path: audit/log", "archive: archive", "archive-key-file: key")
        (self.directory / "key").write_text(encoded("k" * 32) + "\n")
        before = files_in(self.directory), os.listdir(self.directory)
        self.assertIn("the member is not running", self.check(0, "--config-file=pintle.yaml"))
        self.assertIn("no Kubernetes API", self.check(0, "--", "--auto-tls", "--peer-auto-tls"))
        self.assertEqual((files_in(self.directory), os.listdir(self.directory)), before)

    def test_it_creates_no_objects_in_a_plain_store(self):
        self.start()
        self.assertIn("no Kubernetes objects", self.check(0, "--config-file=pintle.yaml"))
        self.assertEqual(self.store.must("kv/range", {"key": encoded("k")})["header"]["revision"], "1")

    def test_a_member_that_cannot_be_asked(self):
        self.start()
        pintle("certs", "m1=127.0.0.1", "--out=other", cwd=self.directory)
        self.config.write_text("keyring: other/m1.keyring\ndata-dir: data\n")
        done = pintle("upgrade", "check", "--config-file=pintle.yaml", "--skip-workloads", check=False, cwd=self.directory)
        self.assert_findings(done.stdout, "note", "the feature level was not checked")

    def test_it_checks_the_workloads_of_a_control_plane(self):
        self.configure("api-enabled: true")
        self.start()
        self.assertIn("Workloads checked: 0", self.check(0, "--config-file=pintle.yaml"))


if __name__ == "__main__":
    main()
