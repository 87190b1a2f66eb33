"""An empty data directory is not a new cluster: who may found one, and what happens when older data turns up."""

import os
import shutil
import signal
import socket
import unittest
from pathlib import Path

from tests.e2e.undo.archived_cluster import new_key
from tests.lib import http1, timers
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.member import Member
from tests.lib.pki import Authority
from tests.lib.processes import BINARY, Process, free_ports, main, pintle, temporary_directory

WAITING = "waiting to found a cluster"


def setUpModule():
    timers.shorten(unittest.addModuleCleanup, {"archive.segment": 0.5})


class FoundingTest(unittest.TestCase):
    def make(self, members=3, secure=False, extra=(), command=()):
        self.directory = Path(temporary_directory(self.addCleanup))
        self.cluster = EtcdCluster(self.directory, members, secure=secure, extra=extra)
        self.addCleanup(self.cluster.stop)
        self.flags = [process.arguments[1:] for process in self.cluster.members]
        for process, flags in zip(self.cluster.members, self.flags):
            process.arguments = [BINARY, *command, *flags]
        return self.cluster

    def command(self, i, *words, check=True):
        done = pintle(*words, "--", *self.flags[i], check=check)
        return done.stdout + done.stderr

    def start_with_a_write(self):
        self.cluster.start()
        self.cluster.gateway().put("old", "1")
        for i in range(self.cluster.size):
            self.cluster.gateway(i).get("old")
        self.cluster.stop()

    def disk(self, i):
        return self.directory / f"disk{i}"

    def take_disks(self, *members):
        for i in members:
            os.rename(self.cluster.data_dir(i), self.disk(i))

    def return_disks(self, *members):
        for i in members:
            self.cluster.members[i].stop()
            shutil.rmtree(self.cluster.data_dir(i), ignore_errors=True)
            os.rename(self.disk(i), self.cluster.data_dir(i))
            self.cluster.start_member(i)

    def assert_waits(self, i, reason):
        process = self.cluster.members[i]
        process.wait_for_log(reason)
        self.assertRegex(process.log(), WAITING + ".*`pintle snapshot restore`.*`pintle member start-empty`")
        self.assertEqual(http1.get(self.cluster.client_url(i) + "/version", tls=self.cluster.tls()).status, 0)
        self.assertFalse(os.path.exists(self.cluster.data_dir(i) + "/member"))

    def assert_has(self, i, **values):
        self.cluster.wait_ready(i)
        self.assertEqual({key: self.cluster.gateway(i).get(key) for key in values}, values)

    def wait_for_exit(self, i):
        process = self.cluster.members[i]
        wait_for(f"{process.name} to stop", lambda: process.pid() is None)
        return process.child.returncode


class AllMembers(FoundingTest):
    def check_two_emptied_members(self):
        cluster = self.cluster
        self.start_with_a_write()
        self.take_disks(0, 1)
        for i in (0, 1):
            Path(cluster.members[i].log_file).unlink()
            cluster.start_member(i)
        for i in (0, 1):
            self.assert_waits(i, "m3 does not respond")
        cluster.start_member(2)
        for i in (0, 1):
            self.assertEqual(self.wait_for_exit(i), 1)
            self.assertIn("m3 still has the cluster's data", cluster.members[i].log())
        self.assertIn("has this cluster's data", self.command(0, "member", "start-empty", check=False))
        self.return_disks(0, 1)
        self.assert_has(2, old=b"1")

    def test_members_with_a_keyring_wait_for_the_third(self):
        self.make(secure=True)
        self.check_two_emptied_members()

    def test_unattended_members_wait_for_the_third(self):
        self.make(command=("member", "run"))
        self.check_two_emptied_members()

    def test_an_unattended_member_that_has_replaced_itself_restarts_with_its_first_settings(self):
        cluster = self.make(command=("member", "run"))
        self.start_with_a_write()
        self.take_disks(2)
        for i in (0, 1):
            cluster.start_member(i)
        cluster.wait_ready(0)
        for _ in ("as a replacement", "after a restart"):
            cluster.start_member(2)
            self.assert_has(2, old=b"1")
            cluster.members[2].stop()

    def test_a_majority_starts_on_purpose_and_the_third_joins_later(self):
        cluster = self.make(secure=True, extra=["--archive=" + temporary_directory(self.addCleanup)])
        cluster.start_member(0)
        self.assert_waits(0, "m3 does not respond")
        for i in (0, 1):
            self.command(i, "member", "start-empty")
        cluster.start_member(1)
        self.assert_has(0, old=None)
        self.assertIn("is not empty", self.command(0, "member", "start-empty", check=False))
        cluster.gateway().put("new", "2")
        cluster.start_member(2)
        self.assert_has(2, new=b"2")

    def test_a_signal_ends_the_wait_while_a_member_is_being_asked(self):
        cluster = self.make(secure=True)
        with socket.create_server(("127.0.0.1", int(cluster.peer_url(1).rpartition(":")[2]))) as silent:
            silent.settimeout(DEADLINE)
            cluster.start_member(0)
            with silent.accept()[0]:
                cluster.members[0].stop()
        self.assertNotEqual(cluster.members[0].child.returncode, -signal.SIGKILL)

    def test_a_waiting_member_does_not_start_on_data_that_appears(self):
        cluster = self.make(secure=True)
        self.start_with_a_write()
        self.take_disks(0)
        cluster.start_member(0)
        cluster.members[0].wait_for_log("m3 does not respond", cluster.members[0].log().count("m3 does not respond") + 1)
        os.rename(self.disk(0) / "member", cluster.data_dir(0) + "/member")
        self.assertEqual(self.wait_for_exit(0), 1)
        self.assertIn("start the member again", cluster.members[0].log())


class UnattendedRestore(FoundingTest):
    """As the chart's init container runs it, before every start."""

    def restore(self, i):
        # The chart of 1.3.0 asks for the wait with a variable.
        variable, flag = (["PINTLE_WAIT_FOR_MEMBERS=true"], []) if i == 0 else ([], ["--wait-for-members"])
        process = Process(f"restore{i}", str(self.directory),
                          ["env", *variable, BINARY, "snapshot", "restore", self.backup, "--if-new", *flag, "--", *self.flags[i]])
        Path(process.log_file).unlink(missing_ok=True)
        self.addCleanup(process.stop)
        process.start()
        return process

    def assert_ends_with(self, process, text):
        wait_for(f"{process.name} to end", lambda: process.pid() is None)
        self.assertEqual(process.child.returncode, 0, process.log())
        self.assertIn(text, process.log())

    def test_two_emptied_members_do_not_return_to_the_first_backup(self):
        cluster = self.make(secure=True, command=("member", "run"))
        self.backup = str(self.directory / "backup.db")
        cluster.start()
        cluster.gateway().put("old", "1")
        self.command(0, "snapshot", "save", self.backup)
        cluster.stop()
        for i in range(3):
            shutil.rmtree(cluster.data_dir(i))
        restoring = {i: self.restore(i) for i in range(3)}
        while restoring:  # each member starts as soon as its own restore has ended
            wait_for("a restore to end", lambda: any(process.pid() is None for process in restoring.values()))
            for i in [i for i, process in restoring.items() if process.pid() is None]:
                self.assert_ends_with(restoring.pop(i), "are all restored")
                cluster.start_member(i)
        for i in range(3):
            self.assert_has(i, old=b"1")
        cluster.gateway().put("new", "2")
        self.assert_has(2, new=b"2")
        cluster.stop()

        self.take_disks(0, 1)
        waiting = [self.restore(i) for i in (0, 1)]
        for process in waiting:
            process.wait_for_log("m3 does not respond")
        cluster.start_member(2)
        for process in waiting:
            self.assert_ends_with(process, "is not new")
        self.return_disks(0)
        self.assert_has(0, new=b"2")

    def test_a_backup_is_not_restored_a_second_time_beside_the_archive(self):
        archive = temporary_directory(self.addCleanup)
        cluster = self.make(1, secure=True, extra=["--archive=" + archive])
        self.backup = str(self.directory / "backup.db")
        cluster.start()
        self.command(0, "snapshot", "save", self.backup)
        cluster.gateway().put("unwanted", "1")
        cluster.stop()
        shutil.rmtree(cluster.data_dir(0))
        for writes in (False, True):
            self.assert_ends_with(self.restore(0), "Start the member")
            Path(cluster.members[0].log_file).unlink()
            cluster.start()
            wait_for("its base", lambda: "archived a base" in cluster.members[0].log())
            if writes:
                cluster.gateway().put("later", "2")
            cluster.stop()
            shutil.rmtree(cluster.data_dir(0))
        again = ("snapshot", "restore", self.backup, "--if-new", "--wait-for-members")
        self.assertRegex(self.command(0, *again, check=False), "(?s)the archive has later writes.*--accept-data-loss")
        self.assertFalse(os.path.exists(cluster.data_dir(0) + "/member"))
        self.command(0, *again, "--accept-data-loss")


class BesideAnArchive(FoundingTest):
    def setUp(self):
        self.archive = Path(temporary_directory(self.addCleanup)) / "archive"

    def lose_archived_member(self, secure=True):
        cluster = self.make(1, secure=secure, extra=[f"--archive={self.archive}"])
        cluster.start()
        wait_for("a base", lambda: " to " in pintle("archive", "list", "--from", self.archive, check=False).stdout)
        cluster.gateway().put("old", "1")
        cluster.stop()
        self.take_disks(0)
        return cluster

    def test_a_lost_member_waits_until_it_is_restored(self):
        for secure in (True, False):
            shutil.rmtree(self.archive, ignore_errors=True)
            cluster = self.lose_archived_member(secure)
            cluster.start_member(0)
            self.assert_waits(0, "the archive holds this cluster's data")
            cluster.stop()
            self.command(0, "snapshot", "restore", "--at", "latest")
            cluster.start_member(0)
            self.assert_has(0, old=b"1")
            cluster.stop()

    def test_the_directories_of_a_deleted_archive_are_no_obstacle(self):
        cluster = self.lose_archived_member(secure=False)
        for path in filter(Path.is_file, list(self.archive.rglob("*"))):
            path.unlink()
        cluster.start_member(0)
        self.assert_has(0, old=None)

    def test_a_majority_without_keyrings_starts_and_the_third_joins_later(self):
        cluster = self.make(extra=[f"--archive={self.archive}"])
        for i in (0, 1):
            cluster.start_member(i)
        self.assert_has(0, old=None)
        cluster.gateway().put("new", "2")
        wait_for("a base", lambda: " to " in pintle("archive", "list", "--from", self.archive, check=False).stdout)
        cluster.start_member(2)
        self.assert_has(2, new=b"2")

    def test_the_keyring_identifies_the_cluster_at_a_new_address(self):
        cluster = self.lose_archived_member()
        moved = f"https://127.0.0.1:{free_ports(1)[0]}"
        self.flags[0] = [flag.replace(cluster.peer_url(0), moved) for flag in self.flags[0]]
        cluster.members[0].arguments = [BINARY, *self.flags[0]]
        cluster.start_member(0)
        self.assert_waits(0, "the archive holds this cluster's data")
        self.command(0, "member", "start-empty")
        self.assert_has(0, old=None)

        cluster.stop()
        shutil.rmtree(cluster.data_dir(0) + "/member")
        Path(cluster.members[0].log_file).unlink()
        cluster.start_member(0)
        self.assert_waits(0, "the archive holds this cluster's data")

    def test_another_clusters_archive_is_no_obstacle(self):
        self.lose_archived_member()
        cluster = self.make(1, secure=True, extra=[f"--archive={self.archive}", "--initial-cluster-token=another"])
        cluster.start_member(0)
        self.assert_has(0, old=None)

    def test_a_new_cluster_with_a_key_starts_beside_an_unencrypted_archive(self):
        self.lose_archived_member(secure=False)
        key = f"--archive-key-file={new_key(self.directory)}"
        cluster = self.make(1, extra=[f"--archive={self.archive}", key, "--initial-cluster-token=another"])
        cluster.start_member(0)
        self.assert_has(0, old=None)

    def test_a_member_waits_while_the_archive_cannot_be_listed(self):
        self.archive.symlink_to(self.archive)
        cluster = self.make(1, secure=True, extra=[f"--archive={self.archive}"])
        cluster.start_member(0)
        self.assert_waits(0, "cannot be read")
        self.assertIn("A new token does not end this wait", cluster.members[0].log())
        self.archive.unlink()
        self.assert_has(0, old=None)


class NewToken(FoundingTest):
    def test_members_with_a_new_token_replace_the_old_cluster_one_at_a_time(self):
        for command in ((), ("member", "run")):
            cluster = self.make(command=command)
            cluster.start()
            cluster.gateway().put("old", "1")
            self.assert_has(2, old=b"1")
            for process in cluster.members:
                process.arguments = [*process.arguments, "--initial-cluster-token=new"]
            cluster.restart(2)  # its data keeps the earlier token
            for i in range(3):
                cluster.members[i].stop()
                self.take_disks(i)
                Path(cluster.members[i].log_file).unlink()
                cluster.start_member(i)
                cluster.members[i].wait_for_log("cluster ID mismatch" if i < 2 else "ready to serve")
                if i == 1:
                    self.assert_has(i, old=None)
            for i in range(3):
                self.assert_has(i, old=None)
            cluster.stop()

    def test_data_keeps_its_token_although_its_first_run_ended_before_the_member_was_listed(self):
        cluster = self.make()
        cluster.start_member(2)
        cluster.members[2].wait_for_log("Connection refused")
        cluster.members[2].stop()
        cluster.members[2].arguments = [*cluster.members[2].arguments, "--initial-cluster-token=new"]
        cluster.start()
        cluster.gateway().put("old", "1")
        self.assert_has(2, old=b"1")
        for i in (0, 1):
            cluster.members[i].stop()
            self.take_disks(i)
            cluster.members[i].arguments = [*cluster.members[i].arguments, "--initial-cluster-token=new"]
            Path(cluster.members[i].log_file).unlink()
            cluster.start_member(i)
            cluster.members[i].wait_for_log("cluster ID mismatch")
        self.assert_has(1, old=None)
        cluster.members[2].wait_for_log("cluster ID mismatch")
        cluster.gateway(0).put("new", "1")
        self.assert_has(1, new=b"1")


class Grown(unittest.TestCase):
    """A cluster that has grown from one member through etcd's API."""

    def setUp(self):
        self.directory = temporary_directory(self.addCleanup)
        self.members, self.flags = [], []
        self.add()

    def add(self):
        member = Member(self.directory, f"m{len(self.members)}")
        self.addCleanup(member.stop)
        self.members.append(member)
        self.flags.append([f"--archive={self.directory}/archive-{member.name}"] if self.has_archives() else [])
        if len(self.members) > 1:
            wait_for("the addition", lambda: self.members[0].etcdctl(
                "member", "add", member.name, f"--peer-urls={member.peer_url}", check=False).returncode == 0)
            listed = ",".join(f"{each.name}={each.peer_url}" for each in self.members)
            self.flags[-1] += [f"--initial-cluster={listed}", "--initial-cluster-state=existing"]
        return self.start(len(self.members) - 1)

    def has_archives(self):
        return False

    def start(self, i, *flags, **options):
        return self.members[i].start(*self.flags[i], *flags, **options)

    def command(self, i, *words, status=0):
        done = pintle(*words, "--", *self.members[i].command(*self.flags[i])[1:], check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def stop(self, *members):
        for i in members:
            self.members[i].stop()


class FirstMember(Grown):
    def lose_disk(self, **options):
        first = self.members[0]
        first.stop(signal.SIGKILL)
        shutil.rmtree(first.data_dir)
        Path(first.process.log_file).unlink()
        return self.start(0, wait=False, **options)

    def test_it_founds_another_cluster_only_on_purpose(self):
        self.add().stop(signal.SIGKILL)
        self.lose_disk().process.wait_for_log("cluster has grown")
        self.command(0, "member", "start-empty")
        self.members[0].wait_ready()
        self.flags[0].append("--initial-cluster-token=new")
        self.lose_disk().wait_ready()

    def test_it_notes_earlier_growth_in_the_only_place_that_it_can_write(self):
        self.add()
        self.stop(0, 1)
        marker = Path(self.members[0].data_dir + ".grown")
        marker.unlink()
        Path(f"{marker}.tmp").mkdir()
        state = temporary_directory(self.addCleanup)
        env = {**os.environ, "STATE_DIRECTORY": f"{self.members[0].data_dir}:{state}"}
        self.start(0, wait=False, env=env)
        wait_for("the marker", lambda: list(Path(state).glob("*.grown")))
        self.lose_disk(env=env).process.wait_for_log(state)

    def test_it_remembers_beside_its_peer_key_as_in_kubeadms_container(self):
        authority = Authority(self.directory, "pki")
        certificate = authority.sign("peer", "peer")
        self.add()
        self.stop(0, 1)
        self.flags[0] += [f"--peer-cert-file={certificate[0]}", f"--peer-key-file={certificate[1]}"]
        self.start(0, wait=False)
        marker = wait_for("the marker", lambda: list(Path(certificate[1]).parent.glob("????????????????.grown")))[0]
        self.stop(0)
        Path(self.members[0].data_dir + ".grown").unlink()
        self.lose_disk().process.wait_for_log(str(marker))


class RestoredMembers(Grown):
    """Each member has an archive of its own, and the third has joined."""

    def has_archives(self):
        return True

    def setUp(self):
        super().setUp()
        self.add()
        self.add().gateway.put("early", "1")
        wait_for("the archive", lambda: pintle("archive", "export", f"{self.directory}/early.db", "--from",
                                               f"{self.directory}/archive-m2", check=False).returncode == 0)

    def test_the_old_members_stop_when_they_return(self):
        self.stop(0, 1, 2)
        self.command(2, "snapshot", "restore", "--at=latest", "--alone")
        self.start(2)
        for i in (0, 1):
            self.start(i, wait=False)
        wait_for("the old members to stop", lambda: not any(each.process.pid() for each in self.members[:2]))
        self.assertIn("two timelines met", self.members[0].log())
        self.assertEqual(self.members[2].gateway.get("early"), b"1")

    def test_the_newest_state_lacks_no_write_that_a_member_has(self):
        self.stop(2)
        self.members[0].gateway.put("late", "2")
        self.members[1].gateway.get("late")
        self.stop(1)
        restore = ("snapshot", "restore", "--alone")
        self.assertRegex(self.command(2, *restore, "--at=latest", status=1), "m0 has 1 write|Stop all members")
        self.stop(0)
        self.command(2, *restore, "--at=latest")
        self.start(2, "--heartbeat-interval=1500", "--election-timeout=7500")  # it reports its epochs as of its last tick
        join = ("member", "add", "--endpoint", self.members[2].client_url)
        for i, flags in ((0, ()), (1, ()), (1, ("--no-backup",))):
            self.assertRegex(self.command(i, *join, *flags, status=1), "(?s)has 1 write after it.*`pintle salvage")
        self.command(1, *join, "--accept-data-loss", "--dry-run")

        self.stop(2)
        newest = f"{self.directory}/newest.db"
        self.command(1, "salvage", newest)
        self.command(1, *restore, newest)
        self.start(1)
        self.command(2, "member", "add", "--endpoint", self.members[1].client_url)
        self.assertEqual(self.start(2).gateway.get("late"), b"2")

    def test_a_chosen_state_may_lack_writes(self):
        self.members[0].gateway.put("unwanted", "2")
        self.stop(0, 1, 2)
        self.command(2, "snapshot", "restore", f"{self.directory}/early.db", "--alone")
        self.start(2)
        self.command(1, "member", "add", "--endpoint", self.members[2].client_url)


class Majority(FoundingTest):
    """With etcd's flags alone, two emptied members found a cluster while the third is down."""

    def setUp(self):
        cluster = self.make()
        self.start_with_a_write()
        self.take_disks(0, 1)
        for i in (0, 1):
            cluster.start_member(i)
        for i in (0, 1):
            self.assert_has(i, old=None)
        cluster.gateway().put("new", "2")
        self.assert_has(1, new=b"2")
        cluster.start_member(2)
        for i in (0, 1):
            self.assertEqual(self.wait_for_exit(i), 0)
            self.assertRegex(cluster.members[i].log(), "but m3 has older data.*`pintle member recover`.*`pintle member resume`")

    def add(self, i):
        """Returns the backup of the data that the member gives up."""
        self.command(i, "member", "add")
        self.cluster.members[i].arguments.append("--initial-cluster-state=existing")
        self.cluster.start_member(i)
        return list(Path(self.cluster.data_dir(i)).glob("set-aside-*.db"))

    def test_the_member_with_the_data_serves_once_the_disks_are_back(self):
        pid = self.cluster.members[2].pid()
        self.cluster.start_member(0)
        self.assertEqual(self.wait_for_exit(0), 1)
        self.assertIn("has older data", self.command(0, "status", check=False))
        self.return_disks(0)
        self.assert_has(2, old=b"1", new=None)
        self.assertEqual(self.cluster.members[2].pid(), pid)

    def test_the_operator_chooses_the_older_data(self):
        self.command(2, "member", "recover")
        self.cluster.restart(2)
        self.assertEqual(len(self.add(0)), 1)
        self.assert_has(0, old=b"1", new=None)

    def test_the_operator_chooses_the_new_cluster(self):
        for i in (0, 1):
            self.command(i, "member", "resume")
            self.cluster.start_member(i)
        self.assertEqual(self.wait_for_exit(2), 0)
        self.assert_has(0, old=None, new=b"2")
        self.assertEqual(len(self.add(2)), 1)
        self.assert_has(2, old=None, new=b"2")


if __name__ == "__main__":
    main()
