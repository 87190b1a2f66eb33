"""No security setting, alone or beside another, lets a stranger in where a keyring or mutual TLS keeps one out. A member may
refuse to start instead. Runs in a network namespace, because a keyring implies the default ports."""

import itertools
import json
import os
import unittest
from pathlib import Path

from tests.lib import http1
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.machines import NETWORK, can_make_them, enter
from tests.lib.pki import NEW_KEY, Authority, client_tls
from tests.lib.processes import BINARY, Process, main, pintle, temporary_directory

HOST = NETWORK + "254"  # this namespace's own address, which is not a loopback one
PORTS = {"etcd": (2379, 2382), "metrics": (2381,), "peer": (2380,), "api": (6443, 8080)}
REQUESTS = {"etcd": ("POST", "/v3/kv/range", {"key": encoded("k")}), "metrics": ("POST", "/v3/kv/range", {"key": encoded("k")}),
            "peer": ("GET", "/members", None), "api": ("GET", "/api/v1/secrets", None)}


@unittest.skipUnless(can_make_them(), "needs root and network namespaces")
class SettingPairsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        enter()
        cls.directory = directory = temporary_directory(cls.addClassCleanup)
        cls.keyring = f"--keyring={directory}/m1.keyring"
        pintle("certs", "m1=" + HOST, cwd=directory)
        pintle("certs", cls.keyring, "--etcd-client=client", cwd=directory)
        pintle("certs", cls.keyring, "--user=admin", "--group=system:masters", cwd=directory)
        cls.own, cls.public = Authority(directory, "own"), Authority(directory, "public")
        cls.server = cls.own.sign("server", "member", f"DNS:member.example,IP:{HOST},IP:127.0.0.1")
        cls.clients = {
            "nobody": client_tls(), "a public CA's customer": client_tls(cls.public.sign("x", "member/O=system:masters")),
            "the keyring's client": client_tls((f"{directory}/client.crt", f"{directory}/client.key")),
            "the own CA's client": client_tls(cls.own.sign("client", "client")),
            "admin": client_tls((f"{directory}/admin.crt", f"{directory}/admin.key"))}

    def file(self, name, text):
        Path(self.directory, name).write_text(text)
        return f"{self.directory}/{name}"

    def pair(self, certificate_flag, key_flag):
        return f"--{certificate_flag}={self.server[0]} --{key_flag}={self.server[1]}"

    def settings(self):
        allow_all = self.file("authorization", json.dumps({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration",
            "authorizers": [{"type": "AlwaysAllow", "name": "all"}]}))
        return [
            self.pair("cert-file", "key-file"), "--trusted-ca-file=" + self.own.ca, "--client-cert-auth", "--auto-tls",
            self.pair("peer-cert-file", "peer-key-file"), "--peer-trusted-ca-file=" + self.own.ca, "--peer-client-cert-auth",
            "--peer-auto-tls", "--peer-cert-allowed-cn=member", "--peer-cert-allowed-hostname=member.example",
            self.pair("api-tls-cert-file", "api-tls-private-key-file"), "--api-client-ca-file=" + self.own.ca,
            self.pair("api-proxy-client-cert-file", "api-proxy-client-key-file"),
            "--api-requestheader-client-ca-file=" + self.own.ca, "--api-token-auth-file=" + self.file("tokens", "secret,ann,1\n"),
            "--api-authorization-config=" + allow_all, "--api-enabled=false",
            "--api-insecure --api-listen-url=https://0.0.0.0:6443,http://0.0.0.0:8080",
            f"--listen-client-urls=https://0.0.0.0:2379,http://0.0.0.0:2382 --advertise-client-urls=https://{HOST}:2379",
            "--listen-client-http-urls=http://0.0.0.0:2382", "--listen-client-http-urls=https://0.0.0.0:2382",
            "--listen-peer-urls=http://0.0.0.0:2380", "--listen-metrics-urls=http://0.0.0.0:2381"]

    def start(self, *settings):
        """None if it refuses to start."""
        process = Process("m1", self.directory, [BINARY, f"--data-dir={self.directory}/{self.id()}", "--unsafe-no-fsync",
                                                 *" ".join(settings).split()])
        Path(process.log_file).unlink(missing_ok=True)
        process.start({**os.environ, "SSL_CERT_FILE": self.public.ca})
        self.addCleanup(process.stop)
        wait_for("the start", lambda: not process.pid() or "ready to serve client requests" in process.log())
        if process.pid():
            return process
        self.assertRegex(process.log(), "failed to (start|verify flags)")
        return None

    def admitted(self, kind, *names, host=HOST):
        method, path, body = REQUESTS[kind]
        forged = {"X-Remote-User": "admin", "X-Remote-Group": "system:masters"}
        attempts = [("http", "nobody"), *(("https", name) for name in names)]
        return {name for port in PORTS[kind] for scheme, name in attempts
                if http1.request(method, f"{scheme}://{host}:{port}{path}", body, forged, self.clients[name]).status == 200}

    def assert_closed(self, *settings):
        """Returns whether the member has started."""
        process = self.start(self.keyring, *settings)
        if process is None:
            return False
        strangers = ["nobody", "a public CA's customer"]
        clients = ["the keyring's client"] + ["the own CA's client"] * any("--trusted-ca-file" in each for each in settings)
        admitted = {kind: self.admitted(kind, *strangers, *(clients if kind == "peer" else [])) for kind in PORTS}
        process.stop()
        self.assertEqual(admitted, dict.fromkeys(PORTS, set()))
        return True

    def test_pairs_beside_a_keyring(self):
        started = 0
        for pair in itertools.combinations(["", *self.settings()], 2):
            # Together they say in so many words that everybody may do everything.
            if "--api-authorization-config" in pair[0] and "--api-insecure" in pair[1]:
                continue
            with self.subTest(pair):
                started += self.assert_closed(*pair)
        self.assertGreater(started, 100)

    def test_an_own_certificate_keeps_the_keyrings_clients_and_commands(self):
        self.start(self.keyring, self.pair("cert-file", "key-file"), self.pair("api-tls-cert-file", "api-tls-private-key-file"))
        self.assertEqual(self.admitted("etcd", *self.clients), {"the keyring's client"})
        self.assertEqual(self.admitted("api", *self.clients), {"admin"})
        pintle("snapshot", "save", f"{self.directory}/backup", f"--data-dir={self.directory}/{self.id()}")

    def test_an_own_peer_ca_must_not_admit_clients(self):
        peers = self.pair("peer-cert-file", "peer-key-file") + " --peer-trusted-ca-file=" + self.own.ca
        self.clients["a member"] = client_tls(self.server)
        self.addCleanup(self.clients.pop, "a member")
        for shared in ("--trusted-ca-file=", "--api-client-ca-file="):
            self.assertIsNone(self.start(self.keyring, peers, shared + self.own.ca))
        below = self.own.path("intermediate.pem")
        self.own.openssl("req", "-x509", *NEW_KEY, "-subj", "/CN=below", "-CA", "ca.pem", "-CAkey", "ca.key",
                         "-keyout", "intermediate.key", "-out", below)
        self.assertIsNone(self.start(self.keyring, peers, "--trusted-ca-file=" + below))
        self.start(self.keyring, peers).stop()
        self.start(self.keyring, peers, "--trusted-ca-file=" + self.own.ca, "--peer-cert-allowed-cn=member")
        self.assertEqual(self.admitted("peer", *self.clients), {"a member"})

    def test_the_apis_own_certificate_keeps_the_etcd_ports_authentication(self):
        mutual = (self.pair("cert-file", "key-file"), "--trusted-ca-file=" + self.own.ca, "--api-listen-url=https://127.0.0.1:6443")
        for more in ("", self.pair("api-tls-cert-file", "api-tls-private-key-file")):
            process = self.start(*mutual, more)
            self.assertEqual(self.admitted("api", *self.clients, host="127.0.0.1"), {"the own CA's client"})
            process.stop()


if __name__ == "__main__":
    main()
