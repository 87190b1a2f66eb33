"""Release 1.2.0 restores, verifies and continues an archive with key indexes, and this build reads what both wrote.

Once the feature level has risen, 1.2.0 fails on that archive.
"""

import re
import shutil
import time

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, new_key, now, pairs, put
from tests.lib.deadline import wait_for
from tests.lib.processes import BINARY, main, run
from tests.release.upgrade import released


class MixedArchiveTest(ArchiveTest):
    def switch(self, binary: str) -> None:
        self.cluster.stop()
        self.cluster.members[0].arguments[0] = binary
        self.cluster.start()

    def write_indexes(self, count: int) -> None:
        def written() -> bool:
            for _ in range(8):  # a compaction has its revision archived at once
                revision = put(self.cluster, "filler")
                compact(self.cluster, revision)
            self.wait_archived(revision)
            return len(list(self.archive.glob("*/index/0*.run"))) >= count
        wait_for("a key index", written)

    def test_there_and_back(self) -> None:
        old, key = released.binary(released.LAST_OF_LEVEL_5), f"--archive-key-file={new_key(self.folder)}"
        self.cluster = self.new_cluster(1, [f"--archive={self.archive}", key])
        self.switch(old)  # a cluster that this build founds is beyond that release
        self.switch(BINARY)
        series = self.wait_archived(1)["series"]
        put(self.cluster, "key", "value-1")
        self.write_indexes(1)
        put(self.cluster, "other")

        self.switch(old)
        self.assertEqual(self.wait_archived(put(self.cluster, "key", "value-2"))["series"], series)
        self.switch(BINARY)
        self.assertEqual(re.findall(r"value-\d", self.pintle("history", "--etcd-key", "key")), ["value-1", "value-2"])
        put(self.cluster, "key", "value-3")
        self.write_indexes(2)
        self.assertEqual(re.findall(r"value-\d", self.pintle("history", "--etcd-key", "key")), ["value-1", "value-2", "value-3"])

        for binary in (old, BINARY):
            run(binary, "archive", "verify", "--", *self.cluster.members[0].arguments[1:])
        restored = self.new_cluster()
        run(old, "snapshot", "restore", str(self.archive), key, "--", *restored.members[0].arguments[1:])
        restored.start()
        self.assertEqual(pairs(restored), pairs(self.cluster))

    def export_with_previous(self, *flags: str) -> bool:
        backup = f"{self.folder}/{time.monotonic_ns()}.db"
        return run(released.binary(released.LAST_OF_LEVEL_5), "archive", "export", backup, f"--from={self.archive}", *flags,
                   check=False).returncode == 0

    def assert_previous_release_fails(self, series: str, *points: str) -> None:
        for point in ("latest", *points):
            for choice in ([], [f"--series={series}"]):
                self.assertFalse(self.export_with_previous(f"--at={point}", *choice), (point, choice))

    def start_with_previous(self) -> str:
        """Returns the series."""
        self.cluster = self.new_cluster(1, [f"--archive={self.archive}"])
        self.switch(released.binary(released.LAST_OF_LEVEL_5))
        self.wait_archived(1)
        return self.wait_archived(put(self.cluster, "key", "value-1"))["series"]

    def test_across_the_rise(self) -> None:
        series = self.start_with_previous()
        before, first = now(), pairs(self.cluster)
        self.switch(BINARY)
        states = {put(self.cluster, "key", "value-2"): pairs(self.cluster)}
        self.wait_archived(max(states))
        restored = self.new_cluster()
        run(released.binary(released.LAST_OF_LEVEL_5), "snapshot", "restore", str(self.archive), "--",
            *restored.members[0].arguments[1:])
        restored.start()
        self.assertEqual(pairs(restored), pairs(self.cluster))
        self.assertTrue(self.export_with_previous("--at=latest", f"--series={series}"))

        states |= {put(self.cluster, "key", "value-3"): pairs(self.cluster)}
        self.pintle("upgrade", "finish")
        states |= {put(self.cluster, "key", "value-4"): pairs(self.cluster)}
        after = now()
        self.cluster.kill(0)
        self.cluster.start()
        last = put(self.cluster, "other")
        archive = self.wait_archived(last)
        self.assertEqual((archive["series"], archive["gaps"]), (series, []))
        self.assert_previous_release_fails(series, after, str(last))
        self.assertEqual(re.findall(r"value-(\d)", self.pintle("history", "--etcd-key", "key")), list("1234"))
        self.pintle("archive", "verify")
        for point, expected in (*states.items(), (before, first)):
            self.assertEqual(pairs(self.restored(f"--at={point}")), expected)

        self.cluster.members[0].arguments.append("--archive-retention=2s")
        self.switch(BINARY)
        wait_for("the old files to go", lambda: put(self.cluster, "other") and not list(self.archive.glob("*/log/*T*/*")))
        self.assertEqual(len([path for path in self.archive.glob("*/base/*") if path.name.count("-") == 3]), 1)
        self.wait_archived(put(self.cluster, "other"))
        self.assert_previous_release_fails(series, now(), str(last))
        self.assertEqual(pairs(self.restored()), pairs(self.cluster))

    def test_the_previous_release_does_not_restore_an_older_series_in_place_of_a_new_one(self) -> None:
        old = self.start_with_previous()
        self.cluster.stop()
        shutil.rmtree(self.cluster.data_dir(0))
        self.pintle("member", "start-empty", "--yes")
        self.switch(BINARY)
        revision = [put(self.cluster, "key") for _ in range(3)][-1]
        self.assert_previous_release_fails(self.wait_archived(revision)["series"], now(), str(revision))
        self.assertTrue(self.export_with_previous(f"--series={old}"))


if __name__ == "__main__":
    main()
