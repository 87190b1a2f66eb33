"""Lists of many chunks that fail at a late object."""

import json
import unittest
from typing import Any

from tests.e2e.security.review_webhooks import ReviewWebhooks
from tests.lib.api import BOXES, CORE, CRDS, box, box_crd
from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.etcd import encoded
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
            self.api.gateway.put(f"/registry/configmaps/default/m{i}", json.dumps({
                "kind": "ConfigMap", "apiVersion": "v1",
                "metadata": {"name": f"m{i}", "annotations": {"filler": "x" * size}}}, separators=(",", ":")))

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


if __name__ == "__main__":
    main()
