"""`pintle controllers --kubeconfig` on a cluster with more CRDs than a connection pool of the usual size could watch."""

import functools
import json
import subprocess
from typing import Any

from tests.e2e.harness import ClusterTest, deploy, main

CRDS = 150
GROUP = "example.com"


def crd(number: int) -> dict[str, Any]:
    version = {"name": f"v{number % 2 + 1}", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    names = {"plural": f"things{number}", "kind": f"Thing{number}"}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"things{number}.{GROUP}"},
        "spec": {"group": GROUP, "scope": "Namespaced", "names": names, "versions": [version]},
    }


class ManyCrds(ClusterTest):
    members = 1
    cluster_type = functools.partial(deploy.Cluster, secure=True)

    def create(self, *items: dict[str, Any]) -> Any:
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
        return self.cluster.kubectl("create", "--validate=false", "-f", "-", "-o", "jsonpath={.metadata.uid}", stdin=text).stdout

    def exists(self, *name: str) -> bool:
        return bool(self.cluster.kubectl("get", *name, "--ignore-not-found", "-o", "name").stdout)

    def test_cascades(self) -> None:
        self.create(*map(crd, range(CRDS)))
        kubeconfig = f"{self.folder}/controllers.kubeconfig"
        command = [deploy.BINARY, "kubeconfig", "--keyring", self.cluster.keyring(0), "--server", self.cluster.api_url(0)]
        with open(kubeconfig, "w", encoding="utf-8") as file:
            subprocess.run([*command, "--user", deploy.CONTROLLER_MANAGER], stdout=file, check=True)
        controllers = deploy.Process("controllers", self.folder, [deploy.BINARY, "controllers", "--kubeconfig", kubeconfig])
        controllers.start()
        self.addCleanup(controllers.stop)
        self.eventually("the CA bundle", lambda: self.exists("configmap", "kube-root-ca.crt"))
        self.assertIn("BEGIN CERTIFICATE", self.cluster.kubectl("get", "configmap", "kube-root-ca.crt", "-o", "json").stdout)

        for number, cascade in enumerate(("background", "foreground", "orphan")):
            uid = self.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": cascade}})
            owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": cascade, "uid": uid, "blockOwnerDeletion": True}
            metadata = {"name": "dependent", "ownerReferences": [owner]}
            self.create({"apiVersion": f"{GROUP}/v{number % 2 + 1}", "kind": f"Thing{number}", "metadata": metadata})
            self.cluster.kubectl("delete", "configmap", cascade, "--cascade=" + cascade)
        self.eventually("the background deletion", lambda: not self.exists("things0", "dependent"))
        self.assertFalse(self.exists("things1", "dependent"))
        self.assertNotIn("ownerReferences", self.cluster.kubectl("get", "things2", "dependent", "-o", "json").stdout)


if __name__ == "__main__":
    main()
