"""Clients of the Kubernetes API on several machines that go on whatever happens there, and remember what they saw."""

import contextlib
import json
import threading
import time
from collections.abc import Iterable

from tests.lib import http1
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.machines import Machine
from tests.lib.pki import issued_tls
from tests.lib.processes import KUBECTL, run

MAPS = "/api/v1/namespaces/default/configmaps"
RETRY_SECONDS = 5  # for clients that then try another member


class Api:
    """One client's requests, to whichever machine answers. `machines` may change meanwhile."""

    def __init__(self, machines: list[Machine]) -> None:
        self.machines = machines
        self.next = 0

    def connect(self, machine: Machine, timeout: float) -> http1.Connection:
        raise NotImplementedError

    @contextlib.contextmanager
    def open(self, method: str, path: str, body: object = None, timeout: float = DEADLINE):
        """The response, to be read; or one of http1.ERRORS, and then the next request goes to another member."""
        try:
            with self.connect(self.machines[self.next % len(self.machines)], timeout) as connection:
                yield connection.open(method, path, body)
        except http1.ERRORS:
            self.next += 1
            raise

    def ask(self, method: str, path: str, body: object = None, timeout: float = DEADLINE) -> tuple[int, dict]:
        with self.open(method, path, body, timeout) as answer:
            text = answer.read()
        if answer.status >= 500 or answer.status == 429:
            self.next += 1
        return answer.status, json.loads(text)


class SecureApi(Api):
    """By TLS, with a client's certificate: the beginning of its files' names."""

    def __init__(self, machines: list[Machine], stem: str) -> None:
        super().__init__(machines)
        self.context = issued_tls(stem)

    def connect(self, machine: Machine, timeout: float) -> http1.Connection:
        return http1.Connection(f"https://{machine.address}:6443", self.context, timeout=timeout)


class LocalApi(Api):
    """As a program on the machine itself sees it: plain HTTP on loopback."""

    def connect(self, machine: Machine, timeout: float) -> http1.Connection:
        connection = http1.Connection("http://127.0.0.1:6443", timeout=timeout)
        with machine.entered():
            connection.raw.connect()
        return connection


class Writer(threading.Thread):
    """Makes objects one after the other, and remembers which of them it was told are there."""

    def __init__(self, api: Api) -> None:
        super().__init__(daemon=True)
        self.api = api
        self.made: list[str] = []
        self.stopped = False
        self.longest = 0.0

    def run(self) -> None:
        number = 0
        last = time.monotonic()
        while not self.stopped:
            name = f"n{number}"
            try:
                status, _ = self.api.ask("POST", MAPS, {"metadata": {"name": name, "labels": {"by": "writer"}}}, RETRY_SECONDS)
            except (*http1.ERRORS, ValueError):
                time.sleep(0.01)  # no member may be listening
                continue
            if status in (201, 409):  # 409: an earlier attempt went through
                self.made.append(name)
                number += 1
                self.longest = max(self.longest, time.monotonic() - last)
                last = time.monotonic()


class Informer(threading.Thread):
    """Lists once, and then watches from where it was, over whatever breaks."""

    def __init__(self, api: Api) -> None:
        super().__init__(daemon=True)
        self.api = api
        self.seen: list[str] = []
        self.stopped = False
        self.problems: list[str] = []
        self.version = ""

    def run(self) -> None:
        while not self.stopped:
            try:
                if not self.version:
                    _, answer = self.api.ask("GET", MAPS + "?labelSelector=by%3Dwriter", timeout=RETRY_SECONDS)
                    self.version = answer["metadata"]["resourceVersion"]
                    self.seen += [item["metadata"]["name"] for item in answer["items"]]
                with self.api.open("GET", f"{MAPS}?watch=1&allowWatchBookmarks=1&labelSelector=by%3Dwriter"
                                   f"&resourceVersion={self.version}", timeout=RETRY_SECONDS) as stream:
                    self.follow(stream)
            except (*http1.ERRORS, ValueError, KeyError):
                time.sleep(0.01)
                self.api.next += 1

    def follow(self, stream: Iterable[bytes]) -> None:
        for line in stream:
            event = json.loads(line)
            if event["type"] == "ERROR" and event["object"]["code"] == 503:  # a member without a leader
                self.api.next += 1
                return
            if event["type"] == "ERROR":
                self.problems.append(str(event))
                self.stopped = True
            if self.stopped:
                return
            self.version = event["object"]["metadata"]["resourceVersion"]
            if event["type"] == "ADDED":
                self.seen.append(event["object"]["metadata"]["name"])


class Kubectl(threading.Thread):
    """`kubectl get`, again and again, on one machine after the other."""

    def __init__(self, machines: list[Machine]) -> None:
        super().__init__(daemon=True)
        self.machines = machines
        self.answers = 0
        self.stopped = False

    def run(self) -> None:
        turn = 0
        while not self.stopped:
            machine = self.machines[turn % len(self.machines)]
            done = run(*machine.inside(KUBECTL, "--server=http://127.0.0.1:6443", f"--request-timeout={RETRY_SECONDS}s", "get",
                                       "namespaces"), check=False)
            self.answers += done.returncode == 0
            turn += 1


def check_all_seen(writer: Writer, informer: Informer) -> str:
    """Waits for the informer and stops it. Nothing acknowledged is lost, and no event; a line about it."""
    last = writer.made[-1:]  # events come in order
    wait_for(f"the informer to see {last}", lambda: informer.stopped or set(last) <= set(informer.seen))
    informer.stopped = True
    assert not informer.problems, informer.problems
    assert len(set(informer.seen)) == len(informer.seen), "an event came twice"
    missed = sorted(set(writer.made) - set(informer.seen))
    assert not missed, f"at version {informer.version}, the watcher has missed {len(missed)} events, such as {missed[:5]}"
    _, answer = writer.api.ask("GET", MAPS + "?labelSelector=by%3Dwriter")
    there = {item["metadata"]["name"] for item in answer["items"]}
    assert set(writer.made) <= there, "acknowledged, and lost"
    return f"{len(there)} objects; the longest wait for a write was {writer.longest:.1f} s"
