"""The kinds that Kubernetes 1.37 serves by default and 1.36 does not, with their admission and authorization.

kube-apiserver 1.36 passes too (PINTLE_APISERVER): the flags below switch on its beta versions."""

import base64
import datetime
import unittest
from pathlib import Path

from tests.lib.api import BINDINGS, CORE, CRDS, box_crd
from tests.lib.api_server import UPSTREAM, ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.pki import certificate_request, openssl
from tests.lib.processes import main
from tests.lib.protobuf import bytes_field, number_field

GATES = "ClusterTrustBundle ClusterTrustBundleProjection PodCertificateRequest DRADeviceTaintRules StorageVersionMigrator".split()
BETAS = {"certificates": "v1beta1", "resource": "v1beta2", "storagemigration": "v1beta1"}
CERTIFICATES, RESOURCE, MIGRATION = (f"/apis/{group}.k8s.io/{beta if UPSTREAM else 'v1'}/" for group, beta in BETAS.items())
BUNDLES, REQUESTS = CERTIFICATES + "clustertrustbundles", CERTIFICATES + "namespaces/default/podcertificaterequests"
SIGNER = "example.com/signer"


def named(name, **fields):
    return {"metadata": {"name": name}, **fields}


def resource_slice(**device):
    return named("a", spec={"driver": "d.example.com", "allNodes": True, "pool": {"name": "p", "resourceSliceCount": 1},
                            "devices": [{"name": "d", **device}]})


def condition(kind):
    return {"type": kind, "status": "True", "reason": "Test", "message": "", "lastTransitionTime": "2030-01-01T00:00:00Z"}


class NewestKinds(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.api = cls.enterClassContext(ApiServer())
        cls.api.start("--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction",
                      "--feature-gates=" + ",".join(gate + "=true" for gate in GATES),
                      "--runtime-config=" + ",".join(f"{group}.k8s.io/{beta}=true" for group, beta in BETAS.items()))

    def code(self, method, path, body=None, token="admin", node=None):
        headers = {"Impersonate-User": "system:node:" + node, "Impersonate-Group": "system:nodes"} if node else None
        return self.api.request(method, path, body, token, headers=headers)[0]

    def names(self, path):
        return [each["metadata"]["name"] for each in self.api.request("GET", path)[1]["items"]]

    def allow_jane(self, verb, resource, *names):
        name = f"{verb}-{resource.replace('/', '-')}"
        self.api.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", named(name, rules=[
            {"apiGroups": ["certificates.k8s.io"], "resources": [resource], "verbs": [verb], "resourceNames": names}]))
        self.api.create(BINDINGS, named(name, roleRef={"kind": "ClusterRole", "name": name},
                                        subjects=[{"kind": "User", "name": "jane"}]))

    def openssl(self, command):
        return openssl(*command.split(), cwd=self.api.directory)

    def test_a_trust_bundle_of_a_signer_needs_attest(self):
        anchor, leaf = Path(self.api.users.ca).read_text(), Path(self.api.certificate).read_text()
        bundle = named("example.com:signer:a", spec={"signerName": SIGNER, "trustBundle": anchor})
        for name, signer, pem in (("a", SIGNER, anchor), ("a:b", "", anchor), ("a", "", leaf), ("a", "", anchor * 2),
                                  ("a", "", "")):
            self.assertEqual(self.code("POST", BUNDLES, named(name, spec={"signerName": signer, "trustBundle": pem})), 422)
        self.allow_jane("create", "clustertrustbundles")
        wait_for("the role", lambda: self.code("POST", BUNDLES, named("plain", spec={"trustBundle": anchor}), "jane") == 201)
        self.assertEqual(self.code("POST", BUNDLES, bundle, "jane"), 403)
        self.allow_jane("attest", "signers", "example.com/*")
        wait_for("the role", lambda: self.code("POST", BUNDLES, bundle, "jane") == 201)
        self.assertEqual(self.names(f"{BUNDLES}?fieldSelector=spec.signerName={SIGNER}"), ["example.com:signer:a"])
        self.assertEqual(self.code("PATCH", BUNDLES + "/plain", {"spec": {"signerName": SIGNER}}), 422)
        self.assertEqual([self.code("GET", BUNDLES, node="n"), self.code("GET", BUNDLES, token="bob")], [200, 403])

    def request_of_a_new_pod(self):
        node = self.api.create("/api/v1/nodes", named("n"))
        account = self.api.create(CORE + "/serviceaccounts", named("app"))
        pod = self.api.create(CORE + "/pods", named("p", spec={
            "nodeName": "n", "serviceAccountName": "app", "containers": [{"name": "c", "image": "i"}],
            "volumes": [{"name": "v", "projected": {"sources": [{"podCertificate": {
                "signerName": SIGNER, "keyType": "ECDSAP256", "credentialBundlePath": "bundle"}}]}}]}))
        self.api.write("pod.csr", certificate_request("/CN=p", self.api.directory + "/pod.key").decode())
        stub = base64.b64encode(self.openssl("req -in pod.csr -outform DER")).decode()
        spec = {"signerName": SIGNER, "stubPKCS10Request": stub}
        for prefix, each in (("node", node), ("serviceAccount", account), ("pod", pod)):
            spec |= {prefix + "Name": each["metadata"]["name"], prefix + "UID": each["metadata"]["uid"]}
        return spec

    def issued_status(self):
        self.openssl("x509 -req -in pod.csr -key pod.key -days 1 -out pod.crt")
        start, end = (datetime.datetime.strptime(line.partition("=")[2], "%b %d %H:%M:%S %Y GMT")
                      for line in self.openssl("x509 -in pod.crt -noout -dates").decode().splitlines())
        times = {"notBefore": start, "beginRefreshAt": start + (end - start) / 2, "notAfter": end}
        return {"conditions": [condition("Issued")], "certificateChain": Path(self.api.directory, "pod.crt").read_text(),
                **{name: time.isoformat() + "Z" for name, time in times.items()}}

    def test_a_node_requests_certificates_for_its_pods_and_a_signer_decides_once(self):
        spec = self.request_of_a_new_pod()
        wait_for("the request", lambda: self.code("POST", REQUESTS, named("r", spec=spec), node="n") == 201)
        other = {"nodeName": "other", "nodeUID": self.api.create("/api/v1/nodes", named("other"))["metadata"]["uid"]}
        for node, change, status in (("other", {}, 403), ("other", other, 403), ("n", {"podUID": "x"}, 500),
                                     ("n", {"serviceAccountName": "default"}, 403), ("n", {"stubPKCS10Request": "MQ=="}, 422),
                                     ("n", {"maxExpirationSeconds": 60}, 422)):
            self.assertEqual(self.code("POST", REQUESTS, named("bad", spec=spec | change), node=node), status, change)
        if not UPSTREAM:  # 1.36 lets a node name any signer
            self.assertEqual(self.code("POST", REQUESTS, named("bad", spec=spec | {"signerName": "a.example/b"}), node="n"), 403)
        wait_for("the node's access", lambda: self.code("GET", REQUESTS + "/r", node="n") == 200)
        for path, node, status in (("/r", "other", 403), ("", "n", 403), ("?fieldSelector=spec.nodeName=n", "n", 200)):
            self.assertEqual(self.code("GET", REQUESTS + path, node=node), status, path)

        issued = self.issued_status()

        def decide(token="jane", **change):
            return self.api.request("PATCH", REQUESTS + "/r/status", {"status": issued | change}, token)
        self.allow_jane("patch", "podcertificaterequests/status")
        wait_for("the role", lambda: "is not permitted" in decide()[1].get("message", ""))
        for change in ({"certificateChain": Path(self.api.certificate).read_text()}, {"beginRefreshAt": issued["notAfter"]},
                       {"conditions": [condition("Denied")]}, {"notBefore": None}):
            self.assertEqual(decide("admin", **change)[0], 422, change)
        self.allow_jane("sign", "signers", SIGNER)
        self.assertEqual(wait_for("the role", lambda: decide()[1].get("spec"))["maxExpirationSeconds"], 86400)
        self.assertIn("immutable", decide(conditions=[condition("Failed")])[1]["message"])

    @pintle_only
    def test_a_pod_keeps_what_an_update_omits(self):
        path = CORE + "/pods/shared"
        manifest = named("shared", spec={"resources": {"limits": {"cpu": "1"}}, "containers": [{"name": "c", "image": "i"}],
                                         "resourceClaims": [{"name": "a", "resourceClaimTemplateName": "t"}]})
        spec = self.api.create(CORE + "/pods", manifest)["spec"]
        self.assertEqual(self.api.request("PUT", path, named("shared", spec=spec | manifest["spec"]))[1]["spec"], spec)
        resized = self.api.request("PATCH", path + "/resize", {"spec": {"resources": {
            "limits": {"cpu": "2", "memory": "1Gi"}}}})[1]
        self.assertEqual(resized["spec"]["resources"]["requests"], {"cpu": "1", "memory": "1Gi"})
        statuses = [{"name": "a", "resourceClaimName": "c"}]
        for sent, kept in ((statuses, statuses), (None, statuses), ([], None)):
            status = self.api.request("PATCH", path + "/status", {"status": {"resourceClaimStatuses": sent}})[1]["status"]
            self.assertEqual(status.get("resourceClaimStatuses"), kept)

    def test_a_taint_is_dated_again_when_its_effect_changes(self):
        rules, long_ago = RESOURCE + "devicetaintrules", "2020-01-01T00:00:00Z"
        self.assertEqual(self.code("POST", rules, named("a", spec={"taint": {"key": "k", "effect": "Sometimes"}})), 422)
        self.api.create(rules, named("a", spec={"deviceSelector": {"driver": "d.example.com"},
                                                "taint": {"key": "k", "effect": "None", "timeAdded": long_ago}}))
        changed = self.api.request("PATCH", rules + "/a", {"spec": {"taint": {"effect": "NoExecute"}}})[1]
        self.assertGreater(changed["spec"]["taint"]["timeAdded"], long_ago)
        self.assertEqual(changed["metadata"]["generation"], 2)
        self.assertEqual(self.code("PATCH", rules + "/a/status", {"status": {"conditions": [condition("Evicting")]}}), 200)
        self.assertEqual(self.api.status(rules, headers={"Impersonate-User": "system:kube-scheduler"}), 200)

    def test_a_migration_ends_once(self):
        migrations = MIGRATION + "storageversionmigrations"
        self.assertEqual(self.code("POST", migrations, named("a", spec={"resource": {"group": "apps"}})), 422)
        self.api.create(migrations, named("a", spec={"resource": {"group": "", "resource": "secrets"}}))
        self.assertEqual(self.code("PATCH", migrations + "/a", {"spec": {"resource": {"resource": "pods"}}}), 422)
        for kind, status in (("Succeeded", 200), ("Failed", 422)):
            self.assertEqual(self.code("PATCH", migrations + "/a/status", {"status": {"conditions": [condition(kind)]}}), status)

    @pintle_only
    def test_a_node_that_the_newest_release_stored_can_be_updated(self):
        node = bytes_field(1, bytes_field(1, "stored")) + bytes_field(3, bytes_field(7, number_field(12, 0)))
        value = b"k8s\0" + bytes_field(1, bytes_field(1, "v1") + bytes_field(2, "Node")) + bytes_field(2, node)
        self.api.gateway.put("/registry/minions/stored", value)
        status, updated = self.api.request("PATCH", "/api/v1/nodes/stored/status", {"status": {"phase": "Running"}})
        self.assertEqual(status, 200, updated)
        self.assertIs(updated["status"]["nodeInfo"]["runningInUserNamespace"], False)

    @pintle_only
    def test_a_container_may_report_any_linux_user(self):
        self.api.create(CORE + "/pods", named("user", spec={"containers": [{"name": "c", "image": "i"}]}))
        for uid, status in ((2**32 - 1, 200), (2**32, 422)):
            self.assertEqual(self.code("PATCH", CORE + "/pods/user/status", {"status": {"containerStatuses": [
                {"name": "c", "user": {"linux": {"uid": uid, "gid": 0}}}]}}), status)

    def test_the_taints_of_a_device_are_dated(self):
        slices, long_ago = RESOURCE + "resourceslices", "2020-01-01T00:00:00Z"
        body = resource_slice(taints=[{"key": "old", "effect": "NoExecute", "timeAdded": long_ago},
                                      {"key": "new", "effect": "NoExecute"}])
        for stored in (self.api.create(slices, body), self.api.request("PATCH", slices + "/a", body)[1]):
            old, new = (taint.get("timeAdded", "") for taint in stored["spec"]["devices"][0]["taints"])
            self.assertEqual(old, long_ago)
            self.assertGreater(new, long_ago)

    @pintle_only
    def test_a_request_policy_fits_its_capacity(self):
        def code(**policy):
            body = resource_slice(allowMultipleAllocations=True, capacity={
                "memory": {"value": "8", "requestPolicy": {"default": "2", **policy}}})
            return self.code("POST", RESOURCE + "resourceslices?dryRun=All", body | named("policy"))
        for valid in ({"min": "2"}, {"min": "2", "max": "8", "step": "3"}, {"min": 0, "step": "500m"}):
            self.assertEqual(code(validRange=valid), 201, valid)
        for invalid in ({"min": "2", "step": "0"}, {"max": "4"}, {"min": "3"}, {"min": "0", "max": "1"}, {"min": "2", "max": "9"},
                        {"min": "1", "step": "2"}, {"min": "2", "step": "7"}, {"min": "2", "max": "7", "step": "2"}):
            self.assertEqual(code(validRange=invalid), 422, invalid)
        self.assertEqual([code(validValues=[*each]) for each in ("", "128", "21", "22", "29", "13")], 2 * [201] + 4 * [422])
        self.assertEqual([code(validValues=["2"], validRange={"min": "2"}), code(validValues=["2"], default=None)], [422, 422])

    @pintle_only
    def test_a_binding_leaves_a_valid_pod(self):
        self.api.create(CORE + "/pods", named("bound", spec={"containers": [{"name": "c", "image": "i"}]}))
        cases = (("n", "a"), ("Not a node", "a"), ("n", "not a key"), ("n", "kubernetes.io/config.mirror"),
                 ("n", "container.apparmor.security.beta.kubernetes.io/c"))
        self.assertEqual([self.code("POST", CORE + "/pods/bound/binding?dryRun=All", {
            "metadata": {"annotations": {key: "unconfined"}}, "target": {"name": node}}) for node, key in cases],
            [201] + 4 * [422])

    @pintle_only
    def test_a_rule_on_the_name_is_estimated_by_the_longest_name(self):
        crd = box_crd("color")
        for field, status in (("metadata.name", 201), ("metadata.generateName", 201), ("spec.color", 422)):
            crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["x-kubernetes-validations"] = [
                {"rule": f"!format.dns1123Label().validate(self.{field}).hasValue()"}]
            self.assertEqual(self.code("POST", CRDS + "?dryRun=All", crd), status, field)


if __name__ == "__main__":
    main()
