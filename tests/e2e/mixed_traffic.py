"""For ThreadSanitizer: three members with four I/O threads each, under etcd and Kubernetes traffic and a restart. The API's
users authenticate, and contend for few seats. The archive and an audit webhook run their own threads. Fails on any report in
the members' logs, if one kind of traffic did not get through, and if no request waited for a seat."""

import collections
import concurrent.futures
import http.server
import itertools
import json
import os
import subprocess
import threading
import time

from tests.lib import http1
from tests.lib.api import BINDINGS, BOXES, CORE, CRDS, box, box_crd
from tests.lib.cluster import Cluster, ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import wait_ready
from tests.lib.metrics import scrape
from tests.lib.pki import openssl
from tests.lib.processes import main, temporary_directory

SECONDS = int(os.environ.get("PINTLE_SECONDS", "15"))  # before the restart, and again after it
GLOBAL_DEFAULT = "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/global-default"


class AuditBackend(http.server.BaseHTTPRequestHandler):
    has_events = threading.Event()

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.has_events.set()
        self.send_response_only(204)
        self.end_headers()


class TokenCluster(Cluster):
    def wait_ready(self, i):
        wait_ready(self.members[i], self.client_url(i), self.api_url(i), data_dir=self.data_dir(i), api_token="admin")


class MixedTraffic(ClusterTest):
    cluster_type = TokenCluster
    extra = ("--io-threads=4", "--election-timeout=3000", "--heartbeat-interval=200", "--snapshot-catchup-entries=50",
             "--api-max-requests-inflight=1", "--api-max-mutating-requests-inflight=1")

    @classmethod
    def setUpClass(cls):
        directory = temporary_directory(cls.addClassCleanup)
        with open(f"{directory}/tokens", "w", encoding="ascii") as tokens:
            tokens.write("admin,admin,1,system:masters\njane,jane,2\njoe,joe,3\n")
        openssl("genrsa", "-out", f"{directory}/key", "2048")
        cls.extra += (f"--api-token-auth-file={tokens.name}", f"--api-service-account-signing-key-file={directory}/key",
                      f"--api-service-account-key-file={directory}/key", "--api-service-account-issuer=https://api.example")
        cls.extra += (f"--archive={directory}/archive", *cls.audit_flags(directory))
        super().setUpClass()

    @classmethod
    def audit_flags(cls, directory):
        backend = cls.enterClassContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), AuditBackend))
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        cls.addClassCleanup(backend.shutdown)
        files = {"policy": {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]},
                 "webhook-config": {"clusters": [{"name": "a", "cluster": {"server": f"http://127.0.0.1:{backend.server_port}"}}],
                                    "contexts": [{"name": "a", "context": {"cluster": "a"}}], "current-context": "a"}}
        for name, content in files.items():
            with open(f"{directory}/{name}", "w", encoding="ascii") as file:
                json.dump(content, file)
        return ["--api-audit-webhook-batch-max-wait=1s", *(f"--api-audit-{name}-file={directory}/{name}" for name in files)]

    def api(self, n, method, path, body=None, token=None):
        return self.cluster.api(n % 3, token=token or next(self.tokens)).request(method, path, body)

    def create(self, path, body):
        status, created = self.api(0, "POST", path, body, "admin")
        self.assertEqual(status, 201, created)
        return created

    def add_users(self):
        """Unlike system:masters, they are authorized by RBAC and need seats."""
        self.create(BINDINGS, {"metadata": {"name": "all"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
                               "subjects": [{"kind": "Group", "name": "system:authenticated"}]})
        # Otherwise their level borrows the idle ones' seats, and nobody waits.
        one_seat = {"metadata": {"annotations": {"apf.kubernetes.io/autoupdate-spec": "false"}},
                    "spec": {"limited": {"borrowingLimitPercent": 0}}}
        wait_for("the default levels", lambda: self.api(0, "PATCH", GLOBAL_DEFAULT, one_seat, "admin")[0] == 200)
        self.api(0, "POST", f"{CORE}/serviceaccounts", {"metadata": {"name": "default"}}, "admin")
        issued = self.create(f"{CORE}/serviceaccounts/default/token", {"spec": {}})
        self.tokens = itertools.cycle(["jane", "joe", "jane", issued["status"]["token"], "joe"])

    def seconds_in_queues(self):
        pages = [scrape(url, headers={"Authorization": "Bearer admin"}) for url in self.cluster.api_urls()]
        return sum(page.total("apiserver_flowcontrol_request_wait_duration_seconds_sum") for page in pages)

    def has_archived(self):
        return any(self.cluster.metrics(i).total("pintle_archive_written_bytes_total") for i in range(3))

    def etcd(self, n, method, **body):
        return self.cluster.gateway(n % 3).request(method, body)

    def keys(self, n):
        key = encoded(f"key/{n % 20}")
        yield "put", self.etcd(n, "kv/put", key=key, value=encoded("v" * 500))
        yield "range", self.etcd(n + 1, "kv/range", key=encoded("key/"), range_end=encoded("key0"), serializable=n % 2 == 0)
        yield "txn", self.etcd(n + 2, "kv/txn", success=[{"request_delete_range": {"key": key}}])

    def leases(self, n):
        yield "grant", self.etcd(n, "lease/grant", ID=n + 1, TTL=5)
        yield "attach", self.etcd(n + 1, "kv/put", key=encoded(f"key/leased/{n}"), lease=n + 1)
        yield "ttl", self.etcd(n + 2, "lease/timetolive", ID=n + 1)

    def maintenance(self, n):
        status = self.etcd(n, "maintenance/status")
        if status[0] == 200:
            yield "compact", self.etcd(n, "kv/compaction", revision=max(1, int(status[1]["header"]["revision"]) - 20))
        yield "hash", self.etcd(n, "maintenance/hashkv")
        yield "defragment", self.etcd(n, "maintenance/defragment")
        yield "metrics", (http1.get(self.cluster.client_url(n % 3) + "/metrics").status, "")
        yield "API metrics", self.api(n, "GET", "/metrics")
        yield "overview", self.api(n, "GET", "/page/overview")
        time.sleep(0.5)

    def pods(self, n):
        pod = {"metadata": {"name": f"p{n}", "labels": {"app": "a"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
        yield "create", self.api(n, "POST", f"{CORE}/pods", pod)
        yield "patch", self.api(n + 1, "PATCH", f"{CORE}/pods/p{n}", {"metadata": {"labels": {"n": "1"}}})
        yield "list", self.api(n + 2, "GET", f"{CORE}/pods?labelSelector=app%3Da")
        yield "delete", self.api(n, "DELETE", f"{CORE}/pods/p{n}")

    def custom_resources(self, n):
        yield "CRD", self.api(n, "PATCH", f"{CRDS}/boxes.t.example", box_crd("a", f"f{n}"))
        yield "box", self.api(n + 1, "POST", BOXES, box(f"b{n}", a="x" * (40000 if n % 4 == 0 else 1)))
        yield "discovery", self.api(n + 2, "GET", "/apis")
        yield "binding", self.api(n, "POST", BINDINGS, {"metadata": {"name": f"b{n}"},
                                                        "roleRef": {"kind": "ClusterRole", "name": "view"}})
        yield "service", self.api(n, "POST", f"{CORE}/services", {"metadata": {"name": f"s{n}"},
                                                                  "spec": {"ports": [{"port": 80}]}})

    def watches(self, n):
        selector = "&labelSelector=app%3Da" if n % 2 else ""
        api = self.cluster.api(n % 3, token=next(self.tokens))
        events = api.response("GET", f"{CORE}/pods?watch=1&timeoutSeconds=2{selector}").text
        yield "pod event", (200 if '"ADDED"' in events else 0, "")

    def test_no_data_race(self):
        self.add_users()
        self.create(CRDS, box_crd("a"))
        self.create(f"{CORE}/resourcequotas", {"metadata": {"name": "q"}, "spec": {"hard": {"pods": "1000"}}})
        for i in range(3):
            watch = self.enterContext(subprocess.Popen(
                ["etcdctl", "--endpoints", self.cluster.client_url(i), "watch", "--prefix", "key/"],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            self.addCleanup(watch.kill)
        running, numbers = True, itertools.count()

        def repeat(workload):
            succeeded = collections.Counter()
            while running:
                for name, (status, _) in workload(next(numbers)):
                    succeeded[name] += status in (200, 201)
            return succeeded
        workloads = [self.keys, self.keys, self.leases, self.maintenance, self.pods, self.pods, self.custom_resources,
                     self.watches, self.watches]
        with concurrent.futures.ThreadPoolExecutor(len(workloads)) as pool:
            futures = [pool.submit(repeat, workload) for workload in workloads]
            try:
                time.sleep(SECONDS)
                leader = self.cluster.leader()
                self.cluster.members[leader].stop()
                time.sleep(3)
                self.cluster.restart(leader)
                time.sleep(SECONDS)
            finally:
                running = False
        succeeded = collections.Counter()
        for future in futures:
            succeeded.update(future.result())
        waited = self.seconds_in_queues()
        print(dict(succeeded), f"{waited:.1f} s in queues")
        self.assertEqual([member.name for member in self.cluster.members if member.pid() is None], [])
        wait_for("the archive", self.has_archived)
        wait_for("audit events", AuditBackend.has_events.is_set)
        self.cluster.stop()
        for member in self.cluster.members:
            log = member.log()
            report = log.find("WARNING: ThreadSanitizer")
            self.assertEqual(report, -1, log[report:report + 8000])
        self.assertEqual([name for name, count in succeeded.items() if count == 0], [])
        self.assertGreater(waited, 0)


if __name__ == "__main__":
    main()
