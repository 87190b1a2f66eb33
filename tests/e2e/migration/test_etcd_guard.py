"""A real etcd never serves a data directory that Pintle has written to, `pintle rollback` gives it one with all writes, and
Pintle never ignores other data that appears beside its own."""

import os
import shutil
import signal

from tests.e2e.migration.migrated_members import PROXY_GUARD, roll_back, value
from tests.lib.etcd_servers import QUICK, ServerTest, files_in, fill, places, start_all, tools_of
from tests.lib.processes import BINARY, free_ports, main, run


def put_and_stop(server, text, end=signal.SIGTERM):
    server.start().put("key", text)
    server.process.stop(end)


class GuardTest(ServerTest):
    def pair(self, tools, name="m", wal_dir=None, flags=QUICK, **options):
        """etcd and Pintle with the same command line. `wal_dir` is appended to the data directory's path."""
        path = self.path(f"{name}-{tools.series}")
        options = {"ports": free_ports(2), "extra": [*flags, *([f"--wal-dir={path}{wal_dir}"] if wal_dir else [])],
                   **options}
        return [self.server(name, binary, path, tools.etcdctl, **options) for binary in (tools.etcd, BINARY)]

    def fails(self, server, pattern):
        """The start fails and changes nothing."""
        before = files_in(server.data_dir)
        done = run(*server.process.arguments, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, pattern)
        self.assertEqual(files_in(server.data_dir), before)

    def migrated(self, tools):
        etcd, pintle = self.pair(tools, wal_dir="-wal")
        put_and_stop(etcd, "old")
        original = files_in(etcd.data_dir)
        put_and_stop(pintle, "new", signal.SIGKILL)
        original["member/snap/db.outdated"] = original.pop("member/snap/db")
        self.assertLessEqual(original.items(), files_in(etcd.data_dir).items())
        restore = run(BINARY, "snapshot", "restore", etcd.data_dir + "/member/snap/db", "--skip-hash-check",
                      "--data-dir=" + self.path("stale"), check=False)
        self.assertIn("lacks every write since", restore.stderr)
        self.fails(etcd, PROXY_GUARD)
        shutil.rmtree(etcd.data_dir + "/member")
        self.fails(etcd, PROXY_GUARD)
        self.assertIn("use the --wal-dir", run(BINARY, "rollback", "--data-dir", etcd.data_dir, check=False).stderr)
        roll_back(pintle)
        self.assertEqual(value(etcd.start()), "new")
        etcd.put("key", "newer")
        etcd.stop()
        self.assertEqual(value(pintle.start()), "newer")

    def test_migrated_directory_before_and_after_the_clean_up(self):
        self.each_series(self.migrated)

    def native(self, tools):
        etcd, pintle = self.pair(tools)
        fill(pintle.start())
        content, members = pintle.content(), pintle.members()
        self.assertIn("in use by another process", roll_back(pintle, check=False).stderr)
        pintle.ctl("auth", "enable")
        pintle.kill()
        self.assertIn("leaves no room under its quota", roll_back(pintle, "--dry-run", "--quota-backend-bytes=9999").stderr)
        self.fails(etcd, "not a directory")

        # These are only in the log.
        root = "--user=root:the root"
        pintle.start().ctl(root, "lease", "grant", "9999")
        for denied in (("put", "key", "denied"), ("compaction", str(content["revision"]))):
            self.assertIn("permission denied", pintle.ctl("--user=alice:secret", *denied, check=False).stderr)
        pintle.kill()
        roll_back(pintle)
        etcd.start().ctl(root, "auth", "disable")
        now = etcd.content()
        self.assertEqual([lease for key, lease in now["leases"].items() if key not in content["leases"]], [(9999, [])])
        self.assertEqual({**now, "leases": {key: now["leases"][key] for key in content["leases"]}}, content)
        self.assertEqual(etcd.members(), members)

    def test_directory_that_pintle_created(self):
        self.each_series(self.native)

    def three_members(self, tools):
        etcds, pintles = zip(*(self.pair(tools, f"m{i}", flags=(), **place) for i, place in enumerate(places(3))))
        start_all(etcds)
        for etcd in etcds:
            etcd.put("key", "old")
        for etcd in etcds:
            etcd.kill()
        start_all(pintles)
        self.assertEqual([value(pintle) for pintle in pintles], ["old"] * 3)
        self.assertFalse(any(os.path.exists(etcd.data_dir + "/proxy") for etcd in etcds))
        pintles[0].stop()
        revision = pintles[1].put("key", "new")
        pintles[2].kill()
        pintles[1].stop()
        for etcd in etcds[1:]:
            self.fails(etcd, PROXY_GUARD)
        for pintle in pintles:
            roll_back(pintle)
        start_all(etcds)
        self.assertEqual([int(etcd.everything()[1][0]["mod_revision"]) for etcd in etcds], [revision] * 3)
        for etcd in etcds:
            etcd.kill()

    def test_rollback_of_members_that_stopped_at_different_entries(self):
        self.each_series(self.three_members)

    def test_interrupted_rollback_blocks_both_programs_until_it_is_repeated(self):
        etcd, pintle = self.pair(tools_of("3.5"), wal_dir="-wal")
        put_and_stop(pintle, "new")
        obstacle = etcd.data_dir + "-wal/before-rollback"
        os.symlink("nowhere", obstacle)
        self.assertIn("before-rollback", roll_back(pintle, check=False).stderr)
        self.fails(etcd, PROXY_GUARD)
        self.fails(pintle, "a rollback to etcd was interrupted")
        os.remove(obstacle)
        roll_back(pintle)
        self.assertEqual(value(etcd.start()), "new")

    def restore_member(self, program, backup, server):
        restored = self.path("restored")
        run(program, "snapshot", "restore", backup, "--data-dir=" + restored,
            *(flag for flag in server.process.arguments if flag.startswith(("--name", "--initial"))))
        shutil.rmtree(server.data_dir + "/member")
        os.rename(restored + "/member", server.data_dir + "/member")
        os.rmdir(restored)

    def test_replaced_member_directory_stops_the_start(self):
        tools = tools_of("3.5")
        etcd, pintle = self.pair(tools)
        pintle.start()
        for name in ("first", "second"):
            pintle.put("key", name)
            pintle.ctl("snapshot", "save", self.path(name))
        pintle.stop()
        self.restore_member(BINARY, self.path("first"), pintle)
        self.fails(etcd, "not a directory")
        self.restore_member(tools.offline, self.path("first"), pintle)
        put_and_stop(pintle, "third")
        for program, backup in ((BINARY, "second"), (tools.offline, "first"), (tools.offline, "second")):
            self.restore_member(program, self.path(backup), pintle)
            self.fails(pintle, r"move \S+/pintle out .* move \S+/member out")
        for name, expected in (("member", "third"), ("pintle", "second")):
            os.rename(f"{pintle.data_dir}/{name}", self.path(name))
            self.assertEqual(value(pintle.start()), expected)
            pintle.stop()
            if name == "member":
                os.rename(self.path(name), f"{pintle.data_dir}/{name}")
        self.assertEqual(value(etcd.start()), "second")

    def test_advice_lets_etcd_start(self):
        etcd, pintle = self.pair(tools_of("3.5"), wal_dir="/member/wal")
        put_and_stop(etcd, "old")
        put_and_stop(pintle, "new")
        os.remove(etcd.data_dir + "/member/outdated")  # as in a copy from before the migration
        os.rename(etcd.data_dir + "/member/snap/db.outdated", etcd.data_dir + "/member/snap/db")
        self.fails(pintle, r"\(and \S+/proxy, to run etcd on it\)")
        for name in ("pintle", "proxy"):
            os.rename(f"{etcd.data_dir}/{name}", self.path(name))
        self.assertEqual(value(etcd.start()), "old")

    def test_a_wal_directory_inside_member_can_be_deleted_with_it(self):
        for release in ("this", "previous"):
            etcd, pintle = self.pair(tools_of("3.5"), release, wal_dir="/member/wal")
            put_and_stop(etcd, "old")
            if release == "previous":  # it kept the WAL there, as this one does in any other directory
                arguments = pintle.process.arguments
                shutil.copytree(etcd.data_dir + "/member/wal", self.path("wal"))
                pintle.process.arguments = [*arguments, "--wal-dir=" + self.path("wal")]
                put_and_stop(pintle, "new", signal.SIGKILL)
                os.rename(self.path("wal/pintle"), etcd.data_dir + "/member/wal/pintle")
                pintle.process.arguments = arguments
                self.assertEqual(value(pintle.start()), "new")
            else:
                pintle.start().put("key", "new")
            shutil.rmtree(etcd.data_dir + "/member")
            pintle.put("key", "newer")
            pintle.process.stop(signal.SIGKILL)
            self.assertEqual(value(pintle.start()), "newer")
            pintle.stop()
            roll_back(pintle)
            self.assertEqual(value(etcd.start()), "newer")

    def test_etcd_has_run_in_an_unguarded_directory_of_an_earlier_release(self):
        etcd, pintle = self.pair(tools_of("3.5"))
        put_and_stop(pintle, "pintle's")
        os.remove(etcd.data_dir + "/member/snap")
        etcd.start().stop()
        self.assertEqual(value(pintle.start()), "pintle's")
        pintle.stop()
        os.remove(etcd.data_dir + "/member/snap")
        put_and_stop(etcd, "etcd's")
        self.fails(pintle, "two sets of data")

    def test_several_learners_survive_a_rollback_and_a_migration(self):
        tools = tools_of("3.5")
        etcd, _ = self.pair(tools)
        _, pintle = self.pair(tools, flags=(*QUICK, "--max-learners=2"), ports=etcd.ports)
        pintle.start()
        added = [pintle.ctl("member", "add", "l", "--learner", f"--peer-urls=http://127.0.0.1:{port}", check=False)
                 for port in free_ports(3)]
        self.assertEqual([done.returncode for done in added], [0, 0, 1], added)
        self.assertIn("too many learner members", added[2].stderr)
        pintle.stop()
        roll_back(pintle)
        for server in (etcd, pintle):
            self.assertEqual(sum(m.get("isLearner", 0) for m in server.start().members()), 2)
            server.stop()


if __name__ == "__main__":
    main()
