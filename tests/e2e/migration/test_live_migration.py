"""`pintle migrate` on running etcd members under load, with the history checked. etcd and Pintle are plain processes here;
tests/upstream/nodes has them as systemd units and static pods."""

import json
import os
import shutil
import signal
import subprocess
import time
import types

from tests.e2e.faults.fault_cluster import Load
from tests.e2e.migration.migrated_members import PROXY_GUARD, Machine, roll_back, value
from tests.lib.deadline import wait_for
from tests.lib.etcd_servers import SERIES, ServerTest, fill, places, start_all, tools_of
from tests.lib.pki import openssl
from tests.lib.processes import main, run

TOKEN_TTL = 15


class LiveMigrationTest(ServerTest):
    def cluster(self, series="3.5", size=3, extra=(), own=lambda member: ()):
        machines = [Machine(self, tools_of(series), f"m{i}", extra=["--snapshot-count=500", "--bcrypt-cost=4", *extra, *own(i)],
                            **place) for i, place in enumerate(places(size))]
        start_all([machine.etcd for machine in machines])
        return machines

    def load(self, machines):
        load = Load(types.SimpleNamespace(folder=self.folder, client_urls=lambda: [each.etcd.url for each in machines]),
                    clients=3, checks_headers=False)
        self.addCleanup(load.kill)
        load.more(100)
        return load

    def check(self, machines, load):
        load.more(100)
        load.finish()

        def hashes():
            return {machine.pintle.gateway.must("maintenance/hashkv")["hash"] for machine in machines}
        wait_for("equal hashes", lambda: len(hashes()) == 1)
        self.assertFalse(machines[0].pintle.gateway.must("maintenance/alarm").get("alarms"))

    def migrate_all(self, machines, *more):
        for machine in machines:
            machine.migrate(*more).until("comparing hashes")
        for machine in machines:
            machine.finish()

    def test_three_members_switch_under_load_and_go_back(self):
        for series in SERIES:
            with self.subTest(series):
                machines = self.cluster(series)
                members = machines[0].etcd.members()
                load = self.load(machines)
                self.migrate_all(machines)
                self.check(machines, load)
                self.assertEqual(machines[1].pintle.members(), members)
                self.assertRegex(run(*machines[0].etcd.process.arguments, check=False).stderr, PROXY_GUARD)
                machines[0].pintle.put("key", "written by Pintle")
                for machine in machines:
                    machine.pintle.kill()
                    roll_back(machine.pintle)
                start_all([machine.etcd for machine in machines])
                self.assertEqual(value(machines[2].etcd), "written by Pintle")
                for machine in machines:
                    machine.etcd.kill()

    def test_a_short_lease_gets_the_same_ttl_on_every_member(self):
        """From the snapshot or from the WAL, and although each etcd raises it to a minimum of its own."""
        machines = first, *others = self.cluster(
            extra=["--heartbeat-interval=250"], own=lambda i: [f"--election-timeout={(5000, 4000, 6000)[i]}"])
        first.migrate().until("waiting for")
        self.assertEqual(first.post("lease/grant", {"ID": 7, "TTL": 1})["TTL"], "8")
        renewer = subprocess.Popen([tools_of("3.5").etcdctl, "--endpoints=" + first.etcd.url, "lease", "keep-alive", "7"],
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(Machine.kill_command, renewer)
        self.migrate_all(others)
        first.finish()

        def content_hashes():
            return {machine.post("maintenance/hash", {}).get("hash") for machine in machines}
        wait_for("equal content", lambda: len(hashes := content_hashes()) == 1 and None not in hashes)
        self.assertIn(first.post("lease/timetolive", {"ID": 7})["grantedTTL"], ("6", "8", "9"))
        first.pintle.put("key", "value")
        for machine in machines:
            self.assertNotIn("rebuilding the store", machine.pintle.process.log())

    def test_the_command_is_killed_at_each_step_and_resumes(self):
        machines = *others, last = self.cluster()
        load = self.load(machines)
        for step in ("start Pintle now", "taking a snapshot", "converting it", "comparing hashes", "waiting for m0, m1"):
            last.migrate().until(step)
            last.command.kill()
            if step == "taking a snapshot":  # it may have got further, which would skip the next step
                run(*last.arguments("abort"))
                wait_for("Pintle's end", lambda: last.pintle.process.pid() is None)
        for machine in others:
            machine.migrate().until("comparing hashes")
        last.migrate().until("switching")
        last.command.kill()
        for machine in others:
            machine.finish()
        load.more(100)
        last.migrate().finish()
        self.check(machines, load)

    def test_pintle_is_killed_before_and_during_the_switch(self):
        machines = self.cluster()
        last, load = machines[-1], self.load(machines)
        last.migrate().until("waiting for")
        last.pintle.kill()
        last.until("etcd is unchanged")
        self.assertEqual(os.listdir(last.data_dir), ["member"])
        for machine in machines:
            machine.migrate().until("comparing hashes")
        last.until("switching")
        last.pintle.kill()
        wait_for("etcd's end", lambda: last.etcd.process.pid() is None)
        last.pintle.process.start()
        for machine in machines:
            machine.finish()
        self.check(machines, load)

    def test_an_interruption_or_a_change_of_members_leaves_etcd_as_it_was(self):
        first, second, _ = self.cluster()
        first.etcd.put("key", "old")
        revision = first.etcd.everything()[0]
        for machine in (first, second):
            machine.migrate().until("waiting for")
        first.command.send_signal(signal.SIGINT)
        first.until("interrupted. etcd is unchanged")
        own = next(member for member in second.etcd.members() if member["name"] == second.etcd.name)
        second.etcd.gateway.must("cluster/member/update", {"ID": own["ID"], "peerURLs": own["peerURLs"]})
        second.until("changed during the migration. etcd is unchanged")
        wait_for("Pintle's end", lambda: first.pintle.process.pid() is None)
        first.migrate().until("waiting for")
        first.command.kill()
        run(*first.arguments("abort"))
        for machine in (first, second):
            self.assertEqual(os.listdir(machine.data_dir), ["member"])
            self.assertEqual(machine.etcd.everything()[0], revision)

    def test_a_standby_that_fails_with_a_request_in_flight_has_its_cause_reported(self):
        machine, _, _ = self.cluster()
        machine.migrate().until("waiting for")
        machine.pintle.process.pause()
        time.sleep(1)  # for the command's next request
        with open(machine.data_dir + "/pintle.migration/error", "w") as error:
            error.write("the cause")
        machine.pintle.kill()
        machine.until("the cause. etcd is unchanged")

    def test_a_standby_that_is_killed_during_the_preparation_is_not_waited_for(self):
        machine, _, _ = self.cluster()
        machine.migrate().until("converting it")
        machine.etcd.process.pause()  # holds the command at the hashes
        machine.until("comparing hashes")
        machine.pintle.kill()
        os.kill(machine.etcd.process.pid(), signal.SIGCONT)
        machine.until("etcd is unchanged")

    def test_a_fenced_etcd_that_defragments_is_not_taken_for_dead_and_can_switch_late(self):
        machines = self.cluster()
        late = machines[0]
        late.etcd.put("key", "old")
        late.migrate().until("waiting for")
        late.command.kill()
        open(late.data_dir + "/proxy", "w").close()
        # As during a defragmentation, nobody holds the lock on the file of this name.
        database = late.data_dir + "/member/snap/db"
        os.rename(database, self.path("db"))
        shutil.copy(self.path("db"), database)
        time.sleep(1)
        self.assertNotIn("taking its place", late.pintle.process.log())
        os.rename(self.path("db"), database)
        run(*late.arguments("abort"))
        wait_for("Pintle's end", lambda: late.pintle.process.pid() is None)
        for machine in machines[1:]:
            machine.etcd.kill()
        start_all([machine.pintle for machine in machines[1:]])
        machines[1].pintle.put("key", "new")
        late.migrate("--now").finish()
        late.pintle.wait_ready()
        self.assertEqual(value(late.pintle), "new")

    def test_one_member_with_authentication_and_a_wal_directory(self):
        key, public = self.path("key"), self.path("public")
        openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", key)
        openssl("ec", "-in", key, "-pubout", "-out", public)
        [machine] = self.cluster(size=1, extra=["--wal-dir=" + self.path("wal"), "--discovery-srv-name=unused",
                                                f"--auth-token=jwt,pub-key={public},priv-key={key},sign-method=ES256,ttl=1h"])
        fill(machine.etcd)
        machine.etcd.ctl("auth", "enable")

        post = machine.post
        token = post("auth/authenticate", {"name": "root", "password": "the root"})["token"]
        before = post("kv/put", {"key": "aw=="}, token)["header"]
        refused = run(*machine.arguments("check", "--json"), check=False)
        self.assertEqual((refused.returncode, json.loads(refused.stdout)["go"]), (1, False))
        self.assertRegex(run(*machine.arguments("check", "--user=root:the root")).stdout, r"(?s)disk .* free.*\ngo\n$")
        self.assertEqual(os.listdir(machine.data_dir), ["member"])
        machine.migrate("--user=root:the root").finish()
        machine.pintle.process.wait_for_log("finished the migration")
        self.assertEqual(int(post("kv/put", {"key": "aw=="}, token)["header"]["revision"]), int(before["revision"]) + 1)
        machine.pintle.kill()
        self.assertEqual(machine.pintle.start().ctl("--user=root:the root", "get", "k", "--keys-only").stdout.split(), ["k"])

    def test_simple_tokens_stay_valid_and_withdrawn_ones_stay_invalid(self):
        machines = machine, *_ = self.cluster(extra=[f"--auth-token-ttl={TOKEN_TTL}"])
        for user in ("root", "changed"):
            machine.etcd.ctl("user", "add", f"{user}:old")
            machine.etcd.ctl("user", "grant-role", user, "root")
        machine.etcd.ctl("auth", "enable")

        def log_in(user):
            return machine.post("auth/authenticate", {"name": user, "password": "old"})["token"]

        def works(token):
            return "header" in machine.post("kv/range", {"key": "aw=="}, token)
        tokens = {"used": log_in("root"), "expired": log_in("root"), "withdrawn": log_in("changed")}
        machine.etcd.ctl("--user=root:old", "user", "passwd", "changed", "--interactive=false", stdin="new\n")
        for _ in range(TOKEN_TTL + 2):
            time.sleep(1)
            self.assertTrue(works(tokens["used"]))
        machine.migrate("--user=root:old").until("waiting for")
        tokens["late"] = log_in("root")
        for other in machines[1:]:
            other.migrate("--user=root:old").until("comparing hashes")
        for each in machines:
            each.finish()
        self.assertEqual([name for name, token in tokens.items() if works(token)], ["used", "late"])


if __name__ == "__main__":
    main()
