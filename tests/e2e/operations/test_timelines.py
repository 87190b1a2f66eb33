"""Recoveries and restores while other members still run: which timeline yields, what the operator is told, and both ways out."""

import json
import os
import pty
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

from tests.e2e.operations.operated_hosts import ROOT_USER, HostsTest
from tests.lib import machines
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BINARY, main, run


def put(host, key):
    return json.loads(host.etcdctl(ROOT_USER, "put", key, "v", "-w", "json"))["header"]["revision"]


def term(host):
    return json.loads(host.etcdctl(ROOT_USER, "get", "key", "-w", "json"))["header"]["raft_term"]


def keys(host):
    return set(host.etcdctl(ROOT_USER, "get", "", "--prefix", "--keys-only").split())


def cut_off(host, is_cut=True):
    run("ip", "link", "set", host.machine.link, *(["nomaster"] if is_cut else ["master", "hub"]))


def on_own_machine(host, *arguments):
    return host.etcdctl(ROOT_USER, *arguments, address="127.0.0.1", wrapper=host.machine.inside())


def copy_disks(source: Path, target: Path) -> None:
    for name in ("data", "wal"):
        shutil.rmtree(target / name, ignore_errors=True)
        target.mkdir(exist_ok=True)
        run("cp", "-a", str(source / name), str(target / name))


class Timelines(HostsTest):
    def wait_until_stopped(self, *hosts):
        for host in hosts:
            wait_for(f"{host.name} to yield", lambda host=host: host.process.pid() is None)
            self.assertEqual(host.process.child.returncode, 0)

    def recover(self, host, *flags):
        wait_for(f"{host.name} to listen",
                 lambda: "is not running" not in host.pintle("member", "recover", "--dry-run", status=None))
        wait_for("the loss of quorum", lambda: not host.status()["quorum"])
        host.pintle("member", "recover", *flags)
        os.utime(host.directory / "data/member/recover", (0, 0))  # as after a step of the clock
        host.process.stop()
        host.process.start()

    def test_a_recovery_beside_a_healthy_majority_yields_and_can_be_resumed_and_undone(self):
        m1, m2, m3 = self.start_cluster()
        m3.value()
        cut_off(m3)
        seen = max(put(m1, f"majority{i}") for i in range(5))
        self.recover(m3)
        m3.wait_for_members("m3")
        for i in range(2):
            revision = json.loads(on_own_machine(m3, "put", f"alone{i}", "v", "-w", "json"))["header"]["revision"]
        self.assertTrue(seen < revision < 10**13, revision)
        cut_off(m3, False)
        self.wait_until_stopped(m3)
        put(m2, "still")

        story = r"\(recovered at .*\) of m3 has stopped, with 2 writes .* keeps serving, with (up to )?5 writes"
        ways_out = r"undoes the recovery, run `pintle member add`.*`pintle member resume`"
        for text in (m3.process.log(), m1.process.log() + m2.process.log(),
                     m3.pintle("status", status=1), m1.pintle("status", status=1)):
            self.assertRegex(text, story)
            self.assertRegex(text, ways_out)
        m3.process.start()
        wait_for("m3 to refuse", lambda: m3.process.pid() is None)
        self.assertIn("has not yielded", m1.pintle("member", "resume", status=1))

        m3.pintle("member", "resume")
        m3.process.start()
        self.wait_until_stopped(m1, m2)
        self.assertEqual(keys(m3), {"key", "alone0", "alone1"})
        self.assertRegex(m1.pintle("member", "add", ROOT_USER, "--dry-run"), "has (up to )?6 writes that the cluster lacks")

        for host in (m1, m2):
            host.pintle("member", "resume")
            host.process.start()
        self.wait_until_stopped(m3)
        said = m3.pintle("member", "add", ROOT_USER)
        self.assertRegex(said, r"(?s)^warning: this machine's data has 2 writes that the cluster lacks.*save this machine's data")
        m3.process.start()
        m1.wait_for_members("m1", "m2", "m3")
        self.assertEqual(keys(m3), {"key", "still", *(f"majority{i}" for i in range(5))})
        self.assertIn("The cluster is healthy.", m1.pintle("status", ROOT_USER))
        backup = re.search(r"as the backup (\S+)\.\n", said)[1]
        self.assertIn(b"alone1", Path(backup).read_bytes())
        m3.process.stop()
        self.assertIn("from member m3", m3.pintle("snapshot", "restore", backup, "--dry-run"))

    def test_members_that_were_down_yield_and_their_writes_are_saved(self):
        m1, m2, m3 = self.start_cluster()
        m3.value()
        m3.process.stop()
        seen = max(put(m1, f"lost{i}") for i in range(3))
        for host in (m1, m2):
            host.process.stop(signal.SIGKILL)
        m3.process.start()
        self.recover(m3, "--keep-revisions")
        m3.wait_for_members("m3")
        self.assertEqual(put(m3, "new"), seen - 2)
        for host in (m1, m2):
            host.process.start()
        self.wait_until_stopped(m1, m2)
        self.assertRegex(m3.pintle("status"), r"WARNING: two timelines met.*\n.*instead, which undoes the recovery")

        # On a terminal, nothing happens without a yes.
        before = m1.files()
        terminal, far_end = pty.openpty()
        os.write(terminal, b"n\n")
        asked = subprocess.run(m1.machine.inside(BINARY, "member", "add", ROOT_USER, f"--config-file={m1.config}"),
                               stdin=far_end, stdout=far_end, stderr=far_end, timeout=DEADLINE, check=False)
        self.assertIn(b"Continue?", os.read(terminal, 65536))
        os.close(terminal)
        os.close(far_end)
        self.assertEqual((asked.returncode, m1.files()), (1, before))

        backup = re.search(r"as the backup (\S+)\.\n", m1.pintle("member", "add", ROOT_USER))[1]
        self.assertIn(b"lost2", Path(backup).read_bytes())

        # With m1 gone over too, m2 could never have a quorum, although it could when the timelines met.
        m1.process.start()
        m3.wait_for_members("m1", "m3")
        self.assertIn("can have no quorum", m2.pintle("member", "resume", status=1))
        self.assertNotIn("member resume", m2.pintle("status", status=1))

    def test_every_restore_has_its_own_revisions_and_stops_a_member_that_was_left_out(self):
        m1, m2, m3 = self.start_cluster()
        backup = str(self.directory / "backup.db")
        m1.pintle("snapshot", "save", backup, ROOT_USER)
        seen, timelines = put(m1, "later"), {m1.status()["members"][0]["timeline"]}
        for _ in range(2):
            seen_term = term(m1)
            for host in (m1, m2):
                host.process.stop()
                self.assertIn("that the backup lacks", host.pintle("snapshot", "restore", backup))
                host.process.start()
            wait_for("both to serve", lambda: {each["name"] for each in m1.status()["members"] if each["timeline"] not in
                                               (None, "0", *timelines)} >= {"m1", "m2"})  # noqa: B023
            first = put(m1, "restored")
            self.assertGreater(first, seen)
            self.assertGreater(term(m2), seen_term)
            self.assertEqual(keys(m2), {"key", "restored"})
            with self.assertRaisesRegex(AssertionError, "compacted"):
                m1.etcdctl(ROOT_USER, "get", "key", f"--rev={seen}")
            seen = first
            timelines |= {each["timeline"] for each in m1.status()["members"] if each["name"] in ("m1", "m2")}
            self.wait_until_stopped(m3)
        self.assertEqual(len(timelines), 3)
        self.assertIn("can have no quorum", m3.pintle("member", "resume", status=1))
        (m3.directory / "data/member/meeting").unlink()  # as if it had been down all the time
        self.assertIn("1 write that the cluster lacks", m3.pintle("member", "add", ROOT_USER))
        m3.process.start()
        m1.wait_for_members("m1", "m2", "m3")
        self.assertEqual(keys(m3), {"key", "restored"})

    def test_timelines_meet_after_the_majority_has_removed_the_recovered_member(self):
        m1, m2, m3 = self.start_cluster()
        m3.value()
        cut_off(m3)
        self.recover(m3)
        put(m1, "majority")
        m1.pintle("member", "remove", "m3", ROOT_USER)
        time.sleep(3)  # a removed member is still dialed for two seconds
        cut_off(m3, False)
        self.wait_until_stopped(m3)
        put(m2, "still")

    def test_after_a_rolled_back_disk_one_history_serves_and_the_other_is_saved(self) -> None:
        m1, m2, m3 = self.start_cluster()
        for host in (m3, m2):
            host.process.stop()
        copy_disks(m2.directory, self.directory / "snapshot")
        m2.process.start()
        wait_for("a quorum", lambda: m2.status()["quorum"])
        for i in range(3):
            put(m1, f"forgotten{i}")
        for host in (m1, m2):
            host.process.stop(signal.SIGKILL)
        copy_disks(self.directory / "snapshot", m2.directory)
        for host in (m2, m3):
            host.process.start()
        wait_for("the other quorum", lambda: m2.status()["quorum"])
        for _ in range(5):
            put(m2, "instead")

        m1.process.start()
        self.wait_until_stopped(m1)
        self.assertNotIn("member state: serving", m1.process.log().rpartition("recovered ")[2])
        for text in (m1.process.log(), m1.pintle("status", status=1), m2.pintle("status", status=1)):
            self.assertRegex(text, r"(?s)two histories met .* m1 has stopped.*`pintle member add`")
        m1.process.start()
        wait_for("m1 to refuse", lambda: m1.process.pid() is None)
        m1.pintle("member", "resume", status=1)
        m1.pintle("salvage", str(self.directory / "salvaged.db"))
        self.assertIn(b"forgotten2", (self.directory / "salvaged.db").read_bytes())
        backup = re.search(r"as the backup (\S+)\.\n", m1.pintle("member", "add", ROOT_USER))[1]
        self.assertIn(b"forgotten2", Path(backup).read_bytes())
        m1.process.start()
        m2.wait_for_members("m1", "m2", "m3")
        self.assertEqual(keys(m1), {"key", "instead"})
        wait_for("health", lambda: "The cluster is healthy." in m2.pintle("status", ROOT_USER, status=None))

    def test_a_grown_recovery_and_the_majority_go_on_apart_and_can_be_reunited(self) -> None:
        m1, m2, m3 = self.start_cluster()
        m3.value()
        cut_off(m3)
        self.recover(m3)
        m3.wait_for_members("m3")
        on_own_machine(m3, "put", "separate", "v")
        on_own_machine(m3, "member", "add", "m4", "--learner", "--peer-urls=https://127.0.0.1:12380")
        cut_off(m3, False)
        for host in (m1, m2, m3):
            wait_for(f"{host.name}'s warning", lambda host=host: "two timelines met, and both keep serving" in host.process.log())
        for side in ((m1, m2), (m3,)):
            for host in side:
                host.process.stop(signal.SIGKILL)
            for host in side:
                host.process.start()
            for host in (m1, m3):
                wait_for("the finding", lambda host=host: "two timelines met, and both" in host.pintle("status", status=None))
                wait_for("a quorum", lambda host=host: host.status()["quorum"])
                put(host, host.name)

        m3.process.stop()
        backup = re.search(r"as the backup (\S+)\.\n", m3.pintle("member", "add", ROOT_USER))[1]
        self.assertIn(b"separate", Path(backup).read_bytes())
        m3.process.start()
        m1.wait_for_members("m1", "m2", "m3")
        self.assertEqual(keys(m3), {"key", "m1"})


if __name__ == "__main__":
    if machines.can_make_them():
        machines.enter()
    main()
