"""How the commands read an archive: around bad files, each file once, and with the times that other tools print."""

import datetime
import os
import time
from pathlib import Path
from unittest import mock

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, new_key, now, pairs, put, run_pintle
from tests.e2e.undo.faulty_s3 import FaultyS3, Handler
from tests.lib.deadline import wait_for
from tests.lib.processes import main


class Reading(ArchiveTest):
    def archive_a_write(self, key: str) -> int:
        revision = put(self.cluster, key)
        compact(self.cluster, revision)  # so that it is archived at once
        self.wait_archived(revision)
        return revision

    def test_a_restore_skips_the_files_that_verify_reports(self) -> None:
        keys = Path(new_key(self.folder))
        key = f"--archive-key-file={keys}"
        self.start(key)
        self.wait_archived(put(self.cluster, "a"))
        self.cluster.stop()
        keys.write_text(Path(new_key(self.folder, "next.key")).read_text() + keys.read_text())
        self.cluster.start()
        wait_for("a base with the new key", lambda: sum(path.is_file() for path in self.archive.glob("*/base/[!.]*")) > 1)
        self.archive_a_write("b")
        expected = pairs(self.cluster)
        self.cluster.stop()
        piece, stray = max(self.archive.glob("*/base/*.pieces/000000")), self.segments()[0].with_name("copy.partial")
        for path in (piece, stray):
            path.write_text("x")
        self.assertEqual(pairs(self.restored(key)), expected)
        for output in (self.export(), self.pintle("archive", "verify", "--offline", status=1).partition("several faults")[2]):
            for path in (piece, stray):
                self.assertIn(str(path.relative_to(self.archive)), output)
        index = piece.parents[2] / "index" / piece.parent.with_suffix(".base").name
        index.parent.mkdir(exist_ok=True)
        index.write_text("x")
        self.assertIn(index.name, self.pintle("archive", "verify", "--offline", status=1))

    def test_no_file_is_downloaded_twice_and_a_slow_read_shows_progress(self) -> None:
        self.start()
        self.archive_a_write("a")
        self.cluster.stop()
        s3 = FaultyS3(self.addCleanup)
        s3.files = {str(path.relative_to(self.archive)): path.read_bytes() for path in self.archive.rglob("*") if path.is_file()}
        requested: list[str] = []

        def serve(handler: Handler) -> None:
            requested.append(handler.path)
            if ".pieces/0" in handler.path:
                time.sleep(2.1)
            handler.serve()
        environment = {"PATH": os.environ["PATH"], "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
        with mock.patch.object(Handler, "do_GET", serve):
            output = run_pintle("archive", "verify", "--offline", "--", f"--archive={s3.url}", environment=environment)
        self.assertCountEqual(requested, set(requested))
        self.assertIn("Reading the archive", output)

    def test_times_and_ages(self) -> None:
        self.start()
        revision = put(self.cluster, "a")
        moment = datetime.datetime.fromisoformat(now()).astimezone(datetime.timezone(datetime.timedelta(hours=2)))
        self.archive_a_write("b")
        for zone in ("+02:00", " +0200", "123 +0200 CEST", " +0200 +02"):
            self.assertIn(f"revision {revision} ", self.export(f"--at={moment:%F %T.%f}{zone}"))
        for early in ("2d", "1d12h", "0.5d", "Mon, 01 Jan 2001 10:00:00 +0100"):
            self.assertIn("begins with", self.export(f"--at={early}", status=1))
        for wrong in ("d", "0d", "2d3", "2d-1h", "1h2d", "2026-05-01 10:00:00 CEST"):
            self.assertIn("is not a time", self.export(f"--at={wrong}", status=2))


if __name__ == "__main__":
    main()
