"""A writing client, tests/e2e/writer.cc, which prints a line for every acknowledged put and every watch event."""

import base64
import os
import signal
import subprocess

from tests.lib.cluster import EtcdTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import BUILD

WRITER = os.path.join(BUILD, "e2e_writer")


class Writer:
    """Runs the writer; splits what it printed into acknowledgements and events."""

    def __init__(self, cluster, prefix, watch_endpoint=None):
        self.path = os.path.join(cluster.folder, f"writer-{prefix.strip('/')}.out")
        self.out = open(self.path, "w", encoding="utf-8")
        arguments = [WRITER, "--endpoints=" + ",".join(cluster.client_urls()), "--prefix=" + prefix]
        if watch_endpoint:
            arguments.append("--watch-endpoint=" + watch_endpoint)
        self.child = subprocess.Popen(arguments, stdout=self.out)

    def lines(self, word):
        with open(self.path, encoding="utf-8") as f:
            return [line.split()[1:] for line in f if line.endswith("\n") and line.split()[:1] == [word]]

    def acks(self):
        """[(key, revision)] in order of acknowledgement."""
        return [(key, int(revision)) for key, revision in self.lines("ack")]

    def events(self):
        return [(key, int(revision)) for key, revision in self.lines("event")]

    def stop(self):
        self.child.send_signal(signal.SIGTERM)
        self.child.wait(DEADLINE)
        self.out.close()


class WriterTest(EtcdTest):
    def setUp(self):
        self.cluster.start()

    def stored(self, prefix):
        """{key: mod revision} of what a linearizable read finds."""
        request = {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + "0"), "keys_only": True}
        self.cluster.wait_ready(0)
        found = self.cluster.gateway().must("kv/range", request).get("kvs", [])
        return {base64.b64decode(pair["key"]).decode(): int(pair["mod_revision"]) for pair in found}

    def check_nothing_lost(self, writer, prefix):
        acks = writer.acks()
        self.assertGreater(len(acks), 50, "the writer hardly wrote: nothing was tested")
        revisions = [revision for _, revision in acks]
        self.assertEqual(revisions, sorted(set(revisions)), "a revision went back or came twice")
        stored = self.stored(prefix)
        for key, revision in acks:
            self.assertEqual(stored.get(key), revision, f"{key}, acknowledged at {revision}, is not there")
        return acks

    def more_acks(self, writer, count=50):
        before = len(writer.acks())
        wait_for("writes to resume", lambda: len(writer.acks()) >= before + count)
