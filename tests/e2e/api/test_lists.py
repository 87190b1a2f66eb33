"""A hundred thousand objects of one kind, listed and watched by several clients at once, and what that takes of memory;
watches by WebSocket."""

import concurrent.futures
import json
import time

from tests.lib import http1
from tests.lib.cluster import ClusterTest
from tests.lib.http2 import Connection
from tests.lib.processes import main
from tests.lib.protobuf import bytes_field
from tests.lib.websocket import WebSocket

MAPS = "/api/v1/namespaces/default/configmaps"
COUNT = 100_000
AT_ONCE = 8
# Eight lists of 60 MB; nothing holds more of one than a piece or two. What is kept is messages in protobuf: 32 MiB.
MOST_KB = 64 << 10
STREAMED = "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"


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
                put = bytes_field(1, f"/registry/configmaps/default/m{i}") + bytes_field(2, value)
                puts += bytes_field(2, bytes_field(2, put))
            with Connection(cls.cluster.layout["client"][0]) as c:
                c.call(1, "/etcdserverpb.KV/Txn", puts)
                c.answer(1)

    def rss(self):
        with open(f"/proc/{self.cluster.members[0].pid()}/status", encoding="ascii") as f:
            return int(next(line for line in f if line.startswith("VmRSS")).split()[1])

    def get(self, query="", accept="application/json", read=lambda answer: answer.read()):
        with http1.stream("GET", self.cluster.api_url(0) + MAPS + query, headers={"Accept": accept}) as answer:
            return read(answer)

    def at_once(self, work):
        """work() by many; the most that the member has grown meanwhile."""
        most = before = self.rss()
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            clients = [pool.submit(lambda: bool(work())) for _ in range(AT_ONCE)]
            while not all(client.done() for client in clients):
                most = max(most, self.rss())
                time.sleep(0.01)
        self.assertEqual([client.result() for client in clients], [True] * AT_ONCE)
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
            self.cluster.api().patch(MAPS + "/m7", {"metadata": {"labels": {"seen": "yes"}}})
            event = json.loads(watch.message())
            self.assertEqual((event["type"], event["object"]["metadata"]["labels"]), ("MODIFIED", {"seen": "yes"}))
        for headers, status in (({"Sec-WebSocket-Version": "12"}, 400), ({"Origin": "http://example.com"}, 403)):
            with WebSocket(self.cluster.api_url(0), MAPS + "?watch=true", headers) as refused:
                self.assertEqual(refused.status, status)


if __name__ == "__main__":
    main()
