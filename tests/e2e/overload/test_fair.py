"""One user lists in a loop, opens 10,000 watches, or sends 3 MB patches, and a node still renews its Lease.

test_isolation.py has the other kinds of load, and bench/isolation the latencies."""

import concurrent.futures
import json
import threading

from tests.e2e.overload.noisy_neighbour import LEASES
from tests.lib.api import CORE, Api
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.http2 import DATA, END_HEADERS, END_STREAM, HEADERS, Connection, frame, head
from tests.lib.pki import issued_tls
from tests.lib.processes import main, pintle

MAPS = CORE + "/configmaps"
CONNECTIONS, WATCHES_OF_A_CONNECTION = 100, 100
# A kubelet gives up on a renewal after this long, so a slower one has been starved.
RENEWAL_TIMEOUT = 10


class Fair(ClusterTest):
    members = 3
    secure = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api = cls.cluster.api()
        cls.api.create(LEASES, {"metadata": {"name": "node-1"}})
        pintle("certs", f"--keyring={cls.cluster.keyring(0)}", f"--out={cls.folder}", "--user=noisy", "--group=system:masters")

    def noisy_tls(self):
        return issued_tls(self.folder + "/noisy")

    def renew_lease(self):
        node = self.cluster.api(timeout=RENEWAL_TIMEOUT)
        for transitions in range(10):
            node.patch(LEASES + "/node-1", {"spec": {"leaseTransitions": transitions}})

    def statuses_beside_writes(self, clients, *request):
        """Each noisy client repeats the request until another user has made 30 writes, none of which may fail."""
        noisy, ended, statuses = Api(self.api.url, self.noisy_tls()), threading.Event(), []

        def repeat():
            while not ended.is_set():
                statuses.append(noisy.response(*request).status)
        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            loops = [pool.submit(repeat) for _ in range(clients)]
            try:
                for count in (1, 2, 3):
                    wait_for("the noisy clients", lambda count=count: len(statuses) >= count * clients)
                    self.renew_lease()
            finally:
                ended.set()
        for loop in loops:
            loop.result()
        return set(statuses)

    def test_lists_in_a_loop_are_served_while_others_write(self):
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "listed"}})
        path = "/api/v1/namespaces/listed/configmaps"
        with self.api.connect() as connection:
            for i in range(2000):
                created = connection.request("POST", path, {"metadata": {"name": f"m{i}"}, "data": {"a": "x" * 1000}})
                self.assertEqual(created.status, 201)
        self.assertEqual(self.statuses_beside_writes(16, "GET", path) - {429}, {200})

    def test_3_mb_patches_are_rejected_while_others_write(self):
        self.api.create(MAPS, {"metadata": {"name": "patched"}})
        patch = json.dumps({"data": {f"k{i}": "x" * 1000 for i in range(2900)}})
        self.assertLessEqual(self.statuses_beside_writes(4, "PATCH", MAPS + "/patched", patch), {413, 422, 429})

    def test_10000_watches_are_served_while_others_write(self):
        tls, streams = self.noisy_tls(), range(1, 2 * WATCHES_OF_A_CONNECTION, 2)
        connections = [self.enterContext(Connection(self.cluster.layout["api"][0], tls=tls)) for _ in range(CONNECTIONS)]
        for connection in connections:
            for stream in streams:
                path = f"{MAPS}?watch=1&fieldSelector=metadata.name%3Dm{stream}&resourceVersion=0"
                connection.send(frame(HEADERS, END_HEADERS | END_STREAM, stream, head(path, (), "GET", "application/json")))
        for connection in connections:
            responses = (each for each in connection.frames() if each[0] in (HEADERS, DATA))
            for _ in streams:
                kind, flags, _, payload = next(responses)
                self.assertEqual((kind, flags & END_STREAM), (HEADERS, 0), payload)
        self.renew_lease()
        self.api.create(MAPS, {"metadata": {"name": f"m{streams[-1]}"}})
        for connection in connections:
            stream, event = next((stream, payload) for kind, _, stream, payload in connection.frames() if kind == DATA)
            self.assertEqual(stream, streams[-1], event)
            self.assertIn(b'"ADDED"', event)


if __name__ == "__main__":
    main()
