"""The memory and the requests of an undo of 12,000 objects of 3 kB, and of a million small keys. It prints their times.

PINTLE_OBJECTS and PINTLE_KEYS choose other numbers.
"""

import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from tests.e2e.undo.undo_cluster import UndoTest, item, path_of
from tests.lib.etcd import encoded
from tests.lib.http1 import Connection
from tests.lib.processes import BINARY, main

OBJECTS = int(os.environ.get("PINTLE_OBJECTS", "12000"))
KEYS = int(os.environ.get("PINTLE_KEYS", "1000000"))
MAX_BYTES = 300e6
PER_NAMESPACE = 1000
PER_TRANSACTION = 125
DATA = {f"key-{i}": "x" * 30 for i in range(50)}  # many small fields make the largest documents


class Scale(UndoTest):
    controllers = False

    def measure(self, what: str, *arguments: str) -> int:
        """Runs the undo, and returns its peak memory in bytes."""
        self.wait_archived(self.archive_now())
        began = time.monotonic()
        command = [BINARY, "undo", *arguments, "--", *self.cluster.members[0].arguments[1:]]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as undo:
            _, status, usage = os.wait4(undo.pid, 0)
        self.assertEqual(status, 0)
        peak_bytes = usage.ru_maxrss * 1024
        print(f"{what}: {time.monotonic() - began:.1f} s, {usage.ru_utime + usage.ru_stime:.1f} s of CPU time, "
              f"{peak_bytes / 1e6:.0f} MB")
        return peak_bytes

    def fill(self, namespace: str) -> None:
        self.create(None, item("Namespace", namespace))
        with self.api.connect() as connection:
            for i in range(PER_NAMESPACE):
                created = connection.request("POST", path_of(namespace, "ConfigMap"), item("ConfigMap", f"c{i}", data=DATA))
                self.assertEqual(created.status, 201)

    def test_many_objects_return_in_little_memory_with_one_write_each(self) -> None:
        namespaces = [f"n{i}" for i in range(OBJECTS // PER_NAMESPACE)]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(self.fill, namespaces))
        since = self.archive_now() + 1
        for namespace in namespaces:
            self.api.delete(path_of(namespace, "ConfigMap"))
        before = self.archive_now()
        self.assertLess(self.measure(f"{OBJECTS} objects", "--by=tests", f"--since={since}"), MAX_BYTES * max(OBJECTS / 12000, 1))
        self.assertLess(self.archive_now() - before, OBJECTS * 1.1)
        self.assertEqual([each["data"] for each in self.api.items(path_of(namespaces[-1], "ConfigMap"))], [DATA] * PER_NAMESPACE)

    def test_a_million_keys_return_in_little_memory(self) -> None:
        gateway, prefix = self.cluster.gateway(), {"key": encoded("/app/"), "range_end": encoded("/app0")}
        with Connection(gateway.url, gateway.tls) as connection:
            for first in range(0, KEYS, PER_TRANSACTION):
                puts = [{"request_put": {"key": encoded(f"/app/key-{i:07}"), "value": encoded(f"value-{i:07}")}}
                        for i in range(first, min(first + PER_TRANSACTION, KEYS))]
                self.assertEqual(connection.request("POST", "/v3/kv/txn", {"success": puts}).status, 200)
        gateway.must("kv/deleterange", prefix)
        self.assertLess(self.measure(f"{KEYS} keys", "--prefix=/app/"), MAX_BYTES)
        self.assertEqual(int(gateway.must("kv/range", {**prefix, "count_only": True})["count"]), KEYS)
        self.assertEqual(gateway.get(f"/app/key-{KEYS - 1:07}"), f"value-{KEYS - 1:07}".encode())


if __name__ == "__main__":
    main()
