"""What `pintle migrate` must notice before it kills etcd, and what must still hold afterwards, on clusters that are set up
in unusual ways. test_live_migration.py has the interruptions and the load."""

import concurrent.futures
import contextlib
import json
import os
import shutil
import signal
import sys
import threading
from pathlib import Path

from tests.e2e.migration.migrated_members import Machine, roll_back, value
from tests.lib import http1
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded, etcdctl
from tests.lib.etcd_servers import ServerTest, places, start_all, tools_of
from tests.lib.member import is_ready, wait_ready
from tests.lib.pki import Authority, client_tls, issue
from tests.lib.processes import BINARY, free_ports, main, run

NAMESPACES = ["unshare", "--user", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"]
POLL_SECONDS = 5  # a poller gives up on a member that is switching, and asks again
PAUSE_SECONDS = 0.005  # between a poller's requests


def rewrite(machine, old, new):
    """In the command lines of both programs."""
    for process in (machine.etcd.process, machine.pintle.process):
        process.arguments = [word.replace(old, new) for word in process.arguments]


def obstacles(machine, *more):
    """By topic. The check must leave nothing behind."""
    done = run(*machine.arguments("check", "--json", *more), check=False)
    found = {each["topic"]: each["text"] for each in json.loads(done.stdout)["findings"] if each["level"] == "obstacle"}
    machine.test.assertEqual((done.returncode, os.listdir(machine.data_dir)), (1 if found else 0, ["member"]), done.stdout)
    return found


@contextlib.contextmanager
def member_lists(machines):
    """Yields the set of different lists that the members return, each as sorted (name, client URLs)."""
    seen, stop = set(), threading.Event()

    def poll(url):
        with http1.Connection(url, timeout=POLL_SECONDS) as connection:
            while not stop.wait(PAUSE_SECONDS):
                try:
                    members = connection.request("POST", "/v3/cluster/member/list", {"linearizable": True}).json.get("members")
                except (*http1.ERRORS, ValueError):
                    continue
                if members:
                    seen.add(tuple(sorted((each.get("name", ""), *each.get("clientURLs", ())) for each in members)))
    with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
        pollers = [pool.submit(poll, machine.etcd.url) for machine in machines]
        try:
            yield seen
        finally:
            stop.set()
        for poller in pollers:
            poller.result()


class MigrationProofsTest(ServerTest):
    def one(self, *extra):
        return Machine(self, tools_of("3.5"), "m", ports=free_ports(2), extra=extra)

    def three(self, *extra, series="3.5", peer_scheme="http"):
        machines = [Machine(self, tools_of(series), f"m{i}", extra=extra, **place) for i, place in enumerate(places(3))]
        for machine in machines:
            for peer in machines:
                rewrite(machine, peer.etcd.peer_url, peer.etcd.peer_url.replace("http", peer_scheme))
        start_all([machine.etcd for machine in machines])
        return machines

    def test_v2_keys_count_as_the_wal_has_them_and_a_dry_run_changes_nothing(self):
        machine = self.one("--enable-v2")
        url = machine.etcd.start().url + "/v2/keys/service/leader"
        self.assertEqual(http1.request("PUT", url, "value=a", {"Content-Type": "application/x-www-form-urlencoded"}).status, 201)
        self.assertEqual(list(Path(machine.data_dir).glob("member/snap/*.snap")), [])
        self.assertIn("/service/leader", obstacles(machine)["v2"])
        self.assertRegex(run(*machine.arguments(), check=False).stderr, "v2 keys.*Nothing was changed")
        self.assertEqual(http1.request("DELETE", url).status, 200)
        self.assertEqual(obstacles(machine), {})
        self.assertIn("kill etcd", run(*machine.arguments("--dry-run")).stdout)
        self.assertEqual(os.listdir(machine.data_dir), ["member"])
        self.assertTrue(is_ready(machine.etcd.url))

    def put_v2_key(self, machine):
        url = machine.etcd.url + "/v2/keys/service/leader"
        self.assertEqual(http1.request("PUT", url, "value=a", {"Content-Type": "application/x-www-form-urlencoded"}).status, 201)

    def assert_start_refuses_v2_keys(self, machine):
        done = run(*machine.pintle.process.arguments, check=False)
        self.assertRegex(done.stderr, "v2 keys .*/service/leader.*--accept-data-loss")
        self.assertFalse(Path(machine.data_dir, "pintle").exists())

    def test_a_stopped_etcds_v2_keys_are_dropped_only_on_request(self):
        machine = self.one("--enable-v2", "--snapshot-count=10")
        machine.etcd.start()
        self.put_v2_key(machine)
        machine.etcd.process.stop(signal.SIGKILL)
        self.assert_start_refuses_v2_keys(machine)
        machine.etcd.start()
        for i in range(30):  # now it is in a Raft snapshot
            machine.etcd.put(f"key{i}", "v")
        machine.etcd.process.stop()
        self.assert_start_refuses_v2_keys(machine)
        machine.pintle.process.arguments.append("--accept-data-loss")
        self.assertEqual(machine.pintle.start().gateway.get("key29"), b"v")

    def test_a_running_etcds_v2_keys_are_dropped_only_on_request(self):
        for flags in ([], ["--now"]):
            with self.subTest(flags):
                machine = Machine(self, tools_of("3.5"), f"m{len(flags)}", ports=free_ports(2), extra=["--enable-v2"])
                machine.etcd.start()
                self.put_v2_key(machine)
                self.assertRegex(run(*machine.arguments("--yes", *flags), check=False).stderr, "v2 keys.*--accept-data-loss")
                self.assertEqual(os.listdir(machine.data_dir), ["member"])
                machine.migrate("--yes", "--accept-data-loss", *flags).finish()

    def test_a_v2_key_that_is_written_after_the_last_comparison_stops_the_switch(self):
        machine, *_ = machines = self.three("--enable-v2")
        machine.migrate().until("waiting for")
        machine.command.kill()
        self.put_v2_key(machine)
        for each in machines:
            each.etcd.process.stop(signal.SIGKILL)
        Path(machine.data_dir, "proxy").touch()  # the fence, as the command writes it
        machine.pintle.process.wait_for_log("v2 keys")
        wait_for("the standby to exit", lambda: machine.pintle.process.pid() is None)
        self.assert_start_refuses_v2_keys(machine)
        self.assertFalse(Path(machine.data_dir, "proxy").exists())

    def test_a_standby_on_another_port_does_not_replace_etcd(self):
        machine = self.one()
        url = machine.etcd.start().url
        other = f"http://127.0.0.1:{free_ports(1)[0]}"
        machine.pintle.process.arguments = [word.replace(url, other) for word in machine.pintle.process.arguments]
        machine.migrate().until("give it etcd's settings")
        self.assertTrue(is_ready(machine.etcd.url))

    def test_a_member_keeps_its_data_when_it_advertises_another_cluster_with_the_same_ids(self):
        tools, machine = tools_of("3.5"), self.one()
        twin = self.server("m", tools.etcd, self.path("twin"), tools.etcdctl, peers=machine.etcd.initial_cluster,
                           extra=["--initial-advertise-peer-urls=" + machine.etcd.peer_url])
        rewrite(machine, "--advertise-client-urls=" + machine.etcd.url, "--advertise-client-urls=" + twin.url)
        start_all([twin, machine.etcd])
        headers = [server.gateway.put("key", text)["header"] for server, text in ((twin, "theirs"), (machine.etcd, "own"))]
        self.assertEqual(*((header["cluster_id"], header["member_id"]) for header in headers))
        machine.migrate().finish()
        self.assertEqual((value(machine.pintle), value(twin)), ("own", "theirs"))

    def test_an_etcd_that_was_restored_with_a_raised_revision(self):
        machine = self.one()
        etcd = machine.etcd.start()
        etcd.put("key", "saved")
        etcd.ctl("snapshot", "save", self.path("backup"))
        etcd.stop()
        shutil.rmtree(machine.data_dir)
        run(tools_of("3.5").offline, "snapshot", "restore", self.path("backup"), "--bump-revision=5000", "--mark-compacted",
            *(flag for flag in etcd.process.arguments if flag.startswith(("--name", "--data-dir", "--initial"))))
        revision = etcd.start().put("key", "restored")
        self.assertGreater(revision, 5000)
        machine.migrate().finish()
        self.assertEqual(value(machine.pintle, revision=revision), "restored")

    def test_a_login_with_a_certificate_of_no_user_and_a_setting_that_only_pintle_reads(self):
        authority, machine = Authority(self.folder, "ca"), self.one()
        certificate, key = issue(authority)
        url, file = machine.etcd.url.replace("http", "https"), Path(self.path("etcd.yaml"))
        for process in (machine.etcd.process, machine.pintle.process):
            process.arguments = [process.arguments[0], f"--config-file={file}"]

        def configure(**more):
            file.write_text(json.dumps({
                "data-dir": machine.data_dir, "bcrypt-cost": 4, "listen-client-urls": url, "advertise-client-urls": url,
                "listen-peer-urls": machine.etcd.peer_url, "initial-advertise-peer-urls": machine.etcd.peer_url,
                "initial-cluster": "default=" + machine.etcd.peer_url,
                "client-transport-security": {"cert-file": certificate, "key-file": key, "client-cert-auth": True,
                                              "trusted-ca-file": authority.ca, **more}}))

        def ctl(*arguments):
            return etcdctl("--cacert=" + authority.ca, "--cert=" + certificate, "--key=" + key, *arguments, endpoints=url,
                           program=machine.etcd.etcdctl_path)
        configure(**{"ca-file": authority.ca})
        machine.etcd.process.start()
        wait_ready(machine.etcd.process, url, tls=client_tls((certificate, key), authority.ca))
        ctl("put", "key", "old")
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            ctl(*command.split())
        login = "--user=root:secret"
        self.assertIn("ca-file", obstacles(machine, login)["flags"])
        self.assertRegex(run(*machine.arguments(login), check=False).stderr, "ca-file.*Nothing was changed")
        configure()
        self.assertEqual(obstacles(machine, login), {})
        self.assertRegex(run(*machine.arguments("check", login)).stdout, "ok +login .*not tried: Alarm")
        machine.migrate(login).finish()
        self.assertEqual(ctl(login, "get", "key", "--print-value-only").stdout, "old\n")

    def test_the_check_names_the_calls_that_will_need_a_login(self):
        calls = "MemberList, Status, Alarm, LeaseGrant, LeaseRevoke, LeaseKeepAlive, LeaseTimeToLive, LeaseLeases, Compact"
        for series, expected in (("3.4", f"warning +login +this etcd serves {calls} without"), ("3.5", "ok +login [^;\\n]*\\n")):
            machine = Machine(self, tools_of(series), "m", ports=free_ports(2), extra=["--bcrypt-cost=4"])
            machine.etcd.start()
            for command in ("user add root:secret", "user grant-role root root", "role add root"):
                machine.etcd.ctl(*command.split())
            self.assertNotIn("login", run(*machine.arguments("check")).stdout)
            machine.etcd.ctl("auth", "enable")
            self.assertRegex(run(*machine.arguments("check", "--user=root:secret")).stdout, expected)
            machine.etcd.stop()

    def test_users_and_roles_whose_names_are_not_utf8(self):
        machine = Machine(self, tools_of("3.4"), "m", ports=free_ports(2), extra=["--bcrypt-cost=4"])
        machine.etcd.start()
        for command in ("role add café", "user add rené:x", "user grant-role rené café", "role grant-permission café read a"):
            machine.etcd.ctl(*os.fsdecode(command.encode("latin-1")).split(), text=False)
        self.assertEqual(obstacles(machine), {})

    def test_a_short_loss_of_quorum_does_not_cancel_the_migration(self):
        first, second = (Machine(self, tools_of("3.5"), f"m{i}", **place) for i, place in enumerate(places(2)))
        start_all([first.etcd, second.etcd])
        first.migrate().until("waiting for")
        second.etcd.stop()
        first.until("trying again")
        second.etcd.start()
        second.migrate().finish()
        first.finish()

    def test_a_permission_that_the_standby_lacks_cancels_the_migration(self):
        # This etcd claims a release that rejects a range that ends before it begins, but accepts one.
        tools, patched = tools_of("3.4"), Path(self.path("etcd"))
        patched.write_bytes(Path(tools.etcd).read_bytes().replace(b"3.4.23", b"3.4.45"))
        patched.chmod(0o755)
        machines = [Machine(self, tools, f"m{i}", **place) for i, place in enumerate(places(2))]
        first = machines[0]
        first.etcd.process.arguments[0] = str(patched)
        start_all([machine.etcd for machine in machines])
        first.etcd.ctl("role", "add", "writer")
        first.migrate().until("waiting for")
        first.etcd.gateway.must("auth/role/grant", {"name": "writer", "perm": {"key": encoded("z"), "range_end": encoded("b")}})
        self.assertIn("etcd is unchanged", first.until('only one has role "writer" with a permission'))

    def test_a_write_that_only_an_old_etcd_permits_and_a_peer_certificate_that_cannot_sign(self):
        authority = Authority(self.folder, "ca")
        certificate, key = issue(authority, "keyUsage = keyEncipherment", key=("rsa:2048",))
        machines = *early, last = self.three(
            "--bcrypt-cost=4", "--peer-cert-file=" + certificate, "--peer-key-file=" + key, "--peer-client-cert-auth",
            "--peer-trusted-ca-file=" + authority.ca, series="3.4", peer_scheme="https")
        for command in ("user add root:secret", "user grant-role root root", "user add writer:secret", "role add writer",
                        "role grant-permission writer write key", "user grant-role writer writer", "auth enable"):
            last.etcd.ctl(*command.split())
        login = "--user=root:secret"
        for machine in early:
            machine.migrate(login).until("waiting for")
        # Before 3.4.44, prev_kv in a transaction needs no permission to read.
        token = last.post("auth/authenticate", {"name": "writer", "password": "secret"})["token"]
        txn = {"success": [{"requestPut": {"key": encoded("key"), "value": encoded("acknowledged"), "prevKv": True}}]}
        self.assertIn("succeeded", last.post("kv/txn", txn, token))
        # Before 3.4.25, a permission's range may end before it begins.
        token = last.post("auth/authenticate", {"name": "root", "password": "secret"})["token"]
        backwards = {"name": "writer", "perm": {"key": encoded("z"), "range_end": encoded("b")}}
        self.assertIn("header", last.post("auth/role/grant", backwards, token))
        last.migrate(login).until("comparing hashes")
        for machine in machines:
            machine.finish()
        for machine in machines:
            self.assertEqual(machine.pintle.ctl(login, "get", "key", "--print-value-only").stdout, "acknowledged\n")
            self.assertIn("[z, b)", machine.pintle.ctl(login, "role", "get", "writer").stdout)
        token = last.post("auth/authenticate", {"name": "writer", "password": "secret"})["token"]
        self.assertIn("permission denied", last.post("kv/txn", txn, token)["message"])
        last.pintle.ctl(login, "put", "key", "new")

    def test_member_lists_stay_whole_and_a_second_attempt_ignores_the_leases_of_the_first(self):
        # Slow heartbeats delay the members' own announcements, and make etcd lengthen the commands' leases.
        machines = first, *_ = self.three("--heartbeat-interval=1000", "--election-timeout=5000")
        with member_lists(machines) as seen:
            for machine in machines:
                machine.migrate().until("comparing hashes")
            for machine in machines:
                machine.until("switching")
            for machine in machines:
                wait_for("etcd's end", lambda machine=machine: machine.etcd.process.pid() is None)
                machine.command.kill()
            for machine in machines:
                machine.pintle.wait_ready()
            first.pintle.put("key", "new")
            for machine in machines:
                wait_for("the last entry", lambda machine=machine: value(machine.pintle) == "new")
        self.assertEqual(seen, {tuple((machine.etcd.name, machine.etcd.url) for machine in machines)})
        for machine in machines:
            machine.pintle.stop()
        for machine in machines:
            roll_back(machine.pintle)
            shutil.rmtree(machine.data_dir + "/pintle.migration", ignore_errors=True)
        start_all([machine.etcd for machine in machines])
        self.assertTrue(first.etcd.gateway.must("lease/leases").get("leases"), "the first attempt has left nothing")
        first.migrate().until("waiting for m1, m2")
        self.assertEqual(value(first.etcd), "new")
        self.assertNotIn("proxy", os.listdir(first.data_dir))

    def test_recover_finds_a_migrated_member_beside_the_packages_configuration(self):
        """In namespaces of its own, where the command sees neither other tests' members nor this machine's units."""
        if os.getpid() != 1:
            tools_of("3.5")
            if run(*NAMESPACES, "true", check=False).returncode != 0:
                self.skipTest("needs user namespaces")
            run(*NAMESPACES, sys.executable, __file__, self.id().split(".", 1)[1])
            return
        Path(self.path("etc/pintle")).mkdir(parents=True)
        Path(self.path("etc/pintle/pintle.yaml")).write_text(f"name: default\ndata-dir: {self.path('packaged')}\n")
        machines = survivor, *lost = self.three()
        for machine in machines:
            machine.etcd.kill()
        start_all([machine.pintle for machine in machines])
        survivor.pintle.put("key", "new")
        for machine in lost:
            machine.pintle.kill()
        mounts = f"mount -t overlay overlay -o lowerdir={self.path('etc')}:/etc /etc && mount -t tmpfs tmpfs /run"

        def pintle(*arguments):
            return run("unshare", "--mount", "sh", "-c", mounts + ' && exec "$@" 2>&1', "sh", BINARY, *arguments,
                       check=False).stdout
        wait_for("advice to recover", lambda: "pintle member recover" in pintle("status"))
        self.assertIn("ask the member to drop all others", pintle("member", "recover", "--dry-run"))


if __name__ == "__main__":
    main()
