"""`pintle status --endpoints`, with nothing but a client certificate; and its warnings of expiring client certificates."""

import json
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.lib import etcd, machines, pki
from tests.lib.api import Api
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.member import Member
from tests.lib.processes import main, pintle, temporary_directory


class RemoteStatusTest(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)
        self.cluster = EtcdCluster(self.folder, 3, secure=True, extra=["--client-cert-auth=true"])
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.stem = self.issue("laptop")

    def issue(self, name, days=365, kind="--etcd-client"):
        """The stem of its files."""
        made = pintle("certs", "--json", f"--keyring={self.cluster.keyring(0)}", f"--out={temporary_directory(self.addCleanup)}",
                      kind, name, f"--days={days}")
        return next(path for path in json.loads(made.stdout)["files"] if path.endswith(".key")).removesuffix(".key")

    def remote(self, *flags, stem=None, endpoints=None):
        stem = stem or self.stem
        done = pintle("status", "--json", f"--endpoints={endpoints or self.cluster.client_url(0)}", f"--cacert={stem}-ca.crt",
                      f"--cert={stem}.crt", f"--key={stem}.key", *flags, check=False)
        report = json.loads(done.stdout)
        self.assertEqual(done.returncode, int(any(each["severity"] == "problem" for each in report["findings"])))
        return report

    def local(self):
        return json.loads(pintle("status", "--json", "--data-dir", self.cluster.data_dir(0), check=False).stdout)

    def assert_agrees(self):
        def essence(report):
            return (report["healthy"], report["quorum"], report["upgrade"],
                    [(each["kind"], each["subject"]) for each in report["findings"]],
                    [(each["name"], each["state"], each["peerURLs"], each["clientURLs"]) for each in report["members"]])
        remote = self.remote(endpoints=f"https://127.0.0.1:1,{self.cluster.client_url(0).replace('127.0.0.1', 'localhost')}")
        self.assertEqual(essence(remote), essence(self.local()))
        return remote

    def test_it_has_the_findings_of_a_member(self):
        self.assertTrue(self.assert_agrees()["healthy"])
        self.cluster.members[2].stop()
        self.assertIn("MemberUnreachable", [each["kind"] for each in self.assert_agrees()["findings"]])
        self.cluster.kill(1)
        wait_for("the leader to go", lambda: not self.local()["quorum"])
        self.assertEqual(self.assert_agrees()["findings"][0]["kind"], "NoQuorum")
        self.cluster.kill(0)
        self.assertEqual(self.remote()["findings"][0]["kind"], "NoResponse")

    def test_with_authentication_it_is_for_root(self):
        for line in ("user add root:secret", "user grant-role root root", "user add laptop:x", "auth enable"):
            self.cluster.etcdctl(*line.split())
        denied = self.remote()
        self.assertEqual(denied["members"], [])
        self.assertIn("permission denied", denied["findings"][0]["message"])
        self.assertTrue(self.remote("--user=root:secret")["healthy"])
        self.assertTrue(self.remote(stem=self.issue("root"))["healthy"])

    def test_tls_is_not_left_for_an_advertised_url(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            url = f"http://127.0.0.1:{listener.getsockname()[1]}"
            member = self.cluster.members[0]
            member.stop()
            member.arguments = [*member.arguments, f"--advertise-client-urls={url}"]
            member.start()
            wait_for("the new URL", lambda: any(each["clientURLs"] == [url] for each in self.remote()["members"]))
            self.assertIn("lacks TLS", json.dumps(self.remote(endpoints=self.cluster.client_url(1))))
            listener.setblocking(False)
            self.assertRaises(BlockingIOError, listener.accept)

    def test_a_learner_is_asked_with_the_token_of_a_voter(self):
        learner = Member(self.folder, "learner")
        voter = Member(self.folder, "voter")
        for member in (voter, learner):
            self.addCleanup(member.stop)
        voter.start().etcdctl("member", "add", "learner", "--learner", f"--peer-urls={learner.peer_url}")
        learner.start("--initial-cluster-state=existing", initial_cluster=f"voter={voter.peer_url},learner={learner.peer_url}",
                      wait=False)
        for line in ("user add root:secret", "user grant-role root root", "auth enable"):
            voter.etcdctl(*line.split())
        command = ("status", "--user=root:secret", f"--endpoints={learner.client_url},{voter.client_url}")
        wait_for("both members", lambda: "The cluster is healthy." in pintle(*command, check=False).stdout)

    def test_expiring_client_certificates(self):
        def expiring(report):
            return [each["subject"] for each in report["findings"] if each["kind"] == "ClientCertificateExpiring"]

        def use(stem):
            etcd.Gateway(self.cluster.client_url(1), pki.issued_tls(stem)).put("k", "v")

        self.local()
        pintle("web-ui", f"--keyring={self.cluster.keyring(0)}", f"--server={self.cluster.api_url(0)}")
        self.assertEqual(expiring(self.local()), [])  # the commands' own certificates are short-lived
        use(self.issue("app\033[2J", days=2))
        Api(self.cluster.api_url(2), pki.issued_tls(self.issue("jane", days=20, kind="--user"))).get("/version")
        for report in (self.local(), self.remote()):
            self.assertEqual(expiring(report), ["app\\x1b[2J", "jane"])
            self.assertTrue(report["healthy"])
        use(self.issue("app\033[2J"))
        own = self.issue("old-laptop", days=1)
        self.assertEqual(expiring(self.remote(stem=own)), [own + ".crt", "jane", "old-laptop"])
        use(own)
        for i in range(40):
            use(self.issue(f"many-{i}", days=10))
        self.assertEqual(len(expiring(self.local())), 32 + 1)
        self.assertIn("old-laptop", expiring(self.local()))


class OtherMachineTest(unittest.TestCase):
    @unittest.skipUnless(machines.can_make_them(), "a network namespace needs root")
    def test_an_advertised_loopback_url_is_not_the_members(self):
        with ThreadPoolExecutor() as pool:  # only that thread enters the namespace
            pool.submit(self.ask_in_a_namespace).result()

    def ask_in_a_namespace(self):
        machines.enter()
        url = f"http://{machines.NETWORK}254:2379"
        member = Member(temporary_directory(self.addCleanup))
        self.addCleanup(member.stop)
        with socket.create_server(("127.0.0.1", 0)) as listener:
            member.start(f"--listen-client-urls={member.client_url},{url}",
                         f"--advertise-client-urls=http://127.0.0.1:{listener.getsockname()[1]}")
            self.assertIn("The cluster is healthy.", pintle("status", f"--endpoints={url}").stdout)
            listener.setblocking(False)
            self.assertRaises(BlockingIOError, listener.accept)


if __name__ == "__main__":
    main()
