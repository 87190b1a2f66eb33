"""Where the web UI is served and to whom, and how much its sessions may hold. No browser is needed."""

import unittest
from pathlib import Path

from tests.lib import http1
from tests.lib.api import Api
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.cluster import Cluster
from tests.lib.member import wait_ready
from tests.lib.processes import main, temporary_directory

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
        directory = temporary_directory(cls.addClassCleanup)
        tokens = Path(directory, "tokens")
        tokens.write_text(f"small,ann,1,system:masters\n{LARGE_TOKEN},bea,2,system:masters\n")
        cluster = Cluster(directory, 1, secure=True, extra=[f"--api-token-auth-file={tokens}", "--api-anonymous-auth=false"])
        cls.addClassCleanup(cluster.stop)
        cls.url = cluster.api_url(0)
        cluster.start_member(0)
        wait_ready(cluster.members[0], cluster.client_url(0), cls.url, cluster.tls(), cluster.data_dir(0), api_token="small")

    def status(self, path, headers):
        return http1.get(self.url + path, headers=headers).status

    def sign_in(self, token):
        """The headers of a browser that has followed a sign-in link."""
        link = Api(self.url, token=token).must("POST", "/page/links")
        return {"Cookie": http1.get(self.url + link[link.index("/page/"):].strip()).headers["Set-Cookie"].split(";")[0]}

    def test_the_page_needs_a_session(self):
        self.assertEqual(self.status("/", HTML), 401)
        self.assertEqual(self.status("/", HTML | self.sign_in("small")), 200)

    def test_a_user_with_large_sessions_loses_the_oldest_and_nobody_elses(self):
        other = self.sign_in("small")
        large = [self.sign_in(LARGE_TOKEN) for _ in range(MAX_SESSION_BYTES // len(LARGE_TOKEN) + 1)]
        self.assertEqual([self.status("/api/v1/pods", session) for session in (other, large[0], large[-1])], [200, 401, 200])


if __name__ == "__main__":
    main()
