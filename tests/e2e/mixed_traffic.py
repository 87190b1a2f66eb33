"""For ThreadSanitizer: three members with four I/O threads each, under etcd and Kubernetes traffic and a restart. The API's
users authenticate, and contend for few seats. The archive and an audit webhook run their own threads. Fails on any report in
the members' logs, if one kind of traffic did not get through, and if no request waited for a seat."""

import collections
import concurrent.futures
import http.server
import itertools
import json
import os
import re
import subprocess
import tempfile
import threading
import time

from tests.e2e.api_client import BINDINGS, BOXES, CORE, CRDS, box, box_crd, encoded, send
from tests.e2e.harness import ClusterTest, main

SECONDS = int(os.environ.get("PINTLE_SECONDS", "15"))  # before the restart, and again after it
GLOBAL_DEFAULT = "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/global-default"


class AuditBackend(http.server.BaseHTTPRequestHandler):
    has_events = threading.Event()

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.has_events.set()
        self.send_response_only(204)
        self.end_headers()


class MixedTraffic(ClusterTest):
    extra = ("--io-threads=4", "--election-timeout=3000", "--heartbeat-interval=200", "--snapshot-catchup-entries=50",
             "--api-max-requests-inflight=1", "--api-max-mutating-requests-inflight=1")

    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory())
        with open(f"{directory}/tokens", "w", encoding="ascii") as tokens:
            tokens.write("admin,admin,1,system:masters\njane,jane,2\njoe,joe,3\n")
        subprocess.run(["openssl", "genrsa", "-out", f"{directory}/key", "2048"], check=True, capture_output=True)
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

    def api(self, n, method, path, body=None, token=None, raw=False):
        headers = {"Authorization": "Bearer " + (token or next(self.tokens))}
        return send(self.cluster.api_url(n % 3), method, path, body, headers, raw=raw)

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
        self.eventually("the default levels", lambda: self.api(0, "PATCH", GLOBAL_DEFAULT, one_seat, "admin")[0] == 200)
        self.api(0, "POST", f"{CORE}/serviceaccounts", {"metadata": {"name": "default"}}, "admin")
        issued = self.create(f"{CORE}/serviceaccounts/default/token", {"spec": {}})
        self.tokens = itertools.cycle(["jane", "joe", "jane", issued["status"]["token"], "joe"])

    def seconds_in_queues(self):
        pages = "".join(self.api(i, "GET", "/metrics", token="admin")[1] for i in range(3))
        return sum(map(float, re.findall(r"^apiserver_flowcontrol_request_wait_duration_seconds_sum\S* (\S+)", pages, re.M)))

    def has_archived(self):
        pages = "".join(str(send(self.cluster.client_url(i), "GET", "/metrics")[1]) for i in range(3))
        return re.search(r"^pintle_archive_written_bytes_total\S* [1-9]", pages, re.M)

    def etcd(self, n, method, **body):
        return send(self.cluster.client_url(n % 3), "POST", "/v3/" + method, body)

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
        yield "metrics", send(self.cluster.client_url(n % 3), "GET", "/metrics")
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
        _, events = self.api(n, "GET", f"{CORE}/pods?watch=1&timeoutSeconds=2{selector}", raw=True)
        yield "pod event", (200 if '"ADDED"' in events else 0, "")

    def test_no_data_race(self):
        self.eventually("the API", lambda: self.api(0, "GET", "/readyz", token="admin")[0] == 200, 120)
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
                leader = self.leader()
                self.cluster.members[leader].stop()
                time.sleep(3)
                self.cluster.start_member(leader)
                self.cluster.wait_healthy(leader, 120)
                time.sleep(SECONDS)
            finally:
                running = False
        succeeded = collections.Counter()
        for future in futures:
            succeeded.update(future.result())
        waited = self.seconds_in_queues()
        print(dict(succeeded), f"{waited:.1f} s in queues")
        self.assertEqual([member.name for member in self.cluster.members if member.pid() is None], [])
        self.eventually("the archive", self.has_archived)
        self.eventually("audit events", AuditBackend.has_events.is_set)
        self.cluster.stop()
        for member in self.cluster.members:
            log = member.log_tail(10**6)
            report = log.find("WARNING: ThreadSanitizer")
            self.assertEqual(report, -1, log[report:report + 8000])
        self.assertEqual([name for name, count in succeeded.items() if count == 0], [])
        self.assertGreater(waited, 0)


if __name__ == "__main__":
    main()
