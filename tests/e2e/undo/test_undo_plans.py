"""What `pintle undo` plans after replacements, and after the real Helm and kubectl. Exit status 77: no conda."""

import json
import os
import re
import shlex
import shutil
import tempfile
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, put
from tests.e2e.undo.several_users import SeveralUsersTest, binding
from tests.e2e.undo.undo_cluster import POD, item, path_of
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BINARY, fetch_conda, main, run

EVE, ANN = {"kind": "User", "name": "eve"}, {"kind": "User", "name": "ann"}
GUEST = binding("RoleBinding", "guest", EVE)
TEAM = {**binding("RoleBinding", "team", EVE), "subjects": [EVE, ANN]}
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
    def test_a_created_namespace_is_not_deleted_with_what_is_left_alone(self) -> None:
        self.act("bob", "POST", path_of(None, "Namespace"), item("Namespace", "edited"), session="apply1")
        self.act("bob", "POST", path_of("edited", "ConfigMap"), config("app"), session="apply1")
        self.act("carol", "PATCH", path_of("edited", "ConfigMap/app"), {"data": {"a": "hers"}})
        output = self.undo(self.command_of(None, "Namespace/edited"), "--delete-created")
        self.assertRegex(output, "leave +ConfigMap/app")
        self.assertEqual(self.status_of("edited", "ConfigMap/app"), 200)

    def test_a_created_namespace_is_not_deleted_with_what_is_excluded(self) -> None:
        self.act("bob", "POST", path_of(None, "Namespace"), item("Namespace", "spared"), session="apply2")
        self.act("bob", "POST", path_of("spared", "ConfigMap"), config("app"), session="apply2")
        self.undo(self.command_of(None, "Namespace/spared"), "--delete-created", "--exclude=configmap/app")
        self.assertEqual(self.status_of("spared", "ConfigMap/app"), 200)

    def test_a_created_namespace_is_not_deleted_with_objects_outside_the_selection(self) -> None:
        since = self.revision()
        self.new_namespace("kinds", config("app"))
        self.undo("--kind=namespaces", f"--since={since}", "--delete-created")
        self.assertEqual(self.status_of("kinds", "ConfigMap/app"), 200)

    def test_no_binding_returns_into_anothers_namespace_of_that_name(self) -> None:
        self.new_namespace("reused", GUEST)
        since = self.revision()
        self.delete(None, "Namespace/reused")
        until, fresh = self.revision(), item("Namespace", "reused")
        fresh["metadata"]["labels"] = {"tenant": "other"}
        self.act("bob", "POST", path_of(None, "Namespace"), fresh)
        self.assertRegex(self.undo(f"--since={since}", f"--until={until}"), "leave +Namespace/reused")
        self.assertEqual(self.status_of("reused", "RoleBinding/guest"), 404)

    def test_no_binding_returns_to_a_release_that_was_installed_again_without_it(self) -> None:
        self.new_namespace("again")
        self.helm("again", "install web CHART")
        since = self.revision()
        self.helm("again", "uninstall web")
        self.helm("again", "install web CHART --set guest=false")
        self.undo("-n", "again", f"--since={since}")
        self.assertEqual(self.status_of("again", "RoleBinding/guest"), 404)

    def test_a_backups_pruned_record_is_no_uninstall(self) -> None:
        self.new_namespace("pruned")
        self.helm("pruned", "install web CHART")
        self.pintle("snapshot", "save", f"{self.folder}/pruned.db")
        for _ in range(2):
            self.helm("pruned", "upgrade web CHART --set guest=false --history-max 2")
        self.undo("namespace/pruned", f"--from={self.folder}/pruned.db")
        self.assertEqual(self.status_of("pruned", "RoleBinding/guest"), 404)

    def test_an_archive_that_is_behind_widens_no_binding(self) -> None:
        self.new_namespace("behind", TEAM)
        self.wait_archived(at := self.archive_now())
        shutil.copytree(f"{self.folder}/archive", f"{self.folder}/behind")
        self.act("bob", "PATCH", path_of("behind", "RoleBinding/team"), {"subjects": [ANN]})
        self.undo("namespace/behind", f"--at={at}", "--overwrite", f"--from={self.folder}/behind",
                  f"--kubeconfig={self.cluster.kubeconfig()}")
        self.assertEqual(len(self.get("behind", "RoleBinding/team")["subjects"]), 1)

    def test_a_namespace_that_was_deleted_twice_returns_with_its_bindings(self) -> None:
        for name, form in (("twice1", "namespace/twice1 --at"), ("twice2", "-n twice2 --since")):
            with self.subTest(form):
                self.new_namespace(name, GUEST, item("ServiceAccount", "robot"), config("app"))
                before = self.revision()
                self.delete(None, f"Namespace/{name}")
                self.undo(f"namespace/{name}")
                self.delete(None, f"Namespace/{name}")
                self.undo(*form.split(), str(before))
                self.assertEqual([self.status_of(name, each) for each in ("RoleBinding/guest", "ServiceAccount/robot")],
                                 [200] * 2)

    def test_a_binding_that_is_named_with_a_window_returns(self) -> None:
        self.new_namespace("named", GUEST)
        since = self.revision()
        self.delete("named", "RoleBinding/guest")
        self.undo("rolebinding/guest", "-n", "named", f"--since={since}")
        self.assertEqual(self.status_of("named", "RoleBinding/guest"), 200)

    def test_an_edit_that_a_replacement_has_kept_is_not_called_done(self) -> None:
        self.new_namespace("kept", config("a"), config("b"))
        for name in "ab":
            self.act("bob", "PATCH", path_of("kept", f"ConfigMap/{name}"), {"data": {"a": "bad"}}, session="apply3")
        command = self.command_of("kept", "ConfigMap/a")
        self.delete("kept", "ConfigMap/b")
        self.undo("configmap/b", "-n", "kept")
        output = self.undo(command)
        self.assertIn("ConfigMap/b", output)
        self.assertEqual("Done" in output, self.get("kept", "ConfigMap/b")["data"] == {"a": "old"})

    def test_at_restores_the_record_of_that_time(self) -> None:
        self.new_namespace("upgraded")
        self.helm("upgraded", "install web CHART")
        before = self.revision()
        self.helm("upgraded", "upgrade web CHART --set a=new")
        self.helm("upgraded", "uninstall web")
        self.undo("namespace/upgraded", f"--at={before}")
        self.assertEqual((self.records("upgraded"), self.status_of("upgraded", "RoleBinding/guest")), (["deployed"], 200))

    def test_at_with_by_keeps_anothers_narrowing_of_a_later_life(self) -> None:
        self.new_namespace("later", TEAM)
        before, path = self.revision(), path_of("later", "RoleBinding/team")
        self.act("alice", "DELETE", path)
        self.act("alice", "POST", path_of("later", "RoleBinding"), TEAM)
        self.act("bob", "PATCH", path, {"subjects": [ANN]})
        self.act("alice", "DELETE", path)
        self.undo("namespace/later", f"--at={before}", "--by=alice")
        self.assertEqual(len(self.api.get(path)["subjects"]), 1)

    def test_a_binding_returns_only_with_its_owner(self) -> None:
        self.new_namespace("owned")
        owner = self.create("owned", config("grant"))
        self.create("owned", {**GUEST, "metadata": item("RoleBinding", "guest", owner)["metadata"]})
        since = self.revision()
        self.delete("owned", "ConfigMap/grant")
        self.api.wait_gone(path_of("owned", "RoleBinding/guest"))
        self.undo("-n", "owned", f"--since={since}", "--only=rolebindings")
        self.assertEqual(self.status_of("owned", "RoleBinding/guest"), self.status_of("owned", "ConfigMap/grant"))

    def test_a_label_that_released_a_pod_is_not_called_reversed(self) -> None:
        self.new_namespace("released", deployment("web", 1))
        name = wait_for("a pod", lambda: self.api.items(path_of("released", "Pod")))[0]["metadata"]["name"]
        path = path_of("released", f"Pod/{name}")
        self.act("bob", "PATCH", path, {"metadata": {"labels": {"app": "debug"}}}, session="label")
        self.api.wait_for(path, lambda pod: not pod["metadata"].get("ownerReferences"))
        result = self.undo_json(self.command_of("released", f"Pod/{name}"))
        self.assertEqual(result["done"], self.api.get(path)["metadata"]["labels"]["app"] == "web")

    def test_an_unreadable_dependent_is_not_called_done(self) -> None:
        self.new_namespace("sealed")
        self.create("sealed", item("Secret", "db", self.create("sealed", config("owner"))))
        self.delete("sealed", "ConfigMap/owner")
        self.api.wait_gone(path_of("sealed", "Secret/db"))
        flags = [each for each in self.cluster.members[0].arguments[1:] if "encryption-provider" not in each]
        self.assertNotIn("Done", self.run_while_archiving(["undo", "configmap/owner", "-n", "sealed", "--", *flags], 0))

    def test_at_restores_a_namespace_whose_replacement_was_deleted_too(self) -> None:
        self.new_namespace("replaced", config("app"))
        before = self.revision()
        self.delete(None, "Namespace/replaced")
        self.new_namespace("replaced")
        self.delete(None, "Namespace/replaced")
        self.undo("namespace/replaced", f"--at={before}")
        self.assertEqual(self.status_of("replaced", "ConfigMap/app"), 200)

    def test_what_went_with_another_life_of_a_namespace_is_named(self) -> None:
        self.new_namespace("lives", config("first"))
        since = self.revision()
        self.delete(None, "Namespace/lives")
        self.new_namespace("lives", config("second"))
        self.delete(None, "Namespace/lives")
        self.assertIn("ConfigMap/second", self.undo("-n", "lives", f"--since={since}"))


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
                commands = self.suggested(since)
                self.assertIn("Done", self.undo(*commands[0], "--delete-created"))
                self.assertEqual((len(commands), self.records(name), self.get(name, "ConfigMap/app")["data"]),
                                 (1, ["superseded", "deployed"], {"a": "new"}))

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
