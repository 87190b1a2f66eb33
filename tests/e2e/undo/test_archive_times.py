"""What `--at` and `history` make of the times in the log: with right and wrong clocks, and after faults."""

import datetime
import json
import os
import re
import time
from collections.abc import Iterable
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, pairs, put
from tests.lib.deadline import wait_for
from tests.lib.processes import BUILD, main

DAY = 86400
Point = tuple[str, int]  # a true time, and the revision that it means


def this_moment() -> str:
    """No later write is sent within 10 ms of it."""
    moment = datetime.datetime.now(datetime.timezone.utc).isoformat()
    time.sleep(0.011)
    return moment


class TimesTest(ArchiveTest):
    def start_with_clocks(self, *errors: int, extra: Iterable[str] = ()) -> None:
        self.cluster = self.new_cluster(len(errors), [f"--archive={self.archive}", *extra])
        for i, error in enumerate(errors):
            self.set_clock(i, error)
            self.boot(i)
        for i in range(len(errors)):
            self.cluster.wait_ready(i)
        self.wait_archived(1)

    def set_clock(self, member: int, seconds: int) -> None:
        os.symlink(str(seconds), f"{self.folder}/next")
        os.replace(f"{self.folder}/next", f"{self.folder}/clock{member}")

    def step_clock(self, member: int, seconds: int) -> None:
        self.set_clock(member, seconds)
        time.sleep(0.5)  # a member looks at its clock once a heartbeat

    def boot(self, member: int) -> None:
        library = f"{BUILD}/libe2e_wrong_clock.so"
        self.assertTrue(os.path.exists(library))
        link = f"{self.folder}/clock{member}"
        self.cluster.members[member].start({**os.environ, "LD_PRELOAD": library, "PINTLE_CLOCK_LINK": link})

    def reboot(self, seconds: int) -> None:
        self.cluster.stop()
        self.set_clock(0, seconds)
        self.boot(0)
        self.cluster.wait_ready(0)

    def lead(self, member: int) -> None:
        target = self.cluster.gateway(member).must("maintenance/status")["header"]["member_id"]

        def leads() -> bool:
            self.cluster.gateway(self.cluster.leader()).request("maintenance/transfer-leadership", {"targetID": target})
            return self.cluster.gateway(member).is_leader()
        wait_for("the new leader", leads)

    def write(self, count: int = 3, member: int = 0) -> list[Point]:
        revisions = (int(self.cluster.gateway(member).put("key", "v")["header"]["revision"]) for _ in range(count))
        return [(this_moment(), revision) for revision in revisions]

    def settle(self) -> None:
        compact(self.cluster, revision := put(self.cluster, "last"))  # so that it is archived at once
        self.wait_archived(revision)

    def assert_exact(self, points: list[Point]) -> None:
        for moment, revision in points:
            self.assertIn(f"Exported revision {revision} ", self.export(f"--at={moment}"))

    def candidates(self, moment: str) -> list[int]:
        said = self.export(f"--at={moment}", status=1)
        self.assertIn("is ambiguous", said)
        return [int(each) for each in re.findall(r"--at (\d+)", said)]


class ThreeClocks(TimesTest):
    def test_a_clock_that_is_wrong_from_the_start_changes_nothing(self) -> None:
        self.start_with_clocks(0, -3 * DAY, 0)
        points = []
        for leader in (0, 1, 2, 1):
            self.lead(leader)
            points += self.write()
        self.settle()
        self.assert_exact(points)

    def test_a_step_of_one_clock_changes_nothing(self) -> None:
        self.start_with_clocks(0, 0, 0)
        self.lead(1)
        points = self.write()
        for member, seconds in ((1, 3600), (1, -DAY), (1, 0), (2, 400 * DAY)):
            self.step_clock(member, seconds)
            points += self.write()
            self.settle()
        self.lead(2)
        points += self.write()
        self.settle()
        self.assert_exact(points)

    def test_a_survivor_whose_clock_is_behind_does_not_claim_earlier_times(self) -> None:
        self.start_with_clocks(-10, 0, 0)
        time.sleep(1)
        points = self.write()
        written = time.monotonic()
        time.sleep(1.2)  # more than a harmless step
        self.write()
        self.settle()
        self.cluster.kill(1)
        self.cluster.kill(2)
        wait_for("the loss of the quorum", lambda: "leader" not in self.cluster.gateway(0).must("maintenance/status"))
        self.pintle("member", "recover", "--yes")
        self.cluster.members[0].stop()
        self.boot(0)
        self.cluster.wait_ready(0)
        while time.monotonic() < written + 12:  # its clock passes those times again
            self.write(1)
            time.sleep(0.5)
        self.settle()
        self.assertIn(points[0][1], self.candidates(points[0][0]))

    def test_times_and_authors_outlast_a_crash_a_snapshot_and_an_outage(self) -> None:
        self.start_with_clocks(0, 0, 0, extra=["--snapshot-catchup-entries=5", "--snapshot-count=10"])
        self.lead(1)
        with self.outage():
            self.cluster.kill(0)
            self.cluster.api(1).create("/api/v1/namespaces", {"metadata": {"name": "shop"}})
            points = self.write(40, member=1)[::8]
            self.boot(0)
            self.cluster.wait_ready(0)
            self.cluster.members[0].wait_for_log("snapshot")
            for i in range(3):
                self.cluster.kill(i)
            for i in (0, 2):
                self.boot(i)
            self.cluster.wait_ready(0)
            self.lead(0)
        self.settle()
        written = json.loads(self.pintle("history", "--etcd-key=key", "--json", "--limit=100"))["changes"]
        for moment, revision in points:  # the API server writes too
            found = re.findall(r"Exported revision (\d+) ", self.export(f"--at={moment}"))[0]
            self.assertEqual(max(each["revision"] for each in written if each["revision"] <= int(found)), revision)
        created = json.loads(self.pintle("history", "namespace/shop", "--json"))["changes"][0]
        self.assertTrue(created["by"], created)


class LoneClock(TimesTest):
    def test_compactions_that_are_applied_together_lose_no_time(self) -> None:
        self.start_with_clocks(0)
        with self.outage():
            points = self.write()
            for i in range(3):
                for j in range(3):  # each fills a chunk of the journal
                    self.cluster.gateway().must("auth/role/add", {"name": f"{i}{j}" * 1024})
                compact(self.cluster, put(self.cluster, "other"))
            self.cluster.kill(0)
            self.boot(0)  # it replays its log in one batch
            self.cluster.wait_ready(0)
        self.settle()
        self.assert_exact(points)

    def test_a_step_that_is_undone_leaves_only_its_own_times_ambiguous(self) -> None:
        self.start_with_clocks(0)
        before = self.write()
        self.step_clock(0, -3600)
        during = self.write()
        self.step_clock(0, 0)
        after = self.write()
        self.settle()
        self.assert_exact(before[:-1] + after)
        # The step's size is measured from two stamps, so a corrected time may be a little late. The next write is 11 ms away.
        rounding = datetime.timedelta(milliseconds=5)
        for moment, revision in during[:-1]:
            self.assertIn(revision, self.candidates((datetime.datetime.fromisoformat(moment) + rounding).isoformat()))

    def test_a_role_that_was_added_during_a_step_is_not_guessed(self) -> None:
        self.start_with_clocks(0)
        self.settle()
        before = this_moment()
        self.step_clock(0, -3600)
        self.cluster.gateway().must("auth/role/add", {"name": "later"})
        self.step_clock(0, 0)
        self.settle()
        self.candidates(before)

    def test_a_run_with_an_old_clock_is_never_guessed(self) -> None:
        self.start_with_clocks(0)
        before = self.write()
        self.reboot(-3 * DAY)
        during = self.write()
        self.reboot(0)
        after = self.write()
        self.settle()
        self.assert_exact(after)
        self.assertIn(before[1][1], self.candidates(before[1][0]))
        listed = self.candidates(during[1][0])
        self.assertLessEqual(min(listed), during[1][1])
        self.assertGreaterEqual(max(listed), during[1][1])

    def test_a_first_run_with_an_old_clock_is_not_taken_for_a_shutdown(self) -> None:
        self.start_with_clocks(-3 * DAY)
        points = self.write()
        self.reboot(0)
        self.settle()
        self.candidates(points[0][0])


class UsersAndLeases(TimesTest):
    def state(self, cluster=None) -> tuple[list[str], list[int]]:
        gateway = (cluster or self.cluster).gateway()
        return (gateway.must("auth/role/list").get("roles", []),
                sorted(int(each["ID"]) for each in gateway.must("lease/leases").get("leases", [])))

    def test_they_are_restored_as_they_were_at_the_point(self) -> None:
        self.start()
        gateway, expected = self.cluster.gateway(), {}
        for i in (1, 2, 3):
            gateway.must("auth/role/add", {"name": f"role-{i}"})
            gateway.must("lease/grant", {"ID": i, "TTL": 1000 + i})
            expected[this_moment()] = self.state(), pairs(self.cluster)
            revision = put(self.cluster, f"key-{i}", lease=i) if i > 1 else put(self.cluster, "key")
            expected[revision] = self.state(), pairs(self.cluster)
            gateway.must("auth/role/delete", {"role": f"role-{i}"})
            gateway.must("lease/revoke", {"ID": i})
        self.settle()
        gateway.must("auth/role/add", {"name": "after-the-last-write"})
        expected["latest"] = expected[revision + 2] = self.state(), pairs(self.cluster)
        exported = Path(self.folder, "export.db")
        wait_for("the role to be archived", lambda: self.export() and b"after-the-last-write" in exported.read_bytes()
                 or exported.unlink())
        self.cluster.stop()
        for at, wanted in expected.items():
            restored = self.restored(f"--at={at}")
            self.assertEqual((self.state(restored), pairs(restored)), wanted, at)
            for lease in wanted[0][1]:
                self.assertEqual(int(restored.gateway().must("lease/timetolive", {"ID": lease})["grantedTTL"]), 1000 + lease)
            restored.stop()


if __name__ == "__main__":
    main()
