"""Periodic compaction by members that serve the Kubernetes API, and the settings that govern it."""

import json
import os
import unittest

from tests.lib import http1
from tests.lib.api import CORE
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import main, temporary_directory

OFTEN = "--api-etcd-compaction-interval=100ms"
WARNING = "history is not compacted"


class Compaction(unittest.TestCase):
    def make(self, members, *flags):
        self.cluster = EtcdCluster(temporary_directory(self.addCleanup), members, extra=flags)
        self.addCleanup(self.cluster.stop)
        return self.cluster

    def use_api(self):
        self.cluster.api().wait_for("/api/v1/namespaces")

    def put(self, key):
        return int(self.cluster.gateway().put(key, "v")["header"]["revision"])

    def compacted(self, member=0):
        return self.cluster.metrics(member)["etcd_debugging_mvcc_compact_revision"]

    def test_an_existing_shared_store_warns_on_every_member_until_the_operator_decides(self):
        cluster = self.make(3)
        api_flags = [member.arguments.pop() for member in cluster.members]
        cluster.start()
        revision = self.put("app")
        cluster.stop()
        for member, flag in zip(cluster.members, api_flags):
            member.arguments.append(flag)
        cluster.start()
        self.use_api()
        cluster.stop()
        cluster.start()
        wait_for("the warnings", lambda: all(WARNING in member.log() for member in cluster.members))
        cluster.members[1].stop()
        cluster.members[1].arguments.append(OFTEN)
        cluster.start()
        wait_for("a compaction", lambda: all(self.compacted(i) > revision for i in range(3)))

    def test_an_explicit_auto_compaction_setting_wins(self):
        for source in ("flag", "environment", "file"):
            with self.subTest(source):
                cluster = self.make(1, OFTEN, "--api-event-ttl=1s")
                member = cluster.members[0]
                if source != "environment":
                    member.arguments.append("--auto-compaction-retention=0")
                if source == "file":
                    with open(f"{cluster.folder}/config", "w", encoding="utf-8") as file:
                        json.dump(dict(flag[2:].split("=", 1) for flag in member.arguments[1:]), file)
                    member.arguments[1:] = [f"--config-file={file.name}"]
                member.start({**os.environ, "ETCD_AUTO_COMPACTION_RETENTION": "0"} if source == "environment" else None)
                self.use_api()
                # The Event outlives many compaction intervals.
                cluster.api().create(CORE + "/events", {"metadata": {"name": "e"}, "involvedObject": {"namespace": "default"}})
                wait_for("the Event to expire", lambda: cluster.gateway().get("/registry/events/default/e") is None)
                self.assertLessEqual(self.compacted(), 0)
                self.assertIn("overrides --api-etcd-compaction-interval", member.log())
                cluster.stop()

    def test_a_store_over_its_quota_is_compacted(self):
        cluster = self.make(1, "--quota-backend-bytes=400000")
        cluster.start()
        self.use_api()
        revision = self.put("app")
        gateway, large = cluster.gateway(), {"key": encoded("app"), "value": encoded("x" * 100_000)}
        wait_for("the quota", lambda: "space exceeded" in str(gateway.request("kv/put", large)))
        wait_for("the alarm", lambda: "NOSPACE" in str(gateway.must("maintenance/alarm", {"action": "GET"})))
        cluster.stop()
        cluster.members[0].arguments.append(OFTEN)
        cluster.start_member(0)
        # With the alarm, it is not ready.
        wait_for("the member", lambda: http1.get(cluster.client_url(0) + "/metrics").status == 200)
        wait_for("a compaction", lambda: self.compacted() > revision)


if __name__ == "__main__":
    main()
