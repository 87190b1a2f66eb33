"""Backups from below feature level 6 have no epochs. A salvage uses them, but only for what they can share with the member.

Release 1.3.0 writes such backups after it has restored an older one."""

import os
import shutil

from tests.e2e.operations.damaged_member import DamagedMemberTest
from tests.lib.deadline import wait_for
from tests.lib.processes import main, pintle
from tests.release.upgrade import kept, released

LOSSES = 3


class SalvageSources(DamagedMemberTest):
    def restore_old_backup(self, commit: str) -> None:
        sample = self.new_path()
        shutil.unpack_archive(os.path.join(kept.DATA, commit, "three.tar.xz"), sample)
        self.command("snapshot", "restore", sample / kept.BACKUP)

    def previous_writes(self, *tags: str) -> str:
        """Returns the backup that follows them."""
        self.member.start(*self.flags, program=released.binary(released.PREVIOUS))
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
        self.restore_old_backup("9b2948c")
        foreign = self.previous_writes("first1", "a2")
        shutil.rmtree(self.member.data_dir)
        self.restore_old_backup("80c55c04")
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
        wait_for("the first epoch", lambda: "\nepoch 1:" in pintle("inspect", "snapshot", self.backup()).stdout)
        self.put("b1")
        self.member.stop()
        self.lose("a1")
        self.assertRegex(self.salvage(foreign, own), f"(?s)Took 1 record from {own}.*not using {foreign}")
        self.flip("b1")
        self.assertRegex(self.salvage(clone, status=LOSSES), r'LOST: the values.*\n  .*"b"')


if __name__ == "__main__":
    main()
