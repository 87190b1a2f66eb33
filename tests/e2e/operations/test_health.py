"""`pintle status` calls a cluster healthy only after a write and reads, and a member that cannot commit says so."""

import contextlib
import json
import os
import re
import select
import shutil
import signal
import socket
import socketserver
import threading
import unittest
from pathlib import Path
from typing import Any

from tests.e2e.operations.operated_hosts import ROOT_USER, Host, HostsTest
from tests.lib import http1, machines, pki
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import BUILD, main, pintle, temporary_directory

HEALTHY = "The cluster is healthy."


def status_text(command: list[str], *flags: str) -> str:
    return pintle("status", *flags, "--", *command[1:], check=False).stdout


def with_hanging_disk(switch: str) -> dict[str, str]:
    return {**os.environ, "LD_PRELOAD": f"{BUILD}/libe2e_hanging_disk.so", "ASAN_OPTIONS": "verify_asan_link_order=0",
            "PINTLE_DISK_HANGS": switch}


class OneVoter(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = temporary_directory(self.addCleanup)
        self.member = Member(self.directory)
        self.addCleanup(self.member.stop)

    def status(self, *flags: str) -> dict[str, Any]:
        return json.loads(status_text(self.member.process.arguments, "--json", *flags))

    def test_the_write_changes_no_revision_and_commits_under_nospace(self) -> None:
        gateway = self.member.start("--quota-backend-bytes=100000").gateway
        gateway.put("pintle status", "kept")
        self.assertTrue(self.status()["healthy"])

        def cost_of_status() -> int:
            before = gateway.must("maintenance/status")
            for path in ("/readyz", "/livez", "/health", "/metrics", "/page/overview"):
                http1.get(self.member.client_url + path)
            self.assertEqual(self.status()["write"]["result"], "passed")
            after = gateway.must("maintenance/status")
            self.assertEqual(after["header"]["revision"], before["header"]["revision"])
            return int(after["raftIndex"]) - int(before["raftIndex"])
        wait_for("one entry and its time stamp, once the member has made its own", lambda: cost_of_status() == 2)
        gateway.request("kv/put", {"key": encoded("large"), "value": encoded(bytes(200000))})
        wait_for("the alarm", lambda: self.status()["members"][0]["alarms"] == ["NOSPACE"])
        self.assertGreater(cost_of_status(), 0)
        self.assertEqual(gateway.get("pintle status"), b"kept")

    def test_the_write_is_repeated_if_its_leader_goes_away(self) -> None:
        port, dropped = int(self.member.client_url.rpartition(":")[2]), threading.Event()

        class DropsFirstWrite(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with socket.create_connection(("127.0.0.1", port)) as member, contextlib.suppress(ConnectionError):
                    other = {member: self.request, self.request: member}
                    while data := (source := select.select(other, [], [])[0][0]).recv(65536):
                        if b"pintle status" in data and not dropped.is_set():
                            dropped.set()
                            return
                        other[source].sendall(data)
        proxy = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), DropsFirstWrite))
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        self.member.start(f"--advertise-client-urls=http://127.0.0.1:{proxy.server_address[1]}")
        write = wait_for("a trial", lambda: (status := self.status()) and dropped.is_set() and status["write"])
        self.assertEqual(write["result"], "passed", write)

    def test_a_login_is_needed_and_also_serves_for_a_learner(self) -> None:
        self.member.start("--bcrypt-cost=4")
        learner = Member(self.directory, "learner")
        self.addCleanup(learner.stop)
        self.member.gateway.must("cluster/member/add", {"peerURLs": [learner.peer_url], "isLearner": True})
        learner.start("--bcrypt-cost=4", "--initial-cluster-state=existing",
                      initial_cluster=f"m={self.member.peer_url},learner={learner.peer_url}")
        wait_for("health", lambda: self.status()["healthy"])
        for command in ("user add root:secret", "user add ann:secret", "user grant-role root root", "auth enable"):
            self.member.etcdctl(*command.split())
        for flags in ([], ["--user=ann:secret"], ["--user=root:wrong"], ["--user=root"]):
            status = self.status(*flags)
            self.assertEqual((status["healthy"], status["write"]["result"]), (False, "passed"))
            self.assertEqual({each["severity"] for each in status["findings"]}, {"warning"}, status["findings"])
        self.assertIn(HEALTHY, status_text(self.member.process.arguments, ROOT_USER))

    def test_without_a_login_the_member_tries_the_write(self) -> None:
        hangs = Path(self.directory, "hangs")
        self.member.start("--bcrypt-cost=4", env=with_hanging_disk(str(hangs)))
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            self.member.etcdctl(*command.split())
        status = ["status", "--", *self.member.process.arguments[1:]]
        revision = self.status()["members"][0]["revision"]
        pintle(*status)
        self.assertEqual(self.status()["members"][0]["revision"], revision)
        hangs.touch()
        self.addCleanup(hangs.unlink)
        done = pintle(*status, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("writes do not commit", done.stdout)

    def test_a_join_changes_nothing_if_the_idle_cluster_cannot_commit(self) -> None:
        hangs, new = Path(self.directory, "hangs"), Member(self.directory, "new")
        self.member.start(env=with_hanging_disk(str(hangs)))
        wait_for("health", lambda: self.status()["healthy"])
        hangs.touch()
        self.addCleanup(hangs.unlink)
        flags = new.command(initial_cluster=f"m={self.member.peer_url},new={new.peer_url}")[1:]
        done = pintle("member", "add", "--", *flags, "--initial-cluster-state=existing", check=False)
        self.assertIn("writes do not commit", done.stderr)
        self.assertFalse(Path(new.data_dir).exists())

    def test_a_certificate_that_the_command_lacks_is_no_problem(self) -> None:
        servers, clients = pki.Authority(self.directory, "servers"), pki.Authority(self.directory, "clients")
        server, client = servers.sign("server", "server", "IP:127.0.0.1"), clients.sign("client", "client")
        self.member = Member(self.directory, scheme="https", tls=pki.client_tls(client))
        self.addCleanup(self.member.stop)
        self.member.start(f"--cert-file={server[0]}", f"--key-file={server[1]}", f"--trusted-ca-file={clients.ca}",
                          "--client-cert-auth")
        for flags in ([], [f"--cacert={servers.ca}"]):
            findings = self.status(*flags)["findings"]
            self.assertEqual({each["topic"] for each in findings}, {"untried", "offsite", "certificate"}, findings)
        status = self.status(f"--cacert={servers.ca}", f"--cert={client[0]}", f"--key={client[1]}")
        self.assertEqual(status["write"]["result"], "passed")

    def test_a_copy_of_a_running_member_is_reported_and_not_recovered(self) -> None:
        lost, copy = Member(self.directory, "lost"), Member(self.directory, "copy")
        listed = f"m={self.member.peer_url},lost={lost.peer_url}"
        for each in (lost, copy):
            self.addCleanup(each.stop)
        lost.start(initial_cluster=listed, wait=False)
        self.member.start(initial_cluster=listed)
        lost.wait_ready()
        lost.stop()
        self.member.stop()
        shutil.copytree(self.member.data_dir, copy.data_dir)
        self.member.start(initial_cluster=listed, wait=False)

        def recover(member: Member) -> str:
            done = pintle("member", "recover", "--dry-run", "--", *member.command()[1:], check=False)
            return done.stdout + done.stderr
        wait_for("a plan for the original", lambda: "starts a new timeline" in recover(self.member))
        self.assertIn("directory is a copy", recover(copy))
        copy.start(wait=False)
        wait_for("the finding", lambda: "a second process runs as m," in status_text(copy.command()))
        self.assertIn("directory is a copy", recover(copy))
        self.assertIn("starts a new timeline", recover(self.member))

    def test_another_cluster_at_the_client_url_gets_no_write(self) -> None:
        other = Member(self.directory, "other")
        self.addCleanup(other.stop)
        self.member.start(f"--advertise-client-urls={other.client_url}")
        self.assertRegex(status_text(self.member.process.arguments), "PROBLEM: a read through m .*refused")
        other.start()
        self.assertEqual(self.status()["write"]["url"], self.member.peer_url)
        self.assertRegex(status_text(self.member.process.arguments), "PROBLEM: .*another cluster")


class HangingDisks(ClusterTest):
    def test_a_minority_and_then_a_majority(self) -> None:
        cluster = self.cluster
        for i, member in enumerate(cluster.members):
            member.stop()
            member.start(with_hanging_disk(f"{self.folder}/hangs-{i}"))
            cluster.wait_ready(i)
        leader = cluster.leader()
        command = cluster.members[leader].arguments
        wait_for("health", lambda: HEALTHY in status_text(command))
        hanging = {i: Path(self.folder, f"hangs-{i}") for i in range(3) if i != leader}
        for i, path in hanging.items():
            path.touch()
            self.addCleanup(path.unlink, missing_ok=True)
            text = status_text(command)
            self.assertIn(f"PROBLEM: the disk of m{i + 1} hangs", text)
        self.assertRegex(text, "writes do not commit|no quorum")
        for i in range(3):
            cluster.members[i].wait_for_log("cannot commit")
            self.assertEqual([http1.get(url + path).status for url in (cluster.client_url(i), cluster.api_url(i))
                              for path in ("/livez", "/readyz")], [200, 503, 200, 500])
        self.assertNotIn("cannot commit", http1.get(cluster.client_url(leader) + "/health").text)
        self.assertIn("`pintle snapshot save", text)
        pintle("snapshot", "save", f"{self.folder}/rescued.db", f"--endpoints={cluster.client_url(min(hanging))}")
        for path in hanging.values():
            path.unlink()
        wait_for("health", lambda: HEALTHY in status_text(command))
        cluster.members[leader].wait_for_log("entries are committed again")


class Machines(HostsTest):
    def test_a_broken_link_between_followers(self) -> None:
        hosts = self.start_cluster()
        states = {each["name"]: each["state"] for each in hosts[0].status()["members"]}
        one, other, leader = sorted(hosts, key=lambda host: states[host.name])
        one.machine.cut_from(other.machine)
        for host in (leader, one):
            wait_for("the finding", lambda host=host: f"losing {leader.name} would stop" in host.pintle("status", status=None))
        one.machine.join(other.machine)
        wait_for("health", lambda: HEALTHY in leader.pintle("status", ROOT_USER, status=None))

    def test_a_member_that_was_restored_alone(self) -> None:
        m1, _, m3 = self.start_cluster()
        backup = str(self.directory / "backup.db")
        m1.pintle("snapshot", "save", backup, ROOT_USER)
        for host in (m1, m3):
            host.process.stop()
        wait_for("the loss of quorum", lambda: not m1.status()["quorum"])
        m3.pintle("snapshot", "restore", backup)
        for host in (m1, m3):
            host.process.start()
        wait_for("the finding", lambda: re.search("m3 was restored.*\n.*member replace m3", m3.pintle("status", status=1)))
        m3.process.stop()
        m3.pintle("member", "replace", "m3", ROOT_USER)
        m3.process.start()
        wait_for("health", lambda: HEALTHY in m1.pintle("status", ROOT_USER, status=None))

    def test_a_survivor_at_a_new_address(self) -> None:
        hosts = self.start_cluster()
        for host in hosts:
            host.process.stop(signal.SIGKILL)
        moved = Host(self, 7)
        for name in ("data", "wal"):
            shutil.move(hosts[0].directory / name, moved.directory)
        pintle("certs", f"--keyring={hosts[0].keyring}", f"m1={moved.machine.address}", cwd=self.directory)
        shutil.move(self.directory / "m1.keyring", moved.keyring)
        moved.process.start()
        wait_for("the advice", lambda: "member recover` on m1" in moved.pintle("status", status=1))
        (update,) = re.findall("`etcdctl (.*?)`", moved.pintle("member", "recover"))
        moved.process.stop()
        moved.process.start()
        moved.wait_for_members("m1")
        moved.etcdctl(ROOT_USER, *update.split())
        wait_for("health", lambda: HEALTHY in moved.pintle("status", ROOT_USER, status=None))
        self.assertEqual(moved.value(), "first")


if __name__ == "__main__":
    if machines.can_make_them():
        machines.enter()
    main()
