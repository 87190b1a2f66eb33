"""A clone or a rolled-back disk at the original's location changes nothing that the original's series restores."""

import signal
import time

from tests.e2e.undo.archived_cluster import ArchiveTest, pairs, put
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.processes import main, run

RETENTION = "--archive-retention=2s"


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

    def outlast_retention(self, *clusters: EtcdCluster) -> None:
        """Writes to each of them."""
        oldest = [self.wait_archived(1, cluster)["oldest"] for cluster in clusters]

        def has_passed() -> bool:
            for cluster in clusters:
                put(cluster, "time", str(time.time()))
            return all(self.status(cluster)["archive"]["oldest"] not in (old, None) for cluster, old in zip(clusters, oldest))
        wait_for("retention", has_passed)

    def assert_restores(self, series: str, expected: list[dict[str, str]]) -> None:
        restored = self.restored(f"--series={series}")
        self.assertEqual(pairs(restored), expected)
        restored.stop()

    def run_beside_a_clone(self, is_busy: bool) -> None:
        series = self.start(RETENTION)["series"]
        self.wait_archived(put(self.cluster, "shared"))
        clone = self.image()
        clone.start()
        put(clone, "only in the clone")
        if is_busy:
            put(self.cluster, "only in the original")
        wait_for("the clone to leave", lambda: self.status(clone)["archive"]["series"] not in (series, "", None))
        self.outlast_retention(*([clone, self.cluster] if is_busy else [clone]))
        names = [self.wait_archived(max(int(pair["mod_revision"]) for pair in pairs(cluster)), cluster)["series"]
                 for cluster in (self.cluster, clone)]
        self.assertEqual(names[0], series)
        self.assertEqual(self.status()["archive"]["gaps"], [])
        for name, cluster in zip(names, (self.cluster, clone)):
            expected = pairs(cluster)
            cluster.stop()
            self.assert_restores(name, expected)
        self.cluster.start()
        self.assertEqual(self.wait_archived(put(self.cluster, "later"))["series"], series)

    def test_a_clone_of_an_idle_cluster(self) -> None:
        self.run_beside_a_clone(is_busy=False)

    def test_a_clone_of_a_busy_cluster(self) -> None:
        self.run_beside_a_clone(is_busy=True)

    def test_a_rolled_back_disk_removes_nothing_of_the_future_that_it_lost(self) -> None:
        series = self.start(RETENTION)["series"]
        self.wait_archived(put(self.cluster, "shared"))
        earlier = self.image()
        self.wait_archived(put(self.cluster, "lost"))
        expected = pairs(self.cluster)
        self.cluster.stop()
        files = set(self.archive.glob(f"{series}/**/*"))
        earlier.start()
        self.assertNotEqual(self.wait_archived(put(earlier, "instead"), earlier)["series"], series)
        self.outlast_retention(earlier)
        self.assertEqual(set(self.archive.glob(f"{series}/**/*")), files)
        self.assert_restores(series, expected)


if __name__ == "__main__":
    main()
