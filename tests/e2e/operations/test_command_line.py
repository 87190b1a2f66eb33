"""Starting as etcd is started: kubeadm's line, systemd, log lines, sockets of all kinds, and what is refused."""

import json
import os
import pty
import re
import signal
import socket
import subprocess
import unittest

from tests.lib import http1
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import Gateway, etcdctl
from tests.lib.member import Member, member_flags, wait_ready
from tests.lib.pki import Authority, client_tls
from tests.lib.processes import BINARY, ROOT, Process, fetch_etcd, free_ports, main, pintle, run, temporary_directory

SILENCE_SECONDS = 4  # several election timeouts, in which systemd must hear nothing


class CommandLine(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)
        self.client, self.peer, self.metrics, self.other = free_ports(4)
        self.url = f"http://127.0.0.1:{self.client}"

    def start(self, *arguments, environment=None, name="m"):
        member = Process(name, self.folder, [BINARY, *arguments])
        member.start({**os.environ, **(environment or {})})
        self.addCleanup(member.stop)
        return member

    def plain(self, *arguments, environment=None):
        return self.start(*member_flags("default", f"{self.folder}/d", self.url, f"http://127.0.0.1:{self.peer}"), *arguments,
                          environment=environment)

    def log(self, member):
        """Every line is JSON."""
        return [json.loads(line) for line in member.log().splitlines()]

    def etcdctl(self, endpoint, *arguments):
        return etcdctl(*arguments, endpoints=endpoint, cwd=self.folder).stdout

    def test_kubeadms_command_line(self):
        authority = Authority(self.folder, "etcd-ca")
        names = "DNS:localhost,DNS:cp1,IP:127.0.0.1"
        server, peer = authority.sign("server", "cp1", names), authority.sign("peer", "cp1", names)
        healthcheck = authority.sign("healthcheck-client", "kube-etcd-healthcheck-client")
        # Order and spelling are kubeadm's; addresses, ports and paths are ours.
        member = self.start(
            f"--advertise-client-urls=https://127.0.0.1:{self.client}", f"--cert-file={server[0]}",
            "--client-cert-auth=true", f"--data-dir={self.folder}/etcd",
            "--experimental-initial-corrupt-check=true", "--experimental-watch-progress-notify-interval=5s",
            f"--initial-advertise-peer-urls=https://127.0.0.1:{self.peer}",
            f"--initial-cluster=cp1=https://127.0.0.1:{self.peer}", f"--key-file={server[1]}",
            f"--listen-client-urls=https://127.0.0.1:{self.client},https://127.0.0.2:{self.client}",
            f"--listen-metrics-urls=http://127.0.0.1:{self.metrics}",
            f"--listen-peer-urls=https://127.0.0.1:{self.peer}", "--name=cp1", f"--peer-cert-file={peer[0]}",
            "--peer-client-cert-auth=true", f"--peer-key-file={peer[1]}",
            f"--peer-trusted-ca-file={authority.ca}", "--snapshot-count=10000",
            f"--trusted-ca-file={authority.ca}")
        metrics = f"http://127.0.0.1:{self.metrics}"
        wait_ready(member, f"https://127.0.0.1:{self.client}", tls=client_tls(healthcheck, authority.ca))
        for path in ("/livez", "/readyz", "/health?serializable=false", "/metrics"):
            self.assertEqual(http1.get(metrics + path).status, 200, path)
        self.assertEqual(http1.get(metrics + "/version").status, 404)
        for address in ("127.0.0.1", "127.0.0.2"):
            self.etcdctl(f"https://{address}:{self.client}", "--cacert", authority.ca, "--cert", healthcheck[0], "--key",
                         healthcheck[1], *(["--insecure-skip-tls-verify"] if address == "127.0.0.2" else []),
                         "put", "a", "b")

    def test_systemd_hears_and_the_log_has_the_lines(self):
        path = os.path.join(self.folder, "notify")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify:
            notify.bind(path)
            notify.settimeout(DEADLINE)
            member = self.plain("--report-version=3.5.17", environment={"NOTIFY_SOCKET": path})
            self.assertEqual(notify.recv(100), b"READY=1")
            messages = [line["msg"] for line in self.log(member)]
            for message in ("published local member to cluster through raft", "enabled capabilities for version",
                            "ready to serve client requests"):
                self.assertIn(message, messages)
            for line in self.log(member):
                self.assertTrue({"level", "ts", "caller", "msg"} <= set(line), line)
            self.assertIn('"etcdserver":"3.5.17"', http1.get(self.url + "/version").text)
            child = member.child
            child.send_signal(signal.SIGTERM)
            self.assertEqual(notify.recv(100), b"STOPPING=1")
            self.assertEqual(child.wait(DEADLINE), -signal.SIGTERM)

    def test_systemd_hears_nothing_while_there_is_no_leader(self):
        ports = free_ports(6)
        urls = [f"http://127.0.0.1:{port}" for port in ports]
        cluster = ",".join(f"m{i}={url}" for i, url in enumerate(urls[:3]))
        members = [self.start(*member_flags(f"m{i}", f"{self.folder}/m{i}.etcd", urls[i + 3], urls[i], cluster), name=f"m{i}")
                   for i in range(3)]
        for member, url in zip(members, urls[3:]):  # each knows its own name then, and will the next time
            wait_ready(member, url)
        for member in members:
            member.stop()
        path = os.path.join(self.folder, "notify")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify:
            notify.bind(path)
            notify.settimeout(SILENCE_SECONDS)
            members[0].start({**os.environ, "NOTIFY_SOCKET": path})
            members[0].wait_for_log("starting an etcd server", 2)
            with self.assertRaises(TimeoutError):
                self.fail(f"{notify.recv(100)} without a leader")
            said = [line["msg"] for line in self.log(members[0])]
            self.assertEqual((said.count("starting an etcd server"), said.count("ready to serve client requests")), (2, 1))
            members[1].start()
            notify.settimeout(DEADLINE)
            self.assertEqual(notify.recv(100), b"READY=1")
            Gateway(urls[3]).put("a", "b")

    def test_logs_are_json_on_a_terminal_too(self):
        for arguments, readable in ((["--election-timeout=1"], False), (["--data-dir=/dev/null/x"], False),
                                    (["--data-dir=/dev/null/x", "--log-format=console"], True)):
            with self.subTest(arguments=arguments):
                ours, theirs = pty.openpty()
                subprocess.run([BINARY, *arguments], stderr=theirs, cwd=self.folder, timeout=DEADLINE, check=False)
                os.close(theirs)
                lines = os.read(ours, 100000).decode().splitlines()
                os.close(ours)
                self.assertTrue(lines)
                for line in lines:
                    self.assertEqual(line.startswith("{"), not readable, line)

    def test_the_lower_of_two_authorities_is_enough(self):
        """An authority that another has signed, alone in the file: for clients and, in both directions, for members. These
        listen by IPv6, too, and who comes by IPv4 still has the address of its certificate."""
        root = Authority(self.folder, "root")
        middle = Authority(self.folder, "middle")
        middle.sign_by(root)
        server = middle.sign("server", "server", "IP:127.0.0.1")
        client = middle.sign("client", "client")
        urls = [f"https://127.0.0.1:{port}" for port in free_ports(6)]
        cluster = ",".join(f"m{i}={url}" for i, url in enumerate(urls[:3]))
        members = [self.start(*member_flags(f"m{i}", f"{self.folder}/m{i}.etcd", urls[i + 3], urls[i], cluster),
                              f"--listen-peer-urls={urls[i].replace('127.0.0.1', everywhere)}",
                              f"--cert-file={server[0]}", f"--key-file={server[1]}", f"--trusted-ca-file={middle.ca}",
                              "--client-cert-auth", f"--peer-cert-file={server[0]}", f"--peer-key-file={server[1]}",
                              f"--peer-trusted-ca-file={middle.ca}", "--peer-client-cert-auth", name=f"m{i}")
                   for i, everywhere in enumerate(("0.0.0.0", "[::]", "127.0.0.1"))]
        for member, url in zip(members, urls[3:]):
            wait_ready(member, url, tls=client_tls(client))
        flags = ["--cacert", middle.ca, "--cert", client[0], "--key", client[1]]
        self.etcdctl(urls[3], *flags, "put", "a", "b")
        for url in urls[3:]:
            self.assertEqual(self.etcdctl(url, *flags, "get", "a", "--print-value-only"), "b\n")

    def test_version_and_help(self):
        done = pintle("--version")
        self.assertRegex(done.stdout, r"^etcd Version: \d+\.\d+\.\d+\nGit SHA: .*\nGo Version: .*\nGo OS/Arch: linux/\w+\n"
                                      r"Pintle Version: pintle-\d+\.\d+\.\d+\+[0-9a-f]{40}\n$")
        for flag in ("-h", "--help"):
            done = pintle(flag)
            self.assertIn("--listen-client-urls 'http://localhost:2379'", done.stdout)

    def test_the_page_about_flags_says_what_help_says(self):
        with open(os.path.join(ROOT, "docs", "etcd-compatibility.md"), encoding="utf-8") as f:
            page = f.read()
        done = pintle("--help")
        rows = re.findall(r"^\| (`.*?) \|", page[page.index("## Ignored flags"):].split("\n## ")[0], re.M)
        written = {name for row in rows for name in re.findall(r"`([a-z0-9-]+)`", row)}
        text = done.stdout[done.stdout.index("\nAccepted but ignored:") + 1:].split("\n\n")[0]
        # Of several spellings the first is the newest.
        helped = set(re.findall(r"(?:^[^ ].*|^ {8}.*)\n  --([a-z0-9-]+) ", text, re.M))
        self.assertTrue(helped)
        self.assertEqual(written, helped)

    def test_unix_sockets_ipv6_and_several_urls(self):
        os.makedirs(f"{self.folder}/run")
        urls = [f"http://127.0.0.1:{self.client}", f"http://[::1]:{self.other}", f"unix://{self.folder}/run/etcd.sock"]
        wait_ready(self.plain("--listen-client-urls=" + ",".join(urls)), self.url)
        for i, url in enumerate(urls):
            self.etcdctl(url, "put", f"k{i}", "v")
        self.assertEqual(self.etcdctl(urls[2], "get", "k", "--prefix", "--keys-only").split(), ["k0", "k1", "k2"])

    def test_http_apart_and_who_may_ask(self):
        apart = f"http://127.0.0.1:{self.other}"
        wait_ready(self.plain(f"--listen-client-http-urls={apart}", "--host-whitelist=127.0.0.1", "--cors=http://a.b:80"), apart)
        self.assertEqual(http1.get(self.url + "/health").status, 404)
        self.etcdctl(self.url, "put", "a", "b")
        rejected = http1.get(apart + "/version", headers={"Host": "evil.com"})
        self.assertEqual(rejected.status, 421)
        self.assertIn('etcd --host-whitelist "evil.com"', rejected.text)
        allowed = http1.get(apart + "/version", headers={"Origin": "http://a.b:80"})
        self.assertEqual(allowed.headers["Access-Control-Allow-Origin"], "http://a.b:80")

    def test_exit_codes_are_etcds(self):
        bad = os.path.join(self.folder, "bad.yml")
        with open(bad, "w", encoding="ascii") as f:
            f.write("max-txn-ops: abc\n")
        here = [f"--data-dir={self.folder}/none", f"--listen-peer-urls=http://127.0.0.1:{self.peer}",
                f"--listen-client-urls=http://127.0.0.1:{self.client}", f"--advertise-client-urls=http://127.0.0.1:{self.client}"]
        secure = [f"--data-dir={self.folder}/none", f"--listen-client-urls=https://127.0.0.1:{self.client}",
                  f"--advertise-client-urls=https://127.0.0.1:{self.client}"]
        cases = [
            (["--bogus"], 2), (["--listen-client-urls=foo"], 2), (["--snapshot-count"], 2), (["--max-txn-ops=abc"], 2),
            (["--initial-cluster-state=bogus"], 2), (["--log-level=bogus"], 2), (["--feature-gates=x=true"], 2),
            (["extra"], 1), (["--config-file=/nonexistent"], 1), (["--config-file=" + bad], 1),
            (["--listen-client-urls=http://127.0.0.1:1"], 1), (["--listen-client-urls=http://example.com:1"], 1),
            (["--election-timeout=100"], 1), (["--logger=bogus"], 1), (["--tls-min-version=TLS1.1"], 1),
            ([*here, "--name=a", f"--initial-cluster=b=http://127.0.0.1:{self.peer}"], 1),
            ([*here, "--auth-token=bogus"], 1),
            (secure, 1),
            ({"ETCD_MAX_TXN_OPS": "abc"}, 1), ({"ETCD_LISTEN_CLIENT_URLS": "foo"}, 1),
            (["--version"], 0), (["--help"], 0),
        ]
        programs = [BINARY, os.path.join(fetch_etcd("3.5"), "etcd")]
        for program in programs:
            for given, code in cases:
                arguments, variables = (given, {}) if isinstance(given, list) else ([], given)
                with self.subTest(program=program, given=given):
                    done = run(program, *arguments, env={**os.environ, **variables}, cwd=self.folder, check=False)
                    self.assertEqual(done.returncode, code, done.stderr[-1000:])

    def test_flags_of_the_beginning_are_ignored_once_there_is_data(self):
        member, gateway = self.plain(), Gateway(self.url)
        wait_ready(member, self.url, data_dir=f"{self.folder}/d")
        before = gateway.put("a", "b")["header"]
        member.stop()
        member = self.plain("--name=renamed", "--initial-cluster-token=another",
                            f"--initial-cluster=someone=http://127.0.0.1:{self.other},else=http://127.0.0.1:{self.metrics}")
        wait_ready(member, self.url)
        self.assertEqual(gateway.get("a"), b"b")
        after = gateway.must("maintenance/status")["header"]
        self.assertEqual((before["cluster_id"], before["member_id"]), (after["cluster_id"], after["member_id"]))
        self.assertTrue([line for line in self.log(member)
                         if line["level"] == "warn" and "ignoring --initial-cluster" in line["msg"]])
        wait_for("its new name", lambda: gateway.must("cluster/member/list")["members"][0]["name"] == "renamed")

    def test_config_file(self):
        path = os.path.join(self.folder, "etcd.conf.yml")
        with open(path, "w", encoding="utf-8") as f:
            f.write(f"name: y1\ndata-dir: {self.folder}/d\nlisten-client-urls: http://127.0.0.1:{self.client}\n"
                    f"advertise-client-urls: http://127.0.0.1:{self.client}\n"
                    f"listen-peer-urls: http://127.0.0.1:{self.peer}\n"
                    f"initial-advertise-peer-urls: http://127.0.0.1:{self.peer}\n"
                    f"initial-cluster: y1=http://127.0.0.1:{self.peer}\nclient-transport-security:\n  cert-file:\n"
                    f"log-outputs: [{self.folder}/out.log]\nsnapshot-count: 10000\n"
                    "experimental-watch-progress-notify-interval: 5000000000\nno-such-key: {a: b}\n")
        wait_ready(self.start(environment={"ETCD_CONFIG_FILE": path, "ETCD_NAME": "ignored"}), self.url)
        self.assertEqual(Gateway(self.url).must("cluster/member/list")["members"][0]["name"], "y1")
        with open(f"{self.folder}/out.log", encoding="utf-8") as f:
            text = f.read()
        self.assertIn("snapshot-count has no effect", text)
        self.assertIn("unknown key 'no-such-key' is ignored", text)

    def test_a_member_of_a_live_etcd_is_not_joined(self):
        etcd = Member(self.folder, "real")
        self.addCleanup(etcd.stop)
        etcd.start(program=os.path.join(fetch_etcd("3.5"), "etcd"))
        member = self.plain("--initial-cluster-state=existing",
                            f"--initial-cluster=default=http://127.0.0.1:{self.peer},real={etcd.peer_url}")
        wait_for("the refusal", lambda: member.pid() is None)
        last = self.log(member)[-1]
        self.assertEqual(last["level"], "fatal")
        self.assertIn(f"an etcd member is listening at 127.0.0.1:{etcd.peer_port}", last["error"])
        self.assertIn("pintle migrate", last["error"])

    def test_a_member_that_drops_a_connection_is_not_taken_for_etcd(self):
        with socket.create_server(("127.0.0.1", self.other)) as listener:
            listener.settimeout(DEADLINE)
            member = self.plain("--initial-cluster-state=existing",
                                f"--initial-cluster=default=http://127.0.0.1:{self.peer},other=http://127.0.0.1:{self.other}")
            for _ in range(4):
                with listener.accept()[0] as connection:
                    if connection.recv(4096).startswith(b"GET "):
                        connection.sendall(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")
        self.assertIsNotNone(member.pid(), member.log())


if __name__ == "__main__":
    main()
