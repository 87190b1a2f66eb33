"""The files of a stopped member are damaged; it comes back by itself, with its log or its peers, under clients whose whole
history is checked. The truth is read from every member, so the mended one too must tell every revision right."""

import glob
import os
import re
import shutil
import signal

from tests.e2e.faults.fault_cluster import FaultTest
from tests.e2e.faults.full_disk import FullDisk
from tests.lib.deadline import wait_for
from tests.lib.processes import main

MISSING_END = r"CORRUPT: segments \d+ to \d+ are missing at the end of the log"
CANNOT_START = "no space left to start in"


def flip_bit(path, offset):
    """In the first byte from there on that stands among written ones: between batches there is padding."""
    with open(path, "r+b") as f:
        f.seek(offset)
        following = f.read()
        offset += next((n for n in range(len(following) - 8) if all(following[n:n + 8])), 0)
        f.seek(offset)
        byte = f.read(1)
        f.seek(offset)
        f.write(bytes([byte[0] ^ 0x10]))
        os.fsync(f.fileno())


def used_bytes(path):
    """How far a preallocated file holds anything but zeros."""
    with open(path, "rb") as f:
        return len(f.read().rstrip(b"\0"))


class StorageFaultTest(FaultTest):
    def files(self, i, pattern):
        return sorted(glob.glob(os.path.join(self.cluster.data_dir(i), "member", pattern)))

    def come_back(self, i, load):
        """The member is up, has applied what the others have, and the clients go on."""
        self.restart(i)
        load.more(100)

    def damaged(self, damage, stop=None):
        """A follower is stopped under load, `damage(i)` done to its files, and it returns."""
        load = self.start_load()
        load.more(500)
        victim = (self.cluster.leader() + 1) % 3
        if stop is None:
            self.cluster.kill(victim)
        else:
            self.cluster.members[victim].stop(stop)
        load.more(50)
        damage(victim)
        self.come_back(victim, load)
        load.finish()
        return victim

    def test_flipped_bits_in_the_log(self):
        def damage(i):
            paths = [p for p in self.files(i, "log/*") if used_bytes(p) > 4096]
            self.assertTrue(paths, "no segment of the log holds anything")
            for part in (0.3, 0.6):
                flip_bit(paths[-1], int(used_bytes(paths[-1]) * part))
        victim = self.damaged(damage)
        self.assertRegex(self.log(victim), "(?i)corrupt", "the member says what it found")

    def test_a_flipped_bit_in_the_end_of_the_log(self):
        def damage(i):
            path = [p for p in self.files(i, "log/*") if used_bytes(p) > 4096][-1]
            flip_bit(path, used_bytes(path) - 20)
        self.damaged(damage)

    def test_damaged_tables(self):
        def damage(i):
            tables = self.files(i, "store-*/*.ldb")
            self.assertTrue(tables, "the store has no table yet")
            for table in tables:
                for part in (0.1, 0.5, 0.95):
                    flip_bit(table, int(os.path.getsize(table) * part))
        self.damaged(damage, stop=15)

    def test_a_damaged_manifest(self):
        self.damaged(lambda i: [flip_bit(p, os.path.getsize(p) - 20) for p in self.files(i, "store-*/manifest")], stop=15)

    def test_a_store_without_manifest(self):
        self.damaged(lambda i: [os.remove(p) for p in self.files(i, "store-*/manifest")], stop=15)

    def test_a_store_without_tables(self):
        self.damaged(lambda i: [os.remove(p) for p in self.files(i, "store-*/*.ldb")], stop=15)

    def test_the_newest_segments_of_the_log_are_gone(self):
        def damage(i):
            for path in self.files(i, "log/*.wal")[1:]:
                os.remove(path)
        for i in range(5):
            self.cluster.gateway().put(f"large/{i}", "x" * 1200000)
        victim = self.damaged(damage)
        self.assertRegex(self.log(victim), MISSING_END)

    def test_the_log_is_gone(self):
        victim = self.damaged(lambda i: shutil.rmtree(self.files(i, "log")[0]))
        self.assertRegex(self.log(victim), MISSING_END)

    def test_the_log_and_its_witness_are_gone(self):
        victim = (self.cluster.leader() + 1) % 3
        self.cluster.kill(victim)
        shutil.rmtree(self.files(victim, "log")[0])
        os.remove(self.files(victim, "log.witness")[0])
        self.cluster.start_member(victim)
        wait_for("it to end", lambda: self.cluster.members[victim].pid() is None)
        self.assertIn("has lost its votes", self.log(victim))


class AloneTest(FaultTest):
    """Nobody else has what this member has lost."""

    members = 1

    def test_it_says_what_is_lost_and_refuses(self):
        self.cluster.gateway().put("a", "b")
        self.cluster.kill(0)
        log = os.path.join(self.cluster.data_dir(0), "member", "log")
        shutil.move(log, log + ".lost")
        for start in (1, 2):
            self.cluster.start_member(0)
            wait_for("it to end", lambda: self.cluster.members[0].pid() is None)
            self.assertEqual(len(re.findall('"error":".*' + MISSING_END, self.log(0))), start)
        shutil.rmtree(log)
        shutil.move(log + ".lost", log)
        self.restart(0)
        self.assertEqual(self.cluster.gateway().get("a"), b"b")


class FullDiskTest(FullDisk):
    def test_a_full_disk_under_the_store(self):
        self.full_and_back((self.cluster.leader() + 1) % 3, log_elsewhere=True)

    def test_a_full_disk_under_store_and_log_of_the_leader(self):
        self.full_and_back(self.cluster.leader(), log_elsewhere=False)

    def test_a_start_on_a_full_disk_without_a_reserve(self):
        load = self.start_load()
        victim = (self.cluster.leader() + 1) % 3
        folder = self.on_small_disk(victim, 96)
        load.more(50)
        self.cluster.members[victim].stop()
        os.remove(os.path.join(folder, "member", "reserve"))
        ballast = self.fill(folder)
        self.cluster.start_member(victim)
        self.wait_for_report(victim)
        load.more(100)  # the others go on
        pid = self.cluster.members[victim].pid()
        os.remove(ballast)
        self.cluster.wait_ready(victim)
        self.wait_for_writes(victim)
        self.assertEqual(self.cluster.members[victim].pid(), pid, "without a restart")
        load.more(100)
        load.finish()

    def test_a_start_that_must_write_waits_for_space(self):
        load = self.start_load()
        victim = (self.cluster.leader() + 1) % 3
        folder = self.on_small_disk(victim, 96)
        load.more(50)
        self.cluster.members[victim].stop()
        ballast = self.make_start_wait(folder)
        self.cluster.start_member(victim)
        wait_for("it to say what it lacks", lambda: CANNOT_START in self.log(victim))
        load.more(100)  # the others go on
        self.settle(2)
        pid = self.cluster.members[victim].pid()
        self.assertIsNotNone(pid, "it waits")
        self.assertEqual(self.log(victim).count(CANNOT_START), 1, "and does not say so all the time")
        os.remove(ballast)
        self.cluster.wait_ready(victim)
        self.assertEqual(self.refused(victim), "")
        self.assertEqual(self.cluster.members[victim].pid(), pid, "without a restart")
        load.more(100)
        load.finish()


class FullDiskAloneTest(FullDisk):
    """Nobody else has what this member has."""

    members = 1

    def test_a_full_disk(self):
        self.full_and_back(0, log_elsewhere=False)

    def test_a_start_that_waits_for_room_ends_when_it_is_told_to(self):
        folder = self.on_small_disk(0, 96)
        self.cluster.members[0].stop()
        self.make_start_wait(folder)
        self.cluster.start_member(0)
        wait_for("it to wait", lambda: CANNOT_START in self.log(0))
        self.cluster.members[0].stop()
        self.assertNotEqual(self.cluster.members[0].child.returncode, -signal.SIGKILL, "SIGTERM did not end it")


if __name__ == "__main__":
    main()
