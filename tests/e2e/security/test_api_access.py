"""Who may ask the Kubernetes API what, with TLS everywhere, as deploy/up starts it: real clients, and bad input of all sorts."""

import base64
import concurrent.futures
import json
import os
import tempfile
import time
from pathlib import Path

from tests.e2e.security.oidc_provider import Provider, encode
from tests.lib.api import CORE, Api
from tests.lib.api_server import WHO
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway, encoded
from tests.lib.pki import Authority, client_tls
from tests.lib.processes import ROOT, free_ports, main, pintle, temporary_directory

RBAC = "/apis/rbac.authorization.k8s.io/v1"
EXAMPLE = os.path.join(ROOT, "deploy", "examples", "my-app.yaml")


class AccessTest(ClusterTest):
    secure = True

    def pair(self, name, *more, kind="user"):
        """Makes a client's certificate and key, and returns their paths."""
        stem = f"{self.folder}/certs/{name}"
        if not os.path.exists(stem + ".crt"):
            pintle("certs", f"--keyring={self.cluster.keyring(0)}", f"--{kind}={name}", f"--out={self.folder}/certs", *more)
        return stem + ".crt", stem + ".key"

    def client(self, pair=None, token=None, member=0):
        return Api(self.cluster.api_url(member), client_tls(pair, self.cluster.administrator() + "-ca.crt"), token)

    def who(self, **how):
        """The username, or the status of the failure."""
        status, answer = self.client(**how).request("POST", WHO, {})
        return status if status != 201 else answer["status"]["userInfo"]["username"]


class Access(AccessTest):
    controllers = True

    def setUp(self):
        self.admin = self.cluster.api()

    def bind(self, user, role, namespace):
        self.admin.create(f"{RBAC}/namespaces/{namespace}/rolebindings", {
            "metadata": {"name": user}, "roleRef": {"kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "User", "name": user}]})

    def test_rights_that_are_given_count_at_once_on_every_member(self) -> None:
        self.admin.create("/api/v1/namespaces", {"metadata": {"name": "dev"}})
        self.admin.wait_for(RBAC + "/clusterroles/edit", lambda role: any(  # its rules are aggregated
            "configmaps" in rule["resources"] and "list" in rule["verbs"] for rule in role.get("rules") or []))
        path = "/api/v1/namespaces/dev/configmaps"
        for i in range(20):
            user = f"user{i}"
            second, third = (self.client(self.pair(user), member=member) for member in (1, 2))
            self.assertEqual(second.status(path), 403)
            self.bind(user, "edit", "dev")
            self.assertEqual(third.status(path), 200, user)
        status, answer = self.client(self.pair("user0")).request("GET", "/api/v1/secrets")
        self.assertEqual((status, answer["message"]),
                         (403, 'secrets is forbidden: User "user0" cannot list resource "secrets" in API group "" at the '
                               "cluster scope"))

    def test_the_example_runs_with_controllers_that_have_roles(self) -> None:
        self.cluster.kubectl("apply", "-f", EXAMPLE)
        wait_for("its pods", lambda: len(self.cluster.running_pods()) == 3)
        self.assertNotIn("orbidden", self.cluster.controllers.log())

    def test_nobody_comes_in_by_a_bad_credential(self) -> None:
        name = CORE + "/serviceaccounts"
        self.admin.create(name, {"metadata": {"name": "bob"}})
        token = self.admin.create(name + "/bob/token", {"spec": {}})["status"]["token"]
        head, claims, signature = token.split(".")
        bob = "system:serviceaccount:default:bob"
        self.assertEqual(self.who(token=token), bob)
        none = encode(b'{"alg":"none"}')
        hmac = encode(json.dumps({"alg": "HS256"}).encode())
        bad = [token[:-1], token[:len(token) // 2], token + "A", f"{head}.{claims}.", f"{none}.{claims}.",
               f"{none}.{claims}.{signature}", f"{hmac}.{claims}.{signature}", f"{head}..{signature}", "." * 5000,
               f"{head}.{encode(b'{}')}.{signature}", "A" * 20000, "..", "a b"]
        for each in bad:
            self.assertEqual(self.who(token=each), 401, each[:80])
        self.assertEqual(self.who(token=token, member=1), bob)
        self.admin.delete(name + "/bob")
        self.assertEqual(self.who(token=token, member=2), 401)

    def test_certificates_count_by_their_authority_and_their_time(self) -> None:
        self.assertEqual(self.who(pair=self.pair("ann")), "ann")
        stranger = Authority(tempfile.mkdtemp(dir=self.folder), "stranger")
        self.assertEqual(self.who(pair=stranger.sign("ann", "ann")), 401)
        self.assertEqual(self.who(pair=self.pair("backup", kind="etcd-client")), 401, "it opens etcd's port, and no more")
        own = json.loads(Path(self.cluster.keyring(0)).read_text())["kubernetes-authority"]
        Path(stranger.path("ca.pem")).write_text(own["certificate"])
        Path(stranger.path("ca.key")).write_text(own["key"])
        self.assertEqual(self.who(pair=stranger.sign("ann", "ann")), "ann")
        self.assertEqual(self.who(pair=stranger.sign("late", "late", days=-1)), 401)

    def test_a_users_certificate_opens_no_etcd(self) -> None:
        def read(pair):
            return Gateway(self.cluster.client_url(0), client_tls(pair)).request("kv/range", {"key": encoded("a")})
        status, reason = read(self.pair("boss", "--group=system:masters"))
        self.assertEqual(status, 0, reason)
        self.assertEqual(read(self.pair("backup", kind="etcd-client"))[0], 200)

    def test_who_claims_to_come_from_a_proxy_is_nobody(self) -> None:
        for headers in ({"X-Remote-User": "admin", "X-Remote-Group": "system:masters"},
                        {"X-Forwarded-User": "admin"}, {"Authorization": "Basic YWRtaW46YWRtaW4="}):
            self.assertEqual(self.client().request("GET", "/api/v1/namespaces", headers=headers)[0], 403, headers)
        self.assertEqual(self.client().request("GET", "/api/v1/namespaces", headers={"Impersonate-User": "admin"})[0], 403)

    def test_no_spelling_of_a_path_gets_around_a_role(self) -> None:
        self.admin.create(RBAC + "/clusterroles", {"metadata": {"name": "maps"}, "rules": [
            {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list"]}]})
        self.bind("eve", "maps", "default")
        self.admin.create(CORE + "/secrets", {"metadata": {"name": "s"}, "stringData": {"a": "pa55word"}})
        eve, maps = self.client(self.pair("eve")), CORE + "/configmaps"
        self.assertEqual(eve.status(maps), 200)
        for path in ("/api/v1/namespaces/default/secrets", maps + "/../secrets", maps + "/..%2fsecrets/s",
                     maps + "/%2e%2e/secrets/s", "/api/v1/namespaces/default%2fsecrets/configmaps/s", "//api/v1/secrets",
                     "/api//v1/secrets", "/api/v1/namespaces/default//secrets", "/./api/v1/namespaces/default/secrets/s",
                     "/api/v1/namespaces/default/SECRETS", "/api/v1/watch/namespaces/default/secrets", "/apis/v1/secrets",
                     "/api/v1/namespaces/default/secrets%00", "/api/v1/secrets?namespace=default", maps + "%3f/secrets"):
            for method in ("GET", "HEAD"):
                response = eve.response(method, path)
                self.assertIn(response.status, (301, 400, 403, 404, 405), path)
                self.assertNotRegex(response.text, "pa55word|" + encoded("pa55word"))

    def test_anonymous_users_ask_for_health_and_version_alone(self) -> None:
        for path in ("/healthz", "/livez", "/readyz", "/version"):
            self.assertEqual(self.client().status(path), 200, path)
        for path in ("/", "/api", "/apis", "/api/v1", "/openapi/v2", "/metrics", "/api/v1/namespaces", "/openid/v1/jwks"):
            self.assertEqual(self.client().status(path), 403, path)


class BeforeTheFirstToken(AccessTest):
    def test_every_member_publishes_the_key_that_will_sign_it(self) -> None:
        members = [self.cluster.api(member) for member in range(3)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            published = list(pool.map(lambda api: api.get("/openid/v1/jwks"), members))
        self.assertEqual(published, [published[0]] * 3)
        self.assertIn("jwks_uri", members[0].get("/.well-known/openid-configuration"))
        members[0].create(CORE + "/serviceaccounts", {"metadata": {"name": "first"}})
        token = members[0].create(CORE + "/serviceaccounts/first/token", {"spec": {}})["status"]["token"]
        header = json.loads(base64.urlsafe_b64decode(token.split(".")[0] + "=="))
        self.assertEqual([key["kid"] for key in published[0]["keys"]], [header["kid"]])


class Provided(AccessTest):
    """Users of an OpenID Connect provider."""
    members = 1

    @classmethod
    def setUpClass(cls) -> None:
        cls.provider = Provider(temporary_directory(cls.addClassCleanup), free_ports(1)[0])
        cls.addClassCleanup(cls.provider.close)
        cls.provider.add_key("first")
        cls.extra = (f"--api-oidc-issuer-url={cls.provider.url}", "--api-oidc-client-id=kubernetes",
                     f"--api-oidc-ca-file={cls.provider.authority.ca}", "--api-oidc-username-claim=email",
                     "--api-oidc-groups-claim=teams")
        super().setUpClass()

    def token(self, key, **claims):
        return self.provider.token(key, email="ann@example.com", **claims)

    def test_its_tokens_name_users(self) -> None:
        status, answer = self.client(token=self.token("first", teams=["dev"])).request("POST", WHO, {})
        self.assertEqual(status, 201)
        self.assertEqual(answer["status"]["userInfo"],
                         {"username": "ann@example.com", "groups": ["dev", "system:authenticated"]})
        self.assertEqual(self.who(token=self.token("first", aud="other")), 401)
        self.assertEqual(self.who(token=self.token("first", exp=1)), 401)
        self.assertEqual(self.who(token=self.token("first", iss="https://localhost:1")), 401)

    def test_a_new_key_is_fetched_when_a_token_has_it(self) -> None:
        self.provider.add_key("second")
        wait_for("the new key", lambda: self.who(token=self.token("second")) == "ann@example.com")
        asked = self.provider.asked
        self.provider.add_key("third")
        self.provider.keys.remove("third")
        signed = self.token("third")
        tokens = [f"{signed[:-4]}{i:03}A" for i in range(50)]  # distinct, since a miss is remembered
        start = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(len(tokens)) as pool:
            self.assertEqual(set(pool.map(lambda token: self.who(token=token), tokens)), {401})
        self.assertLessEqual(self.provider.asked - asked, 2 * (time.monotonic() - start + 2), "two documents a second at most")


if __name__ == "__main__":
    main()
