"""A cluster whose values are in segments alone, in neither a WAL nor a cache, and the means to damage them."""

import random
from pathlib import Path

from tests.e2e.faults.fault_cluster import FaultTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded

VALUES = {f"k{i:02}": f"<k{i:02}>".encode() + random.Random(i).randbytes(150_000) for i in range(70)}
DATA_LOSS = 15  # gRPC's code


class DamagedCluster(FaultTest):
    extra = ("--snapshot-catchup-entries=5", "--unsafe-no-fsync")

    def setUp(self):
        super().setUp()
        self.all = range(self.members)
        for key, value in VALUES.items():
            self.cluster.gateway().put(key, value)
        for i in self.all:
            self.cluster.gateway(i).get("caught up")
            self.cluster.gateway(i).must("maintenance/defragment")  # flushes the store and trims the WAL
        self.stop_all()

    def stop_all(self):
        for member in self.cluster.members:
            member.stop()

    def segment_of(self, i, key):
        [path] = [path for path in Path(self.cluster.data_dir(i)).glob("member/store-*/*.ldb")
                  if VALUES[key][100:132] in path.read_bytes()]
        return path

    def flip(self, i, key):
        with self.segment_of(i, key).open("r+b") as file:
            file.seek(file.read().index(VALUES[key][1000:1032]))
            file.write(bytes([VALUES[key][1000] ^ 1]))

    def read(self, i, key, **more):
        """True, or the error's code. The value is never wrong or absent."""
        status, response = self.cluster.gateway(i).request("kv/range", {"key": encoded(key), **more})
        if status != 200:
            return response["code"]
        self.assertTrue(response["kvs"][0]["value"] == encoded(VALUES[key]), key)
        return True

    def wait_until_whole(self):
        def equal():
            hashes = [self.cluster.gateway(i).request("maintenance/hashkv") for i in self.all]
            return all(status == 200 for status, _ in hashes) and len({each["hash"] for _, each in hashes}) == 1
        wait_for("equal hashes", equal)
        self.assertNotIn("alarms", self.cluster.gateway().must("maintenance/alarm"))
