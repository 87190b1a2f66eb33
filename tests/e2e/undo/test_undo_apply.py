"""How `pintle undo` writes its plan: the order, what it waits for, what it warns of, and its advice."""

import re
import shlex
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from tests.e2e.undo.archived_cluster import put, run_pintle
from tests.e2e.undo.undo_cluster import NO_WAIT, POD, VERSION, UndoTest, advised, item, path_of, run_advice
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BINARY, main

LONG_WAIT = f"--timeout={2 * DEADLINE}s"  # the test fails if the command waits for it
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
JOB = {"template": {"spec": {**POD, "restartPolicy": "Never"}}}


def workload(kind, name, owner=None, **spec):
    return item(kind, name, owner, spec={
        "selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}, "spec": POD}, **spec})


def with_metadata(content, **metadata):
    return {**content, "metadata": {**content["metadata"], **metadata}}


def rules(*resources):
    return [{"operations": ["CREATE"], "apiGroups": ["*"], "apiVersions": ["*"], "resources": list(resources)}]


class Apply(UndoTest):
    def enter(self, namespace):
        self.namespace = namespace
        self.kinds = {"ConfigMap", "Pod", "ReplicaSet", "ServiceAccount"}
        self.selector = {"matchLabels": {"kubernetes.io/metadata.name": namespace}}
        created = self.create(None, item("Namespace", namespace))
        self.api.wait_for(self.path("ServiceAccount/default"))
        return created

    def path(self, name):
        return path_of(self.namespace, name)

    def add(self, content):
        self.kinds.add(content["kind"])
        return self.create(self.namespace, content)

    def delete_namespace(self):
        """Does the work of the namespace controller, which would first wait five seconds."""
        def is_swept():
            for kind in sorted(self.kinds):
                self.api.must("DELETE", self.path(kind), {"gracePeriodSeconds": 0, "propagationPolicy": "Background"})
            return not any(self.api.items(self.path(kind)) for kind in self.kinds)
        path = path_of(None, f"Namespace/{self.namespace}")
        terminating = self.api.must("DELETE", path)
        wait_for("an empty namespace", is_swept)
        self.api.request("PUT", f"{path}/finalize", {**terminating, "spec": {}})
        self.api.wait_gone(path)

    def undo_namespace(self, *flags, status=0):
        return self.undo(f"namespace/{self.namespace}", *flags, status=status)

    def follow(self, output, word):
        run_advice(advised(output, word), self.folder, self.cluster.kubeconfig())

    def wait_admitted(self, content, admitted):
        dry_run = self.path(content["kind"]) + "?dryRun=All"
        wait_for("admission to change", lambda: (self.api.request("POST", dry_run, content)[0] == 201) == admitted)

    def add_policy(self, resource, expression, owner=None, parameter=None):
        policy = {"matchConstraints": {"resourceRules": rules(resource), "namespaceSelector": self.selector},
                  "validations": [{"expression": expression}]}
        binding = {"policyName": self.namespace, "validationActions": ["Deny"]}
        if parameter:
            policy["paramKind"] = {field: parameter[field] for field in ("apiVersion", "kind")}
            binding["paramRef"] = {"name": parameter["metadata"]["name"], "parameterNotFoundAction": "Deny"}
        self.create(None, item("ValidatingAdmissionPolicy", self.namespace, owner, spec=policy))
        self.create(None, item("ValidatingAdmissionPolicyBinding", self.namespace, owner, spec=binding))

    def add_dead_webhook(self, owner, *resources):
        """Its Service is headless, so nothing is dialed."""
        self.create(None, item("ValidatingWebhookConfiguration", self.namespace, owner, webhooks=[{
            "name": f"{self.namespace}.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"service": {"namespace": self.namespace, "name": "hook"}},
            "namespaceSelector": self.selector, "rules": rules(*resources)}]))

    def images(self, app):
        pods = self.api.items(self.path("Pod") + f"?labelSelector=app%3D{app}")
        return [pod["spec"]["containers"][0]["image"] for pod in pods]

    def creation_revision(self, key):
        output = self.cluster.etcdctl("get", f"/registry/{key}", "--keys-only", "-w", "fields").stdout
        return int(output.split('"CreateRevision" : ')[1].split()[0])

    def test_a_stuck_namespace_is_explained_and_its_volumes_are_saved(self):
        self.enter("stuck")
        volumes = {}
        for name in ("by-hand", "by-undo"):
            self.add(with_metadata(item("PersistentVolumeClaim", name, spec=CLAIM), finalizers=["example.com/hold"]))
            volumes[name] = self.wait_bound(name)
        self.define("Lock")
        self.add(with_metadata(item("Lock", "door"), finalizers=["example.com/door"]))
        self.api.delete(path_of(None, "Namespace/stuck"))
        for name in ("PersistentVolumeClaim/by-hand", "PersistentVolumeClaim/by-undo", "Lock/door"):
            self.api.wait_for(self.path(name), lambda found: "deletionTimestamp" in found["metadata"])

        plan = self.undo_namespace("--dry-run", LONG_WAIT)
        self.assertRegex(plan, r"(?s)can still be saved.*create +Namespace/stuck.*Lock/door is still being .*example.com/door")
        self.follow(plan, volumes["by-hand"])
        failed = self.undo_namespace(NO_WAIT, status=1)
        self.assertNotIn("Done", failed)
        self.assertEqual(failed.count("can still be saved"), 1)
        for name in ("by-hand", "by-undo", "door"):
            self.follow(failed, f"/{name}")
        self.undo_namespace()
        self.assertEqual({name: self.wait_bound(name) for name in volumes}, volumes)

    def test_a_volume_that_cannot_be_retained_fails_the_undo(self):
        self.enter("unsaved")
        self.add(with_metadata(item("PersistentVolumeClaim", "data", spec=CLAIM), finalizers=["example.com/hold"]))
        volume = path_of(None, "PersistentVolume/" + self.wait_bound("data"))
        self.api.patch(volume, {"metadata": {"finalizers": ["example.com/hold"], "labels": {"retain": "never"}}})
        policies = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
        self.api.create(policies + "ies", {"metadata": {"name": "unsaved"}, "spec": {
            "matchConstraints": {"resourceRules": [{**rules("persistentvolumes")[0], "operations": ["UPDATE"]}],
                                 "objectSelector": {"matchLabels": {"retain": "never"}}},
            "validations": [{"expression": "object.spec.persistentVolumeReclaimPolicy != 'Retain'"}]}})
        self.api.create(policies + "ybindings", {"metadata": {"name": "unsaved"},
                                                 "spec": {"policyName": "unsaved", "validationActions": ["Deny"]}})
        self.api.delete(self.path("PersistentVolumeClaim/data"))
        with ThreadPoolExecutor() as pool:
            before = self.denials()
            undoing = pool.submit(self.undo, "pvc/data", "-n", "unsaved", LONG_WAIT, status=1)
            wait_for("the attempt", lambda: self.denials() != before)
            self.api.patch(self.path("PersistentVolumeClaim/data"), {"metadata": {"finalizers": None}})
            self.assertRegex(undoing.result(), "(?s)It is not saved.*may still be deleted.*kubectl .*Retain")

    def denials(self):
        return re.findall(r'apiserver_request_total\{code="422".*persistentvolumes.*', self.api.response("GET", "/metrics").text)

    def test_a_volume_that_is_being_deleted_too_returns_retained(self):
        self.enter("both")
        self.add(with_metadata(item("PersistentVolumeClaim", "data", spec=CLAIM), finalizers=["example.com/hold"]))
        volume = self.wait_bound("data")
        self.api.patch(path_of(None, f"PersistentVolume/{volume}"), {"metadata": {"finalizers": ["kubernetes.io/pv-protection"]}})
        for path in (self.path("PersistentVolumeClaim/data"), path_of(None, f"PersistentVolume/{volume}")):
            self.api.delete(path)
        self.follow(self.undo("pvc/data", "-n", "both", NO_WAIT, status=1), "/data")
        self.api.wait_gone(path_of(None, f"PersistentVolume/{volume}"))
        self.undo("pvc/data", "-n", "both")
        self.assertEqual(self.wait_bound("data"), volume)

    def test_a_replaced_claim_gets_its_old_volume_as_advised(self):
        self.enter("again")
        self.add(item("PersistentVolumeClaim", "data", spec=CLAIM))
        volume = self.wait_bound("data")
        self.api.patch(path_of(None, f"PersistentVolume/{volume}"), {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
        self.delete_namespace()
        self.enter("again")
        self.add(item("PersistentVolumeClaim", "data", spec=CLAIM))
        self.wait_bound("data")
        command = re.search("delete the claim and run: pintle (.*)", self.undo_namespace(status=1))[1]
        self.delete("again", "PersistentVolumeClaim/data")
        self.archive_now()
        run_pintle(*shlex.split(command))
        self.assertEqual(self.wait_bound("data"), volume)

    def test_a_claim_that_is_replaced_during_the_undo_fails_it(self):
        self.enter("race")
        self.add(with_metadata(item("PersistentVolumeClaim", "data", spec=CLAIM), finalizers=["example.com/hold"]))
        volume, claim = self.wait_bound("data"), self.path("PersistentVolumeClaim/data")
        self.api.delete(claim)
        self.archive_now()
        with subprocess.Popen([BINARY, "undo", "pvc/data", "-n", "race", LONG_WAIT, "--", *self.cluster.members[0].arguments[1:]],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as undo:
            try:
                self.assertTrue(any("Waiting for PersistentVolumeClaim" in line for line in undo.stdout))
                undo.send_signal(signal.SIGSTOP)
                self.api.patch(claim, {"metadata": {"finalizers": None}})
                self.api.wait_gone(claim)
                self.add(item("PersistentVolumeClaim", "data", spec=CLAIM))
                self.wait_bound("data")
            finally:
                undo.send_signal(signal.SIGCONT)
            output = undo.stdout.read()
        self.assertEqual(undo.returncode, 1, output)
        self.delete("race", "PersistentVolumeClaim/data")
        self.archive_now()
        run_pintle(*shlex.split(re.search("delete the claim and run: pintle (.*)", output)[1]))
        self.assertEqual(self.wait_bound("data"), volume)

    def wait_bound(self, claim):
        return self.api.wait_for(self.path(f"PersistentVolumeClaim/{claim}"),
                                 lambda found: found["status"].get("phase") == "Bound")["spec"]["volumeName"]

    def test_limits_and_policies_precede_what_they_govern(self):
        owner = self.enter("ruled")
        self.define("Zone")
        self.create(None, item("PriorityClass", "ruled", owner, value=7))
        self.add(item("ConfigMap", "app"))
        self.add(item("LimitRange", "l", spec={"limits": [{"type": "Container", "default": {"cpu": "1m"}}]}))
        self.add(item("Pod", "app", spec={**POD, "priorityClassName": "ruled"}))
        self.add(item("ResourceQuota", "q", spec={"hard": {"pods": "1"}}))
        self.add(item("NetworkPolicy", "n", spec={"podSelector": {}}))
        self.add_policy("pods", "true", owner, self.add(item("Zone", "z")))
        self.delete_namespace()
        for kind in ("PriorityClass", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"):
            self.api.wait_gone(path_of(None, f"{kind}/ruled"))
        self.undo_namespace()
        order = ["example.com/zones/ruled/z", "validatingadmissionpolicies/ruled", "validatingadmissionpolicybindings/ruled",
                 "priorityclasses/ruled", "configmaps/ruled/app", "pods/ruled/app"]
        self.assertEqual(sorted(order, key=self.creation_revision), order)
        for key in ("limitranges/ruled/l", "resourcequotas/ruled/q", "networkpolicies/ruled/n"):
            self.assertLess(self.creation_revision(key), self.creation_revision("configmaps/ruled/app"))

    def test_a_denied_object_is_tried_again_after_the_others(self):
        self.enter("later")
        self.add(item("NetworkPolicy", "n", spec={"podSelector": {}}))
        self.add(item("RoleBinding", "r", roleRef={"kind": "ClusterRole", "name": "cluster-admin"},
                      subjects=[{"kind": "ServiceAccount", "name": "default", "namespace": "later"}]))
        self.add(item("Pod", "app", spec=POD))
        self.add_policy("networkpolicies", "authorizer.serviceAccount('later', 'default').group('').resource('pods')"
                                           ".namespace('later').check('get').allowed()")
        self.delete_namespace()
        self.undo_namespace()
        self.assertGreater(self.creation_revision("networkpolicies/later/n"), self.creation_revision("rolebindings/later/r"))
        self.assertLess(self.creation_revision("networkpolicies/later/n"), self.creation_revision("pods/later/app"))

    def test_no_pod_starts_without_its_network_policy(self):
        self.enter("isolated")
        self.define("Cache")
        for content in (item("NetworkPolicy", "n", spec={"podSelector": {}}), item("Secret", "password"), item("Cache", "db"),
                        item("Pod", "app", spec=POD), workload("StatefulSet", "db")):
            self.add(content)
        self.add_policy("networkpolicies", "false")
        self.wait_admitted(item("NetworkPolicy", "probe", spec={"podSelector": {}}), False)
        self.delete_namespace()
        self.assertIn("Pod/app: it waits for NetworkPolicy/n", self.undo_namespace(NO_WAIT, status=1))
        names = ("Secret/password", "Cache/db", "Pod/app", "StatefulSet/db")
        self.assertEqual([self.api.status(self.path(name)) for name in names], [200, 404, 404, 404])
        self.undo_namespace("--exclude=networkpolicy/n")
        self.assertEqual([self.api.status(self.path(name)) for name in names], [200] * 4)

    def test_a_denied_object_holds_up_no_other(self):
        self.enter("partly")
        self.define("Store")
        secret = self.add(item("Secret", "password", self.add(item("Store", "db"))))
        self.add(workload("StatefulSet", "db"))
        self.add(workload("Deployment", "web", secret, replicas=0))
        self.add_policy("secrets", "false")
        self.wait_admitted(item("Secret", "probe"), False)
        self.delete_namespace()
        self.assertRegex(self.undo_namespace(NO_WAIT, status=1), r"not restored:\n(.*\n)? +Secret/password: .*denied")
        for name in ("Store/db", "StatefulSet/db", "Deployment/web"):
            self.api.get(self.path(name))
        self.delete(None, "ValidatingAdmissionPolicyBinding/partly")
        self.wait_admitted(item("Secret", "probe"), True)
        self.undo_namespace()
        self.assertEqual(self.get("partly", "Deployment/web")["metadata"]["ownerReferences"][0]["uid"],
                         self.get("partly", "Secret/password")["metadata"]["uid"])

    def test_a_stateful_set_does_not_return_without_its_data(self):
        self.enter("data")
        self.add(item("PersistentVolumeClaim", "disk-db-0", spec=CLAIM))
        self.api.patch(path_of(None, f"PersistentVolume/{self.wait_bound('disk-db-0')}"),
                       {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
        for name in ("db", "other"):
            self.add(workload("StatefulSet", name, volumeClaimTemplates=[{"metadata": {"name": "disk"}, "spec": CLAIM}]))
        self.add_policy("persistentvolumeclaims", "false")
        self.wait_admitted(item("PersistentVolumeClaim", "probe", spec=CLAIM), False)
        self.delete_namespace()
        self.assertIn("StatefulSet/db: it waits for PersistentVolumeClaim/disk-db-0", self.undo_namespace(NO_WAIT, status=1))
        self.assertEqual([each["metadata"]["name"] for each in self.api.items(self.path("StatefulSet"))], ["other"])

    def test_a_missing_namespace_fails_only_its_own_objects(self):
        self.enter("preview")
        sites = self.define("Site")
        for namespace in ("default", "preview"):
            self.create(namespace, item("Site", "s"))
        self.delete(None, f"CustomResourceDefinition/{sites}")
        self.delete_namespace()
        failed = self.undo(f"crd/{sites}", LONG_WAIT, status=1)
        self.assertRegex(failed, r"fail +Site/s in preview")
        self.get("default", "Site/s")
        self.follow(self.undo(f"crd/{sites}", status=1), "create namespace")
        self.undo(f"crd/{sites}")
        self.get("preview", "Site/s")

    def test_a_webhook_returns_after_its_backend_and_the_rest(self):
        owner = self.enter("hooked")
        self.add(item("Service", "hook", spec={"clusterIP": "None", "selector": {"app": "hook"}, "ports": [{"port": 443}]}))
        self.add(workload("Deployment", "hook"))
        self.add(item("Secret", "s"))
        wait_for("the backend", lambda: self.images("hook"))
        self.add_dead_webhook(owner, "pods", "secrets", "services")
        self.delete_namespace()
        self.api.wait_gone(path_of(None, "ValidatingWebhookConfiguration/hooked"))
        self.assertRegex(self.undo_namespace(), r"create +ValidatingWebhookConfiguration/hooked +last")
        self.assertEqual(self.images("hook"), ["nginx"])

    def test_a_webhook_for_other_operations_does_not_wait_for_its_backend(self):
        owner = self.enter("guarded")
        self.add(item("Service", "hook", spec={"clusterIP": "None", "selector": {"app": "hook"}, "ports": [{"port": 443}]}))
        backend = workload("Deployment", "hook")
        backend["spec"]["template"]["spec"] = {**POD, "serviceAccountName": "absent"}  # so it gets no pod
        self.add(backend)
        self.add_dead_webhook(owner, "pods")
        path = path_of(None, "ValidatingWebhookConfiguration/guarded")
        webhooks = self.api.get(path)["webhooks"]
        webhooks[0]["rules"][0]["operations"] = ["DELETE"]
        self.api.patch(path, {"webhooks": webhooks})
        self.delete_namespace()
        self.api.wait_gone(path)
        self.undo_namespace(NO_WAIT)
        self.assertEqual(self.api.get(path)["webhooks"], webhooks)

    def test_the_advice_gets_past_a_webhook_that_blocks_its_own_backend(self):
        self.enter("locked")
        self.add(item("Service", "hook", spec={"clusterIP": "None", "ports": [{"port": 443}]}))
        self.add_dead_webhook(None, "services")
        self.delete_namespace()
        failed = self.undo_namespace(NO_WAIT, status=1)
        self.follow(failed, "Ignore")
        self.undo_namespace()
        self.follow(failed, "Fail")
        self.assertEqual(self.get(None, "ValidatingWebhookConfiguration/locked")["webhooks"][0]["failurePolicy"], "Fail")

    def test_work_does_not_run_again_silently(self):
        self.enter("work")
        backups = self.define("Backup")
        self.api.patch(path_of(None, f"CustomResourceDefinition/{backups}"),
                       {"spec": {"versions": [{**VERSION, "subresources": {"status": {}}}]}})
        self.add(item("Backup", "b"))
        self.api.wait_for(self.path("Backup/b/status"))
        for name in ("new", "half", "done"):
            self.add(item("Job", name, spec={**JOB, "completions": 2}))
        self.add(with_metadata(item("Job", "hook", spec=JOB), annotations={"helm.sh/hook": "pre-delete"}))
        self.add(item("CronJob", "nightly", spec={"schedule": "@daily", "jobTemplate": {"spec": JOB}}))
        self.add(item("Pod", "once", spec={**JOB["template"]["spec"], "schedulerName": "none"}))
        moment = put(self.cluster, "tick")
        time = "2026-01-01T00:00:00Z"
        done = {"succeeded": 2, "startTime": time, "completionTime": time,
                "conditions": [{"type": kind, "status": "True"} for kind in ("SuccessCriteriaMet", "Complete")]}
        for name, status in (("Job/half", {"succeeded": 1, "startTime": time}), ("Job/done", done),
                             ("Pod/once", {"phase": "Succeeded"}), ("Backup/b", {"phase": "Completed"})):
            self.api.patch(self.path(f"{name}/status"), {"status": status})
        self.delete_namespace()

        output = self.undo_namespace(f"--at={moment}")
        for line in ("Job/new +runs again", "CronJob/nightly +runs again", "skip +Job.*finished", "skip +Pod.*finished",
                     "warning: Backup/b looks finished"):
            self.assertRegex(output, line)
        self.assertEqual({job["metadata"]["name"]: job["spec"]["suspend"] for job in self.api.items(self.path("Job"))},
                         {"new": False, "half": True, "hook": True})
        self.assertEqual(self.api.items(self.path("Pod")), [])
        self.assertEqual(self.get("work", "Backup/b")["status"], {"phase": "Completed"})
        self.follow(output, "/half")
        self.assertFalse(self.get("work", "Job/half")["spec"]["suspend"])

    def test_held_rollouts_stay_held_or_are_named(self):
        self.enter("held")
        self.add(workload("Deployment", "web", replicas=2))
        wait_for("the pods", lambda: len(self.images("web")) == 2)
        self.api.patch(self.path("Deployment/web"), {"spec": {"paused": True, "template": {"spec": {
            "containers": [{"name": "main", "image": "untested"}]}}}})
        self.add(workload("Deployment", "never", paused=True))
        for name in ("canary", "updated"):
            self.add(workload("StatefulSet", name, replicas=3, updateStrategy={"rollingUpdate": {"partition": 2}}))
        self.api.patch(self.path("StatefulSet/updated/status"),
                       {"status": {"observedGeneration": 1, "replicas": 3, "updatedReplicas": 3}})
        self.add(workload("DaemonSet", "agent", updateStrategy={"type": "OnDelete"}))
        self.delete_namespace()

        output = self.undo_namespace()
        self.assertRegex(output, "warning: StatefulSet/canary returns wholly upgraded.*partition 2")
        self.assertRegex(output, "warning: DaemonSet/agent returns wholly upgraded.*OnDelete")
        self.assertNotIn("StatefulSet/updated returns", output)
        wait_for("the old pods", lambda: self.images("web") == ["nginx"] * 2)
        self.assertTrue(self.get("held", "Deployment/web")["spec"]["paused"])
        self.follow(output, "/never")
        wait_for("the resumed Deployment's pod", lambda: self.images("never"))

    def test_a_partition_keeps_its_revision_without_a_controller(self):
        self.enter("parted")
        before = self.add(workload("StatefulSet", "db", replicas=3, updateStrategy={"rollingUpdate": {"partition": 2}}))
        older = {**before["spec"]["template"], "$patch": "replace", "spec": {"containers": [{"name": "main", "image": "old"}]}}
        self.add(item("ControllerRevision", "db-1", before, revision=1, data={"spec": {"template": older}}))
        self.api.patch(self.path("StatefulSet/db/status"), {"status": {"currentRevision": "db-1"}})
        self.delete_namespace()
        self.assertIn("wholly upgraded", self.undo_namespace("--dry-run", "--exclude=controllerrevisions"))
        self.undo_namespace()
        after = self.get("parted", "StatefulSet/db")
        self.assertEqual((after["spec"], after["status"].get("currentRevision")), (before["spec"], "db-1"))
        self.assertEqual(self.get("parted", "ControllerRevision/db-1")["data"]["spec"]["template"], older)

    def test_a_half_finished_rollout_keeps_its_proportions(self):
        self.enter("half")
        self.add(workload("Deployment", "web", replicas=3, minReadySeconds=3600, progressDeadlineSeconds=7200))
        wait_for("the pods", lambda: len(self.images("web")) == 3)
        self.api.patch(self.path("Deployment/web"), {"spec": {"template": {"spec": {
            "containers": [{"name": "main", "image": "canary"}]}}}})
        expected = ["canary", *["nginx"] * 3]
        wait_for("the canary", lambda: sorted(self.images("web")) == expected)
        self.api.patch(self.path("Deployment/web"), {"spec": {"paused": True}})
        self.delete("half", "Deployment/web", propagationPolicy="Foreground")
        self.undo("deployment/web", "-n", "half")
        self.api.wait_for(self.path("Deployment/web"), lambda found: found["status"].get("replicas") == len(expected))
        wait_for("the same pods", lambda: sorted(self.images("web")) == expected)

    def test_an_api_service_returns_after_its_backend(self):
        self.enter("extension")
        owner = self.create(None, item("ClusterRole", "extension"))
        self.add(item("Service", "api", owner, spec={"clusterIP": "None", "ports": [{"port": 443}]}))
        self.create(None, item("APIService", "v1.extension.example.com", owner, spec={
            "group": "extension.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
            "service": {"namespace": "extension", "name": "api"}}))
        name = "APIService/v1.extension.example.com"
        self.delete(None, "ClusterRole/extension")
        for path in (path_of(None, name), self.path("Service/api")):
            self.api.wait_gone(path)
        self.addCleanup(self.delete, None, name)
        self.assertRegex(self.undo("clusterrole/extension"), rf"(?s)create +Service/api.*create +{name} +last")


if __name__ == "__main__":
    main()
