"""A clone or a rolled-back disk at the original's location changes nothing that the original's series restores."""

import signal
import time
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchiveTest, new_key, pairs, put
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.processes import main, pintle, run

RETENTION = "--archive-retention=1s"


class Clones(ArchiveTest):
    def image(self) -> EtcdCluster:
        """A cluster that is not yet started, with a copy of the running member's disk."""
        clone = self.new_cluster(1, [f"--archive={self.archive}", RETENTION])
        member = self.cluster.members[0].child
        member.send_signal(signal.SIGSTOP)
        try:
            run("cp", "-aT", self.cluster.data_dir(0), clone.data_dir(0))
        finally:
            member.send_signal(signal.SIGCONT)
        return clone

    def files(self, series: str) -> list[list[str]]:
        """The parts of the names of its bases and segments. `status` would take a clone for its original."""
        return [path.name.split("-") for pattern in ("base/0*[0-9]", "log/*/0*")
                for path in self.archive.glob(f"{series}/{pattern}")]

    def wait_other_series(self, series: str) -> str:
        return wait_for("another series", lambda: [each.name for each in self.archive.glob("*-*") if each.name != series])[0]

    def outlast_retention(self, clusters: dict[str, EtcdCluster]) -> None:
        """Writes to each cluster until its series has lost all bases that it had, and waits for the last write."""
        began = {series: put(cluster, "time") for series, cluster in clusters.items()}
        last = {}

        def has_passed() -> bool:
            last.update({series: put(cluster, "time", str(time.time())) for series, cluster in clusters.items()})
            return all(min((int(name[1]) for name in self.files(series) if int(name[0]) == 0), default=0) >= revision
                       for series, revision in began.items())
        wait_for("retention", has_passed)
        wait_for("the last writes", lambda: all(any(int(name[1]) == revision for name in self.files(series))
                                                for series, revision in last.items()))

    def assert_restores(self, series: str, expected: list[dict[str, str]]) -> None:
        restored = self.restored(f"--series={series}")
        self.assertEqual(pairs(restored), expected)
        restored.stop()

    def start_with_old_bases(self) -> set:
        """Returns its files, of which only the clone's retention would remove any."""
        series = self.start(RETENTION)["series"]
        wait_for("three bases",
                 lambda: put(self.cluster, "shared") and sum(int(name[0]) == 0 for name in self.files(series)) >= 3)
        self.cluster.stop()
        self.cluster.members[0].arguments.remove(RETENTION)
        self.cluster.start()
        self.wait_archived(put(self.cluster, "shared"))
        return set(self.archive.glob(f"{series}/**/0*"))

    def run_beside_a_clone(self, is_busy: bool) -> None:
        series = self.start(RETENTION)["series"]
        self.wait_archived(put(self.cluster, "shared"))
        clone = self.image()
        clone.start()
        put(clone, "only in the clone")
        if is_busy:
            put(self.cluster, "only in the original")
        own = self.wait_other_series(series)
        self.outlast_retention({own: clone, **({series: self.cluster} if is_busy else {})})
        self.assertEqual([self.status()["archive"][field] for field in ("series", "gaps")], [series, []])
        for name, cluster in ((series, self.cluster), (own, clone)):
            expected = pairs(cluster)
            cluster.stop()
            self.assert_restores(name, expected)
        self.cluster.start()
        self.assertEqual(self.wait_archived(put(self.cluster, "later"))["series"], series)

    def test_a_clone_that_starts_in_an_outage_removes_nothing_of_an_idle_original(self) -> None:
        files = self.start_with_old_bases()
        clone = self.image()
        with self.outage():
            clone.start()
            time.sleep(3.5)  # its first three looks
        wait_for("the clone to leave", lambda: put(clone, "only in the clone") and (
            len(list(self.archive.glob("*-*"))) > 1 or not all(path.exists() for path in files)))
        self.assertEqual([path for path in files if not path.exists()], [])

    def test_what_retention_keeps_for_a_stopped_clone_is_restored_and_verifies(self) -> None:
        series = self.start(RETENTION)["series"]
        shared = put(self.cluster, "shared")
        self.wait_archived(shared)
        expected = pairs(self.cluster)
        clone = self.image()
        member = self.cluster.members[0].child
        member.send_signal(signal.SIGSTOP)
        try:
            clone.members[0].arguments.remove(RETENTION)
            clone.start()
            last = put(clone, "only in the clone")
            wait_for("the clone's file", lambda: any(int(name[1]) == last for name in self.files(series)))
            clone.stop()
        finally:
            member.send_signal(signal.SIGCONT)
        location = f"--from={self.archive}"
        wait_for("retention", lambda: put(self.cluster, "time") and "(gap)" in pintle("archive", "list", location).stdout)
        self.cluster.stop()
        verified = pintle("archive", "verify", "--offline", location, f"--series={series}")
        self.assertIn(f"A gap follows revision {shared},", verified.stdout)
        self.assertEqual(pairs(self.restored(f"--series={series}", f"--at={shared}")), expected)

    def test_a_clone_of_an_idle_cluster(self) -> None:
        self.run_beside_a_clone(is_busy=False)

    def test_a_clone_of_a_busy_cluster(self) -> None:
        self.run_beside_a_clone(is_busy=True)

    def test_a_clone_with_a_shorter_retention_removes_nothing_of_an_idle_original(self) -> None:
        series = self.start()["series"]
        self.wait_archived(put(self.cluster, "shared"))
        files = set(self.archive.glob(f"{series}/**/0*"))
        clone = self.image()
        clone.start()
        wait_for("the clone to leave", lambda: put(clone, "only in the clone") and len(list(self.archive.glob("*-*"))) > 1)
        self.assertEqual([path for path in files if not path.exists()], [])
        self.assert_restores(series, pairs(self.cluster))

    def test_a_clone_with_a_key_of_its_own_removes_nothing_of_an_idle_original(self) -> None:
        old, new = new_key(self.folder), Path(new_key(self.folder, "new.key"))
        new.write_text(new.read_text() + Path(old).read_text())
        series = self.start(f"--archive-key-file={old}")["series"]
        self.wait_archived(revision := put(self.cluster, "shared"))
        files = set(self.archive.glob(f"{series}/**/0*"))
        clone = self.image()
        clone.members[0].arguments.append(f"--archive-key-file={new}")
        clone.start()
        wait_for("the clone to leave", lambda: put(clone, "only in the clone") and (
            len(list(self.archive.glob("*-*"))) > 1 or not all(path.exists() for path in files)))
        self.assertEqual([path for path in files if not path.exists()], [])
        self.assertIn(f"Exported revision {revision} ", self.export(f"--series={series}"))

    def test_a_rolled_back_disk_removes_nothing_of_the_future_that_it_lost(self) -> None:
        series = self.start(RETENTION)["series"]
        self.wait_archived(put(self.cluster, "shared"))
        earlier = self.image()
        self.wait_archived(put(self.cluster, "lost"))
        expected = pairs(self.cluster)
        self.cluster.stop()
        files = set(self.archive.glob(f"{series}/**/*"))
        earlier.start()
        self.outlast_retention({self.wait_other_series(series): earlier})
        self.assertEqual(set(self.archive.glob(f"{series}/**/*")), files)
        self.assert_restores(series, expected)


if __name__ == "__main__":
    main()
