#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../python" "$0" "$@"'
"""The C++ client library against real servers: the same tests on Pintle and on kube-apiserver."""

import contextlib
import json
import os
import re
import unittest
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from tests.lib.kube_apiserver import TOKEN, KubeApiserver, find_program, write_token_file
from tests.lib import http1, pki
from tests.lib.api import Api
from tests.lib.cluster import Cluster
from tests.lib.deadline import wait_for
from tests.lib.metrics import scrape
from tests.lib.processes import BINARY, BUILD, Process, main, pintle, temporary_directory

CONTROLLER = f"{BUILD}/tests/unit/client/live_controller"
EXEC_V1 = "client.authentication.k8s.io/v1"
CREDENTIAL_SECONDS = 4  # not a limit: an expired credential stays in use
PLUGIN = 'cd "$0"; test -e hang && echo $$ >hung && exec sleep 1000; cat credential'


class OnPintle(unittest.TestCase):
    @classmethod
    def start_server(cls, stack: contextlib.ExitStack, tokens: str) -> tuple[str, tuple[str, str]]:
        """Returns its URL, and an administrator's certificate and key."""
        cluster = Cluster(cls.folder, 1, secure=True, extra=[f"--api-token-auth-file={tokens}"])
        stack.callback(cluster.stop)
        cluster.start()
        return cluster.api_url(0), (f"{cluster.administrator()}.crt", f"{cluster.administrator()}.key")

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = temporary_directory(cls.addClassCleanup)
        url, cls.certificate = cls.start_server(cls.enterClassContext(contextlib.ExitStack()), write_token_file(cls.folder))
        cls.api = Api(url, pki.client_tls(), TOKEN)

    def setUp(self) -> None:
        self.namespace = self.api.create("/api/v1/namespaces", {"metadata": {"generateName": "live-"}})["metadata"]["name"]
        self.maps, self.secrets = (f"/api/v1/namespaces/{self.namespace}/{each}" for each in ("configmaps", "secrets"))
        self.home = Path(temporary_directory(self.addCleanup))
        plugin = {"apiVersion": EXEC_V1, "command": "sh", "args": ["-c", PLUGIN, str(self.home)], "interactiveMode": "Never"}
        (self.home / "config").write_text(json.dumps({
            "current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": {"server": self.api.url, "insecure-skip-tls-verify": True}}],
            "users": [{"name": "a", "user": {"exec": plugin}}]}))
        self.issue(token=TOKEN)

    def issue(self, **status: str) -> None:
        (self.home / "credential").write_text(json.dumps({"apiVersion": EXEC_V1, "kind": "ExecCredential", "status": status}))

    def start(self, *command: str) -> tuple[Process, str]:
        """Returns the process and the URL of its metrics and probes."""
        process = Process("controller", temporary_directory(self.addCleanup),
                          list(command or (CONTROLLER, self.namespace, "127.0.0.1:0")))
        self.addCleanup(process.stop)
        process.start({**os.environ, "KUBECONFIG": f"{self.home}/config"})
        return process, "http://" + wait_for("the port", lambda: re.search(r"serving metrics on (\S+)\n", process.log()))[1]

    def wait_ready(self, url: str) -> None:
        wait_for("readiness", lambda: http1.get(url + "/readyz").status == 200)

    def add_map(self, name: str, **data: str) -> None:
        self.api.create(self.maps, {"metadata": {"name": name, "labels": {"live": "yes"}}, "data": data or None})

    def wait_secret(self) -> dict[str, Any]:
        return wait_for("a Secret", lambda: self.api.items(self.secrets))[0]["metadata"]

    def test_owned_objects_and_finalizers_across_exceptions_and_leaders(self) -> None:
        leader, url = self.start()
        self.wait_ready(url)
        self.add_map("throws")
        self.add_map("good", a="b")
        self.api.delete(f"{self.secrets}/{self.wait_secret()['name']}")  # only the metadata watch reports this
        self.assertEqual(self.wait_secret()["ownerReferences"][0]["name"], "good")
        wait_for("retries", lambda: scrape(url).total("controller_runtime_reconcile_panics_total", controller="live") > 1)

        _, standby = self.start()
        self.wait_ready(standby)
        self.assertEqual([scrape(each).total("leader_election_master_status") for each in (url, standby)], [1, 0])
        leader.stop()
        self.assertEqual(leader.child.returncode, 0)
        if "releasing the leader lease failed" in leader.log():  # it has only seconds for that
            self.api.delete(f"/apis/coordination.k8s.io/v1/namespaces/default/leases/{self.namespace}")
        self.api.delete(self.maps + "/good")
        self.api.wait_gone(self.maps + "/good")
        self.assertEqual(self.api.items(self.secrets), [])

    def test_a_plugin_is_run_again_after_a_401_and_at_expiry_and_may_hang(self) -> None:
        self.issue(token="revoked")
        process, url = self.start()
        wait_for("a 401", lambda: scrape(url).total("rest_client_requests_total", code="401"))
        self.assertEqual([http1.get(url + path).status for path in ("/healthz", "/readyz")], [200, 500])
        certificate, key = (Path(each).read_text() for each in self.certificate)
        self.issue(clientCertificateData=certificate, clientKeyData=key,
                   expirationTimestamp=(datetime.now(UTC) + timedelta(seconds=CREDENTIAL_SECONDS)).isoformat())
        self.wait_ready(url)
        hung = self.home / "hung"
        (self.home / "hang").touch()
        plugin = int(wait_for("a renewal", lambda: hung.exists() and hung.read_text()))
        self.add_map("meanwhile", a="b")
        self.wait_secret()
        process.stop()
        self.assertEqual(process.child.returncode, 0)
        self.assertFalse(Path(f"/proc/{plugin}").exists())

    def test_the_embedded_controllers_collect_garbage_and_serve_metrics(self) -> None:
        command = ["controllers", f"--kubeconfig={self.home}/config", "--controllers=garbagecollector"]
        _, url = self.start(BINARY, *command, "--metrics-bind-address=127.0.0.1:0")
        self.wait_ready(url)
        owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "absent", "uid": "1"}
        for name in ("listed", "watched"):
            self.api.create(self.secrets, {"metadata": {"name": name, "ownerReferences": [owner]}})
            self.api.wait_gone(f"{self.secrets}/{name}")
        self.assertGreater(scrape(url).total("workqueue_adds_total", controller="garbagecollector"), 0)
        for address, error in ((url.removeprefix("http://"), "address already in use"), ("8081", "is not [HOST]:PORT")):
            self.assertIn(error, pintle(*command, f"--health-probe-bind-address={address}", check=False).stderr)


class OnKubeApiserver(OnPintle):
    program = ""

    @classmethod
    def start_server(cls, stack: contextlib.ExitStack, tokens: str) -> tuple[str, tuple[str, str]]:
        authority = pki.Authority(cls.folder, "clients")
        server = KubeApiserver(cls.program, cls.folder, [f"--token-auth-file={tokens}", f"--client-ca-file={authority.ca}"])
        server.start(stack)
        server.wait_ready()
        return server.url, authority.sign("user", "user")


if __name__ == "__main__":
    OnKubeApiserver.program = find_program()
    main()
