"""`pintle undo`, `pintle history` and `pintle archive serve` on a member with its controllers and encrypted Secrets."""

import base64
import json
import os
import subprocess
import time
from pathlib import Path

from tests.e2e import harness
from tests.e2e.undo.archived_cluster import Archived, pairs, put
from tests.e2e.harness import Cluster, deploy

ENCRYPTION = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": [{
    "resources": ["secrets"], "providers": [{"aesgcm": {"keys": [{"name": "a",
                                                                  "secret": base64.b64encode(b"k" * 32).decode()}]}}]}]}
POD = {"containers": [{"name": "main", "image": "nginx"}]}
DEFINITION = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
              "metadata": {"name": "widgets.example.com"},
              "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
                       "versions": [{
                  "name": "v1", "served": True, "storage": True,
                  "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


def archived_cluster(folder, members, extra):
    Path(folder, "encryption").write_text(json.dumps(ENCRYPTION))
    return Cluster(folder, members, secure=True, extra=[
        f"--archive={folder}/archive", f"--api-encryption-provider-config={folder}/encryption", *extra])


def item(kind, name, api_version="v1", owner=None, **fields):
    owners = [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"],
               "uid": owner["metadata"]["uid"], "controller": True}] if owner else []
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "ownerReferences": owners}, **fields}


class Undo(Archived, harness.ClusterTest):
    cluster_type = staticmethod(archived_cluster)
    members = 1
    controllers = True

    def kubectl(self, *arguments, stdin=None):
        return self.cluster.kubectl(*arguments, stdin=stdin).stdout

    def create(self, namespace, content):
        return json.loads(self.kubectl("-n", namespace, "create", "--validate=false", "-f", "-", "-o", "json",
                                       stdin=json.dumps(content)))

    def get(self, namespace, name):
        return json.loads(self.kubectl("-n", namespace, "get", name, "-o", "json"))

    def define(self, kind, owner=None):
        """Returns the name of the new CRD."""
        name = f"{kind.lower()}s.example.com"
        self.create("default", item(DEFINITION["kind"], name, DEFINITION["apiVersion"], owner, spec={
            **DEFINITION["spec"], "names": {"plural": f"{kind.lower()}s", "kind": kind}}))
        self.kubectl("wait", "--for=condition=Established", f"crd/{name}")
        return name

    def test_a_namespace_returns_with_new_uids_and_rewritten_references(self):
        self.create("default", DEFINITION)
        self.kubectl("create", "namespace", "shop")
        self.kubectl("wait", "--for=condition=Established", "crd/widgets.example.com")
        widget = self.create("shop", item("Widget", "w", "example.com/v1", size=3))
        self.create("shop", item("Secret", "password", owner=widget, stringData={"a": "hunter2"}))
        self.create("shop", item("Deployment", "web", "apps/v1", widget, spec={
            "replicas": 2, "selector": {"matchLabels": {"app": "web"}},
            "template": {"metadata": {"labels": {"app": "web"}}, "spec": POD}}))
        self.create("shop", item("Job", "once", "batch/v1", spec={"template": {"spec": {**POD, "restartPolicy": "Never"}}}))
        service = {"type": "NodePort", "ports": [{"port": 80}], "selector": {"app": "web"}}
        kept, taken = (self.create("shop", item("Service", name, spec=service))["spec"] for name in ("kept", "taken"))
        self.eventually("the ServiceAccount", lambda: self.cluster.kubectl(
            "-n", "shop", "patch", "sa", "default", "-p", '{"imagePullSecrets": [{"name": "pull"}]}',
            check=False).returncode == 0)
        token = json.loads(self.kubectl("create", "--raw", "/api/v1/namespaces/shop/serviceaccounts/default/token", "-f", "-",
                                        stdin='{"spec": {}}'))["status"]["token"]
        managers = self.get("shop", "secret/password")["metadata"]["managedFields"]
        self.kubectl("delete", "namespace", "shop")
        self.kubectl("delete", "crd", "widgets.example.com")
        self.create("default", item("Service", "squatter", spec=taken))

        plan = self.pintle("undo", "namespace/shop", "--dry-run")
        self.assertRegex(plan, r"(?s)last moment before its deletion began.*create +CustomResourceDefinition"
                               r".*create +Namespace/shop.*create +Secret/password.*create +Widget/w"
                               r".*create +Deployment/web.*skip +Pod \(2\).*cannot return")
        self.assertNotIn("shop", self.kubectl("get", "namespaces"))
        output = self.pintle("undo", "namespace/shop")
        self.assertIn("Service/taken gets another cluster IP", output)
        self.assertIn("Service/taken gets another node port", output)
        uid = self.get("shop", "widgets.example.com/w")["metadata"]["uid"]
        self.assertNotEqual(uid, widget["metadata"]["uid"])
        for name in ("secret/password", "deployment/web"):
            self.assertEqual([each["uid"] for each in self.get("shop", name)["metadata"]["ownerReferences"]], [uid])
        secret = self.get("shop", "secret/password")
        self.assertEqual(base64.b64decode(secret["data"]["a"]), b"hunter2")
        self.assertEqual(secret["metadata"]["managedFields"][0]["fieldsV1"]["f:data"], managers[0]["fieldsV1"]["f:data"])
        self.assertEqual(self.get("shop", "service/kept")["spec"], kept)
        self.assertEqual(self.get("shop", "sa/default")["imagePullSecrets"], [{"name": "pull"}])
        job = self.get("shop", "job/once")
        self.assertEqual(set(job["spec"]["selector"]["matchLabels"].values()), {job["metadata"]["uid"]})
        self.eventually("the pods", lambda: len(self.cluster.running_pods("app=web", "shop")) == 2)
        review = self.kubectl("create", "--raw", "/apis/authentication.k8s.io/v1/tokenreviews", "-f", "-",
                              stdin=json.dumps({"spec": {"token": token}}))
        self.assertFalse(json.loads(review)["status"].get("authenticated"))
        self.assertIn("There is nothing to restore.", self.pintle("undo", "namespace/shop"))

    def test_an_interrupted_undo_is_finished_by_the_next(self):
        self.kubectl("create", "namespace", "guarded")
        owner = self.create("guarded", item("Service", "owner", spec={"ports": [{"port": 80}]}))
        self.create("guarded", item("ConfigMap", "data", owner=owner))
        self.kubectl("-n", "guarded", "delete", "service", "owner")
        self.eventually("the garbage collector", lambda: "data" not in self.kubectl("-n", "guarded", "get", "configmaps"))
        self.create("default", item("ValidatingWebhookConfiguration", "down", "admissionregistration.k8s.io/v1", webhooks=[{
            "name": "down.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"url": f"https://127.0.0.1:{deploy.free_ports(1)[0]}"},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["services"]}]}]))
        try:
            failed = self.pintle("undo", "service/owner", "-n", "guarded", "--timeout=2s", status=1)
        finally:
            self.kubectl("delete", "validatingwebhookconfiguration", "down")
        self.assertRegex(failed, r"(?s)ConfigMap/data: it waits for its owner Service/owner.*failed calling webhook.*again")
        self.assertRegex(self.pintle("undo", "service/owner", "-n", "guarded"), r"finish +ConfigMap/data")
        metadata = self.get("guarded", "configmap/data")["metadata"]
        self.assertEqual(metadata["ownerReferences"][0]["uid"], self.get("guarded", "service/owner")["metadata"]["uid"])
        self.assertNotIn("annotations", metadata)

    def test_it_waits_for_a_dependent_that_is_still_being_deleted(self):
        owner = self.create("default", item("ConfigMap", "parent"))
        child = item("ConfigMap", "child", owner=owner)
        child["metadata"]["finalizers"] = ["example.com/slow"]
        self.create("default", child)
        self.kubectl("delete", "configmap", "parent")
        self.assertIn("ConfigMap/child", self.pintle("undo", "configmap/parent", "--timeout=1s", status=1))
        self.kubectl("patch", "configmap", "child", "-p", '{"metadata": {"finalizers": null}}')
        self.assertRegex(self.pintle("undo", "configmap/parent"), "create +ConfigMap/child")

    def test_a_claim_that_was_terminating_all_along_blocks_nothing(self):
        self.kubectl("create", "namespace", "held")
        claim = item("PersistentVolumeClaim", "data", spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
        claim["metadata"]["finalizers"] = ["example.com/in-use"]
        self.create("held", claim)
        self.kubectl("-n", "held", "delete", "pvc", "data", "--wait=false")
        moment = self.create("held", item("ConfigMap", "app"))["metadata"]["resourceVersion"]
        self.kubectl("-n", "held", "delete", "configmap", "app")
        self.assertRegex(self.pintle("undo", "namespace/held", f"--at={moment}", "--timeout=1s"), "create +ConfigMap/app")

    def test_an_owner_without_a_namespace_returns_with_its_dependents(self):
        owner = self.create("default", item("ClusterRole", "tenant", "rbac.authorization.k8s.io/v1"))
        self.create("default", item("ConfigMap", "tenant", owner=owner))
        self.kubectl("delete", "clusterrole", "tenant")
        self.pintle("undo", "clusterrole/tenant")
        self.assertEqual(self.get("default", "configmap/tenant")["metadata"]["ownerReferences"][0]["uid"],
                         self.get("default", "clusterrole/tenant")["metadata"]["uid"])

    def test_an_owned_namespace_and_crd_return_with_their_objects(self):
        owner = self.create("default", item("ClusterRole", "team", "rbac.authorization.k8s.io/v1"))
        self.create("default", item("Namespace", "team", owner=owner))
        self.create("team", item("ConfigMap", "data", data={"a": "b"}))
        tools = self.define("Tool", owner)
        self.create("default", item("Tool", "saw", "example.com/v1", size=3))
        self.kubectl("delete", "clusterrole", "team")
        self.pintle("undo", "clusterrole/team")
        self.assertEqual(self.get("team", "configmap/data")["data"], {"a": "b"})
        self.assertEqual(self.get("default", f"{tools}/saw")["size"], 3)

    def test_a_status_that_is_no_subresource_is_kept(self):
        name = f"{self.define('Task')}/once"
        task = self.create("default", item("Task", "once", "example.com/v1", size=1, status={"phase": "New"}))
        self.kubectl("patch", name, "--type=merge", "-p", '{"size": 2, "status": {"phase": "Done"}}')
        self.pintle("undo", name, f"--at={task['metadata']['resourceVersion']}", "--overwrite")
        self.assertEqual([self.get("default", name).get(field) for field in ("size", "status")], [1, {"phase": "Done"}])
        self.kubectl("delete", name)
        self.pintle("undo", name)
        self.assertEqual(self.get("default", name).get("status"), {"phase": "Done"})

    def test_a_field_that_the_server_drops_is_named(self):
        gears = self.define("Gear")
        self.create("default", item("Gear", "g", "example.com/v1", size=3))
        self.kubectl("delete", f"{gears}/g")
        self.kubectl("patch", "crd", gears, "--type=json", "-p", json.dumps([
            {"op": "replace", "path": "/spec/versions/0/schema/openAPIV3Schema", "value": {"type": "object"}}]))
        self.assertIn("warning: Gear/g: unknown field size", self.pintle("undo", f"{gears}/g"))

    def test_an_object_returns_whose_stored_version_is_not_served(self):
        relics = self.define("Relic")
        self.create("default", item("Relic", "r", "example.com/v1", size=3))
        first, = DEFINITION["spec"]["versions"]
        self.kubectl("patch", "crd", relics, "--type=merge", "-p", json.dumps({"spec": {"versions": [
            {**first, "served": False, "storage": False}, {**first, "name": "v2"}]}}))
        path = "/apis/example.com/v2/namespaces/default/relics/r"
        self.eventually("the deletion", lambda: self.cluster.kubectl("delete", "--raw", path, check=False).returncode == 0)
        self.pintle("undo", f"{relics}/r", "--timeout=5s")
        self.assertEqual(json.loads(self.kubectl("get", "--raw", path))["size"], 3)

    def test_keys_deleted_before_a_write_that_splits_the_burst_are_named(self):
        for name in "abc":
            put(self.cluster, f"/split/{name}")
        self.cluster.etcdctl("del", "/split/a", "/split/c")
        put(self.cluster, "/split/c", "by the application")
        self.cluster.etcdctl("del", "/split/c")
        output = self.pintle("undo", "--prefix=/split/")
        self.assertRegex(output, r"/split/a and 1 more had been deleted.*--at \d+")
        self.assertIn("put 2 keys", self.pintle("undo", "--prefix=/split/", "--at", output.split("--at ")[1].split()[0]))

    def test_what_users_have_pinned_stays_pinned(self):
        self.kubectl("create", "namespace", "pinned")
        self.eventually("the ServiceAccount", lambda: "default" in self.kubectl("-n", "pinned", "get", "sa"))
        self.create("pinned", item("PersistentVolumeClaim", "data", spec={
            "volumeName": "mine", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}))
        pod = item("Pod", "pod", spec={**POD, "nodeName": "that-one", "affinity": {"podAntiAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": [
                {"topologyKey": "zone", "labelSelector": {"matchLabels": {"a": "b"}}, "matchLabelKeys": ["version"]}]}}})
        pod["metadata"]["labels"] = {"version": "1"}
        before = self.create("pinned", pod)["spec"]
        moment = put(self.cluster, "tick")
        self.kubectl("-n", "pinned", "delete", "pods,pvc", "--all", "--force")
        self.assertIn("pending, until there is a volume mine", self.pintle("undo", "namespace/pinned", f"--at={moment}"))
        self.assertEqual(self.get("pinned", "pvc/data")["spec"]["volumeName"], "mine")
        self.assertEqual(self.get("pinned", "pod/pod")["spec"], before)

    def test_a_deletion_of_a_prefix_is_found_among_other_writes(self):
        for name in "ab":
            put(self.cluster, f"/busy/{name}", "old")
        self.cluster.etcdctl("txn", stdin="\ndel /busy/a\nput /busy/c 1\n\n\n")
        self.cluster.etcdctl("txn", stdin="\nput /busy/c new\ndel /busy/b\n\n\n")
        self.pintle("undo", "--prefix=/busy/")
        self.assertEqual(self.cluster.etcdctl("get", "--prefix", "/busy/", "--print-value-only").stdout.split(),
                         ["old", "old", "new"])

    def test_history_shows_authors_and_differences_and_undo_overwrites_on_request(self):
        self.kubectl("create", "secret", "generic", "db", "--from-literal=a=old")
        before = self.get("default", "secret/db")["metadata"]["resourceVersion"]
        self.kubectl("--as=alice", "--as-group=system:masters", "patch", "secret", "db", "-p",
                     '{"stringData": {"a": "new"}, "metadata": {"labels": {"x": "y"}}}')
        self.assertIn("found no deletion", self.pintle("undo", "secret/db", status=1))
        history = self.pintle("history", "secret/db")
        self.assertRegex(history, r'created +kubernetes-admin\n\d+ +\S+Z +changed +alice\n +data.a: \(hidden\) -> \(hidden\)\n'
                                  r' +metadata.labels.x: \(none\) -> "y"')
        self.assertIn('data.a: "b2xk" -> "bmV3"', self.pintle("history", "secret/db", "--full"))
        self.assertIn("--overwrite replaces it", self.pintle("undo", "secret/db", f"--at={before}"))
        self.assertEqual(self.get("default", "secret/db")["data"], {"a": "bmV3"})
        self.pintle("undo", "secret/db", f"--at={before}", "--overwrite")
        self.assertEqual(self.get("default", "secret/db")["data"], {"a": "b2xk"})
        self.kubectl("delete", "secret", "db")
        self.wait_archived(put(self.cluster, "tick"))
        self.assertRegex(self.pintle("history", "secrets"), r"deleted +kubernetes-admin +/registry/secrets/default/db")

    def test_a_prefix_returns_without_touching_other_writes(self):
        lease = self.cluster.etcdctl("lease", "grant", "600").stdout.split()[1]
        put(self.cluster, "/app/gone-on-purpose")
        self.cluster.etcdctl("del", "/app/gone-on-purpose")
        put(self.cluster, "/app/lock", "held", f"--lease={lease}")
        for name in "abc":
            put(self.cluster, f"/app/{name}", "old")
        backup = f"{self.folder}/backup.db"
        self.pintle("snapshot", "save", backup)
        self.cluster.etcdctl("del", "--prefix", "/app/")
        self.cluster.etcdctl("lease", "revoke", lease)
        put(self.cluster, "/app/b", "new")
        put(self.cluster, "/app/d", "new")

        def values():
            return self.cluster.etcdctl("get", "--prefix", "/app/").stdout.split()
        self.assertRegex(self.pintle("undo", "--prefix=/app/"),
                         r"(?s)keep +/app/b +exists, with another.*/app/lock +cannot return")
        self.assertEqual(values(), ["/app/a", "old", "/app/b", "new", "/app/c", "old", "/app/d", "new"])
        self.pintle("undo", "--prefix=/app/", f"--from={backup}", "--overwrite")
        self.assertEqual(values(), ["/app/a", "old", "/app/b", "old", "/app/c", "old", "/app/d", "new"])
        for prefix in ("/registry/secrets/", "/"):
            self.assertIn("Kubernetes objects", self.pintle("undo", f"--prefix={prefix}", "--at=latest", status=1))

    def test_the_past_is_served_read_only_to_its_own_credential(self):
        self.kubectl("create", "secret", "generic", "then", "--from-literal=a=old")
        self.kubectl("run", "pod", "--image=nginx")
        revision = put(self.cluster, "served", "then", f"--lease={self.cluster.etcdctl('lease', 'grant', '2').stdout.split()[1]}")
        expected = pairs(self.cluster, f"--rev={revision}")
        self.kubectl("delete", "secret", "then")
        self.wait_archived(revision + 1)
        with self.past(f"--at={revision}") as shell:
            self.assertEqual(shell("kubectl get secret then -o jsonpath={.data.a}"), "b2xk")
            self.assertIn("pod/pod", shell("kubectl get pods -l run=pod -o name"))
            for command in ("kubectl delete secret then", "kubectl logs pod", "etcdctl put a b", "etcdctl compact 2"):
                self.assertIn("read-only", shell(command))
            self.assertIn("pintle archive export", shell(f"etcdctl snapshot save {self.folder}/past.db"))
            time.sleep(2.5)
            self.assertEqual(json.loads(shell("etcdctl get '' --prefix -w json"))["kvs"], expected)
            live = " ".join(self.cluster.etcdctl_variables()[1:])
            for credential in (live, "env -u ETCDCTL_CERT -u ETCDCTL_KEY"):
                self.assertNotIn("then", shell(f"{credential} etcdctl --command-timeout=1s get served"))
            self.assertEqual(shell("curl -sk $(kubectl config view -o jsonpath={..server})/version || echo refused"), "refused\n")

    def test_a_backup_of_etcd_is_served_despite_its_passwords(self):
        etcd = self.new_cluster()
        etcd.members[0].arguments = [f"{deploy.fetch_etcd('3.5')}/etcd", *etcd.members[0].arguments[1:-1]]
        etcd.start()
        revision = put(etcd, "key", "first")
        put(etcd, "key", "second")
        for command in ("user add root:secret", "user grant-role root root", "auth enable"):
            etcd.etcdctl(*command.split())
        backup = os.path.join(self.folder, "etcd.db")
        subprocess.run(["etcdctl", "--user=root:secret", "snapshot", "save", backup], env=etcd.environment(), check=True,
                       capture_output=True)
        with self.past(f"--from={backup}") as shell:
            self.assertEqual(shell(f"etcdctl get key --rev={revision}; etcdctl user list"), "key\nfirst\nroot\n")
        self.assertRegex(self.pintle("history", "--etcd-key=key", f"--from={backup}"), r"(?s)created.*first.*changed.*second")


if __name__ == "__main__":
    harness.main()
