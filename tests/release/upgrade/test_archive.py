"""The previous release restores, verifies and continues an archive with key indexes, and this build reads what both wrote."""

import re

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, new_key, pairs, put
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
        old, key = released.binary(released.PREVIOUS), f"--archive-key-file={new_key(self.folder)}"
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


if __name__ == "__main__":
    main()
