"""Five staged incidents, each of which the first screen of `pintle top` must explain; and who may see it."""

import fcntl
import itertools
import json
import os
import pathlib
import pty
import re
import signal
import struct
import subprocess
import termios
import unicodedata
import unittest

from cluster import ClusterError
from tests.e2e.operations.staged_load import add_slow_webhook, repeat
from tests.lib import http1, pki
from tests.lib.api import BINDINGS, CORE, Api
from tests.lib.cluster import Cluster, EtcdCluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import BINARY, BUILD, main, pintle, temporary_directory

MAPS = CORE + "/configmaps"
HOSTILE = "\x1b]0;owned\x07\x1b[2J\r\n<img src=x>`\u202e\x9b"


def columns(line):
    return sum(2 if unicodedata.east_asian_width(each) in "WF" else 0 if unicodedata.combining(each) else 1 for each in line)


def first_screen(*arguments):
    """What a terminal of 80 by 24 characters shows first."""
    reader, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
    with subprocess.Popen([BINARY, "top", *arguments], stdin=subprocess.DEVNULL, stdout=terminal) as process:
        os.close(terminal)
        output = b""
        while b"\x1b[J" not in output:
            output += os.read(reader, 65536)
        process.send_signal(signal.SIGINT)
        assert process.wait(DEADLINE) == 0
    os.close(reader)
    screen = re.sub(r"\x1b\[(H|K|1?m)|\r(?=\n)", "", output.partition(b"\x1b[J")[0].decode())
    lines = screen.splitlines()
    assert len(lines) < 24 and max(map(columns, lines)) <= 80, screen
    assert all(line.isprintable() for line in lines), repr(screen)
    return screen


class TopTest(unittest.TestCase):
    def start(self, kind=Cluster, environment=None, **options):
        self.directory = temporary_directory(self.addCleanup)
        self.cluster = kind(self.directory, 3, **options)
        self.addCleanup(self.cluster.stop)
        for i, member in enumerate(self.cluster.members if environment else ()):
            member.start(environment(i))
        self.cluster.start()

    def on(self, member):
        return f"--data-dir={self.cluster.data_dir(member)}"

    def top(self, member=2, *flags):
        return json.loads(pintle("top", "--json", self.on(member), *flags).stdout)

    def shows(self, pattern, output):
        """The incident takes a moment to build up."""
        def look():
            look.text = output()
            return re.search(pattern, look.text)
        try:
            wait_for("it", look)
        except ClusterError:
            self.fail(f"{pattern!r} never appeared. At last:\n{look.text}")

    def screen_shows(self, pattern, member=2):
        self.shows(pattern, lambda: first_screen(self.on(member)))

    def status_shows(self, pattern, member=2):
        self.shows(pattern, lambda: pintle("status", self.on(member), check=False).stdout)

    def user(self, name, member=0, role="edit"):
        pintle("certs", f"--out={self.directory}/certs", f"--keyring={self.cluster.keyring(0)}", f"--user={name}")
        self.cluster.api(member).create(BINDINGS, {
            "metadata": {"name": name}, "roleRef": {"kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "User", "name": name}]})
        return Api(self.cluster.api_url(member), pki.issued_tls(f"{self.directory}/certs/{name}"))


class Incidents(TopTest):
    def setUp(self):
        flags = ["--quota-backend-bytes=30000000", "--api-etcd-compaction-interval=0"]  # or the history is compacted early
        self.start(secure=True, extra=flags, environment=lambda i: {
            **os.environ, "LD_PRELOAD": f"{BUILD}/libe2e_hanging_disk.so", "PINTLE_DISK_IS_SLOW": f"{self.directory}/slow-{i}",
            "PINTLE_DISK_HANGS": f"{self.directory}/hangs-{i}"})
        self.admin = self.cluster.api()
        self.admin.create(MAPS, {"metadata": {"name": "settings"}})
        bystander = self.enterContext(self.user("bystander", member=1).connect())
        repeat(self, lambda: bystander.request("GET", MAPS + "/settings"), pause=0.2)

    def test_a_noisy_user(self):
        noisy = self.user("noisy")
        for member in (0, 1):
            connection = self.enterContext(Api(self.cluster.api_url(member), noisy.tls).connect())
            repeat(self, lambda connection=connection: connection.request("GET", MAPS + "/settings"), pause=0.002)
        self.enterContext(noisy.watch(MAPS + "?watch=1"))
        self.screen_shows(r"BUSIEST CLIENTS.*\nnoisy +\d{2,} .* 1 +GET /api.*settings")
        first = self.top()["clients"][0]
        self.assertEqual((first["members"], first["watches"], first["estimated"]), (["m1", "m2"], 1, []))
        self.assertGreater(first["cpuCores"], 0)

    def test_a_config_map_that_is_rewritten_all_the_time(self):
        writer, versions = self.user("operator"), itertools.count()
        writer.create(MAPS, {"metadata": {"name": "hot"}})

        def rewrite(size):
            writer.patch(MAPS + "/hot", {"data": {"state": str(next(versions)) + "x" * size}})
        for _ in range(50):
            rewrite(500_000)
        rewrite(1)
        repeat(self, lambda: rewrite(1), pause=0.05)
        key = "/registry/configmaps/default/hot"
        self.screen_shows(rf"(?s)MOST WRITTEN KEYS\n[^\n]*{key}\n.*LARGEST KEYS\n\d+ B +25 MB +\d+ +{key}\n")
        self.screen_shows(r"BUSIEST CLIENTS.*\noperator .*PATCH .*hot\n")
        self.status_shows(r"8\d% of its quota, and configmaps in the namespace default have grown most; "
                          rf"25 MB of the store is history, with 25 MB in \d+ versions of {key}\n"
                          r" +Stop the client that rewrites that key")
        store = self.top()["store"]
        self.assertEqual([store[table][0]["name"] for table in ("largestPrefixes", "largestNamespaces")],
                         ["/registry/configmaps/", "default"])

    def test_a_slow_webhook(self):
        add_slow_webhook(self, self.admin, self.directory)
        writer = self.user("deployer")
        repeat(self, lambda: writer.create(CORE + "/secrets", {"metadata": {"generateName": "s"}}))
        self.screen_shows(r"(?s)WARNING: the webhook slow\.example\.com has delayed \d+ requests to m1 "
                          r".*SLOWEST[^\n]*\n[\d.]+s +webhook slow\.example\.com +m1 ")
        self.status_shows(r"WARNING: the webhook slow\.example\.com has delayed")
        self.assertNotIn("quick", json.dumps(self.top()["findings"]))

    def test_a_follower_with_a_slow_disk(self):
        leader = self.cluster.leader()
        slow, other = (leader + 1) % 3, (leader + 2) % 3
        pathlib.Path(f"{self.directory}/slow-{slow}").touch()
        repeat(self, lambda: self.cluster.gateway(leader).put("k", "v"), pause=0.05)
        self.screen_shows(rf"WARNING: the disk of m{slow + 1} is slow: a WAL sync takes about \d+ ms", other)
        self.status_shows(rf"WARNING: the disk of m{slow + 1} is slow", other)

    def test_a_follower_whose_disk_hardly_moves(self):
        leader = self.cluster.leader()
        slow, other = (leader + 1) % 3, (leader + 2) % 3
        hangs = pathlib.Path(f"{self.directory}/hangs-{slow}")
        hangs.touch()
        self.addCleanup(hangs.unlink)
        self.cluster.gateway(leader).put("k", "v")
        self.screen_shows(rf"the disk of m{slow + 1} (is slow|hangs): a WAL sync has been pending", other)

    def test_a_client_that_lists_everything_in_a_loop(self):
        for i in range(30):
            self.admin.create(MAPS, {"metadata": {"name": f"c{i}"}, "data": {"filler": "x" * 20_000}})
        lister = self.enterContext(self.user("dashboard", role="view").connect())
        repeat(self, lambda: lister.request("GET", "/api/v1/configmaps"), pause=0.1)
        self.screen_shows(r"BUSIEST CLIENTS.*\ndashboard +[\d.]+ +[\d.]+ [kM]B .* LIST /api/v1/configmaps\n")


class OnlyTheStore(TopTest):
    def setUp(self):
        self.start(EtcdCluster, extra=["--api-listen-url="])

    def test_names_a_client_that_reads_everything_and_counts_its_watches(self):
        self.cluster.gateway().put("/jobs/1", "x" * 300_000)
        repeat(self, lambda: self.cluster.etcdctl("get", "--prefix", "/", endpoints=self.cluster.client_url(0)), pause=0.1)
        self.screen_shows(r"BUSIEST CLIENTS.*\n127\.0\.0\.1 .* Range / \(range\)\n")
        watch = json.dumps({"create_request": {"key": encoded("k")}})
        with http1.Connection(self.cluster.client_url(1)) as connection, connection.open("POST", "/v3/watch", watch * 3):
            wait_for("the watches", lambda: self.top()["clients"][0]["watches"] == 3)
        wait_for("their end", lambda: self.top()["clients"][0]["watches"] == 0)

    def test_hostile_names_stay_text(self):
        repeat(self, lambda: self.cluster.gateway().put(HOSTILE + "/" + "k" * 100_000, "v"), pause=0.1)
        self.screen_shows(r"MOST WRITTEN KEYS\n.*\\x1b\]0;owned")
        for flags in (["--json"], ["--once"]):
            self.assertRegex(pintle("top", self.on(2), *flags).stdout, "^[ -~\n]{1,20000}$")

    def test_names_in_any_script_are_readable_and_fit(self):
        for name in ("ключ/" + "e\u0301鍵" * 100, "鍵/短い"):
            repeat(self, lambda name=name: self.cluster.gateway().put(name, "v"), pause=0.1)
        self.screen_shows(r"(?s)MOST WRITTEN KEYS\n(?=.* 鍵/短い\n).* ключ/(e\u0301|鍵)+\.\.(e\u0301|鍵)+e?\.\.\.\n")

    def test_says_which_members_are_missing_and_needs_no_quorum(self):
        self.cluster.members[0].pause()
        self.cluster.members[1].stop()
        self.screen_shows(r"\nm1 .* not counted: it does not respond\nm2 .* not counted: .*\nm3 +\d")

    def test_asks_another_member_if_its_own_is_down(self):
        config = pathlib.Path(self.directory, "m3.yaml")
        config.write_text("".join(flag[2:].replace("=", ": ", 1) + "\n" for flag in self.cluster.member_arguments(2)[1:]))
        self.cluster.members[2].stop()
        self.assertIn(json.loads(pintle("top", "--json", f"--config-file={config}").stdout)["member"], ("m1", "m2"))

    def test_with_etcd_authentication_only_root_sees_it(self):
        for user in ("root", "app"):
            self.cluster.etcdctl("user", "add", f"{user}:secret")
        self.cluster.etcdctl("user", "grant-role", "root", "root")
        self.cluster.etcdctl("auth", "enable")
        self.cluster.etcdctl("--user=app:secret", "get", "/private", endpoints=self.cluster.client_url(0), check=False)
        wait_for("the user", lambda: "app" in [each["user"] for each in self.top(2, "--user=root:secret")["clients"]])
        for flags in ([], ["--user=app:secret"]):
            denied = pintle("top", self.on(2), *flags, check=False)
            self.assertEqual((denied.returncode, denied.stdout), (1, ""))
            self.assertIn("--user root", denied.stderr)
        self.assertEqual(http1.get(self.cluster.client_url(2) + "/page/top").status, 403)
        self.assertEqual(http1.get(self.cluster.peer_url(2) + "/page/top").status, 404)
        for url in (self.cluster.peer_url(2) + "/page/member", self.cluster.client_url(2) + "/metrics"):
            self.assertNotIn("private", http1.get(url).text)


class Permissions(TopTest):
    def test_the_api_port_shows_it_only_to_an_administrator(self):
        self.start(secure=True)
        admin = self.cluster.api()
        admin.create(BINDINGS.replace("bindings", "s"), {
            "metadata": {"name": "watcher"}, "rules": [{"nonResourceURLs": ["/page/overview"], "verbs": ["get"]}]})
        watcher = self.user("jane", role="watcher")
        self.assertEqual((watcher.status("/page/overview"), watcher.status("/page/top")), (200, 403))
        self.assertEqual(self.user("owner", role="admin").status("/page/top"), 403)
        self.assertEqual(Api(admin.url, pki.client_tls()).status("/page/top"), 403)
        admin.must("GET", "/version", headers={"Impersonate-User": "<b>\t\xe9"})
        self.assertLessEqual({"jane", r"<b>\x09\xe9"}, {each["user"] for each in admin.get("/page/top")["clients"]})
        self.assertNotIn("owner", json.dumps(watcher.get("/page/overview")))
        self.user("管理者").get(MAPS)
        table = re.search(r"(?s)BUSIEST CLIENTS.*?\n\n", pintle("top", self.on(0), "--rows=20").stdout)[0].splitlines()[:-1]
        self.assertIn("管理者", [line.split()[0] for line in table])
        self.assertEqual(len({columns(re.match(r".*?  +", line)[0]) for line in table}), 1, table)


if __name__ == "__main__":
    main()
