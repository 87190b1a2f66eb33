"""Which versions of which objects `pintle undo` chooses, and the commands that it advises for the rest.
The cases that need neither a real process nor a command line are in tests/unit/server/undo."""

import json

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, put
from tests.e2e.undo.several_users import Object, SeveralUsersTest, binding
from tests.e2e.undo.undo_cluster import item, path_of
from tests.lib.deadline import wait_for
from tests.lib.processes import main

GIVES_UP_SECONDS = 1  # for a command that cannot succeed
GUEST = binding("RoleBinding", "guest", {"kind": "User", "name": "eve"})


def config(name: str, value: str = "old", owner: Object | None = None) -> Object:
    return item("ConfigMap", name, owner, data={"a": value})


class Objects(SeveralUsersTest):
    def remove(self, user: str, namespace: str | None, name: str) -> None:
        self.act(user, "DELETE", path_of(namespace, name))
        self.api.wait_gone(path_of(namespace, name))

    def edit(self, user: str, namespace: str, name: str) -> None:
        self.act(user, "PATCH", path_of(namespace, f"ConfigMap/{name}"), {"data": {"a": user}})

    def values(self, namespace: str) -> dict[str, str]:
        return {each["metadata"]["name"]: each["data"]["a"] for each in self.api.items(path_of(namespace, "ConfigMap"))
                if "a" in each["data"]}

    def test_the_servers_own_writes_have_an_author(self) -> None:
        self.new_namespace("own", config("lost"))
        role = item("ClusterRole", "own", rules=[{"apiGroups": [""], "resources": ["widgets"], "verbs": ["get"]}])
        role["metadata"]["labels"] = {"rbac.authorization.k8s.io/aggregate-to-admin": "true"}
        before = self.revision()
        self.act("bob", "POST", path_of(None, "ClusterRole"), role)
        wait_for("the aggregation", lambda: "widgets" in json.dumps(self.api.get(path_of(None, "ClusterRole/admin"))))
        self.remove("alice", "own", "ConfigMap/lost")
        self.assertNotIn("unknown author", self.undo("--by=alice", f"--since={before}", "--dry-run"))

    def test_a_secret_without_its_key_holds_up_no_other_object(self) -> None:
        self.new_namespace("sealed", config("app"), item("Secret", "db"))
        flags = [each for each in self.cluster.members[0].arguments[1:] if "encryption-provider" not in each]
        command = ["undo", "namespace/sealed", f"--at={self.revision()}", "--", *flags]
        self.assertIn("nothing to restore", self.run_while_archiving(command, 0))
        for name in ("Secret/db", "ConfigMap/app"):
            self.remove("alice", "sealed", name)
        output = self.run_while_archiving(command, 1)
        self.assertRegex(output, "1 object cannot return: .*sealed/db is encrypted")
        self.assertNotIn("Done", output)
        self.assertEqual(self.values("sealed"), {"app": "old"})

    def test_nothing_returns_without_an_unreadable_network_policy(self) -> None:
        self.new_namespace("closed", config("app"), item("NetworkPolicy", "n", spec={"podSelector": {}}))
        flags = [each for each in self.cluster.members[0].arguments[1:] if "encryption-provider" not in each]
        command = ["undo", "namespace/closed", f"--at={self.revision()}"]
        for name in ("NetworkPolicy/n", "ConfigMap/app"):
            self.remove("alice", "closed", name)
        self.assertRegex(self.run_while_archiving([*command, "--", *flags], 1),
                         "(?s)would be exposed.*--exclude networkpolicy/n")
        self.assertEqual(self.values("closed"), {})
        self.run_while_archiving([*command, "--exclude=networkpolicy/n", "--", *flags], 0)
        self.assertEqual(self.values("closed"), {"app": "old"})

    def test_a_failed_undo_is_continued_with_a_time_for_its_age(self) -> None:
        held = config("held")
        held["metadata"]["finalizers"] = ["example.com/slow"]
        self.new_namespace("aged", held, config("free"))
        for name in ("held", "free"):
            self.act("carol", "DELETE", path_of("aged", f"ConfigMap/{name}"))
        output = self.undo("--by=carol", "--since=1h", f"--timeout={GIVES_UP_SECONDS}s", status=1)
        self.assertRegex(output, r"--since \S+Z")
        self.api.patch(path_of("aged", "ConfigMap/held"), {"metadata": {"finalizers": None}})
        self.follow(output, "An age moves")
        self.assertEqual(self.values("aged").keys(), {"held", "free"})

    def test_a_repeated_undo_respects_what_happened_after_the_first(self) -> None:
        self.new_namespace("again", GUEST, config("app"))
        self.remove("alice", None, "Namespace/again")
        self.undo("namespace/again")
        self.remove("alice", "again", "RoleBinding/guest")
        self.edit("bob", "again", "app")
        output = self.undo("namespace/again", "--overwrite", status=1)
        for text in ("ConfigMap/app +changed later by tests as bob", "RoleBinding/guest +deleted later by tests as alice",
                     "nothing to restore"):
            self.assertRegex(output, text)
        self.follow(output, "ConfigMap/app.*\n")
        self.assertEqual(self.values("again"), {"app": "old"})

    def test_edits_need_overwrite_and_end_with_the_window(self) -> None:
        self.new_namespace("edits", *map(config, ("hers", "both", "late")))
        since = self.revision()
        for user, name in (("alice", "hers"), ("alice", "both"), ("bob", "both")):
            self.edit(user, "edits", name)
        command = ("--by=alice", f"--since={since}", f"--until={self.revision()}")
        self.edit("alice", "edits", "late")
        self.assertRegex(self.undo(*command, status=1), "(?s)ConfigMap/hers .*--overwrite.*nothing to restore")
        self.assertRegex(self.undo(*command, "--overwrite"), "leave .*ConfigMap/both.*\n +data.a: changed later by tests as bob")
        self.assertEqual(self.values("edits"), {"hers": "old", "both": "bob", "late": "alice"})
        self.assertIn("alice", self.follow(self.undo("--by=alcie", f"--since={since}", status=1), "what has changed"))

    def test_a_change_without_an_author_is_counted(self) -> None:
        self.new_namespace("unknown", config("hers"), item("Secret", "sealed"))
        whose = config("whose")
        whose["metadata"]["namespace"] = "unknown"
        put(self.cluster, "/registry/configmaps/unknown/whose", json.dumps(whose) + "\n")  # as kube-apiserver stores it
        since = self.revision()
        self.remove("alice", "unknown", "ConfigMap/hers")
        for key in ("configmaps/unknown/whose", "secrets/unknown/sealed"):
            self.cluster.etcdctl("del", f"/registry/{key}")
        self.assertEqual([row["by"] is None for row in self.changes("-n", "unknown", f"--since={since}")], [False, True, False])
        output = self.undo("--by=alice", "-n", "unknown", f"--since={since}")
        self.assertEqual(self.values("unknown"), {"hers": "old"})
        self.follow(output, "authors are unknown: 1")
        self.assertEqual(self.values("unknown"), {"hers": "old", "whose": "old"})

    def test_only_and_exclude_narrow_the_plan(self) -> None:
        self.new_namespace("narrow", config("b"), config("c"), GUEST)
        self.create("narrow", config("child", owner=self.create("narrow", config("a"))))
        self.remove("alice", None, "Namespace/narrow")
        self.assertIn("Namespace/narrow", self.follow(self.undo("cm/a", "-n", "narrow", "--dry-run", status=1), "Create it"))
        for typo in ("--only=cm/a,cm/typo", "--exclude=rolebindngs"):
            self.assertIn("matches nothing", self.undo("namespace/narrow", typo, status=1))
        self.undo("namespace/narrow", "--only=cm/a")
        self.assertEqual(self.values("narrow").keys(), {"a", "child"})
        self.undo("namespace/narrow", "--exclude=rolebindings,jobs,ConfigMap/b")
        self.assertEqual(self.values("narrow").keys(), {"a", "child", "c"})
        self.assertEqual(self.api.status(path_of("narrow", "RoleBinding/guest")), 404)

    def test_a_release_that_went_just_before_its_namespace_is_advised(self) -> None:
        self.new_namespace("both")
        release = self.install("both")
        self.uninstall("alice", release)
        self.remove("alice", None, "Namespace/both")
        self.follow(self.undo("namespace/both"), "had been deleted before")
        self.assertEqual({self.api.status(path) for path in release}, {200})

    def test_a_backup_restores_a_namespace(self) -> None:
        self.new_namespace("saved", config("app"))
        self.pintle("snapshot", "save", f"{self.folder}/saved.db")
        self.remove("alice", None, "Namespace/saved")
        self.undo("namespace/saved", f"--from={self.folder}/saved.db")
        self.assertEqual(self.values("saved"), {"app": "old"})

    def test_a_selection_without_a_beginning_is_a_usage_error(self) -> None:
        for line in ("--by=alice", "-n shop", "secrets", "--since=", "cm/a --until=5", "cm/a --at=5 --since=4",
                     "cm/a --only=a/b/c"):
            self.pintle("undo", *line.split(), status=2)


class Keys(ArchiveTest):
    def test_objects_are_refused_under_any_prefix(self) -> None:
        self.start()
        put(self.cluster, "/a/configmaps/shop/app", "k8s\0")
        put(self.cluster, "/b/example.com/sites/shop/app", json.dumps(item("Site", "app")))
        put(self.cluster, "/c/secrets/shop/app", "k8s:enc:aesgcm:v1:")
        put(self.cluster, "/d/secrets/shop/app", "plain")
        self.cluster.etcdctl("del", "/a", "/e")
        compact(self.cluster, put(self.cluster, "tick"))
        for flags in ("--prefix=/a/", "--prefix=/b/ --since=1h", "--etcd-key=/c/secrets/shop/app"):
            self.assertRegex(self.pintle("undo", *flags.split(), status=1), "(?s)Kubernetes objects.*--etcd-prefix /[abc]")
        self.assertIn("put 1 key", self.pintle("undo", "--prefix=/d/"))

    def test_a_key_that_a_restore_has_dropped_returns(self) -> None:
        self.start()
        before, written = put(self.cluster, "earlier"), put(self.cluster, "order", "paid")
        self.wait_archived(written)
        self.cluster.stop()
        self.pintle("snapshot", "restore", f"--at={before}")
        self.cluster.start()
        self.wait_archived(put(self.cluster, "later"))
        self.assertRegex(self.pintle("undo", "--etcd-key=order", status=1), r"has dropped it.*--at \d+")
        self.pintle("undo", "--etcd-key=order", f"--at={written}")
        self.assertEqual(self.cluster.etcdctl("get", "order").stdout.split(), ["order", "paid"])

    def test_the_changes_of_an_etcd_user_are_reversed(self) -> None:
        self.start()
        for key in "abcd":
            before = put(self.cluster, f"/app/{key}", "old")
        for user in ("root", "alice"):
            self.cluster.etcdctl("user", "add", f"{user}:secret")
            self.cluster.etcdctl("user", "grant-role", user, "root")
        self.cluster.etcdctl("auth", "enable")
        for user, line in (("alice", "del /app/a /app/c"), ("alice", "put /app/c bad"),
                           ("root", "put /app/b new"), ("root", "del /app/d")):
            self.cluster.etcdctl(f"--user={user}:secret", *line.split())
        output = self.pintle("undo", "--by=alice", "--since=1h", "--overwrite", "--user=root:secret")
        self.assertRegex(output, "leave +/app/b +created again by root")
        self.assertNotIn("secret", output)
        self.assertEqual(self.cluster.etcdctl("--user=root:secret", "get", "--prefix", "/app/").stdout.split(),
                         ["/app/a", "old", "/app/b", "new", "/app/c", "old"])
        self.pintle("undo", "--prefix=/app/", f"--at={before}", "--overwrite", "--user=root:secret")
        self.assertEqual(self.cluster.etcdctl("--user=root:secret", "get", "--prefix", "/app/").stdout.split()[1::2], ["old"] * 4)


if __name__ == "__main__":
    main()
