"""The audit log has the event of every request that was answered, after kill -9 and across rotations, and no body that the
policy excludes. tests/upstream/apiserver/audit_events.py compares the events themselves with kube-apiserver's."""

import base64
import collections
import concurrent.futures
import contextlib
import datetime
import itertools
import json
import signal
import subprocess
import threading
import time
import unittest
from pathlib import Path

from tests.lib import http1
from tests.lib.api import CORE
from tests.lib.deadline import DEADLINE
from tests.lib.member import Member
from tests.lib.processes import main, temporary_directory
from tests.lib.protobuf import bytes_field

MAPS, SECRETS = CORE + "/configmaps", CORE + "/secrets"
JSON, MERGE, APPLY = "application/json", "application/merge-patch+json", "application/apply-patch+yaml"
EVERYTHING = [{"level": "RequestResponse"}]


def config_map(name, text=""):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"k": text}}


class AuditLog(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = Path(temporary_directory(self.addCleanup))
        self.log = self.directory / "audit" / "audit.log"
        self.log.parent.mkdir()
        self.member = Member(self.directory, api=True)
        self.numbers = itertools.count()
        self.answered = []  # the User-Agents, which no two requests share

    def start(self, rules, *flags, path=None):
        """Without rules, there is no policy. The standard output is a pipe, as in a container, and is copied to the log."""
        if rules:
            policy = self.directory / "policy"
            policy.write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": rules}))
            flags = (*flags, f"--api-audit-policy-file={policy}")
        command = self.member.command("--unsafe-no-fsync", f"--api-audit-log-path={path or self.log}", *flags)
        with open(self.member.process.log_file, "ab") as errors:
            child = self.member.process.child = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors)
        with child.stdout, open(self.log if path else self.directory / "stdout", "ab") as copy:
            self.copier = subprocess.Popen(["cat"], stdin=child.stdout, stdout=copy)
        self.addCleanup(self.kill)
        self.member.wait_ready()

    def kill(self):
        self.member.stop(signal.SIGKILL)
        self.copier.wait(DEADLINE)

    def request(self, connection, method, path, body=None, media=JSON, accept=JSON):
        agent = f"test/{next(self.numbers)}"
        response = connection.request(method, path, body, {"Content-Type": media, "Accept": accept, "User-Agent": agent})
        self.answered.append(agent)
        return response.status

    def load(self, is_enough, texts=("",) * 4, reads=True):
        """A client for each text. The one that finds `is_enough()` after a response kills the member while the others work."""
        killed, deadline = threading.Event(), time.monotonic() + DEADLINE

        def client(text):
            with self.member.api.connect() as connection:
                while True:
                    self.assertLess(time.monotonic(), deadline)
                    name = f"c{next(self.numbers)}"
                    for status, *request in (
                            (201, "POST", MAPS, config_map(name, text)), (409, "POST", MAPS, config_map(name, text)),
                            *([(200, "GET", MAPS)] if reads else []), (200, "GET", SECRETS), (200, "DELETE", f"{MAPS}/{name}")):
                        try:
                            self.assertEqual(self.request(connection, *request), status)
                        except http1.ERRORS:
                            return self.assertTrue(killed.is_set())
                        if is_enough():
                            killed.set()
                            self.member.process.child.send_signal(signal.SIGKILL)
        with concurrent.futures.ThreadPoolExecutor(len(texts)) as pool:
            list(pool.map(client, texts))
        self.kill()

    def events(self):
        """Of all files. A kill may cut a line short, which must not spoil the next."""
        found = []
        for line in (line for file in self.log.parent.iterdir() for line in file.read_bytes().splitlines()):
            with contextlib.suppress(ValueError):
                found.append(json.loads(line))
        return found

    def assert_logged_once(self, *stages):
        counts = collections.Counter((event.get("userAgent"), event["stage"]) for event in self.events())
        self.assertEqual({key: counts[key] for key in itertools.product(self.answered, stages) if counts[key] != 1}, {})

    def test_a_kill_loses_no_event_of_a_file(self):
        for requests in (200, 400, 600):
            self.start(EVERYTHING)
            self.load(lambda requests=requests: len(self.answered) >= requests)
        self.assert_logged_once("RequestReceived", "ResponseComplete")

    def test_a_kill_loses_no_event_of_the_standard_output(self):
        for requests in (200, 400, 600):
            self.start(EVERYTHING, path="-")
            self.load(lambda requests=requests: len(self.answered) >= requests)
        self.assert_logged_once("RequestReceived", "ResponseComplete")

    def test_a_kill_loses_no_event_without_a_policy(self):
        self.start(None)
        self.load(lambda: len(self.answered) >= 200, reads=False)
        counts = collections.Counter(event.get("userAgent") for event in self.events())
        self.assertEqual([agent for agent in self.answered if counts[agent] != 1], [])

    def test_a_line_that_a_kill_cut_short_does_not_spoil_the_next(self):
        self.log.write_text('{"kind":"Event","apiVer')
        self.start([{"level": "Metadata", "resources": [{"group": "", "resources": ["configmaps"]}]}])
        with self.member.api.connect() as connection:
            self.request(connection, "GET", MAPS)
        self.assert_logged_once("RequestReceived", "ResponseComplete")

    def test_fast_rotations_lose_no_event(self):
        self.start(EVERYTHING, "--api-audit-log-maxsize=1")
        # A large event fills a file, so the small one that waits behind it starts the next.
        self.load(lambda: len(list(self.log.parent.iterdir())) > 100, ("x" * 530_000,) * 2 + ("",) * 2, reads=False)
        self.assert_logged_once("RequestReceived", "ResponseComplete")

    def test_a_rotation_replaces_no_file_of_the_same_millisecond(self):
        self.start(EVERYTHING, "--api-audit-log-maxsize=1")
        now = datetime.datetime.now(datetime.UTC)
        times = (now + datetime.timedelta(milliseconds=i) for i in range(3000))
        earlier = [self.log.with_name(f"audit-{each:%Y-%m-%dT%H-%M-%S}.{each.microsecond // 1000:03}.log") for each in times]
        for file in earlier:
            file.write_text("earlier")
        with self.member.api.connect() as connection:
            for name in "ab":
                self.assertEqual(self.request(connection, "POST", MAPS, config_map(name, "x" * 530_000)), 201)
        self.assertEqual([file.name for file in earlier if file.read_text() != "earlier"], [])
        self.assert_logged_once("RequestReceived", "ResponseComplete")

    def send_in_every_way(self, connection, text):
        """`text` is in a Secret, in every request that can carry one and in every response."""
        encoded = base64.b64encode(text.encode()).decode()
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "stringData": {"k": text}}
        wire = b"k8s\0" + bytes_field(1, bytes_field(1, b"v1") + bytes_field(2, b"Secret")) + bytes_field(
            2, bytes_field(1, bytes_field(1, b"s")) + bytes_field(2, bytes_field(1, b"k") + bytes_field(2, text.encode())))
        one = SECRETS + "/s"
        for status, *request in (
                (201, "POST", SECRETS, secret), (409, "POST", SECRETS, secret), (200, "PUT", one, secret),
                (200, "PUT", one, f"metadata: {{name: s}}\ndata: {{k: {encoded}}}\n".encode(), "application/yaml"),
                (200, "PUT", one, wire, "application/vnd.kubernetes.protobuf"),
                (200, "PATCH", one, {"stringData": {"m": text}}, MERGE),
                (200, "PATCH", one, [{"op": "add", "path": "/data/j", "value": encoded}], "application/json-patch+json"),
                (200, "PATCH", one + "?fieldManager=m&force=true", secret, APPLY),
                (400, "POST", SECRETS, json.dumps(secret).encode()[:-1]), (415, "POST", SECRETS, secret, "text/plain"),
                (413, "POST", SECRETS, {**secret, "padding": "x" * (3 << 20)}),
                (422, "PUT", one, {**secret, "type": "other"}), (200, "GET", one), (200, "GET", SECRETS),
                (200, "GET", SECRETS + "?includeObject=Object", None, JSON, JSON + ";as=Table;g=meta.k8s.io;v=v1"),
                (200, "GET", SECRETS + "?watch=true&timeoutSeconds=1"), (200, "DELETE", SECRETS),
                # Another rule applies to these, but the text is not in any object that the server decodes.
                (400, "POST", MAPS, secret), (400, "PUT", MAPS + "/c", secret),
                (404, "DELETE", MAPS + "/c", {"stringData": {"k": text}}), (404, "GET", MAPS + "/c", secret),
                (404, "POST", CORE + "/secret", secret),
                (201, "POST", MAPS + "?dryRun=All", {**config_map("c"), "stringData": {"k": text}})):
            with self.subTest(str(request)[:100]):
                with contextlib.suppress(*[OSError] if status == 413 else []):  # the server need not read the rest
                    self.assertEqual(self.request(connection, *request), status)
                connection.close()

    def assert_absent(self, text):
        forms = (text, base64.b64encode(text.encode()).decode())
        events = (json.loads(line) for line in self.log.read_text().splitlines() if any(each in line for each in forms))
        self.assertEqual([f"{each['verb']} {each['requestURI']}" for each in events], [])

    def test_a_body_that_the_policy_excludes_is_not_logged(self):
        for level in ("None", "Metadata"):
            with self.subTest(level):
                self.start([{"level": level, "resources": [{"group": "", "resources": ["secrets"]}]}, *EVERYTHING])
                with self.member.api.connect() as connection:
                    self.send_in_every_way(connection, "excluded-" + level)
                    self.request(connection, "POST", MAPS + "?dryRun=All", config_map("c", "included-" + level))
                self.kill()
                self.assertIn("included-" + level, self.log.read_text())
                self.assert_absent("excluded-" + level)

    def test_no_body_is_logged_without_a_policy(self):
        self.start(None)
        with self.member.api.connect() as connection:
            self.send_in_every_way(connection, "excluded")
        self.assertIn('"secrets"', self.log.read_text())
        self.assert_absent("excluded")

    def test_the_level_request_logs_no_response(self):
        self.start([{"level": "None", "verbs": ["create"]}, {"level": "Request"}])
        with self.member.api.connect() as connection:
            for status, *request in (
                    (201, "POST", MAPS, config_map("c", "excluded")), (200, "GET", MAPS + "/c"), (200, "GET", MAPS),
                    (200, "PATCH", MAPS + "/c", {"data": {"m": "included"}}, MERGE), (200, "DELETE", MAPS)):
                self.assertEqual(self.request(connection, *request), status)
        self.assertIn("included", self.log.read_text())
        self.assert_absent("excluded")


if __name__ == "__main__":
    main()
