"""Members and commands when S3 fails, and when the archive's credentials, key or settings are wrong."""

import json
import os
import shutil
import signal
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from tests.e2e.undo.archived_cluster import QUICK_ARCHIVE, Archived, compact, new_key, put
from tests.e2e.undo.faulty_s3 import CUT, DROPPED, HANGING, FaultyS3
from tests.lib import timers
from tests.lib.deadline import wait_for
from tests.lib.processes import main, pintle, temporary_directory

KEY = "[default]\naws_access_key_id = id\naws_secret_access_key = secret\n"


class Trouble(Archived, unittest.TestCase):
    def setUp(self) -> None:
        self.folder = temporary_directory(self.addCleanup)
        kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        self.enterContext(mock.patch.dict(os.environ, kept, clear=True, HOME=self.folder, no_proxy="*"))
        timers.shorten(self.addCleanup, QUICK_ARCHIVE)
        self.s3 = FaultyS3(self.addCleanup)
        self.credentials = Path(self.folder, "credentials")
        self.credentials.write_text(KEY)

    def start(self, *flags: str) -> str:
        """Returns the series."""
        self.cluster = self.new_cluster(1, [f"--archive={self.s3.url}", f"--archive-credentials-file={self.credentials}", *flags])
        self.cluster.start()
        return self.wait_archived(1)["series"]

    def archive_a_write(self) -> None:
        revision = put(self.cluster, "key")
        compact(self.cluster, revision)  # so that it is archived at once
        self.assertEqual(self.wait_archived(revision)["gaps"], [])

    def test_a_command_repeats_what_may_pass(self) -> None:
        series = self.start()
        self.cluster.stop()
        for faults in ([(503, "SlowDown"), (429, ""), (400, "RequestTimeout")], [CUT, (200, "InternalError")], [DROPPED] * 4):
            self.s3.faults["GET"] = faults
            self.assertIn(series, output := self.pintle("archive", "list"))
        self.assertIn("retrying for up to 30s", output)
        self.s3.faults["GET"] = [(404, "NoSuchBucket")]
        self.assertIn("NoSuchBucket", self.pintle("archive", "list", status=1))

    def test_an_error_inside_a_200_loses_no_file(self) -> None:
        self.start()
        self.s3.faults["PUT"] = [(200, "InternalError")] * 2
        self.archive_a_write()
        self.archive_a_write()
        self.pintle("archive", "verify")

    def test_files_in_cold_storage_do_not_stop_the_archive(self) -> None:
        timers.shorten(self.addCleanup, {"archive.look": 5})  # it waits a part of that for a series that it cannot read
        old = self.start()
        self.cluster.stop()
        self.s3.cold = (old,)
        shutil.rmtree(self.cluster.data_dir(0))
        self.pintle("member", "start-empty", "--yes")
        self.cluster.start()
        self.archive_a_write()
        series = self.wait_archived(1)["series"]
        self.cluster.stop()
        self.s3.cold += tuple(name for name in self.s3.files if name.startswith(series))
        self.cluster.start()
        self.archive_a_write()
        self.assertEqual(self.wait_archived(1)["series"], series)

    def test_the_servers_clock_and_region_are_adopted(self) -> None:
        self.s3.clock_offset, self.s3.region = 86400, "eu-west-1"
        self.start()
        self.s3.clock_offset = 0
        self.archive_a_write()

    def test_only_uploads_ask_for_server_side_encryption(self) -> None:
        self.start(f"--archive={self.s3.url}&sse=aws:kms&sse-kms-key-id=alias/backups")
        name = "x-amz-server-side-encryption"
        self.assertEqual({(method, headers[name], headers[f"{name}-aws-kms-key-id"], name in headers["authorization"])
                          for method, headers in self.s3.requests},
                         {("PUT", "aws:kms", "alias/backups", True), ("GET", None, None, False)})

    def test_a_credential_process_runs_once_for_each_token(self) -> None:
        def issue(token: str) -> None:
            printed = {"Version": 1, "AccessKeyId": "id", "SecretAccessKey": "secret", "SessionToken": token}
            Path(self.folder, "printed").write_text(json.dumps(printed))
            self.s3.token = token

        self.credentials.write_text("credential_process = sh -c 'cd; echo run >>runs; cat printed'")
        issue("first")
        self.start()
        issue("second")
        self.archive_a_write()
        self.assertEqual(Path(self.folder, "runs").read_text().split(), ["run"] * 2)

    def test_the_shells_variables_do_not_mix_with_the_members(self) -> None:
        shell = {"AWS_PROFILE": "admin", "AWS_ACCESS_KEY_ID": "admin", "AWS_SECRET_ACCESS_KEY": "x", "AWS_SESSION_TOKEN": "x"}
        series = self.start()
        self.cluster.stop()
        with mock.patch.dict(os.environ, shell):
            self.assertIn(series, self.pintle("archive", "list"))
        self.cluster.members[0].arguments.append("--archive-credentials-file=")
        with mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="secret"):
            self.cluster.start()
        with mock.patch.dict(os.environ, shell, AWS_REGION="not a region"):
            self.assertIn(series, self.pintle("archive", "list"))

    def test_the_members_profile_applies_to_a_named_credentials_file(self) -> None:
        series = self.start()
        self.cluster.stop()
        file = Path(self.folder, "profiles")
        file.write_text("[other]\naws_access_key_id = x\n[backups]\naws_access_key_id = id\naws_secret_access_key = secret\n")
        self.cluster.members[0].arguments.append(f"--archive-credentials-file={file}")
        with mock.patch.dict(os.environ, AWS_PROFILE="backups"):
            self.cluster.start()
        self.assertIn(series, self.pintle("archive", "list", f"--archive-credentials-file={file}"))

    def test_a_command_takes_a_credential_process_from_a_pipe(self) -> None:
        series = self.start()
        text = """credential_process = echo '{"Version": 1, "AccessKeyId": "id", "SecretAccessKey": "secret"}'"""
        flags = self.cluster.members[0].arguments[1:]
        self.assertIn(series, pintle("archive", "list", "--archive-credentials-file=/dev/stdin", "--", *flags, stdin=text).stdout)

    def test_a_member_with_data_starts_without_its_key_and_credentials(self) -> None:
        key = Path(new_key(self.folder))
        self.start(f"--archive-key-file={key}")
        self.cluster.stop()
        secret, files = key.read_text(), set(self.s3.files)
        key.unlink()
        self.cluster.start()
        compact(self.cluster, put(self.cluster, "meanwhile"))
        self.wait_finding("archive", "archive.key: no such file")
        key.write_text("")
        self.wait_finding("archive", "it has no key")
        self.credentials.unlink()
        key.write_text(secret)
        self.wait_finding("archive", "credentials: no such file")
        self.assertEqual(set(self.s3.files), files)
        self.credentials.write_text(KEY)
        self.archive_a_write()
        self.pintle("archive", "verify")  # it rejects unencrypted files

    def test_a_member_with_data_reports_a_wrong_url_without_repeating_it(self) -> None:
        self.start()
        self.cluster.stop()
        self.cluster.members[0].arguments.append("--archive=" + self.s3.url.replace("s3://", "s3://id:hunter2@"))
        self.cluster.start()
        self.wait_finding("archive", "invalid archive URL")
        self.assertNotIn("hunter2", json.dumps(self.status()) + Path(self.cluster.members[0].log_file).read_text())

    def test_a_member_starts_and_stops_while_a_server_a_process_or_a_file_hangs(self) -> None:
        def run_until(what: str, is_hanging: Callable[[], bool]) -> None:
            self.cluster.start()
            wait_for(what, is_hanging)
            put(self.cluster, "key")
            child = self.cluster.members[0].child
            self.cluster.stop()
            self.assertIn(child.wait(), (0, -signal.SIGTERM))

        self.start()
        self.cluster.stop()
        self.s3.faults["GET"] = [HANGING]
        run_until("a request", lambda: not self.s3.faults["GET"])
        self.credentials.write_text("credential_process = sh -c 'touch ~/started; exec sleep 1000'")
        run_until("the process", Path(self.folder, "started").exists)
        self.credentials.unlink()
        os.mkfifo(self.credentials)
        timers.shorten(self.addCleanup, {"archive.first_response": 1})
        run_until("a finding", lambda: "still waiting" in json.dumps(self.status()["findings"]))


if __name__ == "__main__":
    main()
