"""What an authorization webhook is told: selectors, names, decoded paths, and the token of its kubeconfig."""

import unittest
import urllib.parse

from tests.e2e.security.review_webhooks import RBAC, ReviewWebhooks
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer
from tests.lib.deadline import wait_for
from tests.lib.processes import main

HAS_TEAM = ("has(request.resourceAttributes) && has(request.resourceAttributes.labelSelector) && "
            "request.resourceAttributes.labelSelector.requirements.exists(r, r.key == 'team')")


def requirement(key, operator, *values):
    return {"key": key, "operator": operator, **({"values": list(values)} if values else {})}


class ReviewContents(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.api = cls.enterClassContext(ApiServer())
        cls.hooks = ReviewWebhooks(cls.api)
        cls.credentials = []
        cls.hooks.serve("all", lambda request, _: cls.credentials.append(request.headers["Authorization"]) or {"allowed": False})
        cls.hooks.serve("teams", lambda *_: {"allowed": True})
        cls.api.start("--authorization-config=" + cls.api.authorization_config(
            cls.hooks.authorizer("all", tokenFile=cls.api.write("token", "first\n")),
            cls.hooks.authorizer("teams", HAS_TEAM), RBAC))

    def reviewed(self, path, method="GET", **query):
        self.hooks.specs.clear()
        self.assertEqual(self.api.request(method, f"{path}?{urllib.parse.urlencode(query)}", token="jane")[0], 403)
        spec = self.hooks.specs["all"][0]
        return spec.get("resourceAttributes") or spec["nonResourceAttributes"]

    def test_lists_watches_and_deletions_carry_their_selectors(self):
        selectors = {"labelSelector": "a=1,b!=2,c in (3,4),d notin (5),e,!f,g>6",
                     "fieldSelector": "spec.nodeName=n,status.phase!=Failed"}
        for verb, method, more in (("list", "GET", {}), ("watch", "GET", {"watch": 1}), ("deletecollection", "DELETE", {})):
            with self.subTest(verb):
                wanted = self.reviewed(CORE + "/pods", method, **selectors, **more)
                self.assertEqual(wanted["verb"], verb)
                self.assertEqual(wanted.get("labelSelector"), {"requirements": [
                    requirement("a", "In", "1"), requirement("b", "NotIn", "2"), requirement("c", "In", "3", "4"),
                    requirement("d", "NotIn", "5"), requirement("e", "Exists"), requirement("f", "DoesNotExist")]})
                self.assertEqual(wanted.get("fieldSelector"), {"requirements": [
                    requirement("spec.nodeName", "In", "n"), requirement("status.phase", "NotIn", "Failed")]})

    def test_a_selector_that_narrows_nothing_is_left_out(self):
        for path, method, labels in (("/pods/p", "GET", "a=1"), ("/pods", "POST", "a=1"), ("/pods", "GET", "a=1,(")):
            with self.subTest(path=path, method=method):
                self.assertNotIn("labelSelector", self.reviewed(CORE + path, method, labelSelector=labels))

    def test_a_match_condition_sees_selectors(self):
        self.assertEqual(self.api.status(CORE + "/pods?labelSelector=team%3Da", "jane"), 200)
        self.assertEqual(self.api.status(CORE + "/pods?labelSelector=tier%3Da", "jane"), 403)

    def test_a_subject_access_review_passes_its_selectors_on(self):
        for selector in ({"rawSelector": "team=a"}, {"requirements": [requirement("team", "In", "a")]}):
            with self.subTest(selector):
                review = self.api.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {
                    "user": "jane", "resourceAttributes": {"verb": "list", "resource": "pods", "labelSelector": selector}}})
                self.assertTrue(review["status"]["allowed"])
                self.assertEqual(self.hooks.specs["teams"][-1]["resourceAttributes"]["labelSelector"],
                                 {"requirements": [requirement("team", "In", "a")]})

    def test_a_list_of_an_unknown_resource_by_name_has_that_name(self):
        for path in ("/apis/other.example/v1/things", "/api/v1/things"):
            with self.subTest(path):
                wanted = self.reviewed(path, fieldSelector="metadata.name=one")
                self.assertEqual((wanted["verb"], wanted.get("name")), ("list", "one"))
                self.assertNotIn("name", self.reviewed(path, fieldSelector="metadata.name!=one"))

    def test_a_non_resource_path_is_decoded_once(self):
        for sent, decoded in (("/%6detrics", "/metrics"), ("/a%20b+c", "/a b+c"), ("/a%2Fb", "/a/b"), ("/a%2541", "/a%41")):
            with self.subTest(sent):
                self.assertEqual(self.reviewed(sent), {"path": decoded, "verb": "get"})
        self.assertEqual(self.api.status("/%76ersion", "jane"), 200)

    def test_the_token_file_of_a_kubeconfig_is_reread(self):
        def credential():
            self.reviewed("/metrics")
            return self.credentials[-1]
        self.assertEqual(credential(), "Bearer first")
        self.api.write("token", "second\n")
        wait_for("the new token", lambda: credential() == "Bearer second")  # client-go keeps it for a minute


if __name__ == "__main__":
    main()
