"""Clients of the façade that are there while members are replaced, and what they were promised.

Each writer counts in a ConfigMap of its own, each update guarded by the resourceVersion before. It does what controllers do:
where nobody listens it asks the next member, and where a connection breaks it reads what has become of its update. Any answer
that is no success is a failure. Each watch tells all counts; when it ends it goes on at the next member from what it saw last.
finish() wants every acknowledged count in every watch once and in order, and the last one from every member."""

import contextlib
import json
import threading
import time
from typing import Any

from cluster import ClusterError
from tests.lib import http1
from tests.lib.deadline import DEADLINE, wait_for

COLLECTION = "/api/v1/namespaces/default/configmaps"


class FacadeLoad:
    def __init__(self, urls: list[str], writers: int = 3) -> None:
        self.urls = urls
        self.names = [f"count-{i}" for i in range(writers)]
        self.failures: list[str] = []
        self.written = dict.fromkeys(self.names, 0)  # acknowledged
        self.seen: list[dict[str, list[int]]] = [{name: [] for name in self.names} for _ in self.urls]
        self.ending = threading.Event()  # for writers
        self.ended = threading.Event()  # for watches
        self.writers = [threading.Thread(target=self.guarded, args=(self.write, i), daemon=True) for i in range(writers)]
        self.watches = [threading.Thread(target=self.guarded, args=(self.watch, i), daemon=True)
                        for i in range(len(self.urls))]
        for thread in self.writers + self.watches:
            thread.start()

    def guarded(self, work: Any, i: int) -> None:
        try:
            work(i)
        except Exception as error:  # the end of a thread would go unnoticed
            self.failures.append(f"{work.__name__} {i}: {error!r}")

    def ask(self, member: int, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        with http1.Connection(self.urls[member]) as connection:
            answer = connection.request(method, path, body)
        return answer.status, answer.json

    def read(self, i: int, name: str) -> tuple[int, dict[str, Any] | None]:
        """The object, or None where there is none yet, and the member that said so."""
        deadline = time.monotonic() + DEADLINE
        while True:
            try:
                status, found = self.ask(i, "GET", f"{COLLECTION}/{name}")
                if status not in (200, 404):
                    self.failures.append(f"GET {name}: {status} {found}")
                elif status == 200:
                    return i, found
                return i, None
            except http1.ERRORS:  # reading may be tried again
                if time.monotonic() > deadline:
                    raise
                i = (i + 1) % len(self.urls)
                time.sleep(0.02)

    def write(self, i: int) -> None:
        name = self.names[i]
        place = i
        known: dict[str, Any] | None = None
        unsure = 0  # the count of which nobody said what has become of it
        while not self.ending.is_set():
            count = self.written[name] + 1
            body = known or {"metadata": {"name": name}}
            body["data"] = {"count": str(count)}
            method, path = ("PUT", f"{COLLECTION}/{name}") if known else ("POST", COLLECTION)
            try:
                status, answer = self.ask(place, method, path, body)
            except ConnectionRefusedError:
                place = (place + 1) % len(self.urls)
                time.sleep(0.02)
                continue
            except http1.ERRORS:
                status, answer = 0, None
                unsure = count
            if status in (200, 201):
                known = answer
                self.written[name] = count
                place = (place + count % 2) % len(self.urls)
                time.sleep(0.005)
                continue
            if status != 0 and not (status == 409 and unsure == count):  # it may have arrived after all, and late
                self.failures.append(f"{method} {name} {count}: {status} {answer}")
            place, known = self.read((place + 1) % len(self.urls), name)
            if known and known["data"]["count"] == str(count):
                self.written[name] = count

    def watch(self, i: int) -> None:
        place = i
        version = "1"
        while not self.ended.is_set():
            connection = http1.Connection(self.urls[place])
            try:
                answer = connection.open("GET", f"{COLLECTION}?watch=1&resourceVersion={version}&timeoutSeconds=5")
                if answer.status != 200:
                    self.failures.append(f"watch {i}: {answer.status} {answer.read()!r}")
                    return
                for line in answer:
                    event = json.loads(line)
                    if event["type"] not in ("ADDED", "MODIFIED"):
                        self.failures.append(f"watch {i}: {line!r}")
                        return
                    version = event["object"]["metadata"]["resourceVersion"]
                    name = event["object"]["metadata"]["name"]
                    if name in self.names:
                        self.seen[i][name].append(int(event["object"]["data"]["count"]))
            except (*http1.ERRORS, ValueError):  # a line that was cut off was not told
                time.sleep(0.02)
            finally:
                connection.close()
            place = (place + 1) % len(self.urls)

    def acks(self) -> int:
        return sum(self.written.values())

    def finish(self) -> None:
        """AssertionError says what was promised and did not hold."""
        self.ending.set()
        for thread in self.writers:
            thread.join(DEADLINE)
        whole = {name: list(range(1, count + 1)) for name, count in self.written.items()}
        with contextlib.suppress(ClusterError):  # the assertions below say what is missing
            wait_for("the watches", lambda: self.failures or all(seen == whole for seen in self.seen))
        self.ended.set()
        for thread in self.watches:
            thread.join(DEADLINE)
        assert not self.failures, self.failures[:5]
        for i, seen in enumerate(self.seen):
            for name, counts in seen.items():
                wrong = next((k for k, (a, b) in enumerate(zip(counts + [0], whole[name] + [0])) if a != b), None)
                assert wrong is None, f"watch {i} of {name} told {counts[wrong:][:3]} where {whole[name][wrong:][:3]} was written"
        for member in range(len(self.urls)):
            for name, count in self.written.items():
                _, found = self.read(member, name)
                assert found and found["data"]["count"] == str(count), f"{name} was {count}, member {member} says {found}"
        print(f"  ok: {self.acks()} guarded updates through the façade, each told by {len(self.urls)} watches")
