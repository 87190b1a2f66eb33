"""What an installer relies on: readiness, its own files in the data directory, systemd's timeout, and a stop."""

import concurrent.futures
import contextlib
import os
import signal
import socket
import threading
import time
import unittest
from pathlib import Path

from tests.lib import http1, http2
from tests.lib.api import CORE
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.https_server import HttpsServer
from tests.lib.member import Member
from tests.lib.processes import BUILD, free_ports, main, pintle, temporary_directory

SERVING = http2.message(b"\x08\x01")
NOBODY = 65534
# The subjects: longer than a stop waits for anything but accepted requests.
WEBHOOK_SECONDS, SYNC_SECONDS = 3, 2.5
STOP_SECONDS = 60  # less than a stop may wait for a write
FILES = ("config", "name", ".profile", "pintle.yaml", "certs/ca.crt")


def with_disk(**switches):
    return {**os.environ, "LD_PRELOAD": f"{BUILD}/libe2e_hanging_disk.so", "ASAN_OPTIONS": "verify_asan_link_order=0", **switches}


def is_serving(member):
    with contextlib.suppress(OSError), http2.Connection(member.client_port) as connection:
        connection.call(1, "/grpc.health.v1.Health/Check", b"")
        return SERVING in connection.answer(1)
    return False


class MembersTest(unittest.TestCase):
    def setUp(self):
        self.directory = temporary_directory(self.addCleanup)
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(8))

    def member(self, name="m", **options):
        member = Member(self.directory, name, **options)
        self.addCleanup(member.stop, signal.SIGKILL)
        return member

    def notifications(self):
        """The socket, and the variable that names it."""
        notify = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        notify.bind(f"{self.directory}/notify{notify.fileno()}")
        notify.settimeout(DEADLINE)
        return notify, {"NOTIFY_SOCKET": notify.getsockname()}

    def add_learner(self, leader, learner):
        """Returns the learner's flags."""
        leader.gateway.must("cluster/member/add", {"peerURLs": [learner.peer_url], "isLearner": True})
        return [f"--initial-cluster=m={leader.peer_url},{learner.name}={learner.peer_url}", "--initial-cluster-state=existing"]

    def restore(self, backup, member):
        flags = [flag for flag in member.command()[1:] if flag.startswith(("--name", "--data-dir", "--initial"))]
        pintle("snapshot", "restore", backup, *flags)


class Readiness(MembersTest):
    def assert_listed_when_ready(self, member, *flags):
        """Slow syncs keep the steps of a start apart."""
        notify, variable = self.notifications()
        member.start(*flags, env=with_disk(PINTLE_DISK_IS_SLOW=self.directory, **variable), wait=False)
        signals = {"READY=1": lambda: notify.recv(200) == b"READY=1", "gRPC": lambda: is_serving(member),
                   "/health": lambda: http1.get(member.client_url + "/health").status == 200,
                   "/readyz": lambda: http1.get(member.client_url + "/readyz?exclude=non_learner").status == 200,
                   "API": lambda: member.api.status("/readyz/etcd-readiness") == 200}

        def listing_after(name):
            wait_for(name, signals[name])
            listed = http1.get(member.peer_url + "/members").json
            return [(each.get("name"), each.get("clientURLs")) for each in listed if each["peerURLs"] == [member.peer_url]]
        self.assertEqual(dict(zip(signals, self.pool.map(listing_after, signals))),
                         {name: [(member.name, [member.client_url])] for name in signals})

    def test_a_new_member_and_one_with_other_urls(self):
        member = self.member(api=True)
        self.assert_listed_when_ready(member)
        member.stop(signal.SIGKILL)
        member.client_port, = free_ports(1)
        member.client_url = f"http://127.0.0.1:{member.client_port}"
        self.assert_listed_when_ready(member)

    def test_a_learner_and_a_restored_member(self):
        leader, learner, restored = self.member().start(), self.member("learner", api=True), self.member("restored", api=True)
        pintle("snapshot", "save", self.directory + "/backup.db", "--endpoints=" + leader.client_url)
        self.assert_listed_when_ready(learner, *self.add_learner(leader, learner))
        self.restore(self.directory + "/backup.db", restored)
        self.assert_listed_when_ready(restored)


class StartTimeout(MembersTest):
    def test_a_first_snapshot_extends_it(self):
        first, leader, learner = self.member("first").start(), self.member(), self.member("learner")
        first.gateway.put("key", "value")
        pintle("snapshot", "save", self.directory + "/backup.db", "--endpoints=" + first.client_url)
        self.restore(self.directory + "/backup.db", leader)  # its log lacks the first entries
        notify, variable = self.notifications()
        learner.start(*self.add_learner(leader.start(), learner), env=with_disk(PINTLE_DISK_IS_SLOW=self.directory, **variable),
                      wait=False)
        heard = b"\n".join(iter(lambda: notify.recv(200), b"READY=1"))
        self.assertRegex(heard, rb"EXTEND_TIMEOUT_USEC=\d+\nSTATUS=receiving a snapshot")

    def test_catching_up_from_the_log_extends_it(self):
        leader, learner = self.member().start(), self.member("learner")
        for i in range(30):
            leader.gateway.put(f"key{i}", bytes(1000000))
        notify, variable = self.notifications()
        learner.start(*self.add_learner(leader, learner), env=with_disk(PINTLE_DISK_IS_SLOW=self.directory, **variable),
                      wait=False)
        self.assertIn(b"EXTEND_TIMEOUT_USEC=300000000\n", list(iter(lambda: notify.recv(200), b"READY=1")))


class InstallersFiles(MembersTest):
    def install(self, member):
        paths = [Path(member.data_dir, name) for name in FILES]
        for path in paths:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("kept", encoding="ascii")
        if os.geteuid() == 0:
            os.chown(member.data_dir, NOBODY, NOBODY)  # the commands then give their own files to that user
        return lambda: self.assertEqual({(path.read_text(encoding="ascii"), path.stat().st_uid) for path in paths},
                                        {("kept", os.geteuid())})

    def test_starts_and_commands_leave_them_alone(self):
        member, other = self.member(), self.member("other")
        checks, backup = [self.install(member), self.install(other)], self.directory + "/backup.db"
        member.start(f"--log-outputs={member.data_dir}/own.log").gateway.put("key", "saved")
        pintle("snapshot", "save", backup, "--endpoints=" + member.client_url)
        member.stop()
        pintle("snapshot", "restore", backup, "--yes", "--", *member.command()[1:])
        self.restore(backup, other)
        self.assertEqual([each.start().gateway.get("key") for each in (member, other)], [b"saved"] * 2)
        member.stop()
        pintle("rollback", "--yes", "--data-dir=" + member.data_dir)
        self.assertEqual(member.start().gateway.get("key"), b"saved")  # it migrates again
        for check in checks:
            check()

    def test_a_member_joins_beside_them(self):
        leader, new = self.member().start(), self.member("new")
        check = self.install(new)
        flags = [f"--initial-cluster=m={leader.peer_url},new={new.peer_url}", "--initial-cluster-state=existing"]
        pintle("member", "add", "--yes", "--", *new.command(*flags)[1:])
        new.start(*flags)
        check()

    def test_the_directory_above_a_members_is_refused(self):
        member = self.member().start()
        member.stop()
        done = pintle(*member.command("--data-dir=" + self.directory)[1:], check=False)
        self.assertIn("misplaced data (m.etcd/member)", done.stderr)

    def test_a_link_to_migrated_data_on_a_missing_disk_is_refused(self):
        member = self.member()
        os.mkdir(member.data_dir)
        os.symlink(self.directory + "/unmounted/pintle", member.data_dir + "/pintle")
        self.assertIn("misplaced data (pintle)", pintle(*member.command()[1:], check=False).stderr)
        self.assertEqual(os.listdir(member.data_dir), ["pintle"])
        open(member.data_dir + "/proxy", "w").close()  # the guard that keeps etcd from starting empty
        self.assertIn("misplaced data", pintle(*member.command()[1:], check=False).stderr)
        self.assertEqual(sorted(os.listdir(member.data_dir)), ["pintle", "proxy"])


class Stop(MembersTest):
    def test_a_write_passes_several_slow_webhooks(self):
        member, asked = self.member(api=True).start(), threading.Event()
        server = HttpsServer(self.directory, free_ports(1)[0])
        self.addCleanup(server.close)

        def review(_, body):
            if not body["request"]["dryRun"]:
                asked.set()
                time.sleep(WEBHOOK_SECONDS)
            return {**body, "response": {"uid": body["request"]["uid"], "allowed": True, "warnings": ["reviewed"]}}
        server.pages["/"] = review
        hook = {"admissionReviewVersions": ["v1"], "sideEffects": "None",
                "clientConfig": {"url": server.url, "caBundle": server.bundle()},
                "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}]}
        member.api.create("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
                          {"metadata": {"name": "slow"}, "webhooks": [{"name": f"h{i}.example.com", **hook} for i in range(3)]})
        secret = {"metadata": {"name": "a"}}
        wait_for("the webhooks", lambda: member.api.response("POST", CORE + "/secrets?dryRun=All", secret).headers.get("Warning"))
        write = self.pool.submit(member.api.create, CORE + "/secrets", secret)
        self.assertTrue(asked.wait(DEADLINE))
        member.stop()
        self.assertEqual(write.result()["metadata"]["name"], "a")

    def test_a_list_that_nobody_reads_is_given_up(self):
        member = self.member(api=True).start("--api-request-timeout=1h")  # so that only the stop can end the list
        for i in range(12):
            member.api.create(CORE + "/configmaps", {"metadata": {"name": f"c{i}"}, "data": {"a": "x" * 900000}})
        client = self.enterContext(socket.socket())
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.settimeout(DEADLINE)
        client.connect(("127.0.0.1", member.api_port))
        client.sendall(b"GET /api/v1/configmaps HTTP/1.1\r\nHost: x\r\n\r\n")
        self.assertEqual(client.recv(12), b"HTTP/1.1 200")
        member.process.send(signal.SIGTERM)
        self.assertEqual(member.process.child.wait(STOP_SECONDS), -signal.SIGTERM)

    def test_a_put_outlasts_a_slow_sync_and_a_waiting_lock_is_given_up(self):
        hangs = Path(self.directory, "hangs")
        member = self.member().start(env=with_disk(PINTLE_DISK_HANGS=str(hangs)))
        member.gateway.must("lock/lock", {"name": encoded("lock")})
        waiting = self.pool.submit(member.gateway.request, "lock/lock", {"name": encoded("lock")})
        queue = {"key": encoded("lock/"), "range_end": encoded("lock0")}
        wait_for("the second lock", lambda: member.gateway.must("kv/range", queue)["count"] == "2")
        hangs.touch()
        write = self.pool.submit(member.gateway.put, "key", "value")
        wait_for("the proposal", lambda: "etcd_server_proposals_pending 1" in http1.get(member.client_url + "/metrics").text)
        member.process.send(signal.SIGTERM)
        time.sleep(SYNC_SECONDS)
        hangs.unlink()
        self.assertIn("header", write.result())
        self.assertEqual(member.process.child.wait(DEADLINE), -signal.SIGTERM)
        self.assertNotEqual(waiting.result()[0], 200)


if __name__ == "__main__":
    main()
