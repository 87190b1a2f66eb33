"""`pintle undo` and `pintle history` with upstream's kube-apiserver, or its controllers. Exit status 77: no conda."""

import contextlib
import json
from pathlib import Path

from tests.lib import kube_apiserver
from tests.e2e.undo.archived_cluster import ArchivedClusterTest, StoreAlone, put, run_pintle
from tests.e2e.undo.undo_cluster import NO_WAIT, POD, UndoTest, advised, item, path_of, run_advice
from tests.lib.deadline import wait_for
from tests.lib.processes import KUBECTL, main, run
from upstream_controllers import UpstreamControllers, find_programs


class UnderKubeApiserver(ArchivedClusterTest):
    cluster_type = StoreAlone
    members = 1
    program = ""

    def setUp(self):
        super().setUp()
        stack = self.enterContext(contextlib.ExitStack())
        server = kube_apiserver.KubeApiserver(self.program, self.folder, [
            f"--token-auth-file={kube_apiserver.write_token_file(self.folder)}"], self.cluster.client_url(0))
        server.start(stack)
        server.wait_ready()
        self.kubeconfig = Path(self.folder, "upstream's kubeconfig")
        version = "client.authentication.k8s.io/v1beta1"
        credential = json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": {"token": kube_apiserver.TOKEN}})
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "a",
            "users": [{"name": "a", "user": {"exec": {"apiVersion": version, "command": "echo", "args": [credential]}}}],
            "clusters": [{"name": "a", "cluster": {"server": server.url, "insecure-skip-tls-verify": True}}],
            "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}]}))

    def kubectl(self, *arguments, stdin=None):
        return run(KUBECTL, f"--kubeconfig={self.kubeconfig}", f"--cache-dir={self.folder}/cache", "-n", "shop", *arguments,
                   stdin=stdin).stdout

    def objects(self):
        items = json.loads(self.kubectl("get", "deployments,services,secrets,jobs", "-o", "json"))["items"]
        return {each["kind"]: each for each in items}

    def test_a_namespace_returns(self):
        for command in ("create namespace shop", "create deployment web --image=nginx", "create job once --image=nginx",
                        "expose deployment web --port=80 --type=NodePort", "create secret generic s --from-literal=a=b"):
            self.kubectl(*command.split())
        self.kubectl("patch", "deployment", "web", "-p", '{"spec": {"replicas": 3}}')
        self.kubectl("create", "service", "nodeport", "dns", "--tcp=53")
        node_port = int(self.kubectl("get", "service", "dns", "-o", "jsonpath={.spec.ports[0].nodePort}"))
        self.kubectl("patch", "service", "dns", "--type=json", "-p", json.dumps([{"op": "add", "path": "/spec/ports/-", "value": {
            "name": "udp", "protocol": "UDP", "port": 53, "nodePort": node_port}}]))
        before = self.objects()
        # There are no controllers, so this does the namespace controller's work.
        self.kubectl("delete", "namespace", "shop", "--wait=false")
        self.kubectl("delete", "deployments,services,secrets,jobs", "--all")
        namespace = {**json.loads(self.kubectl("get", "namespace", "shop", "-o", "json")), "spec": {}}
        self.kubectl("replace", "--raw", "/api/v1/namespaces/shop/finalize", "-f", "-", stdin=json.dumps(namespace))

        self.kubectl("-n", "default", "create", "service", "nodeport", "squatter", "--tcp=1", f"--node-port={node_port}")

        self.assertIn("Service/dns gets another node port", self.pintle("undo", "namespace/shop",
                                                                        f"--kubeconfig={self.kubeconfig}"))
        self.assertNotIn("differs", self.pintle("undo", "namespace/shop", "--only=deployments,jobs",
                                                f"--kubeconfig={self.kubeconfig}"))
        after = self.objects()
        self.assertEqual(after.keys(), before.keys())
        for kind, field in (("Deployment", "spec"), ("Service", "spec"), ("Secret", "data")):
            self.assertEqual(after[kind][field], before[kind][field])
            self.assertNotEqual(after[kind]["metadata"]["uid"], before[kind]["metadata"]["uid"])
            self.assertEqual(after[kind]["metadata"]["managedFields"], before[kind]["metadata"]["managedFields"])
        self.assertRegex(self.pintle("history", "deploy/web", "-n", "shop"),
                         r"changed +field manager kubectl-patch\n +metadata.generation: 1 -> 2\n +spec.replicas: 1 -> 3")
        with self.past() as shell:
            self.assertIn("kube-system", shell("kubectl get namespaces"))

        self.wait_archived(put(self.cluster, "tick"))
        other = self.new_cluster()
        other.start()
        self.assertIn("another cluster", run_pintle("undo", "namespace/shop", "--at=latest", f"--from={self.folder}/archive",
                                                    environment=other.environment(), status=1))

    def test_a_deletion_that_has_not_ended_is_undone(self):
        def create(content, **metadata):
            content["metadata"].update(metadata)
            return json.loads(self.kubectl("-n", "default", "create", "-f-", "-ojson", stdin=json.dumps(content)))

        def get(name):
            return json.loads(self.kubectl("-n", "default", "get", name, "-ojson"))

        def undo(*arguments, status=0):
            return self.pintle("undo", *arguments, f"--kubeconfig={self.kubeconfig}", status=status)
        owner = create(item("ConfigMap", "owner"))
        moment = create(item("ConfigMap", "uncollected", owner))["metadata"]["resourceVersion"]
        size, modes = {"storage": "1Gi"}, {"accessModes": ["ReadWriteOnce"]}
        claim = create(item("PersistentVolumeClaim", "data", owner, spec={
            **modes, "volumeName": "disk", "resources": {"requests": size}}), finalizers=["example.com/hold"])
        create(item("PersistentVolume", "disk", spec={
            **modes, "capacity": size, "csi": {"driver": "example.com", "volumeHandle": "1"},
            "persistentVolumeReclaimPolicy": "Delete",
            "claimRef": {field: claim["metadata"][field] for field in ("namespace", "name", "uid")}}))
        self.kubectl("-n", "default", "delete", "configmap/owner", "pvc/data", "--wait=false")

        self.assertIn("the garbage collector will delete it", undo("configmap/uncollected", f"--at={moment}", status=1))
        failed = undo("configmap/owner", NO_WAIT, status=1)
        self.assertRegex(failed, r"(?s)disk can still be saved.*adopt +ConfigMap/uncollected")
        self.assertEqual(get("configmap/uncollected")["metadata"]["ownerReferences"][0]["uid"],
                         get("configmap/owner")["metadata"]["uid"])
        run_advice(advised(failed, "finalizers"), self.folder)
        self.assertIn("Done", undo("configmap/owner"))
        volume = get("pv/disk")["spec"]
        self.assertEqual((volume["persistentVolumeReclaimPolicy"], volume["claimRef"].get("uid")), ("Retain", None))
        self.assertEqual(get("pvc/data")["spec"]["volumeName"], "disk")


class WithUpstreamControllers(UndoTest):
    controllers = False

    def wait_pods(self, *images):
        """Returns their UIDs."""
        def settled():
            found, pods = self.get("default", "StatefulSet/db"), self.api.items(path_of("default", "Pod"))
            return (found["status"].get("observedGeneration") == found["metadata"]["generation"]
                    and found["status"].get("readyReplicas") == len(images)
                    and tuple(pod["spec"]["containers"][0]["image"] for pod in pods) == images
                    and [pod["metadata"]["uid"] for pod in pods])
        return wait_for(f"pods with {images}", settled)

    def test_a_partitioned_stateful_set_returns_partly_upgraded(self):
        controllers = UpstreamControllers(self.cluster)
        self.addCleanup(controllers.stop)
        controllers.start(find_programs(None))
        self.create("default", item("StatefulSet", "db", spec={
            "replicas": 2, "updateStrategy": {"rollingUpdate": {"partition": 1}}, "selector": {"matchLabels": {"app": "db"}},
            "template": {"metadata": {"labels": {"app": "db"}}, "spec": POD}}))
        self.wait_pods("nginx", "nginx")
        self.api.patch(path_of("default", "StatefulSet/db"),
                       {"spec": {"template": {"spec": {"containers": [{"name": "main", "image": "canary"}]}}}})
        for policy in ("Foreground", "Orphan"):
            pods = self.wait_pods("nginx", "canary")
            self.delete("default", "StatefulSet/db", propagationPolicy=policy)
            self.assertIn("keep their older template", self.undo("statefulset/db"))
            self.assertEqual(self.wait_pods("nginx", "canary") == pods, policy == "Orphan")


if __name__ == "__main__":
    UnderKubeApiserver.program = kube_apiserver.find_program()
    main()
