"""Writers and watchers of ConfigMaps that behave like controllers, and the check of what the watchers received."""

import collections
import contextlib
import json
import random
import threading

from tests.lib import http1
from tests.lib.api import Api

PATH = "/api/v1/namespaces/default/configmaps"
# The query, and what it selects.
SELECTORS = {
    "": lambda metadata: True,
    "labelSelector=color%3Dred": lambda metadata: metadata["labels"]["color"] == "red",
    "fieldSelector=metadata.name%3Dc0": lambda metadata: metadata["name"] == "c0",
}
PAUSE_SECONDS = 0.01  # between a client's steps
MOVE_ON_SECONDS = 3  # from a paused member to another

Event = collections.namedtuple("Event", "revision type name data")
# The objects as of the revision `start`, then all events and bookmarks of the watches that continued from there.
Session = collections.namedtuple("Session", "selector start objects events")


def events_of(response):
    for line in response:
        if not line.endswith(b"\n"):
            return  # cut off by a kill
        frame = json.loads(line)
        metadata = frame["object"]["metadata"]
        yield Event(int(metadata.get("resourceVersion", 0)), frame["type"], metadata.get("name"), frame["object"].get("data"))


def expected_events(changes, selector):
    """`changes`: (revision, key, object or None), as the store has them."""
    selected = {}
    for revision, key, value in changes:
        name = key.rsplit("/", 1)[1]
        before = selected.pop(name, None)
        if value and SELECTORS[selector](value["metadata"]):
            selected[name] = value["data"]
            yield Event(revision, "MODIFIED" if before else "ADDED", name, value["data"])
        elif before:
            yield Event(revision, "DELETED", name, before)


class KubeWatchLoad:
    def __init__(self, urls):
        self.urls = urls
        self.sessions = []
        self.errors = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=[step]) for step in [self.write] * 2 + [self.follow] * 5]
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def repeat(self, step):
        try:
            while not self.stopping.wait(PAUSE_SECONDS):
                with contextlib.suppress(*http1.ERRORS):
                    step()
        except Exception as error:
            self.errors.append(error)

    @contextlib.contextmanager
    def request(self, target):
        with http1.stream("GET", random.choice(self.urls) + PATH + target, timeout=MOVE_ON_SECONDS) as response:
            if response.status != 200:
                raise ConnectionError(f"status {response.status}")
            yield response

    def write(self):
        name, api = f"c{random.randrange(4)}", Api(random.choice(self.urls), timeout=MOVE_ON_SECONDS)
        if random.random() < 0.2:
            api.response("DELETE", f"{PATH}/{name}")
            return
        applied = {"apiVersion": "v1", "kind": "ConfigMap", "data": {"n": str(random.random())},
                   "metadata": {"name": name, "labels": {"color": random.choice(["red", "blue"])}}}
        api.response("PATCH", f"{PATH}/{name}?fieldManager=load", applied, {"Content-Type": "application/apply-patch+yaml"})

    def watch(self, query):
        return self.request(f"?watch=1&allowWatchBookmarks=true&timeoutSeconds=1&{query}")

    def begin_with_list(self, selector):
        with self.request(f"?{selector}") as response:
            listed = json.load(response)
        objects = {item["metadata"]["name"]: item["data"] for item in listed["items"]}
        return Session(selector, int(listed["metadata"]["resourceVersion"]), objects, [])

    def begin_with_initial_events(self, selector):
        with self.watch(f"sendInitialEvents=true&resourceVersionMatch=NotOlderThan&{selector}") as response:
            objects, events = {}, events_of(response)
            for event in events:
                if event.type == "BOOKMARK":
                    return Session(selector, event.revision, objects, [each for each in events if each.type != "ERROR"])
                objects[event.name] = event.data
        raise ConnectionError("the watch ended before its initial events did")

    def follow(self):
        session = random.choice([self.begin_with_list, self.begin_with_initial_events])(random.choice(list(SELECTORS)))
        self.sessions.append(session)
        while random.random() < 0.9 and not self.stopping.is_set():
            cursor = session.events[-1].revision if session.events else session.start
            with contextlib.suppress(*http1.ERRORS), self.watch(f"resourceVersion={cursor}&{session.selector}") as response:
                for event in events_of(response):
                    if event.type == "ERROR":
                        return  # compacted: relist
                    session.events.append(event)
                    if random.random() < 0.05:
                        break

    def check(self, test, changes):
        """Returns the number of events of each type."""
        test.assertEqual(self.errors, [])
        expected = {selector: list(expected_events(changes, selector)) for selector in SELECTORS}
        for selector, start, objects, events in self.sessions:
            newest = {event.name: event for event in expected[selector] if event.revision <= start}
            test.assertEqual(objects, {name: event.data for name, event in newest.items() if event.type != "DELETED"})
            revisions = [start] + [event.revision for event in events]
            test.assertEqual(revisions, sorted(set(revisions)))
            test.assertEqual([event for event in events if event.type != "BOOKMARK"],
                             [event for event in expected[selector] if start < event.revision <= revisions[-1]])
        return collections.Counter(event.type for session in self.sessions for event in session.events)
