"""Where the web UI is served and to whom, and how much its sessions may hold. No browser is needed."""

import http.client
import tempfile
import unittest
from pathlib import Path

from tests.e2e.api_client import CORE, send
from tests.lib.api_server import ApiServer, client_tls, pintle_only
from tests.e2e.harness import deploy, main, wait_for

HTML = {"Accept": "text/html"}
LARGE_TOKEN = "x" * (512 << 10)
MAX_SESSION_BYTES = 8 << 20


class InPlaceOfKubeApiserver(unittest.TestCase):
    def test_there_is_no_web_ui(self):
        api = self.enterContext(ApiServer())
        api.start("--anonymous-auth=false")
        for method, path in (("GET", "/"), ("GET", "/page/page.css"), ("GET", "/page/overview"), ("POST", "/page/links"),
                             ("GET", "/page/sign-in?link=a"), ("POST", "/page/sign-out")):
            with self.subTest(path):
                self.assertEqual(api.request(method, path, token=None, headers=HTML)[0], 401)
                status, body = api.request(method, path, headers=HTML)
                self.assertNotIn("<html", str(body))
                if path != "/":
                    self.assertEqual(status, 404)


@pintle_only
class WithoutAnonymousAccess(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="pintle-e2e-"))
        tokens = Path(directory, "tokens")
        tokens.write_text(f"small,ann,1,system:masters\n{LARGE_TOKEN},bea,2,system:masters\n")
        cls.cluster = deploy.Cluster(directory, 1, secure=True,
                                     extra=[f"--api-token-auth-file={tokens}", "--api-anonymous-auth=false"])
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        wait_for("the API", lambda: cls.status(CORE, {"Authorization": "Bearer small"}) == 200, 60)

    @classmethod
    def status(cls, path, headers):
        return send(cls.cluster.api_url(0), "GET", path, headers=headers, tls=client_tls())[0]

    def sign_in(self, token):
        """The headers of a browser that has followed a sign-in link."""
        link = send(self.cluster.api_url(0), "POST", "/page/links", None, {"Authorization": "Bearer " + token}, client_tls())[1]
        browser = http.client.HTTPSConnection("127.0.0.1", self.cluster.layout["api"][0], context=client_tls(), timeout=60)
        self.addCleanup(browser.close)
        browser.request("GET", link[link.index("/page/"):].strip())
        return {"Cookie": browser.getresponse().headers["Set-Cookie"].split(";")[0]}

    def test_the_page_needs_a_session(self):
        self.assertEqual(self.status("/", HTML), 401)
        self.assertEqual(self.status("/", HTML | self.sign_in("small")), 200)

    def test_a_user_with_large_sessions_loses_the_oldest_and_nobody_elses(self):
        other = self.sign_in("small")
        large = [self.sign_in(LARGE_TOKEN) for _ in range(MAX_SESSION_BYTES // len(LARGE_TOKEN) + 1)]
        self.assertEqual([self.status("/api/v1/pods", session) for session in (other, large[0], large[-1])], [200, 401, 200])


if __name__ == "__main__":
    main()
