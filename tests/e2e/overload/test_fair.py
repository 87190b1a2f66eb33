"""One user who lists in a loop, opens 10,000 watches, or sends 3 MB patches, beside a node that renews its lease and a controller
that writes: both go on. Prints how long they waited, alone and beside each."""

import contextlib
import functools
import http.client
import json
import os
import ssl
import threading
import time
from collections.abc import Callable, Iterator

from tests.e2e.harness import ClusterTest, deploy, main, wait_for
from tests.lib.http2 import END_HEADERS, END_STREAM, HEADERS, Connection, frame, head

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
MAPS = "/api/v1/namespaces/default/configmaps"
WATCHES = 10_000
WATCHES_OF_A_CONNECTION = 100


class Client:
    def __init__(self, port: int, tls: ssl.SSLContext) -> None:
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, context=tls, timeout=10)

    def ask(self, method: str, path: str, body: object = None, kind: str = "application/json") -> int:
        text = body if isinstance(body, bytes) else json.dumps(body) if body else None
        self.connection.request(method, path, text, {"Content-Type": kind})
        answer = self.connection.getresponse()
        while answer.read(1 << 20):
            pass
        return answer.status


class Waits(threading.Thread):
    """Writes every 20 ms; how long each took, in ms."""

    def __init__(self, write: Callable[[int], int]) -> None:
        super().__init__(daemon=True)
        self.write = write
        self.times: list[float] = []
        self.refused: list[int] = []
        self.stopped = False

    def run(self) -> None:
        turn = 0
        while not self.stopped:
            turn += 1
            start = time.monotonic()
            status = self.write(turn)  # ends the test when it takes ten seconds
            self.times.append(1000 * (time.monotonic() - start))
            if status not in (200, 201):
                self.refused.append(status)
            time.sleep(0.02)

    def end(self) -> None:
        self.stopped = True
        self.join(20)

    def take(self) -> str:
        times, self.times = sorted(self.times), []
        return f"p50 {times[len(times) // 2]:6.1f}  p99 {times[len(times) * 99 // 100]:6.1f}  most {times[-1]:6.1f} ms"


class Fair(ClusterTest):
    members = 3
    cluster_type = functools.partial(deploy.Cluster, secure=True)

    def setUp(self) -> None:
        self.port = int(self.cluster.api_url(0).rsplit(":", 1)[1])
        node = Client(self.port, self.user("node"))
        controller = Client(self.port, self.user("controller"))
        for client in (node, controller):
            self.addCleanup(client.connection.close)
        lease = {"metadata": {"name": "node-1"}, "spec": {"holderIdentity": "node-1"}}
        self.assertEqual(node.ask("POST", LEASES, lease), 201)
        self.assertEqual(controller.ask("POST", MAPS, {"metadata": {"name": "state"}}), 201)
        self.waits = {
            "lease": Waits(lambda turn: node.ask("PATCH", LEASES + "/node-1", {"spec": {"leaseTransitions": turn}},
                                                 "application/merge-patch+json")),
            "controller": Waits(lambda turn: controller.ask("PATCH", MAPS + "/state", {"data": {"turn": str(turn)}},
                                                            "application/merge-patch+json"))}
        for each in self.waits.values():
            each.start()
            self.addCleanup(each.end)

    def user(self, name: str) -> ssl.SSLContext:
        folder = f"{self.folder}/{name}"
        if not os.path.exists(folder):
            deploy.run_to_end([deploy.BINARY, "certs", f"--keyring={self.cluster.keyring(0)}", f"--out={folder}", "--user", name,
                               "--group=system:masters"])
        context = ssl.create_default_context(cafile=f"{folder}/{name}-ca.crt")
        context.load_cert_chain(f"{folder}/{name}.crt", f"{folder}/{name}.key")
        return context

    @contextlib.contextmanager
    def in_a_loop(self, clients: int, ask: Callable[[Client], int], allowed: set[int]) -> Iterator[list[int]]:
        tls, ended, answers = self.user("noisy"), threading.Event(), []

        def run() -> None:
            client = Client(self.port, tls)
            while not ended.is_set():
                answers.append(ask(client))
            client.connection.close()
        threads = [threading.Thread(target=run, daemon=True) for _ in range(clients)]
        for thread in threads:
            thread.start()
        yield answers
        ended.set()
        for thread in threads:
            thread.join(60)
        self.assertLessEqual(set(answers), allowed)
        self.assertTrue(answers)

    def measure(self, beside: str, seconds: float = 5.0) -> None:
        for each in self.waits.values():
            each.times.clear()
        time.sleep(seconds)
        for name, each in self.waits.items():
            self.assertTrue(each.is_alive(), f"{name} waited too long beside {beside}")
            self.assertEqual(each.refused, [], f"{name} was refused beside {beside}")
            print(f"  {name:10} beside {beside:16} {each.take()}", flush=True)

    def test_one_user_does_not_delay_the_others(self) -> None:
        self.measure("nobody")
        filler = Client(self.port, self.user("noisy"))
        self.addCleanup(filler.connection.close)
        for i in range(2000):
            self.assertEqual(filler.ask("POST", MAPS, {"metadata": {"name": f"m{i}"}, "data": {"a": "x" * 1000}}), 201)
        with self.in_a_loop(16, lambda client: client.ask("GET", MAPS), {200, 429}):
            self.measure("lists in a loop")
        patch = json.dumps({"data": {f"k{i}": "x" * 1000 for i in range(2900)}}).encode()
        with self.in_a_loop(4, lambda client: client.ask("PATCH", MAPS + "/m1", patch, "application/merge-patch+json"),
                            {413, 422, 429}):
            self.measure("3 MB patches")
        self.watch_much()

    def watch_much(self) -> None:
        """Each of a key that nobody writes, and of all that the controller does."""
        tls = self.user("noisy")
        connections = []
        for _ in range(WATCHES // WATCHES_OF_A_CONNECTION):
            connection = Connection(self.port, tls=tls)
            self.addCleanup(connection.socket.close)
            connections.append(connection)
            for stream in range(1, 2 * WATCHES_OF_A_CONNECTION, 2):
                connection.send(frame(HEADERS, END_HEADERS | END_STREAM, stream, head(
                    f"{MAPS}?watch=1&fieldSelector=metadata.name%3Dm{stream}&resourceVersion=0", method="GET")))
        opened = 0
        for connection in connections:
            heads = 0
            for kind, _, _, _ in connection.frames():
                heads += kind == HEADERS
                if heads == WATCHES_OF_A_CONNECTION:
                    break
            opened += heads
        self.assertEqual(opened, WATCHES)
        self.measure("10,000 watches")


if __name__ == "__main__":
    main()
