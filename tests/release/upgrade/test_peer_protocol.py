"""Each request between members works from this release to 1.2.0, and the other way.

The cluster has one member of each, so no third can respond in their place."""

import json

from tests.e2e.faults.damaged_cluster import DamagedCluster
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.member import Member
from tests.lib.processes import BINARY, main, run
from tests.release.upgrade import released

OLD, NEW = 0, 1
DIRECTIONS = ((OLD, NEW), (NEW, OLD))


def program_of(member):
    return BINARY if member == NEW else released.binary(released.LAST_OF_LEVEL_5)


class PreviousCluster(EtcdCluster):
    def member_arguments(self, i):
        return [program_of(OLD), *super().member_arguments(i)[1:]]


class PeerProtocolTest(DamagedCluster):
    cluster_type = PreviousCluster
    members = 2

    def start(self, *flags):
        self.cluster.members[NEW].arguments[0] = BINARY
        for member in self.cluster.members:
            member.arguments += flags
        self.cluster.start()

    def lead(self, member):
        if self.cluster.leader() != member:
            self.cluster.gateway(1 - member).must("maintenance/transfer-leadership", {"targetID": self.member_id(member)})
        wait_for("the new leader", lambda: self.cluster.leader() == member)

    def test_a_follower_passes_on_writes_and_leases(self):
        self.start()
        for leader, follower in DIRECTIONS:
            self.lead(leader)
            gateway, lease = self.cluster.gateway(follower), {"ID": 7 + leader}
            gateway.put("through", str(follower))
            gateway.must("lease/grant", {**lease, "TTL": 600})
            self.assertEqual(gateway.must("lease/keepalive", lease)["result"]["TTL"], "600")
            self.assertEqual(gateway.must("lease/timetolive", lease)["grantedTTL"], "600")
        self.wait_until_whole()
        for member in self.all:
            self.assertNotRegex(self.log(member), "malformed frame|does not use Pintle's peer protocol")

    def test_a_member_joins_through_a_follower_and_gets_a_snapshot(self):
        self.start()
        for leader, follower in DIRECTIONS:
            self.lead(leader)
            gateway = self.cluster.gateway(follower)
            joiner = Member(self.folder, f"joiner{leader}")
            self.addCleanup(joiner.stop)
            added = gateway.must("cluster/member/add", {"peerURLs": [joiner.peer_url], "isLearner": True})["member"]["ID"]
            status, rejected = gateway.request("cluster/member/promote", {"ID": added})
            self.assertRegex(rejected["message"], "in sync with leader", status)
            joiner.start("--initial-cluster-state=existing", program=program_of(follower), wait=False,
                         initial_cluster=f"{self.cluster.members[leader].name}={self.cluster.peer_url(leader)},"
                                         f"{joiner.name}={joiner.peer_url}")
            joiner.process.wait_for_log("installed a snapshot")
            joiner.stop()
            gateway.must("cluster/member/remove", {"ID": added})

    def test_content_hashes_are_compared(self):
        self.start("--corrupt-check-time=1s")
        for member in self.all:
            wait_for("a comparison",
                     lambda i=member: self.cluster.metrics(i)["pintle_content_check_last_compared_timestamp_seconds"])
            self.assertNotRegex(self.log(member), "does not match|no majority")

    def test_top_and_status_count_the_other_member(self):
        self.start()
        for member in self.all:
            def output(command, i=member):
                done = run(program_of(i), command, "--json", f"--data-dir={self.cluster.data_dir(i)}", check=False)
                return json.loads(done.stdout)
            wait_for("both reports", lambda: [row.get("error") for row in output("top")["members"]] == [None, None])
            self.assertEqual([bool(row["release"]) for row in output("status")["members"]], [True, True])

    def test_each_repairs_its_records_from_the_other(self):
        self.start()
        self.flip(OLD, "k10")
        self.flip(NEW, "k20")
        self.wait_until_whole()
        for member in self.all:
            self.assertGreater(self.cluster.metrics(member)["pintle_store_repaired_records_total"], 0)
            self.assertNotIn("installed a snapshot", self.log(member))


if __name__ == "__main__":
    main()
