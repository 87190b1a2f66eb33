"""`pintle undo`, `pintle history` and `pintle archive serve` on a member with its controllers and encrypted Secrets.
test_undo_deletion.py has the most common cases."""

import base64
import json
import os
import time

from tests.e2e.undo.archived_cluster import put, start_etcd
from tests.e2e.undo.undo_cluster import POD, VERSION, UndoTest, item, path_of
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import fetch_etcd, free_ports, main

GIVES_UP_SECONDS = 1  # for a command that cannot succeed
LEASE_TTL = 3
JSON_PATCH = {"Content-Type": "application/json-patch+json"}


def key_range(key, end=None):
    return {"key": encoded(key), "range_end": encoded(end or "")}


class Undo(UndoTest):
    def delete_keys(self, key, end=None):
        self.cluster.gateway().must("kv/deleterange", key_range(key, end))

    def values(self, prefix):
        found = self.cluster.gateway().must("kv/range", key_range(prefix, prefix[:-1] + "0"))["kvs"]
        return {base64.b64decode(kv["key"]).decode().removeprefix(prefix): base64.b64decode(kv["value"]).decode() for kv in found}

    def test_an_interrupted_undo_is_finished_by_the_next(self):
        self.create(None, item("Namespace", "guarded"))
        owner = self.create("guarded", item("Service", "owner", spec={"ports": [{"port": 80}]}))
        self.create("guarded", item("ConfigMap", "data", owner=owner))
        self.delete("guarded", "Service/owner")
        self.api.wait_gone(path_of("guarded", "ConfigMap/data"))
        self.create(None, item("ValidatingWebhookConfiguration", "down", webhooks=[{
            "name": "down.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"url": f"https://127.0.0.1:{free_ports(1)[0]}"},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["services"]}]}]))
        try:
            probe = item("Service", "probe", spec={"ports": [{"port": 80}]})
            dry_run = path_of("guarded", "Service") + "?dryRun=All"
            wait_for("the webhook to apply", lambda: self.api.request("POST", dry_run, probe)[0] == 500)
            failed = self.undo("service/owner", "-n", "guarded", f"--timeout={2 * GIVES_UP_SECONDS}s", status=1)
        finally:
            self.delete(None, "ValidatingWebhookConfiguration/down")
        self.assertRegex(failed, r"(?s)ConfigMap/data: it waits for its owner Service/owner.*failed calling webhook.*again")
        self.assertRegex(self.undo("service/owner", "-n", "guarded"), r"finish +ConfigMap/data")
        metadata = self.get("guarded", "ConfigMap/data")["metadata"]
        self.assertEqual(metadata["ownerReferences"][0]["uid"], self.get("guarded", "Service/owner")["metadata"]["uid"])
        self.assertNotIn("annotations", metadata)

    def test_it_waits_for_a_dependent_that_is_still_being_deleted(self):
        owner = self.create("default", item("ConfigMap", "parent"))
        child = item("ConfigMap", "child", owner=owner)
        child["metadata"]["finalizers"] = ["example.com/slow"]
        self.create("default", child)
        self.delete("default", "ConfigMap/parent")
        self.api.wait_for(path_of("default", "ConfigMap/child"), lambda found: "deletionTimestamp" in found["metadata"])
        self.assertIn("ConfigMap/child", self.undo("configmap/parent", f"--timeout={GIVES_UP_SECONDS}s", status=1))
        self.api.patch(path_of("default", "ConfigMap/child"), {"metadata": {"finalizers": None}})
        self.assertRegex(self.undo("configmap/parent"), "create +ConfigMap/child")

    def test_a_claim_that_was_terminating_all_along_blocks_nothing(self):
        self.create(None, item("Namespace", "held"))
        claim = item("PersistentVolumeClaim", "data", spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
        claim["metadata"]["finalizers"] = ["example.com/in-use"]
        self.create("held", claim)
        self.api.delete(path_of("held", "PersistentVolumeClaim/data"))
        moment = self.create("held", item("ConfigMap", "app"))["metadata"]["resourceVersion"]
        self.delete("held", "ConfigMap/app")
        self.assertRegex(self.undo("namespace/held", f"--at={moment}"), "create +ConfigMap/app")

    def test_an_owner_without_a_namespace_returns_with_its_dependents(self):
        owner = self.create(None, item("ClusterRole", "tenant"))
        self.create("default", item("ConfigMap", "tenant", owner=owner))
        self.delete(None, "ClusterRole/tenant")
        self.api.wait_gone(path_of("default", "ConfigMap/tenant"))
        self.undo("clusterrole/tenant")
        self.assertEqual(self.get("default", "ConfigMap/tenant")["metadata"]["ownerReferences"][0]["uid"],
                         self.get(None, "ClusterRole/tenant")["metadata"]["uid"])

    def test_an_owned_namespace_and_crd_return_with_their_objects(self):
        owner = self.create(None, item("ClusterRole", "team"))
        self.create(None, item("Namespace", "team", owner=owner))
        self.create("team", item("ConfigMap", "data", data={"a": "b"}))
        tools = self.define("Tool", owner)
        self.create("default", item("Tool", "saw", size=3))
        self.delete(None, "ClusterRole/team")
        for name in ("Namespace/team", f"CustomResourceDefinition/{tools}"):
            self.api.wait_gone(path_of(None, name))
        self.undo("clusterrole/team")
        self.assertEqual(self.get("team", "ConfigMap/data")["data"], {"a": "b"})
        self.assertEqual(self.get("default", "Tool/saw")["size"], 3)

    def test_a_status_that_is_no_subresource_is_kept(self):
        name = f"{self.define('Task')}/once"
        task = self.create("default", item("Task", "once", size=1, status={"phase": "New"}))
        self.api.patch(path_of("default", "Task/once"), {"size": 2, "status": {"phase": "Done"}})
        self.undo(name, f"--at={task['metadata']['resourceVersion']}", "--overwrite")
        self.assertEqual([self.get("default", "Task/once").get(field) for field in ("size", "status")], [1, {"phase": "Done"}])
        self.delete("default", "Task/once")
        self.undo(name)
        self.assertEqual(self.get("default", "Task/once").get("status"), {"phase": "Done"})

    def test_a_field_that_the_server_drops_is_named(self):
        gears = self.define("Gear")
        self.create("default", item("Gear", "g", size=3))
        self.delete("default", "Gear/g")
        self.api.must("PATCH", path_of(None, f"CustomResourceDefinition/{gears}"), [
            {"op": "replace", "path": "/spec/versions/0/schema/openAPIV3Schema", "value": {"type": "object"}}], JSON_PATCH)
        wait_for("the new schema", lambda: "size" not in self.api.create(path_of("default", "Gear") + "?dryRun=All",
                                                                         item("Gear", "probe", size=3)))
        self.assertIn("warning: Gear/g: unknown field size", self.undo(f"{gears}/g"))

    def test_an_object_returns_whose_stored_version_is_not_served(self):
        relics = self.define("Relic")
        self.create("default", item("Relic", "r", size=3))
        self.api.patch(path_of(None, f"CustomResourceDefinition/{relics}"), {"spec": {"versions": [
            {**VERSION, "served": False, "storage": False}, {**VERSION, "name": "v2"}]}})
        path = "/apis/example.com/v2/namespaces/default/relics/r"
        self.api.wait_for(path)
        self.api.delete(path)
        self.undo(f"{relics}/r")
        self.assertEqual(self.api.get(path)["size"], 3)

    def test_keys_deleted_before_a_write_that_splits_the_burst_are_named(self):
        for name in "abc":
            put(self.cluster, f"/split/{name}")
        self.delete_keys("/split/a", "/split/c")
        put(self.cluster, "/split/c", "by the application")
        self.delete_keys("/split/c")
        output = self.undo("--prefix=/split/")
        self.assertRegex(output, r"/split/a and 1 more had been deleted.*--at \d+")
        self.assertIn("put 2 keys", self.undo("--prefix=/split/", "--at", output.split("--at ")[1].split()[0]))

    def test_what_users_have_pinned_stays_pinned(self):
        self.create(None, item("Namespace", "pinned"))
        self.api.wait_for(path_of("pinned", "ServiceAccount/default"))
        self.create("pinned", item("PersistentVolumeClaim", "data", spec={
            "volumeName": "mine", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}))
        pod = item("Pod", "pod", spec={**POD, "nodeName": "that-one", "affinity": {"podAntiAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": [
                {"topologyKey": "zone", "labelSelector": {"matchLabels": {"a": "b"}}, "matchLabelKeys": ["version"]}]}}})
        pod["metadata"]["labels"] = {"version": "1"}
        before = self.create("pinned", pod)["spec"]
        moment = put(self.cluster, "tick")
        for name in ("Pod/pod", "PersistentVolumeClaim/data"):
            self.delete("pinned", name, gracePeriodSeconds=0)
        self.assertIn("pending, until there is a volume mine", self.undo("namespace/pinned", f"--at={moment}"))
        self.assertEqual(self.get("pinned", "PersistentVolumeClaim/data")["spec"]["volumeName"], "mine")
        self.assertEqual(self.get("pinned", "Pod/pod")["spec"], before)

    def test_a_deletion_of_a_prefix_is_found_among_other_writes(self):
        for name in "ab":
            put(self.cluster, f"/busy/{name}", "old")
        for changes in ([{"request_delete_range": key_range("/busy/a")},
                         {"request_put": {"key": encoded("/busy/c"), "value": encoded("1")}}],
                        [{"request_put": {"key": encoded("/busy/c"), "value": encoded("new")}},
                         {"request_delete_range": key_range("/busy/b")}]):
            self.cluster.gateway().must("kv/txn", {"success": changes})
        self.undo("--prefix=/busy/")
        self.assertEqual(self.values("/busy/"), {"a": "old", "b": "old", "c": "new"})

    def test_history_shows_authors_and_differences_and_undo_overwrites_on_request(self):
        before = self.create("default", item("Secret", "db", stringData={"a": "old"}))["metadata"]["resourceVersion"]
        self.api.must("PATCH", path_of("default", "Secret/db"), {"stringData": {"a": "new"}, "metadata": {"labels": {"x": "y"}}},
                      {"Impersonate-User": "alice", "Impersonate-Group": "system:masters"})
        self.assertIn("found no deletion", self.undo("secret/db", status=1))
        history = self.pintle("history", "secret/db")
        self.assertRegex(history, r'created +tests\n\d+ +\S+Z +changed +tests as alice\n +data.a: \(hidden\) -> \(hidden\)\n'
                                  r' +metadata.labels.x: \(none\) -> "y"')
        self.assertIn('data.a: "b2xk" -> "bmV3"', self.pintle("history", "secret/db", "--full"))
        self.assertIn("--overwrite replaces it", self.undo("secret/db", f"--at={before}", status=1))
        self.assertEqual(self.get("default", "Secret/db")["data"], {"a": "bmV3"})
        self.undo("secret/db", f"--at={before}", "--overwrite")
        self.assertEqual(self.get("default", "Secret/db")["data"], {"a": "b2xk"})
        self.delete("default", "Secret/db")
        self.wait_archived(self.archive_now())
        self.assertRegex(self.pintle("history", "secrets"), r"deleted +tests +/registry/secrets/default/db")

    def test_a_prefix_returns_without_touching_other_writes(self):
        lease = self.cluster.gateway().must("lease/grant", {"TTL": 600})["ID"]
        put(self.cluster, "/app/gone-on-purpose")
        self.delete_keys("/app/gone-on-purpose")
        put(self.cluster, "/app/lock", "held", lease=lease)
        for name in "abc":
            put(self.cluster, f"/app/{name}", "old")
        backup = f"{self.folder}/backup.db"
        self.pintle("snapshot", "save", backup)
        self.delete_keys("/app/", "/app0")
        self.cluster.gateway().must("lease/revoke", {"ID": lease})
        put(self.cluster, "/app/b", "new")
        put(self.cluster, "/app/d", "new")
        self.assertRegex(self.undo("--prefix=/app/"),
                         r"(?s)keep +/app/b +exists, with another.*/app/lock +cannot return")
        self.assertEqual(self.values("/app/"), {"a": "old", "b": "new", "c": "old", "d": "new"})
        self.undo("--prefix=/app/", f"--from={backup}", "--overwrite")
        self.assertEqual(self.values("/app/"), {"a": "old", "b": "old", "c": "old", "d": "new"})
        for prefix in ("/registry/secrets/", "/"):
            self.assertIn("Kubernetes objects", self.undo(f"--prefix={prefix}", "--at=latest", status=1))

    def test_the_past_is_served_read_only_to_its_own_credential(self):
        self.create("default", item("Secret", "then", stringData={"a": "old"}))
        self.create("default", {**item("Pod", "pod", spec=POD), "metadata": {"name": "pod", "labels": {"run": "pod"}}})
        lease = self.cluster.gateway().must("lease/grant", {"TTL": LEASE_TTL})["ID"]
        revision = put(self.cluster, "served", "then", lease=lease)
        expected = json.loads(self.cluster.etcdctl("get", "", "--prefix", "-w", "json", f"--rev={revision}").stdout)["kvs"]
        self.delete("default", "Secret/then")
        self.wait_archived(self.archive_now())
        with self.past(f"--at={revision}") as shell:
            would_expire = time.monotonic() + LEASE_TTL
            self.assertEqual(shell("kubectl get secret then -o jsonpath={.data.a}"), "b2xk")
            self.assertIn("pod/pod", shell("kubectl get pods -l run=pod -o name"))
            for command in ("kubectl delete secret then", "kubectl logs pod", "etcdctl put a b", "etcdctl compact 2"):
                self.assertIn("read-only", shell(command))
            self.assertIn("pintle archive export", shell(f"etcdctl snapshot save {self.folder}/past.db"))
            time.sleep(max(0, would_expire - time.monotonic()) + 0.5)
            self.assertEqual(json.loads(shell("etcdctl get '' --prefix -w json"))["kvs"], expected)
            live = " ".join(self.cluster.etcdctl_variables()[1:])
            for credential in (live, "env -u ETCDCTL_CERT -u ETCDCTL_KEY"):
                self.assertNotIn("then", shell(f"{credential} etcdctl --command-timeout={GIVES_UP_SECONDS}s get served"))
            self.assertEqual(shell("curl -sk $(kubectl config view -o jsonpath={..server})/version || echo refused"), "refused\n")

    def test_a_backup_of_etcd_is_served_despite_its_passwords(self):
        etcd = self.new_cluster()
        start_etcd(etcd, [f"{fetch_etcd('3.5')}/etcd", *etcd.members[0].arguments[1:-1]])
        revision = put(etcd, "key", "first")
        put(etcd, "key", "second")
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            etcd.etcdctl(*command.split())
        backup = os.path.join(self.folder, "etcd.db")
        etcd.etcdctl("--user=root:secret", "snapshot", "save", backup)
        with self.past(f"--from={backup}") as shell:
            self.assertEqual(shell(f"etcdctl get key --rev={revision}; etcdctl user list"), "key\nfirst\nroot\n")
        self.assertRegex(self.pintle("history", "--etcd-key=key", f"--from={backup}"), r"(?s)created.*first.*changed.*second")


if __name__ == "__main__":
    main()
