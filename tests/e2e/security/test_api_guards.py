"""The Kubernetes API executes only what it authorized, keeps immutable fields immutable, and survives malformed input."""

import base64
import itertools
import json

from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.processes import main
from tests.lib.protobuf import bytes_field

CONTAINER = {"name": "c", "image": "i"}
MERGE = "application/strategic-merge-patch+json"
APPLY = "application/apply-patch+yaml"


class Guards(ClusterTest):
    members = 1
    secure = True

    def setUp(self):
        self.connection = self.enterContext(self.cluster.api().connect())
        self.send("POST", CORE + "/serviceaccounts", {"metadata": {"name": "default"}})

    def send(self, method, path, body=None, media="application/json", user=None, headers=()):
        headers = {"Content-Type": media, **({"Impersonate-User": user} if user else {}), **dict(headers)}
        response = self.connection.request(method, path, body, headers)
        return response.status, response.text

    def expect(self, status, *request, **options):
        got, text = self.send(*request, **options)
        self.assertEqual(got, status, f"{str(request)[:300]}: {text[:300]}")
        return json.loads(text)

    def create(self, path, name, **fields):
        return self.expect(201, "POST", path, {"metadata": {"name": name}, **fields})

    def test_a_continue_token_stays_within_the_list(self):
        for namespace in ("a", "b", "c"):
            self.create("/api/v1/namespaces", namespace)
            for name in ("x", "y", "z"):
                self.create(f"/api/v1/namespaces/{namespace}/secrets", name)
        for start, (selector, names) in itertools.product(("a/x", "b/y", "b/z", "c/x"), (("", "xyz"), ("metadata.name=y", "y"))):
            token = base64.urlsafe_b64encode(json.dumps({"v": "meta.k8s.io/v1", "rv": -1, "start": start}).encode()).decode()
            found = self.expect(200, "GET", f"/api/v1/namespaces/b/secrets?fieldSelector={selector}&continue={token.rstrip('=')}")
            self.assertEqual(["{namespace}/{name}".format(**item["metadata"]) for item in found["items"]],
                             [f"b/{name}" for name in names if f"b/{name}" >= start])

    def test_a_computed_list_obeys_its_selector(self):
        self.assertFalse(self.expect(200, "GET", "/api/v1/componentstatuses?fieldSelector=metadata.name=none")["items"])

    def test_an_apply_to_scale_changes_only_replicas(self):
        path = CORE + "/replicationcontrollers"
        self.create(path, "r", spec={"template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [CONTAINER]}}})
        self.expect(200, "PATCH", path + "/r/scale?fieldManager=m&force=true", {
            "apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "r", "finalizers": ["example.com/f"]},
            "spec": {"replicas": 2}}, APPLY)
        scaled = self.expect(200, "GET", path + "/r")
        self.assertEqual((scaled["spec"]["replicas"], scaled["metadata"].get("finalizers")), (2, None))

    def test_aggregated_requests_are_authorized_as_the_backend_reads_them(self):
        self.create("/apis/apiregistration.k8s.io/v1/apiservices", "v1.example.com", spec={
            "group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
            "service": {"namespace": "default", "name": "absent"}})
        base = "/apis/example.com/v1/"
        for method, path, verb, resource in (
                ("DELETE", "things/t?watch=true", "delete", "things"), ("POST", "things?watch=1", "create", "things"),
                ("GET", "things/t?watch=true", "get", "things"), ("GET", "things?watch=yes", "watch", "things"),
                ("GET", "things/?watch=False", "list", "things"), ("GET", "things/t%2Fsecret", "get", "things/secret"),
                ("GET", "%77atch/things", "watch", "things"), ("GET", "proxy/things/t/x", "proxy", "things"),
                ("PUT", "namespaces/n/status", "update", "namespaces/status"), ("PUT", "watch/things/t", "update", "things")):
            self.assertIn(f'cannot {verb} resource "{resource}"', self.expect(403, method, base + path, user="nobody")["message"])
        for path in ("things/t/../../others", "things/%2e%2e/others", "things//t", "things/.", "things/%zz"):
            self.expect(400, "GET", base + path)

    def test_a_node_gets_only_the_secrets_of_typed_references(self):
        def free(name):
            return {"secretName": name, "secretNamespace": "default"}
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}
        self.create("/api/v1/persistentvolumes", "v", spec={
            "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1"}, "claimRef": {"namespace": "default", "name": "c"},
            "csi": {"driver": "d", "volumeHandle": "h", "volumeAttributes": free("no0"),
                    "nodeStageSecretRef": {"namespace": "default", "name": "yes0"}}})
        self.create(CORE + "/persistentvolumeclaims", "c", spec={**claim, "volumeName": "v"})
        volumes = [{"persistentVolumeClaim": {"claimName": "c"}},
                   {"csi": {"driver": "d", "volumeAttributes": free("no1"), "nodePublishSecretRef": {"name": "yes1"}}},
                   {"flexVolume": {"driver": "d", "options": free("no2"), "secretRef": {"name": "yes2"}}},
                   {"ephemeral": {"volumeClaimTemplate": {"metadata": {"annotations": free("no3")}, "spec": claim}}},
                   {"projected": {"sources": [{"secret": {"name": "yes3"}}]}}]
        self.create(CORE + "/pods", "mounts", spec={"nodeName": "n", "containers": [CONTAINER],
                                                    "volumes": [{"name": f"v{i}", **each} for i, each in enumerate(volumes)]})
        for i, (name, status) in itertools.product(range(4), (("no", 403), ("yes", 404))):
            self.expect(status, "GET", f"{CORE}/secrets/{name}{i}", user="system:node:n",
                        headers={"Impersonate-Group": "system:nodes"})

    def test_zero_differs_from_absent_in_an_immutable_pod_spec(self):
        spec = {"restartPolicy": "Never", "hostUsers": False, "automountServiceAccountToken": False, "nodeSelector": {"a": ""},
                "containers": [{**CONTAINER, "securityContext": {"allowPrivilegeEscalation": False}}]}
        jobs = "/apis/batch/v1/namespaces/default/jobs"
        self.create(CORE + "/pods", "p", spec=spec)
        self.create(jobs, "j", spec={"template": {"spec": spec}})
        for status, change in ((422, {"hostUsers": None}), (422, {"automountServiceAccountToken": None}),
                               (422, {"securityContext": {"runAsUser": 0}}), (422, {"nodeSelector": {"a": None, "b": ""}}),
                               (422, {"containers": [{"name": "c", "securityContext": None}]}),
                               (422, {"containers": [{"name": "c", "securityContext": {"runAsNonRoot": False}}]}),
                               (200, {"hostPID": False, "volumes": [], "containers": [{"name": "c", "resources": {}}]})):
            self.expect(status, "PATCH", CORE + "/pods/p", {"spec": change}, MERGE)
            self.expect(status, "PATCH", jobs + "/j", {"spec": {"template": {"spec": change}}}, MERGE)

    def test_security_annotations_of_a_pod_are_immutable(self):
        self.create(CORE + "/pods", "annotated", spec={"nodeName": "other", "containers": [CONTAINER]})
        for subresource, (status, key) in itertools.product(("", "/status"), (
                (422, "container.apparmor.security.beta.kubernetes.io/c"), (422, "kubernetes.io/config.mirror"), (200, "note"))):
            self.expect(status, "PATCH", f"{CORE}/pods/annotated{subresource}",
                        {"metadata": {"annotations": {key: "unconfined"}}}, MERGE)

    def test_empty_values_count_in_immutable_data(self):
        for path in (CORE + "/configmaps", CORE + "/secrets"):
            self.create(path, "fixed", immutable=True, data={"a": ""})
            for change in ({"a": None}, {"b": ""}):
                self.expect(422, "PATCH", path + "/fixed", {"data": change}, MERGE)

    def test_a_patch_cannot_double_a_document_without_end(self):
        self.create(CORE + "/configmaps", "doubled", data={"a": "x" * 1000})
        copies = [{"op": "copy", "from": "/data", "path": f"/data/{i}"} for i in range(15)]
        self.expect(422, "PATCH", CORE + "/configmaps/doubled", [*copies, {"op": "remove", "path": "/data"}],
                    "application/json-patch+json")

    def test_invalid_utf8_is_never_a_server_error(self):
        maps = CORE + "/configmaps"
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "bytes"}}
        self.expect(422, "POST", maps + "?dryRun=%ff", body)
        places = [(f"?{name}=%ff&fieldManager=m", {}) for name in (
            "dryRun", "fieldManager", "fieldValidation", "propagationPolicy", "labelSelector", "fieldSelector", "continue",
            "resourceVersionMatch", "limit", "includeObject")]
        places += [("", {name: "\xff"}) for name in ("User-Agent", "Accept", "Content-Type", "Impersonate-User")]
        for (suffix, headers), accept in itertools.product([*places, ("/%ff", {})], ("json", "yaml", "vnd.kubernetes.protobuf")):
            for method, name, sent in (("POST", "", body), ("GET", "", None), ("PUT", "/bytes", body), ("PATCH", "/bytes", body),
                                       ("DELETE", "/bytes", None)):
                status, text = self.send(method, maps + name + suffix, sent, APPLY if method == "PATCH" else "application/json",
                                         headers={"Accept": "application/" + accept, **headers})
                self.assertLess(status, 500, f"{method} {suffix} {headers}: {text}")
        taint = bytes_field(5, bytes_field(1, b"\xff") + bytes_field(3, b"\xfe"))
        node = bytes_field(1, bytes_field(1, "n")) + bytes_field(2, taint + taint)
        self.expect(422, "POST", "/api/v1/nodes", b"k8s\0" + bytes_field(2, node), "application/vnd.kubernetes.protobuf",
                    headers={"Accept": "application/json"})

    def test_deep_json_in_an_annotation_is_ignored(self):
        path = "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers"
        for depth in (99, 120_000):
            self.expect(201, "POST", path, {
                "metadata": {"name": f"deep{depth}", "annotations": {
                    "autoscaling.alpha.kubernetes.io/behavior": '{"a":' + "[" * depth + "]" * depth + "}"}},
                "spec": {"maxReplicas": 1, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"}}})
            self.expect(200, "GET", f"{path}/deep{depth}")

    def define(self, kind, **schema):
        """Creates a CRD and returns the path of its objects."""
        plural = kind.lower() + "s"
        self.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", plural + ".example.org", spec={
            "group": "example.org", "scope": "Cluster", "names": {"plural": plural, "kind": kind},
            "versions": [{"name": "v1", "served": True, "storage": True,
                          "schema": {"openAPIV3Schema": {"type": "object", **schema}}}]})
        path = "/apis/example.org/v1/" + plural
        self.cluster.api().wait_for(path)
        return path

    def test_errors_and_defaults_do_not_multiply_a_request(self):
        owners = [{"name": str(i)} for i in range(40_000)]
        status = self.expect(422, "POST", CORE + "/configmaps", {"metadata": {"name": "x", "ownerReferences": owners}})
        self.assertEqual(len(status["details"]["causes"]), 1000)
        self.assertTrue(status["message"].endswith(", further errors are omitted]"))
        for kind, items, item, message in (
                ("Enum", {"type": "string", "enum": [f"{i:040}" for i in range(5000)]}, "a", "further errors are omitted"),
                ("Filled", {"type": "object", "properties": {"a": {"type": "string", "default": "x" * 100_000}}},
                 {}, "Too long")):
            path = self.define(kind, properties={"spec": {"type": "array", "items": items}})
            status = self.expect(422, "POST", path + "?dryRun=All", {
                "apiVersion": "example.org/v1", "kind": kind, "metadata": {"name": "x"}, "spec": [item] * 100_000})
            self.assertIn(message, status["message"])
            self.assertLess(len(status["message"]), 2 << 20)

    def test_many_old_errors_hide_no_new_one_and_block_no_deletion(self):
        path = self.define("Pile", properties={"spec": {"type": "array", "items": {"type": "integer"}}})
        pile = {"apiVersion": "example.org/v1", "kind": "Pile", "spec": [9] * 2000}
        self.expect(201, "POST", path, {**pile, "metadata": {"name": "p", "finalizers": ["example.org/keep"]}})
        self.expect(200, "PATCH", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/piles.example.org", [
            {"op": "add", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/spec/items/maximum", "value": 5}],
            "application/json-patch+json")
        merge = "application/merge-patch+json"
        self.expect(422, "PATCH", path + "/p", {"spec": [9] * 2001}, merge)
        self.expect(422, "PATCH", path + "/p", {"metadata": {"labels": {"a": "not valid"}}}, merge)
        self.expect(200, "DELETE", path + "/p")
        self.expect(200, "PATCH", path + "/p", {"metadata": {"finalizers": None}}, merge)
        self.expect(404, "GET", path + "/p")

    def test_protobuf_cannot_store_what_is_too_deep_to_read(self):
        for status, depth in ((200, 95), (400, 96)):
            name = f"deep{depth}"
            self.create(CORE + "/configmaps", name)
            fields = bytes_field(7, bytes_field(1, '{"f:a":' * depth + "{}" + "}" * depth))
            entry = bytes_field(1, "m") + bytes_field(2, "Update") + bytes_field(3, "v1") + bytes_field(6, "FieldsV1") + fields
            body = b"k8s\0" + bytes_field(2, bytes_field(1, bytes_field(1, name) + bytes_field(17, entry)))
            self.expect(status, "PUT", f"{CORE}/configmaps/{name}", body, "application/vnd.kubernetes.protobuf",
                        headers={"Accept": "application/json"})
            self.expect(200, "DELETE", f"{CORE}/configmaps/{name}")

    def test_the_deepest_custom_object_can_be_read_back(self):
        path = self.define("Well", **{"x-kubernetes-preserve-unknown-fields": True})
        deep = json.loads('{"a":' * 94 + "1" + "}" * 94)
        self.create(path, "w", apiVersion="example.org/v1", kind="Well", spec=deep)
        self.expect(422, "PATCH", path + "/w", {"spec": {"b": deep}}, "application/merge-patch+json")
        self.expect(200, "DELETE", path + "/w")


if __name__ == "__main__":
    main()
