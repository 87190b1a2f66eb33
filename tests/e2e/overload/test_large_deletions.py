"""A member with a small memory limit and many keys: what it rejects, and the memory that the rest takes."""

import concurrent.futures
import pathlib
import re
import unittest

from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import main, temporary_directory

MEMORY_LIMIT = 256 << 20
KEYS = 600_000
KEYS_PER_TXN = 20_000


def key(number):
    return encoded(f"k{number:07}")


def long_key(number):
    """A limit of 32 MiB is enough to delete 1,100 of these, and lets a lease have half as many."""
    return encoded(f"k{number:07}".ljust(10_000))


def put_hundred_long_keys(gateway, hundreds, lease):
    gateway.must("kv/txn", {"success": [{"request_put": {"key": long_key(100 * hundreds + i), "lease": lease}}
                                        for i in range(100)]})


def peak_bytes(member):
    status = pathlib.Path(f"/proc/{member.process.pid()}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10


class LargeDeletions(unittest.TestCase):
    def test_the_parts_that_the_error_names_fit_even_all_at_once(self):
        member = Member(temporary_directory(self.addCleanup))
        self.addCleanup(member.stop)
        member.start(f"--memory-limit-bytes={MEMORY_LIMIT}", f"--max-txn-ops={KEYS_PER_TXN}", "--unsafe-no-fsync")
        gateway = member.gateway
        for first in range(0, KEYS, KEYS_PER_TXN):
            gateway.must("kv/txn", {"success": [{"request_put": {"key": key(number)}}
                                                for number in range(first, first + KEYS_PER_TXN)]})

        everything = {"key": key(0), "range_end": key(KEYS)}
        for method, request in (("kv/txn", {"success": [{"request_delete_range": everything}]}),
                                ("kv/deleterange", everything)):
            status, error = gateway.request(method, request)
            self.assertEqual(status, 429, error)
        part = int(re.search(r"delete at most (\d+) keys", error["message"])[1])

        def delete(first):
            return int(gateway.must("kv/deleterange", {"key": key(first), "range_end": key(first + part)})["deleted"])
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            self.assertEqual(sum(pool.map(delete, range(0, KEYS, part))), KEYS)
        self.assertLess(peak_bytes(member), MEMORY_LIMIT)

    def test_the_lowest_limit_counts_on_every_member_also_while_its_own_is_down(self):
        cluster = EtcdCluster(temporary_directory(self.addCleanup), 3)
        self.addCleanup(cluster.stop)
        cluster.members[2].arguments.append(f"--memory-limit-bytes={32 << 20}")
        cluster.start()
        small = int(cluster.gateway(2).must("maintenance/status")["header"]["member_id"])
        lease = cluster.gateway().must("lease/grant", {"TTL": 3600})["ID"]
        for hundreds in range(13):
            put_hundred_long_keys(cluster.gateway(), hundreds, lease if hundreds < 6 else 0)
        cluster.kill(2)
        for i in (0, 1):
            cluster.members[i].stop()
        for i in (0, 1):
            cluster.start_member(i)

        everything = {"key": key(0), "range_end": key(KEYS)}
        for i in (0, 1):
            cluster.wait_ready(i)
            for method, request in (("kv/deleterange", everything), ("kv/put", {"key": long_key(KEYS), "lease": lease}),
                                    ("kv/txn", {"success": [{"request_delete_range": everything}]})):
                status, error = cluster.gateway(i).request(method, request)
                self.assertEqual(status, 429, error)
                self.assertIn(f"member {small:x} has the lowest limit, 32 MiB", error["message"])
        cluster.members[2].arguments.pop()
        cluster.start_member(2)
        wait_for("the higher limit", lambda: cluster.gateway().request("kv/deleterange", everything)[0] == 200)

    def test_a_lease_that_was_filled_under_a_higher_limit_expires_in_parts(self):
        member = Member(temporary_directory(self.addCleanup))
        self.addCleanup(member.stop)
        member.start()
        gateway = member.gateway
        ttl_seconds = 5  # for one transaction
        lease = gateway.must("lease/grant", {"TTL": ttl_seconds})["ID"]
        for hundreds in range(13):
            gateway.must("lease/keepalive", {"ID": lease})
            put_hundred_long_keys(gateway, hundreds, lease)
        before = int(gateway.must("kv/put", {"key": long_key(1)})["header"]["revision"])
        member.stop()
        member.start(f"--memory-limit-bytes={32 << 20}")
        wait_for("the expiry", lambda: not gateway.must("lease/leases").get("leases"))
        left = gateway.must("kv/range", {"key": key(0), "range_end": key(KEYS)})
        self.assertEqual([pair["key"] for pair in left["kvs"]], [long_key(1)])
        self.assertGreater(int(left["header"]["revision"]), before + 1)

    def test_many_sorted_ranges_in_a_write_keep_only_their_results(self):
        member = Member(temporary_directory(self.addCleanup))
        self.addCleanup(member.stop)
        member.start(f"--memory-limit-bytes={MEMORY_LIMIT}", f"--max-txn-ops={KEYS_PER_TXN}", "--unsafe-no-fsync")
        member.gateway.must("kv/txn", {"success": [{"request_put": {"key": key(number)}} for number in range(70)]})
        newest = {"key": key(0), "range_end": key(70), "limit": 1, "sort_order": "DESCEND", "sort_target": "MOD"}
        reads = [{"request_range": newest}] * 15_000

        def growth(ops):
            before = peak_bytes(member)
            member.gateway.must("kv/txn", {"success": [{"request_put": {"key": key(70)}}, *ops]})
            return peak_bytes(member) - before
        growth([{"request_range": {**newest, "range_end": key(1)}}] * len(reads))
        self.assertLess(growth(reads), 2000 * len(reads))

    def test_events_get_another_lease_when_theirs_is_full(self):
        member = Member(temporary_directory(self.addCleanup), api=True)
        self.addCleanup(member.stop)
        member.start(f"--memory-limit-bytes={32 << 20}", f"--max-txn-ops={KEYS_PER_TXN}", "--unsafe-no-fsync")

        def lease_of_new_event(name):
            event = {"metadata": {"name": name}, "involvedObject": {"namespace": "default"}}
            member.api.must("POST", "/api/v1/namespaces/default/events", event)
            return member.gateway.must("kv/range", {"key": encoded(f"/registry/events/default/{name}")})["kvs"][0]["lease"]
        full = lease_of_new_event("first")
        for first in (0, KEYS_PER_TXN):
            member.gateway.must("kv/txn", {"success": [{"request_put": {"key": key(number), "lease": full}}
                                                       for number in range(first, first + KEYS_PER_TXN)]})
        self.assertNotEqual(lease_of_new_event("second"), full)


if __name__ == "__main__":
    main()
