"""`pintle history` for a window: what it lists, folds, leaves out and hides."""

import json
import re
from collections import Counter
from typing import Any

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, put, run_pintle
from tests.e2e.undo.undo_cluster import POD, UndoTest, item, path_of
from tests.lib.etcd import encoded
from tests.lib.processes import BINARY, main, run

Json = dict[str, Any]
COLLECTOR = "system:serviceaccount:kube-system:generic-garbage-collector"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"


def folded(row: Json) -> Counter[str]:
    return Counter(f"{each['change']} {each['kind']}" for each in row.get("consequences", []))


def briefly(rows: list[Json]) -> list[str]:
    return [f"{row['by']} {row['change']} {row.get('name', row['key'])}" for row in rows]


class HistoryTest(UndoTest):
    def setUp(self) -> None:
        super().setUp()
        self.begin()

    def begin(self) -> None:
        self.since = put(self.cluster, "tick") + 1

    def write(self, user: str, method: str, path: str, body: Json | None = None) -> Json:
        return self.api.must(method, path, body, {"Impersonate-User": user, "Impersonate-Group": "system:masters"})

    def history(self, *arguments: str) -> str:
        self.wait_archived(self.archive_now())
        return self.pintle("history", f"--since={self.since}", *arguments)

    def rows(self, *arguments: str) -> list[Json]:
        return json.loads(self.history("-o", "json", *arguments))["changes"]


class WithControllers(HistoryTest):
    def wait_pods(self, image: str, without: str = "") -> list[Json]:
        return self.api.wait_for(path_of("shop", "Pod"), lambda pods: len(pods["items"]) == 2 and all(
            pod["spec"]["containers"][0]["image"] == image and pod["status"]["phase"] == "Running"
            and pod["metadata"]["name"] != without for pod in pods["items"]))["items"]

    def test_the_life_of_an_application_is_one_row_for_each_request(self) -> None:
        self.write("alice", "POST", path_of(None, "Namespace"), item("Namespace", "shop"))
        self.api.wait_for(path_of("shop", "ServiceAccount/default"))
        labels = {"app": "web"}
        self.write("alice", "POST", path_of("shop", "Service"),
                   item("Service", "front", spec={"selector": labels, "ports": [{"port": 80}]}))
        self.write("alice", "POST", path_of("shop", "Deployment"), item("Deployment", "web", spec={
            "replicas": 2, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": POD}}))
        self.wait_pods("nginx")
        self.write("bob", "PATCH", path_of("shop", "Deployment/web"),
                   {"spec": {"template": {"spec": {"containers": [{"name": "main", "image": "web:2"}]}}}})
        pod = self.wait_pods("web:2")[0]["metadata"]["name"]
        self.write("carol", "DELETE", path_of("shop", f"Pod/{pod}"))
        self.wait_pods("web:2", without=pod)
        self.write("dave", "DELETE", path_of(None, "Namespace/shop"))
        self.api.wait_gone(path_of(None, "Namespace/shop"))

        rows = self.rows("-n", "shop")
        self.assertEqual(briefly(rows), ["alice created shop", "alice created front", "alice created web", "bob changed web",
                                         f"carol deleted {pod}", "dave deleted shop"])
        self.assertEqual([(folded(row)["created Pod"], folded(row)["deleted Pod"]) for row in rows[2:]],
                         [(2, 0), (2, 2), (1, 0), (0, 2)])
        self.assertRegex(self.history("deployments"), r'(?s)as bob +shop +Deployment/web\n[^\n]*"nginx" -> "web:2".*then created'
                                                      r".*because Namespace/shop was deleted by tests as dave[^\n]*\nThe archive")
        self.assertEqual(briefly(self.rows("--by=bob", "--by=dave")), ["bob changed web", "dave deleted shop"])
        self.assertEqual(briefly(self.rows("--kind=ns,svc", "-n", "shop", f"--until={rows[1]['revision']}")), briefly(rows[:2]))
        self.assertIn("Pod/", self.history("--by=bob", "--unfold"))
        self.assertIn("status: ", self.history("deployments", "--all", "--limit=1000"))

    def test_each_way_to_delete_an_owner_is_folded(self) -> None:
        for policy, consequence in (("Background", "deleted"), ("Foreground", "deleted"), ("Orphan", "changed")):
            with self.subTest(policy):
                name = policy.lower()
                self.create("default", item("Secret", name, self.create("default", item("ConfigMap", name))))
                self.begin()
                self.write("alice", "DELETE", path_of("default", f"ConfigMap/{name}"), {"propagationPolicy": policy})
                self.api.wait_gone(path_of("default", f"ConfigMap/{name}"))
                if policy != "Orphan":
                    self.api.wait_gone(path_of("default", f"Secret/{name}"))
                row, = self.rows("--by=alice")
                self.assertEqual(folded(row), {f"{consequence} Secret": 1})


class WithoutControllers(HistoryTest):
    controllers = False

    def test_another_persons_changes_keep_their_rows(self) -> None:
        held = item("ConfigMap", "held")
        held["metadata"]["finalizers"] = ["example.com/hold"]
        owner = self.create("default", held)
        for name in "abc":
            self.create("default", item("Secret", name, owner))
        self.api.create(LEASES, {"metadata": {"name": "leader"}})
        self.begin()
        self.write("alice", "DELETE", path_of("default", "ConfigMap/held"))
        for user, name in ((COLLECTOR, "a"), ("bob", "b"), ("system:serviceaccount:default:robot", "c")):
            self.write(user, "DELETE", path_of("default", f"Secret/{name}"))
        self.write("bob", "PATCH", LEASES + "/leader", {"spec": {"holderIdentity": "nobody"}})
        self.write("bob", "PATCH", path_of("default", "ConfigMap/held"), {"metadata": {"finalizers": None}})
        rows = self.rows("-n", "default")
        self.assertEqual(briefly(rows), ["alice deleted held", "bob deleted b", "bob removed held"])
        self.assertEqual([each["name"] for each in rows[0]["consequences"]], ["a", "c"])
        self.assertNotIn("Lease/leader", self.history())
        self.assertIn("Lease/leader", self.history("leases"))

    def test_a_long_value_is_shown_where_it_differs(self) -> None:
        self.create("default", item("ConfigMap", "long", data={"a": "x" * 200 + "old"}))
        self.write("bob", "PATCH", path_of("default", "ConfigMap/long"), {"data": {"a": "x" * 200 + "new"}})
        self.assertRegex(self.history("cm/long", "-n", ""), r'xold" -> \.\.\.x+new"')
        self.pintle("history", "--since=1h", "-n", "", status=2)
        self.assertIn("Nothing matches secrts", self.history("--kind=cm,secrts"))

    def test_a_crd_takes_its_objects_along(self) -> None:
        crd = path_of(None, "CustomResourceDefinition/" + self.define("Site"))
        self.create("default", item("Site", "blog"))
        self.begin()
        self.write("alice", "DELETE", crd)
        self.api.wait_gone(crd)
        row, = self.rows("--by=alice")
        self.assertEqual(folded(row), {"deleted sites.example.com": 1})
        self.assertEqual([each["cause"]["by"] for each in self.rows("-n", "default", "--by=alice")], ["alice"])

    def test_secrets_are_hidden_and_need_no_key_to_be_listed(self) -> None:
        self.create("default", item("Secret", "db", data={"a": "b2xk"}))
        self.write("bob", "PATCH", path_of("default", "Secret/db"), {"data": {"a": "bmV3"}})
        for form in ((), ("--all",), ("secret/db",), ("--etcd-key=/registry/secrets/default/db",)):
            for output in ("table", "json"):
                self.assertNotRegex(self.history(*form, "-o", output), "b2xk|bmV3|k8s:enc")
        self.assertIn('"b2xk" -> "bmV3"', self.history("--full"))
        self.assertRegex(run_pintle("history", f"--since={self.since}", "--", f"--archive={self.folder}/archive"),
                         r"changed +tests as bob +default +Secret/db\n.*is encrypted")

    def test_controllers_are_cut_before_people(self) -> None:
        for i, user in enumerate(("alice", COLLECTOR, COLLECTOR, COLLECTOR)):
            self.write(user, "POST", path_of("default", "ConfigMap"), item("ConfigMap", f"cut{i}"))
        self.assertRegex(self.history("cm", "-n", "default", "--limit=2"), r"cut0\n.*\n.*cut3\n2 changes by controllers")


class PlainKeys(ArchiveTest):
    def put_archived(self, key: str, value: str = "v") -> int:
        revision = put(self.cluster, key, value)
        compact(self.cluster, revision)
        self.wait_archived(revision)
        return revision

    def test_keys_are_listed_as_text_and_cuts_are_named(self) -> None:
        self.start()
        hostile = "a\x1b[2J\nb\u202e"
        for key, value in (("k", "1"), ("k", "2"), ("k", "3"), ("/registry/configmaps/default/" + hostile, hostile)):
            put(self.cluster, key, value)
        last = self.put_archived(hostile)
        for output in ("table", "json"):
            self.assertNotRegex(self.pintle("history", "--since=1h", "--full", "-o", output), "[\x1b\u202e]|\nb")
        for form in (["--since=1h"], ["--prefix", ""], ["--etcd-key=k"]):
            found = json.loads(self.pintle("history", *form, "--limit=2", "--json"))
            self.assertEqual((len(found["changes"]), found["truncated"], found["gap"]), (2, True, False), form)
        self.assertEqual([row["value"] for row in found["changes"]], ["2", "3"])
        self.assertRegex(self.pintle("history", "--since=1h", "--by=unknown"), "No changes match.\n.*author is unknown")
        self.assertIn("\n    3\n", self.pintle("history", "--etcd-key=k", f"--since={last}"))
        self.assertIn("found no version", self.pintle("history", "deplyments", "--since=1h", status=1))
        for wrong in ("--by=alice", "--since=1h --until=2h", "--since=latest", "--since=1h --kind=a/b", "--since=1h -o yaml"):
            self.pintle("history", *wrong.split(), status=2)

    def test_keys_in_any_script_are_readable_and_their_commands_can_be_pasted(self) -> None:
        self.start()
        for key, shown, word in (("/ключ 鍵'مفتاح", "/ключ 鍵'مفتاح", r"'/ключ 鍵'\''مفتاح'"),
                                 ("/я\u202e`", r"/я\xe2\x80\xae\x60", r"$'/\321\217\342\200\256`'")):
            self.wait_archived(put(self.cluster, key, "было"))
            self.assertIn(f"  {shown}\n", self.pintle("history", "--prefix=/"))
            self.assertEqual(json.loads(self.pintle("history", f"--etcd-key={key}", "--json"))["changes"][0]["key"], key)
            advice = self.pintle("undo", f"--etcd-key={key}", status=1).partition("run: pintle ")[2].splitlines()[0]
            self.assertIn(word, advice)
            self.assertRegex(run("bash", "-c", f'"{BINARY}" {advice}').stdout, rf"(?s)^{re.escape(shown)}\n.*\n    было\n")
            self.cluster.etcdctl("del", key)
            self.assertRegex(self.pintle("undo", f"--etcd-key={key}"), f"create +{re.escape(shown)}")

    def test_an_edit_hides_only_what_it_can_cause(self) -> None:
        def store(kind: str, name: str, owner: Json | None = None, metadata: Json | None = None, **fields: Json) -> Json:
            content = item(kind, name, owner, **fields)
            content["metadata"].update(metadata or {}, uid=name)
            put(self.cluster, f"/registry/{kind.lower()}s/shop/{name}", json.dumps(content))
            return content

        self.start()
        self.put_archived("tick")
        db, web = store("StatefulSet", "db", spec={"replicas": 4}), store("Deployment", "web")
        store("ReplicaSet", "active", web, spec={"replicas": 1})
        for name in "abcd":
            store("Pod", name, db)
        since = f"--since={self.put_archived('tick') + 1}"
        deleted = {"deletionTimestamp": "2026-05-01T09:00:00Z"}
        store("StatefulSet", "db", metadata={"labels": {"a": "b"}}, spec={"replicas": 4})
        store("Pod", "a", db, deleted)
        store("StatefulSet", "db", spec={"replicas": 5})
        store("Pod", "b", db, deleted)
        store("StatefulSet", "db", spec={"replicas": 5, "template": {"spec": POD}})
        store("Pod", "c", db, deleted)
        store("Pod", "d", db, deleted, status={"conditions": [{"type": "DisruptionTarget", "status": "True"}]})
        store("Deployment", "web", spec={"replicas": 2})
        store("ReplicaSet", "active", web, deleted, spec={"replicas": 1})
        job = store("Job", "manual", store("CronJob", "daily"), {"annotations": {"cronjob.kubernetes.io/instantiate": "manual"}})
        store("Pod", "run", job, {"finalizers": ["batch.kubernetes.io/job-tracking"]})
        store("Pod", "run", job)
        self.put_archived("tick")
        self.assertRegex(self.pintle("history", "pods"), "changed +- +/registry/pods/shop/run")
        for limit, names in ((100, "db a db b db d web active daily manual"), (5, "db db db web daily")):
            rows = json.loads(self.pintle("history", since, "-n", "shop", f"--limit={limit}", "--json"))["changes"]
            self.assertEqual([row["name"] for row in rows], names.split())

    def test_a_request_that_deletes_many_keys_is_one_row(self) -> None:
        self.start()
        for first in range(0, 5000, 100):
            self.cluster.gateway().must("kv/txn", {"success": [
                {"request_put": {"key": encoded(f"/app/{i}")}} for i in range(first, first + 100)]})
        since = self.put_archived("tick") + 1
        self.cluster.etcdctl("del", "--prefix", "/app/")
        self.put_archived("tick")
        self.assertRegex(self.pintle("history", f"--since={since}"), r"key /app/0\n +also deleted: keys \(4999\)\n")
        found = json.loads(self.pintle("history", "--prefix=/app/", "--json"))
        self.assertEqual(([row["consequenceCount"] for row in found["changes"]], found["truncated"]), ([4999], False))

    def test_a_gap_is_named(self) -> None:
        self.start()
        self.put_archived("a")
        member = self.cluster.members[0]
        archiving = member.arguments
        for member.arguments in ([flag for flag in archiving if not flag.startswith("--archive=")], archiving):
            self.cluster.stop()
            self.cluster.start()
            last = [put(self.cluster, "a", value) for value in "123"][-1]
            compact(self.cluster, last)
        self.wait_archived(last)
        for form in ("--since=1h", "--etcd-key=a"):
            self.assertEqual(self.pintle("history", form).count("The archive has a gap"), 1)
            self.assertTrue(json.loads(self.pintle("history", form, "--json"))["gap"])

    def test_the_etcd_user_of_an_api_server_is_no_author(self) -> None:
        self.start()
        etcdctl = ("etcdctl", f"--endpoints={self.cluster.client_url(0)}")
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            run(*etcdctl, *command.split())
        site = "/registry/example.com/sites/shop/blog"
        # kube-apiserver ends its JSON with a line feed.
        for words in (("put", site, json.dumps(item("Site", "blog")) + "\n"), ("put", "/registry/masterleases/10.0.0.1"),
                      ("del", site), ("put", "plain", "v"), ("auth", "disable")):
            run(*etcdctl, "--user=root:secret", *words, stdin="k8s\0")
        self.put_archived("tick")
        rows = json.loads(self.pintle("history", "--since=1h", "--json"))["changes"]
        self.assertEqual(briefly(rows[:3]), ["None created blog", "None deleted blog", "root created plain"])
        self.assertNotIn("blog", self.pintle("history", f"--since={rows[1]['revision']}", "--by=root"))

    def test_it_says_where_dropped_writes_are(self) -> None:
        self.start()
        kept = put(self.cluster, "a")
        self.put_archived("order", "paid")
        series, = self.archive.iterdir()
        self.cluster.stop()
        self.cluster = self.restored(f"--at={kept}", extra=[f"--archive={self.archive}"])
        self.wait_archived(put(self.cluster, "a", "2"))
        self.assertIn(f"--series {series.name}", self.pintle("history", "--etcd-key=order", status=1))
        self.assertIn("key order", self.pintle("history", "--since=1h", "--series", series.name))


if __name__ == "__main__":
    main()
