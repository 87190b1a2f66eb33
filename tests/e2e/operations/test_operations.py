"""`pintle status`, `member` and `snapshot` on members with keyrings, a wal-dir and etcd authentication, started by hand.
tests/release/package/guides runs the same commands under systemd."""

import json
import os
import re
import shlex
import shutil
import signal
from pathlib import Path
from unittest import mock

from tests.e2e.operations.operated_hosts import ROOT_USER, Host, HostsTest
from tests.lib import machines
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.processes import main, pintle, run

LATER_IDENTITY = "pintle data directory\nformat 99\ncrc32c ef974037\n"


class Operations(HostsTest):
    def test_replace_and_remove(self):
        m1, m2, m3 = self.start_cluster()
        self.assertIn("The cluster is healthy.", m1.pintle("status", ROOT_USER))
        release = pintle("version").stdout.split("pintle-")[-1].split("+")[0]
        self.assertEqual([each["release"] for each in m1.status()["members"]], [release] * 3)
        self.assertIn("etcd CA", [each["name"] for each in m1.status()["certificates"]])

        m4 = Host(self, 4)
        shutil.copy(m1.keyring, m4.keyring)
        new = f"m4={m4.machine.address}"
        untouched = m4.files()
        self.assertIn("m3 is still running", m4.pintle("member", "replace", "m3", new, ROOT_USER, status=1))
        self.assertIn("holds the data of member m1", m1.pintle("member", "add", new, "--skip-address-check", status=1))
        m3.process.stop(signal.SIGKILL)
        wait_for("a leader", lambda: any(each["state"] == "leader" for each in m1.status()["members"]))
        self.assertIn("pintle member replace m3", m1.pintle("status", status=1))
        self.assertIn("no member named m33", m2.pintle("member", "replace", "m33", ROOT_USER, status=1))
        self.assertIn("already the member m2", m2.pintle("member", "replace", "m3", ROOT_USER, status=1))
        for arguments, error in ((["m3", "m4=127.0.0.1", ROOT_USER], "cannot reach"),
                                 (["m3", new], "--user root"), (["m7", new, ROOT_USER], "no member named m7"),
                                 (["m3", "m4=10.77.0.40", ROOT_USER], "not an address of this machine"),
                                 (["m3", f"m2={m4.machine.address}", ROOT_USER], "already has the member m2")):
            self.assertIn(error, m4.pintle("member", "replace", *arguments, status=1))
        self.assertIn("remove m3", m4.pintle("member", "replace", "m3", new, ROOT_USER, "--dry-run"))
        self.assertEqual(m4.files(), untouched)
        self.assertEqual([each["name"] for each in m1.status()["members"]], ["m1", "m2", "m3"])

        # As after an interruption that came after the first change, and after the last.
        m2.pintle("member", "remove", "m3", ROOT_USER)
        m4.pintle("member", "replace", "m3", new, ROOT_USER)
        self.assertNotIn("add m4", m4.pintle("member", "replace", "m3", new, ROOT_USER))
        m4.process.start()
        m1.wait_for_members("m1", "m2", "m4")
        self.assertIn("nothing to do", m4.pintle("member", "replace", "m3", new))
        m4.process.stop()
        self.assertIn("no member named m44", m4.pintle("member", "replace", "m44", ROOT_USER, status=1))
        m4.process.start()
        m1.wait_for_members("m1", "m2", "m4")
        self.assertEqual(m4.value(), "first")
        self.assertEqual(m4.certified_hosts()[:2], [m4.machine.address, "api.example.com"])
        self.assertEqual({path: m4.files()[path] for path in (m4.config, m4.keyring)},
                         {path: untouched[path] for path in (m4.config, m4.keyring)})
        self.assertNotIn("keyring", m1.pintle("status"))
        self.assertEqual(re.findall(r"- name: (m\d)\n  cluster", m4.pintle("kubeconfig")), ["m1", "m2", "m4"])

        # Its disk is lost with the record that made it m4, and its keyring is still m1's.
        m4.process.stop()
        shutil.rmtree(m4.directory / "data")
        wait_for("the loss of m4", lambda: "remove m4" in m4.pintle("member", "replace", ROOT_USER, "--dry-run", status=None))
        m4.pintle("member", "replace", ROOT_USER)
        m4.process.start()
        m1.wait_for_members("m1", "m2", "m4")

        m2.process.stop()
        wait_for("a leader", lambda: any(each["state"] == "leader" for each in m1.status()["members"]))
        self.assertIn("would have no quorum", m1.pintle("member", "remove", "m4", ROOT_USER, status=1))
        shutil.rmtree(m2.directory / "data")
        m2.pintle("member", "replace", "m2", ROOT_USER)
        self.assertTrue(list(m2.directory.glob("wal/set-aside-*/*.wal")))
        m2.process.start()
        m2.wait_for_members("m1", "m2", "m4")
        self.assertEqual(m2.value(), "first")

    def test_restore_and_recover(self):
        m1, m2, m3 = hosts = self.start_cluster()
        backup = str(self.directory / "backup.db")
        self.assertIn("would save", m1.pintle("snapshot", "save", backup, ROOT_USER, "--dry-run"))
        with mock.patch.dict(os.environ, ETCDCTL_ENDPOINTS="127.0.0.1:1,127.0.0.1:2"):
            self.assertIn("127.0.0.1:4", m1.pintle("snapshot", "save", backup, "--endpoints=127.0.0.1:3,127.0.0.1:4", status=1))
            self.assertFalse(os.path.exists(backup))
            m1.pintle("snapshot", "save", backup, ROOT_USER)
        m1.etcdctl(ROOT_USER, "put", "key", "second")
        self.assertIn("a member is running", m1.pintle("snapshot", "restore", backup, status=1))
        for host in hosts:
            host.process.stop()
        before = m1.files()
        Path(backup + ".cut").write_bytes(Path(backup).read_bytes()[:-4096])
        m1.pintle("snapshot", "restore", backup + ".cut", status=1)
        m1.pintle("snapshot", "restore", backup, "--dry-run")
        self.assertEqual(m1.files(), before)
        (m1.directory / "data/0-0.wal").touch()
        self.assertIn("misplaced data (0-0.wal)", m1.pintle("snapshot", "restore", backup, status=1))
        (m1.directory / "data/0-0.wal").unlink()
        for host in (m1, *hosts):
            host.pintle("snapshot", "restore", backup)
        for host in hosts:
            host.process.start()
        m1.wait_for_members("m1", "m2", "m3")
        self.assertEqual(m3.value(), "first")
        self.assertGreater(json.loads(m2.etcdctl(ROOT_USER, "put", "key", "third", "-w", "json"))["header"]["revision"], 10**9)
        self.assertEqual(m1.value(), "third")

        self.assertIn("needs no recovery", m1.pintle("member", "recover", status=1))
        for lost in ((m2, m3), (m2,)):  # the second time, the member has not restarted since its recovery
            for host in lost:
                host.process.stop(signal.SIGKILL)
            wait_for("the loss of quorum", lambda: not m1.status()["quorum"])
            self.assertIn("`pintle member recover` on m1", m1.pintle("status", status=1))
            self.assertIn("no quorum", m2.pintle("member", "replace", "m2", ROOT_USER, status=1))
            self.assertIn("not running", m2.pintle("member", "recover", status=1))
            m1.pintle("member", "recover")
            m1.process.stop()
            m1.process.start()
            m1.wait_for_members("m1")
            self.assertIn("nothing to do", m1.pintle("member", "recover"))
            m2.pintle("member", "replace", "m2", ROOT_USER)
            m2.process.start()
            m1.wait_for_members("m1", "m2")
            self.assertEqual(m2.value(), "third")

    def test_abandoned_recovery_does_not_evict_members_that_return(self):
        m1, m2, m3 = self.start_cluster()
        for expired in (False, True):
            for host in (m2, m3):
                host.process.stop(signal.SIGKILL)
            wait_for("the loss of quorum", lambda: not m1.status()["quorum"])
            m1.pintle("member", "recover")
            m1.process.stop()
            if expired:
                (m1.directory / "data/member/recover_time").write_text("an-earlier-boot 0")
                m1.process.start()
                wait_for("m1", lambda: m1.status()["members"])
            for host in (m2, m3):
                host.process.start()
            wait_for("a quorum", lambda: m2.status()["quorum"])
            m2.etcdctl(ROOT_USER, "put", "key", str(expired))
            if not expired:
                m1.process.start()
            m1.wait_for_members("m1", "m2", "m3")
            self.assertEqual(m1.value(), str(expired))

    def test_member_run_replaces_lost_data(self):
        cluster = EtcdCluster(str(self.directory), 3)
        self.addCleanup(cluster.stop)
        for member in cluster.members:
            member.arguments[1:1] = ["member", "run"]
        cluster.start()
        cluster.gateway().put("key", "kept")

        def ids():
            return {each["ID"] for each in cluster.gateway().must("cluster/member/list", {"linearizable": True})["members"]}
        for lose_data in (False, True, True):
            before = ids()
            cluster.members[1].stop()
            if lose_data:
                shutil.rmtree(cluster.data_dir(1))
            cluster.restart(1)
            self.assertEqual(cluster.gateway(1).get("key"), b"kept")
            self.assertEqual((len(ids()), len(ids() - before)), (3, lose_data))

        backup, flags = str(self.directory / "backup.db"), cluster.members[0].arguments[3:]
        pintle("snapshot", "save", backup, "--", *flags)
        cluster.members[0].stop()
        pintle("snapshot", "restore", backup, "--", *flags)
        refused = run(*cluster.members[0].arguments, check=False)
        self.assertIn("restored from a backup", refused.stderr)

    def test_a_later_format_is_not_taken_for_lost_data(self):
        cluster = EtcdCluster(str(self.directory), 3)
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.members[1].stop()
        data_dir = Path(cluster.data_dir(1))
        for name in ("identity", "identity.copy"):
            (data_dir / "member" / name).write_text(LATER_IDENTITY)
        before = sorted(data_dir.rglob("*"))
        binary, *flags = cluster.members[1].arguments
        for command in ([binary, "member", "run", *flags], [binary, *flags, "--initial-cluster-state=existing"]):
            refused = run(*command, check=False)
            self.assertIn("unsupported data directory format", refused.stderr)
            self.assertEqual(sorted(data_dir.rglob("*")), before)

    def test_help_and_mistyped_commands(self):
        for arguments, status, text in (("help", 0, "pintle member"), ("help member replace", 0, "--dry-run"),
                                        ("version", 0, "Pintle Version"), ("statsu2", 1, "`pintle help`"),
                                        ("member ad", 2, "add replace"),
                                        ("snapshot restore no.db --data-dir ''", 2, "must not be empty"),
                                        ("help cert", 1, "did you mean 'certs'"),
                                        ("certs m1=10.0.0.1:2380", 2, "without a scheme or port")):
            done = pintle(*shlex.split(arguments), cwd=self.directory, check=False)
            self.assertEqual(done.returncode, status, arguments)
            self.assertIn(text, done.stdout + done.stderr)


if __name__ == "__main__":
    if machines.can_make_them():
        machines.enter()
    main()
