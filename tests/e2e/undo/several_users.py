"""An UndoTest in which several users write, and the objects of a small application."""

import concurrent.futures
import json
import re
import shlex
from typing import Any

from tests.e2e.undo.archived_cluster import compact, put, run_pintle
from tests.e2e.undo.undo_cluster import UndoTest, item, path_of
from tests.lib.deadline import wait_for

Object = dict[str, Any]
ARCHIVE_EVERY_SECONDS = 0.4
RECORD = "sh.helm.release.v1.web.v1"


def binding(kind: str, name: str, subject: Object) -> Object:
    return item(kind, name, roleRef={"kind": "ClusterRole", "name": name}, subjects=[subject])


class SeveralUsersTest(UndoTest):
    def act(self, user: str, method: str, path: str, body: Object | None = None, session: str = "") -> Object:
        return self.api.must(method, path, body, {"Impersonate-User": user, "Impersonate-Group": "system:masters",
                                                  **({"Kubectl-Session": session} if session else {})})

    def revision(self) -> int:
        return put(self.cluster, "compact_rev_key")  # no selection has this key

    def new_namespace(self, name: str, *objects: Object) -> None:
        self.create(None, item("Namespace", name))
        self.api.wait_for(path_of(name, "ServiceAccount/default"))
        for each in objects:
            self.create(name, each)

    def install(self, namespace: str) -> list[str]:
        """Creates a Helm release. Returns its paths in the order in which Helm deletes them."""
        name = f"{namespace}-web"
        account = {"kind": "ServiceAccount", "name": "web", "namespace": namespace}
        paths = []
        for where, each in ((namespace, binding("RoleBinding", name, account)),
                            (None, binding("ClusterRoleBinding", name, account)),
                            (None, item("ClusterRole", name)), (namespace, item("ServiceAccount", "web"))):
            each["metadata"]["annotations"] = {"meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": namespace}
            self.create(where, each)
            paths.append(path_of(where, f"{each['kind']}/{each['metadata']['name']}"))
        record = item("Secret", RECORD, type="helm.sh/release.v1")
        record["metadata"]["labels"] = {"owner": "helm", "name": "web", "status": "deployed"}
        self.create(namespace, record)
        return [*paths, path_of(namespace, f"Secret/{RECORD}")]

    def uninstall(self, user: str, paths: list[str]) -> None:
        self.act(user, "PATCH", paths[-1], {"metadata": {"labels": {"status": "uninstalling"}}})
        for path in paths:
            self.act(user, "DELETE", path)

    def deny(self, group: str, resource: str, probe_path: str, probe: Object) -> None:
        name = f"no-{resource}"
        self.create(None, item("ValidatingAdmissionPolicy", name, spec={
            "validations": [{"expression": "false"}], "matchConstraints": {"resourceRules": [
                {"operations": ["CREATE"], "apiGroups": [group], "apiVersions": ["v1"], "resources": [resource]}]}}))
        self.create(None, item("ValidatingAdmissionPolicyBinding", name,
                               spec={"policyName": name, "validationActions": ["Deny"]}))
        self.addCleanup(self.delete, None, f"ValidatingAdmissionPolicyBinding/{name}")
        wait_for("the policy", lambda: self.api.request("POST", probe_path + "?dryRun=All", probe)[0] != 201)

    def follow(self, output: str, lead: str) -> str:
        """Runs the command that is advised after the pattern `lead`, exactly as printed."""
        advice = re.search(lead + r".*[rR]un: pintle (.*)", output)
        assert advice, output
        return self.run_while_archiving(shlex.split(advice[1]), 0)

    def undo(self, *arguments: str, status: int = 0) -> str:
        return self.run_while_archiving(["undo", *arguments, "--", *self.cluster.members[0].arguments[1:]], status)

    def undo_json(self, *arguments: str, status: int = 0) -> Object:
        output = self.undo(*arguments, "--json", status=status)
        return json.JSONDecoder().raw_decode(output, output.index('{"objects"'))[0]  # the plan for people comes first

    def history(self, *arguments: str) -> str:
        return self.run_while_archiving(["history", *arguments, "--", *self.cluster.members[0].arguments[1:]], 0)

    def changes(self, *arguments: str) -> list[Object]:
        return json.loads(self.history(*arguments, "--json"))["changes"]

    def command_of(self, namespace: str | None, name: str) -> str:
        """The ID of the last command that has changed it."""
        return [row["command"] for row in self.changes(name, "-n", namespace or "") if "command" in row][-1]

    def run_while_archiving(self, arguments: list[str], status: int) -> str:
        """Otherwise, the command waits five seconds for a controller's last write."""
        def archive() -> None:
            compact(self.cluster, self.revision())
        archive()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            command = pool.submit(run_pintle, *arguments, status=status)
            while concurrent.futures.wait([command], timeout=ARCHIVE_EVERY_SECONDS).not_done:
                archive()
        return command.result()
