"""TLS on every listener and link, with stock etcdctl: who is let in, who is not, and new files without a restart."""

import json
import os
import socket
import unittest

from tests.lib import http1
from tests.lib.api import CORE, Api, has_condition
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import Gateway, encoded, etcdctl
from tests.lib.member import Member
from tests.lib.pki import Authority, client_tls, issue
from tests.lib.processes import BINARY, BUILD, Process, fetch_etcd, main, needs_api, pintle, run, temporary_directory
from tests.lib.tls_cluster import TlsCluster

# etcdctl retries a rejected handshake until its time is up.
REJECTED_SECONDS = 1


class TlsMembers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_directory(cls.addClassCleanup)
        cls.authority = Authority(cls.folder, "ca")
        cls.alice = cls.authority.sign("alice", "alice")
        cls.gone = cls.authority.sign("gone", "gone")
        cls.crl = cls.authority.revoke("gone")
        cls.cluster = TlsCluster(cls.folder, cls.authority, [f"--client-crl-file={cls.crl}"])
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()

    def ctl(self, *arguments, pair=None, member=0):
        return self.cluster.etcdctl(*arguments, ca=self.authority.ca, pair=pair or self.alice, member=member)

    def assert_rejected(self, pair, ca=None, logged=""):
        ca = ca or self.authority.ca
        self.assertNotEqual(self.cluster.etcdctl("get", "x", ca=ca, pair=pair, limit=REJECTED_SECONDS).returncode, 0, pair)

        # On a busy machine, etcdctl may give up before its first handshake. And only a few rejections a second are logged.
        def is_logged():
            self.assertEqual(http1.get(self.cluster.client_url(0) + "/version", tls=client_tls(pair, ca)).status, 0, pair)
            return logged in self.cluster.members[0].log()
        wait_for(f"the log to say {logged!r}", is_logged)

    def serial(self, i):
        with socket.create_connection(("127.0.0.1", self.cluster.client_ports[i]), DEADLINE) as plain:
            with client_tls(self.alice, self.authority.ca).wrap_socket(plain, server_hostname="localhost") as secure:
                return secure.getpeercert()["serialNumber"]

    def test_etcdctl_reads_and_writes_on_every_member(self):
        for i in range(3):
            done = self.ctl("put", f"key{i}", "value", member=i)
            self.assertEqual(done.returncode, 0, done.stderr)
            done = self.ctl("get", f"key{i}", "--print-value-only", member=(i + 1) % 3)
            self.assertEqual(done.stdout, "value\n", done.stderr)

    def test_http_over_tls(self):
        tls = client_tls(self.alice, self.authority.ca, "http/1.1")
        self.assertEqual(http1.get(f"https://localhost:{self.cluster.client_ports[0]}/health", tls=tls).status, 200)

    def test_who_is_refused(self):
        stranger = Authority(self.folder, "stranger")
        self.assert_rejected(stranger.sign("mallory", "alice"), logged="rejected connection on client endpoint")
        self.assert_rejected(self.alice, ca=stranger.ca)
        self.assert_rejected(None)
        self.assert_rejected(self.authority.sign("late", "late", days=-1), logged="expired")
        self.assert_rejected(self.gone, logged="revoked")
        self.assertEqual(self.ctl("get", "x").returncode, 0)

    def tls_flags(self, pair="alice"):
        return ["--cacert=" + self.authority.ca, "--cert=" + self.authority.path(pair + ".pem"),
                "--key=" + self.authority.path(pair + ".key")]

    def run_tool(self, *arguments, environment=()):
        return run(*arguments, env={**os.environ, **dict(environment)}, check=False)

    def test_snapshot_save(self):
        self.assertEqual(self.ctl("put", "saved", "value").returncode, 0)
        file = os.path.join(self.folder, "saved.db")
        url = self.cluster.client_url(0)
        save = [BINARY, "snapshot", "save", file]
        done = self.run_tool(*save, "--endpoints=" + url, *self.tls_flags())
        self.assertEqual(done.returncode, 0, done.stderr)
        done = self.run_tool(BINARY, "snapshot", "status", file, "-w", "json")
        self.assertGreater(json.loads(done.stdout)["revision"], 1, done.stderr)
        # etcdctl's variables; no scheme is needed where TLS is spoken of.
        variables = {"ETCDCTL_ENDPOINTS": url.removeprefix("https://"), "ETCDCTL_CACERT": self.authority.ca,
                     "ETCDCTL_CERT": self.alice[0], "ETCDCTL_KEY": self.alice[1]}
        done = self.run_tool(*save, environment=variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        done = self.run_tool(*save, "--endpoints=" + url, "--cacert=" + self.authority.ca)
        self.assertEqual(done.returncode, 1)
        self.assertIn("certificate required", done.stderr)
        done = self.run_tool(*save, "--endpoints=" + url, "--cert=" + self.alice[0])
        self.assertIn("KeyFile and CertFile must both be present", done.stderr)

    def test_bench(self):
        bench = os.path.join(BUILD, "pintle-bench")
        done = self.run_tool(bench, "put", "--endpoints=" + self.cluster.client_url(1), "--clients=2", "--total=100",
                             "--json", *self.tls_flags())
        self.assertEqual(done.returncode, 0, done.stderr)
        figures = json.loads(done.stdout)
        self.assertEqual(figures["errors"], 0)
        self.assertGreater(figures["operations"], 0)
        done = self.run_tool(bench, "put", "--endpoints=" + self.cluster.client_url(1), "--seconds=1", "--warmup=0")
        self.assertNotEqual(done.returncode, 0, "of an unknown authority")

    def test_plain_text_is_told_so(self):
        response = http1.get(f"http://127.0.0.1:{self.cluster.client_ports[0]}/health")
        self.assertIn("HTTP request to an HTTPS server", response.text)

    def test_pages_of_the_peer_port(self):
        url = self.cluster.peer_url(0) + "/members"
        peer = client_tls((self.authority.path("peer.pem"), self.authority.path("peer.key")), self.authority.ca)
        # A member knows another's name once it has applied that one's first entry.
        wait_for("all names", lambda: sorted(m.get("name", "") for m in http1.get(url, tls=peer).json) == ["m1", "m2", "m3"])
        self.assertEqual(http1.get(url, tls=client_tls(ca=self.authority.ca)).status, 0, "without a certificate")

    def test_a_short_rsa_key_is_named_as_the_cause(self):
        certificate, key = issue(self.authority, key=["rsa:1024"])
        command = Member(self.folder, "weak", scheme="https").command(f"--cert-file={certificate}", f"--key-file={key}")
        self.assertIn("the certificate is too weak", run(*command, check=False).stderr)

    def test_tls_1_1_is_refused(self):
        done = run("openssl", "s_client", "-tls1_1", "-cipher", "ALL:@SECLEVEL=0", "-connect",
                   f"127.0.0.1:{self.cluster.client_ports[0]}", check=False)
        self.assertIn("protocol version", done.stdout + done.stderr)

    def test_new_certificates_and_lists_count_without_a_restart(self):
        pids = [m.pid() for m in self.cluster.members]
        before = self.serial(1)
        self.authority.sign("server", "server", self.cluster.names)
        self.assertNotEqual(self.serial(1), before)
        leaver = self.authority.sign("leaver", "leaver")
        self.assertEqual(self.ctl("get", "x", pair=leaver).returncode, 0)
        self.authority.revoke("leaver")
        self.assert_rejected(leaver)
        # A second authority, whose certificates are taken once it stands in the file.
        second = Authority(self.folder, "second")
        pair = second.sign("bob", "bob")
        self.assert_rejected(pair)
        with open(second.ca, encoding="ascii") as new, open(self.authority.ca, "a", encoding="ascii") as trusted:
            trusted.write(new.read())
        self.assertEqual(self.ctl("get", "x", pair=pair).returncode, 0)
        self.assertEqual(pids, [m.pid() for m in self.cluster.members])

    def test_zz_a_member_with_a_strangers_certificate_is_kept_out(self):
        outsider = Authority(self.folder, "outsider")
        outsider.sign("peer", "peer", self.cluster.names)
        self.cluster.members[2].stop()
        impostor = Process("m3x", self.folder, self.cluster.arguments(2, outsider))
        impostor.start()
        self.addCleanup(impostor.stop)
        wait_for("a refusal", lambda: any("rejected connection on peer endpoint" in m.log() for m in self.cluster.members[:2]))
        self.assertFalse(self.cluster.healthy(2))
        self.cluster.wait_ready(0)
        self.assertEqual(self.ctl("put", "without", "it").returncode, 0)
        impostor.stop()
        self.cluster.members[2].start()
        self.cluster.wait_ready(2)
        self.assertTrue(self.cluster.healthy(2))


class CertificateUsers(unittest.TestCase):
    """With --client-cert-auth the common name of a client's certificate is its user."""

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_directory(cls.addClassCleanup)
        cls.authority = Authority(cls.folder, "ca")
        for name in ("root", "alice", "bob"):
            cls.authority.sign(name, name)
        cls.cluster = TlsCluster(cls.folder, cls.authority)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        for command in ("role add readers", "role grant-permission readers read a/ --prefix", "user add alice --no-password",
                        "user grant-role alice readers", "user add root --no-password", "user grant-role root root",
                        "put a/1 one", "put b/1 two", "auth enable"):
            done = cls.ctl("root", *command.split())
            assert done.returncode == 0, command + ": " + done.stderr

    @classmethod
    def ctl(cls, who, *arguments, member=0, **options):
        pair = cls.authority.path(who + ".pem"), cls.authority.path(who + ".key")
        return cls.cluster.etcdctl(*arguments, ca=cls.authority.ca, pair=pair, member=member, **options)

    def denied(self, done, why="etcdserver: permission denied"):
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(why, done.stderr)

    def test_who_may_what(self):
        for program in ("etcdctl", os.path.join(fetch_etcd("3.5"), "etcdctl")):
            for member in range(3):
                with self.subTest(etcdctl=program, member=member):
                    def ctl(who, *arguments):
                        return self.ctl(who, *arguments, member=member, etcdctl=program)
                    self.assertEqual(ctl("alice", "get", "a/1", "--print-value-only").stdout, "one\n")
                    self.denied(ctl("alice", "get", "b/1"))
                    self.denied(ctl("alice", "put", "a/1", "x"))
                    self.denied(ctl("alice", "user", "list"))
                    self.denied(ctl("bob", "get", "a/1"))
                    self.assertEqual(ctl("root", "get", "b/1", "--print-value-only").stdout, "two\n")
                    self.assertIn("alice\n", ctl("root", "user", "list").stdout)

    def test_a_token_wins_over_the_certificate(self):
        self.assertEqual(self.ctl("root", "user", "add", "carol:secret").returncode, 0)
        self.denied(self.ctl("root", "--user=carol:secret", "get", "a/1"))
        self.assertEqual(self.ctl("alice", "get", "a/1").returncode, 0)

    def test_through_the_gateway_no_certificate_counts(self):
        tls = client_tls((self.authority.path("root.pem"), self.authority.path("root.key")), self.authority.ca)
        _, response = Gateway(self.cluster.client_url(0), tls).request("kv/range", {"key": encoded("a/1")})
        self.assertEqual(response["message"], "etcdserver: user name is empty")

    def test_snapshot_save_is_roots(self):
        file = os.path.join(self.folder, "saved.db")
        for who, code in (("alice", 1), ("root", 0)):
            done = pintle("snapshot", "save", file, "--endpoints=" + self.cluster.client_url(0), "--cacert=" + self.authority.ca,
                          "--cert=" + self.authority.path(who + ".pem"), "--key=" + self.authority.path(who + ".key"),
                          check=False)
            self.assertEqual(done.returncode, code, done.stderr)
        self.assertTrue(os.path.exists(file))


class OneMember(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)
        self.member = Member(self.folder)
        self.member.peer_url = f"https://127.0.0.1:{self.member.peer_port}"
        self.https_url = f"https://127.0.0.1:{self.member.client_port}"
        self.addCleanup(self.member.stop)

    def start(self, urls, *extra, **options):
        self.member.start(f"--listen-client-urls={urls}", f"--advertise-client-urls={urls}", "--peer-auto-tls", *extra, **options)

    def test_auto_tls_and_plain_text_on_one_port(self):
        self.start(f"{self.https_url},{self.member.client_url}", "--auto-tls")
        etcdctl("--cacert", f"{self.member.data_dir}/fixtures/client/cert.pem", "put", "a", "b", endpoints=self.https_url)

    @needs_api
    def test_controllers_over_tls(self):
        authority = Authority(self.folder, "ca")
        authority.sign("server", "server", "DNS:localhost,IP:127.0.0.1")
        tls = client_tls(authority.sign("controllers", "controllers"), authority.ca)
        api = Api(f"https://127.0.0.1:{self.member.api_port}", tls)
        self.start(self.member.client_url, f"--api-listen-url={api.url}", "--cert-file=" + authority.path("server.pem"),
                   "--key-file=" + authority.path("server.key"), "--trusted-ca-file=" + authority.ca, "--client-cert-auth")
        controllers = Process("controllers", self.folder, [
            BINARY, "controllers", "--server=" + api.url, "--simulated-nodes=1",
            "--certificate-authority=" + authority.ca, "--client-certificate=" + authority.path("controllers.pem"),
            "--client-key=" + authority.path("controllers.key")])
        controllers.start()
        self.addCleanup(controllers.stop)
        api.wait_for("/api/v1/nodes", lambda nodes: any(has_condition(node, "Ready") for node in nodes["items"]))
        # What pods are told: where the API is, and whom to believe about it.
        port = api.wait_for(CORE + "/services/kubernetes")["spec"]["ports"][0]
        self.assertEqual((port["name"], port["port"], port["targetPort"]), ("https", 443, self.member.api_port))
        bundle = wait_for("the authorities", lambda: api.items(CORE + "/configmaps"))[0]
        with open(authority.ca, encoding="ascii") as file:
            self.assertEqual((bundle["metadata"]["name"], bundle["data"]["ca.crt"]), ("kube-root-ca.crt", file.read()))

    def test_https_without_a_certificate_does_not_start(self):
        self.start(self.https_url, wait=False)
        self.member.process.child.wait(DEADLINE)
        self.assertIn("TLS key/cert (--cert-file, --key-file) must be provided for client url", self.member.log())


if __name__ == "__main__":
    main()
