"""A member returns behind, after changes to etcd users, RBAC, tokens and CRDs. Clients hammer it from before its ports open,
and every response in their history must be an error or reflect those changes. Background work survives its member."""

import collections
import concurrent.futures
import os
import signal
import threading
import time

from tests.e2e.faults.fault_cluster import FaultTest, Load
from tests.lib import http1
from tests.lib.api import BINDINGS, BOXES, CORE, CRDS, Api, box, box_crd
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.member import wait_ready
from tests.lib.pki import client_tls, openssl
from tests.lib.processes import main

RETRY_ELSEWHERE = "there is no connection available"
UNAVAILABLE = (0, 503, 504)


class TokenCluster(EtcdCluster):
    """Only the Kubernetes API has TLS, which its tokens need."""

    def member_arguments(self, i):
        certificate, key, tokens = (os.path.join(self.folder, name) for name in ("api.crt", "api.key", "tokens"))
        if not os.path.exists(key):
            openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate,
                    "-subj", "/CN=api", "-addext", "subjectAltName=IP:127.0.0.1")
            with open(tokens, "w", encoding="utf-8") as file:
                file.write("admin,admin,1,system:masters\nbob,bob,2\n")
        return [*super().member_arguments(i), f"--api-tls-cert-file={certificate}", f"--api-tls-private-key-file={key}",
                f"--api-token-auth-file={tokens}", f"--api-service-account-signing-key-file={key}", "--bcrypt-cost=4",
                f"--auth-token=jwt,priv-key={key},sign-method=RS256", "--io-threads=4"]

    def api_url(self, i):
        return super().api_url(i).replace("http:", "https:")


class BehindTest(FaultTest):
    cluster_type = TokenCluster

    def setUp(self):
        super().setUp()
        self.tls = client_tls(ca=os.path.join(self.folder, "api.crt"))

    def start_api(self):
        """Not for the tests of etcd's users, whose changes have to be the last entries of the log."""
        for i in range(3):
            wait_ready(self.cluster.members[i], api_url=self.cluster.api_url(i), api_token="admin")

    def api(self, i, method, path, body=None, token="admin", **headers):
        return Api(self.cluster.api_url(i), self.tls, token).request(method, path, body, headers)

    def must(self, method, path, body=None):
        status, response = self.api(0, method, path, body)
        self.assertIn(status, (200, 201), response)
        return response

    def etcd(self, i, method, token="", **body):
        return self.cluster.gateway(i, token=token).request(method, body)

    def restart_alone(self):
        self.cluster.kill(2)
        for i in (0, 1):
            self.cluster.members[i].pause()
        self.cluster.start_member(2)
        wait_for("it to listen", lambda: self.api(2, "GET", "/livez")[0] == 200)

    def return_before_the_others(self):
        self.restart_alone()
        time.sleep(1.5)  # for the probes to reach it while it is behind
        for i in (0, 1):
            self.cluster.members[i].send(signal.SIGCONT)

    def grant(self):
        """Gives bob and a service account everything. Returns the account's token."""
        self.must("POST", f"{CORE}/serviceaccounts", {"metadata": {"name": "ci"}})
        for subject in ({"kind": "User", "name": "bob"}, {"kind": "ServiceAccount", "namespace": "default", "name": "ci"}):
            self.must("POST", BINDINGS, {"metadata": {"name": subject["name"]}, "subjects": [subject],
                                         "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}})
        return self.must("POST", f"{CORE}/serviceaccounts/ci/token", {"spec": {}})["status"]["token"]

    def history_of(self, probes, event):
        """Runs each probe in a loop, from before `event` until it has had 20 conclusive responses. Counts those."""
        def run(probe):
            statuses = collections.Counter()
            deadline = time.monotonic() + DEADLINE
            while statuses.total() < 20 and time.monotonic() < deadline:
                status = probe()
                if status in UNAVAILABLE:
                    time.sleep(0.005)
                else:
                    statuses[status] += 1
            return set(statuses)
        with concurrent.futures.ThreadPoolExecutor(len(probes)) as pool:
            running = {name: pool.submit(run, probe) for name, probe in probes.items()}
            event()
            return {name: each.result() for name, each in running.items()}

    def test_a_returning_member_acts_on_nothing_that_it_remembers(self):
        self.start_api()
        account = self.grant()
        self.must("POST", CRDS, box_crd("a"))
        self.must("POST", BOXES, box("x", a="1"))
        load = Load(self.cluster)
        self.addCleanup(load.kill)
        load.more(100)
        self.cluster.members[2].stop()
        load.more(100)
        self.must("DELETE", f"{BINDINGS}/bob")
        self.must("DELETE", f"{CORE}/serviceaccounts/ci")
        self.must("PATCH", f"{CRDS}/boxes.t.example", box_crd("a", "b"))
        self.must("PATCH", f"{BOXES}/x", {"spec": {"b": "kept"}})
        crates = box_crd("a")
        crates["metadata"]["name"], crates["spec"]["names"] = "crates.t.example", {"plural": "crates", "kind": "Crate"}
        self.must("POST", CRDS, crates)
        history = self.history_of({
            "bob writes": lambda: self.api(2, "POST", f"{CORE}/configmaps", {"metadata": {"generateName": "m"}}, "bob")[0],
            "bob reads": lambda: self.api(2, "GET", f"{CORE}/secrets?resourceVersion=0", token="bob")[0],
            "deleted account": lambda: self.api(2, "GET", f"{CORE}/secrets?resourceVersion=0", token=account)[0],
            "new CRD": lambda: self.api(2, "GET", BOXES.replace("boxes", "crates"))[0],
            "label": lambda: self.api(2, "PATCH", f"{BOXES}/x", {"metadata": {"labels": {"l": "1"}}})[0],
        }, self.return_before_the_others)
        self.assertEqual(history, {"bob writes": {403}, "bob reads": {403}, "deleted account": {401}, "new CRD": {200},
                                   "label": {200}})
        self.assertEqual(self.must("GET", f"{BOXES}/x")["spec"], {"a": "1", "b": "kept"})
        load.more(100)
        load.finish()

    def test_a_returning_member_forgets_its_etcd_users_and_keys(self):
        for command in (["put", "k", "old"], ["user", "add", "root:pw"], ["user", "add", "old:pw"],
                        ["user", "grant-role", "root", "root"], ["user", "grant-role", "old", "root"], ["auth", "enable"]):
            self.cluster.etcdctl(*command, endpoints=self.cluster.client_url(2))
        deleted = self.etcd(2, "auth/authenticate", name="old", password="pw")[1]["token"]
        self.cluster.members[2].stop()
        for command in (["user", "delete", "old"], ["put", "k", "new"]):
            self.cluster.etcdctl("--user=root:pw", *command, endpoints=self.cluster.client_url(0))
        root = self.etcd(0, "auth/authenticate", name="root", password="pw")[1]["token"]

        def read(token):
            status, response = self.etcd(2, "kv/range", token, key=encoded("k"), serializable=True)
            return response.get("kvs", [{}])[0].get("value") if status == 200 else status
        history = self.history_of({"deleted user": lambda: read(deleted), "root": lambda: read(root)},
                                  self.return_before_the_others)
        self.assertEqual(history, {"deleted user": {400}, "root": {encoded("new")}})

    def test_a_paused_member_checks_requests_again(self):
        self.start_api()
        account = self.grant()
        wait_for("bob's role", lambda: self.api(2, "GET", f"{CORE}/secrets", token="bob")[0] == 200)
        self.cluster.members[2].pause()
        wait_for("a quorum without it", lambda: self.api(0, "DELETE", f"{BINDINGS}/bob")[0] in (200, 404))
        self.must("DELETE", f"{CORE}/serviceaccounts/ci")
        self.must("POST", CRDS, box_crd("a"))

        def resume():
            time.sleep(1.5)
            self.cluster.members[2].send(signal.SIGCONT)
        history = self.history_of({
            "bob writes": lambda: self.api(2, "POST", f"{CORE}/configmaps", {"metadata": {"generateName": "m"}}, "bob")[0],
            "deleted account": lambda: self.api(2, "GET", f"{CORE}/secrets", token=account)[0],
            "new CRD": lambda: self.api(2, "GET", BOXES)[0],
        }, resume)
        self.assertEqual(history, {"bob writes": {403}, "deleted account": {401}, "new CRD": {200}})

    def test_operators_keep_what_they_need_without_a_quorum(self):
        self.start_api()
        self.must("POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": {"automountServiceAccountToken": False,
                                                                              "containers": [{"name": "c", "image": "i"}]}})
        wait_for("the pod", lambda: self.api(2, "GET", f"{CORE}/pods/p")[0] == 200)
        self.cluster.members[2].stop()
        self.restart_alone()
        own = self.cluster.client_url(2)
        for path in ("/metrics", "/livez", "/version", "/page/overview"):
            self.assertEqual(http1.get(own + path).status, 200, path)
            self.assertEqual(self.api(2, "GET", path)[0], 200, path)
        self.assertEqual(self.etcd(2, "maintenance/status")[0], 200)
        self.assertEqual(len(self.etcd(2, "cluster/member/list")[1]["members"]), 3)
        self.cluster.etcdctl("snapshot", "save", os.path.join(self.folder, "backup"), endpoints=own)
        outage = {"Pintle-Outage-View": "true"}
        self.assertEqual(self.api(2, "GET", f"{CORE}/pods/p?resourceVersion=0", **outage)[0], 200)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            keys = pool.submit(self.etcd, 2, "kv/range", key=encoded("k"), serializable=True)
            pods = pool.submit(self.api, 2, "GET", f"{CORE}/pods?resourceVersion=0")
            secrets = pool.submit(self.api, 2, "GET", f"{CORE}/secrets?resourceVersion=0", **outage)
        self.assertEqual(keys.result()[1]["message"], RETRY_ELSEWHERE)
        self.assertEqual((pods.result()[0], secrets.result()[0]), (503, 503))

    def test_a_kill_does_not_undo_the_last_change_of_permissions(self):
        for command in (["user", "add", "root:pw"], ["user", "grant-role", "root", "root"], ["auth", "enable"]):
            self.cluster.etcdctl(*command, endpoints=self.cluster.client_url(2))
        self.restart_alone()
        for method in ("maintenance/snapshot", "maintenance/status"):
            self.assertIn("error", str(self.etcd(2, method)[1]), method)

    def test_a_crd_is_cleaned_up_without_its_member_and_despite_a_writer(self):
        self.start_api()
        self.must("POST", CRDS, box_crd("a"))
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda n: self.must("POST", BOXES, box(f"b{n}")), range(400)))
        stop = threading.Event()
        self.addCleanup(stop.set)

        def write():
            while not stop.is_set():
                self.api(1, "PATCH", f"{BOXES}/b0", {"spec": {"a": str(time.monotonic())}})
        threading.Thread(target=write, daemon=True).start()
        self.assertEqual(self.api(2, "DELETE", f"{CRDS}/boxes.t.example")[0], 200)
        self.cluster.kill(2)
        wait_for("the CRD to be gone", lambda: self.api(0, "GET", f"{CRDS}/boxes.t.example")[0] == 404)


if __name__ == "__main__":
    main()
