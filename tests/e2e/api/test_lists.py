"""A hundred thousand objects of one kind, listed and watched by several clients at once, and what that takes of memory;
watches by WebSocket."""

import contextlib
import http.client
import json
import threading

from tests.e2e.harness import ClusterTest, main
from tests.lib.http2 import Connection
from tests.lib.websocket import WebSocket

MAPS = "/api/v1/namespaces/default/configmaps"
COUNT = 100_000
AT_ONCE = 8
# Eight lists of 60 MB; nothing holds more of one than a piece or two. What is kept is messages in protobuf: 32 MiB.
MOST_KB = 64 << 10
STREAMED = "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"


def field(tag, value):
    length, size = b"", len(value)
    while size > 127:
        length, size = length + bytes([size & 127 | 128]), size >> 7
    return tag + length + bytes([size]) + value


def fields(message):
    """(number, value) of a message whose fields all have a length."""
    at = 0
    while at < len(message):
        number, at = message[at] >> 3, at + 1
        length = shift = 0
        while True:
            length |= (message[at] & 127) << shift
            shift, at = shift + 7, at + 1
            if message[at - 1] < 128:
                break
        yield number, message[at:at + length]
        at += length


class ListsTest(ClusterTest):
    members = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for first in range(0, COUNT, 100):
            puts = b""
            for i in range(first, first + 100):
                value = json.dumps({"kind": "ConfigMap", "apiVersion": "v1", "metadata": {"name": f"m{i}"},
                                    "data": {"k": f"{i} " * 70}}, separators=(",", ":")).encode()
                put = field(b"\x0a", f"/registry/configmaps/default/m{i}".encode()) + field(b"\x12", value)
                puts += field(b"\x12", field(b"\x12", put))
            with Connection(cls.cluster.layout["client"][0]) as c:
                c.call(1, "/etcdserverpb.KV/Txn", puts)
                c.answer(1)
        cls.api = cls.cluster.layout["api"][0]

    def rss(self):
        with open(f"/proc/{self.cluster.members[0].pid()}/status", encoding="ascii") as f:
            return int(next(line for line in f if line.startswith("VmRSS")).split()[1])

    def get(self, query="", accept="application/json", read=lambda answer: answer.read()):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.api, timeout=60)) as connection:
            connection.request("GET", MAPS + query, headers={"Accept": accept})
            with connection.getresponse() as answer:
                return read(answer)

    def at_once(self, work):
        """work() by many; the most that the member has grown meanwhile."""
        before, errors = self.rss(), []

        def run():
            try:
                work()
            except Exception as error:  # a thread's own would be lost
                errors.append(error)
        threads = [threading.Thread(target=run) for _ in range(AT_ONCE)]
        for thread in threads:
            thread.start()
        most = before
        while any(thread.is_alive() for thread in threads):
            most = max(most, self.rss())
            threads[0].join(0.01)
        self.assertEqual(errors, [])
        print(f"{most - before >> 10} MiB more", end=" ")
        self.assertLess(most - before, MOST_KB)

    def test_lists_in_json(self):
        self.assertEqual(len(json.loads(self.get())["items"]), COUNT)
        self.at_once(self.get)

    def test_lists_in_protobuf(self):
        answer = self.get(accept="application/vnd.kubernetes.protobuf")
        self.assertEqual(answer[:4], b"k8s\0")
        envelope = dict(fields(answer[4:]))
        self.assertEqual(sum(number == 2 for number, _ in fields(envelope[2])), COUNT)
        self.at_once(lambda: self.get(accept="application/vnd.kubernetes.protobuf"))

    def test_watches_that_begin_with_a_list(self):
        def count_events(answer):
            count = 0
            while (event := json.loads(answer.readline()))["type"] == "ADDED":
                count += 1
            return count, event
        count, last = self.get("?watch=true" + STREAMED, read=count_events)
        self.assertEqual((count, last["type"]), (COUNT, "BOOKMARK"))
        self.assertEqual(last["object"]["metadata"]["annotations"]["k8s.io/initial-events-end"], "true")
        self.at_once(lambda: self.get("?watch=true&timeoutSeconds=5" + STREAMED))

    def test_watch_by_websocket(self):
        with WebSocket(self.cluster.api_url(0), MAPS + "?watch=true&fieldSelector=metadata.name%3Dm7",
                       {"Sec-WebSocket-Protocol": "base64.binary.k8s.io"}) as watch:
            self.assertEqual((watch.status, watch.headers["sec-websocket-protocol"]), (101, "base64.binary.k8s.io"))
            self.assertEqual(json.loads(watch.message())["object"]["metadata"]["name"], "m7")
            self.cluster.kubectl("label", "configmap", "m7", "seen=yes")
            event = json.loads(watch.message())
            self.assertEqual((event["type"], event["object"]["metadata"]["labels"]), ("MODIFIED", {"seen": "yes"}))
        for headers, status in (({"Sec-WebSocket-Version": "12"}, 400), ({"Origin": "http://example.com"}, 403)):
            with WebSocket(self.cluster.api_url(0), MAPS + "?watch=true", headers) as refused:
                self.assertEqual(refused.status, status)


if __name__ == "__main__":
    main()
