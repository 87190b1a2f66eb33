"""`pintle controllers --kubeconfig` on a cluster with more CRDs than a connection pool of the usual size could watch."""

from pathlib import Path
from typing import Any

from cluster import CONTROLLER_MANAGER
from tests.lib.api import CORE, CRDS
from tests.lib.cluster import ClusterTest
from tests.lib.processes import BINARY, Process, main, pintle

COUNT = 150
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


def things(number: int) -> str:
    return f"/apis/{GROUP}/v{number % 2 + 1}/namespaces/default/things{number}"


class ManyCrds(ClusterTest):
    members = 1
    secure = True

    def test_cascades(self) -> None:
        api = self.cluster.api()
        for number in range(COUNT):
            api.create(CRDS, crd(number))
        kubeconfig = Path(self.folder, "controllers.kubeconfig")
        kubeconfig.write_text(
            pintle("kubeconfig", "--keyring", self.cluster.keyring(0), "--server", api.url, "--user", CONTROLLER_MANAGER).stdout)
        controllers = Process("controllers", self.folder, [BINARY, "controllers", "--kubeconfig", str(kubeconfig)])
        controllers.start()
        self.addCleanup(controllers.stop)
        self.assertIn("BEGIN CERTIFICATE", api.wait_for(CORE + "/configmaps/kube-root-ca.crt")["data"]["ca.crt"])

        for number, cascade in enumerate(("background", "foreground", "orphan")):
            uid = api.create(CORE + "/configmaps", {"metadata": {"name": cascade}})["metadata"]["uid"]
            owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": cascade, "uid": uid, "blockOwnerDeletion": True}
            api.create(things(number), {"apiVersion": f"{GROUP}/v{number % 2 + 1}", "kind": f"Thing{number}",
                                        "metadata": {"name": "dependent", "ownerReferences": [owner]}})
            self.cluster.kubectl("delete", "configmap", cascade, "--cascade=" + cascade)
        api.wait_gone(things(0) + "/dependent")
        self.assertEqual(api.status(things(1) + "/dependent"), 404)
        self.assertNotIn("ownerReferences", api.get(things(2) + "/dependent")["metadata"])


if __name__ == "__main__":
    main()
