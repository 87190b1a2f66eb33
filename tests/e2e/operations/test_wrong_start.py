"""A member started wrongly in the ways that people do: one line says what is wrong and what to do, and the exit code is right."""

import contextlib
import json
import os
import socket
import unittest

from tests.lib.member import member_flags
from tests.lib.pki import Authority
from tests.lib.processes import BINARY, free_ports, main, pintle, run, temporary_directory


class WrongStart(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = temporary_directory(self.addCleanup)
        os.chmod(self.folder, 0o755)
        self.client, self.peer = free_ports(2)

    def flags(self, scheme: str = "http", host: str = "127.0.0.1", **changed: str) -> list[str]:
        client, peer = (f"{scheme}://{host}:{port}" for port in (self.client, self.peer))
        return [*member_flags("m1", f"{self.folder}/m1", client, peer),
                *(f"--{name.replace('_', '-')}={value}" for name, value in changed.items())]

    def start(self, *flags: str, user: int = 0) -> tuple[int, str]:
        """Exit code, and the last line."""
        command = [BINARY, *flags]
        if user:
            command = ["setpriv", f"--reuid={user}", "--clear-groups", *command]
        done = run(*command, cwd=self.folder, check=False)
        return done.returncode, done.stderr.strip().splitlines()[-1] if done.returncode != 2 else done.stderr

    def refused(self, flags: list[str], error: str, advice: str, user: int = 0) -> None:
        code, line = self.start(*flags, user=user)
        self.assertEqual(code, 1, line)
        fields = json.loads(line)
        self.assertIn(error, fields["error"])
        self.assertIn(advice, fields.get("advice", fields["error"]), line)

    @contextlib.contextmanager
    def taken(self, port: int):  # noqa: ANN201
        with socket.create_server(("127.0.0.1", port)):
            yield

    def test_ports_and_addresses(self) -> None:
        for port in (self.client, self.peer):
            with self.taken(port):
                self.refused(self.flags(), f"127.0.0.1:{port}: bind: address already in use", "stop it, or choose another port")
        self.refused(self.flags(host="198.51.100.7"), "cannot assign requested address", "is not assigned to this machine")

        # Nothing is left that would keep the next start from being the first.
        self.assertFalse(os.path.exists(f"{self.folder}/m1/member"))

    def test_folders(self) -> None:
        self.refused(self.flags(), "Permission denied", "(user ID 65534) must own the directory", user=65534)
        with open(f"{self.folder}/file", "w", encoding="ascii"):
            pass
        self.refused(self.flags(data_dir=f"{self.folder}/file"), "Not a directory", "a file exists where a directory is expected")

    def test_names_of_members(self) -> None:
        self.refused(self.flags(name="m2"), 'couldn\'t find local name "m2"',
                     "--name must be one of the names in --initial-cluster=m1=")
        self.refused(self.flags(initial_cluster="m1=http://127.0.0.1:9"), "missing from --initial-advertise-peer-urls",
                     "both flags must list the same peer URLs")

    def test_misspelt_flag_and_missing_file(self) -> None:
        code, text = self.start("--dta-dir=x")
        self.assertEqual(code, 2)
        self.assertEqual(text.splitlines()[:2], ["flag provided but not defined: -dta-dir", "did you mean --data-dir?"])
        self.refused(["--config-file=none.yaml"], "open none.yaml: no such file", "")

    def test_certificates(self) -> None:
        authority, other = Authority(self.folder, "one"), Authority(self.folder, "other")
        certificate, key = authority.sign("m1", "m1", "IP:127.0.0.1")
        secure = self.flags("https", initial_cluster=f"m1=https://127.0.0.1:{self.peer}")
        pair = lambda c, k: [f"--{who}{what}" for who in ("", "peer-")  # noqa: E731
                             for what in (f"cert-file={c}", f"key-file={k}")]
        self.refused(secure, "must be provided for client url", "--cert-file")
        self.refused([*secure, *pair("none.pem", key)], "none.pem: no such file", "--cert-file")
        self.refused([*secure, *pair(certificate, other.sign("x", "x")[1])], "key values mismatch", "--key-file")
        # The advice names the flags of the endpoint that failed.
        valid = [*secure, *pair(certificate, key)]
        self.refused([*valid, "--trusted-ca-file=none.pem"], "none.pem: no such file",
                     "check --cert-file, --key-file and --trusted-ca-file:")
        self.refused([*valid, "--peer-trusted-ca-file=none.pem"], "none.pem: no such file",
                     "check --peer-cert-file, --peer-key-file and --peer-trusted-ca-file:")
        self.refused([*valid, "--api-listen-url=https://127.0.0.1:0", f"--api-tls-cert-file={certificate}",
                      "--api-tls-private-key-file=none.pem"], "none.pem: no such file",
                     "check --api-tls-cert-file, --api-tls-private-key-file and --api-client-ca-file:")
        # An old one is shown all the same, as by etcd, but not silently.
        with self.taken(self.client):
            old = authority.sign("old", "old", "IP:127.0.0.1", days=-1)
            done = pintle(*secure, *pair(*old), cwd=self.folder, check=False)
        self.assertIn("a certificate has expired", done.stderr)

    def test_what_needs_more(self) -> None:
        self.refused([*self.flags(), "--api-listen-url=http://0.0.0.0:0"], "without TLS the API can only listen on loopback",
                     "use https")
        self.refused(["--keyring=none.keyring"], "cannot read the keyring", "")
        self.refused(self.flags(heartbeat_interval="500", election_timeout="600"), "should be at least as 5 times", "")


if __name__ == "__main__":
    main()
