"""HTTPS_PROXY and NO_PROXY. The test has its own network and /etc/hosts, in which every name is a loopback address."""

import base64
import os
import sys
import tempfile
import unittest

from tests.e2e.security.connect_proxy import start_proxy
from tests.e2e.security.review_webhooks import RBAC, ReviewWebhooks, jwt_issuer, start_provider
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer
from tests.lib.deadline import wait_for
from tests.lib.processes import main, run

UNSHARE = ("unshare", "--map-root-user", "--net", "--mount")
NO_PROXY = "Domain.test, .dotted.test,*.starred.test,port.test:{port},other-port.test:1,192.0.2.10,192.0.2.16/28"
DIRECT = ("localhost", "127.0.0.1", "domain.test", "a.domain.test", "a.dotted.test", "a.starred.test", "port.test", "192.0.2.10",
          "192.0.2.17")
PROXIED = ("plain.test", "subdomain.test", "dotted.test", "starred.test", "other-port.test", "192.0.2.11")
ISSUER_HOST, ADMISSION_HOST = "outside.default.svc", "hooks.default.svc"  # in HttpsServer's certificate


def isolate():
    """Runs this program again in new namespaces, and sets those up."""
    if not os.environ.get("PINTLE_ISOLATED"):
        if run(*UNSHARE, "ip", "link", check=False).returncode != 0:
            sys.exit(77)
        os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv], {**os.environ, "PINTLE_ISOLATED": "1"})
    names = [host for host in (*DIRECT, *PROXIED, ISSUER_HOST, ADMISSION_HOST) if not host[0].isdigit()]
    with tempfile.NamedTemporaryFile("w") as hosts:
        print("127.0.0.1", *names, file=hosts, flush=True)
        for command in (f"mount --bind {hosts.name} /etc/hosts", "ip link set lo up"):
            run(*command.split())


class HttpsProxy(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.hooks = ReviewWebhooks(self.api)
        self.proxy = start_proxy(self.api)
        self.address = f"127.0.0.1:{self.proxy.server_address[1]}"

    def start(self, *flags, **variables):
        inherited = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self.api.start(*flags, environment=inherited | variables)

    def test_no_proxy_names_the_hosts_that_are_reached_directly(self):
        """This network has no route to the other addresses, so a direct call to them fails."""
        authorizers = [self.hooks.authorizer(f"hook-{i}", host=host) for i, host in enumerate((*DIRECT, *PROXIED))]
        asked = set()
        self.hooks.serve("hook", lambda request, _: asked.add(request.headers["Host"].split(":")[0]) or {"allowed": False})
        self.start("--authorization-config=" + self.api.authorization_config(*authorizers, RBAC),
                   HTTPS_PROXY="http://" + self.address, NO_PROXY=NO_PROXY.format(port=self.hooks.port))
        self.assertEqual(self.api.status(CORE, "jane"), 500)
        self.assertEqual(self.proxy.hosts, set(PROXIED))
        self.assertEqual(asked, {*DIRECT, *PROXIED} - {"192.0.2.10", "192.0.2.17"})

    def test_an_issuer_and_an_admission_webhook_are_reached_with_the_proxys_credentials(self):
        provider = start_provider(self.api)
        url = f"https://{ISSUER_HOST}:{self.hooks.port}"
        issuer = jwt_issuer(provider)
        issuer["issuer"] |= {"url": url, "certificateAuthority": base64.b64decode(self.hooks.bundle()).decode()}
        self.hooks.pages.update({
            "/.well-known/": lambda *_: {"issuer": url, "jwks_uri": url + "/keys"},
            "/keys": lambda *_: {"keys": [provider.published("k")]},
            "/admit": lambda _, review: {**review, "response": {"uid": review["request"]["uid"], "allowed": False}}})
        self.proxy.authorization = "Basic " + base64.b64encode(b"ann:p@ss").decode()
        self.start("--authentication-config=" + self.api.authentication_config(issuer),
                   https_proxy="http://ann:p%40ss@" + self.address)
        wait_for("the issuer's keys", lambda: self.api.username(provider.token("k", iss=url, sub="ann")) == "ann")
        self.api.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
            "metadata": {"name": "far"}, "webhooks": [{
                "name": "hook.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                "clientConfig": {"url": f"https://{ADMISSION_HOST}:{self.hooks.port}/admit", "caBundle": self.hooks.bundle()},
                "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"]}]}]})
        self.assertIn("denied the request", wait_for("the webhook", lambda: self.api.request(
            "POST", CORE + "/secrets?dryRun=All", {"metadata": {"name": "s"}})[1].get("message")))
        self.assertEqual(self.proxy.hosts, {ISSUER_HOST, ADMISSION_HOST})

    def test_a_proxy_that_refuses_is_not_bypassed(self):
        self.hooks.serve("access", lambda *_: {"allowed": True})
        self.proxy.authorization = "Basic other"
        self.start("--authorization-config=" + self.api.authorization_config(self.hooks.authorizer("access", host="plain.test")),
                   HTTPS_PROXY=self.address)
        self.assertEqual(self.api.status(CORE, "jane"), 500)
        self.assertEqual((self.proxy.hosts, self.hooks.specs), ({"plain.test"}, {}))
        self.proxy.authorization = None
        self.assertEqual(self.api.status(CORE, "jane"), 200)


if __name__ == "__main__":
    isolate()
    main()
