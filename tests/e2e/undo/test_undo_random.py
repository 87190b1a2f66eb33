"""Alice deletes and edits parts of applications at random, between Bob's changes. Undoing hers must leave exactly his.

PINTLE_SEEDS=FIRST-LAST runs other seeds.
"""

import os
import random

from tests.e2e.undo.several_users import Object, SeveralUsersTest, binding
from tests.e2e.undo.undo_cluster import POD, item, path_of
from tests.lib.deadline import wait_for
from tests.lib.processes import main

State = dict[str, Object]  # by path
STEPS = 16


def comparable(objects: State) -> State:
    """Owners by their paths, so that a reference to an old UID differs."""
    paths = {each["metadata"]["uid"]: path for path, each in objects.items()}
    return {path: {**{field: value for field, value in each.items() if field not in {"metadata", "status"}},
                   "labels": each["metadata"].get("labels"),
                   "annotations": {name: value for name, value in each["metadata"].get("annotations", {}).items()
                                   if not name.startswith("deployment.kubernetes.io/")},
                   "owners": [paths.get(owner["uid"]) for owner in each["metadata"].get("ownerReferences") or []]}
            for path, each in objects.items()}


class Round:
    def __init__(self, test: SeveralUsersTest, seed: int) -> None:
        self.test, self.random = test, random.Random(seed)
        self.overwrites = seed % 2 == 0
        self.kind = f"Seed{seed}App"
        self.containers = [path_of(None, f"CustomResourceDefinition/{test.define(self.kind)}")]
        self.owners: list[str] = []
        self.owned: list[str] = []
        self.leaves: dict[str, Object] = {}
        self.releases: list[list[str]] = []
        self.log: list[str] = []
        for i in range(self.random.randint(2, 3)):
            self.build(f"seed{seed}-{i}")
        self.live = self.settled()
        self.expected = dict(self.live)

    def build(self, namespace: str) -> None:
        def add(role: list[str], content: Object, where: str | None = namespace) -> Object:
            role.append(path_of(where, f"{content['kind']}/{content['metadata']['name']}"))
            return self.test.create(where, content)
        self.test.new_namespace(namespace)
        self.containers.append(path_of(None, f"Namespace/{namespace}"))
        self.releases.append(self.test.install(namespace))
        parents = [add(self.owners, item(self.kind, "app", size=3)), add(self.owners, item("ClusterRole", namespace), None)]
        labels = {"app": "web"}
        for kind, fields in (("ConfigMap", {"data": {"a": "b"}}), ("Secret", {"stringData": {"a": "b"}}),
                             ("Service", {"spec": {"ports": [{"port": 80}], "selector": labels}}),
                             ("Deployment", {"spec": {"selector": {"matchLabels": labels},
                                                      "template": {"metadata": {"labels": labels}, "spec": POD}}})):
            parents.append(add(self.owned, item(kind, "web", self.random.choice(parents), **fields)))
        for leaf in (item("ConfigMap", "leaf"), item("Secret", "leaf"),
                     binding("RoleBinding", "leaf", {"kind": "User", "name": "eve"})):
            self.test.create(namespace, leaf)
            self.leaves[path_of(namespace, f"{leaf['kind']}/leaf")] = leaf

    def settled(self) -> State:
        """The state, once the controllers have deleted all that they will."""
        paths = [*self.containers, *self.owners, *self.owned, *self.leaves, *(path for each in self.releases for path in each)]

        def read() -> list[State]:
            # Owners come before their dependents, so one that goes during the read is seen as doomed.
            with self.test.api.connect() as connection:
                found = {path: connection.request("GET", path) for path in paths}
            objects = {path: each.value for path, each in found.items() if each.status == 200}
            state = comparable(objects)
            is_busy = any("deletionTimestamp" in objects[path]["metadata"] or None in state[path]["owners"] for path in state)
            return [] if is_busy or any(each.status not in {200, 404} for each in found.values()) else [state]
        return wait_for("the controllers", read)[0]

    def act(self, user: str, method: str, among: list[str], body: Object | None = None) -> None:
        if among:
            path = self.random.choice(among)
            self.log.append(f"{user} {method} {path} {body}")
            self.test.act(user, method, path, body)

    def existing(self, *paths: str) -> list[str]:
        return [path for path in paths if path in self.live]

    def alice_deletes(self) -> None:
        way = self.random.choice(["container", "release", "collection", "leaf", "Background", "Foreground", "Orphan"])
        if way == "release":
            release = self.random.choice(self.releases)
            if self.existing(*release) == release:
                self.log.append(f"alice uninstalls {release[-1]}")
                self.test.uninstall("alice", release)
        elif way == "collection":
            self.act("alice", "DELETE", [path.removesuffix("/leaf") for path in self.existing(*self.leaves)])
        elif way in {"container", "leaf"}:
            self.act("alice", "DELETE", self.existing(*(self.leaves if way == "leaf" else self.containers)))
        else:
            self.act("alice", "DELETE", self.existing(*self.owners, *self.owned), {"propagationPolicy": way})

    def bob_deletes_or_creates(self, labels: Object) -> None:
        path = self.random.choice(list(self.leaves))
        if path in self.live:
            self.act("bob", "DELETE", [path])
        elif path_of(None, "Namespace/" + path.split("/")[-3]) in self.live:
            self.act("bob", "POST", [path.removesuffix("/leaf")],
                     {**self.leaves[path], "metadata": {"name": "leaf", "labels": labels}})

    def step(self, number: int) -> None:
        user = self.random.choice(["alice", "bob"]) if number else "alice"
        edits = number > 0 and self.random.random() < 0.45
        labels = {user: str(number)}
        if edits:
            self.act(user, "PATCH", self.existing(*self.leaves, *self.owners), {"metadata": {"labels": labels}})
        elif user == "alice":
            self.alice_deletes()
        else:
            self.bob_deletes_or_creates(labels)
        before, self.live = self.live, self.settled()
        if user == "bob" or (edits and not self.overwrites):
            self.expected.update({path: each for path, each in self.live.items() if each != before.get(path)})
            for path in before.keys() - self.live.keys():
                del self.expected[path]


class RandomUndo(SeveralUsersTest):
    maxDiff = None

    def run_seed(self, seed: int) -> None:
        played = Round(self, seed)
        command = ["--by=alice", f"--since={self.revision()}", *(["--overwrite"] if played.overwrites else [])]
        for number in range(STEPS):
            played.step(number)
        if seed % 3 == 0:  # leaves as much undone as an interruption might
            played.log.append(self.undo(*command, "--exclude=deployments,rolebindings"))
        played.log.append(self.undo(*command))
        state = played.settled()
        for path in sorted(state.keys() | played.expected.keys()):
            self.assertEqual(state.get(path), played.expected.get(path), "\n".join([path, *played.log]))
        self.assertIn("There is nothing to restore.", self.undo(*command))

    def test_undoing_one_user_leaves_the_changes_of_the_other(self) -> None:
        first, last = map(int, os.environ.get("PINTLE_SEEDS", "1-3").split("-"))
        for seed in range(first, last + 1):
            with self.subTest(seed=seed):
                self.run_seed(seed)


if __name__ == "__main__":
    main()
