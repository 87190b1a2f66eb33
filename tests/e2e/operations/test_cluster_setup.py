"""`pintle cluster` and `pintle token` on machines that have only the package's configuration file. There is no systemd here,
so the test starts a member when its command says so. tests/release/package/guides runs the same commands under systemd."""

import json
import shutil
import signal
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.e2e.operations.operated_hosts import Host, HostsTest
from tests.lib import machines
from tests.lib.deadline import wait_for
from tests.lib.processes import BINARY, ROOT, Process, main, pintle, run

# For commands that must give up.
AT_ONCE, A_FEW_ROUNDS = (f"--timeout={seconds}s" for seconds in (0, 2))
STORE = ("--role=store", "--archive=none")


def join_arguments(output):
    """Those of the printed line, with the token last."""
    variable, _, _, *arguments = output.splitlines()[-1].split()
    return [*arguments, "--token", variable.removeprefix("PINTLE_TOKEN=")]


class NewHost(Host):
    def __init__(self, test, number):
        super().__init__(test, number)
        self.address = self.machine.address
        self.reimage()

    def reimage(self, keeps_data=False):
        self.process.stop(signal.SIGKILL)
        if not keeps_data:
            shutil.rmtree(self.directory / "data", ignore_errors=True)
        for path in filter(Path.is_file, self.directory.iterdir()):
            path.unlink()
        packaged = Path(ROOT, "deploy/install/pintle.yaml").read_text(encoding="utf-8")
        self.config.write_text(packaged.replace("data-dir: /var/lib/pintle\n", f"data-dir: {self.directory}/data\n"))

    def report(self, *arguments):
        return json.loads(run(*self.machine.inside(BINARY, *arguments, "--json", f"--config-file={self.config}")).stdout)

    def set_up(self, *arguments):
        """Does what the command's messages say. Returns its last report."""
        report = self.report("cluster", *arguments)
        self.process.start()
        wait_for(f"{self.address} to serve", self.is_member)
        if any("run this command again" in line for line in report["messages"]):
            report = self.report("cluster", *arguments)
        return report

    def is_member(self):
        done = run(*self.machine.inside(BINARY, "status", "--json", f"--config-file={self.config}"), check=False)
        members = json.loads(done.stdout).get("members", [])
        return any(each["state"] in ("leader", "follower") and each["name"] == self.address for each in members)

    def create(self, *arguments):
        """Returns the arguments of the printed command."""
        return join_arguments(self.set_up("create", f"--address={self.address}", *(arguments or STORE))["command"])

    def ids(self):
        return {each["name"]: each["id"] for each in self.status()["members"]}

    def settings(self):
        files = filter(Path.is_file, self.directory.iterdir())
        return {path.name: path.read_text().replace(str(self.directory), "") for path in files}


class ClusterSetup(HostsTest):
    def hosts(self, *numbers):
        return [NewHost(self, number) for number in numbers]

    def client_of(self, host):
        pintle("certs", f"--keyring={host.keyring}", "--etcd-client=client", cwd=self.directory)

    def test_three_commands_and_a_restore(self):
        m1, m2, m3 = hosts = self.hosts(1, 2, 3)
        self.assertIn("--role", m1.pintle("cluster", "create", f"--address={m1.address}", status=2))
        for name in ("base", "log/00000001"):  # what a deletion can leave of a series
            (self.directory / "archive" / "1f-0000002e" / name).mkdir(parents=True)
        flags = ("--role=control-plane", f"--archive={self.directory}/archive", "--tls-san=lb.example.com")
        join = m1.create(*flags)
        self.client_of(m1)
        for command in ("put key first", "user add root:secret", "user grant-role root root", "auth enable"):
            m1.etcdctl(*command.split())
        for host in (m2, m3):
            host.set_up(*join)
            self.assertEqual(host.keyring.stat().st_mode & 0o777, 0o600)
            self.assertIn("lb.example.com", host.certified_hosts())
        self.assertEqual(m2.settings(), m3.settings())
        for name in ("keyring", "archive.key"):
            self.assertEqual(m1.settings()[name], m2.settings()[name])
        self.assertEqual(m3.value(), "first")
        self.assertEqual(m3.pintle("kubeconfig").count("server: https://"), 3)
        self.assertFalse(m1.report("cluster", "create", *flags)["changed"])
        self.assertFalse(m2.report("cluster", *join)["changed"])
        self.assertIn("differs from --role", m1.pintle("cluster", "create", "--role=store", status=1))
        wait_for("the archive", lambda: "equal those" in m1.pintle("archive", "verify", status=None))
        self.assertFalse(any(b"first" in path.read_bytes() for path in self.directory.glob("archive/**/*") if path.is_file()))

        m4, = self.hosts(4)
        self.assertIn("the archive holds a cluster", m4.pintle("cluster", "create", f"--address={m4.address}", *flags, status=1))
        self.assertIn("Stop all members", m1.pintle("snapshot", "restore", "--at=latest", status=1))
        for host in hosts:
            host.process.stop()
        self.assertIn("only one member is restored", m2.pintle("snapshot", "restore", "--at=latest", status=1))
        self.assertIn("only member", m2.pintle("snapshot", "restore", "--at=latest", "--alone"))
        m2.process.start()
        m2.wait_for_members(m2.address)
        self.assertIn("member add", m1.pintle("snapshot", "restore", "--at=latest", status=1))
        m1.pintle("member", "add")
        m1.process.start()
        m2.wait_for_members(m1.address, m2.address)
        m3.set_up("join", m2.address)
        self.assertEqual(m3.value(), "first")

    def test_one_command_for_all_machines(self):
        m1, m2, m3 = hosts = self.hosts(1, 2, 3)
        token = self.directory / "token"
        token.write_bytes(b"\xef\xbb\xbf" + pintle("token", "generate").stdout.replace("\n", "\r\n").encode())
        create = ("create", *(host.address for host in hosts), f"--token-file={token}", *STORE)
        untouched = m1.settings()
        self.assertIn("gave up waiting", m1.pintle("cluster", *create, AT_ONCE, status=1))
        self.assertEqual(m1.settings(), untouched)
        with ThreadPoolExecutor() as pool:
            reports = list(pool.map(lambda host: host.set_up(*create), reversed(hosts)))
        self.assertNotIn(token.read_text(encoding="utf-8-sig").strip(), json.dumps(reports))
        self.assertEqual(len(m1.ids()), 3)
        self.client_of(m1)
        m1.etcdctl("put", "key", "first")

        before = m2.ids()
        m1.reimage()
        m1.set_up(*create)
        self.assertEqual([name for name, now in m2.ids().items() if now != before[name]], [m1.address])
        self.assertEqual(m1.etcdctl("get", "key", "--print-value-only"), "first\n")

        before = m1.ids()
        m3.reimage(keeps_data=True)
        self.assertIn("differs from --tls-san", m3.pintle("cluster", *create, "--tls-san=lb", status=1))
        m3.set_up(*create)
        self.assertEqual(m1.ids(), before)

        # Neither a lost disk nor a reimaged machine is a new cluster while the others are down.
        for host in hosts:
            host.process.stop()
        shutil.rmtree(m1.directory / "data")
        self.assertIn("no list of initial members", run(*m1.process.arguments, check=False).stderr)
        self.assertIn("none of its data", m1.pintle("cluster", "create", f"--address={m1.address}", status=1))
        self.assertIn("cluster create", m1.pintle("member", "start-empty", status=1))
        m1.reimage()
        self.assertIn("gave up waiting", m1.pintle("cluster", *create, AT_ONCE, status=1))
        m2.reimage(keeps_data=True)
        self.assertIn("holds a cluster's data", m2.pintle("cluster", "create", f"--address={m2.address}", *STORE, status=1))
        pair = ("cluster", "create", m1.address, m2.address, f"--token-file={token}", *STORE, A_FEW_ROUNDS)
        with ThreadPoolExecutor() as pool:
            for output in pool.map(lambda host: host.pintle(*pair, status=1), (m2, m1)):
                self.assertIn("gave up waiting", output)

    def test_only_a_valid_token_gets_the_keyring(self):
        m1, m2 = self.hosts(1, 2)
        *join, token = m1.create()
        self.client_of(m1)
        untouched = m2.settings()

        def assert_rejected(text):
            self.assertIn("`pintle token create`", m2.pintle("cluster", *join, text, AT_ONCE, status=1))
            self.assertEqual(m2.settings(), untouched)
        self.assertIn("mistyped", m2.pintle("cluster", *join, token[:-1], status=2))
        assert_rejected(pintle("token", "generate").stdout.strip())
        self.assertIn("write", m2.pintle("cluster", *join, token, "--dry-run"))

        # The ID is no secret, and gets nothing without the rest.
        name = token.split(".")[0]
        probe = run("openssl", "s_client", "-connect", f"{m1.address}:2380", "-psk_identity", name, "-psk", "00" * 32,
                    "-quiet", check=False)
        self.assertEqual(probe.stdout, "")
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection((m1.address, 6443))

        key = "/pintle/join-tokens/" + name
        stored = m1.etcdctl("get", key, "--print-value-only", text=False)[:-1]
        self.assertEqual([each["id"] for each in m1.report("token", "list")["tokens"]], [name])
        self.assertIn("no token with that ID", m1.pintle("token", "revoke", "0" * 8, status=1))
        self.assertEqual([m1.report("token", "revoke", token)["changed"] for _ in range(2)], [True, False])
        assert_rejected(token)
        m1.etcdctl("put", key, stdin=stored, text=False)
        self.assertFalse(m1.report("cluster", "create", f"--token={token}")["changed"])
        assert_rejected(token)

        m1.pintle("token", "create", f"--token={token}", "--ttl=1s")
        wait_for("the expiry", lambda: not m1.report("token", "list")["tokens"])
        assert_rejected(token)
        m1.pintle("token", "create", f"--token={token}")
        m2.set_up(*join, token)

    def test_a_rotation_ends_all_tokens_and_the_old_keyring_makes_none(self):
        m1, m2, old = self.hosts(1, 2, 3)
        before = m1.create()

        def fetches_keyring(join):
            return str(m2.keyring) in m2.pintle("cluster", *join, AT_ONCE, "--dry-run", status=None)

        def write_keyring(step):
            pintle("certs", f"--keyring={m1.keyring}", f"--rotate={step}", f"--out={step}", cwd=self.directory)
            shutil.copy(self.directory / step / "keyring", m1.keyring)

        def restart():
            m1.process.stop()
            m1.process.start()
            wait_for("the restart", m1.is_member)
        shutil.copy(m1.keyring, old.keyring)
        old.config.write_text(f"keyring: {old.keyring}\ndata-dir: {m1.directory}/data\n")
        self.assertTrue(fetches_keyring(before))
        write_keyring("start")
        self.assertFalse(fetches_keyring(before))  # the member still runs with the old keyring
        restart()
        self.assertFalse(fetches_keyring(before))
        self.assertIn("is in a key rotation", old.pintle("token", "create", status=1))
        tokens = [join_arguments(m1.pintle("token", "create"))]
        write_keyring("switch")
        restart()
        tokens.append(join_arguments(m1.pintle("token", "create")))
        self.assertTrue(all(map(fetches_keyring, tokens)))
        write_keyring("finish")
        self.assertFalse(any(map(fetches_keyring, tokens)))
        restart()
        self.assertFalse(any(map(fetches_keyring, [before, *tokens])))
        m2.set_up(*join_arguments(m1.pintle("token", "create")))

    def test_a_token_is_in_no_process_list_and_no_error(self):
        m1, m2 = self.hosts(1, 2)
        token = pintle("token", "generate").stdout.strip()
        secret = token.split(".")[1][:-1]
        waiting = Process("join", str(self.directory), m2.machine.inside(
            BINARY, "cluster", "join", m1.address, f"--token={token}", f"--config-file={m2.config}"))
        self.addCleanup(waiting.stop)
        waiting.start()
        waiting.wait_for_log(m1.address)
        self.assertIn(f"--token={token[:9]}***", Path(f"/proc/{waiting.pid()}/cmdline").read_text())
        own = f"--config-file={m1.config}"
        for text in (token, token[:-1]):
            for arguments in ([text], ["--token", text], [f"--quota-backend-bytes={text}"], [f"--config-file={text}"],
                              ["upgrade", "check", "--", f"--listen-client-urls={text}"],
                              ["token", text], ["token", "create", text, "--json"], ["token", "create", f"--token-file={text}"],
                              ["cluster", "join", m2.address, text, own], ["cluster", "join", f"-t{text}"],
                              ["cluster", "create", f"--tls-san={text}", own], ["cluster", "create", f"--role={text}"]):
                done = run(*m1.machine.inside(BINARY, *arguments), check=False)
                self.assertNotEqual(done.returncode, 0, arguments)
                self.assertNotIn(secret, done.stdout + done.stderr, arguments)
        self.assertIn("does not belong in --endpoint", m1.pintle("status", f"--endpoint={token}", status=2))

    def test_the_operators_settings_are_never_dropped(self):
        m1, m2 = self.hosts(1, 2)
        packaged = m1.config.read_text()
        m1.config.write_text(packaged.replace("http://localhost:2379", "http://0.0.0.0:2379"))
        self.assertIn("URLs", m1.pintle("cluster", "create", f"--address={m1.address}", *STORE, status=1))
        m1.config.write_text(packaged)
        credentials = f"--archive-credentials-file={__file__}"
        for flags in (["--archive=relative"], ["--archive=/missing"], ["--archive=none", credentials]):
            m1.pintle("cluster", "create", f"--address={m1.address}", "--role=store", *flags, status=None)
            self.assertEqual(m1.config.read_text(), packaged)
        m1.process.start()
        wait_for("the single member", lambda: m1.status().get("quorum"))
        m1.process.stop()
        join = m1.create()
        self.assertTrue(list(m1.directory.glob("data/set-aside-*/member")))

        m2.config.write_text(m2.config.read_text() + "quota-backend-bytes: 1000000\n")
        self.assertIn("quota-backend-bytes", m2.pintle("cluster", *join, status=1))
        own = f"keyring: {m2.keyring}\ndata-dir: {m2.directory}/data\napi-enabled: false\n"
        m2.config.write_text(own)
        pintle("certs", "--shared", f"--out={m2.directory}")
        self.assertIn("is not this cluster's", m2.pintle("cluster", *join, status=1))
        m2.keyring.unlink()
        m2.set_up(*join)
        self.assertEqual(m2.config.read_text(), own)

    def test_names_and_addresses_stay_with_their_machines(self):
        m1, m2, m3 = self.hosts(1, 2, 3)
        m1.config.write_text(m1.config.read_text().replace("name: default", f"name: {m1.address}"))
        m2.machine.do("sysctl", "net.ipv4.ip_nonlocal_bind=1")
        m2.set_up(*m1.create())
        m3.create()
        self.assertIn("gave up waiting", m3.pintle("cluster", "join", m1.address, AT_ONCE, status=1))

        moved = machines.NETWORK + "22"
        m2.machine.do("ip", "address", "add", moved + "/24", "dev", "eth0")
        self.assertIn("member move", m2.pintle("cluster", "join", m1.address, f"--address={moved}", status=1))
        update = m2.pintle("member", "move", moved).split("`")[1].split()[1:]
        self.client_of(m1)
        m1.etcdctl(*update)
        m2.process.stop()
        m2.process.start()
        wait_for("the new address", lambda: m2.certified_hosts()[0] == moved)
        m1.etcdctl("put", "key", "moved", address=moved)
        self.assertFalse(m2.report("member", "move", moved)["changed"])

    def test_a_keyring_of_one_member_founds_no_second_cluster(self):
        m1, m2, m3 = Host(self, 1), Host(self, 2), NewHost(self, 3)
        pintle("certs", f"m1={m1.machine.address}", cwd=self.directory)
        for host in (m1, m2):
            shutil.copy(self.directory / "m1.keyring", host.keyring)
        m1.process.start()
        m1.wait_for_members("m1")
        m2.pintle("member", "add", f"m2={m2.machine.address}")
        m2.process.start()
        m3.config.write_text(m3.config.read_text() + f"wal-dir: {m3.directory}/wal\n")
        m3.set_up(*join_arguments(m1.pintle("token", "create")))
        for host in (m1, m2, m3):
            host.process.stop()
            for name in ("data", "wal"):
                shutil.rmtree(host.directory / name)
        for host in (m1, m2):  # their keyring lists m1, and the one that a token fetches lists nobody
            host.process.start()
            host.process.wait_for_log("shows that this member's cluster has grown")
        self.assertIn("no list of initial members", run(*m3.process.arguments, check=False).stderr)

    @unittest.skipUnless(shutil.which("strace"), "needs strace")
    def test_a_killed_command_can_be_repeated(self):
        m1, m2 = self.hosts(1, 2)

        def kill_at_each_rename(host, *arguments):
            for count in range(1, 30):
                host.reimage()
                done = run(*host.machine.inside("strace", "-o", "/dev/null", "-e", "trace=/^rename", "-e",
                                                f"inject=/^rename:signal=KILL:when={count}", BINARY, "cluster", *arguments,
                                                f"--config-file={host.config}"), check=False)
                if done.returncode == 0:
                    self.assertGreater(count, 3)
                    return
                yield
            self.fail("the command never ended")
        for _ in kill_at_each_rename(m1, "create", f"--address={m1.address}", *STORE):
            m1.pintle("cluster", "create", f"--address={m1.address}", *STORE)
        join = m1.create()
        self.client_of(m1)
        for _ in kill_at_each_rename(m2, *join):
            m2.pintle("cluster", *join)
            m1.etcdctl("put", "key", "written")
        m2.set_up(*join)
        self.assertEqual(len(m1.ids()), 2)

    def test_a_cluster_with_listed_keyrings_takes_tokens(self):
        m1, _, m3 = self.start_cluster()
        m4, = self.hosts(4)
        root = "--user=root:secret"
        join = join_arguments(m1.pintle("token", "create", root))
        m3.process.stop()
        m1.pintle("member", "remove", "m3", root)
        m4.set_up(*join, root, f"--address={m4.address}")
        self.assertEqual(m4.value(), "first")
        self.assertIn("api.example.com", m4.certified_hosts())
        m4.process.stop()
        self.assertIn("--alone", m4.pintle("snapshot", "restore", __file__, status=1))


if __name__ == "__main__":
    if machines.can_make_them():
        machines.enter()
    main()
