"""Many users who do not read their lists cost a member a bounded amount of memory, and others still get whole lists."""

import base64
import gzip
import json
import random
import re
import unittest
from pathlib import Path

from tests.lib import http2
from tests.lib.api import BINDINGS, CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.pki import client_tls
from tests.lib.processes import main

LIMIT_MIB = 128
USERS = 300
MAPS = CORE + "/configmaps"


@pintle_only
class UnreadLists(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        tokens = "admin,admin,1,system:masters\nreader,reader,2,readers\n"
        tokens += "".join(f"u{i},u{i},u{i},readers\n" for i in range(USERS))
        self.api.start("--token-auth-file=" + self.api.write("many-tokens", tokens),
                       etcd_flags=[f"--memory-limit-bytes={LIMIT_MIB << 20}"])
        self.api.create(BINDINGS, {"metadata": {"name": "readers"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
                                   "subjects": [{"kind": "Group", "name": "readers"}]})

    def fill(self, count, size):
        """With more than the caches hold, and hardly compressible."""
        generator = random.Random(1)
        for i in range(count):
            text = base64.b64encode(generator.randbytes(size * 3 // 4)).decode()
            self.api.create(MAPS, {"metadata": {"name": f"m{i}"}, "data": {"a": text}})

    def memory_mib(self, field):
        status = Path(f"/proc/{self.api.processes[0].pid()}/status").read_text()
        return int(re.search(field + r":\s+(\d+)", status)[1]) // 1024

    def leave_unread(self, headers):
        """Over HTTP/2, whose window keeps the kernel from buffering the lists."""
        before, tls = self.memory_mib("VmRSS"), client_tls()
        dispatched = self.api.metrics().total("apiserver_flowcontrol_dispatched_requests_total")
        for i in range(USERS):
            connection = self.enterContext(http2.Connection(self.api.port, tls=tls))
            head = http2.head(MAPS, [("authorization", f"Bearer u{i}"), *headers], "GET", "application/json")
            connection.send(http2.frame(http2.HEADERS, http2.END_HEADERS | http2.END_STREAM, 1, head))
        wait_for("the lists to start",
                 lambda: self.api.metrics().total("apiserver_flowcontrol_dispatched_requests_total") >= dispatched + USERS)
        wait_for("the lists to stall", lambda: self.api.metrics().total("apiserver_flowcontrol_current_executing_seats") <= 1)
        self.assertLess(self.memory_mib("VmHWM") - before, LIMIT_MIB)

    def items(self, query):
        response = self.api.client("reader").response("GET", MAPS + query, headers={"Accept-Encoding": "gzip"})
        is_compressed = response.headers["Content-Encoding"] == "gzip"
        return json.loads(gzip.decompress(response.body) if is_compressed else response.body)["items"]

    def test_compressed_lists(self):
        self.fill(200, 50_000)
        queries = ("", "?labelSelector=!absent&limit=70")
        expected = [self.items(query) for query in queries]
        self.leave_unread([("accept-encoding", "gzip")])
        for query, items in zip(queries, expected, strict=True):
            self.assertTrue(self.items(query) == items, query)

    def test_lists_of_large_objects_in_another_form(self):
        self.fill(12, 900_000)
        self.leave_unread([("accept", "application/yaml")])


if __name__ == "__main__":
    main()
