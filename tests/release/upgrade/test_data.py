#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../python" "$0" "$@"'
"""Data-dirs that released versions have left (data/<commit>, by make_data) open with this one: every answer is the one that was
written down then, again after a restart, by when this version has written the files; and they can be written to."""

import glob
import json
import lzma
import os
import re
import shutil
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from tests.lib.processes import main, pintle, temporary_directory
from tests.release.upgrade import kept, released
from tests.release.upgrade.kept import ROOT_USER, KeptCluster, encoded, first_difference, member


def format_of(data_dir: str) -> str:
    with open(data_dir + "/member/identity", encoding="ascii") as file:
        return file.read().splitlines()[1]


class DataTest(unittest.TestCase):
    def unpack(self, commit: str, name: str) -> tuple[str, dict[str, Any]]:
        """The folder with its files, and what was answered."""
        folder = temporary_directory(self.addCleanup)
        path = os.path.join(kept.DATA, commit, name)
        shutil.unpack_archive(path + ".tar.xz", folder)
        with lzma.open(path + ".json.xz", "rt", encoding="utf-8") as file:
            told = json.load(file)
        # These follow the running members' ports or gain the rules of a newer Kubernetes, and a GET is always current.
        # The lists cover them at the old revision.
        objects = told.get("content", {}).get("objects", {})
        reconciled = re.compile("/default/endpoint(slice)?s/kubernetes|/clusterroles/system:|"
                                "/role(binding)?s/system::leader-locking-")
        for path in list(filter(reconciled.search, objects)):
            del objects[path]
        return folder, told

    def cluster(self, folder: str, size: int, *flags: str) -> KeptCluster:
        cluster = KeptCluster(folder, size, extra=flags)
        self.addCleanup(cluster.stop)
        return cluster

    def compare(self, then: dict[str, Any], now: dict[str, Any]) -> None:
        # The order of fields is nobody's promise.
        then, now = ({**content, "objects": {path: json.loads(text) for path, text in content["objects"].items()}}
                     for content in (then, now))
        # Releases left out the type of a custom resource in a list.
        for listed in (*then["objects"].values(), *now["objects"].values()):
            for item in listed.get("items", ()):
                item.update({"apiVersion": listed["apiVersion"], "kind": listed["kind"].removesuffix("List")} | item)
        # They also printed an empty reporter in events.k8s.io, which kube-apiserver omits.
        for path, answer in then["objects"].items():
            for event in answer.get("items", [answer]) if path.startswith("/apis/events.k8s.io/") else ():
                for name in ("reportingController", "reportingInstance"):
                    if event.get(name) == "":
                        del event[name]
        if now != then:
            self.fail(first_difference(then, now))

    def compare_members(self, cluster: KeptCluster, told: dict[str, Any], user: tuple[str, str] | None) -> None:
        for i in range(cluster.size):
            one = member(cluster, i, user)
            self.assertEqual(one.ask("maintenance/status")["header"]["member_id"], told["ids"][i])
            self.compare(told["content"], one.content(told["content"]["revision"], told["content"]["objects"]))
            # Neither prolonged, which only the written remainder prevents, nor cut short.
            left = one.remaining(kept.CHECKPOINTED_LEASE)
            self.assertLessEqual(left, kept.CHECKPOINTED_TTL - kept.CHECKPOINT_SECONDS)
            self.assertGreater(left, kept.CHECKPOINTED_TTL // 2)

    def check_permissions(self, cluster: KeptCluster) -> None:
        """Passwords and permissions from then hold, too."""
        ann = member(cluster, 0, ("ann", "ann's own"))
        ann.put("leased/new", "by ann")
        ann.ask("kv/range", key=encoded("old/1"))
        with self.assertRaisesRegex(AssertionError, "permission denied"):
            ann.put("old/1", "by ann")
        with self.assertRaisesRegex(AssertionError, "invalid user ID or password"):
            member(cluster, 0, ("ann", "pass word"))

    def check_data_dirs(self, commit: str, name: str) -> None:
        folder, told = self.unpack(commit, name)
        user = ROOT_USER if told["content"]["auth"].get("enabled") else None
        cluster = self.cluster(folder, len(told["ids"]), *([kept.token_flag(folder)] if user else []))
        for _ in range(2):
            cluster.start()
            self.compare_members(cluster, told, user)
            for process in cluster.members:
                self.assertTrue(process.stop(), process.log_tail())
        cluster.start()
        one = member(cluster, 0, user)
        self.assertGreater(one.put("new", "write", lease=kept.CHECKPOINTED_LEASE), told["content"]["revision"])
        if not user:
            one.ask("auth/enable")
        self.check_permissions(cluster)

    def check_backup(self, commit: str) -> None:
        folder, told = self.unpack(commit, "three")
        for i in range(3):
            shutil.rmtree(os.path.join(folder, f"m{i + 1}.etcd"))
        cluster = self.cluster(folder, 1)
        pintle("snapshot", "restore", os.path.join(folder, kept.BACKUP), "--data-dir=" + cluster.data_dir(0),
               *(a for a in cluster.member_arguments(0) if a.startswith(("--name", "--initial"))))
        cluster.start()
        now = member(cluster, 0).content(told["content"]["revision"], told["content"]["objects"])
        self.assertEqual(self.upgrade_state(cluster), ("finished", 6))
        its_own = {key: now[key] for key in ("cluster", "members")}
        self.compare({**told["content"], **its_own}, now)

    def twice(self, cluster: KeptCluster) -> Iterator[kept.Member]:
        """On the release's files, then on those that this version has written."""
        for _ in range(2):
            cluster.stop()
            cluster.start()
            yield member(cluster, 0)

    def check_indexed(self, commit: str) -> None:
        folder, told = self.unpack(commit, "indexed")
        self.assertTrue(glob.glob(folder + "/m1.etcd/member/store-*/index"))
        for one in self.twice(self.cluster(folder, 1)):
            self.assertEqual({revision: one.sample(int(revision)) for revision in told}, told)
        self.assertTrue(os.path.isfile(folder + "/m1.etcd/member/snap"), "the guard against etcd")

    def check_migrated(self, commit: str) -> None:
        folder, told = self.unpack(commit, "migrated")
        cluster = self.cluster(folder, 1)
        # Without the API nothing new is written, so the guard must come from the release's own writes.
        process = cluster.members[0]
        process.arguments = [a for a in process.arguments if not a.startswith("--api-")]
        for one in self.twice(cluster):
            self.assertTrue(os.path.isfile(folder + "/m1.etcd/proxy"), "the guard against etcd")
            now = one.content(told["content"]["revision"], [])
            if "name" not in told["content"]["members"][0]:  # recorded before the member had published these two
                for field in ("name", "clientURLs"):
                    now["members"][0].pop(field, None)
            self.compare(told["content"], now)
        member(cluster, 0).ask("auth/enable")
        self.check_permissions(cluster)

    def check_encrypted(self, commit: str) -> None:
        folder, told = self.unpack(commit, "encrypted")
        content = told["content"]
        for one in self.twice(self.cluster(folder, 1, "--api-encryption-provider-config=" + kept.ENCRYPTION)):
            self.compare(content, one.content(content["revision"], content["objects"]))
        stored = one.pairs_at(content["revision"])
        for provider in ("aescbc", "secretbox", "aesgcm"):
            self.assertTrue(stored["/registry/secrets/default/" + provider]["value"].startswith("k8s:enc:" + provider))
            self.assertIn(encoded("under " + provider), one.object_text(f"{kept.SECRETS}/{provider}"))
        self.assertEqual([one.create(kept.WIDGETS, kept.widget("new", size)) for size in (11, 10)], [422, 201])

    def for_every_release(self, check: Callable[..., None], *arguments: str, since: str = released.RELEASES[0],
                          until: str = "9b2948c") -> None:
        for commit in released.RELEASES[released.RELEASES.index(since):released.RELEASES.index(until) + 1]:
            with self.subTest(commit):
                check(commit, *arguments)

    def test_a_member_alone(self) -> None:
        self.for_every_release(self.check_data_dirs, "single", until="80c55c04")

    def test_three_members(self) -> None:
        self.for_every_release(self.check_data_dirs, "three")
        self.check_data_dirs("80c55c04", "three")

    def test_backup(self) -> None:
        self.for_every_release(self.check_backup)
        self.check_backup("80c55c04")

    def test_index_file(self) -> None:
        self.for_every_release(self.check_indexed, since="e2d60fe", until="e7457e30")

    def test_migrated_from_etcd(self) -> None:
        self.for_every_release(self.check_migrated, since="e2d60fe")

    def test_crds_and_encrypted_secrets(self) -> None:
        self.for_every_release(self.check_encrypted, since="e2d60fe")

    def test_keyrings(self) -> None:
        """Only the start of a rotation makes new keys, so every other command must write what the release wrote."""
        folder = Path(temporary_directory(self.addCleanup))
        shutil.unpack_archive(os.path.join(kept.DATA, "80c55c04", kept.KEYRINGS + ".tar.xz"), folder)
        copies = [(step, kept.KEYRING_MEMBERS, step) for step in kept.KEYRING_STEPS]
        rotations = [("start", ["--rotate=switch"], "switch"), ("switch", ["--rotate=finish"], "finish")]
        for source, flags, expected in (*copies, *rotations):
            with self.subTest(source=source, flags=flags):
                out = folder / f"{source}-{expected}"
                pintle("certs", f"--keyring={folder}/{source}/m1.keyring", f"--out={out}", *flags)
                for name in ("m1.keyring", "m2.keyring"):
                    self.assertEqual(json.loads((out / name).read_text()), json.loads((folder / expected / name).read_text()))

    def test_old_data_has_risen_when_it_serves(self) -> None:
        for commit in ("d854916", "9b2948c", "80c55c04"):
            with self.subTest(commit):
                cluster = self.cluster(self.unpack(commit, "three")[0], 3)
                Path(cluster.data_dir(0), "format-3").touch()  # `pintle member run` of 1.1.0 and 1.2.0 left it
                for i in (0, 1):
                    cluster.start_member(i)
                cluster.wait_ready(0)
                self.assertEqual(self.upgrade_state(cluster), ("finished", 6))
                member(cluster, 0).put("after", "the rise")
                # The third member has no epochs yet, and its WAL starts at the first entry.
                cluster.start_member(2)
                cluster.wait_ready(2)
                self.assertEqual(cluster.gateway(2).get("after"), b"the rise")
                for process in cluster.members:
                    self.assertNotRegex(process.log(), "rebuilding the store|the members disagree|set aside")
                cluster.stop()

    def upgrade_state(self, cluster: KeptCluster) -> tuple[str | None, int | None]:
        done = pintle("status", "--json", "--data-dir", cluster.data_dir(0), cwd=cluster.folder, check=False)
        upgrade = json.loads(done.stdout)["upgrade"] or {}
        return upgrade.get("state"), upgrade.get("featureLevel")

    def corrupt_store(self, data_dir: str) -> None:
        tables = glob.glob(data_dir + "/member/store-*/*.ldb")
        self.assertTrue(tables)
        for path in tables:
            with open(path, "r+b") as file:
                file.write(b"garbage")

    def test_a_corrupt_store_is_rebuilt_from_peers(self) -> None:
        folder, told = self.unpack("9b2948c", "three")
        cluster = self.cluster(folder, 3)
        self.corrupt_store(cluster.data_dir(0))
        cluster.start()
        self.assertIn("rebuilding the store", cluster.members[0].log_tail(1000))
        self.assertEqual(format_of(cluster.data_dir(0)), "format 3")
        self.compare(told["content"], member(cluster, 0).content(told["content"]["revision"], told["content"]["objects"]))

    def test_a_corrupt_store_of_a_single_member_is_kept(self) -> None:
        cluster = self.cluster(self.unpack("ecc4a477", "indexed")[0], 1)
        self.corrupt_store(cluster.data_dir(0))
        before = sorted(glob.glob(cluster.data_dir(0) + "/member/store-*/*"))
        with self.assertRaisesRegex(AssertionError, "the store in .* is corrupt"):
            cluster.start()
        self.assertEqual(sorted(glob.glob(cluster.data_dir(0) + "/member/store-*/*")), before)
        self.assertEqual(format_of(cluster.data_dir(0)), "format 2")


if __name__ == "__main__":
    main()
