"""What `pintle undo` plans after replacements, and after the real Helm and kubectl. Exit status 77: no conda."""

import json
import os
import re
import shlex
import tempfile
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, put
from tests.e2e.undo.several_users import SeveralUsersTest
from tests.e2e.undo.undo_cluster import POD, item, path_of
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BINARY, fetch_conda, main, run

CHART = """apiVersion: v1
kind: ConfigMap
metadata: {name: app}
data: {a: "{{ .Values.a }}"}
{{- if .Values.guest }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: guest}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: User, name: eve}]
{{- end }}
"""


def config(name, value="old", owner=None):
    return item("ConfigMap", name, owner, data={"a": value})


def deployment(name, replicas=0):
    labels = {"app": name}
    return item("Deployment", name, spec={"replicas": replicas, "selector": {"matchLabels": labels},
                                          "template": {"metadata": {"labels": labels}, "spec": POD}})


class Tools(SeveralUsersTest):
    def kubectl(self, namespace, *arguments):
        return run(fetch_conda("kubernetes-client", "1.34.3") + "/kubectl", "-n", namespace, *arguments,
                   env={**self.cluster.environment(), "HOME": self.folder}).stdout

    def helm(self, namespace, line):
        chart = Path(self.folder, "chart")
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: web, version: 1.0.0}")
        (chart / "values.yaml").write_text("{a: old, guest: true}")
        (chart / "templates/all.yaml").write_text(CHART)
        return run(fetch_conda("kubernetes-helm", "4.2.0") + "/helm", f"--kubeconfig={self.cluster.kubeconfig()}",
                   "-n", namespace, *line.replace("CHART", str(chart)).split(), env={**os.environ, "HOME": self.folder}).stdout

    def manifest(self, *objects):
        with tempfile.NamedTemporaryFile("w", dir=self.folder, suffix=".json", delete=False) as file:
            json.dump({"apiVersion": "v1", "kind": "List", "items": objects}, file)
        return file.name

    def status_of(self, namespace, name):
        return self.api.status(path_of(namespace, name))

    def records(self, namespace):
        return [each["metadata"]["labels"]["status"] for each in self.api.items(path_of(namespace, "Secret"))]


class Replacements(Tools):
    def test_no_binding_returns_to_a_release_that_was_installed_again_without_it(self) -> None:
        self.new_namespace("again")
        self.helm("again", "install web CHART")
        since = self.revision()
        self.helm("again", "uninstall web")
        self.helm("again", "install web CHART --set guest=false")
        self.undo("-n", "again", f"--since={since}", status=1)
        self.assertEqual(self.status_of("again", "RoleBinding/guest"), 404)

    def test_a_backups_pruned_record_is_no_uninstall(self) -> None:
        self.new_namespace("pruned")
        self.helm("pruned", "install web CHART")
        self.pintle("snapshot", "save", f"{self.folder}/pruned.db")
        for _ in range(2):
            self.helm("pruned", "upgrade web CHART --set guest=false --history-max 2")
        self.undo("namespace/pruned", f"--from={self.folder}/pruned.db")
        self.assertEqual(self.status_of("pruned", "RoleBinding/guest"), 404)

    def test_at_restores_the_record_of_that_time(self) -> None:
        self.new_namespace("upgraded")
        self.helm("upgraded", "install web CHART")
        before = self.revision()
        self.helm("upgraded", "upgrade web CHART --set a=new")
        self.helm("upgraded", "uninstall web")
        self.undo("namespace/upgraded", f"--at={before}")
        self.assertEqual((self.records("upgraded"), self.status_of("upgraded", "RoleBinding/guest")), (["deployed"], 200))

    def test_a_label_that_released_a_pod_is_not_called_reversed(self) -> None:
        self.new_namespace("released", deployment("web", 1))
        name = wait_for("a pod", lambda: self.api.items(path_of("released", "Pod")))[0]["metadata"]["name"]
        path = path_of("released", f"Pod/{name}")
        self.act("bob", "PATCH", path, {"metadata": {"labels": {"app": "debug"}}}, session="label")
        self.api.wait_for(path, lambda pod: not pod["metadata"].get("ownerReferences"))
        result = self.undo_json(self.command_of("released", f"Pod/{name}"), status=1)
        self.assertEqual((result["done"], self.api.get(path)["metadata"]["labels"]["app"]), (False, "debug"))

    def test_an_unreadable_dependent_is_not_called_done(self) -> None:
        self.new_namespace("sealed")
        self.create("sealed", item("Secret", "db", self.create("sealed", config("owner"))))
        self.delete("sealed", "ConfigMap/owner")
        self.api.wait_gone(path_of("sealed", "Secret/db"))
        flags = [each for each in self.cluster.members[0].arguments[1:] if "encryption-provider" not in each]
        self.assertNotIn("Done", self.run_while_archiving(["undo", "configmap/owner", "-n", "sealed", "--", *flags], 0))


class Keys(ArchiveTest):
    def test_what_the_archive_begins_with_was_not_created_by_the_selection(self) -> None:
        self.cluster = self.new_cluster()
        self.cluster.start()
        put(self.cluster, "/app/old", "1")
        put(self.cluster, "tick")
        since = put(self.cluster, "/app/old", "2")
        compact(self.cluster, put(self.cluster, "tick"))
        self.cluster.stop()
        self.cluster.members[0].arguments.append(f"--archive={self.archive}")
        self.cluster.start()
        self.wait_archived(1)
        put(self.cluster, "/app/new")
        compact(self.cluster, put(self.cluster, "tick"))
        for start in (since, "1h"):
            done = run(BINARY, "undo", "--prefix=/app/", f"--since={start}", "--delete-created", "--",
                       *self.cluster.members[0].arguments[1:], check=False)
            self.assertEqual(self.cluster.gateway().get("/app/old"), b"2", done.stdout)

    def test_a_burst_is_done_although_another_key_has_changed(self) -> None:
        self.start()
        for name in ("lost", "busy"):
            put(self.cluster, f"/app/{name}", "old")
        self.cluster.etcdctl("del", "/app/lost")
        put(self.cluster, "/app/busy", "new")
        compact(self.cluster, put(self.cluster, "tick"))
        self.assertIn("Done", self.pintle("undo", "--prefix=/app/"))


class RealClients(Tools):
    def suggested(self, since):
        text = self.history(f"--since={since}")
        return [shlex.split(each.split(" -- ")[0])[1:] for each in re.findall("to reverse th.*: pintle (.*)", text)]

    def test_helm_uninstall(self) -> None:
        for name, flag in (("purged", ""), ("history", "--keep-history")):
            with self.subTest(name):
                self.new_namespace(name)
                self.helm(name, "install web CHART")
                self.helm(name, "upgrade web CHART --set a=new")
                since = self.revision()
                self.helm(name, f"uninstall web {flag}")
                command, = self.suggested(since)
                self.assertIn("Done", self.undo(*command))
                self.assertEqual((self.records(name), self.status_of(name, "RoleBinding/guest")),
                                 (["superseded", "deployed"], 200))

    def test_helm_upgrade_and_rollback(self) -> None:
        for name, line in (("up", "upgrade web CHART --set a=newer,guest=false"), ("back", "rollback web 1")):
            with self.subTest(name):
                self.new_namespace(name)
                self.helm(name, "install web CHART")
                self.helm(name, "upgrade web CHART --set a=new")
                since = self.revision()
                self.helm(name, line)
                window = (f"--since={since}", f"--until={self.revision()}")
                user = self.changes(window[0])[0]["by"]
                self.assertIn("Done", self.undo(*window, f"--by={user}", "--overwrite", "--delete-created"))
                self.assertEqual((self.records(name), self.get(name, "ConfigMap/app")["data"]),
                                 (["superseded", "deployed"], {"a": "new"}))

    def test_the_advice_for_an_upgrade_leaves_helm_consistent(self) -> None:
        self.new_namespace("advised")
        self.helm("advised", "install web CHART")
        since = self.revision()
        self.helm("advised", "upgrade web CHART --set a=wrong")
        advice, = {row["undo"] for flags in ((), ("--kind=cm",)) for row in self.changes(f"--since={since}", *flags)}
        self.helm("advised", advice.removeprefix("helm "))
        self.helm("advised", "upgrade web CHART --reuse-values")
        self.assertEqual(self.get("advised", "ConfigMap/app")["data"], {"a": "old"})

    def test_kubectl(self) -> None:
        labelled = [{**each, "metadata": {"name": each["metadata"]["name"], "labels": {"set": "x"}}}
                    for each in (config("a"), config("b"), deployment("web", 1))]
        self.new_namespace("k")
        self.kubectl("k", "apply", "-f", self.manifest(*labelled))
        changed = json.loads(json.dumps(labelled[2]).replace("nginx", "bad"))
        for line in (f"apply --prune -l set=x --prune-allowlist=core/v1/ConfigMap -f {self.manifest(labelled[0], changed)}",
                     f"replace --force -f {self.manifest(changed)}", "rollout restart deployment/web",
                     "delete deployment/web --cascade=orphan", f"delete -f {self.manifest(*labelled)}"):
            with self.subTest(line):
                self.kubectl("k", *line.split())
                self.assertIn("Done", self.undo(self.command_of("k", "Deployment/web")))
                template = self.get("k", "Deployment/web")["spec"]["template"]
                self.assertEqual((template["spec"]["containers"][0]["image"], template["metadata"].get("annotations"),
                                  self.status_of("k", "ConfigMap/b")), ("nginx", None, 200))

    def test_drain(self) -> None:
        self.api.create("/api/v1/nodes", {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}})
        self.new_namespace("drained", item("Pod", "bare", spec={**POD, "nodeName": "n1", "terminationGracePeriodSeconds": 0}))
        self.kubectl("drained", "drain", "n1", "--force", f"--timeout={DEADLINE}s")
        self.assertIn("Done", self.undo(self.command_of(None, "node/n1")))
        self.assertEqual((self.api.get("/api/v1/nodes/n1")["spec"].get("unschedulable"), self.status_of("drained", "Pod/bare")),
                         (None, 200))


if __name__ == "__main__":
    main()
