"""A default that an object lacks, because an earlier release stored it, is no change of that object."""

import json
import unittest
from typing import Any

from tests.lib.member import Member
from tests.lib.processes import main, temporary_directory

SETS = "/apis/apps/v1/namespaces/default/statefulsets"
APPLY = {"Content-Type": "application/apply-patch+yaml"}
LABEL = {"metadata": {"labels": {"x": "y"}}}


def manifest(name: str) -> dict[str, Any]:
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "app"}]}}
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name},
            "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": template}}


class NewDefaultsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.member = Member(temporary_directory(cls.addClassCleanup), api=True)
        cls.addClassCleanup(cls.member.stop)
        cls.api = cls.member.start().api

    def remove_from_store(self, key: str, text: bytes) -> None:
        stored = self.member.gateway.get(key)
        self.assertIn(text, stored)
        self.member.gateway.put(key, stored.replace(text, b""))

    def old_set(self, name: str) -> str:
        path = f"{SETS}/{name}"
        self.api.must("PATCH", path + "?fieldManager=owner", manifest(name), APPLY)
        for text in (b'"maxUnavailable":1,', b'"dnsPolicy":"ClusterFirst",'):
            self.remove_from_store(f"/registry/statefulsets/default/{name}", text)
        self.assertNotIn("maxUnavailable", json.dumps(self.api.get(path)))
        return path

    def test_a_label_changes_neither_generation_nor_template_and_owns_no_default(self) -> None:
        labelled = self.api.patch(self.old_set("label"), LABEL)
        self.assertEqual(labelled["metadata"]["generation"], 1)
        self.assertNotRegex(json.dumps(labelled), "f:maxUnavailable|dnsPolicy")

    def test_an_update_without_a_change_writes_nothing(self) -> None:
        path = self.old_set("same")
        before = self.api.get(path)
        self.api.must("PUT", path, before)
        self.api.patch(path, {})
        self.api.must("PATCH", path + "?fieldManager=owner", manifest("same"), APPLY)
        self.assertEqual(self.api.get(path), before)

    def test_an_applied_scale_keeps_the_generation(self) -> None:
        path = self.old_set("scale")
        scale = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "scale"}, "spec": {"replicas": 1}}
        self.api.must("PATCH", path + "/scale?fieldManager=scaler", scale, APPLY)
        self.assertEqual(self.api.get(path)["metadata"]["generation"], 1)

    def test_a_value_that_the_client_sets_is_stored(self) -> None:
        for value, generation in ((1, 1), (3, 2)):
            path = self.old_set(f"set-{value}")
            self.api.patch(path, {"spec": {"updateStrategy": {"rollingUpdate": {"maxUnavailable": value}}}})
            stored = self.api.get(path)
            self.assertEqual(stored["spec"]["updateStrategy"]["rollingUpdate"]["maxUnavailable"], value)
            self.assertEqual(stored["metadata"]["generation"], generation)

    def test_a_csi_driver(self) -> None:
        drivers = "/apis/storage.k8s.io/v1/csidrivers"
        self.api.create(drivers, {"metadata": {"name": "d"}, "spec": {}})
        self.remove_from_store("/registry/csidrivers/d", b'"preventPodSchedulingIfMissing":false,')
        before = self.api.get(drivers + "/d")["metadata"]
        self.assertEqual(self.api.patch(drivers + "/d", {})["metadata"], before)
        self.assertEqual(self.api.patch(drivers + "/d", LABEL)["metadata"].get("generation"), before.get("generation"))


if __name__ == "__main__":
    main()
