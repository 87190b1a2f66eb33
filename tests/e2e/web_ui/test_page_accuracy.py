"""The web UI is right about what it shows, and its advice works. In Debian's Chromium, against real members."""

import json
import os
import re
import time
from pathlib import Path

from tests.e2e.web_ui.browser_case import IN_SYNC, STUCK, BrowserTest, binding, pod
from tests.lib import http1, pki
from tests.lib.api import BINDINGS, CORE, Api, box, box_crd
from tests.lib.cluster import Cluster, EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import BINARY, KUBECTL, main, pintle, run

RBAC = "/apis/rbac.authorization.k8s.io/v1"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
PHONE = {"width": 375, "height": 778}


class PlainStoreTest(BrowserTest):
    cluster_type = EtcdCluster
    members = 1
    extra = ("--api-listen-url=", "--quota-backend-bytes=3000000", "--prefix-budget-bytes=/заказы`/=100000")

    def setUp(self):
        self.addCleanup(self.cluster.etcdctl, "alarm", "disarm")
        self.addCleanup(self.free_store)
        self.page = self.open(self.cluster.client_url(0))

    def free_store(self):
        revision = self.etcd.must("kv/deleterange", {"key": encoded("\0"), "range_end": encoded("\0")})["header"]["revision"]
        self.etcd.request("kv/compaction", {"revision": revision, "physical": True})  # fails if nothing was written since

    def command(self, name):
        return pintle(name, "--endpoint", self.cluster.client_url(0), check=False).stdout

    def test_keys_in_any_script_are_readable(self):
        key = "/ключи/鍵/مفتاح/🔑"
        self.etcd.put("/заказы`/1", "x" * 90_000)
        for _ in range(5):
            self.etcd.put(key, "x" * 500_000)
        self.repeat(lambda: (self.etcd.put(key, "x"), time.sleep(0.2)))
        for selector in ("#written", "#keys", "#clients"):
            self.reads(self.page, selector, key)
        self.reads(self.page, "#prefixes", "/ключи/鍵/")
        self.assertIn("مفتاح", self.page.text("#keys bdi").splitlines())  # which keeps the segments in order
        for text in (f"versions of {key}", r"prefix /заказы\x60/ has used"):
            self.reads(self.page, "#alerts", re.escape(text))
            for command in ("top", "status"):
                wait_for(f"{text} in pintle {command}", lambda command=command, text=text: text in self.command(command))

    def test_marks_stay_with_their_letters_and_words_with_their_segment(self):
        self.etcd.put("/cafe\u0301/1\ufe0f\u20e3/שלום-עולם/7", "x")
        self.reads(self.page, "#keys", "/cafe\u0301/1\ufe0f\u20e3/")
        self.assertEqual(self.page.run("""[...document.querySelectorAll("#keys bdi")]
            .filter((part) => part.parentNode.textContent.startsWith("/cafe")).map((part) => part.textContent)"""), ["שלום-עולם"])

    def test_a_stack_of_marks_stays_in_its_row(self):
        self.etcd.put("a" + "\u0301" * 90, "x")
        self.reads(self.page, "#keys", "a\u0301")
        self.assertEqual(self.page.run("getComputedStyle(document.querySelector('#keys td')).overflowY"), "hidden")

    def test_a_variation_selector_cannot_hide_in_a_key(self):
        emoji_and_name = "\u2764\ufe0f\u200d\U0001f525/\u845b\U000e0100"
        self.etcd.put("a\ufe00\u180b\u17b4b/" + emoji_and_name, "x")
        self.reads(self.page, "#keys", "b/\u2764")
        self.assertIn(r"a\xef\xb8\x80\xe1\xa0\x8b\xe1\x9e\xb4b/" + emoji_and_name, self.page.text("#keys"))

    def test_hostile_keys_stay_text(self):
        hostile = "<b>я</b>`rm`\u202e\u2066\x1b[2J\x9b\n".encode() + b"\xd1\xff"
        shown = r"<b>я</b>\x60rm\x60\xe2\x80\xae\xe2\x81\xa6\x1b[2J\xc2\x9b\x0a\xd1\xff"
        for _ in range(5):
            self.etcd.put(hostile, "x" * 500_000)
        self.etcd.put("a" + "я" * 150, "x")  # its 200th byte is half of a character
        for selector in ("#keys", "#alerts"):
            self.reads(self.page, selector, re.escape(shown))
        self.reads(self.page, "#keys", r"aя{99}\.\.\.\s")
        self.assertEqual(self.page.text("main b"), "")
        self.assertNotIn("rm", self.page.text("#alerts code").split())
        for command in ("top", "status"):
            output = wait_for("the key", lambda command=command: shown in (text := self.command(command)) and text)
            self.assertTrue(re.sub("[\n\u200d]", "", output).isprintable(), output)  # another test's emoji has a joiner

    def test_the_alarm_of_a_store_that_has_been_freed_only_needs_disarming(self):
        wait_for("the quota", lambda: self.etcd.request("kv/put", {"key": encoded("log"), "value": "eHh4" * 50_000})[0] != 200)
        self.reads(self.page, "#alerts", "Alarm NOSPACE.*[Cc]ompact")
        self.free_store()
        self.reads(self.page, "#alerts", r"Alarm NOSPACE.*the store has space now\. Run etcdctl alarm disarm\.")
        self.assertRegex(self.command("status"), "has space now\n +Run `etcdctl alarm disarm`")
        self.cluster.etcdctl("alarm", "disarm")
        self.etcd.put("log", "x")

    def test_with_etcds_authentication_it_names_commands_that_work(self):
        for arguments in (("user", "add", "root:root"), ("user", "grant-role", "root", "root"), ("auth", "enable")):
            self.cluster.etcdctl(*arguments)
        self.addCleanup(self.cluster.etcdctl, "--user=root:root", "auth", "disable")
        self.reads(self.page, "#alerts", "etcd authentication is enabled")
        self.assertNotIn("Kubernetes", self.page.text("#alerts"))
        commands = self.page.text("#alerts code").splitlines()
        self.assertEqual(len(commands), 2)
        for command in commands:
            run(BINARY, *command.split()[1:], env={**self.cluster.environment(), "ETCDCTL_PASSWORD": "root"})


class MembersTest(BrowserTest):
    def test_a_restart_or_a_hanging_member_is_not_taken_for_a_copy(self):
        leader = self.cluster.leader()
        victim = (leader + 1) % 3
        page = self.open(self.cluster.client_url(leader))
        self.reads(page, "#state", IN_SYNC)
        page.run("""window.alertsSeen = new Set();
            new MutationObserver(() => alertsSeen.add(document.querySelector("#alerts").textContent))
                .observe(document.querySelector("#alerts"), {subtree: true, childList: true, characterData: true})""")
        self.addCleanup(self.cluster.restart, victim)
        for disturb in (self.cluster.members[victim].pause, self.cluster.members[victim].stop):
            disturb()
            self.reads(page, "#alerts", f"m{victim + 1} is unreachable")
            self.reads(page, "#state", "2 of 3 in sync")
            self.cluster.restart(victim)
            self.reads(page, "#state", IN_SYNC)
        self.assertNotRegex(page.run("[...alertsSeen].join(' ')"), "the copy|every copy")

    def test_the_client_of_a_burst_is_remembered(self):
        with http1.Connection(self.cluster.client_url(1)) as connection:
            for i in range(40):
                connection.request("POST", "/v3/kv/put", {"key": encoded(f"/import/{i}"), "value": "eHh4" * 100_000})
        page = self.open(self.cluster.client_url(0))
        self.reads(page, "#clients", r"(?s)^(?!.*import).*All members")
        self.reads(page, "#bursts", r"127\.0\.0\.1\s+Put /import/\d+\s+\d+\s+[\d.]+ MB\s+\d+ s ago\s+on m2")
        tables = pintle("top", "--endpoint", self.cluster.client_url(0)).stdout
        self.assertRegex(tables, r"EARLIER BURSTS.*\n127\.0\.0\.1 .* Put /import/")


class ArchivingCluster(Cluster):
    def member_arguments(self, i):
        return [*super().member_arguments(i), f"--archive={self.archive()}"]


class SignedInTest(BrowserTest):
    cluster_type = ArchivingCluster
    members = 1
    secure = True
    controllers = True

    def sign_in(self, *arguments, route="", **options):
        page = self.open(self.link(*arguments), **options)
        self.reads(page, "#session", "Sign out")
        self.go(page, route)
        return page

    def go(self, page, route):
        page.run(f"location.hash = {json.dumps('#/' + route)}")

    def namespace(self, name):
        """Returns its path."""
        self.api.create("/api/v1/namespaces", {"metadata": {"name": name}})
        self.api.wait_for(f"/api/v1/namespaces/{name}/serviceaccounts/default")
        return f"/api/v1/namespaces/{name}"

    def deploy(self, namespace, name):
        self.cluster.kubectl("create", "deployment", name, "--image=app:1", "-n", namespace)
        self.cluster.kubectl("rollout", "status", "deployment", name, "-n", namespace)

    def test_keys_need_the_permission_for_top(self):
        self.etcd.put("password-of-ann", "x" * 900_000)
        self.api.create(RBAC + "/clusterroles", {
            "metadata": {"name": "watcher"}, "rules": [{"nonResourceURLs": ["/page/overview"], "verbs": ["get"]}]})
        self.api.create(BINDINGS, binding("watcher", "ClusterRole", "watcher", {"kind": "User", "name": "joe"}))
        self.reads(self.sign_in(), "#prefixes", "password-of-ann")
        page = self.sign_in("--user=joe", "--group=staff")
        self.reads(page, "#clients", "Only an administrator")
        self.assertNotIn("password-of-ann", page.text() + page.run("fetch('/page/overview').then((response) => response.text())"))

    def test_the_parts_of_a_users_name_keep_their_order(self):
        page = self.sign_in("--user=דנה:7", "--group=system:masters")
        page.run("setInterval(() => fetch('/api/v1/nodes'), 50)")  # to be among the busiest
        self.reads(page, "#clients", "דנה:7")
        self.assertIn("דנה", page.text("#clients bdi").splitlines())

    def test_sessions_are_no_namespace(self):
        page = self.sign_in()
        self.reads(page, "#namespace-sizes", "kube-system")
        self.assertNotIn("web-ui", page.run("""fetch("/page/top").then((response) => response.json())
            .then((top) => top.store.largestNamespaces.map((row) => row.name))"""))

    def test_a_warning_does_not_colour_the_members(self):
        page = self.sign_in()
        self.reads(page, "#alerts", "The archive stays on the machine")
        self.assertIn("1 of 1 in sync", page.text("#state .badge.good"))
        self.reads(page, "#state .badge.warn", r"^\d alerts?$")

    def fail_to_sign_out(self):
        """Stops the member. Returns the page, and the header with its cookie."""
        page = self.sign_in()
        cookie = page.ask("Network.getCookies")["cookies"][0]
        self.addCleanup(self.cluster.start)
        self.cluster.members[0].stop()
        page.run("document.querySelector('#sign-out').click()")
        self.reads(page, "#alerts", "Signing out failed: The member is unreachable. Your session has not ended yet")
        self.assertEqual(page.text("#view") + page.text("#tabs"), "")
        return page, {"Cookie": f"{cookie['name']}={cookie['value']}"}

    def test_signing_out_is_finished_when_the_member_returns(self):
        for leaves in (False, True):
            page, cookie = self.fail_to_sign_out()
            if leaves:
                page.ask("Page.navigate", url="about:blank")
            self.cluster.start()
            if leaves:
                page = self.open(self.api.url)
            self.reads(page, "#state", "Not signed in")
            self.assertEqual(http1.get(self.api.url + "/page/overview", headers=cookie).status, 403)

    def test_an_unfinished_sign_out_spares_the_next_session(self):
        self.fail_to_sign_out()[0].ask("Page.navigate", url="about:blank")
        self.cluster.start()
        self.reads(self.sign_in(), "#workloads", "Services")

    def test_opening_an_object_leaves_the_filter_alone(self):
        for namespace in ("calm", "troubled"):
            self.namespace(namespace)
            self.deploy(namespace, namespace + "-app")
        self.cluster.kubectl("patch", "deployment", "troubled-app", "-n", "troubled", "-p", STUCK)
        page = self.sign_in(route="pods")
        for chosen, overview in (("", r"troubled-app\s+troubled\s+Rollout stuck"),
                                 ("calm", r"(?s)No problems found in the namespace calm\..*other namespaces were not checked")):
            self.enter(page, "namespace", chosen)
            page.wait("the filter", f"document.querySelector('#tabs a').href.endsWith('{chosen}')")
            self.click(page, "^Pods$")
            self.click(page, "^calm-app-")
            self.reads(page, "#details", r"(?s)Pod calm-app-.*Namespace\s+calm")
            self.assertEqual(page.run("document.querySelector('input[name=namespace]').value"), chosen)
            self.click(page, "^Overview$")
            self.reads(page, "#workloads", overview)
        self.assertNotIn("does not exist", page.text())
        self.click(page, "^Check all$")
        self.reads(page, "#workloads", "Rollout stuck")
        self.go(page, "deployments/calm/calm-app?namespace=calm")
        self.reads(page, "#details", "Available")

    def test_a_misspelt_namespace_is_not_called_healthy(self):
        page = self.sign_in()
        self.enter(page, "namespace", "defualt")
        self.reads(page, "#workloads", "There are no workloads in the namespace defualt")
        self.reads(page, "#view", "The namespace “defualt” does not exist")
        self.click(page, "^Pods$")
        self.reads(page, "#view", "(?s)The namespace “defualt” does not exist.*No Pods found")

    def test_a_user_of_one_namespace_sees_no_errors(self):
        self.api.create(self.namespace("team") + "/pods", pod("web"))
        self.api.create(RBAC + "/namespaces/team/roles", {
            "metadata": {"name": "reader"}, "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}]})
        self.api.create(RBAC + "/namespaces/team/rolebindings",
                        binding("reader", "Role", "reader", {"kind": "User", "name": "jane"}))
        page = self.sign_in("--user=jane", "--group=staff")
        self.reads(page, "#workloads", "Enter your namespace above")
        self.assertNotRegex(page.text(), "403|forbidden")
        self.enter(page, "namespace", "team")
        self.reads(page, "#workloads", r"(?s)1\s+Pods.*no permission to list Deployments")
        self.assertEqual(page.text(".notice"), "")
        self.assertIn("need the permission to get /page/overview", page.text())
        self.enter(page, "q", "web")
        self.reads(page, "#search", "1 match in Pods")
        self.assertEqual(page.text(".notice"), "")

    def test_lists_show_the_namespace_on_a_phone(self):
        self.api.create(self.namespace("mobile") + "/pods", pod("homeless", nodeSelector={"no": "node"}))
        page = self.sign_in(**PHONE)
        for route, selector in (("", "#workloads"), ("pods", "#list"), ("events", "#list")):
            self.go(page, route)
            self.reads(page, selector, r"homeless\s+mobile\s")
            self.assertEqual(page.run("document.documentElement.scrollWidth"), PHONE["width"])

    def paste(self, command):
        """Runs it in a shell on the member's machine."""
        config = Path(self.folder, "m1.yaml")
        config.write_text("".join(flag[2:].replace("=", ": ", 1) + "\n" for flag in self.cluster.member_arguments(0)[1:]))
        script = f'pintle() {{ "{BINARY}" "$@" --config-file "{config}"; }}; kubectl() {{ "{KUBECTL}" "$@"; }}; {command}'
        return run("bash", "-c", script, env=self.cluster.environment(), cwd=self.folder).stdout

    def delete_and_recover(self, page, path):
        """The page is at the object's address."""
        stem = f"{self.folder}/certs/alice"
        if not os.path.exists(stem + ".crt"):
            pintle("certs", f"--out={self.folder}/certs", f"--keyring={self.cluster.keyring(0)}",
                   "--user=alice", "--group=system:masters")
        Api(self.api.url, pki.issued_tls(stem)).delete(path)
        self.api.wait_gone(path)
        self.reads(page, "#details", "If it was deleted")
        *others, history, undo = page.text("#details pre").splitlines()
        self.assertRegex(self.paste(history), "deleted +alice")
        self.paste(undo)
        self.api.get(path)
        for command in others:
            self.paste(command)

    def test_a_deleted_object_comes_with_the_commands_that_bring_it_back(self):
        self.namespace("shop")
        self.deploy("shop", "web")
        self.api.create("/api/v1/nodes", {"metadata": {"name": "n1.example.com"}, "spec": {"unschedulable": True}})
        page = self.sign_in()
        for route, path in (("deployments/shop/web", "/apis/apps/v1/namespaces/shop/deployments/web"),
                            ("nodes/n1.example.com?namespace=shop", "/api/v1/nodes/n1.example.com")):
            self.go(page, route)
            self.reads(page, "#details", rf"(?s){path.rpartition('/')[2]}.*Created")
            self.delete_and_recover(page, path)
            self.reads(page, "#details", "Created")

    def test_it_does_not_promise_a_pod_that_its_controller_replaces(self):
        pods = self.namespace("replaced") + "/pods"
        self.deploy("replaced", "web")
        name = self.api.get(pods)["items"][0]["metadata"]["name"]
        self.cluster.kubectl("delete", "pod", name, "-n", "replaced")
        page = self.sign_in(route=f"pods/replaced/{name}")
        self.reads(page, "#details", "If it was deleted")
        self.assertIn("unless a controller replaces it", page.text("#details"))
        undo = page.text("#details pre").splitlines()[-1]
        self.assertIn("not restored: created again by controllers", self.paste(f"! {undo} 2>&1"))

    def test_the_owner_of_a_custom_kind_comes_with_the_commands_too(self):
        self.api.create(CRDS, box_crd())
        boxes = "/apis/t.example/v1/namespaces/default/boxes"
        self.api.wait_for(boxes)
        uid = self.api.create(boxes, box("big"))["metadata"]["uid"]
        owner = {"apiVersion": "t.example/v1", "kind": "Box", "name": "big", "uid": uid}
        self.api.create(CORE + "/pods", {**pod("boxed"), "metadata": {"name": "boxed", "ownerReferences": [owner]}})
        page = self.sign_in(route="pods/default/boxed")
        self.click(page, "^Box/big$")
        self.delete_and_recover(page, boxes + "/big")

    def test_an_address_cannot_smuggle_anything_into_the_commands(self):
        name = "a:b'; touch owned; '$(touch owned)`touch owned`\\ <b>я"
        self.api.create(RBAC + "/clusterroles", {"metadata": {"name": name}})
        page = self.sign_in()
        escaped = page.run(f"encodeURIComponent({json.dumps(name)})")
        self.go(page, "clusterroles/" + escaped)
        self.delete_and_recover(page, f"{RBAC}/clusterroles/{escaped}")
        self.assertFalse(Path(self.folder, "owned").exists())
        for route in ("--from=x/a", "pods/--yes/a", "pods/$(id)/a", "pods/default/a%0Aid", "nodes/a%E2%80%AEb",
                      "nodes/%ff", "nodes/..", "nodes/a%2Fb"):
            self.go(page, "nodes")
            self.reads(page, "#list", "Nodes")
            self.go(page, route)
            self.reads(page, "#details", r"^Invalid address\s+No object can have this kind, namespace and name\.$")


if __name__ == "__main__":
    main()
