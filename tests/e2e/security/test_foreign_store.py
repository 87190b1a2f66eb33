"""A member whose API only its keyring implies writes nothing into the store of a kube-apiserver. Runs in a network namespace,
because a keyring implies the default ports."""

import unittest

from tests.lib import http1
from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway, encoded
from tests.lib.machines import NETWORK, can_make_them, enter
from tests.lib.member import wait_ready
from tests.lib.pki import issued_tls
from tests.lib.processes import BINARY, Process, main, pintle, temporary_directory
from tests.lib.protobuf import bytes_field

HOST = NETWORK + "254"
ETCD, API = f"https://{HOST}:2379", f"https://{HOST}:6443"
ANNOUNCEMENT = f"/registry/masterleases/{HOST}:6443"
NAMESPACES = "/api/v1/namespaces"


def upstream_value(kind, name):
    return (b"k8s\0" + bytes_field(1, bytes_field(1, b"v1") + bytes_field(2, kind.encode()))
            + bytes_field(2, bytes_field(1, bytes_field(1, name.encode()))))


@unittest.skipUnless(can_make_them(), "needs root and network namespaces")
class ForeignStoreTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        enter()

    def setUp(self):
        self.directory = temporary_directory(self.addCleanup)
        self.keyring = f"--keyring={self.directory}/m1.keyring"
        for flags in (["m1=" + HOST], [self.keyring, "--etcd-client=client"],
                      [self.keyring, "--user=admin", "--group=system:masters"]):
            pintle("certs", *flags, cwd=self.directory)
        self.store = Gateway(ETCD, issued_tls(self.directory + "/client"))
        self.member = Process("m1", self.directory, [])
        self.addCleanup(self.member.stop)
        self.restart()

    def restart(self, *flags):
        self.member.stop()
        self.member.arguments = [BINARY, self.keyring, f"--data-dir={self.directory}/data", *flags]
        self.member.start()
        wait_ready(self.member, ETCD, tls=self.store.tls)

    def api(self, path, method="GET", body=None):
        return http1.request(method, API + path, body, tls=issued_tls(self.directory + "/admin"))

    def revision(self):
        return self.store.must("kv/range", {"key": encoded("k")})["header"]["revision"]

    def assert_left_alone(self):
        before = self.revision()
        for _ in ("as it runs", "after a restart"):
            for path in ("/readyz", "/metrics", "/apis"):
                self.assertNotEqual(http1.get(API + path).status, 200)
            self.assertEqual(self.api("/readyz").status, 500)
            response = self.api(NAMESPACES, "POST", {"metadata": {"name": "new"}})
            self.assertEqual(response.status, 503)
            self.assertIn("set api-enabled to true", response.text)
            self.restart()
        self.assertEqual(self.revision(), before)

    def test_objects_are_left_alone_until_the_api_is_asked_for(self):
        self.store.put("/registry/namespaces/default", upstream_value("Namespace", "default"))
        self.assert_left_alone()
        self.restart("--api-enabled=true")
        wait_for("the member's address", lambda: self.store.get(ANNOUNCEMENT))
        self.restart()  # The store is now the members' own.
        self.assertEqual(self.api(NAMESPACES, "POST", {"metadata": {"name": "new"}}).status, 201)

    def test_a_listen_url_asks_for_the_api(self):
        self.store.put("/registry/namespaces/default", upstream_value("Namespace", "default"))
        self.restart("--api-listen-url=" + API)
        self.assertEqual(self.api(NAMESPACES + "/kube-public").status, 200)

    def test_a_kube_apiserver_that_has_only_begun(self):
        self.store.put("/registry/ranges/serviceips", upstream_value("RangeAllocation", ""))
        self.assert_left_alone()

    def test_a_kube_apiserver_with_another_prefix(self):
        for key in ("/a", "/a/b", "/b/c"):
            self.store.put(key, "v")
        self.store.put("/tenants/a/apiregistration.k8s.io/apiservices/v1.", '{"kind":"APIService"}')
        self.store.put("/tenants/a/namespaces/default", upstream_value("Namespace", "default"))
        self.assert_left_alone()

    def test_an_anonymous_probe_writes_nothing(self):
        for path, status in (("/readyz", 200), ("/livez", 200), ("/version", 200), ("/api", 403), (NAMESPACES, 403)):
            self.assertEqual(http1.get(API + path).status, status, path)
        self.assertEqual(self.revision(), "1")

    def test_a_kube_apiserver_that_has_stopped_keeps_the_service(self):
        self.assertEqual(self.api("/readyz").status, 200)
        wait_for("the member's address", lambda: self.store.get(ANNOUNCEMENT))
        endpoints, value = "/registry/services/endpoints/default/kubernetes", upstream_value("Endpoints", "kubernetes")
        self.store.put("/registry/masterleases/10.0.0.9", upstream_value("Endpoints", ""))
        self.member.wait_for_log("a kube-apiserver uses this store")
        self.store.put(endpoints, value)
        self.store.must("kv/deleterange", {"key": encoded("/registry/masterleases/10.0.0.9")})
        self.restart()
        self.assertEqual(self.api(NAMESPACES, "POST", {"metadata": {"name": "new"}}).status, 201)
        wait_for("the member's address to expire", lambda: self.store.get(ANNOUNCEMENT) is None)
        self.assertEqual(self.store.get(endpoints), value)

    def test_a_control_plane_yields_the_service_to_a_kube_apiserver_that_comes_later(self):
        self.store.put("/app/namespaces/default", "not an API server's")
        self.assertEqual(self.api("/readyz").status, 200)
        wait_for("the member's address", lambda: self.store.get(ANNOUNCEMENT))
        self.store.put("/registry/masterleases/10.0.0.9", upstream_value("Endpoints", ""))
        self.member.wait_for_log("a kube-apiserver uses this store")
        binding = "/registry/clusterrolebindings/pintle:kubelet-client"
        self.assertEqual(self.store.must("kv/deleterange", {"key": encoded(binding)})["deleted"], "1")
        wait_for("the member's address to expire", lambda: self.store.get(ANNOUNCEMENT) is None)
        self.restart()
        self.assertEqual(self.api(NAMESPACES, "POST", {"metadata": {"name": "new"}}).status, 201)
        self.assertEqual((self.store.get(binding), self.store.get(ANNOUNCEMENT)), (None, None))


if __name__ == "__main__":
    main()
