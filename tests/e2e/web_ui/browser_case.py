"""What the tests of the web UI share: a cluster, a browser, and what a user does with them."""

import json
import re
import threading

from cluster import ClusterError
from tests.e2e.web_ui.browser import Browser
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.processes import pintle

IN_SYNC = "3 of 3 in sync"
# New pods fit on no node, while the old ones stay ready.
STUCK = json.dumps({"spec": {"progressDeadlineSeconds": 1, "template": {"spec": {"nodeSelector": {"disk": "ssd"}}}}})


def binding(name, kind, role, subject):
    return {"metadata": {"name": name}, "roleRef": {"kind": kind, "name": role}, "subjects": [subject]}


def pod(name, **spec):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {"containers": [{"name": "app", "image": "app:1"}], **spec}}


class BrowserTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api, cls.etcd = cls.cluster.api(), cls.cluster.gateway()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def open(self, url, **options):
        page = self.browser.open(url, **options)
        self.addCleanup(page.close)
        return page

    def reads(self, page, selector, pattern):
        """Waits until the text that a user sees there matches."""
        def look():
            look.text = page.text(selector)
            return re.search(pattern, look.text)
        try:
            return wait_for("it", look)
        except ClusterError:
            return self.fail(f"{selector} never matched {pattern!r}. At last it was:\n{look.text}")

    def click(self, page, text):
        page.wait(f"the link {text}", f"""[...document.querySelectorAll("a")]
            .filter((link) => new RegExp({json.dumps(text)}).test(link.textContent)).some((link) => link.click() ?? true)""")

    def enter(self, page, field, text):
        page.run(f"document.querySelector('input[name={field}]').select()")
        page.ask("Input.insertText", text=text)
        page.press("Enter")

    def move_leader(self):
        """Returns the new leader's name."""
        old = self.cluster.leader()
        new = (old + 1) % 3
        member = self.cluster.gateway(new).must("maintenance/status")["header"]["member_id"]
        self.cluster.gateway(old).must("maintenance/transfer-leadership", {"targetID": member})
        return self.cluster.members[new].name

    def repeat(self, work):
        """Calls `work` on a thread until the returned function is called, or the test ends."""
        done = threading.Event()

        def loop():
            while not done.is_set():
                work()

        def stop():
            done.set()
            thread.join()
        thread = threading.Thread(target=loop)
        thread.start()
        self.addCleanup(stop)
        return stop

    def is_clean(self, page, url):
        """The console is empty, and nobody else was asked for anything."""
        self.assertEqual(page.complaints, [])
        self.assertGreater(len(page.requests), 5)
        self.assertEqual([request for request in page.requests if not request.startswith(url + "/")], [])

    def link(self, *arguments):
        done = pintle("web-ui", f"--keyring={self.cluster.keyring(0)}", f"--server={self.api.url}", *arguments)
        self.assertEqual(done.stderr, "")
        return done.stdout.strip()

    def sign_out(self, page):
        page.run("document.querySelector('#sign-out').click()")
        self.reads(page, "#state", "Not signed in")
