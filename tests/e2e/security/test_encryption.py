"""Secrets that are encrypted in the store: their whole life, keys that are rotated by a changed file, restarts, and files and
keys that are wrong."""

import base64
import itertools
import os
import tempfile
from pathlib import Path

from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import main, run, temporary_directory

SECRETS, MAPS = CORE + "/secrets", CORE + "/configmaps"
HEAD = "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n"
TOOK_IN = "reloaded the encryption configuration"
REFUSED = "failed to reload the encryption configuration"


def new_key(name: str) -> str:
    return f"{{name: {name}, secret: {base64.b64encode(os.urandom(32)).decode()}}}"


def rule(*keys: str, sort: str = "aesgcm", resources: str = "secrets") -> str:
    return HEAD + (f"- resources: [{resources}]\n  providers:\n  - {sort}: {{keys: [{', '.join(keys)}]}}\n"
                   "  - identity: {}\n")


def password_in(secret):
    return base64.b64decode(secret["data"]["password"]).decode()


class EncryptionTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.file = os.path.join(temporary_directory(cls.addClassCleanup), "encryption.yaml")
        cls.first = new_key("first")
        cls.write(rule(cls.first))
        cls.extra = (f"--api-encryption-provider-config={cls.file}",
                     "--api-encryption-provider-config-automatic-reload")
        super().setUpClass()
        cls.api, cls.etcd = cls.cluster.api(), cls.cluster.gateway()

    @classmethod
    def write(cls, text: str) -> None:
        """In one step, as whoever cares replaces a file."""
        with open(os.open(cls.file + ".new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as f:
            f.write(text)
        os.replace(cls.file + ".new", cls.file)

    def count_in_logs(self, text: str) -> list[int]:
        return [member.log().count(text) for member in self.cluster.members]

    def change_file(self, text: str, says: str = TOOK_IN) -> None:
        """Returns when every member has said so."""
        if Path(self.file).read_text() == text:
            return
        before = self.count_in_logs(says)
        self.write(text)
        wait_for(f"every member to say '{says}'", lambda: all(now > then for now, then in zip(self.count_in_logs(says), before)))

    def password(self, name: str, member: int = 0) -> str:
        return password_in(self.cluster.api(member).get(f"{SECRETS}/{name}"))

    def create(self, name: str, password: str) -> None:
        self.api.create(SECRETS, {"metadata": {"name": name}, "data": {"password": encoded(password)}})

    def rewrite(self, path: str) -> None:
        self.api.must("PUT", path, self.api.get(path))

    def write_all_anew(self) -> None:
        """As docs/keys.md says."""
        everything = self.cluster.kubectl("get", "secrets", "-A", "-o", "json").stdout
        self.cluster.kubectl("replace", "-f", "-", stdin=everything)

    def test_life_of_a_secret(self) -> None:
        path, key = SECRETS + "/life", "/registry/secrets/default/life"
        with self.api.watch(SECRETS + "?watch=1") as events:
            self.create("life", "hunter2")
            stored = self.etcd.get(key)
            self.assertTrue(stored.startswith(b"k8s:enc:aesgcm:v1:"), stored[:40])
            for plain in (b"hunter2", base64.b64encode(b"hunter2"), b"password", b"life"):
                self.assertNotIn(plain, stored)
            for member in range(3):
                self.assertIn("life", [each["metadata"]["name"] for each in self.cluster.api(member).items(SECRETS)])
                self.assertEqual(self.password("life", member), "hunter2")
            self.api.must("PATCH", path, {"stringData": {"password": "hunter3"}},
                          {"Content-Type": "application/strategic-merge-patch+json"})
            applied = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "life", "labels": {"a": "b"}},
                       "stringData": {"password": "hunter4"}}
            self.api.must("PATCH", path + "?fieldManager=m&force=true", applied, {"Content-Type": "application/apply-patch+yaml"})
            self.assertEqual(self.password("life"), "hunter4")
            self.assertEqual([each["metadata"]["name"] for each in self.api.items(SECRETS + "?labelSelector=a=b")], ["life"])
            self.assertTrue(self.etcd.get(key).startswith(b"k8s:enc:aesgcm:v1:"))
            self.api.delete(path)
            self.assertIsNone(self.etcd.get(key))
            told = ((event["type"], password_in(event["object"])) for event in events
                    if event["object"]["metadata"]["name"] == "life")
            self.assertEqual(list(itertools.islice(told, 4)),
                             [("ADDED", "hunter2"), ("MODIFIED", "hunter3"), ("MODIFIED", "hunter4"), ("DELETED", "hunter4")])

    def test_a_key_is_rotated_and_members_restart(self) -> None:
        first, second = self.first, new_key("second")
        self.change_file(rule(first))
        self.create("rotated", "one")
        self.api.create(MAPS, {"metadata": {"name": "plain"}, "data": {"a": "b"}})
        self.change_file(rule(first, second))
        self.change_file(rule(second, first))
        self.assertTrue(self.etcd.get("/registry/secrets/default/rotated").startswith(b"k8s:enc:aesgcm:v1:first:"))
        self.assertEqual(self.password("rotated"), "one")
        self.write_all_anew()
        found = self.etcd.must("kv/range", {"key": encoded("/registry/secrets/"), "range_end": encoded("/registry/secrets0")})
        keys = [base64.b64decode(pair["key"]).decode() for pair in found["kvs"]]
        self.assertIn("/registry/secrets/default/rotated", keys)
        for key in keys:
            self.assertTrue(self.etcd.get(key).startswith(b"k8s:enc:aesgcm:v1:second:"), key)
        self.change_file(rule(second))
        self.assertEqual(self.password("rotated"), "one")
        for i in range(3):
            self.cluster.restart(i)
        for i in range(3):
            self.assertEqual(self.password("rotated", i), "one")
        # What is there as plain text becomes encrypted in the same way.
        self.change_file(rule(second, resources="secrets, configmaps"))
        self.assertIn(b'"plain"', self.etcd.get("/registry/configmaps/default/plain"))
        self.rewrite(MAPS + "/plain")
        self.assertTrue(self.etcd.get("/registry/configmaps/default/plain").startswith(b"k8s:enc:aesgcm:v1:second:"))
        # And plain text again.
        self.change_file(HEAD + "- resources: [secrets, configmaps]\n  providers: [{identity: {}}, "
                         f"{{aesgcm: {{keys: [{second}]}}}}]\n")
        self.rewrite(SECRETS + "/rotated")
        self.assertTrue(self.etcd.get("/registry/secrets/default/rotated").startswith(b"{"))
        self.api.delete(SECRETS + "/rotated")
        self.api.delete(MAPS + "/plain")
        self.change_file(rule(first))

    def test_wrong_files_and_wrong_keys(self) -> None:
        self.change_file(rule(self.first, sort="secretbox"))
        self.create("locked", "one")
        self.change_file("resources: [", REFUSED)
        self.assertEqual(self.password("locked"), "one")
        self.change_file(rule(new_key("first"), sort="secretbox"))
        status, failure = self.api.request("GET", SECRETS + "/locked")
        self.assertEqual((status, failure["reason"]), (500, "InternalError"))
        self.assertIn('unable to transform key "/registry/secrets/default/locked"',
                      self.api.request("GET", "/api/v1/secrets")[1]["message"])
        self.assertEqual(self.api.request("DELETE", SECRETS + "/locked")[0], 500)
        self.api.get("/api/v1/configmaps")
        self.create("other", "two")
        self.assertEqual(self.password("other"), "two")
        self.api.delete(SECRETS + "/other")
        self.etcd.must("kv/deleterange", {"key": encoded("/registry/secrets/default/locked")})
        self.api.get("/api/v1/secrets")
        self.change_file(rule(self.first))

    def member_with(self, text, mode=0o600):
        """A member of its own, not yet started, and the flag that names its file."""
        member = Member(tempfile.mkdtemp(dir=self.folder), api=True)
        self.addCleanup(member.stop)
        file = Path(member.directory, "encryption.yaml")
        file.write_text(text)
        file.chmod(mode)
        return member, f"--api-encryption-provider-config={file}"

    def test_a_bad_file_ends_the_start_in_one_line(self) -> None:
        for text, says in (("", "the file is empty"),
                           (rule(self.first).replace("keys", "kyes"), 'unknown field \\"kyes\\"'),
                           (rule("{name: a, secret: c2hvcnQ=}"), "is a key of 5 bytes"),
                           (HEAD + "- {resources: [secrets], providers: [{kms: {name: a}}]}", "apiVersion")):
            member, flag = self.member_with(text)
            done = run(*member.command(flag), check=False)
            self.assertEqual(done.returncode, 1, done.stderr)
            fatal = [line for line in done.stderr.splitlines() if '"level":"fatal"' in line]
            self.assertEqual(len(fatal), 1, done.stderr)
            self.assertIn("--api-encryption-provider-config=", fatal[0])
            self.assertIn(says, fatal[0])
            self.assertNotIn("c2hvcnQ=", done.stderr)

    def test_a_file_that_everybody_can_read_is_named(self) -> None:
        for mode, is_named in ((0o600, False), (0o644, True)):
            member, flag = self.member_with(rule(self.first), mode)
            member.start(flag).stop()
            self.assertEqual("is world-readable" in member.log(), is_named, member.log())


if __name__ == "__main__":
    main()
