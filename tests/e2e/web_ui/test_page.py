"""The web UI in Debian's Chromium, against real members. PINTLE_PICTURES=1 renews docs/pictures."""

import concurrent.futures
import http.server
import json
import math
import os
import random
import re
import socket
import time
import unittest
import urllib.parse

from cluster import CONTROLLER_MANAGER
from tests.e2e.operations.staged_load import WEBHOOKS, add_slow_webhook
from tests.e2e.web_ui.browser_case import IN_SYNC, STUCK, BrowserTest, binding, pod
from tests.lib import http1
from tests.lib.api import BINDINGS, CORE, Api
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.https_server import serve_in_background
from tests.lib.pki import Authority, client_tls, server_tls
from tests.lib.processes import ROOT, main, pintle, run

EXAMPLE = os.path.join(ROOT, "deploy", "examples", "my-app.yaml")
PICTURES = os.path.join(ROOT, "docs", "pictures")
# The values of a chart's series.
CHART = """(Chart.getChart(document.querySelector("#{} canvas"))?.data.datasets.find((each) => each.label === "{}")?.data ?? [])
    .map((point) => point.y)"""


def get(url, accept="*/*"):
    return http1.get(url, headers={"Accept": accept})


class PageTest(BrowserTest):
    controllers = True

    def test_shows_the_leader_and_the_members(self):
        url = self.cluster.api_url(0)
        page = self.open(url)
        leader = self.reads(page, "#state", f"^Leader (m.) · {IN_SYNC}")[1]
        self.assertEqual(leader, self.cluster.members[self.cluster.leader()].name)
        version = pintle("--version").stdout
        release, commit = re.search(r"pintle-(.+)\+(.+)", version).groups()
        self.assertEqual(re.findall("(?m)^pintle_build_info.*", get(self.cluster.client_url(0) + "/metrics").text),
                         [f'pintle_build_info{{commit="{commit}",release="{release}"}} 1'])
        self.reads(page, "#members", r"\s+".join(
            rf"{name}\s+{'leader' if name == leader else 'follower'}\s+In sync\s+\d+\s+[\d.]+ .?B\s+{release}"
            for name in ("m1", "m2", "m3")))
        self.assertEqual(page.run("document.title"), "m1 – Pintle")
        self.is_clean(page, url)

    def test_a_hidden_tab_sends_nothing_and_its_data_is_marked_as_old(self):
        page = self.open(self.cluster.api_url(0) + "/#/nodes")
        self.reads(page, "#list", r"simulated-node-1\s+Ready")
        page.run("Object.defineProperty(document, 'hidden', {value: true, configurable: true})")
        self.reads(page, "#list .age", "Out of date: as of")
        self.reads(page, "#state", "Status unknown")
        before = len(page.requests)
        page.run("new Promise((done) => setTimeout(done, 2500))")
        self.assertEqual(page.requests[before:], [])
        page.run("delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))")
        self.reads(page, "#list .age", "Updated")
        self.reads(page, "#state", IN_SYNC)

    def test_is_on_the_etcd_port_too_and_links_to_the_workloads(self):
        url = self.cluster.client_url(1)
        page = self.open(url)
        self.reads(page, "#state", IN_SYNC)
        self.assertEqual(page.run("document.querySelector('#workloads a').href"), self.cluster.api_url(1) + "/")
        self.assertEqual(page.text("#tabs"), "")
        self.is_clean(page, url)

    def test_whoever_does_not_ask_for_html_gets_what_he_got(self):
        self.assertEqual(get(self.cluster.client_url(0) + "/").status, 404)
        self.assertIn("/apis/apps", get(self.cluster.api_url(0) + "/").json["paths"])
        self.assertIn("/apis/apps", json.loads(self.cluster.kubectl("get", "--raw", "/").stdout)["paths"])
        headers = get(self.cluster.client_url(0) + "/", "text/html").headers
        self.assertEqual(headers["Content-Type"], "text/html; charset=utf-8")
        self.assertIsNone(headers["Access-Control-Allow-Origin"])

    def test_an_outage_from_one_member_down_to_all(self):
        url = self.cluster.api_url(0)
        page, nodes = self.open(url), self.open(url + "/#/nodes")
        self.reads(page, "#state", IN_SYNC)
        self.reads(nodes, "#list", "simulated-node-1")
        self.addCleanup(self.cluster.start)

        self.cluster.members[2].stop()
        self.reads(page, "#members", r"m3\s+voter\s+Unreachable\s+–\s+–\s+–")
        self.reads(page, "#alerts", "m3 is unreachable from m1. .*pintle member replace m3")
        self.reads(page, "#state", "2 of 3 in sync")

        def write():
            self.api.request("POST", CORE + "/configmaps", {"metadata": {"name": "lost"}})
            time.sleep(0.1)
        self.cluster.members[1].stop()
        stop_writing = self.repeat(write)
        self.reads(page, "#alerts", "(?s)The cluster has no quorum.*pintle member recover.*own copy")
        self.assertNotIn("replace", page.text("#alerts"))
        self.assertNotIn("In sync", page.text("#members"))
        self.reads(page, "#requests", r"Kubernetes write\s.* m?s\s+[1-9]\d*\s+\d+\n")
        page.wait("errors in the chart", CHART.format("errors", "Kubernetes") + ".some((value) => value > 0)")
        self.reads(page, "#alerts", r"requests? failed in the last")
        self.click(nodes, "simulated-node-2")
        self.reads(nodes, "#details", r"(?s)Read from the local copy.*hostname=simulated-node-2")
        stop_writing()

        self.cluster.members[0].stop()
        self.reads(page, "#alerts", r"Member status is out of date: last updated at [\d:]+\. The member is unreachable")
        self.reads(nodes, "#details", r"(?s)Out of date: as of.*The member is unreachable.*hostname=simulated-node-2")
        self.click(nodes, "^Jobs$")
        self.reads(nodes, "#list", r"The member is unreachable\.\s*$")  # and not "No Jobs found"

        self.cluster.start()
        self.reads(page, "#state", IN_SYNC)
        self.reads(nodes, "#list .age", "Updated")
        self.assertNotIn("unreachable", nodes.text("#list"))

    def test_an_election_is_marked_in_the_charts(self):
        page = self.open(self.cluster.client_url(0))
        page.wait("a sample with the old leader", CHART.format("size", "Store") + ".length > 1")
        elected = self.move_leader()
        for chart in ("throughput", "latency", "errors", "size"):
            page.wait("the mark", f"Chart.getChart(document.querySelector('#{chart} canvas')).elections.at(-1)?.leader === '{elected}'")
        self.reads(page, "#members", "Dashed lines in the charts")
        self.is_clean(page, self.cluster.client_url(0))

    def test_the_members_card_shows_lag_and_releases(self):
        url = self.cluster.client_url(0)
        up = {"answers": True, "behind": 0, "release": "1.3.0"}
        states = [up, {**up, "release": "1.2.0"}, {**up, "behind": 12345}]
        members = [{"id": str(i), "name": f"m{i}", "urls": [], **state} for i, state in enumerate(states, 1)]
        overview = {**get(url + "/page/overview").json, "member": "1", "leader": "1", "members": members}
        text = self.open(url).run(
            f"""import("/page/member_cards.js").then((cards) => cards.membersCard({json.dumps(overview)}).textContent)""")
        self.assertRegex(text, r"(?s)m2.*1\.2\.0m3.*Lagging12,345")

    def test_an_alarm_comes_with_its_remedy(self):
        page = self.open(self.cluster.client_url(0))
        member = self.cluster.gateway(1).must("maintenance/status")["header"]["member_id"]
        self.cluster.gateway(1).must("maintenance/alarm", {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": member})
        self.addCleanup(self.cluster.etcdctl, "alarm", "disarm")
        self.reads(page, "#alerts", r"Alarm NOSPACE, raised by m2: .*Run etcdctl alarm disarm")
        self.reads(page, "#state .badge.bad", "alert")
        self.cluster.etcdctl("alarm", "disarm")
        self.reads(page, "#alerts", r"(?s)^(?!.*NOSPACE)")

    def test_charts_show_what_happened_before_the_page_was_opened(self):
        url = self.cluster.client_url(0)
        for i in range(5):
            self.etcd.put(f"/shop/orders/{i}", "x" * 200_000)
        for i in range(5):  # too many prefixes to list them apart
            self.put_many(f"/users/{i}{j}/name" for j in range(100))
        page = self.open(url)
        for chart, series, least in (("throughput", "etcd", 0), ("latency", "fsync", 0), ("size", "Store", 1e6), ("size", "On disk", 1e6)):
            page.wait(f"{series} in {chart}", CHART.format(chart, series) + f".some((value) => value > {least})")
        self.reads(page, "#prefixes", r"/shop/orders/\s+5\s+1 MB")
        self.reads(page, "#prefixes", r"/users/\s+500\s")
        self.reads(page, "#storage", r"MB of the 2\.15 GB quota")
        self.repeat(lambda: (self.etcd.put("busy", "x"), time.sleep(0.05)))
        self.reads(page, "#requests", r"etcd Put\s+[\d.]+(\s+(≤ )?[\d.]+ m?s){2}\s+0\s+0")
        self.is_clean(page, url)

    def test_shows_the_load_on_other_members_and_its_cause(self):
        add_slow_webhook(self, self.api, self.folder)
        self.addCleanup(self.api.delete, WEBHOOKS + "/hooks")
        self.repeat(lambda: self.api.create(CORE + "/secrets", {"metadata": {"generateName": "s"}}))
        self.repeat(lambda: (self.etcd.must("kv/deleterange", {"key": encoded("hot")}), self.etcd.put("hot", "x"), time.sleep(0.02)))
        url = self.cluster.api_url(2)
        page = self.open(url)
        self.reads(page, "#requests", r"(?s)All members.*etcd DeleteRange\s+\d")
        page.wait("the others' requests in the chart", CHART.format("throughput", "etcd") + ".at(-1) > 5")
        self.reads(page, "#clients", r"127\.0\.0\.1\s+(Put|DeleteRange) hot")
        self.reads(page, "#written", r"Bytes/s\s+hot\s")
        self.reads(page, "#slow", r"POST /api/v1/namespaces/default/secrets\s+[\d.]+ s\s+webhook slow\.example\.com")
        self.reads(page, "#alerts", r"The webhook slow\.example\.com has delayed \d+ requests to m1")
        page.resize(375, 778)
        page.wait("the page to fit", "document.documentElement.scrollWidth <= innerWidth")
        self.is_clean(page, url)

    def test_size_on_disk_is_that_of_du(self):
        page = self.open(self.cluster.client_url(0))

        def agrees():
            shown = float(self.reads(page, "#storage", r"On disk\s+([\d.]+) MB")[1]) * 1e6
            du = run("du", "-sB1", self.cluster.data_dir(0), check=False)
            return abs(shown / int(du.stdout.split()[0]) - 1) < 0.02
        wait_for("the size that du reports", agrees)

    def test_a_watch_that_is_not_read_raises_an_alert(self):
        page = self.open(self.cluster.client_url(0))
        host, port = self.cluster.client_url(0).removeprefix("http://").split(":")
        body = json.dumps({"create_request": {"key": encoded("slow")}})
        with socket.create_connection((host, int(port))) as client:
            client.sendall(f"POST /v3/watch HTTP/1.1\r\nHost: {host}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            for _ in range(400):
                self.etcd.put("slow", "x" * 60_000)
            self.reads(page, "#alerts", "1 watch is falling behind")
            self.assertRegex(page.text("#requests"), "1 slow")
        self.reads(page, "#requests", "0 slow")
        self.etcd.must("kv/deleterange", {"key": encoded("slow")})

    def put_many(self, keys):
        puts = [{"requestPut": {"key": encoded(key), "value": "eHh4" * 100}} for key in keys]
        self.etcd.must("kv/txn", {"success": puts})

    def test_markup_in_names_is_text(self):
        name = "<img src=x onerror=alert(1)>"
        self.etcd.put(name + "/a/", "x" * 900_000)
        page = self.open(self.cluster.client_url(2))
        self.reads(page, "#prefixes", re.escape(name))
        self.reads(page, "#keys", re.escape(name))
        self.assertEqual(page.run("document.querySelectorAll('#view img').length"), 0)
        with self.assertRaisesRegex(RuntimeError, "TrustedHTML"):
            page.run("document.body.innerHTML = '<b>no</b>'")

    def test_other_sites_learn_nothing(self):
        """A page of another member's port is another site's: same host, another port."""
        page = self.open(self.cluster.api_url(1) + "/version")
        url = self.cluster.api_url(0) + "/page/overview"
        self.assertIn('"leader"', get(url).text)
        self.assertLessEqual({"calls", "api", "syncs"}, set(get(url).json))  # for scripts
        for options in ("{}", "{mode: 'no-cors'}"):
            self.assertEqual(page.run(f"fetch('{url}', {options}).then((answer) => answer.text(), () => '')"), "")
        self.assertEqual(page.run(f"""new Promise((done) => {{
            const frame = document.createElement('iframe');
            frame.onload = () => {{ try {{ done(frame.contentDocument === null); }} catch (error) {{ done(true); }} }};
            frame.src = '{self.cluster.api_url(0)}/';
            document.documentElement.append(frame); }})"""), True)
        self.assertTrue(any("frame" in complaint.lower() for complaint in page.complaints), page.complaints)

    def test_a_stuck_rollout_is_red_and_leads_to_its_cause(self):
        self.cluster.kubectl("apply", "-f", EXAMPLE)
        self.api.create(CORE + "/services",
                        {"metadata": {"name": "my-app"}, "spec": {"selector": {"app": "my-app"}, "ports": [{"port": 80}]}})
        url = self.cluster.api_url(0)
        page = self.open(url + "/#/deployments")
        self.reads(page, "#list", r"my-app\s+default\s+Available\s+3/3")
        page.run("document.querySelector('#list td a').focus()")
        self.api.patch("/apis/apps/v1/namespaces/default/deployments/my-app", STUCK)
        self.reads(page, "#list", r"my-app\s+default\s+Rollout stuck\s+3/3")
        self.assertEqual(page.text("#list .badge.bad"), "Rollout stuck")

        page.press("Enter")  # the refreshes have kept the focus
        self.reads(page, "#details", "ProgressDeadlineExceeded")
        self.reads(page, "#events", "ScalingReplicaSet")
        self.reads(page, "#replicasets", r"Unavailable\s+0\s+1")
        self.click(page, self.reads(page, "#pods", r"(my-app-\S+)\s+Unschedulable")[1])
        self.reads(page, "#details", r"(?s)Unschedulable\s+0/2 nodes are available.*ReplicaSet/my-app-")
        self.reads(page, "#events", "FailedScheduling")

        self.click(page, "^Overview$")
        self.reads(page, "#workloads", r"Deployment my-app\s+default\s+Rollout stuck")
        self.click(page, "^Services$")
        self.reads(page, "#list", r"my-app\s+default\s+ClusterIP\s+[\d.]+\s+80/TCP")
        self.click(page, "^my-app$")
        self.reads(page, "#endpoints", "3 of 3 endpoints ready")
        self.is_clean(page, url)

    def test_health_of_objects(self):
        def workload(spec=None, **status):
            return {"metadata": {"generation": 2}, "spec": {"replicas": 3, **(spec or {})},
                    "status": {"observedGeneration": 2, "replicas": 3, "updatedReplicas": 3, "availableReplicas": 3, **status}}

        def having(condition, value="True", **status):
            return {"metadata": {}, "spec": {}, "status": {"conditions": [{"type": condition, "status": value}], **status}}
        old = {"currentRevision": "a", "updateRevision": "b", "updatedReplicas": 1}
        cases = [
            ("deployment", workload(), "good Available"),
            ("deployment", workload(observedGeneration=1), "warn Not reconciled"),
            ("deployment", workload(replicas=4, updatedReplicas=1), "warn Rolling out"),
            ("deployment", workload(replicas=4), "warn Rolling out"),
            ("deployment", workload({"paused": True}, updatedReplicas=0), "warn Rollout paused"),
            ("deployment", workload(availableReplicas=2), "warn Degraded"),
            ("deployment", workload(availableReplicas=0), "bad Unavailable"),
            ("replicaSet", workload(conditions=[{"type": "ReplicaFailure", "status": "True"}]), "bad Cannot create pods"),
            ("statefulSet", workload(**old), "warn Rolling out"),
            ("statefulSet", workload({"updateStrategy": {"rollingUpdate": {"partition": 2}}}, **old), "good Available"),
            ("daemonSet", workload(desiredNumberScheduled=3, numberAvailable=3, updatedNumberScheduled=1), "warn Rolling out"),
            ("job", having("Failed"), "bad Failed"),
            ("job", having("Complete", failed=1), "good Complete"),
            ("job", having("Suspended", "False", failed=1, active=1), "warn Retrying"),
            ("pod", having("Ready"), "good Running"),
            ("pod", having("Ready", "False"), "warn Not ready"),
            ("node", having("Ready", "Unknown"), "bad NotReady"),
            ("service", {"metadata": {}, "spec": {"type": "LoadBalancer"}}, "warn LoadBalancer pending"),
        ]
        states = self.open(self.cluster.client_url(0)).run(f"""import("/page/health.js").then((health) => {json.dumps(cases)}
            .map(([kind, object]) => health[kind]({{object, cells: {{Status: "Running"}}}})).map(({{level, text}}) => `${{level}} ${{text}}`))""")
        self.assertEqual(states, [expected for _, _, expected in cases])

    def test_many_pods_are_paged_filtered_and_searched(self):
        url = self.cluster.api_url(2)
        pods = "/api/v1/namespaces/many/pods"
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "many"}})
        self.api.create("/apis/batch/v1/namespaces/many/jobs", {
            "metadata": {"name": "worker-129-report"}, "spec": {"template": {"spec": pod("", restartPolicy="Never")["spec"]}}})
        for i in range(130):
            self.api.create(pods, pod(f"worker-{i:03}", schedulerName="none"))
        page = self.open(url + "/#/pods")
        self.reads(page, "#list", "Showing")
        self.enter(page, "namespace", "many")
        self.reads(page, "#list", r"(?s)Age\s+worker-000.*worker-099.*Showing 100 Pods. 30 more follow")
        self.click(page, "Next page")
        self.reads(page, "#list", r"(?s)Age\s+worker-100.*Showing 30 Pods")
        self.api.delete(pods + "/worker-100")
        self.reads(page, "#list", "Showing 29 Pods")  # a later page is as current as the first

        self.api.patch(pods + "/worker-129", {"metadata": {"labels": {"tier": "last"}}})
        self.enter(page, "labels", "tier in last")
        self.reads(page, "#list", "Error 400")
        self.enter(page, "labels", "tier=last")
        self.reads(page, "#list", r"(?s)worker-129.*Showing 1 Pod\.")
        page.run("document.querySelector('input[name=problems]').click()")
        self.reads(page, "#list", "Checked 1 Pod: 1 with problems")

        self.enter(page, "q", "KER-")
        self.reads(page, "#search", r"(?s)130 matches.*Jobs 1.*Pods first 50 of 129")
        self.enter(page, "q", "129")
        self.reads(page, "#search", "2 matches")
        self.click(page, "worker-129-report")
        self.reads(page, "#details", r"(?s)Job worker-129-report.*Not started")
        lists = [request for request in page.requests if re.search(r"(pods|events)\?", request) and "/page/search/" not in request]
        self.assertEqual([request for request in lists if "limit=" not in request or "watch=" in request], [])

    def test_search_finds_every_kind(self):
        url = self.cluster.api_url(0)
        template = {"metadata": {"labels": {"app": "needle"}}, "spec": pod("", nodeSelector={"no": "node"})["spec"]}
        for kind in ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet"):
            spec = {"selector": {"matchLabels": {"app": "needle"}}, "template": template}
            self.api.create(f"/apis/apps/v1/namespaces/kube-public/{kind.lower()}s", {
                "metadata": {"name": "a-needle-z"}, "spec": spec if kind == "DaemonSet" else {**spec, "replicas": 0}})
        self.api.create("/api/v1/namespaces/kube-public/services",
                        {"metadata": {"name": "a-needle-z"}, "spec": {"ports": [{"port": 1}]}})
        page = self.open(url + "/#/search?q=needle")
        self.reads(page, "#search", r"(?s)Deployments 1.*StatefulSets 1.*DaemonSets 1.*ReplicaSets \d.*Services 1")
        self.enter(page, "q", "simulated")
        self.reads(page, "#search", "Nodes 2")
        for path, status in (("/api/v1/secrets?name=a", 404), ("/api/v1/pods", 400), ("/api/v1/pods?name=" + "a" * 254, 400)):
            self.assertEqual(get(url + "/page/search" + path).status, status, path)

    def test_fits_a_phone_and_is_readable_in_dark_and_light(self):
        for dark, route, selector in ((False, "", "#workloads .counts"), (True, "", "#workloads .counts"),
                                      (True, "nodes/simulated-node-1", "#pods .body")):
            page = self.open(f"{self.cluster.api_url(0)}/#/{route}", width=360, height=800, dark=dark)
            self.reads(page, "#state", IN_SYNC)
            self.reads(page, selector, "Nodes|Pods|Name")
            self.assertEqual(page.run("document.documentElement.scrollWidth"), 360)
            # WCAG's contrast of every text against what is behind it.
            low = page.run("""(() => {
              const parts = (color) => color.match(/[\\d.]+/g).map(Number);
              const light = (color) => parts(color).slice(0, 3).map((value) => value / 255)
                .map((value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4))
                .reduce((sum, value, i) => sum + value * [0.2126, 0.7152, 0.0722][i], 0);
              const behind = (node) => {
                for (; node; node = node.parentElement) {
                  const color = getComputedStyle(node).backgroundColor;
                  if (parts(color)[3] !== 0) return color;
                }
                return "rgb(255, 255, 255)";
              };
              return [...document.querySelectorAll("body *")]
                .filter((node) => node.offsetParent && [...node.childNodes].some((one) => one.nodeType === 3 && one.data.trim()))
                .map((node) => {
                  const [a, b] = [light(getComputedStyle(node).color), light(behind(node))].sort((x, y) => y - x);
                  return [node.textContent, (a + 0.05) / (b + 0.05)];
                }).filter(([, contrast]) => contrast < 4.5);
            })()""")
            self.assertEqual(low, [], f"dark: {dark}")


class Kubelet(http.server.BaseHTTPRequestHandler):
    """Its logs repeat the request."""

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"<b>{url.path}</b>\n\x1b[31m{url.query}\x1b[0m\n".encode())

    def log_message(self, *_):
        pass


class SignInTest(BrowserTest):
    secure = True
    members = 1

    def start_kubelet(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Kubelet)
        certificate = Authority(self.folder, "kubelets").sign("kubelet", "kubelet", "IP:127.0.0.1")
        self.addCleanup(serve_in_background(server, server_tls(certificate)))
        self.api.create("/api/v1/nodes", {"metadata": {"name": "n1"}, "status": {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": server.server_port}}}})

    def test_a_link_signs_in_once(self):
        url = self.cluster.api_url(0)
        stranger = self.open(url)
        self.reads(stranger, "#sign-in", "pintle web-ui --keyring")
        self.assertEqual(stranger.text("#view") + stranger.text("#tabs"), "")

        link = self.link()
        page = self.open(link)
        self.reads(page, "#state", "Leader m1 · 1 of 1 in sync")
        self.reads(page, "#user", "kubernetes-admin")
        self.reads(page, "#workloads", "Services")
        self.assertEqual(page.run("location.href"), url + "/")
        self.assertEqual(page.run("document.cookie"), "")
        self.is_clean(page, url)
        self.sign_out(page)

        again = self.open(link)
        self.reads(again, "#sign-in", "That link was already used, or is more than a minute old")

    def test_the_cookie_reads_what_is_shown_and_no_more(self):
        page = self.open(self.link())
        self.reads(page, "#workloads", "Services")
        status = "fetch('{}', {{method: '{}', body: {}}}).then((answer) => answer.status)"
        self.assertEqual(page.run(status.format("/api/v1/namespaces/default/pods", "GET", "undefined")), 200)
        for path in ("/api/v1/secrets", "/api/v1/namespaces/default/configmaps", "/api/v1/namespaces/default", "/metrics",
                     "/api/v1/namespaces/default/pods/web/proxy", "/api/v1/namespaces/default/pods/web/exec",
                     "/api/v1/pods?watch=1", "/api/v1/pods?limit=1&w%61tch=true",
                     "/api/v1/namespaces/default/pods/web/log?follow=true"):
            self.assertEqual(page.run(status.format(path, "GET", "undefined")), 403, path)
        body = "JSON.stringify({apiVersion: 'v1', kind: 'Pod', metadata: {name: 'no'}})"
        self.assertEqual(page.run(status.format("/api/v1/namespaces/default/pods", "POST", body)), 403)
        self.assertEqual(page.run(status.format("/api/v1/namespaces/default/pods", "DELETE", "undefined")), 403)
        self.assertEqual(page.run(status.format("/page/links", "POST", "''")), 401)
        self.assertEqual(page.run("""new Promise((done) => Object.assign(new WebSocket(`wss://${location.host}/api/v1/pods?watch=1`),
            {onopen: () => done("open"), onerror: () => done("denied")}))"""), "denied")
        self.sign_out(page)
        for path in ("/api/v1/namespaces/default/pods", "/page/search/api/v1/pods?name=a"):
            self.assertEqual(page.run(status.format(path, "GET", "undefined")), 403, path)

    def test_lists_search_and_logs_follow_the_users_permissions(self):
        self.start_kubelet()
        rbac, jane = "/apis/rbac.authorization.k8s.io/v1/namespaces/dev/", {"kind": "User", "name": "jane"}
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "dev"}})
        self.api.create(rbac + "roles", {
            "metadata": {"name": "reader"}, "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}]})
        self.api.create(rbac + "rolebindings", binding("reader", "Role", "reader", jane))
        for namespace in ("dev", "default"):
            shop = pod(f"shop-{namespace}", nodeName="n1", initContainers=[{"name": "setup", "image": "setup:1"}])
            self.api.create(f"/api/v1/namespaces/{namespace}/pods", shop)
        page = self.open(self.link("--user=jane", "--group=dev"))
        self.reads(page, "#workloads", "Enter your namespace above")
        self.assertEqual(page.text("#members") + page.text("#throughput"), "")
        self.enter(page, "q", "shop")
        self.reads(page, "#search", "Enter your namespace above")
        self.enter(page, "namespace", "dev")
        self.reads(page, "#search", r"(?s)1 match in Pods\..*no permission to list Deployments.*shop-dev")
        self.assertNotIn("shop-default", page.text())
        self.click(page, "shop-dev")
        self.reads(page, "#details", r"app\s+Waiting")
        self.reads(page, "#events", 'Error 403: .*cannot list resource "events"')
        self.reads(page, "#logs", 'Error 403: .*cannot get resource "pods/log"')

        self.api.create(rbac + "rolebindings", binding("viewer", "ClusterRole", "view", jane))
        page.run("document.querySelector('input[name=previous]').click()")
        self.reads(page, "#logs pre", "^<b>/containerLogs/dev/shop-dev/app</b>\nprevious=true&timestamps=true&tailLines=500&limitBytes=1000000\n")
        page.run("""Object.assign(document.querySelector("select[name=container]"), {value: "setup"})
            .dispatchEvent(new Event("change", {bubbles: true}))""")
        self.reads(page, "#logs pre", "/shop-dev/setup")
        self.api.delete("/api/v1/namespaces/dev/pods/shop-dev?gracePeriodSeconds=0")
        self.reads(page, "#details", "This Pod does not exist in the namespace dev")
        self.sign_out(page)

    def test_kubectl_gets_a_link_too(self):
        for arguments, user in ((), "kubernetes-admin"), (("--as=joe", "--as-group=system:masters"), "joe"):
            page = self.open(self.cluster.kubectl(*arguments, "create", "--raw", "/page/links", "-f", "/dev/null").stdout.strip())
            self.reads(page, "#user", user)
            self.reads(page, "#workloads", "Services")
            self.sign_out(page)

    def test_who_shows_nothing_gets_no_link(self):
        self.assertEqual(Api(self.api.url).request("POST", "/page/links")[0], 401)


class LoadBalancerTest(ClusterTest):
    """Each request goes to the member that the test names, as a load balancer might send it."""

    secure = True

    def send(self, member, method, target, cookie=None, **headers):
        tls = client_tls(ca=f"{self.folder}/certs/{CONTROLLER_MANAGER}-ca.crt")
        with http1.Connection(self.cluster.api_url(member), tls, {"Cookie": cookie} if cookie else None) as connection:
            return connection.request(method, target, headers=headers)

    def link(self, member):
        return pintle("web-ui", f"--keyring={self.cluster.keyring(0)}", f"--server={self.cluster.api_url(member)}").stdout

    def sign_in(self, member, link):
        """The cookie, or None."""
        headers = self.send(member, "GET", link[link.index("/page/"):].strip()).headers
        return headers.get("Set-Cookie", "").split(";")[0] or None

    def statuses(self, cookie, members=range(3), target="/page/overview"):
        return [self.send(member, "GET", target, cookie).status for member in members]

    def test_a_link_signs_in_once_and_signing_out_ends_the_session_everywhere(self):
        link = self.link(0)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cookies = [cookie for cookie in pool.map(lambda member: self.sign_in(member, link), (1, 2, 1, 2)) if cookie]
        self.assertEqual(len(cookies), 1)
        self.assertIsNone(self.sign_in(0, link))
        self.assertEqual(self.statuses(cookies[0]), [200] * 3)
        self.assertEqual(self.statuses(cookies[0], target="/api/v1/secrets"), [403] * 3)
        self.send(2, "POST", "/page/sign-out", cookies[0])
        wait_for("the session's end", lambda: self.statuses(cookies[0]) == [403] * 3)

    def test_a_session_ends_with_its_token(self):
        api, account = self.cluster.api(), {"kind": "ServiceAccount", "namespace": "default", "name": "viewer"}
        api.create(CORE + "/serviceaccounts", {"metadata": {"name": "viewer"}})
        api.create(BINDINGS, binding("viewer", "ClusterRole", "cluster-admin", account))
        token = api.create(CORE + "/serviceaccounts/viewer/token", {"spec": {}})["status"]["token"]
        cookie = self.sign_in(1, self.send(0, "POST", "/page/links", Authorization=f"Bearer {token}").text)
        self.assertEqual(self.statuses(cookie), [200] * 3)
        api.delete(CORE + "/serviceaccounts/viewer")
        wait_for("the session's end", lambda: self.statuses(cookie) == [401] * 3)

    def test_a_session_outlives_its_member_and_the_quorum(self):
        cookie = self.sign_in(0, self.link(0))
        self.assertEqual(self.statuses(cookie), [200] * 3)
        self.addCleanup(self.cluster.start)
        for member in self.cluster.members[:2]:
            member.stop()
        wait_for("no leader", lambda: self.send(2, "GET", "/page/overview", cookie).json["leader"] == "")
        for session in (cookie, self.sign_in(2, self.link(2))):
            self.assertEqual(self.statuses(session, [2], "/api/v1/services?resourceVersion=0"), [200])
        self.send(2, "POST", "/page/sign-out", cookie)
        self.assertEqual(self.statuses(cookie, [2]), [401])  # for which the web UI says how to sign in


class AuthTest(BrowserTest):
    members = 1

    def test_with_etcds_authentication_on_nothing_is_told(self):
        for arguments in (("user", "add", "root:root"), ("user", "grant-role", "root", "root"), ("auth", "enable")):
            self.cluster.etcdctl(*arguments)
        self.addCleanup(self.cluster.etcdctl, "--user=root:root", "auth", "disable")
        for url, why in ((self.cluster.client_url(0), "and a browser cannot sign in on this port"),
                         (self.cluster.api_url(0), "but Kubernetes API authentication is not")):
            page = self.open(url)
            self.reads(page, "#alerts", f"Member status is not available: etcd authentication is enabled, {why}")
            self.assertEqual(page.text("#members") + page.text("#throughput"), "")


@unittest.skipUnless(os.environ.get("PINTLE_PICTURES"), "renews the pictures of the README; PINTLE_PICTURES=1 asks for it")
class Pictures(BrowserTest):
    controllers = True

    def load(self, member, seconds):
        """Waves of requests on both ports."""
        def client(url):
            connection = self.enterContext(http1.Connection(url))

            def send(method, path, body=None):
                connection.request(method, path, body)
                time.sleep(0.004 + 0.001 * math.sin(time.monotonic() / 12))
            return send
        etcd, api = client(self.cluster.client_url(member)), client(self.cluster.api_url(member))

        def use_etcd():
            key = encoded(f"/shop/carts/{random.randrange(2000)}")
            etcd("POST", "/v3/kv/put", {"key": key, "value": encoded(os.urandom(900))})
            for _ in range(3):
                etcd("POST", "/v3/kv/range", {"key": key})
        self.repeat(use_etcd)
        self.repeat(lambda: api("GET", "/api/v1/namespaces/default/pods") or time.sleep(0.008))
        time.sleep(seconds)

    def test_pictures(self):
        self.cluster.kubectl("apply", "-f", EXAMPLE)
        for name, replicas in (("shop", 3), ("search", 2)):
            self.cluster.kubectl("create", "deployment", name, f"--image={name}:1", f"--replicas={replicas}")
            self.cluster.kubectl("expose", "deployment", name, "--port=80")
            self.cluster.kubectl("rollout", "status", "deployment", name)
        self.cluster.kubectl("patch", "deployment", "shop", "-p", STUCK)
        member = (self.cluster.leader() + 2) % 3
        self.load(member, 100)
        self.move_leader()
        time.sleep(50)
        for name, route, options in (("page", "", {"width": 1280, "height": 800}),
                                     ("page-phone", "", {"width": 375, "height": 778, "dark": True}),
                                     ("page-details", "deployments/default/shop", {"width": 1280, "height": 1120})):
            page = self.open(f"{self.cluster.api_url(member)}/#/{route}", **options)
            self.reads(page, "#state", IN_SYNC)
            self.reads(page, "#view", r"(?s)^(?!.*(Loading|Counting)).*Rollout stuck")
            file = os.path.join(PICTURES, f"{name}.png")
            page.picture(file)
            self.assertLess(os.path.getsize(file), 200_000)


if __name__ == "__main__":
    main()
