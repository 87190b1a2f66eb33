"""The memory of an undo of 12,000 objects of 3 kB. PINTLE_OBJECTS chooses another number, and the times are printed."""

import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from tests.e2e.undo.undo_cluster import UndoTest, item, path_of
from tests.lib.processes import BINARY, main

OBJECTS = int(os.environ.get("PINTLE_OBJECTS", "12000"))
MAX_BYTES_PER_OBJECT = 300e6 / 12000
PER_NAMESPACE = 1000
DATA = {f"key-{i}": "x" * 30 for i in range(50)}  # many small fields make the largest documents


class Scale(UndoTest):
    controllers = False

    def fill(self, namespace: str) -> None:
        self.create(None, item("Namespace", namespace))
        with self.api.connect() as connection:
            for i in range(PER_NAMESPACE):
                created = connection.request("POST", path_of(namespace, "ConfigMap"), item("ConfigMap", f"c{i}", data=DATA))
                self.assertEqual(created.status, 201)

    def test_many_objects_return_in_little_memory(self) -> None:
        namespaces = [f"n{i}" for i in range(OBJECTS // PER_NAMESPACE)]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(self.fill, namespaces))
        since = self.archive_now() + 1
        for namespace in namespaces:
            self.api.delete(path_of(namespace, "ConfigMap"))
        self.wait_archived(self.archive_now())
        began = time.monotonic()
        command = [BINARY, "undo", "--by=tests", f"--since={since}", "--", *self.cluster.members[0].arguments[1:]]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as undo:
            _, status, usage = os.wait4(undo.pid, 0)
        self.assertEqual(status, 0)
        peak_bytes = usage.ru_maxrss * 1024
        print(f"{OBJECTS} objects: {time.monotonic() - began:.1f} s, {peak_bytes / 1e6:.0f} MB")
        self.assertLess(peak_bytes, OBJECTS * MAX_BYTES_PER_OBJECT)
        self.assertEqual([each["data"] for each in self.api.items(path_of(namespaces[-1], "ConfigMap"))], [DATA] * PER_NAMESPACE)


if __name__ == "__main__":
    main()
