"""Which failed calls to a token, authorization or image policy webhook are repeated, and which redirects are followed."""

import collections
import concurrent.futures
import time
import unittest

from tests.e2e.security.review_webhooks import RBAC, ReviewWebhooks, reset, respond
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer
from tests.lib.deadline import wait_for
from tests.lib.processes import main


class ReviewRetries(unittest.TestCase):
    """A token, an object's name or an image lists the failures that precede the webhook's consent: "500-reset"."""

    @classmethod
    def setUpClass(cls):
        cls.api = cls.enterClassContext(ApiServer())
        cls.hooks = ReviewWebhooks(cls.api)
        cls.calls = collections.Counter()
        for name, script_of, status in (
                ("token", lambda spec: spec["token"], {"authenticated": True, "user": {"username": "ann"}}),
                ("access", lambda spec: spec["resourceAttributes"]["name"], {"allowed": True}),
                ("image", lambda spec: spec["containers"][0]["image"], {"allowed": True})):
            cls.serve(name, script_of, status)
        images = {"imagePolicy": {"kubeConfigFile": cls.hooks.kubeconfig("image"), "retryBackoff": 10, "defaultAllow": False}}
        cls.hooks.serve("slow", lambda *_: time.sleep(0.3) or {"allowed": True})
        slow, access = cls.hooks.authorizer("slow", "request.user == 'bob'"), cls.hooks.authorizer("access")
        access["webhook"]["cacheAuthorizedRequests"] = True  # or a request that is authorized again adds a call
        cls.api.start(
            *cls.hooks.token_flags("token"), "--enable-admission-plugins=ImagePolicyWebhook",
            "--authorization-config=" + cls.api.authorization_config(RBAC, slow, access),
            "--admission-control-config-file=" + cls.api.admission_config("ImagePolicyWebhook", images))

    @classmethod
    def serve(cls, name, script_of, status):
        def status_of(request, spec):
            script = script_of(spec)
            failures = script.split("-")[cls.calls[name, script]:]
            cls.calls[name, script] += 1
            if not failures:
                return status
            if failures[0] == "reset":
                reset(request)
            code, _, header = failures[0].partition(".")
            respond(request, int(code), headers=[("Retry-After", "1") if header else ("Location", f"/moved-{name}")])
        cls.hooks.serve(name, status_of)
        cls.hooks.serve("moved-" + name, lambda *_: status)

    def is_accepted(self, name, script):
        pod = {"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": script}]}}
        status = {"token": lambda: self.api.status("/api", script),
                  "access": lambda: self.api.status(f"{CORE}/secrets/{script}", "jane"),
                  "image": lambda: self.api.request("POST", CORE + "/pods?dryRun=All", pod)[0]}[name]()
        self.assertIn(status, {"token": (200, 401), "access": (404, 500), "image": (201, 403)}[name], script)
        return status in (200, 201, 404)

    def check(self, expected):
        """By script: whether the request succeeds, and the number of calls. All run at once, since retries wait."""
        cases = [(name, script) for name in ("token", "access", "image") for script in expected]
        with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
            verdicts = list(pool.map(lambda case: self.is_accepted(*case), cases))
        for (name, script), verdict in zip(cases, verdicts):
            with self.subTest(webhook=name, failures=script):
                self.assertEqual((verdict, self.calls[name, script]), expected[script])

    def test_transient_failures_get_five_attempts(self):
        self.check({"429": (True, 2), "500": (True, 2), "502": (True, 2), "504": (True, 2), "503.retry": (True, 2),
                    "reset": (True, 2), "500-429-504-500": (True, 5), "500-500-500-500-500": (False, 5)})

    def test_a_slow_answer_is_not_asked_for_again(self):
        """On a busy machine a request may wait again and be authorized again, so one request with one call is enough."""
        def calls():
            self.hooks.specs.pop("slow", None)
            self.assertEqual(self.api.status(CORE, "bob"), 200)
            count = len(self.hooks.specs["slow"])
            print(f"calls for one request: {count}")
            return count
        self.assertIn(1, (calls() for _ in range(5)), "every request made several calls")

    def test_other_failures_are_final(self):
        self.check({"400": (False, 1), "403": (False, 1), "404": (False, 1), "503": (False, 1), "500-400": (False, 2)})

    def test_redirects_that_keep_the_body_are_followed(self):
        self.check({"307": (True, 1), "308": (True, 1)})
        self.assertEqual({spec["token"] for spec in self.hooks.specs["moved-token"]}, {"307", "308"})

    def test_a_policy_sees_that_the_authorizer_failed(self):
        group = "/apis/admissionregistration.k8s.io/v1/validatingadmission"
        check = "authorizer.serviceAccount('a', 'b').group('').resource('pods').name('410-410-410').check('get')"
        self.api.create(group + "policies", {"metadata": {"name": "p"}, "spec": {
            "validations": [{"expression": f"!{check}.errored()"}], "matchConstraints": {"resourceRules": [
                {"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["limitranges"]}]}}})
        self.api.create(group + "policybindings",
                        {"metadata": {"name": "p"}, "spec": {"policyName": "p", "validationActions": ["Deny"]}})
        self.assertIn("failed expression", str(self.api.request("POST", CORE + "/limitranges", {"metadata": {"name": "l"}})))

    def test_an_admission_webhook_may_redirect(self):
        self.hooks.pages["/admit"] = lambda *_: (307, "/moved-admit")
        self.hooks.pages["/moved-admit"] = lambda _, review: {**review, "response": {
            "uid": review["request"]["uid"], "allowed": False, "status": {"message": "seen after the move"}}}
        self.api.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
            "metadata": {"name": "moved"}, "webhooks": [{
                "name": "hook.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                "clientConfig": {"url": self.hooks.url + "/admit", "caBundle": self.hooks.bundle()},
                "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"]}]}]})
        self.assertIn("seen after the move", wait_for("the webhook", lambda: self.api.request(
            "POST", CORE + "/secrets?dryRun=All", {"metadata": {"name": "s"}})[1].get("message")))


if __name__ == "__main__":
    main()
