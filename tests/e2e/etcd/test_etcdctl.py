"""Debian's etcdctl against three members: what takes more than one command. Each command by itself is
test_etcdctl_commands.py's."""

import time

from tests.lib import http1
from tests.lib.cluster import EtcdTest
from tests.lib.deadline import wait_for
from tests.lib.processes import main

TTL = 6  # a put must attach its key within it


class EtcdctlTest(EtcdTest):
    def etcdctl(self, *arguments, **keywords):
        return self.cluster.etcdctl(*arguments, **keywords).stdout

    def test_every_member_reads_what_another_wrote(self):
        for writer in range(3):
            for reader in range(3):
                self.etcdctl("put", "x", f"{writer}{reader}", endpoints=self.cluster.client_url(writer))
                self.assertEqual(self.etcdctl("get", "x", "--print-value-only", endpoints=self.cluster.client_url(reader)),
                                 f"{writer}{reader}\n")

    def test_lease_expires(self):
        gateway, began = self.cluster.gateway(), time.monotonic()
        lease = self.etcdctl("lease", "grant", TTL).split()[1]
        revision = gateway.put("brief", "v", lease=int(lease, 16))["header"]["revision"]
        wait_for("the lease to expire", lambda: gateway.get("brief") is None)
        self.assertGreaterEqual(time.monotonic() - began, TTL)
        self.assertEqual(self.etcdctl("get", "brief", f"--rev={revision}"), "brief\nv\n")
        self.assertEqual(self.etcdctl("get", "brief"), "")

    def test_http_endpoints(self):
        url = self.cluster.client_url(1)
        self.assertEqual(http1.get(url + "/health").status, 200)
        self.assertIn('"health":"true"', http1.get(url + "/health").text)
        self.assertIn("etcdserver", http1.get(url + "/version").text)
        self.assertEqual(http1.get(url + "/livez").text.strip(), "ok")
        self.assertIn("[+]linearizable_read ok", http1.get(url + "/readyz?verbose").text)
        self.assertEqual(http1.get(url + "/nothing").status, 404)
        metrics = http1.get(url + "/metrics").text
        for name in ("etcd_server_has_leader 1", "etcd_server_proposals_committed_total", "process_resident_memory_bytes",
                     "etcd_disk_wal_fsync_duration_seconds_bucket"):
            self.assertIn(name, metrics)


if __name__ == "__main__":
    main()
