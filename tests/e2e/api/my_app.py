"""A cluster on which deploy/examples/my-app.yaml is rolled out anew for each test."""

import os
from pathlib import Path

from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.processes import ROOT

EXAMPLE = os.path.join(ROOT, "deploy", "examples", "my-app.yaml")
APPS = "/apis/apps/v1/namespaces/default"
MY_APP = APPS + "/deployments/my-app"


class MyAppTest(ClusterTest):
    controllers = True

    def setUp(self):
        self.api = self.cluster.api()
        self.addCleanup(self.remove)
        self.api.must("POST", APPS + "/deployments", Path(EXAMPLE).read_bytes(), {"Content-Type": "application/yaml"})
        self.running(3, "nginx:1.25")
        self.api.wait_for(MY_APP, lambda found: found["status"].get("availableReplicas") == 3)

    def remove(self):
        self.assertIn(self.api.request("DELETE", MY_APP)[0], (200, 404))
        self.wait_until_nothing_is_left()

    def wait_until_nothing_is_left(self):
        for path in (APPS + "/replicasets", CORE + "/pods"):
            self.api.wait_for(path, lambda found: not found["items"])

    def kubectl(self, *arguments, **options):
        return self.cluster.kubectl(*arguments, **options).stdout

    def running(self, count, image=None, namespace="default"):
        """The pods, once there are exactly that many and all of them run."""
        def is_good(pod):
            return (pod["status"].get("phase") == "Running" and "deletionTimestamp" not in pod["metadata"]
                    and image in (None, pod["spec"]["containers"][0]["image"]))

        def check():
            pods = self.cluster.pods(namespace=namespace)
            return len(pods) == count and all(map(is_good, pods)) and pods
        return wait_for(f"{count} Running pods" + (f" of {image}" if image else ""), check)
