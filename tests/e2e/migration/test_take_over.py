"""The binary is swapped: Pintle, started with etcd's flags on the data-dir that a real etcd left, goes on: the same keys
and history, leases, users, alarms, ids and revisions; of etcd 3.4, 3.5 and 3.6.

3.6 is in no suite of Debian's yet: PINTLE_ETCD_3_6 names a folder with its etcd, etcdctl and etcdutl; else its tests are
skipped, and say so."""

import base64
import hashlib
import os
import shutil
import signal
import subprocess
import time
import unittest

from tests.e2e import harness
from tests.e2e.harness import deploy, wait_for
from tests.e2e.operations.test_backup import ServerTest, Tools, fill, run

SERIES = ("3.4", "3.5", "3.6")


def tools_of(series):
    """Of a real etcd, or the test is skipped with the reason."""
    given = os.environ.get("PINTLE_ETCD_" + series.replace(".", "_"))
    if given:
        return Tools(series, given)
    if series == "3.6":
        raise unittest.SkipTest("no etcd 3.6 at hand: PINTLE_ETCD_3_6 names a folder with one")
    return Tools(series)


def start_all(servers):
    for server in servers:
        server.process.start()
    for server in servers:
        wait_for(f"{server.name} to be healthy", server.healthy, 60)


def named(server):
    """The members, once this one has said its name."""
    def ask():
        answer = server.json("member", "list")
        return answer if any(m.get("name") == server.name for m in answer["members"]) else None
    return wait_for(f"{server.name} to say its name", ask, 20)


def files_in(folder):
    """What is in each file below it."""
    found = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            path = os.path.join(parent, name)
            with open(path, "rb") as f:
                found[os.path.relpath(path, folder)] = hashlib.file_digest(f, "sha256").hexdigest()
    return found


def log_of(server):
    with open(server.process.log_file, encoding="utf-8", errors="replace") as log:
        return log.read()


class Writers:
    """Clients that put one new key after another, each at another member first; what was acknowledged, with revisions."""

    def __init__(self, urls, path):
        self.files, self.processes = [f"{path}.{i}" for i in range(6)], []
        for i, file in enumerate(self.files):
            first = i % len(urls)
            arguments = [harness.WRITER, "--endpoints=" + ",".join(urls[first:] + urls[:first]), f"--prefix=w{i}-"]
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
    def swapped(self, etcd):
        """The same command line, but for the program."""
        return self.server(etcd.name, deploy.BINARY, etcd.data_dir, etcd.etcdctl_path, ports=etcd.ports)

    def one_member(self, tools, end):
        etcd = self.server("e1", tools.etcd, self.path(tools.series), tools.etcdctl).start()
        fill(etcd)
        there = etcd.content()
        members = etcd.json("member", "list")
        etcd.process.stop(end)
        pintle = self.swapped(etcd).start()
        self.assertEqual(pintle.content(), there)
        now = named(pintle)
        for field in ("cluster_id", "member_id"):
            self.assertEqual(now["header"][field], members["header"][field])
        self.assertEqual(now["members"], members["members"])
        pintle.ctl("put", "still", "writable")
        self.assertEqual(pintle.json("get", "still")["kvs"][0]["mod_revision"], there["revision"] + 1)
        pintle.ctl("auth", "enable")
        self.assertIn("round 3", pintle.ctl("--user=alice:secret", "get", "key002").stdout)
        self.assertNotEqual(pintle.ctl("--user=alice:wrong", "get", "key002", check=False).returncode, 0)

    def changed_members(self, tools):
        """Who is there follows from changes in the log, of which etcd refuses some only when it applies them."""
        etcd = self.server("e1", tools.etcd, self.path(tools.series), tools.etcdctl).start()

        def add(url):
            return etcd.ctl("member", "add", "m", "--learner", "--peer-urls=http://127.0.0.1:" + url, check=False)
        self.assertEqual(add("1").returncode, 0)
        self.assertNotEqual(add("2").returncode, 0)  # one learner at a time
        gone = next(m for m in etcd.json("member", "list")["members"] if m.get("isLearner"))
        etcd.ctl("member", "remove", format(gone["ID"], "x"))
        self.assertEqual(add("3").returncode, 0)
        self.assertNotEqual(add("3").returncode, 0)
        members = etcd.json("member", "list")["members"]
        etcd.stop()
        pintle = self.swapped(etcd).start()
        named(pintle)
        self.assertEqual(pintle.json("member", "list")["members"], members)

    def each_series(self, check, *arguments):
        for series in SERIES:
            with self.subTest(series):
                check(tools_of(series), *arguments)

    def test_one_member_that_ended(self):
        self.each_series(self.one_member, signal.SIGTERM)

    def test_one_member_that_was_killed(self):
        self.each_series(self.one_member, signal.SIGKILL)

    def test_members_that_came_and_went(self):
        self.each_series(self.changed_members)

    def test_a_restored_data_dir_that_no_etcd_has_run_on(self):
        self.each_series(self.restored)

    def restored(self, tools):
        etcd = self.server("e1", tools.etcd, self.path(tools.series), tools.etcdctl).start()
        fill(etcd)
        there = etcd.content()
        etcd.ctl("snapshot", "save", self.path("file" + tools.series))
        etcd.stop()
        new = self.server("n1", deploy.BINARY, self.path("new" + tools.series), tools.etcdctl)
        run(tools.offline, "snapshot", "restore", self.path("file" + tools.series), "--data-dir=" + new.data_dir,
            "--name=n1", "--initial-advertise-peer-urls=" + new.peer_url, f"--initial-cluster=n1={new.peer_url}")
        self.assertEqual(new.start().content(), there)

    def test_three_members_killed_under_load(self):
        self.each_series(self.three_members, ())

    def test_three_members_with_snapshots_and_a_log_elsewhere(self):
        self.each_series(self.three_members, ("--snapshot-count=100",), True)

    def three_members(self, tools, extra, wal_dirs=False):
        """Killed one after the other while clients write: the first is far behind the last."""
        ports = deploy.free_ports(6)
        peers = ",".join(f"m{i}=http://127.0.0.1:{ports[2 * i + 1]}" for i in range(3))

        def member(i, binary):
            where = self.path(f"{tools.series}-{i}{len(extra)}")
            return self.server(f"m{i}", binary, where, tools.etcdctl, peers=peers, ports=ports[2 * i:2 * i + 2],
                               extra=(*extra, *([f"--wal-dir={where}-wal"] if wal_dirs else ())))
        etcds = [member(i, tools.etcd) for i in range(3)]
        start_all(etcds)
        lease = format(etcds[0].json("lease", "grant", "3600")["ID"], "x")
        etcds[0].ctl("put", "--lease=" + lease, "leased", "1")
        etcds[0].ctl("user", "add", "alice:secret")  # 3.4's members each make a hash of it
        ids = sorted(m["ID"] for m in etcds[0].json("member", "list")["members"])
        with Writers([etcd.url for etcd in etcds], etcds[0].data_dir + "-acknowledged") as writers:
            for etcd, least in zip(etcds, (300, 400, 400)):  # one alone acknowledges nothing
                wait_for(f"{least} writes", lambda least=least: len(writers.acknowledged()) >= least, 60)
                etcd.process.stop(signal.SIGKILL)

        pintles = [member(i, deploy.BINARY) for i in range(3)]
        start_all(pintles)
        pintles[0].ctl("put", "still", "writable")
        contents = [pintle.json("get", "", "--prefix") for pintle in pintles]
        there = {base64.b64decode(kv["key"]).decode(): kv["mod_revision"] for kv in contents[0]["kvs"]}
        lost = {key: revision for key, revision in writers.acknowledged().items() if there.get(key) != revision}
        self.assertEqual(lost, {})
        self.assertEqual(there["leased"], 2)
        self.assertEqual([content["kvs"] for content in contents], [contents[0]["kvs"]] * 3)
        self.assertEqual(sorted(m["ID"] for m in pintles[0].json("member", "list")["members"]), ids)
        self.members_agree(pintles)

    def members_agree(self, pintles):
        """Once all are there they compare all that they hold, and from then on every change."""
        words = "finished the migration from etcd"
        wait_for("the members to be compared", lambda: all(words in log_of(pintle) for pintle in pintles), 30)
        for _ in range(12):
            pintles[0].txn(*(f'put "more{i}" "v"' for i in range(100)))
        time.sleep(3)  # reports are sent once a second
        self.assertEqual(pintles[0].ctl("alarm", "list").stdout, "")
        for pintle in pintles:
            self.assertNotIn("does not match the other members", log_of(pintle))
            pintle.stop()
            state = run(deploy.BINARY, "inspect", "store", os.path.join(pintle.data_dir, "pintle")).stdout
            self.assertRegex(state, "hash chain (?!0{16})[0-9a-f]{16}")

    def test_there_and_back_until_the_first_write(self):
        tools = tools_of("3.5")
        etcd = self.server("e1", tools.etcd, self.path("e1"), tools.etcdctl).start()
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
        etcd.ctl("put", "of", "etcd")
        etcd.stop()

        refused = run(*pintle.process.arguments, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"etcd has run on {etcd.data_dir} since", refused.stderr)
        shutil.rmtree(os.path.join(etcd.data_dir, "pintle"))
        self.assertIn("etcd", pintle.start().ctl("get", "of").stdout)
        pintle.stop()
        shutil.rmtree(os.path.join(etcd.data_dir, "member"))  # nobody wants back
        self.assertIn("etcd", pintle.start().ctl("get", "of").stdout)

    def test_goes_on_after_a_kill_while_it_takes_over(self):
        tools = tools_of("3.5")
        etcd = self.server("e1", tools.etcd, self.path("e1"), tools.etcdctl).start()
        for i in range(100):
            etcd.ctl("put", f"large{i}", stdin=f"{i}" + "x" * 1000000)
        there = etcd.json("get", "", "--prefix", "--keys-only")
        etcd.stop()
        before = files_in(etcd.data_dir)
        pintle = self.swapped(etcd)
        killed = 0
        for seconds in (0.0, 0.2, 0.4):
            pintle.process.start()
            wait_for("it to begin", lambda: os.path.exists(os.path.join(etcd.data_dir, "pintle.unfinished")) or
                     os.path.exists(os.path.join(etcd.data_dir, "pintle")), 20)
            time.sleep(seconds)
            pintle.process.stop(signal.SIGKILL)
            killed += not os.path.exists(os.path.join(etcd.data_dir, "pintle"))
        self.assertGreater(killed, 0)
        self.assertEqual({name: what for name, what in files_in(etcd.data_dir).items() if name in before}, before)
        self.assertEqual(pintle.start().json("get", "", "--prefix", "--keys-only")["kvs"], there["kvs"])
        self.assertEqual(sorted(os.listdir(etcd.data_dir)), ["member", "pintle"])

    def two_etcds(self, tools):
        ports = deploy.free_ports(4)
        peers = ",".join(f"m{i}=http://127.0.0.1:{ports[2 * i + 1]}" for i in range(2))
        etcds = [self.server(f"m{i}", tools.etcd, self.path(f"m{i}"), tools.etcdctl, peers=peers,
                             ports=ports[2 * i:2 * i + 2]) for i in range(2)]
        start_all(etcds)
        return peers, etcds

    def test_one_of_two_goes_on_alone(self):
        tools = tools_of("3.5")
        peers, etcds = self.two_etcds(tools)
        etcds[0].ctl("put", "there", "1")
        for etcd in etcds:
            etcd.stop()
        alone = self.server("m0", deploy.BINARY, etcds[0].data_dir, tools.etcdctl, peers=peers, ports=etcds[0].ports,
                            extra=["--force-new-cluster"]).start()
        self.assertIn("there", alone.ctl("get", "there").stdout)
        self.assertEqual(len(alone.json("member", "list")["members"]), 1)

    def test_an_etcd_that_still_runs_is_named(self):
        tools = tools_of("3.5")
        peers, etcds = self.two_etcds(tools)
        here = run(deploy.BINARY, *etcds[0].process.arguments[1:], check=False)
        self.assertIn(f"etcd is still running on {etcds[0].data_dir}: stop it first", here.stderr)
        etcds[0].stop()
        pintle = self.server("m0", deploy.BINARY, etcds[0].data_dir, tools.etcdctl, peers=peers, ports=etcds[0].ports)
        pintle.process.start()
        wait_for("it to be named", lambda: "Stop that etcd and start Pintle" in pintle.process.log_tail(50), 20)


if __name__ == "__main__":
    harness.main()
