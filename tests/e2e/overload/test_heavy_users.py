"""Users who take much CPU time queue last, and large writes survive a restart of their request."""

import collections
import json
import threading
import unittest

from tests.lib.api import BINDINGS, BOXES, CORE, CRDS, box, box_crd
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.processes import main

# Encoded once: a user counts as heavy above a quarter of a core, which a slow client on a busy machine does not reach.
LARGE = json.dumps({"metadata": {"name": "large", "labels": {f"l{i}": "v" for i in range(30_000)}}}).encode()


@pintle_only
class HeavyUsers(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.api.start()
        for user, role in (("jane", "edit"), ("bob", "cluster-admin")):
            self.api.create(BINDINGS, {"metadata": {"name": user}, "roleRef": {"kind": "ClusterRole", "name": role},
                                       "subjects": [{"kind": "User", "name": user}]})

    def work(self, user):
        self.assertEqual(self.api.client(user).response("POST", CORE + "/configmaps?dryRun=All", LARGE).status, 201)

    def start_workers(self, count, step):
        stop = threading.Event()

        def repeat():
            while not stop.is_set():
                step()
        threads = [threading.Thread(target=repeat) for _ in range(count)]
        for thread in threads:
            thread.start()
        return lambda: (stop.set(), [thread.join() for thread in threads])

    def test_a_tenant_queues_last_and_is_still_served(self):
        self.addCleanup(self.start_workers(4, lambda: self.work("jane")))
        wait_for("a deferred step", lambda: self.api.metrics().total("pintle_api_deferred_steps_total") > 0)
        self.work("jane")

    def test_a_member_of_system_masters_never_does(self):
        for _ in range(15):
            self.work("admin")
        self.assertEqual(self.api.metrics().total("pintle_api_deferred_steps_total"), 0)

    def test_large_writes_go_on_while_their_crd_changes(self):
        self.api.create(CRDS, box_crd("a"))
        statuses = collections.Counter()
        large = box("x", a="x" * 1_000_000)
        stop = self.start_workers(16, lambda: statuses.update([self.api.request("POST", BOXES + "?dryRun=All", large, "bob")[0]]))
        try:
            for i in range(6):
                wait_for("more writes", lambda done=statuses.total(): statuses.total() > done + 4)
                versions = box_crd("a", f"f{i}")["spec"]["versions"]
                self.assertEqual(self.api.request("PATCH", CRDS + "/boxes.t.example", {"spec": {"versions": versions}})[0], 200)
        finally:
            stop()
        self.assertEqual(set(statuses), {201})
        wait_for("the seats", lambda: self.api.metrics().total("apiserver_flowcontrol_current_executing_requests") <= 1)


if __name__ == "__main__":
    main()
