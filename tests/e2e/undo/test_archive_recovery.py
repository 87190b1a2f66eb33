"""An archive that is ahead of the survivor, and members that have restored different revisions. The advice is followed."""

import contextlib
import re
import shutil
import socket
import tempfile
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchiveTest, pairs, put, run_pintle
from tests.lib import timers
from tests.lib.deadline import wait_for
from tests.lib.processes import main


def advised(text: str, command: str) -> list[str]:
    return re.findall(f"`pintle ({command}[^`]*)`", text)[0].split()


class Recovery(ArchiveTest):
    def finding(self, words: str) -> dict[str, str]:
        return wait_for(words, lambda: next((each for each in self.status()["findings"] if words in each["message"]), None))

    def start_survivor(self) -> None:
        self.cluster.start_member(0)
        self.finding("the cluster has no quorum")

    def stop_all_in_step(self) -> None:
        self.start(members=3)
        put(self.cluster, "early")
        self.cluster.stop()

    def test_the_writes_that_only_the_archive_has_are_named_and_can_be_kept(self) -> None:
        self.stop_all_in_step()
        for i in (1, 2):
            self.cluster.start_member(i)
        self.cluster.wait_ready(1)
        for i in range(7):
            self.cluster.gateway(1).put(f"order/{i}", "paid")
        self.wait_archived(9)
        self.cluster.stop()
        lead = r"the archive is ahead of m1 by 7 writes, .* revision 9 .* m1 has revision 2"
        self.assertRegex(self.pintle("member", "recover", status=1), lead)
        self.start_survivor()
        found = self.finding("the archive is ahead of m1")
        self.assertIn("the archive", self.finding("no quorum")["advice"])
        for flag in ("--dry-run", "--yes"):
            self.assertRegex(self.pintle("member", "recover", flag, status=1), f"(?s){lead}.*--accept-data-loss")
        self.assertFalse(Path(self.cluster.data_dir(0), "member/recover").exists())
        self.assertRegex(self.pintle("member", "recover", "--accept-data-loss"), lead)
        self.cluster.stop()
        self.assertRegex(self.pintle("member", "recover", "--dry-run", status=1), lead)

        # Even after the recovery that has lost them.
        self.cluster.restart(0)
        self.assertEqual(len(pairs(self.cluster)), 1)
        self.cluster.stop()
        self.assertIn("restored with --at 9 --series ", self.pintle(*advised(found["advice"], "snapshot restore"), "--yes"))
        self.start_survivor()
        self.assertNotIn("the archive", self.pintle(*advised(found["advice"], "member recover"), "--yes"))
        self.cluster.restart(0)
        self.assertEqual(len(pairs(self.cluster)), 8)

    def test_a_change_of_users_counts_although_it_takes_no_revision(self) -> None:
        self.stop_all_in_step()
        for i in (1, 2):
            self.cluster.start_member(i)
        self.cluster.wait_ready(1)
        self.cluster.gateway(1).must("auth/role/add", {"name": "late-role"})

        def is_archived() -> bool:
            exported = Path(tempfile.mkdtemp(dir=self.folder), "exported.db")
            run_pintle("archive", "export", exported, "--from", self.archive)
            return b"late-role" in exported.read_bytes()
        wait_for("the role to be archived", is_archived)
        self.cluster.stop()
        self.assertIn("changes of etcd's users", self.pintle("member", "recover", status=1))
        self.start_survivor()
        self.assertRegex(self.pintle("member", "recover", status=1), "(?s)changes of etcd's users.*--accept-data-loss")

    def test_a_start_checks_the_archive_too(self) -> None:
        self.stop_all_in_step()
        self.start_survivor()
        self.pintle("member", "recover")
        survivor = self.cluster.members[0]
        survivor.stop()
        for i in (1, 2):
            self.cluster.start_member(i)
        self.cluster.wait_ready(1)
        self.cluster.gateway(1).put("order", "paid")
        self.wait_archived(3)
        self.cluster.stop()
        self.start_survivor()
        survivor.wait_for_log("ignoring the request of `pintle member recover`: the archive is ahead")
        survivor.stop()
        for command in ([], ["member", "run"]):
            said = run_pintle(*command, *survivor.arguments[1:], "--force-new-cluster", status=1)
            self.assertRegex(said, "the archive is ahead of m1 by 1 write.*--accept-data-loss")
        empty = self.cluster.members[1]
        shutil.rmtree(self.cluster.data_dir(1))
        self.assertIn("with an empty one", run_pintle(*empty.arguments[1:], "--force-new-cluster", status=1))
        survivor.arguments += ["--force-new-cluster", "--accept-data-loss"]
        self.cluster.restart(0)
        self.assertEqual(len(pairs(self.cluster)), 1)

    def test_a_missing_file_does_not_hide_the_writes_after_it(self) -> None:
        self.stop_all_in_step()
        for i in (1, 2):
            self.cluster.start_member(i)
        self.cluster.wait_ready(1)
        for revision in (3, 4, 5):
            self.cluster.gateway(1).put("order", "paid")
            self.cluster.gateway(1).must("kv/compaction", {"revision": revision})  # ends a segment
            self.wait_archived(revision)
        self.cluster.stop()
        for lost, words in ((4, "by 1 write"), (3, "a file is missing")):
            for segment in self.segments():
                if int(segment.name.split("-")[0]) <= lost <= int(segment.name.split("-")[1]):
                    segment.unlink()
            said = self.pintle("member", "recover", status=1)
            self.assertRegex(said, f"the archive is ahead of m1.*{words}.*up to revision 5")
            self.assertIn("is missing", self.pintle(*advised(said, "archive verify"), status=1))

    def test_neither_its_own_writes_nor_a_predecessors_count(self) -> None:
        self.start(members=3)
        for _ in range(5):
            put(self.cluster, "of the predecessor")
        self.cluster.stop()
        for i in range(3):
            shutil.rmtree(self.cluster.data_dir(i))
        for i in range(3):
            self.pintle("member", "start-empty", "--yes", member=i)
        self.cluster.start()
        self.wait_archived(put(self.cluster, "own"))
        self.cluster.stop()
        self.assertNotIn("the archive", self.pintle("member", "recover", status=1))

    def test_an_archive_that_is_missing_or_hangs_holds_up_a_recovery_unless_that_is_accepted(self) -> None:
        self.stop_all_in_step()
        shutil.rmtree(self.archive)
        self.start_survivor()
        self.finding("the archive was not checked")
        self.assertIn("the archive was not checked", self.pintle("member", "recover", "--dry-run", status=1))
        with socket.create_server(("127.0.0.1", 0)) as silent, contextlib.ExitStack() as stack:
            timers.shorten(stack.callback, {"archive.lead": 1})
            flags = [each for each in self.cluster.members[0].arguments[1:] if not each.startswith("--archive=")]
            credentials = Path(self.folder, "credentials")
            credentials.write_text("aws_access_key_id = id\naws_secret_access_key = secret\n")
            flags += [f"--archive-credentials-file={credentials}",
                      f"--archive=s3://bucket/prefix?endpoint=http://127.0.0.1:{silent.getsockname()[1]}"]
            said = run_pintle("member", "recover", "--yes", "--", *flags, status=1)
        self.assertRegex(said, r"(?s)the archive was not checked \(it could not be read within.*--accept-data-loss")
        self.pintle("member", "recover", "--accept-data-loss")
        self.cluster.restart(0)
        self.assertEqual(len(pairs(self.cluster)), 1)

    def restore_differently(self, *revisions: int) -> None:
        self.start(members=3)
        put(self.cluster, "first")
        self.wait_archived(put(self.cluster, "second"))
        self.cluster.stop()
        for i, revision in enumerate(revisions):
            self.pintle("snapshot", "restore", f"--at={revision}", "--yes", member=i)
        for i in range(len(revisions)):
            self.cluster.start_member(i)

    def test_members_that_restored_different_revisions_are_told_so(self) -> None:
        self.restore_differently(2, 3)
        found = self.finding("m1 was restored to revision 2, but m2 to revision 3")
        self.assertNotIn("link", [each["topic"] for each in self.status()["findings"]])
        for member in self.cluster.members[:2]:
            for words in ("of revision 2 ", "of revision 3 ", "the same revision as --at"):
                member.wait_for_log(words)
        self.cluster.stop()
        for i in range(3):
            self.pintle(*advised(found["advice"], "snapshot restore"), "--yes", member=i)
        self.cluster.start()
        self.assertEqual(len(pairs(self.cluster)), 2)

    def test_the_odd_member_rejoins_a_majority_that_restored_another_revision(self) -> None:
        self.restore_differently(2, 3, 3)
        for i in (1, 2):
            self.cluster.wait_ready(i)
        found = self.finding("m1 was restored to revision 2, but m2 to revision 3 and m3 to revision 3")
        self.cluster.members[0].stop()
        self.cluster.members[0].arguments.append("--initial-cluster-state=existing")
        self.pintle(*advised(found["advice"], "member replace"), "--yes")
        self.cluster.restart(0)
        self.assertEqual(len(pairs(self.cluster)), 2)


if __name__ == "__main__":
    main()
