"""Backups of release 1.2.0 have no epochs. A salvage uses them, but only for what they can share with the member."""

import shutil

from tests.e2e.operations.damaged_member import DamagedMemberTest
from tests.lib.deadline import wait_for
from tests.lib.processes import main, pintle
from tests.release.upgrade import released

LOSSES = 3


class SalvageSources(DamagedMemberTest):
    def previous_writes(self, *tags: str) -> str:
        """Returns the backup that follows them."""
        self.member.start(*self.flags, program=released.binary(released.LAST_OF_LEVEL_5))
        self.put(*tags)
        backup = str(self.backup())
        self.member.stop()
        return backup

    def lose(self, tag: str) -> None:
        self.flip(tag)
        self.flip("first1", "*.wal")  # so that the WAL cannot replace the store

    def salvage(self, *sources: str, status: int = 0) -> str:
        return self.command("salvage", self.new_path(), *(f"--from={source}" for source in sources), status=status)

    def test_before_and_after_the_rise(self) -> None:
        foreign = self.previous_writes("first1", "a2")
        shutil.rmtree(self.member.data_dir)
        own = self.previous_writes("first1", "a1")
        image = shutil.copytree(self.member.data_dir, self.new_path())
        clone = self.previous_writes("b2")
        shutil.rmtree(self.member.data_dir)
        shutil.copytree(image, self.member.data_dir)
        self.lose("a1")
        self.assertIn(f"not using {foreign}: it is of another cluster", self.salvage(foreign, own))

        shutil.rmtree(self.member.data_dir)
        shutil.move(image, self.member.data_dir)
        self.start()
        wait_for("the upgrade", lambda: (self.status()["upgrade"] or {}).get("state") == "rising")
        self.command("upgrade", "finish")
        wait_for("the first epoch", lambda: "\nepoch 1:" in pintle("inspect", "snapshot", self.backup()).stdout)
        self.put("b1")
        self.member.stop()
        self.lose("a1")
        self.assertRegex(self.salvage(foreign, own), f"(?s)Took 1 record from {own}.*not using {foreign}")
        self.flip("b1")
        self.assertRegex(self.salvage(clone, status=LOSSES), r'LOST: the values.*\n  .*"b"')


if __name__ == "__main__":
    main()
