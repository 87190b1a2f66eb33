"""The series on which kube-prometheus's and etcd's alerts rest, as a service account scrapes them without a quorum."""

import concurrent.futures

from tests.lib.api import BINDINGS, CORE, Api
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.metrics import Metrics
from tests.lib.processes import main

MAPS = CORE + "/configmaps"
IMPATIENT = ("GET", CORE + "/secrets?timeout=200ms")  # ends before the member gives up, with 503
# Each request, and the labels under which it is counted.
REQUESTS = [
    (("GET", MAPS + "/a"), {"resource": "configmaps", "verb": "GET", "scope": "resource"}),
    (("GET", MAPS), {"resource": "configmaps", "verb": "LIST", "scope": "namespace"}),
    (("POST", MAPS, {"metadata": {"name": "a"}}), {"resource": "configmaps", "verb": "POST", "scope": "resource"}),
    (("GET", "/apis/unknown.example/v1/things"), {"resource": "", "verb": "LIST", "scope": "cluster"}),
    (IMPATIENT, {"resource": "secrets", "verb": "LIST"}),
    (("GET", "/readyz"), {"subresource": "/readyz", "verb": "GET"})]
# What a client without credentials may choose freely.
STRANGE = [("GET", "/strange"), ("STRANGE", MAPS), ("GET", "/api/v1/strange/strange/strange"), ("GET", "/apis/strange/strange/x"),
           ("GET", MAPS + "/strange/strange"), ("POST", MAPS + "?dryRun=strange"), ("GET", "/readyz/strange"),
           ("GET", "/openapi/v3/strange?timeout=1ns"), ("GET", "/healthz?timeout=1ns")]


class LostQuorum(ClusterTest):
    secure = True

    def setUp(self):
        self.api = self.cluster.api()
        self.api.create(CORE + "/serviceaccounts", {"metadata": {"name": "prometheus"}})
        self.api.create(BINDINGS, {"metadata": {"name": "prometheus"},
                                   "roleRef": {"kind": "ClusterRole", "name": "system:monitoring"},
                                   "subjects": [{"kind": "ServiceAccount", "namespace": "default", "name": "prometheus"}]})
        token = self.api.create(CORE + "/serviceaccounts/prometheus/token", {"spec": {}})["status"]["token"]
        self.prometheus = Api(self.api.url, token=token)
        # A member that restarts without a quorum knows only the writes before the last one to be committed.
        self.api.create(MAPS, {"metadata": {"name": "last"}})

    def scrape(self, path="/metrics"):
        return Metrics(self.prometheus.must("GET", path))

    def assert_failures_are_counted(self):
        before, etcd_before = self.scrape(), self.cluster.metrics()
        with concurrent.futures.ThreadPoolExecutor(len(REQUESTS) + len(STRANGE) + 1) as pool:
            of_etcd = pool.submit(self.cluster.gateway().request, "kv/range", {"key": "YQ=="})
            strange = pool.map(lambda request: Api(self.api.url).response(*request), STRANGE)
            statuses = [response.status for response in pool.map(lambda each: self.api.response(*each[0]), REQUESTS)]
            self.assertTrue(all(response.status >= 400 for response in strange))
        after = self.scrape()

        def grew(name, **labels):
            return after.total(name, **labels) - before.total(name, **labels)
        for status, (request, labels) in zip(statuses, REQUESTS):
            self.assertGreaterEqual(status, 500, request)
            self.assertGreater(grew("apiserver_request_total", code=status, **labels), 0, request)
            self.assertGreater(grew("apiserver_request_sli_duration_seconds_count", **labels), 0, request)
        self.assertEqual(grew("apiserver_request_total", resource="secrets", code=504), 1, "the request's own timeout applies")
        self.assertEqual(grew("apiserver_request_total", subresource="/healthz"), 0, "a stranger's timeout raises no alert")
        # Once each, with the first scrape.
        self.assertEqual(grew("apiserver_request_total") + grew("pintle_api_other_requests_total"),
                         len(REQUESTS) + len(STRANGE) + 1)
        self.assertEqual([series for series in after if "strange" in series.lower()], [])

        checks = self.scrape("/metrics/slis")
        self.assertEqual(checks['kubernetes_healthcheck{name="etcd",type="readyz"}'], 0)
        self.assertEqual(self.scrape("/metrics/slis"), checks, "a scrape runs no check")

        self.assertGreaterEqual(of_etcd.result()[0], 500)
        etcd_after = self.cluster.metrics()
        self.assertEqual(etcd_after["etcd_server_has_leader"], 0)
        failed = [page.total("grpc_server_handled_total", grpc_method="Range", grpc_code="Unavailable")
                  for page in (etcd_before, etcd_after)]
        self.assertEqual(failed[1] - failed[0], 1)

    def test_failed_requests_are_counted_before_and_after_a_restart(self):
        for i in (1, 2):
            self.cluster.kill(i)
        self.assert_failures_are_counted()
        # Now it fails them before it authenticates them, as it does after 30 s without a leader.
        self.cluster.kill(0)
        self.cluster.start_member(0)
        wait_for("it to listen", lambda: self.api.status("/livez") == 200)
        self.assert_failures_are_counted()


if __name__ == "__main__":
    main()
