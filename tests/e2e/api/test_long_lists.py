"""Lists of many chunks: those that fail at a late object, and those that the audit log copies."""

import json
import struct
import unittest
from pathlib import Path
from typing import Any

from tests.e2e.security.review_webhooks import ReviewWebhooks
from tests.lib import http2
from tests.lib.api import BOXES, CORE, CRDS, box, box_crd
from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.pki import client_tls
from tests.lib.processes import main

MAPS = CORE + "/configmaps"
FORMS = ("application/json", "application/yaml", "application/vnd.kubernetes.protobuf,application/json",
         "application/json;as=Table;v=v1;g=meta.k8s.io", "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io")
LOST = "k8s:enc:aesgcm:v1:retired:0123456789"


class LongLists(unittest.TestCase):
    def setUp(self) -> None:
        self.api = self.enterContext(ApiServer())

    def fill(self, count: int, size: int) -> None:
        for i in range(count):
            self.api.gateway.put(f"/registry/configmaps/default/m{i}", json.dumps({"kind": "ConfigMap", "apiVersion": "v1", "metadata": {
                "name": f"m{i}", "annotations": {"filler": "x" * size}}}, separators=(",", ":")))

    def assert_fails(self, path: str, reason: bytes) -> None:
        for form in FORMS:
            response = self.api.client().response("GET", path, headers={"Accept": form})
            self.assertEqual(response.status, 500, form)
            self.assertIn(reason, response.body, form)

    def test_an_unreadable_object_is_named(self) -> None:
        self.api.start()
        self.fill(55, 3000)
        for value in (LOST, "no object"):
            self.api.gateway.put("/registry/configmaps/default/unreadable", value)
            self.assert_fails(MAPS, b"default/unreadable")

    def test_a_failed_conversion_is_reported(self) -> None:
        def convert(_: Any, review: Any) -> Any:
            objects = [{**each, "apiVersion": "t.example/v2"} for each in review["request"]["objects"]]
            result = {"message": "colorless"} if objects[-1]["metadata"]["name"] == "last" else {"status": "Success"}
            return {**review, "response": {"uid": review["request"]["uid"], "result": result, "convertedObjects": objects}}
        self.api.start()
        hooks = ReviewWebhooks(self.api)
        hooks.pages["/"] = convert
        crd = box_crd("color")
        crd["spec"]["versions"].append({**crd["spec"]["versions"][0], "name": "v2", "storage": False})
        crd["spec"]["conversion"] = {"strategy": "Webhook", "webhook": {
            "conversionReviewVersions": ["v1"], "clientConfig": {"url": hooks.url, "caBundle": hooks.bundle()}}}
        self.api.create(CRDS, crd)
        for name in (*(f"b{i}" for i in range(52)), "last"):
            self.api.create(BOXES, box(name, color="x" * 3000))
        self.assert_fails(BOXES.replace("/v1/", "/v2/"), b"colorless")

    def test_beyond_the_read_ahead(self) -> None:
        self.api.start()
        self.fill(30, 250_000)
        self.api.gateway.put("/registry/configmaps/default/unreadable", LOST)
        self.assertEqual([self.api.client().response("GET", MAPS).status for _ in range(2)], [0, 500])  # 0: a reset
        self.api.stop()
        self.api.start("--encryption-provider-config=" + self.api.write("encryption", {
            "apiVersion": CONFIG, "kind": "EncryptionConfiguration", "resources": [{"resources": ["configmaps"], "providers": [
                {"aesgcm": {"keys": [{"name": "k", "secret": encoded(32 * "k")}]}}, {"identity": {}}]}]}))
        self.assertEqual(self.api.status(MAPS), 500)

    def test_audited_responses_stay_within_the_memory_limit(self) -> None:
        streams, window = 40, 2 << 20
        log = Path(self.api.directory, "audit.log")
        policy = self.api.write("audit", {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
                                          "rules": [{"level": "RequestResponse", "verbs": ["list"]}]})
        self.api.start(f"--audit-policy-file={policy}", f"--audit-log-path={log}", etcd_flags=[f"--memory-limit-bytes={256 << 20}"])
        self.fill(80, 45_000)
        self.assertEqual(self.api.status(MAPS + "?limit=4"), 200)
        wait_for("the event", lambda: log.read_text().endswith("\n"))
        self.assertEqual(len(json.loads(log.read_text())["responseObject"]["items"]), 4)
        connection = self.enterContext(http2.Connection(self.api.port, tls=client_tls()))
        connection.send(http2.frame(http2.SETTINGS, payload=struct.pack(">HI", 4, window))
                        + http2.frame(http2.WINDOW_UPDATE, payload=struct.pack(">I", 1 << 30)))
        frames = connection.frames()
        for stream in range(1, 2 * streams, 2):
            connection.send(http2.frame(http2.HEADERS, http2.END_HEADERS | http2.END_STREAM, stream,
                                        http2.head(MAPS, [("authorization", "Bearer admin")], "GET", "application/json")))
            received = 0
            while received < window:
                kind, flags, of, payload = next(frames)
                if of == stream and (kind == http2.RST_STREAM or flags & http2.END_STREAM):
                    break
                received += len(payload) if kind == http2.DATA else 0
        metrics = self.api.metrics()
        self.assertLessEqual(metrics.total("pintle_api_memory_bytes", kind="work"),
                             metrics.total("pintle_api_memory_limit_bytes", kind="work"))


if __name__ == "__main__":
    main()
