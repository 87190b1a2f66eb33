"""The APIService that kube-apiserver made for a CRD goes with the last CRD of its group and version."""

import unittest

from tests.lib.api import CRDS, box_crd
from tests.lib.api_server import ApiServer
from tests.lib.deadline import wait_for
from tests.lib.processes import main

API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
AUTOMANAGED = {"kube-aggregator.kubernetes.io/automanaged": "true"}


class CrdApiServices(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.api.start()

    def add_crd(self, plural, group):
        crd = box_crd()
        crd["metadata"]["name"] = f"{plural}.{group}"
        crd["spec"] |= {"group": group, "names": {"plural": plural, "kind": plural.title()[:-1]}}
        self.api.create(CRDS, crd)
        wait_for("the CRD to be served", lambda: self.api.status(f"/apis/{group}/v1/{plural}") == 200)

    def add_api_service(self, group, labels):
        self.assertIn(self.api.request("POST", API_SERVICES, {
            "metadata": {"name": "v1." + group, "labels": labels},
            "spec": {"group": group, "version": "v1", "groupPriorityMinimum": 1000, "versionPriority": 100}})[0], (201, 409))

    def test_only_a_managed_one_without_any_crd_is_deleted(self):
        self.add_api_service("own.example", {})
        for plural, group in (("cats", "own.example"), ("cats", "shared.example"), ("dogs", "shared.example"),
                              ("cats", "last.example")):
            self.add_crd(plural, group)
        for group in ("shared.example", "last.example"):
            self.add_api_service(group, AUTOMANAGED)
        for group in ("own.example", "shared.example", "last.example"):
            self.assertEqual(self.api.request("DELETE", f"{CRDS}/cats.{group}")[0], 200)
        wait_for("the APIService to go", lambda: self.api.status(API_SERVICES + "/v1.last.example") == 404)
        self.assertEqual([self.api.status(f"{API_SERVICES}/v1.{group}.example") for group in ("own", "shared")], [200, 200])


if __name__ == "__main__":
    main()
