"""Old data rises to feature level 6, however it is opened, also beside members of release 1.3.0.

That release keeps the data of 1.2.0 at level 5, so it stands in for a cluster whose last upgrade is not finished."""

import json
import os
import re
import shutil
import subprocess
from typing import Any

from tests.e2e.undo.archived_cluster import ArchiveTest, put
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.member import Member
from tests.lib.processes import BINARY, fetch_etcd, main, pintle, run, temporary_directory
from tests.release.upgrade import kept, released

OLD_DATA = os.path.join(kept.DATA, "80c55c04", "three.tar.xz")


def previous() -> str:
    return released.binary(released.PREVIOUS)


def command(cluster: EtcdCluster, *words: str, member: int = 0, program: str = BINARY,
            check: bool = True) -> subprocess.CompletedProcess[str]:
    flags = [each for each in cluster.members[member].arguments if each.startswith("--")]
    return run(os.path.abspath(program), *words, "--", *flags, cwd=cluster.folder, check=check)


def upgrade_of(cluster: EtcdCluster) -> dict[str, Any]:
    return json.loads(command(cluster, "status", "--json", check=False).stdout)["upgrade"] or {}


def wait_state(cluster: EtcdCluster, state: str, level: int) -> None:
    wanted = {"state": state, "featureLevel": level}
    wait_for(f"the state {wanted}", lambda: wanted.items() <= upgrade_of(cluster).items())


def is_held(cluster: EtcdCluster) -> bool:
    return cluster.gateway().must("maintenance/status")["downgradeInfo"].get("enabled", False)


def switch(cluster: EtcdCluster, program: str, *members: int, waits: bool = True) -> None:
    """Stops those members, or all, and starts them with that program."""
    members = members or tuple(range(cluster.size))
    for i in members:
        cluster.members[i].stop()
    for i in members:
        arguments = cluster.members[i].arguments
        first_flag = next(place for place, each in enumerate(arguments) if each.startswith("--"))
        arguments[first_flag - 1] = os.path.abspath(program)
        cluster.start_member(i)
    for i in members if waits else ():
        cluster.wait_ready(i)


class FeatureLevelTest(ArchiveTest):
    def unpack(self) -> str:
        folder = temporary_directory(self.addCleanup)
        shutil.unpack_archive(OLD_DATA, folder)
        return folder

    def at_level_5(self, extra: tuple[str, ...] = ("--corrupt-check-time=1s",)) -> EtcdCluster:
        cluster = kept.KeptCluster(self.unpack(), 3, extra=extra)
        self.addCleanup(cluster.stop)
        for i, process in enumerate(cluster.members):  # the commands connect to the URLs that the members advertise
            process.arguments = [f"--advertise-client-urls={cluster.client_url(i)}"
                                 if each.startswith("--advertise-client-urls") else each for each in process.arguments]
        switch(cluster, previous())
        wait_for("the new URLs", lambda: ".invalid" not in json.dumps(cluster.gateway().must("cluster/member/list")))
        wait_state(cluster, "rising", 5)
        put(cluster, "key", "old")
        return cluster

    def restored_from(self, source: str, *programs: str) -> EtcdCluster:
        """Not yet started. Each program restores one member."""
        cluster = self.new_cluster(len(programs))
        for i, program in enumerate(programs):
            command(cluster, "snapshot", "restore", source, member=i, program=program)
        return cluster

    def assert_members_agree(self, cluster: EtcdCluster) -> None:
        request = {"revision": put(cluster, "last")}
        for i in range(cluster.size):
            self.assertIsNotNone(cluster.gateway(i).get("last"))
        self.assertEqual(len({cluster.gateway(i).must("maintenance/hashkv", request)["hash"] for i in range(cluster.size)}), 1)
        for process in cluster.members:
            self.assertNotRegex(process.log(), "rebuilding the store|the members disagree|set aside")

    def test_a_new_cluster_is_at_the_newest_level_without_its_third_member(self) -> None:
        cluster = self.new_cluster(3)
        switch(cluster, BINARY, 0, 1)
        put(cluster, "key", "old")
        self.assertEqual(upgrade_of(cluster)["state"], "finished")
        self.assertIn("The upgrade is finished", command(cluster, "upgrade", "finish").stdout)
        self.assertIn("never falls", command(cluster, "upgrade", "hold", check=False).stderr)
        # Without a member list, release 1.3.0 sends its hello in the fixed layout.
        switch(cluster, previous(), 2)
        self.assert_members_agree(cluster)

    def test_the_check_tells_a_cluster_at_level_5_to_finish_first(self) -> None:
        cluster = self.at_level_5()
        command(cluster, "upgrade", "hold")
        wait_state(cluster, "held", 5)
        done = command(cluster, "upgrade", "check", "--skip-workloads", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, "rejected: the cluster is still at feature level 5.*\n.*`pintle upgrade finish`")
        flags = Member(self.folder, "newcomer").command()[1:]
        done = run(BINARY, "member", "add", "--dry-run", f"--endpoints={cluster.client_url(0)}", "--", *flags,
                   cwd=cluster.folder, check=False)
        self.assertIn("still at feature level 5", done.stderr)
        command(cluster, "upgrade", "finish")
        self.assertFalse(is_held(cluster))
        command(cluster, "upgrade", "check", "--skip-workloads")

    def test_one_upgraded_follower_raises_a_held_cluster(self) -> None:
        cluster = self.at_level_5()
        command(cluster, "upgrade", "hold", program=previous())
        follower = (cluster.leader() + 1) % 3
        for program in (BINARY, previous(), BINARY):
            switch(cluster, program, follower)
            wait_state(cluster, "finished", 6)
            self.assert_members_agree(cluster)
        self.assertTrue(is_held(cluster))

    def test_both_releases_restore_the_same_store_from_an_old_backup(self) -> None:
        cluster = self.restored_from(os.path.join(self.unpack(), kept.BACKUP), BINARY, previous())
        cluster.members[1].arguments[0] = previous()
        cluster.start()
        wait_state(cluster, "finished", 6)
        self.assert_members_agree(cluster)

    def test_a_backup_of_a_held_cluster_rises(self) -> None:
        cluster, backup = self.at_level_5(), os.path.join(self.folder, "held.db")
        command(cluster, "upgrade", "hold")
        wait_for("the hold", lambda: is_held(cluster))
        command(cluster, "snapshot", "save", backup)
        cluster = self.restored_from(backup, BINARY)
        cluster.start()
        self.assertEqual((upgrade_of(cluster)["featureLevel"], is_held(cluster)), (6, True))
        self.assertEqual(cluster.gateway().get("key"), b"old")

    def test_a_recovered_member_rises(self) -> None:
        cluster = self.at_level_5()
        self.assertEqual(cluster.gateway(0).get("key"), b"old")
        cluster.stop()
        cluster.members[0].arguments.append("--force-new-cluster")
        switch(cluster, BINARY, 0)
        self.assertEqual(upgrade_of(cluster)["featureLevel"], 6)
        self.assertEqual(len(cluster.gateway().must("cluster/member/list")["members"]), 1)
        self.assertEqual(cluster.gateway().get("key"), b"old")

    def test_a_recovery_names_both_revisions_if_the_archive_cannot_be_compared(self) -> None:
        cluster = self.at_level_5((f"--archive={self.archive}",))
        wait_for("the archive", lambda: any(file.is_file() for file in self.archive.glob("*/base/*")))
        cluster.stop()
        done = command(cluster, "member", "recover", "--dry-run", check=False)
        self.assertRegex(done.stderr, r"cannot be compared.*The series ends at revision \d+, and the member has revision \d+")

    def test_old_data_with_another_history_does_not_stay_in_the_cluster(self) -> None:
        cluster = self.at_level_5(())
        cluster.stop()
        for i in (1, 2):
            shutil.copytree(cluster.data_dir(i), cluster.data_dir(i) + ".before")
        for members, key, count in (((0, 1), "lost", 10), ((1, 2), "kept", 20)):
            switch(cluster, previous(), *members)
            for _ in range(count):
                cluster.gateway(1).put(key, "1")
            self.assertEqual(cluster.gateway(members[0]).get(key), b"1")
            for i in members:
                cluster.kill(i)
            for i in (1, 2) if key == "lost" else ():
                shutil.rmtree(cluster.data_dir(i))
                os.rename(cluster.data_dir(i) + ".before", cluster.data_dir(i))
        switch(cluster, BINARY, 1, 2)
        switch(cluster, BINARY, 0, waits=False)
        # Which of the two happens depends on whether the others have used the same term again.
        signs = "does not match the other members|conflicts with|histories met"
        wait_for("m1 to notice", lambda: re.search(signs, cluster.members[0].log()))
        self.assertIsNone(cluster.gateway(1).get("lost"))

    def test_restores_keep_the_hold(self) -> None:
        self.cluster = cluster = self.new_cluster(1, (f"--archive={self.archive}",))
        cluster.start()
        cluster.gateway().must("maintenance/downgrade", {"action": "ENABLE", "version": "3.6"})
        backup, export, salvage = (os.path.join(self.folder, f"{kind}.db") for kind in ("backup", "export", "salvage"))
        self.wait_archived(put(cluster, "key", "old"))
        command(cluster, "snapshot", "save", backup)
        command(cluster, "archive", "export", export)
        cluster.kill(0)
        command(cluster, "salvage", salvage)
        for source in (backup, str(self.archive), export, salvage):
            with self.subTest(source):
                cluster = self.restored_from(source, BINARY)
                cluster.start()
                self.assertEqual((upgrade_of(cluster)["featureLevel"], is_held(cluster)), (6, True))
                self.assertEqual(cluster.gateway().get("key"), b"old")
                cluster.stop()

    def test_data_of_etcd_founds_a_new_cluster(self) -> None:
        etcd, backup = Member(self.folder), os.path.join(self.folder, "etcd.db")
        self.addCleanup(etcd.stop)
        etcd.start(program=fetch_etcd("3.5") + "/etcd").etcdctl("snapshot", "save", backup)
        etcd.stop()
        cluster = self.restored_from(backup, BINARY)
        cluster.start()
        wait_state(cluster, "finished", 6)
        etcd.start().process.wait_for_log("finished the migration from etcd")
        self.assertIn("The upgrade is finished", pintle("status", "--data-dir", etcd.data_dir).stdout)


if __name__ == "__main__":
    main()
