"""Reads of more values than the cache holds: their memory, and the responses that workers build."""

import concurrent.futures
import pathlib
import random
import re
import unittest

from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import main, temporary_directory

KEYS = 64
VALUE_BYTES = 1_000_000
ALL = {"key": encoded("k"), "range_end": encoded("l")}


class LargeReads(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.member = Member(temporary_directory(cls.addClassCleanup))
        cls.addClassCleanup(cls.member.stop)
        flags = ("--memory-limit-bytes=134217728", "--unsafe-no-fsync")
        cls.member.start(*flags)
        cls.values = {f"k{number:02}": random.Random(number).randbytes(VALUE_BYTES) for number in range(KEYS)}
        for key, value in cls.values.items():
            cls.member.etcdctl("put", key, stdin=value, text=False)
        cls.member.stop()
        cls.member.start(*flags)

    def peak_bytes(self):
        status = pathlib.Path(f"/proc/{self.member.process.pid()}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10

    def assert_pairs(self, pairs, keys):
        self.assertEqual([pair["key"] for pair in pairs], [encoded(key) for key in keys])
        self.assertTrue([pair["value"] for pair in pairs] == [encoded(self.values[key]) for key in keys])

    def test_1_a_sort_by_value_does_not_hold_all_values(self):
        before = self.peak_bytes()
        found = self.member.gateway.must("kv/range", {**ALL, "sort_target": "VALUE", "keys_only": True})
        self.assertEqual([pair["key"] for pair in found["kvs"]],
                         [encoded(key) for key in sorted(self.values, key=self.values.get)])
        self.assertLess(self.peak_bytes() - before, KEYS * VALUE_BYTES // 2)

    def test_2_concurrent_reads_wait_for_each_others_reservations(self):
        request = {**ALL, "sort_target": "VALUE", "sort_order": "DESCEND", "limit": 1}
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            for found in pool.map(lambda _: self.member.gateway.must("kv/range", request), range(6)):
                self.assert_pairs(found["kvs"], [max(self.values, key=self.values.get)])

    def test_3_writes_return_values_from_disk(self):
        gateway = self.member.gateway
        self.assert_pairs([gateway.put("k09", "", prev_kv=True)["prev_kv"]], ["k09"])
        deletion = {"key": encoded("k00"), "range_end": encoded("k02"), "prev_kv": True}
        deleted, read = gateway.must("kv/txn", {"success": [
            {"request_delete_range": deletion}, {"request_range": {**ALL, "limit": 1}}]})["responses"]
        self.assert_pairs(deleted["response_delete_range"]["prev_kvs"], ["k00", "k01"])
        self.assert_pairs(read["response_range"]["kvs"], ["k02"])


if __name__ == "__main__":
    main()
