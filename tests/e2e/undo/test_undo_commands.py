"""The authors and commands that `pintle history` shows, and what `pintle undo` makes of a command. Exit status 77: no conda."""

import json
import os
import re
import shlex
import subprocess
import time

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, put, run_pintle
from tests.e2e.undo.several_users import Object, SeveralUsersTest, binding
from tests.e2e.undo.undo_cluster import NO_WAIT, POD, VERSION, item, path_of
from tests.lib import pki
from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway, encoded
from tests.lib.processes import BINARY, fetch_conda, main, pintle, run

AUTOSCALER = "system:serviceaccount:kube-system:horizontal-pod-autoscaler"
EVE = {"kind": "User", "name": "eve"}


def deployment(name: str) -> Object:
    labels = {"app": name}
    return item("Deployment", name, spec={"replicas": 0, "selector": {"matchLabels": labels},
                                          "template": {"metadata": {"labels": labels}, "spec": POD}})


def image(value: str) -> Object:
    return {"spec": {"template": {"spec": {"containers": [{"name": "main", "image": value}]}}}}


class Commands(SeveralUsersTest):
    kubectl = ""  # Debian's is too old to send a session

    def test_a_change_names_the_real_user_and_its_program_as_text(self) -> None:
        self.new_namespace("who", item("ConfigMap", "a"))
        since = self.revision()
        self.api.must("DELETE", path_of("who", "ConfigMap/a"), None, {
            "Impersonate-User": "admin", "Impersonate-Group": "system:masters", "User-Agent": "tool/1 \x9b2J" + "x" * 5000,
            "Kubectl-Session": "s" * 5000, "Kubectl-Command": "kubectl \x9bdelete"})
        row, = self.changes(f"--since={since}", "-n", "who")
        self.assertEqual((row["by"], row["impersonatedBy"], len(row["session"])), ("admin", "tests", 64))
        self.assertRegex(row["userAgent"], r"^tool/1 .2Jx{100,128}$")
        text = self.history(f"--since={since}", "-n", "who", "--by=tests")
        self.assertRegex(text, rf"deleted +tests as admin +who +ConfigMap/a +{row['command']}\n.*: pintle undo {row['command']}")
        self.assertTrue(text.isascii())

    def test_a_session_joins_no_other_users_command(self) -> None:
        self.new_namespace("joined", item("ConfigMap", "hers"), item("ConfigMap", "his"))
        for user, name in (("alice", "hers"), ("bob", "his")):
            self.act(user, "DELETE", path_of("joined", f"ConfigMap/{name}"), session="same")
        self.assertIn("Done", self.undo(self.command_of("joined", "ConfigMap/hers")))
        self.assertEqual([self.api.status(path_of("joined", f"ConfigMap/{name}")) for name in ("hers", "his")], [200, 404])
        self.assertIn("has no command", self.undo("0badc0de", status=1))

    def test_kubectl_is_undone_and_so_is_the_undo(self) -> None:
        self.new_namespace("real", item("ConfigMap", "a"), binding("RoleBinding", "a", EVE), item("ConfigMap", "b"))
        for names in (["configmap/a", "rolebinding/a"], ["configmap/b"]):
            run(self.kubectl, "-n", "real", "delete", *names, env=self.cluster.environment())
        command = self.command_of("real", "ConfigMap/a")
        self.assertEqual([row["kind"] for row in self.changes(command)], ["ConfigMap", "RoleBinding"])
        self.undo(command)
        names = ("ConfigMap/a", "RoleBinding/a", "ConfigMap/b")
        self.assertEqual([self.api.status(path_of("real", name)) for name in names], [200, 200, 404])
        undone = self.changes("configmap/a", "-n", "real")[-1]
        self.assertEqual((undone["by"], undone["commandName"]), (os.environ.get("SUDO_USER", "root"), "pintle undo"))
        self.assertRegex(self.undo(undone["command"], status=1), "(?s)leave +ConfigMap/a +created by .*--delete-created.*Not all")
        self.assertIn("Done", self.undo(undone["command"], "--delete-created"))
        self.assertEqual([self.api.status(path_of("real", name)) for name in names], [404] * 3)

    def test_an_edit_is_reversed_around_the_changes_of_others(self) -> None:
        self.new_namespace("fields", deployment("web"))
        path = path_of("fields", "Deployment/web")
        self.act("bob", "PATCH", path, {**image("broken"), "metadata": {"labels": {"tier": "bob"}}}, session="apply")
        command = self.command_of("fields", "Deployment/web")
        self.act(AUTOSCALER, "PATCH", path, {"spec": {"replicas": 1}})
        self.act("carol", "PATCH", path, {"metadata": {"labels": {"tier": "carol"}}})
        plan = self.undo_json(command, "--dry-run")
        row, = plan["objects"]
        self.assertEqual((plan["changed"], plan["done"], row["action"]), (False, False, "overwrite"))
        self.assertEqual(row["fields"], [
            {"path": "spec.template.spec.containers[0].image", "before": '"broken"', "after": '"nginx"'}])
        output = self.undo(command)
        self.assertRegex(output, "metadata.labels.tier: changed later by tests as carol .*left alone")
        self.assertNotIn("Done", output)
        web = self.api.get(path)
        self.assertEqual((web["spec"]["template"]["spec"]["containers"][0]["image"], web["spec"]["replicas"],
                          web["metadata"]["labels"]), ("nginx", 1, {"tier": "carol"}))
        self.assertNotIn("pintle-undo", json.dumps(web))
        result = self.undo_json(command, "--force-conflicts")
        self.assertEqual((result["changed"], result["done"]), (True, True))
        self.assertNotIn("labels", self.api.get(path)["metadata"])

    def test_an_immutable_field_fails_with_a_way_around(self) -> None:
        self.new_namespace("fixed", item("ConfigMap", "c", data={"a": "old"}))
        self.act("bob", "PATCH", path_of("fixed", "ConfigMap/c"), {"data": {"a": "new"}, "immutable": True}, session="seal")
        command = self.command_of("fixed", "ConfigMap/c")
        self.assertRegex(self.undo(command, "--dry-run", status=1), "fail +ConfigMap/c .*immutable")
        failed = self.undo(command, status=1)
        self.delete("fixed", "ConfigMap/c")
        self.follow(failed, "delete it")
        self.assertEqual(self.get("fixed", "ConfigMap/c")["data"], {"a": "old"})

    def test_a_created_namespace_is_not_deleted_with_anothers_objects(self) -> None:
        self.act("bob", "POST", path_of(None, "Namespace"), item("Namespace", "shared"), session="create")
        self.act("carol", "POST", path_of("shared", "ConfigMap"), item("ConfigMap", "hers"))
        output = self.undo(self.command_of(None, "Namespace/shared"), "--delete-created", status=1)
        self.assertRegex(output, "leave +Namespace/shared +ConfigMap/hers would go with it")
        self.assertNotIn("deletionTimestamp", self.get(None, "Namespace/shared")["metadata"])

    def test_helm_has_no_session_so_its_revisions_are_suggested(self) -> None:
        self.new_namespace("chart", item("ConfigMap", "other"))
        release, since = self.install("chart"), self.revision()
        self.act("ci", "DELETE", path_of("chart", "ConfigMap/other"))
        self.uninstall("ci", release)
        suggested = re.findall("to reverse that: pintle (.*)", self.history(f"--since={since}", "--by=ci"))
        self.assertEqual(len(suggested), 2)
        self.assertIn("Done", self.undo(*shlex.split(suggested[1])[1:]))
        self.assertEqual([self.api.status(path) for path in (*release, path_of("chart", "ConfigMap/other"))], [200] * 5 + [404])

    def test_neither_a_time_nor_a_backup_gives_access_back(self) -> None:
        token = item("Secret", "token", type="kubernetes.io/service-account-token")
        token["metadata"]["annotations"] = {"kubernetes.io/service-account.name": "default"}
        team = binding("RoleBinding", "team", EVE)
        team["subjects"].append({"kind": "User", "name": "ann"})
        self.new_namespace("locked", item("ConfigMap", "app"), token, item("ServiceAccount", "robot"), team,
                           binding("RoleBinding", "guest", EVE))
        self.pintle("snapshot", "save", f"{self.folder}/locked.db")
        before, revoked = self.revision(), ("Secret/token", "ServiceAccount/robot", "RoleBinding/guest")
        for name in revoked:
            self.act("bob", "DELETE", path_of("locked", name))
        self.act("bob", "PATCH", path_of("locked", "RoleBinding/team"), {"subjects": [EVE]})
        for form in (f"-n locked --since={before}", f"ns/locked --at={before}", f"ns/locked --from={self.folder}/locked.db"):
            with self.subTest(form):
                self.delete("locked", "ConfigMap/app")
                output = self.undo(*form.split(), "--overwrite", "--force-conflicts")
                for name in (*revoked, "RoleBinding/team"):
                    self.assertRegex(output, f"leave +{name} +it grants access.*\n.*run: pintle undo {name.lower()}")
                self.assertNotIn("Done", output)
                self.assertEqual([self.api.status(path_of("locked", name)) for name in ("ConfigMap/app", *revoked)],
                                 [200, 404, 404, 404])
                self.assertEqual(len(self.get("locked", "RoleBinding/team")["subjects"]), 1)
        self.follow(output, "leave +RoleBinding/guest.*\n")
        self.get("locked", "RoleBinding/guest")

    def test_nothing_returns_without_its_guard(self) -> None:
        quota = item("ResourceQuota", "q", spec={"hard": {"count/secrets": "9"}})
        self.new_namespace("guarded", quota, item("Secret", "s"), item("ConfigMap", "free"), deployment("web"))
        names = ("ResourceQuota/q", "Secret/s", "Deployment/web", "ConfigMap/free")
        for name in names:
            self.act("bob", "DELETE", path_of("guarded", name), session="prune")
        self.deny("", "resourcequotas", path_of("guarded", "ResourceQuota"), quota)
        command = self.command_of("guarded", "Secret/s")
        self.assertIn("ResourceQuota/q", self.undo(command, "--only=deployments", "--dry-run"))
        self.assertIn("Deployment/web: it waits for ResourceQuota/q", self.undo(command, NO_WAIT, status=1))
        self.assertEqual([self.api.status(path_of("guarded", name)) for name in names], [404, 404, 404, 200])

    def test_a_plain_key_has_its_clients_certificate_and_its_undo_a_person(self) -> None:
        pintle("certs", f"--out={self.folder}/certs", f"--keyring={self.cluster.keyring(0)}", "--etcd-client=patroni")
        client = Gateway(self.cluster.client_url(0), pki.issued_tls(f"{self.folder}/certs/patroni"))
        client.put("/service/config", "1")
        client.must("kv/deleterange", {"key": encoded("/service/config")})
        compact(self.cluster, self.revision())
        run_pintle("undo", "--etcd-key=/service/config", "--", *self.cluster.members[0].arguments[1:],
                   environment={**os.environ, "SUDO_USER": "alice"})
        rows = self.changes("--etcd-key=/service/config")
        self.assertEqual([(row["by"], row.get("impersonatedBy")) for row in rows], [("patroni", None)] * 2 + [("root", "alice")])
        self.undo(rows[-1]["command"], "--delete-created")
        self.assertIsNone(client.get("/service/config"))


class Details(SeveralUsersTest):
    def test_a_conflict_in_a_union_is_not_called_immutable(self) -> None:
        web = deployment("web")
        web["spec"]["strategy"] = {"type": "Recreate"}
        self.new_namespace("union", web)
        path = path_of("union", "Deployment/web")
        self.act("bob", "PATCH", path, {"spec": {"strategy": {"type": "RollingUpdate"}}}, session="roll")
        command = self.command_of("union", "Deployment/web")
        self.act("carol", "PATCH", path, {"spec": {"strategy": {"rollingUpdate": {"maxSurge": 3}}}})
        self.assertNotIn("delete it", self.undo(command, "--dry-run", status=1))
        self.assertIn("Done", self.undo(command, "--force-conflicts"))

    def test_the_plan_shows_an_edit_that_the_server_rejects(self) -> None:
        self.new_namespace("port", item("Service", "s", spec={"ports": [{"name": "http", "port": 80, "targetPort": 1}]}))
        path = path_of("port", "Service/s")
        self.act("bob", "PATCH", path, {"spec": {"ports": [{"name": "http", "port": 81, "targetPort": 1}]}}, session="port")
        command = self.command_of("port", "Service/s")
        self.act("carol", "PATCH", path, {"spec": {"ports": [{"name": "http", "port": 81, "targetPort": 2}]}})
        self.assertRegex(self.undo(command, "--dry-run", status=1), "Service/s .*Duplicate value")

    def test_a_list_that_another_has_removed_is_not_written(self) -> None:
        def env(value: str | None) -> Object:
            return {"spec": {"template": {"spec": {"containers": [
                {**POD["containers"][0], **({"env": [{"name": "A", "value": value}]} if value else {})}]}}}}
        self.new_namespace("gone", deployment("web"))
        path = path_of("gone", "Deployment/web")
        self.act("ann", "PATCH", path, env("1"))
        self.act("bob", "PATCH", path, env("2"), session="env")
        command = self.command_of("gone", "Deployment/web")
        self.act("carol", "PATCH", path, env(None))
        self.assertRegex(self.undo(command, status=1), "leave +Deployment/web")

    def test_an_edit_is_reversed_after_its_stored_version_is_retired(self) -> None:
        crd = path_of(None, "CustomResourceDefinition/" + self.define("Site"))
        self.new_namespace("versions", item("Site", "a", spec={"size": 1}))
        self.api.must("PATCH", crd, {"spec": {"versions": [{**VERSION, "served": False, "storage": False},
                                                           {**VERSION, "name": "v2"}]}})
        path = path_of("versions", "Site/a").replace("/v1/", "/v2/")
        self.api.wait_for(path)
        self.act("bob", "PATCH", path, {"spec": {"size": 2}}, session="size")
        output = self.undo(self.command_of("versions", "sites/a"))
        self.assertEqual(self.api.get(path)["spec"], {"size": 1}, output)

    def test_an_objects_text_stays_text_on_a_terminal(self) -> None:
        self.new_namespace("escape", item("ConfigMap", "first"))
        claim = item("PersistentVolumeClaim", "c", spec={"accessModes": ["ReadWriteOnce"], "volumeName": "\x1b[2Jvolume",
                                                         "resources": {"requests": {"storage": "1Gi"}}})
        orphan = item("ConfigMap", "o", {"apiVersion": "example.com/v1", "kind": "Unknown",
                                         "metadata": {"name": "\x1b[2Jowner", "uid": "1"}})
        for each in (claim, orphan):
            self.create("escape", each)
        for name in ("PersistentVolumeClaim/c", "ConfigMap/o"):
            self.act("bob", "DELETE", path_of("escape", name), session="escape")
            self.api.wait_gone(path_of("escape", name))
        self.assertNotIn("\x1b", self.undo(self.command_of("escape", "ConfigMap/o")))

    def test_json_has_the_warnings_of_the_run(self) -> None:
        self.new_namespace("taken", item("Service", "s", spec={"ports": [{"port": 80}]}))
        address = self.get("taken", "Service/s")["spec"]["clusterIP"]
        self.act("bob", "DELETE", path_of("taken", "Service/s"), session="taken")
        self.create("taken", item("Service", "other", spec={"ports": [{"port": 80}], "clusterIP": address}))
        self.assertIn("another cluster IP", json.dumps(self.undo_json(self.command_of("taken", "Service/s"))))

    def test_suggested_revisions_leave_out_another_command_of_that_user(self) -> None:
        self.new_namespace("shared", item("ConfigMap", "a"), item("ConfigMap", "b"), binding("RoleBinding", "eve", EVE))
        since = self.revision()
        self.act("admin", "DELETE", path_of("shared", "ConfigMap/a"))
        self.act("admin", "DELETE", path_of("shared", "RoleBinding/eve"), session="revoke")
        self.act("admin", "DELETE", path_of("shared", "ConfigMap/b"))
        history = self.history(f"--since={since}", "--by=admin")
        for suggested in re.findall("to reverse that: pintle undo (--since.*)", history):
            history += self.undo(*shlex.split(suggested))
        self.assertEqual(self.api.status(path_of("shared", "RoleBinding/eve")), 404, history)

    def test_every_kind_of_write_has_its_author(self) -> None:
        self.new_namespace("verbs", item("Secret", "a"), item("Pod", "p", spec=POD), deployment("web"))
        since = self.revision()
        self.act("bob", "DELETE", path_of("verbs", "Secret"), session="verbs")
        self.act("bob", "PATCH", path_of("verbs", "Deployment/web/scale"), {"spec": {"replicas": 1}}, session="verbs")
        self.act("bob", "POST", path_of("verbs", "Pod/p/eviction"),
                 {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "p"}}, session="verbs")
        rows = self.changes(f"--since={since}", "-n", "verbs")
        self.assertEqual({(row["kind"], row.get("impersonatedBy"), row.get("session")) for row in rows if row["by"] == "bob"},
                         {(kind, "tests", "verbs") for kind in ("Secret", "Deployment", "Pod")}, rows)

    def test_a_guard_holds_back_custom_resources_whatever_their_names(self) -> None:
        for kind in ("App", "QuotaSet"):
            self.define(kind)
        self.new_namespace("order", item("App", "a"), item("QuotaSet", "p"))
        for name in ("App/a", "QuotaSet/p"):
            self.act("bob", "DELETE", path_of("order", name), session="order")
        self.deny("example.com", "quotasets", path_of("order", "QuotaSet"), item("QuotaSet", "p"))
        output = self.undo(self.command_of("order", "apps.example.com/a"), NO_WAIT, status=1)
        self.assertEqual(self.api.status(path_of("order", "App/a")), 404, output)

    def test_an_agents_name_does_not_hide_a_deletion(self) -> None:
        self.new_namespace("agent", item("ConfigMap", "a"), item("ConfigMap", "b"))
        since = self.revision()
        self.act("bob", "DELETE", path_of("agent", "ConfigMap/a"))
        self.api.must("DELETE", path_of("agent", "ConfigMap/b"), None, {
            "Impersonate-User": "bob", "Impersonate-Group": "system:masters", "User-Agent": "kubelet/1"})
        output = self.undo("-n", "agent", f"--since={since}")
        self.assertEqual(self.api.status(path_of("agent", "ConfigMap/b")), 200, output)


class Keys(ArchiveTest):
    def test_an_expiry_is_told_from_a_revocation_and_history_waits_for_it(self) -> None:
        self.start()
        gateway = self.cluster.gateway()
        leases = {name: gateway.must("lease/grant", {"TTL": ttl})["ID"] for name, ttl in (("expired", 2), ("revoked", 600))}
        for name, lease in leases.items():
            put(self.cluster, f"/lease/{name}", lease=lease)
        gateway.must("lease/revoke", {"ID": leases["revoked"]})
        wait_for("the expiry", lambda: gateway.get("/lease/expired") is None)
        self.assertRegex(self.pintle("history", "--prefix=/lease/"), "(?s)lease revoked .*/revoked.*lease expired .*/expired")

    def test_a_slow_deletion_of_a_prefix_is_not_called_done(self) -> None:
        self.start()
        for name in "ab":
            put(self.cluster, f"/slow/{name}")
        self.cluster.etcdctl("del", "/slow/a")
        time.sleep(2.5)  # longer than a burst may pause
        self.cluster.etcdctl("del", "/slow/b")
        compact(self.cluster, put(self.cluster, "tick"))
        output = self.pintle("undo", "--prefix=/slow/")
        self.assertRegex(output, "(?s)/slow/a had been deleted before.*Not all")

    def test_without_an_archive_the_store_has_the_history(self) -> None:
        self.cluster = self.new_cluster()
        self.cluster.start()
        first = put(self.cluster, "/app/a", "1")
        put(self.cluster, "/app/a", "2")
        self.cluster.etcdctl("del", "/app/a")
        self.assertRegex(self.pintle("history", "--etcd-key=/app/a"), "(?s)created.*changed.*deleted.*store's history")
        self.assertIn("without their times", self.pintle("undo", "--since=1h", status=1))
        done = subprocess.run([BINARY, "undo", "--etcd-key=/app/a", "--json", "--", *self.cluster.members[0].arguments[1:]],
                              stdin=subprocess.DEVNULL, capture_output=True, check=True)
        self.assertEqual((json.loads(done.stdout)["done"], self.cluster.gateway().get("/app/a")), (True, b"2"))
        compact(self.cluster, put(self.cluster, "tick"))
        self.assertIn("has the revisions", self.pintle("undo", f"--since={first}", "--overwrite", status=1))


if __name__ == "__main__":
    Commands.kubectl = fetch_conda("kubernetes-client", "1.34.3") + "/kubectl"
    main()
