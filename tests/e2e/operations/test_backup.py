"""Backup and migration with the real tools: a data set goes from etcd to Pintle and back, by snapshot files, and every key,
revision, lease, user, role and what can still be read of the past is the same; for etcd 3.4 and 3.5, each with its own tools."""

import os
import shutil

from tests.lib import http1
from tests.lib.etcd import encoded
from tests.lib.etcd_servers import QUICK, ServerTest, Tools, fill, places, start_all
from tests.lib.processes import BINARY, free_ports, main, pintle, run


class BackupTest(ServerTest):
    def three_members(self):
        """Of one new cluster, not started."""
        return [self.server(f"m{i}", BINARY, self.path(f"m{i}"), "etcdctl", **place) for i, place in enumerate(places(3))]

    def alone(self, name, program=BINARY, etcdctl="etcdctl"):
        return self.server(name, program, self.path(name), etcdctl, QUICK)

    def pintle_restore(self, file, server, *extra):
        return pintle("snapshot", "restore", file, "--data-dir=" + server.data_dir, "--name=" + server.name,
                      "--initial-advertise-peer-urls=" + server.peer_url, "--initial-cluster=" + server.initial_cluster, *extra)

    def same_status(self, tools, file):
        """What both say of a file, in all forms."""
        for form in ("simple", "json") + (("table",) if tools.series == "3.4" else ()):  # 3.5 draws other lines
            ours = pintle("snapshot", "status", file, "-w", form).stdout
            self.assertEqual(ours, run(tools.offline, "snapshot", "status", file, "-w", form).stdout)

    def round_trip(self, series):
        tools = Tools(series)
        etcd = self.alone("e1", tools.etcd, tools.etcdctl).start()
        fill(etcd)
        there = etcd.content()
        self.assertGreater(len(there["history"]), 60)
        self.assertEqual(len(there["leases"]), 2)
        etcd.ctl("snapshot", "save", self.path("from-etcd"))
        etcd.stop()
        self.same_status(tools, self.path("from-etcd"))

        ours = self.alone("p1", BINARY, tools.etcdctl)
        self.pintle_restore(self.path("from-etcd"), ours)
        ours.start()
        self.assertEqual(ours.content(), there)
        # The passwords' hashes, too.
        ours.ctl("auth", "enable")
        self.assertIn("round 3", ours.ctl("--user=alice:secret", "get", "key002").stdout)
        for who in ("--user=alice:wrong", "--user=alice:secret"):
            self.assertNotEqual(ours.ctl(who, "snapshot", "save", self.path("no"), check=False).returncode, 0)
        self.assertFalse(os.path.exists(self.path("no")))
        ours.ctl("--user=root:the root", "snapshot", "save", self.path("enabled"))
        ours.ctl("--user=root:the root", "auth", "disable")
        ours.txn({f"from{i}": "pintle" for i in range(50)}, ["key002"])
        ours.put("large", "y" * 700000)
        there = ours.content()
        if series == "3.4":
            ours.ctl("snapshot", "save", self.path("from-pintle"))
        else:
            pintle("snapshot", "save", self.path("from-pintle"), "--endpoints=" + ours.url)
            ours.ctl("snapshot", "save", self.path("by-etcdctl"))
            self.same_status(tools, self.path("by-etcdctl"))
        self.same_status(tools, self.path("from-pintle"))
        ours.stop()

        back = self.alone("e2", tools.etcd, tools.etcdctl)
        run(tools.offline, "snapshot", "restore", self.path("from-pintle"), "--data-dir=" + back.data_dir,
            "--name=e2", "--initial-advertise-peer-urls=" + back.peer_url, f"--initial-cluster=e2={back.peer_url}")
        back.start()
        self.assertEqual(back.content(), there)
        back.put("still", "writable")
        return back, tools

    def test_there_and_back_with_3_4(self):
        self.round_trip("3.4")

    def test_there_and_back_with_3_5(self):
        back, tools = self.round_trip("3.5")
        # Out of the data-dir, where no hash stands behind it; and to a later revision.
        revision, kvs = back.everything()
        back.stop()
        copied = os.path.join(back.data_dir, "member", "snap", "db")
        ours = self.alone("p2", BINARY, tools.etcdctl)
        refused = pintle("snapshot", "restore", copied, "--data-dir=" + ours.data_dir, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("snapshot missing hash but --skip-hash-check=false", refused.stderr)
        self.pintle_restore(copied, ours, "--skip-hash-check", "--bump-revision=1000", "--mark-compacted")
        ours.start()
        self.assertEqual(ours.everything(), (revision + 1000, kvs))
        older = ours.ctl("get", "large", f"--rev={revision}", check=False)
        self.assertIn("required revision has been compacted", older.stderr)
        ours.ctl("snapshot", "save", self.path("bumped"))
        last = self.alone("e3", tools.etcd, tools.etcdctl)
        run(tools.offline, "snapshot", "restore", self.path("bumped"), "--data-dir=" + last.data_dir,
            "--name=e3", "--initial-advertise-peer-urls=" + last.peer_url, f"--initial-cluster=e3={last.peer_url}")
        last.start()
        self.assertEqual(last.everything(), (revision + 1000, kvs))

    def test_three_members_restored_from_one_file_are_a_cluster(self):
        one = self.alone("p1").start()
        one.txn({f"k{i}": "v" for i in range(100)})
        pintle("snapshot", "save", self.path("file"), "--endpoints=" + one.url)
        _, want = one.everything()
        one.stop()
        members = self.three_members()
        for member in members:
            self.pintle_restore(self.path("file"), member)
        start_all(members)
        members[0].put("new", "write")
        for member in members:
            self.assertEqual([kv for kv in member.everything()[1] if kv["key"] != encoded("new")], want)
        self.assertEqual(len(members[0].members()), 3)

    def test_members_restored_from_different_files_do_not_form_a_cluster(self):
        one = self.alone("p1").start()
        for file in ("older", "newer"):
            one.put(file, "v")
            pintle("snapshot", "save", self.path(file), "--endpoints=" + one.url)
        one.stop()
        members = self.three_members()
        for member, file in zip(members, ("newer", "older", "newer")):
            self.pintle_restore(self.path(file), member)
            member.process.start()
        for member in (members[0], members[2]):  # a quorum of the same content
            member.wait_ready()
        odd, words = members[1], "restored from a snapshot of revision 2 "
        for member in (odd, members[0]):
            member.process.wait_for_log(words)
        self.assertIn("pintle snapshot restore", odd.process.log())
        self.assertNotEqual(http1.get(odd.url + "/health").status, 200)
        odd.stop()
        shutil.rmtree(odd.data_dir)
        self.pintle_restore(self.path("newer"), odd)
        odd.start()

    def test_a_restored_member_forms_no_cluster_with_empty_ones(self):
        one = self.alone("p1").start()
        one.put("kept", "v")
        pintle("snapshot", "save", self.path("file"), "--endpoints=" + one.url)
        one.stop()
        members = self.three_members()
        restored, *empty = members
        self.pintle_restore(self.path("file"), restored)
        for member in (*empty, restored):
            member.process.start()
        for member in empty:
            member.wait_ready()
        restored.process.wait_for_log("was not restored from a snapshot")
        self.assertNotEqual(http1.get(restored.url + "/health").status, 200)

    def test_what_cannot_be_done_says_what_to_do_and_leaves_nothing(self):
        port = free_ports(1)[0]
        nobody = pintle("snapshot", "save", self.path("f"), f"--endpoints=127.0.0.1:{port}", check=False)
        self.assertEqual(nobody.returncode, 1)
        self.assertIn("connection refused", nobody.stderr)
        two = pintle("snapshot", "save", self.path("f"), f"--endpoints=127.0.0.1:{port},127.0.0.1:1", check=False)
        self.assertEqual((two.returncode, two.stderr.count("connection refused")), (1, 2))
        with open(self.path("junk"), "wb") as f:
            f.write(b"junk" * 1000)
        junk = pintle("snapshot", "restore", self.path("junk"), "--data-dir=" + self.path("d"), "--skip-hash-check", check=False)
        self.assertIn("not an etcd database file", junk.stderr)
        self.assertEqual(os.listdir(self.folder), ["junk"])
        stranger = pintle("snapshot", "restore", self.path("junk"), "--data-dir=" + self.path("d"), "--name=x", check=False)
        self.assertIn('couldn\'t find local name "x" in the initial cluster configuration', stranger.stderr)


if __name__ == "__main__":
    main()
