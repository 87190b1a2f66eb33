"""Who may ask the Kubernetes API what, with TLS everywhere, as deploy/up starts it: real clients, and bad input of all sorts."""

import concurrent.futures
import http.client
import json
import os
import ssl
import subprocess
import tempfile
import time
import unittest

from tests.e2e.harness import ROOT, ClusterTest, deploy, main
from tests.e2e.security.oidc_provider import Provider, encode
from tests.e2e.tls_cluster import Authority

WHO = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
EXAMPLE = os.path.join(ROOT, "deploy", "examples", "my-app.yaml")


class SecureCluster(deploy.Cluster):
    def __init__(self, *arguments: object, **options: object) -> None:
        super().__init__(*arguments, secure=True, **options)  # type: ignore[arg-type]


class AccessTest(ClusterTest):
    cluster_type = SecureCluster

    def certs(self, kind: str, name: str, *more: str) -> str:
        """Makes a client's files; their common beginning."""
        stem = f"{self.cluster.folder}/certs/{name}"
        if not os.path.exists(stem + ".crt"):
            subprocess.run([deploy.BINARY, "certs", f"--keyring={self.cluster.keyring(0)}", f"--{kind}={name}",
                            f"--out={self.cluster.folder}/certs", *more], check=True, capture_output=True)
        return stem

    def ask(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None,
            pair: tuple[str, str] | None = None, member: int = 0) -> tuple[int, dict]:
        context = ssl.create_default_context(cafile=self.certs("user", "somebody") + "-ca.crt")
        if pair is not None:
            context.load_cert_chain(*pair)
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.layout["api"][member], context=context, timeout=60)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Content-Type": "application/json", **(headers or {})})
            answer = connection.getresponse()
            text = answer.read()
            return answer.status, json.loads(text) if text.startswith(b"{") else {}
        finally:
            connection.close()

    def who(self, **how: object) -> str:
        status, answer = self.ask("POST", WHO, {}, **how)  # type: ignore[arg-type]
        return str(status) if status != 201 else answer["status"]["userInfo"]["username"]

    def pair(self, name: str, *more: str) -> tuple[str, str]:
        stem = self.certs("user", name, *more)
        return stem + ".crt", stem + ".key"


class Access(AccessTest):
    controllers = True

    def test_rights_that_are_given_count_at_once_on_every_member(self) -> None:
        self.cluster.kubectl("create", "namespace", "dev")
        path = "/api/v1/namespaces/dev/configmaps"
        for i in range(20):
            user = f"user{i}"
            self.assertEqual(self.ask("GET", path, pair=self.pair(user), member=1)[0], 403)
            self.cluster.kubectl("create", "rolebinding", user, "--clusterrole=edit", f"--user={user}", "-n", "dev", member=0)
            self.assertEqual(self.ask("GET", path, pair=self.pair(user), member=2)[0], 200, user)
        status, answer = self.ask("GET", "/api/v1/secrets", pair=self.pair("user0"))
        self.assertEqual((status, answer["message"]),
                         (403, 'secrets is forbidden: User "user0" cannot list resource "secrets" in API group "" at the '
                               "cluster scope"))

    def test_the_example_runs_with_controllers_that_have_roles(self) -> None:
        self.cluster.kubectl("apply", "-f", EXAMPLE)
        self.eventually("its pods", lambda: len(self.cluster.running_pods()) == 3)
        with open(self.cluster.controllers.log_file, encoding="utf-8") as log:
            self.assertNotIn("orbidden", log.read())

    def test_nobody_comes_in_by_a_bad_credential(self) -> None:
        name = "/api/v1/namespaces/default/serviceaccounts"
        admin = self.pair("boss", "--group=system:masters")
        self.assertEqual(self.ask("POST", name, {"metadata": {"name": "bob"}}, pair=admin)[0], 201)
        token = self.ask("POST", name + "/bob/token", {"spec": {}}, pair=admin)[1]["status"]["token"]
        head, claims, signature = token.split(".")
        bob = "system:serviceaccount:default:bob"
        self.assertEqual(self.who(headers={"Authorization": "Bearer " + token}), bob)
        none = encode(b'{"alg":"none"}')
        hmac = encode(json.dumps({"alg": "HS256"}).encode())
        bad = [token[:-1], token[:len(token) // 2], token + "A", f"{head}.{claims}.", f"{none}.{claims}.",
               f"{none}.{claims}.{signature}", f"{hmac}.{claims}.{signature}", f"{head}..{signature}", "." * 5000,
               f"{head}.{encode(b'{}')}.{signature}", "A" * 20000, "..", "a b"]
        for each in bad:
            began = time.monotonic()
            self.assertEqual(self.who(headers={"Authorization": "Bearer " + each}), "401", each[:80])
            self.assertLess(time.monotonic() - began, 2)
        self.assertEqual(self.who(headers={"Authorization": "Bearer " + token}, member=1), bob)
        self.ask("DELETE", name + "/bob", pair=admin)
        self.assertEqual(self.who(headers={"Authorization": "Bearer " + token}, member=2), "401")

    def test_certificates_count_by_their_authority_and_their_time(self) -> None:
        self.assertEqual(self.who(pair=self.pair("ann")), "ann")
        stranger = Authority(tempfile.mkdtemp(dir=self.folder), "stranger")
        self.assertEqual(self.who(pair=stranger.sign("ann", "ann")), "401")
        etcd = self.certs("etcd-client", "backup")
        self.assertEqual(self.who(pair=(etcd + ".crt", etcd + ".key")), "401", "it opens etcd's port, and no more")
        with open(self.cluster.keyring(0), encoding="utf-8") as file:
            own = json.load(file)["kubernetes-authority"]
        with open(stranger.path("ca.pem"), "w", encoding="ascii") as file:
            file.write(own["certificate"])
        with open(stranger.path("ca.key"), "w", encoding="ascii") as file:
            file.write(own["key"])
        self.assertEqual(self.who(pair=stranger.sign("ann", "ann")), "ann")
        self.assertEqual(self.who(pair=stranger.sign("late", "late", days=-1)), "401")

    def test_a_users_certificate_opens_no_etcd(self) -> None:
        certificate, key = self.pair("boss", "--group=system:masters")
        done = self.cluster.etcdctl("--command-timeout=1s", f"--cert={certificate}", f"--key={key}", "get", "a", check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(self.cluster.etcdctl("get", "a").returncode, 0)

    def test_who_claims_to_come_from_a_proxy_is_nobody(self) -> None:
        for headers in ({"X-Remote-User": "admin", "X-Remote-Group": "system:masters"},
                        {"X-Forwarded-User": "admin"}, {"Authorization": "Basic YWRtaW46YWRtaW4="}):
            self.assertEqual(self.ask("GET", "/api/v1/namespaces", headers=headers)[0], 403, headers)
        self.assertEqual(self.ask("GET", "/api/v1/namespaces", headers={"Impersonate-User": "admin"})[0], 403)

    def test_no_spelling_of_a_path_gets_around_a_role(self) -> None:
        self.cluster.kubectl("create", "clusterrole", "maps", "--verb=get,list", "--resource=configmaps")
        self.cluster.kubectl("create", "rolebinding", "eve", "--clusterrole=maps", "--user=eve", "-n", "default")
        self.cluster.kubectl("create", "secret", "generic", "s", "--from-literal=a=pa55word", "-n", "default")
        maps = "/api/v1/namespaces/default/configmaps"
        self.assertEqual(self.ask("GET", maps, pair=self.pair("eve"))[0], 200)
        for path in ("/api/v1/namespaces/default/secrets", maps + "/../secrets", maps + "/..%2fsecrets/s",
                     maps + "/%2e%2e/secrets/s", "/api/v1/namespaces/default%2fsecrets/configmaps/s", "//api/v1/secrets",
                     "/api//v1/secrets", "/api/v1/namespaces/default//secrets", "/./api/v1/namespaces/default/secrets/s",
                     "/api/v1/namespaces/default/SECRETS", "/api/v1/watch/namespaces/default/secrets", "/apis/v1/secrets",
                     "/api/v1/namespaces/default/secrets%00", "/api/v1/secrets?namespace=default", maps + "%3f/secrets"):
            for method in ("GET", "HEAD"):
                status, answer = self.ask(method, path, pair=self.pair("eve"))
                self.assertIn(status, (301, 400, 403, 404, 405), path)
                self.assertNotIn("pa55word", json.dumps(answer))

    def test_anonymous_users_ask_for_health_and_version_alone(self) -> None:
        for path in ("/healthz", "/livez", "/readyz", "/version"):
            self.assertEqual(self.ask("GET", path)[0], 200, path)
        for path in ("/", "/api", "/apis", "/api/v1", "/openapi/v2", "/metrics", "/api/v1/namespaces", "/openid/v1/jwks"):
            self.assertEqual(self.ask("GET", path)[0], 403, path)


class Provided(AccessTest):
    """Users of an OpenID Connect provider."""
    members = 1

    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.mkdtemp(prefix="pintle-e2e-")
        cls.provider = Provider(folder, deploy.free_ports(1)[0])
        cls.addClassCleanup(cls.provider.close)
        cls.provider.add_key("first")
        cls.extra = (f"--api-oidc-issuer-url={cls.provider.url}", "--api-oidc-client-id=kubernetes",
                     f"--api-oidc-ca-file={cls.provider.authority.ca}", "--api-oidc-username-claim=email",
                     "--api-oidc-groups-claim=teams")
        super().setUpClass()

    def bearer(self, *key: str, **claims: object) -> dict[str, str]:
        return {"Authorization": "Bearer " + self.provider.token(*key, email="ann@example.com", **claims)}

    def test_its_tokens_name_users(self) -> None:
        status, answer = self.ask("POST", WHO, {}, headers=self.bearer("first", teams=["dev"]))
        self.assertEqual(status, 201)
        self.assertEqual(answer["status"]["userInfo"],
                         {"username": "ann@example.com", "groups": ["dev", "system:authenticated"]})
        self.assertEqual(self.who(headers=self.bearer("first", aud="other")), "401")
        self.assertEqual(self.who(headers=self.bearer("first", exp=1)), "401")
        self.assertEqual(self.who(headers=self.bearer("first", iss="https://localhost:1")), "401")

    def test_a_new_key_is_fetched_when_a_token_has_it(self) -> None:
        self.provider.add_key("second")
        self.eventually("the new key", lambda: self.who(headers=self.bearer("second")) == "ann@example.com", 20)
        asked = self.provider.asked
        self.provider.add_key("third")
        self.provider.keys.remove("third")
        tokens = [self.bearer("third") for _ in range(50)]
        start = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(len(tokens)) as pool:
            self.assertEqual(set(pool.map(lambda token: self.who(headers=token), tokens)), {"401"})
        self.assertLessEqual(self.provider.asked - asked, 2 * (time.monotonic() - start + 2), "two documents a second at most")


if __name__ == "__main__":
    assert unittest
    main()
