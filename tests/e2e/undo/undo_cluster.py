"""What the tests of `pintle undo` share: a member with its controllers, an archive and encrypted Secrets."""

import base64
import json
import os
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchivedClusterTest, compact, put
from tests.lib.api import has_condition
from tests.lib.cluster import Cluster
from tests.lib.processes import KUBECTL, run

ENCRYPTION = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": [{
    "resources": ["secrets", "networkpolicies.networking.k8s.io"],
    "providers": [{"aesgcm": {"keys": [{"name": "a", "secret": base64.b64encode(b"k" * 32).decode()}]}}]}]}
NO_WAIT_SECONDS = 0  # for a command that cannot succeed
NO_WAIT = f"--timeout={NO_WAIT_SECONDS}s"
POD = {"containers": [{"name": "main", "image": "nginx"}]}
VERSION = {"name": "v1", "served": True, "storage": True,
           "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
# Every other kind is a custom one of example.com/v1.
API_VERSIONS = {
    **dict.fromkeys(("ConfigMap", "Namespace", "PersistentVolumeClaim", "Pod", "Secret", "Service", "ServiceAccount"), "v1"),
    **dict.fromkeys(("LimitRange", "PersistentVolume", "ResourceQuota"), "v1"),
    **dict.fromkeys(("ClusterRoleBinding", "Role", "RoleBinding"), "rbac.authorization.k8s.io/v1"),
    **dict.fromkeys(("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"), "admissionregistration.k8s.io/v1"),
    **dict.fromkeys(("ControllerRevision", "ReplicaSet"), "apps/v1"),
    "CronJob": "batch/v1", "DaemonSet": "apps/v1", "StatefulSet": "apps/v1", "NetworkPolicy": "networking.k8s.io/v1",
    "PriorityClass": "scheduling.k8s.io/v1", "APIService": "apiregistration.k8s.io/v1",
    "ClusterRole": "rbac.authorization.k8s.io/v1", "CustomResourceDefinition": "apiextensions.k8s.io/v1",
    "Deployment": "apps/v1", "Job": "batch/v1", "ValidatingWebhookConfiguration": "admissionregistration.k8s.io/v1"}


def api_version(kind):
    return API_VERSIONS.get(kind, "example.com/v1")


def path_of(namespace, name):
    """`name` is Kind/name, or Kind for the collection. `namespace` is None for a cluster-scoped kind."""
    kind, slash, own = name.partition("/")
    prefix = "/api/v1" if api_version(kind) == "v1" else "/apis/" + api_version(kind)
    plural = f"{kind.lower()}s".replace("policys", "policies").replace("classs", "classes")
    return prefix + (f"/namespaces/{namespace}" if namespace else "") + f"/{plural}{slash}{own}"


def item(kind, name, owner=None, **fields):
    owners = [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"],
               "uid": owner["metadata"]["uid"], "controller": True}] if owner else []
    return {"apiVersion": api_version(kind), "kind": kind, "metadata": {"name": name, "ownerReferences": owners}, **fields}


def advised(output, word):
    """The first advised kubectl command that contains `word`."""
    commands = [line for line in output.splitlines() if line.startswith("  kubectl ") and word in line]
    assert commands, f"no advice with {word}:\n{output}"
    return commands[0]


def run_advice(command, home, kubeconfig=os.devnull):
    """As if it were pasted into a shell."""
    run("sh", "-c", command.replace("kubectl", KUBECTL, 1), env={**os.environ, "HOME": home, "KUBECONFIG": kubeconfig})


def encrypting_cluster(folder, members, extra, secure):
    Path(folder, "encryption").write_text(json.dumps(ENCRYPTION))
    return Cluster(folder, members, secure=secure, extra=[
        f"--archive={folder}/archive", f"--api-encryption-provider-config={folder}/encryption", *extra])


class UndoTest(ArchivedClusterTest):
    cluster_type = staticmethod(encrypting_cluster)
    members = 1
    controllers = True
    secure = True

    def setUp(self):
        super().setUp()
        self.api = self.cluster.api()

    def create(self, namespace, content):
        return self.api.create(path_of(namespace, content["kind"]) + "?fieldManager=tests", content)

    def get(self, namespace, name):
        return self.api.get(path_of(namespace, name))

    def delete(self, namespace, name, **options):
        """Waits until it is gone."""
        self.api.must("DELETE", path_of(namespace, name), options or None)
        self.api.wait_gone(path_of(namespace, name))

    def define(self, kind, owner=None):
        """Returns the name of the new CRD, once its objects are served."""
        name = f"{kind.lower()}s.example.com"
        self.create(None, item("CustomResourceDefinition", name, owner, spec={
            "group": "example.com", "scope": "Namespaced", "names": {"plural": f"{kind.lower()}s", "kind": kind},
            "versions": [VERSION]}))
        self.api.wait_for(path_of(None, f"CustomResourceDefinition/{name}"), lambda crd: has_condition(crd, "Established"))
        self.api.wait_for(path_of("default", kind))
        return name

    def archive_now(self):
        """A compaction makes the member write a segment at once, instead of within five seconds."""
        revision = put(self.cluster, "tick")
        compact(self.cluster, revision)
        return revision

    def undo(self, *arguments, status=0):
        self.archive_now()
        return self.pintle("undo", *arguments, status=status)
