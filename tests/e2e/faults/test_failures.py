"""Members die and come back under a writing client: nothing acknowledged is lost, nothing is seen twice, no read lies."""

import concurrent.futures
import signal

from tests.e2e.faults.writer import Writer, WriterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import main


class FailureTest(WriterTest):
    def test_kill_the_leader_under_a_writer(self):
        leader = self.cluster.leader()
        survivor = (leader + 1) % 3
        writer = Writer(self.cluster, "k1/", watch_endpoint=self.cluster.client_url(survivor))
        self.addCleanup(writer.stop)
        self.more_acks(writer)
        for _ in range(3):
            leader = self.cluster.leader()
            if leader == survivor:  # the watch's member stays up throughout
                break
            self.cluster.kill(leader)
            self.more_acks(writer)
            self.cluster.restart(leader)
        writer.stop()
        acks = self.check_nothing_lost(writer, "k1/")
        events = writer.events()
        self.assertEqual([r for _, r in events], sorted({r for _, r in events}), "an event came twice or out of order")
        self.assertFalse(set(acks) - set(events), "an acknowledged write was not seen by the watch")
        stored = set(self.stored("k1/").items())
        self.assertFalse(set(events) - stored, "the watch saw what is not there")

    def test_kill_all_three(self):
        writer = Writer(self.cluster, "k2/")
        self.addCleanup(writer.stop)
        self.more_acks(writer, 100)
        for i in range(3):
            self.cluster.members[i].send(signal.SIGKILL)
        for i in range(3):
            self.cluster.kill(i)
        for i in range(3):
            self.cluster.start_member(i)
        self.more_acks(writer)
        writer.stop()
        self.check_nothing_lost(writer, "k2/")

    def test_a_follower_that_was_down_catches_up(self):
        follower = (self.cluster.leader() + 1) % 3
        self.cluster.kill(follower)
        writer = Writer(self.cluster, "k3/")
        self.addCleanup(writer.stop)
        self.more_acks(writer, 300)
        writer.stop()
        self.cluster.restart(follower)
        key, revision = writer.acks()[-1]
        found = self.cluster.gateway(follower).must("kv/range", {"key": encoded(key), "serializable": True})
        self.assertEqual(int(found["kvs"][0]["mod_revision"]), revision)

    def test_a_member_cut_off_fails_rather_than_lies(self):
        alone = self.cluster.leader()
        gateway = self.cluster.gateway(alone)
        gateway.put("truth", "old")
        others = [i for i in range(3) if i != alone]
        # Stopped processes are what a partition looks like from here: connections stay open, nobody answers.
        for i in others:
            self.cluster.members[i].pause()
        self.addCleanup(lambda: [self.cluster.members[i].send(signal.SIGCONT) for i in others])
        calls = [("kv/range", {"key": encoded("truth")}), ("kv/put", {"key": encoded("truth"), "value": encoded("new")})]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:  # each takes the member's request timeout
            pending = [pool.submit(gateway.request, *call) for call in calls]
            wait_for("it to step down", lambda: not gateway.is_leader())
            pending += [pool.submit(gateway.request, *call) for call in calls]
        for call, each in zip(2 * calls, pending):
            self.assertGreaterEqual(each.result()[0], 500, f"{call} without a quorum: {each.result()}")
        self.assertEqual(gateway.get("truth", serializable=True), b"old", "a serializable read needs no quorum")
        for i in others:
            self.cluster.members[i].send(signal.SIGCONT)
        wait_for("the cluster to answer again", lambda: gateway.request(*calls[0])[0] == 200)

    def test_data_survives_a_clean_stop(self):
        self.cluster.gateway().put("kept", "yes")
        for i in range(3):
            self.assertTrue(self.cluster.members[i].stop(), "SIGTERM ended it")
        self.cluster.start()
        for i in range(3):
            self.assertEqual(self.cluster.gateway(i).get("kept"), b"yes")


if __name__ == "__main__":
    main()
