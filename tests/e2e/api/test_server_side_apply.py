"""Field ownership as people meet it: kubectl apply --server-side, its conflicts, diff and dry-run."""

import unittest

from tests.lib.cluster import ClusterTest
from tests.lib.processes import main

WEB = "/apis/apps/v1/namespaces/default/deployments/web"
DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {app: web}}
spec:
  replicas: REPLICAS
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: web, image: "nginx:1.25", ports: [{containerPort: 80}]}
"""


def deployment(replicas=2, more=""):
    return DEPLOYMENT.replace("REPLICAS", str(replicas)) + more


class ServerSideApplyTest(ClusterTest):
    members = 1

    def kubectl(self, *arguments, **keywords):
        return self.cluster.kubectl(*arguments, **keywords)

    def apply(self, text, *arguments, check=True):
        return self.kubectl("apply", "--server-side", "-f", "-", *arguments, stdin=text, check=check)

    def read(self):
        return self.cluster.api().get(WEB)

    def managers(self):
        return {(each["manager"], each["operation"]) for each in self.read()["metadata"]["managedFields"]}

    def tearDown(self):
        self.assertIn(self.cluster.api().request("DELETE", WEB)[0], (200, 404))

    def test_conflicts_name_manager_and_field(self):
        self.assertIn("serverside-applied", self.apply(deployment()).stdout)
        self.assertEqual(self.managers(), {("kubectl", "Apply")})
        self.kubectl("scale", "deployment", "web", "--replicas=3")
        refused = self.apply(deployment(), check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, r'Apply failed with 1 conflict: conflict with "kubectl.*" .*using apps/v1: '
                                         r'\.spec\.replicas')
        self.assertEqual(self.read()["spec"]["replicas"], 3)
        self.apply(deployment(), "--force-conflicts")
        self.assertEqual(self.read()["spec"]["replicas"], 2)

    def test_fields_go_when_they_are_no_longer_applied(self):
        self.apply(deployment(more="      - {name: side, image: \"nginx:1.25\"}\n"))
        self.assertEqual(len(self.read()["spec"]["template"]["spec"]["containers"]), 2)
        self.apply(deployment())
        self.assertEqual(len(self.read()["spec"]["template"]["spec"]["containers"]), 1)
        before = self.read()
        self.apply(deployment())
        self.assertEqual(self.read(), before)

    def test_diff_and_dry_run_change_nothing(self):
        self.apply(deployment())
        before = self.read()
        self.assertEqual(self.kubectl("diff", "--server-side", "-f", "-", stdin=deployment(), check=False).returncode, 0)
        different = self.kubectl("diff", "--server-side", "-f", "-", stdin=deployment(5), check=False)
        self.assertEqual(different.returncode, 1, different.stderr)
        self.assertRegex(different.stdout, r"-  replicas: 2\n\+  replicas: 5")
        self.assertIn("(server dry run)", self.apply(deployment(5), "--dry-run=server").stdout)
        self.assertEqual(self.read(), before)

    def test_client_side_objects_are_taken_over(self):
        self.kubectl("apply", "-f", "-", stdin=deployment())
        self.assertIn(("kubectl-client-side-apply", "Update"), self.managers())
        different = self.kubectl("diff", "-f", "-", stdin=deployment(5), check=False)
        self.assertEqual(different.returncode, 1, different.stderr)
        self.assertRegex(different.stdout, r"\+  replicas: 5")
        self.apply(deployment(4))
        self.assertEqual(self.read()["spec"]["replicas"], 4)
        self.kubectl("apply", "-f", "-", stdin=deployment(1))
        self.assertEqual(self.read()["spec"]["replicas"], 1)

    def test_another_manager_gets_a_conflict(self):
        self.kubectl("apply", "-f", "-", stdin=deployment())
        refused = self.apply(deployment(4), "--field-manager=gitops", check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn('conflict with "kubectl-client-side-apply" using apps/v1: .spec.replicas', refused.stderr)


if __name__ == "__main__":
    unittest.TestCase.maxDiff = None
    main()
