"""`pintle envtest`: its two programs, started as controller-runtime's envtest starts them, and the simulated pods."""

import concurrent.futures
import os
import select
import shutil
import signal
import socket
import tempfile
import time
import unittest

from tests.e2e.api.envtest_plane import ControlPlane
from tests.lib.api import CORE
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import Gateway, encoded
from tests.lib.processes import free_ports, main, pintle, run, temporary_directory

CONTAINERS = [{"name": "main", "image": "app:1"}]
POD = {"metadata": {"name": "p"}, "spec": {"containers": CONTAINERS}}
WEBHOOK_START_WAIT = 0.1  # seconds; the wait is the subject
UNRECONCILED = {
    "/apis/batch/v1/namespaces/default/jobs": {
        "metadata": {"name": "j"}, "spec": {"template": {"spec": {"restartPolicy": "Never", "containers": CONTAINERS}}}},
    "/apis/storage.k8s.io/v1/storageclasses": {"metadata": {"name": "s"}, "provisioner": "example.com/disks"},
}


def envtest(*arguments, **environment):
    return pintle("envtest", *arguments, env={**os.environ, **environment}, check=False)


def named(name, **metadata):
    return {"metadata": {"name": name, **metadata}}


def condition(pod, kind):
    return next((each for each in pod["status"].get("conditions", []) if each["type"] == kind), {})


class EnvtestCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_directory(cls.addClassCleanup)
        cls.assets = envtest(XDG_CACHE_HOME=cls.folder).stdout.strip()

    def start(self, *flags, **environment):
        self.plane = ControlPlane(self.assets, self.folder, environment)
        self.addCleanup(self.plane.close)
        self.api = self.plane.admin
        self.plane.start_etcd()
        self.plane.start_apiserver(*flags)


class AssetsTest(EnvtestCase):
    def test_directory_is_reused_and_links_kubectl(self):
        tools = tempfile.mkdtemp(dir=self.folder)
        os.symlink("/bin/true", tools + "/kubectl")
        for _ in range(2):
            done = envtest(XDG_CACHE_HOME=tools, PATH=tools)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
        (assets,) = os.listdir(tools + "/pintle")
        self.assertEqual(done.stdout, f"{tools}/pintle/{assets}\n")
        self.assertEqual(sorted(os.listdir(done.stdout.strip())), ["etcd", "kube-apiserver", "kubectl"])
        self.assertEqual(os.readlink(done.stdout.strip() + "/kubectl"), tools + "/kubectl")

    def test_other_programs_are_not_replaced(self):
        directory = tempfile.mkdtemp(dir=self.folder)
        shutil.copy("/bin/true", directory + "/etcd")
        done = envtest("--dir", directory)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("is another program", done.stderr)
        self.assertEqual(os.path.getsize(directory + "/etcd"), os.path.getsize("/bin/true"))


class ProgramsTest(EnvtestCase):
    def stored_keys(self, key):
        status, response = Gateway(self.plane.etcd_url).request("kv/range", {"key": encoded(key)})
        return len(response.get("kvs", [])) if status == 200 else None

    def assert_rejected(self, flags, text, **environment):
        done = run(self.assets + "/kube-apiserver", *self.plane.apiserver_arguments(), *flags,
                   env={**self.plane.environment, **environment}, check=False)
        self.assertIn(done.returncode, (1, 2), done.stderr)
        self.assertIn(text, done.stderr)

    def test_defaults_are_upstreams(self):
        self.start()
        self.assertTrue(self.plane.has_flag("etcd", "unsafe-no-fsync"))
        self.assertEqual(self.plane.add_user("nobody").status(CORE + "/pods"), 403)
        self.assertEqual(self.plane.anonymous.status(CORE + "/pods"), 403)
        self.assertEqual(self.api.get(CORE + "/services/kubernetes")["spec"]["clusterIP"], "10.0.0.1")
        self.assertEqual(self.api.create("/api/v1/nodes", named("n"))["spec"]["taints"][0]["key"], "node.kubernetes.io/not-ready")
        claim = {**named("c"), "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
        self.assertEqual(
            self.api.create(CORE + "/persistentvolumeclaims", claim)["metadata"]["finalizers"], ["kubernetes.io/pvc-protection"]
        )
        self.assertNotIn("volumes", self.api.create(CORE + "/pods", POD)["spec"])
        self.api.create(CORE + "/serviceaccounts", named("robot"))
        self.assertTrue(self.api.create(CORE + "/serviceaccounts/robot/token", {"spec": {}})["status"]["token"])
        self.assertEqual(len(self.plane.pids()), 2, "no controllers, and one member")

    def test_missing_controllers_are_no_reason_for_a_warning(self):
        self.start()
        for path, body in UNRECONCILED.items():
            response = self.api.response("POST", path, body)
            self.assertEqual((response.status, response.headers.get("warning")), (201, None))

    def test_a_webhook_gets_a_moment_to_start(self):
        self.start()
        port, = free_ports(1)
        hook = {"name": "hook.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                "clientConfig": {"url": f"https://127.0.0.1:{port}/"},
                "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}]}
        self.api.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
                        {**named("a"), "webhooks": [hook]})

        def failure():
            return self.api.request("POST", CORE + "/secrets?dryRun=All", named("a"))[1].get("message", "")

        wait_for("the webhook to be called", failure)
        began = time.monotonic()
        self.assertIn("connection refused", failure())
        self.assertGreaterEqual(time.monotonic() - began, WEBHOOK_START_WAIT)

        def reaches_a_late_listener():
            with concurrent.futures.ThreadPoolExecutor() as pool:
                call = pool.submit(failure)
                time.sleep(WEBHOOK_START_WAIT / 3)
                with socket.create_server(("127.0.0.1", port)) as listener:
                    while not call.done():
                        if select.select([listener], [], [], WEBHOOK_START_WAIT)[0]:
                            listener.accept()[0].close()
                return "connection refused" not in call.result()

        wait_for("a call to outlast the webhook's start", reaches_a_late_listener)

    def test_data_is_etcds_and_survives_restarts(self):
        self.start()
        uid = self.api.create(CORE + "/configmaps", named("kept"))["metadata"]["uid"]
        key = "/registry/configmaps/default/kept"
        self.assertEqual(self.stored_keys(key), 1)
        for number in (signal.SIGTERM, signal.SIGKILL):
            self.plane.stop("kube-apiserver", number)
            wait_for("etcd to serve the object by itself", lambda: self.stored_keys(key) == 1)
            self.plane.start_apiserver()
            self.assertEqual(self.api.get(CORE + "/configmaps/kept")["metadata"]["uid"], uid)
        self.plane.stop("kube-apiserver")
        self.plane.start_apiserver()
        self.assertEqual(self.api.status(CORE + "/configmaps/kept"), 200)

    def test_apiserver_exits_with_etcd(self):
        self.start()
        self.plane.stop("etcd")
        self.assertEqual(self.plane.processes["kube-apiserver"].child.wait(DEADLINE), -signal.SIGTERM)

    def test_flags_of_a_suite_take_effect_or_warn(self):
        self.start(
            "--disable-admission-plugins=TaintNodesByCondition",
            "--authorization-mode=Node",
            "--v",
            "4",
            "--enable-admission-plugins=ValidatingAdmissionWebhook,PodTopologyLabels",
            "--feature-gates=A=true",
            "--feature-gates=B=false",
            "--api-audiences=suite",
            "--runtime-config=api/all=true",
            "--audit-policy-file=/no/such/file",
        )
        self.assertNotIn("taints", self.api.create("/api/v1/nodes", named("n")).get("spec", {}))
        self.assertNotIn("volumes", self.api.create(CORE + "/pods", POD)["spec"])
        self.api.create(CORE + "/serviceaccounts", named("robot"))
        self.assertEqual(self.api.create(CORE + "/serviceaccounts/robot/token", {"spec": {}})["spec"]["audiences"], ["suite"])
        self.assertEqual(self.api.status("/apis/batch/v1beta1"), 200)
        for warning in (
            "runtime-config api/all=true: Pintle does not serve",
            "--feature-gates=A=true,B=false has no effect",
            "--v=4 has no effect",
            "NodeRestriction is off",
        ):
            self.assertIn(warning, self.plane.processes["kube-apiserver"].log())

    def test_unsupported_setups_are_rejected(self):
        self.start()
        self.assert_rejected([], "in use by another kube-apiserver")
        self.assertEqual(self.api.status(CORE), 200)
        self.plane.stop("kube-apiserver")
        for flag, text in {
            "--no-such-flag=1": "--no-such-flag is unknown",
            "--insecure=true": "--insecure is unknown",
            "--tls-sni-cert-key=a,b": "--tls-sni-cert-key=a,b is not supported",
            "--etcd-prefix=/other": "only /registry",
            "--goaway-chance=0.5": "--goaway-chance",
            "--request-timeout=soon": "--request-timeout",
            "--authorization-mode=ABAC": "is not one of Node, RBAC",
            "--enable-admission-plugins=NoSuchPlugin": "NoSuchPlugin",
            "word": "unexpected argument",
        }.items():
            with self.subTest(flag):
                self.assert_rejected([flag], text)
        self.assert_rejected([], "PINTLE_ENVTEST_CONTROLLERS", PINTLE_ENVTEST_CONTROLLERS="everything")
        self.plane.start_apiserver()
        self.plane.close()
        self.assert_rejected([], "not served by the etcd of `pintle envtest`")


class ControllersTest(EnvtestCase):
    def create_pod(self, name, annotations=None, **spec):
        pod = {**named(name, annotations=annotations or {}), "spec": {"containers": CONTAINERS, **spec}}
        self.api.create(CORE + "/pods", pod)
        return f"{CORE}/pods/{name}"

    def test_deployments_garbage_and_namespaces(self):
        self.start(PINTLE_ENVTEST_CONTROLLERS="true")
        self.api.create("/api/v1/namespaces", named("app"))
        deployments = "/apis/apps/v1/namespaces/app/deployments"
        template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": CONTAINERS}}
        self.api.create(
            deployments,
            {**named("web"), "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": template}},
        )
        self.api.wait_for(deployments + "/web", lambda found: found["status"].get("availableReplicas") == 2)
        self.plane.stop("kube-apiserver")
        self.plane.start_apiserver()
        self.api.delete(deployments + "/web")
        self.api.wait_for("/api/v1/namespaces/app/pods", lambda found: not found["items"])
        self.api.create(
            "/api/v1/namespaces/app/persistentvolumeclaims",
            {**named("c"), "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}},
        )
        self.api.delete("/api/v1/namespaces/app")
        self.api.wait_gone("/api/v1/namespaces/app")
        children = self.plane.pids() - {process.child.pid for process in self.plane.processes.values()}
        self.plane.close()
        self.assertEqual([os.path.exists(f"/proc/{pid}") for pid in children], [False])

    def test_a_kind_that_they_do_not_act_on_gets_a_warning(self):
        self.start(PINTLE_ENVTEST_CONTROLLERS="true")
        for path, body in UNRECONCILED.items():
            self.assertIn("Pintle stores", self.api.response("POST", path, body).headers["warning"])

    def test_a_list_runs_only_those_controllers(self):
        self.start(PINTLE_ENVTEST_CONTROLLERS="garbagecollector")
        uid = self.api.create(CORE + "/configmaps", named("owner"))["metadata"]["uid"]
        self.api.create(
            CORE + "/secrets",
            named("owned", ownerReferences=[{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}]),
        )
        self.api.delete(CORE + "/configmaps/owner")
        self.api.wait_gone(CORE + "/secrets/owned")
        self.assertEqual(self.api.get("/api/v1/nodes")["items"], [])

    def test_readiness_gates_and_sidecars(self):
        self.start(PINTLE_ENVTEST_CONTROLLERS="true")
        path = self.create_pod(
            "gated",
            readinessGates=[{"conditionType": "example.com/gate"}],
            initContainers=[
                {"name": "setup", "image": "setup:1"},
                {"name": "proxy", "image": "proxy:1", "restartPolicy": "Always"},
            ],
        )
        pod = self.api.wait_for(path, lambda found: found["status"]["phase"] == "Running")
        self.assertEqual([list(each["state"]) for each in pod["status"]["initContainerStatuses"]], [["terminated"], ["running"]])
        self.assertEqual(condition(pod, "ContainersReady")["status"], "True")
        self.assertEqual(
            (condition(pod, "Ready")["status"], condition(pod, "Ready")["reason"]), ("False", "ReadinessGatesNotReady")
        )
        for value, reason in (("True", None), ("False", "ReadinessGatesNotReady")):
            self.plane.request(
                "PATCH", path + "/status", {"status": {"conditions": [{"type": "example.com/gate", "status": value}]}}
            )
            pod = self.api.wait_for(path, lambda found, value=value: condition(found, "Ready")["status"] == value)
            self.assertEqual(condition(pod, "Ready").get("reason"), reason)
        self.plane.request("PATCH", path, {"spec": {"initContainers": [{"name": "proxy", "image": "proxy:2"}]}})
        self.api.wait_for(path, lambda found: 1 in (each["restartCount"] for each in found["status"]["initContainerStatuses"]))

    def test_pods_run_to_completion(self):
        self.start(PINTLE_ENVTEST_CONTROLLERS="true")
        ignored = {
            "always": ({"pintle.dev/run-for": "0s"}, "Always"),
            "retries": ({"pintle.dev/exit-code": "1"}, "OnFailure"),
            "bad-time": ({"pintle.dev/run-for": "soon"}, "Never"),
            "bad-code": ({"pintle.dev/exit-code": "256"}, "Never"),
        }
        for name, (annotations, policy) in ignored.items():
            self.create_pod(name, annotations, restartPolicy=policy)
        endless = self.create_pod("endless", {"helm.sh/hook": "test", "pintle.dev/run-for": "inf"}, restartPolicy="Never")
        hook = self.create_pod("hook", {"helm.sh/hook": "test"}, restartPolicy="Never")
        fails = self.create_pod(
            "fails",
            {"pintle.dev/run-for": "0s", "pintle.dev/exit-code": "3"},
            restartPolicy="Never",
            initContainers=[{"name": "proxy", "image": "proxy:1", "restartPolicy": "Always"}],
        )
        status = self.api.wait_for(fails, lambda found: found["status"]["phase"] == "Failed")["status"]
        self.assertEqual(status["containerStatuses"][0]["state"]["terminated"]["exitCode"], 3)
        self.assertEqual(status["initContainerStatuses"][0]["state"]["terminated"]["exitCode"], 0)
        self.api.wait_for(hook, lambda found: found["status"]["phase"] == "Succeeded")
        self.api.wait_for(
            CORE + "/events?fieldSelector=reason=IgnoredAnnotation",
            lambda found: {event["involvedObject"]["name"] for event in found["items"]} == set(ignored),
        )
        for path in (endless, *(f"{CORE}/pods/{name}" for name in ignored)):
            self.api.wait_for(path, lambda found: found["status"]["phase"] == "Running")
        self.plane.request("PATCH", endless, {"metadata": {"annotations": {"pintle.dev/run-for": "0s"}}})
        self.api.wait_for(endless, lambda found: found["status"]["phase"] == "Succeeded")


if __name__ == "__main__":
    main()
