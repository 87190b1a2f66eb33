"""The binary is swapped: Pintle, started with etcd's flags on the data-dir that a real etcd left, goes on: the same keys
and history, leases, users, alarms, ids and revisions; of etcd 3.4, 3.5 and 3.6.

3.6 is in no suite of Debian's yet: PINTLE_ETCD_3_6 names a folder with its etcd, etcdctl and etcdutl; else its tests are
skipped, and say so."""

import base64
import os
import shutil
import signal
import subprocess
import time

from tests.lib.deadline import wait_for
from tests.lib.etcd_servers import QUICK, ServerTest, files_in, fill, places, start_all, tools_of
from tests.lib.processes import BINARY, BUILD, main, run


def bytes_in(folder):
    """Of a directory that is being written."""
    sizes = run("du", "--bytes", "--summarize", folder, check=False).stdout.split()
    return int(sizes[0]) if sizes else -1


class Writers:
    """Clients that put one new key after another, each at another member first; what was acknowledged, with revisions."""

    def __init__(self, urls, path):
        self.files, self.processes = [f"{path}.{i}" for i in range(6)], []
        for i, file in enumerate(self.files):
            first = i % len(urls)
            arguments = [f"{BUILD}/e2e_writer", "--endpoints=" + ",".join(urls[first:] + urls[:first]), f"--prefix=w{i}-"]
            with open(file, "w", encoding="utf-8") as out:
                self.processes.append(subprocess.Popen(arguments, stdout=out, stderr=subprocess.DEVNULL))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()

    def acknowledged(self):
        found = {}
        for file in self.files:
            with open(file, encoding="utf-8") as f:
                words = [line.split() for line in f if line.endswith("\n")]  # the last one may be cut off
            found |= {line[1]: int(line[2]) for line in words if line[0] == "ack"}
        return found


class TakeOverTest(ServerTest):
    def lone_etcd(self, tools):
        return self.server("e1", tools.etcd, self.path(tools.series), tools.etcdctl, QUICK).start()

    def swapped(self, etcd):
        """The same command line, but for the program."""
        return self.server(etcd.name, BINARY, etcd.data_dir, etcd.etcdctl_path, QUICK, ports=etcd.ports)

    def one_member(self, tools, end):
        etcd = self.lone_etcd(tools)
        fill(etcd)
        there = etcd.content()
        members = etcd.gateway.must("cluster/member/list")
        etcd.process.stop(end)
        pintle = self.swapped(etcd).start()
        self.assertEqual(pintle.content(), there)
        now = pintle.gateway.must("cluster/member/list")
        for field in ("cluster_id", "member_id"):
            self.assertEqual(now["header"][field], members["header"][field])
        self.assertEqual(now["members"], members["members"])
        self.assertEqual(pintle.put("still", "writable"), there["revision"] + 1)
        pintle.ctl("auth", "enable")
        self.assertIn("round 3", pintle.ctl("--user=alice:secret", "get", "key002").stdout)
        self.assertNotEqual(pintle.ctl("--user=alice:wrong", "get", "key002", check=False).returncode, 0)

    def changed_members(self, tools):
        """Who is there follows from changes in the log, of which etcd refuses some only when it applies them."""
        etcd = self.lone_etcd(tools)

        def change(method, body):
            etcd.put("between", "changes")  # etcd responds before its Raft counts a change as applied, and would drop the next
            return etcd.gateway.request(f"cluster/member/{method}", body)[0]

        def add(port):
            return change("add", {"peerURLs": [f"http://127.0.0.1:{port}"], "isLearner": True})
        self.assertEqual(add(1), 200)
        self.assertGreaterEqual(add(2), 400)  # one learner at a time
        gone = next(m for m in etcd.members() if m.get("isLearner"))
        self.assertEqual(change("remove", {"ID": gone["ID"]}), 200)
        self.assertEqual(add(3), 200)
        self.assertGreaterEqual(add(3), 400)
        members = etcd.members()
        etcd.stop()
        pintle = self.swapped(etcd).start()
        self.assertEqual(pintle.members(), members)

    def test_one_member_that_ended(self):
        self.each_series(self.one_member, signal.SIGTERM)

    def test_one_member_that_was_killed(self):
        self.each_series(self.one_member, signal.SIGKILL)

    def test_members_that_came_and_went(self):
        self.each_series(self.changed_members)

    def test_a_restored_data_dir_that_no_etcd_has_run_on(self):
        self.each_series(self.restored)

    def restored(self, tools):
        etcd = self.lone_etcd(tools)
        fill(etcd)
        there = etcd.content()
        etcd.ctl("snapshot", "save", self.path("file" + tools.series))
        etcd.stop()
        new = self.server("n1", BINARY, self.path("new" + tools.series), tools.etcdctl, QUICK)
        run(tools.offline, "snapshot", "restore", self.path("file" + tools.series), "--data-dir=" + new.data_dir,
            "--name=n1", "--initial-advertise-peer-urls=" + new.peer_url, f"--initial-cluster=n1={new.peer_url}")
        self.assertEqual(new.start().content(), there)
        self.assertRegex(new.ctl("get", "any", "-w", "json").stdout, r'"raft_term":\d{12}')

    def test_three_members_killed_under_load(self):
        self.each_series(self.three_members, ())

    def test_three_members_with_snapshots_and_a_log_elsewhere(self):
        self.each_series(self.three_members, ("--snapshot-count=100",), True)

    def three_members(self, tools, extra, wal_dirs=False):
        """Killed one after the other while clients write: the first is far behind the last."""
        placed = places(3)

        def member(i, binary):
            where = self.path(f"{tools.series}-{i}{len(extra)}")
            return self.server(f"m{i}", binary, where, tools.etcdctl, **placed[i],
                               extra=(*extra, *([f"--wal-dir={where}-wal"] if wal_dirs else ())))
        etcds = [member(i, tools.etcd) for i in range(3)]
        start_all(etcds)
        etcds[0].put("leased", "1", lease=etcds[0].gateway.must("lease/grant", {"TTL": 3600})["ID"])
        etcds[0].ctl("user", "add", "alice:secret")  # 3.4's members each make a hash of it
        ids = sorted(m["ID"] for m in etcds[0].members())
        with Writers([etcd.url for etcd in etcds], etcds[0].data_dir + "-acknowledged") as writers:
            for etcd, least in zip(etcds, (300, 400, 400)):  # one alone acknowledges nothing
                wait_for(f"{least} writes", lambda least=least: len(writers.acknowledged()) >= least)
                etcd.kill()

        pintles = [member(i, BINARY) for i in range(3)]
        start_all(pintles)
        pintles[0].put("still", "writable")
        contents = [pintle.everything()[1] for pintle in pintles]
        there = {base64.b64decode(kv["key"]).decode(): int(kv["mod_revision"]) for kv in contents[0]}
        lost = {key: revision for key, revision in writers.acknowledged().items() if there.get(key) != revision}
        self.assertEqual(lost, {})
        self.assertEqual(there["leased"], 2)
        self.assertEqual(contents, [contents[0]] * 3)
        self.assertEqual(sorted(m["ID"] for m in pintles[0].members()), ids)
        self.members_agree(pintles)

    def members_agree(self, pintles):
        """Once all are there they compare all that they hold, and from then on every change."""
        for pintle in pintles:
            pintle.process.wait_for_log("finished the migration from etcd")
        for _ in range(12):
            pintles[0].txn({f"more{i}": "v" for i in range(100)})
        time.sleep(3)  # reports are sent once a second
        self.assertFalse(pintles[0].gateway.must("maintenance/alarm").get("alarms"))
        for pintle in pintles:
            self.assertNotIn("does not match the other members", pintle.process.log())
            pintle.stop()
            state = run(BINARY, "inspect", "store", os.path.join(pintle.data_dir, "pintle")).stdout
            self.assertRegex(state, "hash chain (?!0{16})[0-9a-f]{16}")

    def test_there_and_back_until_the_first_write(self):
        tools = tools_of("3.5")
        etcd = self.lone_etcd(tools)
        fill(etcd)
        there = etcd.content()
        etcd.stop()
        before = files_in(etcd.data_dir)
        pintle = self.swapped(etcd).start()
        self.assertEqual(pintle.content(), there)
        pintle.stop()
        self.assertEqual({name: what for name, what in files_in(etcd.data_dir).items() if name in before}, before)
        self.assertEqual({name.split("/")[0] for name in files_in(etcd.data_dir)}, {"member", "pintle"})
        pintle.start()  # on its own files
        pintle.stop()
        etcd.start()
        self.assertEqual(etcd.content(), there)
        etcd.put("of", "etcd")
        etcd.stop()

        refused = run(*pintle.process.arguments, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"etcd has run on {etcd.data_dir} since", refused.stderr)
        shutil.rmtree(os.path.join(etcd.data_dir, "pintle"))
        self.assertEqual(pintle.start().gateway.get("of"), b"etcd")
        pintle.stop()
        shutil.rmtree(os.path.join(etcd.data_dir, "member"))  # nobody wants back
        self.assertEqual(pintle.start().gateway.get("of"), b"etcd")

    def test_goes_on_after_a_kill_while_it_takes_over(self):
        tools = tools_of("3.5")
        etcd = self.lone_etcd(tools)
        for i in range(100):
            etcd.ctl("put", f"large{i}", stdin=f"{i}" + "x" * 1000000)
        there = etcd.everything(keys_only=True)
        etcd.stop()
        before = files_in(etcd.data_dir)
        pintle = self.swapped(etcd)
        killed = 0
        finished = os.path.join(etcd.data_dir, "pintle")
        for written in (0, 30 << 20, 60 << 20):
            pintle.process.start()
            wait_for(f"{written} converted bytes",
                     lambda written=written: bytes_in(finished + ".unfinished") >= written or os.path.exists(finished))
            pintle.kill()
            killed += not os.path.exists(finished)
        self.assertGreater(killed, 0)
        self.assertEqual({name: what for name, what in files_in(etcd.data_dir).items() if name in before}, before)
        self.assertEqual(pintle.start().everything(keys_only=True), there)
        self.assertEqual(sorted(os.listdir(etcd.data_dir)), ["member", "pintle"])

    def two_etcds(self, tools):
        etcds = [self.server(f"m{i}", tools.etcd, self.path(f"m{i}"), tools.etcdctl, **place)
                 for i, place in enumerate(places(2))]
        start_all(etcds)
        return etcds[0].initial_cluster, etcds

    def test_one_of_two_goes_on_alone(self):
        tools = tools_of("3.5")
        peers, etcds = self.two_etcds(tools)
        etcds[0].put("there", "1")
        etcds[0].stop()
        etcds[1].kill()
        alone = self.server("m0", BINARY, etcds[0].data_dir, tools.etcdctl, peers=peers, ports=etcds[0].ports,
                            extra=["--force-new-cluster"]).start()
        self.assertEqual(alone.gateway.get("there"), b"1")
        self.assertEqual(len(alone.members()), 1)

    def test_an_etcd_that_still_runs_is_named(self):
        tools = tools_of("3.5")
        peers, etcds = self.two_etcds(tools)
        here = run(BINARY, *etcds[0].process.arguments[1:], check=False)
        self.assertIn(f"etcd is still running on {etcds[0].data_dir}: stop it first", here.stderr)
        etcds[0].stop()
        pintle = self.server("m0", BINARY, etcds[0].data_dir, tools.etcdctl, peers=peers, ports=etcds[0].ports)
        pintle.process.start()
        pintle.process.wait_for_log("Stop that etcd and start Pintle")


if __name__ == "__main__":
    main()
