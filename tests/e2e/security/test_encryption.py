"""Secrets that are encrypted in the store, with a real kubectl: their whole life, keys that are rotated by a changed file,
restarts, and files and keys that are wrong."""

import base64
import json
import os
import shutil
import subprocess
import tempfile

from tests.e2e.harness import ClusterTest, deploy, main

HEAD = "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n"
TOOK_IN = "reloaded the encryption configuration"
REFUSED = "failed to reload the encryption configuration"


def new_key(name: str) -> str:
    return f"{{name: {name}, secret: {base64.b64encode(os.urandom(32)).decode()}}}"


def rule(*keys: str, sort: str = "aesgcm", resources: str = "secrets") -> str:
    return HEAD + (f"- resources: [{resources}]\n  providers:\n  - {sort}: {{keys: [{', '.join(keys)}]}}\n"
                   "  - identity: {}\n")


class EncryptionTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.files = tempfile.mkdtemp(prefix="pintle-e2e-keys-")
        cls.addClassCleanup(shutil.rmtree, cls.files)
        cls.file = os.path.join(cls.files, "encryption.yaml")
        cls.first = new_key("first")
        cls.write(rule(cls.first))
        cls.extra = (f"--api-encryption-provider-config={cls.file}",
                     "--api-encryption-provider-config-automatic-reload")
        super().setUpClass()

    @classmethod
    def write(cls, text: str) -> None:
        """In one step, as whoever cares replaces a file."""
        with open(os.open(cls.file + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as f:
            f.write(text)
        os.replace(cls.file + ".new", cls.file)

    def count_in_logs(self, text: str) -> list[int]:
        counts = []
        for member in self.cluster.members:
            with open(member.log_file, encoding="utf-8", errors="replace") as log:
                counts.append(log.read().count(text))
        return counts

    def change_file(self, text: str, says: str = TOOK_IN) -> None:
        """Returns when every member has said so."""
        with open(self.file, encoding="utf-8") as file:
            if file.read() == text:
                return
        before = self.count_in_logs(says)
        self.write(text)
        self.eventually(f"every member to say '{says}'",
                        lambda: all(now > then for now, then in zip(self.count_in_logs(says), before)), 20)

    def raw(self, key: str) -> bytes:
        """As it is in the store."""
        pairs = json.loads(self.cluster.etcdctl("get", key, "-w", "json").stdout).get("kvs", [])
        return base64.b64decode(pairs[0]["value"]) if pairs else b""

    def password(self, name: str, member: int | None = None) -> str:
        packed = self.cluster.kubectl("get", "secret", name, "-o", "jsonpath={.data.password}", member=member).stdout
        return base64.b64decode(packed).decode()

    def create(self, name: str, password: str) -> None:
        self.cluster.kubectl("create", "secret", "generic", name, f"--from-literal=password={password}")

    def write_all_anew(self) -> None:
        everything = self.cluster.kubectl("get", "secrets", "-A", "-o", "json").stdout
        self.cluster.kubectl("replace", "-f", "-", stdin=everything)

    def test_life_of_a_secret(self) -> None:
        with open(os.path.join(self.files, "watched"), "w+", encoding="utf-8") as watched:
            with subprocess.Popen([deploy.KUBECTL, "get", "secrets", "--watch", "-o",
                                   "jsonpath={.metadata.name}={.data.password}{\"\\n\"}"],
                                  env=self.cluster.environment(), stdout=watched, stderr=subprocess.STDOUT) as watcher:
                try:
                    self.create("life", "hunter2")
                    stored = self.raw("/registry/secrets/default/life")
                    self.assertTrue(stored.startswith(b"k8s:enc:aesgcm:v1:"), stored[:40])
                    for plain in (b"hunter2", base64.b64encode(b"hunter2"), b"password", b"life"):
                        self.assertNotIn(plain, stored)
                    for member in range(3):
                        self.eventually(f"member {member} to have it", lambda member=member: "life" in self.cluster.kubectl(
                            "get", "secrets", member=member).stdout)
                        self.assertEqual(self.password("life", member), "hunter2")
                    self.cluster.kubectl("patch", "secret", "life", "-p", '{"stringData": {"password": "hunter3"}}')
                    applied = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "life", "labels": {"a": "b"}},
                               "stringData": {"password": "hunter4"}}
                    self.cluster.kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=json.dumps(applied))
                    self.assertEqual(self.password("life"), "hunter4")
                    self.assertIn("life", self.cluster.kubectl("get", "secrets", "-l", "a=b").stdout)
                    self.assertTrue(self.raw("/registry/secrets/default/life").startswith(b"k8s:enc:aesgcm:v1:"))
                    self.cluster.kubectl("delete", "secret", "life")
                    self.assertEqual(self.raw("/registry/secrets/default/life"), b"")

                    def told() -> bool:
                        watched.seek(0)
                        lines = watched.read().splitlines()
                        return [base64.b64decode(line.split("=", 1)[1]).decode() for line in lines
                                if line.startswith("life=")][-1:] == ["hunter4"] and len(lines) >= 4
                    self.eventually("the watch to tell it", told)
                finally:
                    watcher.terminate()

    def test_a_key_is_rotated_and_members_restart(self) -> None:
        first, second = self.first, new_key("second")
        self.change_file(rule(first))
        self.create("rotated", "one")
        self.cluster.kubectl("create", "configmap", "plain", "--from-literal=a=b")
        self.change_file(rule(first, second))
        self.change_file(rule(second, first))
        self.assertTrue(self.raw("/registry/secrets/default/rotated").startswith(b"k8s:enc:aesgcm:v1:first:"))
        self.assertEqual(self.password("rotated"), "one")
        self.write_all_anew()
        keys = self.cluster.etcdctl("get", "/registry/secrets/", "--prefix", "--keys-only").stdout.split()
        self.assertIn("/registry/secrets/default/rotated", keys)
        for key in keys:
            self.assertTrue(self.raw(key).startswith(b"k8s:enc:aesgcm:v1:second:"), key)
        self.change_file(rule(second))
        self.assertEqual(self.password("rotated"), "one")
        for i in range(3):
            self.cluster.members[i].stop()
            self.cluster.start_member(i)
            self.cluster.wait_healthy(i)
        for i in range(3):
            self.assertEqual(self.password("rotated", i), "one")
        # What is there as plain text becomes encrypted in the same way.
        self.change_file(rule(second, resources="secrets, configmaps"))
        self.assertIn(b'"plain"', self.raw("/registry/configmaps/default/plain"))
        plain = self.cluster.kubectl("get", "configmap", "plain", "-o", "json").stdout
        self.cluster.kubectl("replace", "-f", "-", stdin=plain)
        self.assertTrue(self.raw("/registry/configmaps/default/plain").startswith(b"k8s:enc:aesgcm:v1:second:"))
        # And plain text again.
        self.change_file(HEAD + "- resources: [secrets, configmaps]\n  providers: [{identity: {}}, "
                         f"{{aesgcm: {{keys: [{second}]}}}}]\n")
        self.write_all_anew()
        self.assertTrue(self.raw("/registry/secrets/default/rotated").startswith(b"{"))
        self.cluster.kubectl("delete", "secret", "rotated")
        self.cluster.kubectl("delete", "configmap", "plain")
        self.change_file(rule(first))

    def test_wrong_files_and_wrong_keys(self) -> None:
        self.change_file(rule(self.first, sort="secretbox"))
        self.create("locked", "one")
        self.change_file("resources: [", REFUSED)
        self.assertEqual(self.password("locked"), "one")
        self.change_file(rule(new_key("first"), sort="secretbox"))
        get = self.cluster.kubectl("get", "secret", "locked", check=False)
        self.assertEqual(get.returncode, 1)
        self.assertIn("(InternalError)", get.stderr)
        everything = self.cluster.kubectl("get", "secrets", "-A", check=False)
        self.assertIn('unable to transform key "/registry/secrets/default/locked"', everything.stderr)
        self.assertEqual(self.cluster.kubectl("delete", "secret", "locked", check=False).returncode, 1)
        self.cluster.kubectl("get", "configmaps", "-A")
        self.create("other", "two")
        self.assertEqual(self.password("other"), "two")
        self.cluster.kubectl("delete", "secret", "other")
        self.cluster.etcdctl("del", "/registry/secrets/default/locked")
        self.cluster.kubectl("get", "secrets", "-A")
        self.change_file(rule(self.first))

    def start_with(self, text: str, mode: int = 0o600) -> subprocess.CompletedProcess:
        """A member of its own, until it exits or serves the API."""
        shutil.rmtree(f"{self.files}/bad.etcd", ignore_errors=True)
        file = os.path.join(self.files, "bad.yaml")
        with open(file, "w", encoding="utf-8") as f:
            f.write(text)
        os.chmod(file, mode)
        client, peer, api = deploy.free_ports(3)
        arguments = [deploy.BINARY, f"--data-dir={self.files}/bad.etcd", f"--listen-client-urls=http://127.0.0.1:{client}",
                     f"--advertise-client-urls=http://127.0.0.1:{client}", f"--listen-peer-urls=http://127.0.0.1:{peer}",
                     f"--initial-advertise-peer-urls=http://127.0.0.1:{peer}",
                     f"--initial-cluster=default=http://127.0.0.1:{peer}", f"--api-listen-url=http://127.0.0.1:{api}",
                     f"--api-encryption-provider-config={file}"]
        with subprocess.Popen(arguments, stderr=subprocess.PIPE, text=True) as member:
            try:
                self.eventually("it to exit or to be ready", lambda: member.poll() is not None
                                or deploy.http_get(f"http://127.0.0.1:{api}/readyz")[0] == 200, 60)
            finally:
                status = member.poll()
                member.terminate()
            return subprocess.CompletedProcess(arguments, status or 0, stderr=member.communicate(timeout=20)[1])

    def test_a_bad_file_ends_the_start_in_one_line(self) -> None:
        for text, says in (("", "the file is empty"),
                           (rule(self.first).replace("keys", "kyes"), 'unknown field \\"kyes\\"'),
                           (rule("{name: a, secret: c2hvcnQ=}"), "is a key of 5 bytes"),
                           (HEAD + "- {resources: [secrets], providers: [{kms: {name: a}}]}", "apiVersion")):
            done = self.start_with(text)
            self.assertEqual(done.returncode, 1, done.stderr)
            fatal = [line for line in done.stderr.splitlines() if '"level":"fatal"' in line]
            self.assertEqual(len(fatal), 1, done.stderr)
            self.assertIn("--api-encryption-provider-config=", fatal[0])
            self.assertIn(says, fatal[0])
            self.assertNotIn("c2hvcnQ=", done.stderr)

    def test_a_file_that_everybody_can_read_is_named(self) -> None:
        warning = "is world-readable"
        self.assertNotIn(warning, self.start_with(rule(self.first)).stderr)
        self.assertIn(warning, self.start_with(rule(self.first), mode=0o644).stderr)


if __name__ == "__main__":
    main()
