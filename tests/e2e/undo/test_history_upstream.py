"""History, undo and `archive serve` for a kube-apiserver with its own --etcd-prefix. Exit status 77: no conda."""

import contextlib
import json
from pathlib import Path

from tests.lib import kube_apiserver
from tests.e2e.undo.archived_cluster import ArchivedClusterTest, StoreAlone, put
from tests.e2e.undo.undo_cluster import ENCRYPTION, item
from tests.lib.processes import KUBECTL, main, run


class Tenant(ArchivedClusterTest):
    cluster_type = StoreAlone
    members = 1
    program = ""

    def setUp(self) -> None:
        super().setUp()
        Path(self.folder, "encryption").write_text(json.dumps(ENCRYPTION))
        self.flags = ["--etcd-prefix=/tenant", f"--encryption-provider-config={self.folder}/encryption"]
        server = kube_apiserver.KubeApiserver(self.program, self.folder, [
            f"--token-auth-file={kube_apiserver.write_token_file(self.folder)}", *self.flags], self.cluster.client_url(0))
        server.start(self.enterContext(contextlib.ExitStack()))
        server.wait_ready()
        self.kubeconfig = f"--kubeconfig={self.folder}/tenant.kubeconfig"
        Path(self.folder, "tenant.kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "a",
            "users": [{"name": "a", "user": {"token": kube_apiserver.TOKEN}}],
            "clusters": [{"name": "a", "cluster": {"server": server.url, "insecure-skip-tls-verify": True}}],
            "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}]}))

    def kubectl(self, command: str, stdin: str | None = None) -> str:
        return run(KUBECTL, self.kubeconfig, f"--cache-dir={self.folder}/cache", "-n", "shop", *command.split(),
                   stdin=stdin).stdout

    def test_one_tenant_is_listed_served_and_restored(self) -> None:
        self.kubectl("create namespace shop")
        web = json.loads(self.kubectl("create deployment web --image=nginx -o json"))
        self.kubectl("create -f -", json.dumps(item("Secret", "db", web, data={"a": "b2xk"})))
        since = put(self.cluster, "/tenant-b/secrets/shop/theirs", json.dumps(item("Secret", "theirs", data={"a": "bmV3"})))
        self.kubectl('patch deployment web -p {"spec":{"replicas":3}}')
        web = {**json.loads(self.kubectl("get deployment web -o json")), "status": {"observedGeneration": 2}}
        self.kubectl("replace --raw /apis/apps/v1/namespaces/shop/deployments/web/status -f -", json.dumps(web))
        self.kubectl("delete deployment/web secret/db")  # there is no garbage collector
        self.wait_archived(put(self.cluster, "tick"))

        window = ("history", f"--since={since}", "-n", "shop")
        edit, deletion = json.loads(self.pintle(*window, *self.flags, "--json"))["changes"]
        self.assertEqual((edit["by"], edit["fieldManager"], deletion["by"]), (None, "kubectl-patch", None))
        self.assertEqual([each["name"] for each in deletion["consequences"]], ["db"])
        self.assertRegex(self.pintle(*window, *self.flags, "--by=kubectl-patch"), "No changes match.\n.*unknown: 2")
        self.assertRegex(self.pintle(*window, "--etcd-prefix=tenant-b/"),
                         r"OBJECT\n.*unknown +shop +Secret/theirs\n.*\nThe archive")
        self.assertNotIn("bmV3", self.pintle("history", "--etcd-key=/tenant-b/secrets/shop/theirs"))
        for command, status in (("history --since=1h", 0), ("history ns/shop", 1), ("archive serve --etcd-prefix=/x", 1)):
            self.assertIn("objects under /tenant, /tenant-b.", self.pintle(*command.split(), status=status))

        with self.past(f"--at={since}", *self.flags) as shell:
            self.assertEqual(shell("kubectl get secrets -A -o jsonpath={..data.a}"), "b2xk")
            self.assertIn("k8s:enc", shell("etcdctl get /tenant/secrets/shop/db -w fields"))
        with self.past(f"--at={since}", self.flags[0]) as shell:
            self.assertIn("web", shell("kubectl get deployments -A"))
            self.assertIn("Error from server", shell("kubectl get secret db -n shop"))

        self.assertIn("objects under /tenant", self.pintle("undo", "deploy/web", "-n", "shop", self.kubeconfig, status=1))
        self.pintle("undo", "deploy/web", "-n", "shop", self.kubeconfig, *self.flags)
        self.assertEqual(self.kubectl("get secret db -o jsonpath={.data.a}"), "b2xk")


if __name__ == "__main__":
    Tenant.program = kube_apiserver.find_program()
    main()
