"""`pintle salvage`: what it recovers, what it names as lost, and what it must never bring back."""

import re
import shutil
import signal
from pathlib import Path

from tests.e2e.operations.damaged_member import DamagedMemberTest, pairs, value
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.etcd_servers import ALL_KEYS, QUICK, files_in, tools_of
from tests.lib.processes import main, pintle, run

LOSSES = 3


def listed(output, heading):
    section = re.search(heading + r".*\n((?:  .*\n)*)", output)
    return re.findall(r'"(.*)"', section[1]) if section else []


def without(kvs, *keys):
    return [pair for pair in kvs if pair["key"] not in map(encoded, keys)]


def put_op(key):
    return {"request_put": {"key": encoded(key), "value": encoded("v")}}


class Salvage(DamagedMemberTest):
    def stop(self, *signal_number):
        """Returns what the member held."""
        held = pairs(self.member)
        self.member.stop(*signal_number)
        return held

    def salvage(self, *sources, status=0):
        self.file = self.new_path()
        before = files_in(self.folder)
        output = self.command("salvage", self.file, *(f"--from={source}" for source in sources), status=status)
        after = files_in(self.folder)
        self.assertEqual(after.pop(self.file.name, None) is None, status == 1)
        self.assertEqual(after, before)
        return output

    def restored(self):
        member = self.new_member()
        pintle("snapshot", "restore", self.file, "--keep-revisions", "--", *member.command()[1:])
        self.addCleanup(member.stop)
        return member.start(*QUICK)

    def salvaged_pairs(self):
        member = self.restored()
        held = pairs(member)
        member.stop()
        return held

    def assert_compacted(self, member, revision):
        self.assertIn("compacted", str(member.gateway.request("kv/range", {**ALL_KEYS, "revision": revision})))

    def test_a_backup_and_the_wal_make_it_whole(self):
        self.begin(f"--wal-dir={self.new_path()}")
        early = self.put("a1", "b1")
        history = pairs(self.member)
        self.delete("b")
        self.put("a2", "c1")
        backup = self.backup()
        self.end_segment()
        self.member.gateway.must("lease/grant", {"TTL": 3600, "ID": 7})
        self.member.gateway.put("a", "", ignore_value=True, lease=7)
        self.member.etcdctl("role", "add", "reader")
        self.assertIn("a member is running", self.command("salvage", self.new_path(), status=1))
        held = self.stop(signal.SIGKILL)
        self.flip("a1")
        self.flip("a2")
        self.assertIn("exists", self.command("salvage", backup, status=1))
        self.assertIn("is in", self.command("salvage", self.member.data_dir + "/x.db", status=1))
        self.salvage(self.new_path(), status=1)
        pintle("salvage", "--from", backup, self.new_path(), "--data-dir", self.member.data_dir)
        self.assertIn("Took 2 records", self.salvage(backup))
        restored = self.restored()
        self.assertEqual((pairs(restored), pairs(restored, revision=early)), (held, history))
        self.assertEqual(restored.etcdctl("role", "list").stdout, "reader\n")

    def test_a_lost_value_is_not_replaced_by_an_older_one(self):
        self.begin()
        self.put("a\x1b\n1", "b1")
        old = self.backup()
        self.delete("b")  # in the damaged block
        last = self.put("a\x1b\n2", "c1")
        held = without(self.stop(), "a\x1b\n")
        self.flip("a\x1b\n2")
        self.assertEqual(listed(self.salvage(old, status=LOSSES), "LOST: the values"), [r"a\x1b\n"])
        tools, etcd = tools_of("3.5"), self.new_member()
        run(tools.offline, "snapshot", "restore", self.file, f"--data-dir={etcd.data_dir}")
        for member in (self.restored(), etcd.start(*QUICK, program=tools.etcd)):
            self.assertEqual(pairs(member), held)
            self.assert_compacted(member, last + 1)

    def test_a_lost_earlier_version_costs_only_the_history_before_its_successor(self):
        self.begin()
        replaced = self.put("a1", "a2")
        self.put("b1")
        held = self.stop()
        self.flip("a1")
        self.assertEqual(listed(self.salvage(status=LOSSES), "earlier versions"), ["a"])
        restored = self.restored()
        self.assertEqual((pairs(restored), pairs(restored, revision=replaced)), (held, without(held, "b")))
        self.assert_compacted(restored, replaced - 1)

    def test_wal_entries_that_need_a_lost_value(self):
        self.begin()
        revision = self.put("b1", "a1")
        self.end_segment()
        for key, compare, written in (("a", {"target": "MOD", "mod_revision": revision}, "certain"),
                                      ("a", {"target": "VALUE", "value": encoded(value("a1"))}, "then"),
                                      ("then", {"target": "VERSION", "version": 1}, "next")):
            self.member.gateway.must("kv/txn", {"compare": [{"key": encoded(key), **compare}], "success": [put_op(written)],
                                                "failure": [put_op("else")] if key == "a" else []})
        self.member.gateway.put("a", "", ignore_value=True)
        held = self.stop(signal.SIGKILL)
        self.flip("a1")
        output = self.salvage(status=LOSSES)
        self.assertEqual(listed(output, "depends on a lost value"), ["else", "next", "then"])
        self.assertEqual(listed(output, "LOST: the values"), ["a"])
        self.assertEqual(self.salvaged_pairs(), without(held, "a", "next", "then"))

    def test_a_lost_file_with_and_without_the_archive(self):
        archive = self.new_path()
        self.begin(f"--archive={archive}")
        wait_for("a base", self.archived)
        self.put("deleted1", "changed1", "rewritten1")
        self.end_segment()
        self.delete("deleted")
        self.put("changed2", "created1")
        self.end_segment()
        self.put("rewritten2")
        held = self.stop()
        self.file_with("created1").unlink()
        self.salvage()
        self.assertEqual(self.salvaged_pairs(), held)
        shutil.rmtree(archive)
        self.assertEqual(listed(self.salvage(status=LOSSES), "deletion or change"), ["changed", "deleted"])

    def test_an_older_backup_brings_back_no_deleted_key(self):
        self.begin()
        self.put("deleted1", *(f"kept{i}-1" for i in range(20)))
        old = self.backup()
        self.end_segment()
        self.delete("deleted")
        self.compact(self.put("later1"))
        held = self.stop()
        segment = self.file_with("deleted1")
        away = segment.rename(self.new_path())
        self.salvage(old)  # the manifest still lists the dead record
        self.assertEqual(self.salvaged_pairs(), held)

        away.rename(segment)
        self.start()
        self.put("first1", "gone1", "last1")
        old = self.backup()
        self.delete("gone")
        self.compact(self.put("later2"))  # before the record has reached a segment
        new = self.backup()
        held = self.stop()
        self.file_with("last1").unlink()
        self.assertLessEqual({"first", "gone", "last"}, set(listed(self.salvage(old, status=LOSSES), "unless they were")))
        self.assertEqual(self.salvaged_pairs(), without(held, "first", "last", "later"))
        self.salvage(old, new)
        self.assertEqual(self.salvaged_pairs(), held)

    def test_a_migrated_member_uses_only_backups_of_its_own_history(self):
        etcd = tools_of("3.5").etcd
        backups = []
        for options, tags in (({}, ("a1", "b2")), ({"program": etcd}, ("a2", "b2")), ({"program": etcd}, ("a1", "b1"))):
            self.member = self.new_member()
            self.flags = [*QUICK, f"--wal-dir={self.new_path()}"]
            self.member.start(*self.flags, **options)
            self.put(*tags)
            backups.append(self.backup())
            self.member.stop()
        self.start()
        self.put("c1")
        held = self.stop(signal.SIGKILL)
        self.flip("b1")
        self.assertRegex(self.salvage(*backups[:2], status=LOSSES), "(?s)another cluster.*another history")
        self.salvage(*backups)
        self.assertEqual(self.salvaged_pairs(), held)

    def test_only_a_whole_wal_replaces_the_manifest(self):
        self.start()
        self.put("a1", "b1")
        self.delete("b")
        held = self.stop()
        self.flip("a1")
        self.salvage()
        next(Path(self.member.data_dir).rglob("manifest")).unlink()
        self.salvage()
        self.member = self.restored()
        self.assertEqual(self.stop(), held)
        next(Path(self.member.data_dir).rglob("manifest")).write_bytes(b"x" * 9000)
        self.assertIn("manifest is lost", self.salvage(status=1))

    def test_segments_beyond_an_outdated_manifest_are_kept_and_named(self):
        wal = self.new_path()
        self.begin(f"--wal-dir={wal}")
        self.put("a1")
        self.end_segment()
        manifest = next(Path(self.member.data_dir).rglob("manifest"))
        outdated = manifest.read_bytes()
        outdated_wal = {path: path.read_bytes() for path in Path(wal).rglob("*.wal")}
        self.put("b1")
        self.stop()
        manifest.write_bytes(outdated)
        for path, content in outdated_wal.items():
            path.write_bytes(content)
        self.assertIn("the later records in", self.salvage(status=LOSSES))
        (manifest.parent / "000099.ldb").mkdir()  # cannot be read
        shutil.rmtree(wal)
        self.assertIn("the later records in", self.salvage(status=LOSSES))

    def test_unused_segments_that_are_not_ahead_are_named_and_kept(self):
        self.begin()
        self.stop()
        earlier = shutil.copytree(self.member.data_dir, self.new_path())
        self.start()
        self.put("a1")
        self.stop()
        foreign = self.file_with("a1").read_bytes()
        shutil.rmtree(self.member.data_dir)
        shutil.move(earlier, self.member.data_dir)
        self.start()
        self.put("b1")
        self.stop()
        store = self.file_with("b1").parent
        files = [store / "000098.ldb", store / "000099.ldb", store.parent / "set-aside-segment"]
        files[0].write_bytes(foreign)
        files[1].mkdir()  # cannot be read
        files[2].write_bytes(foreign)
        output = self.salvage()
        for file in files:
            self.assertIn(f"keep {file}:", output)
        self.assertNotIn("keeping", output)

    def test_a_damaged_wal_is_a_loss(self):
        self.begin()
        revision = self.put("a1")
        self.put("b1", "c1", "d1")
        held = self.stop(signal.SIGKILL)
        self.flip("b1", "*.wal")
        self.assertIn(f"any writes after revision {revision}", self.salvage(status=LOSSES))
        self.assertEqual(self.salvaged_pairs(), without(held, "b", "c", "d"))
        shutil.rmtree(self.member.data_dir + "/member/log")
        self.assertIn("any writes after", self.salvage(status=LOSSES))

    def test_a_lost_end_of_the_wal_is_a_loss(self):
        self.begin()
        revision = self.put("a1")
        self.put("b1")
        backup = self.backup()
        self.stop(signal.SIGKILL)
        self.salvage(backup)
        self.flip("b1", "*.wal")  # like a torn write
        self.assertIn(f"any writes after revision {revision}", self.salvage(status=LOSSES))
        lossy = self.file
        self.flip("b1", "*.wal")
        self.salvage(lossy)  # its raised revision is no write
        wal = self.file_with("b1", "*.wal")
        data = wal.read_bytes()
        wal.write_bytes(data[:data.index(value("b1")) // 512 * 512])  # leaves no trace of the write
        self.assertIn(f"to {revision + 1}. They are in {backup}", self.salvage(backup, status=LOSSES))

    def test_an_earlier_cluster_with_the_same_flags_is_no_source(self):
        backups = []
        for key in ("foreign", "own"):
            shutil.rmtree(self.member.data_dir, ignore_errors=True)
            self.command("member", "start-empty", "--yes")  # the earlier cluster has grown
            self.start()
            self.put(key + "1", "b1")
            self.delete("b")
            backups.append(self.backup())
            # After a removal, other data directories prove nothing.
            added = self.member.gateway.must("cluster/member/add", {"peerURLs": [self.new_member().peer_url], "isLearner": True})
            self.member.gateway.must("cluster/member/remove", {"ID": added["member"]["ID"]})
            held = self.stop()
        self.flip("own1", "*.wal")
        self.file_with("own1").unlink()
        self.assertIn("another history", self.salvage(*backups))
        self.assertEqual(self.salvaged_pairs(), held)

    def test_an_earlier_cluster_that_differs_only_in_the_lost_value_is_no_source(self):
        backups = []
        for tag in ("b1", "b2"):
            shutil.rmtree(self.member.data_dir, ignore_errors=True)
            self.start()
            self.put("a1", tag, "c1")
            backups.append(self.backup())
            held = self.stop()
        self.flip("a1", "*.wal")
        self.flip("b2")
        self.assertIn(f"not using {backups[0]}: it is of another cluster", self.salvage(*backups))
        self.assertEqual(self.salvaged_pairs(), held)

    def test_an_earlier_cluster_is_no_source_even_if_no_record_shows_it(self):
        self.start()
        self.put("a1")
        foreign = self.backup()
        self.stop()
        shutil.rmtree(self.member.data_dir)
        self.start()
        self.put("a2")
        added = self.member.gateway.must("cluster/member/add", {"peerURLs": [self.new_member().peer_url], "isLearner": True})
        self.member.gateway.must("cluster/member/remove", {"ID": added["member"]["ID"]})
        self.stop()
        self.flip("a2", "*.wal")
        self.file_with("a2").unlink()
        said = self.command("salvage", self.new_path(), f"--from={foreign}", "--accept-data-loss", status=LOSSES)
        self.assertIn(f"not using {foreign}: it is of another cluster", said)

    def on_a_copy_of_the_disk(self, *tags):
        """Returns the backup of a copy that has written `tags`. The disk is then rolled back."""
        self.member.stop()
        image = shutil.copytree(self.member.data_dir, self.new_path())
        self.start()
        self.put(*tags)
        backup = self.backup()
        self.member.stop()
        shutil.rmtree(self.member.data_dir)
        shutil.move(image, self.member.data_dir)
        self.start()
        return backup

    def test_a_clone_supplies_only_the_records_from_before_the_fork(self):
        self.begin()
        fork = self.put("a1", "b1")
        clone = self.on_a_copy_of_the_disk("c2")
        self.put("c1")
        own = self.backup()
        held = self.stop()
        self.flip("a1")
        self.flip("c1")
        said = self.salvage(clone, status=LOSSES)
        self.assertEqual(listed(said, "LOST: the values"), ["c"])
        self.assertIn(f"only up to revision {fork}", said)
        self.assertEqual(self.salvaged_pairs(), without(held, "c"))
        self.salvage(clone, own)
        self.assertEqual(self.salvaged_pairs(), held)

    def test_the_archive_of_a_disk_before_its_rollback_is_no_source_after_the_fork(self):
        archive = self.new_path()
        self.begin(f"--archive={archive}")
        revision = self.put("a1")
        wait_for("the archive", lambda: self.archived() >= revision)
        self.member.stop()
        image = shutil.copytree(self.member.data_dir, self.new_path())
        self.start()
        revision = self.put("b2")
        wait_for("the archive", lambda: self.archived() >= revision)
        self.member.stop()
        shutil.rmtree(self.member.data_dir)
        shutil.move(image, self.member.data_dir)
        self.flags.remove(f"--archive={archive}")
        self.start()
        self.put("b1")
        held = self.stop()
        self.flip("a1")
        self.flip("b1")
        self.assertEqual(listed(self.salvage(archive, status=LOSSES), "LOST: the values"), ["b"])
        self.assertEqual(self.salvaged_pairs(), without(held, "b"))

    def test_the_later_writes_of_a_clone_are_no_loss(self):
        self.begin()
        clone = self.on_a_copy_of_the_disk("a2", "b2", "c2")
        self.put("a1")
        self.stop(signal.SIGKILL)  # only the WAL has the fork
        self.assertIn("Nothing is lost", self.salvage(clone))

    def test_a_salvaged_backup_continues_the_history_only_if_it_is_whole(self):
        self.begin()
        self.put("a1", "b1")
        self.end_segment()
        self.put("c1")
        backup = self.backup()
        self.stop(signal.SIGKILL)

        def epochs(file):
            return re.findall(r"epoch \d+: ID (\w+), (\w+)", pintle("inspect", "snapshot", file).stdout)
        self.salvage()
        self.assertEqual(epochs(self.file), epochs(backup))
        self.assertEqual([reason for _, reason in epochs(backup)][:2], ["election", "restore"])
        self.assertIn(f"epoch ID {epochs(backup)[-1][0]}", pintle("inspect", "wal", self.member.data_dir).stdout)
        self.assertIn(f"ID {epochs(backup)[1][0]}, restore", pintle("inspect", "store", self.member.data_dir).stdout)
        self.flip("a1")
        self.salvage(status=LOSSES)
        self.assertEqual((epochs(self.file)[:-1], epochs(self.file)[-1][1]), (epochs(backup), "recovery"))

    def test_an_unfinished_compaction_does_not_rule_out_an_older_backup(self):
        self.begin()
        self.put("a1", "a2", "deleted1", *(f"kept{i}-1" for i in range(20)))
        old = self.backup()
        self.end_segment()
        self.delete("deleted")
        revision = self.put("later1")
        self.end_segment()
        self.member.gateway.must("kv/compaction", {"revision": revision})
        held = self.stop(signal.SIGKILL)
        self.file_with("a2").unlink()
        self.start()  # replays the compaction, which unknown keys keep from finishing
        self.member.stop()
        self.salvage(old)
        self.assertEqual(self.salvaged_pairs(), held)

    def test_the_index_file_names_the_keys_of_a_lost_file(self):
        self.begin("--max-txn-ops=10000")
        self.put("deleted1")
        self.end_segment()
        self.delete("deleted")
        self.put("lost1")
        self.end_segment()
        for batch in range(10):  # a smaller store gets no index file
            self.member.gateway.must("kv/txn", {"success": [put_op(f"{batch}/{i}") for i in range(10000)]})
        wait_for("the index file", lambda: list(Path(self.member.data_dir).rglob("index")))
        self.member.stop()
        self.file_with("lost1").unlink()
        output = self.salvage(status=LOSSES)
        self.assertEqual(listed(output, "LOST: the values"), ["lost"])
        self.assertNotRegex(output, "unknown keys|UNCERTAIN")
        self.assertIsNone(self.restored().gateway.get("deleted"))


if __name__ == "__main__":
    main()
