"""`pintle snapshot save` to a directory, to the standard output and to S3, and how it gets credentials for S3."""

import base64
import json
import os
import shutil
import signal
import subprocess
import threading
import time
import unittest
from pathlib import Path
from unittest import mock

from tests.e2e.undo.archived_cluster import QUICK_ARCHIVE
from tests.e2e.undo.fake_sts import FakeSts
from tests.e2e.undo.faulty_s3 import CUT, FaultyS3, Handler
from tests.lib import timers
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.member import Member
from tests.lib.processes import BINARY, ROOT, Process, main, pintle, run, temporary_directory

OLD = [f"pintle-200{year}0101T000000Z.db" for year in (1, 2, 3)]
CLOSED = "http://127.0.0.1:1"


class PlacesTest(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)
        self.s3 = FaultyS3(self.addCleanup)
        self.env = {"PATH": os.environ["PATH"], "TMPDIR": self.folder,
                    "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
        self.shorten(QUICK_ARCHIVE)
        self.member = Member(self.folder)
        self.addCleanup(self.member.stop)

    def shorten(self, seconds):
        timers.shorten(self.addCleanup, seconds)
        self.env.update(timers.environment())

    def url(self, key):
        return self.s3.url.replace("?", f"/{key}?")

    def save(self, place, *flags, endpoints=None, **options):
        return pintle("snapshot", "save", place, "--endpoints", endpoints or self.member.client_url, *flags,
                      env=self.env, cwd=self.folder, **options)

    def fill(self, megabytes):
        for i in range(megabytes):
            self.member.gateway.put(f"k{i}", "v" * 2**20)

    def assert_is_backup(self, content):
        Path(self.folder, "copy.db").write_bytes(content)
        self.assertIn("SHA-256 intact", pintle("inspect", "snapshot", f"{self.folder}/copy.db").stdout)

    def own_backup(self):
        return self.save("-", text=False).stdout

    def saved_name(self, place, *flags, **options):
        report = json.loads(self.save(place, "--json", *flags, **options).stdout)
        return report["file"].split("?")[0].split("/")[-1]

    def write_keys(self, name, letters):
        path = Path(self.folder, name)
        path.write_text("".join(base64.b64encode(32 * letter.encode()).decode() + "\n" for letter in letters))
        return f"--archive-key-file={path}"

    def status(self):
        return json.loads(pintle("status", "--json", "--data-dir", self.member.data_dir, check=False).stdout)

    def test_the_standard_output_has_only_the_backup(self):
        self.member.start()
        for name in ("-", "/dev/stdout"):
            self.assert_is_backup(self.save(name, endpoints=f"{CLOSED},{self.member.client_url}", text=False).stdout)
            self.assertEqual(self.save(name, "--json", check=False).returncode, 2)
        self.assertFalse(Path(self.folder, "-").exists())
        self.assertIsNotNone(self.status()["lastBackupAgeSeconds"])

    def test_a_cut_stream_fails_and_is_not_continued_by_another_member(self):
        other = Member(self.folder, "other")
        self.addCleanup(other.stop)
        other.start()
        self.member.start()
        self.fill(40)
        command = [BINARY, "snapshot", "save", "-", f"--endpoints={self.member.client_url},{other.client_url}"]
        for cut in (lambda saver: saver.stdout.close(), lambda saver: (self.member.stop(9), saver.stdout.read())):
            self.assertIsNone(self.status()["lastBackupAgeSeconds"])
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as saver:
                saver.stdout.read(1000)
                cut(saver)
                self.assertEqual(saver.wait(DEADLINE), 1)

    def test_a_directory_keeps_the_newest_only_after_a_success(self):
        self.member.start()
        directory = Path(self.folder, "backups")
        directory.mkdir()
        others = ["mine.db", "pintle-1.db", "pintle-29990101T000000Z.db.copy"]
        for name in [*OLD, *others, OLD[0] + ".part"]:
            (directory / name).write_bytes(self.own_backup())
        planned = json.loads(self.save("backups/", "--keep=2", "--dry-run", "--json").stdout)
        self.assertEqual(planned["wouldDelete"], [f"backups/{name}" for name in (OLD[0] + ".part", OLD[1], OLD[0])])
        self.assertFalse(planned["changed"])
        for wrong in (["backups/", "--keep=0"], ["backups/", "--keep=0x1"], ["backups/x.db", "--keep=1"], ["-", "--keep=1"],
                      ["gs://b/x"]):
            self.assertEqual(self.save(*wrong, check=False).returncode, 2, wrong)
        self.assertEqual(len(os.listdir(directory)), 7)
        self.assertEqual(self.save("backups/", "--keep=1", endpoints=CLOSED, check=False).returncode, 1)
        self.assertEqual(set(os.listdir(directory)), {*others, *OLD})  # the part goes first
        report = json.loads(self.save("backups/", "--keep=2", "--json").stdout)
        self.assertEqual(set(os.listdir(directory)), {*others, OLD[-1], os.path.basename(report["file"])})
        self.assertEqual(len(report["deleted"]), 2)

    def test_newer_backups_count_but_stay(self):
        self.member.start()
        newer = [f"pintle-299{year}0101T000000Z.db" for year in range(8)]
        for keep, left in (("010", OLD[-1:]), ("1", [])):
            self.s3.files = dict.fromkeys([*OLD, *newer], self.own_backup())
            report = json.loads(self.save(self.s3.url, f"--keep={keep}", "--json").stdout)
            self.assertEqual(set(self.s3.files), {*left, *newer, report["file"].split("?")[0].split("/")[-1]})

    def test_only_backups_of_the_current_history_are_deleted(self):
        def begin_history():
            """Its first backup is superseded by its second, and that one is its last."""
            for place, kept in last.items():
                self.saved_name(place, "--keep=1")
                self.member.gateway.put("k", "v")
                kept.add(self.saved_name(place, "--keep=1"))
            self.assertEqual(set(os.listdir(directory)), last["backups/"])
            self.assertEqual(set(self.s3.files), last[self.s3.url])
            self.member.stop()

        directory, image = Path(self.folder, "backups"), f"{self.folder}/image"
        directory.mkdir()
        (directory / OLD[0]).write_bytes(b"unreadable")
        self.s3.files[OLD[0]] = b"unreadable"
        last = {"backups/": {OLD[0]}, self.s3.url: {OLD[0]}}
        self.member.start().stop()
        shutil.copytree(self.member.data_dir, image)
        self.member.start()
        begin_history()
        shutil.rmtree(self.member.data_dir)  # the disk is rolled back
        os.rename(image, self.member.data_dir)
        self.member.start()
        begin_history()
        self.member.start("--force-new-cluster")
        begin_history()
        shutil.rmtree(self.member.data_dir)
        pintle("snapshot", "restore", directory / max(last["backups/"]), "--", *self.member.command()[1:])
        self.member.start()
        begin_history()
        shutil.rmtree(self.member.data_dir)  # the same flags found a cluster with the same ID
        self.member.start()
        begin_history()

    def test_an_election_begins_no_history_and_few_pages_are_read(self):
        self.member.start()
        self.fill(3)
        self.s3.files[OLD[0]] = self.own_backup()
        self.member.stop()
        self.member.start()
        name = self.saved_name(self.s3.url, "--keep=1")
        self.assertEqual(list(self.s3.files), [name])
        self.assertLessEqual(sum("range" in headers for _, headers in self.s3.requests), 8)

    def test_the_part_of_a_running_save_stays(self):
        self.member.start()
        other = Member(self.folder, "other")
        self.addCleanup(other.stop)
        other.start()
        command = [BINARY, "snapshot", "save", f"{self.folder}/", f"--endpoints={self.member.client_url}"]
        self.fill(40)
        with subprocess.Popen(command, env=self.env) as saver:
            while saver.poll() is None and not any(path.stat().st_size for path in Path(self.folder).glob("*.part")):
                pass
            saver.send_signal(signal.SIGSTOP)
            self.save("./", "--keep=1", endpoints=other.client_url, check=False)
            saver.send_signal(signal.SIGCONT)
            self.assertEqual(saver.wait(DEADLINE), 0)
        self.assertEqual(len(list(Path(self.folder).glob("pintle-*.db"))), 2)

    def test_a_cluster_with_a_key_sends_no_plaintext_to_a_bucket(self):
        key = self.write_keys("archive.key", "a")
        self.member.start("--archive=none", key).gateway.put("k", "open-sesame")
        named = ["snapshot", "save", self.url("named.db"), f"--data-dir={self.member.data_dir}"]
        pintle(*named, env=self.env)
        elsewhere = ["snapshot", "save", self.url("x.db"), f"--endpoints={self.member.client_url}"]
        refused = pintle(*elsewhere, "--", f"--data-dir={self.folder}/absent", env=self.env, check=False)
        self.assertIn("Pass the cluster's key as --archive-key-file", refused.stderr)
        self.assertEqual(list(self.s3.files), ["named.db"])
        self.env["PINTLE_ARCHIVE_KEY_FILE"] = f"{self.folder}/archive.key"
        self.save(self.url("daily/"), "--keep=1")
        self.assertIn(b"open-sesame", self.own_backup())
        newest = self.saved_name(self.url("daily/"), "--keep=1", self.write_keys("rotated.key", "ba"))
        self.assertEqual(set(self.s3.files), {"named.db", f"daily/{newest}"})
        self.assertEqual([name for name, content in self.s3.files.items() if b"open-sesame" in content], [])

    def test_a_keyring_without_an_archive_key_is_no_key_file(self):
        self.member.start()
        keyring = Path(self.folder, "old.keyring")
        keyring.write_text('{"pintle-keyring": 2}\n')
        for place in ("x.db", self.url("x.db")):
            self.assertIn("would not be encrypted", self.save(place, f"--archive-key-file={keyring}", check=False).stderr)
        self.assertEqual((self.s3.files, Path(self.folder, "x.db").exists()), ({}, False))
        self.env["PINTLE_ARCHIVE_KEY_FILE"] = str(keyring)  # as in a chart that was upgraded
        self.save(self.url("x.db"))
        self.assert_is_backup(self.s3.files["x.db"])

    def test_every_reader_takes_an_encrypted_backup(self):
        def read(*words, **options):
            return pintle(*words, env=self.env, cwd=self.folder, **options)

        key = self.write_keys("archive.key", "a")
        self.member.start().gateway.put("k", "open-sesame")
        self.fill(1)
        for place in ("x.db", self.url("x.db")):
            self.save(place, key)
        self.member.stop()
        flags = self.member.command("--archive=none", key)[1:]
        for source, has_ranges in (("x.db", True), (self.url("x.db"), True), (self.url("x.db"), False)):
            self.s3.has_ranges = has_ranges
            self.assertIn("a key that is not given", read("snapshot", "status", source, self.write_keys("other.key", "b"),
                                                          check=False).stderr)
            self.assertEqual(json.loads(read("snapshot", "status", source, key, "--json").stdout)["revision"], 3)
            self.assertIn("open-sesame", read("history", "--etcd-key=k", f"--from={source}", "--", *flags).stdout)
            self.assertEqual(read("salvage", "salvaged.db", f"--from={source}", "--", *flags).stderr, "")
            Path(self.folder, "salvaged.db").unlink()
            self.assert_is_backup(read("snapshot", "decrypt", source, "-", key, text=False).stdout)
            shutil.rmtree(self.member.data_dir)
            read("snapshot", "restore", source, "--", *flags)
            self.assertIn("open-sesame", self.member.start().etcdctl("get", "k").stdout)
            self.member.stop()
        self.assertIn("pintle snapshot decrypt", read("inspect", "snapshot", "x.db", check=False).stderr)
        self.s3.files["x.db"] = self.s3.files["x.db"][:-1]
        self.assertIn("truncated", read("snapshot", "decrypt", self.url("x.db"), "plain.db", key, check=False).stderr)
        self.assertEqual([name for name in os.listdir(self.folder) if name.startswith(("plain", "pintle-past"))], [])

    def test_the_timer_saves_to_a_bucket(self):
        self.member.start()
        for directory in ("bin", "libexec/pintle"):
            Path(self.folder, directory).mkdir(parents=True)
        Path(self.folder, "bin/pintle").symlink_to(BINARY)
        script = shutil.copy(f"{ROOT}/deploy/install/backup", f"{self.folder}/libexec/pintle")
        env = {**self.env, "PINTLE_BACKUP_KEEP": "1", "ETCDCTL_ENDPOINTS": self.member.client_url}
        for prefix in ("daily", "daily/"):
            run(script, env={**env, "PINTLE_BACKUP_DIR": self.url(prefix)}, cwd=self.folder)
        (name,) = self.s3.files
        self.assertRegex(name, r"^daily/pintle-.*\.db$")
        for wrong in ("gs://b/daily", "s3:/b/daily"):
            self.assertNotEqual(run(script, env={**env, "PINTLE_BACKUP_DIR": wrong}, cwd=self.folder, check=False).returncode, 0)

    def test_a_backup_waits_while_s3_joins_its_parts(self):
        def join_slowly(handler):
            if "uploadId" in handler.path:
                handler.respond = lambda _, body: trickle(handler, body)
            handler.serve()

        def trickle(handler, body):
            Handler.respond(handler, 200)
            for _ in range(9):  # other requests now end after 2 seconds below 1 KiB/s, averaged over 5 seconds
                handler.wfile.write(b" ")
                time.sleep(1)
            handler.wfile.write(body)

        self.shorten({"s3.stall": 2})
        self.member.start()
        self.fill(34)
        with mock.patch.object(Handler, "do_POST", join_slowly):
            self.save(self.url("x.db"))
        self.assert_is_backup(self.s3.files["x.db"])

    def test_a_backup_makes_every_pause_that_s3_asks_for(self):
        def ask_for_pause(handler):
            if pauses:
                headers = {"Retry-After": pauses.pop(0)}
                handler.respond = lambda *_: Handler.respond(handler, 503, b"", headers)
            handler.serve()

        self.shorten({"s3.retry": 1})
        pauses = ["2", "1"]  # other failures are now retried for one second
        self.member.start()
        with mock.patch.object(Handler, "do_PUT", ask_for_pause):
            self.assertIn("retrying for up to 15m", self.save(self.url("x.db")).stderr)
        self.assertEqual([method for method, _ in self.s3.requests], 3 * ["PUT"])

    def test_a_signal_ends_such_pauses_but_not_the_removal_of_the_parts(self):
        def ask_for_pause(handler):
            asked.append(handler.command)
            if asked.count("DELETE") > 2:
                return handler.serve()
            handler.rfile.read(int(handler.headers["content-length"] or 0))
            return handler.respond(503, b"", {"Retry-After": pause if handler.command == "PUT" else "1"})

        self.member.start()
        self.fill(34)
        command = [BINARY, "snapshot", "save", self.url("x.db"), "--endpoints", self.member.client_url]
        self.shorten({"s3.retry": 5})
        for pause, attempts in (("600", 1), ("6", 2), ("1", 7)):  # the second outlasts the usual retries
            asked = []
            save = Process("save", self.folder, command)
            self.addCleanup(save.stop, signal.SIGKILL)
            with mock.patch.object(Handler, "do_PUT", ask_for_pause), mock.patch.object(Handler, "do_DELETE", ask_for_pause):
                save.start(self.env)
                wait_for("the pauses", lambda asked=asked, attempts=attempts: len(asked) >= attempts)
                os.kill(save.pid(), signal.SIGTERM)
                wait_for("the backup to end", lambda save=save: not save.pid())
            self.assertEqual((asked.count("DELETE"), self.s3.uploads), (3, {}))

    def test_a_member_stops_cleanly_with_an_unfinished_base(self):
        def refuse_bases(handler):
            if "base" not in handler.path:
                return handler.serve()
            refused.set()
            handler.rfile.read(int(handler.headers["content-length"]))
            return handler.respond(403, b"<Error><Code>AccessDenied</Code></Error>")

        refused = threading.Event()
        with mock.patch.object(Handler, "do_PUT", refuse_bases):
            self.member.start(f"--archive={self.s3.url}", env=self.env)
            self.assertTrue(refused.wait(DEADLINE))
            self.member.gateway.put("unflushed", "1")
            self.member.stop()
        self.assertEqual(self.member.process.child.returncode, -signal.SIGTERM)

    def test_verify_compares_no_archive_with_a_cluster_that_does_not_write_it(self):
        other = Member(self.folder, "other")
        self.addCleanup(other.stop)
        other.start(f"--archive={self.folder}/own")
        self.member.start(f"--archive={self.folder}/archive")
        self.wait_archived()
        self.member.stop()
        config = Path(self.folder, "other.yaml")
        config.write_text("".join(f"{flag[2:].replace('=', ': ', 1)}\n" for flag in other.process.arguments[1:]))
        env = {**self.env, "ETCD_CONFIG_FILE": str(config)}  # as if it were the package's member
        verify = ("archive", "verify", f"--from={self.folder}/archive")
        verified = pintle(*verify, env=env)
        self.assertIn("equal those of the archive's files", verified.stdout)
        self.assertIn("not compared with a running cluster", verified.stderr)
        stopped = pintle(*verify, "--", *self.member.command(f"--listen-client-urls={other.client_url}")[1:], check=False)
        self.assertIn("is not running", stopped.stderr)

    def test_verify_knows_the_members_archive_with_a_final_slash(self):
        self.member.start(f"--archive={self.s3.url}", env=self.env)
        self.wait_archived()
        config = Path(self.folder, "own.yaml")
        config.write_text("".join(f"{flag[2:].replace('=', ': ', 1)}\n" for flag in self.member.process.arguments[1:]))
        verified = pintle("archive", "verify", f"--from={self.url('')}", env={**self.env, "ETCD_CONFIG_FILE": str(config)})
        self.assertIn("equal those of the running cluster", verified.stdout)

    def test_a_learner_deletes_nothing_and_sends_no_receipt(self):
        learner = Member(self.folder, "learner")
        self.addCleanup(learner.stop)
        self.member.start().etcdctl("member", "add", "learner", "--learner", f"--peer-urls={learner.peer_url}")
        learner.start("--initial-cluster-state=existing", wait=False,
                      initial_cluster=f"{self.member.name}={self.member.peer_url},learner={learner.peer_url}")
        command = ("status", f"--endpoints={self.member.client_url}")
        wait_for("the learner", lambda: "The cluster is healthy." in pintle(*command, check=False).stdout)
        self.s3.files[OLD[0]] = b""
        Path(self.folder, OLD[0]).touch()
        for place in (self.s3.url, "./"):
            self.assertIn("no older backup was deleted", self.save(place, "--keep=1", endpoints=learner.client_url).stderr)
        self.assertIn(OLD[0], set(self.s3.files) & set(os.listdir(self.folder)))
        self.assertIsNone(self.status()["lastBackupAgeSeconds"])

    def test_an_error_of_the_place_is_not_the_members(self):
        self.member.start()
        self.s3.faults.update(PUT=[(403, "AccessDenied")] * 9, GET=[(403, "AccessDenied")] * 9)
        for place in ([self.url("x.db")], [self.url("x.db"), "--dry-run"], ["/dev/null/x.db"]):
            failed = self.save(*place, "--json", endpoints=",".join(2 * [self.member.client_url]), check=False)
            self.assertEqual((failed.returncode, json.loads(failed.stdout)["warnings"]), (1, []))

    def test_a_credentials_file_needs_s3(self):
        for command in (["save", f"--endpoints={CLOSED}"], ["status"], ["restore", "--data-dir=new"]):
            done = pintle("snapshot", *command, "x.db", "--archive-credentials-file=absent", cwd=self.folder, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn("needs an s3:// URL", done.stderr)

    def test_the_version_in_json(self):
        self.assertIn(f"Pintle Version: {json.loads(pintle('version', '--json').stdout)['version']}\n", pintle("version").stdout)

    def test_a_member_without_a_leader_comes_last_and_deletes_nothing(self):
        cluster = EtcdCluster(self.folder, 2)
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.kill(1)
        wait_for("the leader to go", lambda: "leader" not in cluster.gateway().must("maintenance/status"))
        self.member.start()
        self.assertEqual(self.save("a.db", endpoints=f"{cluster.client_url(0)},{self.member.client_url}").stderr, "")
        self.s3.files[OLD[0]] = b""
        self.assertIn("no older backup was deleted", self.save(self.s3.url, "--keep=1", endpoints=cluster.client_url(0)).stderr)
        self.assertEqual(len(self.s3.files), 2)

    def test_a_prefix_in_s3_keeps_the_newest(self):
        self.member.start()
        self.s3.faults["PUT"] = [(403, "AccessDenied")] * 4
        self.assertEqual(self.save(self.url("daily/"), check=False).returncode, 1)
        self.assertIsNone(self.status()["lastBackupAgeSeconds"])
        self.s3.files.update(dict.fromkeys([f"daily/{name}" for name in [*OLD, "deeper/" + OLD[0]]], self.own_backup()))
        self.assertIn("AccessDenied", self.save(self.url("daily/"), "--keep=2", check=False).stderr)
        self.assertEqual(len(self.s3.files), 4)
        self.save(self.url("daily/"), "--keep=2")
        *kept, new = sorted(self.s3.files)
        self.assertEqual(kept, ["daily/deeper/" + OLD[0], "daily/" + OLD[-1]])
        self.assert_is_backup(self.s3.files[new])
        self.assertIsNotNone(self.status()["lastBackupAgeSeconds"])

    def test_a_large_backup_goes_to_s3_whole_or_not_at_all(self):
        self.member.start()
        self.fill(40)
        for method, faults in (("PUT", [None, (400, "InvalidArgument")]), ("POST", [None, (400, "InvalidPart")]),
                               ("POST", [None, CUT])):
            self.s3.faults[method] = faults
            self.assertEqual(self.save(self.url("x.db"), check=False).returncode, 1)
            self.assertEqual((self.s3.files, self.s3.uploads), ({}, {}))
        self.s3.faults["PUT"] = [None, (503, "SlowDown")]
        self.save(self.url("x.db") + "&sse=AES256")
        self.assert_is_backup(self.s3.files["x.db"])
        encrypted = [method for method, headers in self.s3.requests if "x-amz-server-side-encryption" in headers]
        self.assertEqual(encrypted, ["POST"])

    def test_a_signal_removes_the_parts(self):
        self.member.start()
        self.fill(40)
        self.s3.faults["PUT"] = [(503, "SlowDown")] * 1000
        command = [BINARY, "snapshot", "save", self.url("x.db"), f"--endpoints={self.member.client_url}"]
        with subprocess.Popen(command, env=self.env, stderr=subprocess.DEVNULL) as saver:
            wait_for("the upload", lambda: self.s3.uploads)
            saver.terminate()
            self.s3.faults["PUT"] = []
            self.assertEqual(saver.wait(DEADLINE), 1)
        self.assertEqual((self.s3.files, self.s3.uploads), ({}, {}))

    def test_a_signal_during_the_last_request_deletes_nothing(self):
        def hold(handler):
            arrived.set()
            signalled.wait(DEADLINE)
            handler.serve()

        self.member.start()
        self.s3.files[OLD[0]] = self.own_backup()
        arrived, signalled = threading.Event(), threading.Event()
        command = [BINARY, "snapshot", "save", self.s3.url, "--keep=1", f"--endpoints={self.member.client_url}"]
        with mock.patch.object(Handler, "do_PUT", hold), subprocess.Popen(command, env=self.env) as saver:
            self.assertTrue(arrived.wait(DEADLINE))
            saver.terminate()
            signalled.set()
            self.assertEqual(saver.wait(DEADLINE), 1)
        self.assertIn(OLD[0], self.s3.files)

    def test_a_lost_confirmation_counts_as_a_change(self):
        def lose(handler):
            if "uploadId" in handler.path and self.s3.uploads:
                handler.respond = lambda *_: None
            handler.serve()

        self.member.start()
        self.fill(34)
        self.s3.faults.update(POST=[None, None, (404, "NoSuchUpload")], DELETE=[(404, "NoSuchUpload")])
        with mock.patch.object(Handler, "do_POST", lose):
            self.assertTrue(json.loads(self.save(self.url("x.db"), "--json", check=False).stdout)["changed"])
        self.assertIn("x.db", self.s3.files)

    def test_an_object_is_restored_like_a_file(self):
        def restore(key):
            return pintle("snapshot", "restore", self.url(key), f"--data-dir={self.folder}/new", env=self.env, check=False)

        self.member.start().gateway.put("k", "v")
        self.save(self.url("a/x.snap"))
        self.assertIn("there is no archive", restore("a/absent.db").stderr)
        self.s3.files["a/cut.db"] = self.s3.files["a/x.snap"][:-4096]
        self.assertEqual(restore("a/cut.db").returncode, 1)
        with mock.patch.object(Handler, "do_GET", lambda handler: handler.serve() if "list-type" not in handler.path
                               else handler.respond(403, b"<Error><Code>AccessDenied</Code></Error>")):
            self.assertIn("revision 2,", restore("a/x.snap").stdout)
        self.assertEqual([name for name in os.listdir(self.folder) if name.startswith("pintle-past")], [])

    def use_web_identity(self):
        sts = FakeSts(self.addCleanup)
        self.s3.token = "session"
        Path(self.folder, "token").write_text(sts.token + "\n")
        self.env = {"HOME": self.folder, "AWS_ENDPOINT_URL_STS": sts.url, "AWS_ROLE_ARN": "arn:aws:iam::1:role/a+b",
                    "AWS_WEB_IDENTITY_TOKEN_FILE": f"{self.folder}/token", **timers.environment()}
        return sts

    def test_a_web_identity_comes_after_a_key_and_before_the_shared_files(self):
        self.member.start()
        sts = self.use_web_identity()
        Path(self.folder, ".aws").mkdir()
        Path(self.folder, ".aws/credentials").write_text("[default]\naws_access_key_id=wrong\naws_secret_access_key=x\n")
        sts.failures = sts.rejections = 1
        self.env["AWS_ROLE_SESSION_NAME"] = "nightly"
        self.save(self.url("x.db"))
        self.assertEqual(sts.forms, 3 * [{"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15",
                                          "RoleArn": "arn:aws:iam::1:role/a+b", "RoleSessionName": "nightly",
                                          "WebIdentityToken": sts.token}])
        sts.token = "another"
        rejected = self.save(self.url("x.db"), check=False).stderr
        self.assertIn("InvalidIdentityToken", rejected)
        self.assertNotIn("a+b.c", rejected)
        del self.env["AWS_ROLE_ARN"]
        self.assertIn("no role ARN", self.save(self.url("x.db"), check=False).stderr)
        self.env.update(AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="secret", AWS_SESSION_TOKEN="session")
        self.save(self.url("x.db"))

    def test_a_web_identity_keeps_the_profiles_parameters(self):
        self.member.start()
        self.use_web_identity()
        self.s3.region = "eu-west-1"
        Path(self.folder, "config").write_text("[default]\nregion = eu-west-1\n")
        self.env["AWS_CONFIG_FILE"] = f"{self.folder}/config"
        self.save(self.url("x.db"))
        self.assertIn("/eu-west-1/", self.s3.requests[0][1]["authorization"])
        self.env["AWS_CONFIG_FILE"] = f"{self.folder}/absent"
        self.save(self.url("x.db"))

    def test_the_shells_token_goes_to_the_shells_sts(self):
        theirs = FakeSts(self.addCleanup)
        self.member.start(env={**self.env, "AWS_ENDPOINT_URL_STS": theirs.url})
        self.use_web_identity()
        self.env["AWS_ENDPOINT_URL"] = self.env.pop("AWS_ENDPOINT_URL_STS")
        pintle("snapshot", "save", self.url("x.db"), "--data-dir", self.member.data_dir, env=self.env)
        self.assertEqual(theirs.forms, [])

    def test_a_profile_names_a_web_identity_that_root_reads_as_the_owner(self):
        self.member.start()
        self.env = {"PATH": os.environ["PATH"], "AWS_ENDPOINT_URL": self.use_web_identity().url}
        profile = Path(self.folder, "profile")
        profile.write_text(f"[default]\nrole_arn = arn:x\nweb_identity_token_file = {self.folder}/token\n")
        self.save(self.url("x.db"), f"--archive-credentials-file={profile}")
        if os.geteuid() == 0:
            os.chown(profile, 65534, 65534)
            Path(self.folder, "token").chmod(0o600)
            denied = self.save(self.url("x.db"), f"--archive-credentials-file={profile}", check=False)
            self.assertIn("Permission denied", denied.stderr)

    def wait_archived(self):
        revision = int(self.member.gateway.put("k", "v")["header"]["revision"])
        wait_for("the archive", lambda: (self.status()["archive"]["newest"] or {}).get("revision", 0) >= revision)

    def test_a_member_renews_its_web_identity_with_the_newest_token(self):
        sts = self.use_web_identity()
        sts.lifetime = 4
        self.member.start(f"--archive={self.s3.url}", env=self.env)
        self.wait_archived()
        sts.token = "second"
        Path(self.folder, "token").write_text(sts.token)
        wait_for("a renewal", lambda: self.member.gateway.put("k", "v") and sts.forms[-1]["WebIdentityToken"] == "second")
        self.wait_archived()

    def test_credentials_stay_in_use_while_their_renewal_fails(self):
        sts = self.use_web_identity()
        sts.lifetime = 14  # the renewal is due after half of it
        self.member.start(f"--archive={self.s3.url}", env=self.env)
        self.wait_archived()
        sts.failures = 1000
        wait_for("a renewal", lambda: self.member.gateway.put("k", "v") and sts.failures < 1000)
        self.wait_archived()

    def test_commands_reach_the_archive_through_the_members_proxy(self):
        """FaultyS3 also serves the requests that a proxy would get."""
        proxy = f"http://127.0.0.1:{self.s3.server_port}"
        for name, url, own, shell in (("proxy", f"s3://b/1?endpoint={CLOSED}", {"http_proxy": proxy}, {"NO_PROXY": "*"}),
                                      ("none", self.url("2"), {}, {"http_proxy": CLOSED, "ALL_PROXY": CLOSED}),
                                      ("excluded", self.url("3"), {"ALL_PROXY": CLOSED, "no_proxy": "127.0.0.1"}, {})):
            with self.subTest(name):
                self.member = Member(self.folder, name)
                self.addCleanup(self.member.stop)
                self.member.start(f"--archive={url}", env={**self.env, **own})
                self.wait_archived()
                pintle("archive", "list", "--data-dir", self.member.data_dir, env=shell)


if __name__ == "__main__":
    main()
