"""Several users and controllers change applications at random. An undo must reverse its selection, and leave the rest.

PINTLE_SEEDS=FIRST-LAST runs other seeds.
"""

import copy
import os
import random

from tests.e2e.undo.several_users import Object, SeveralUsersTest, binding
from tests.e2e.undo.undo_cluster import POD, item, path_of
from tests.lib.deadline import wait_for
from tests.lib.processes import BUILD, main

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


class CommandModel:
    """Objects are sets of independent fields. It knows which command has changed which, and so what an undo must leave."""

    def __init__(self, test: SeveralUsersTest, seed: int) -> None:
        self.test, self.random, self.namespace = test, random.Random(seed), f"commands{seed}"
        self.state: dict[str, dict[str, str]] = {}  # by Kind/name
        self.log: list[tuple[str, str, str, Object | None, Object | None]] = []  # command, name, field, before, after
        test.new_namespace(self.namespace)
        for i, kind in enumerate(("Deployment", "ConfigMap", "RoleBinding") * 2):
            self.create("setup", f"{kind}/old{i}")
        self.log.clear()

    def send(self, command: str, method: str, name: str, body: Object | None = None) -> None:
        headers = {"Impersonate-User": command.split("#")[0], "Impersonate-Group": "system:masters"}
        if not command.startswith("system:"):
            headers["Kubectl-Session"] = f"{self.namespace} {command}"
        if method == "PATCH":
            headers["Content-Type"] = "application/strategic-merge-patch+json"
        self.test.api.must(method, path_of(self.namespace, name), body, headers)

    def create(self, command: str, name: str) -> None:
        kind, own = name.split("/")
        labels = {"app": own}
        content = {"ConfigMap": item(kind, own), "RoleBinding": binding(kind, own, {"kind": "User", "name": "eve"}),
                   "Deployment": item(kind, own, spec={"replicas": 0, "selector": {"matchLabels": labels},
                                                       "template": {"metadata": {"labels": labels}, "spec": POD}})}[kind]
        self.send(command, "POST", kind, content)
        self.state[name] = {}
        self.log.append((command, name, "", None, {}))

    def edit(self, command: str, name: str, field: str) -> None:
        before = self.state[name].get(field)
        value = self.random.choice([each for each in ("1", "2", None) if each != before])
        if field == "minReadySeconds":
            patch: Object = {"spec": {field: value and int(value)}}
        elif field.startswith("ENV"):
            entry = {"name": field, **({"value": value} if value else {"$patch": "delete"})}
            patch = {"spec": {"template": {"spec": {"containers": [{"name": "main", "env": [entry]}]}}}}
        else:
            patch = {"metadata": {"labels": {field: value}}}
        self.send(command, "PATCH", name, patch)
        self.assign(self.state[name], field, value)
        self.log.append((command, name, field, {"value": before}, {"value": value}))

    @staticmethod
    def assign(fields: dict[str, str], field: str, value: str | None) -> None:
        fields.pop(field, None)
        if value:
            fields[field] = value

    def step(self, command: str) -> None:
        name, chance = self.random.choice(sorted(self.state)), self.random.random()
        if chance < 0.1 or len(self.state) < 3:
            self.create(command, f"{self.random.choice(['ConfigMap', 'RoleBinding'])}/new{len(self.log)}")
        elif chance < 0.25:
            self.send(command, "DELETE", name)
            self.log.append((command, name, "", self.state.pop(name), None))
        elif not name.startswith("Deployment"):
            self.edit(command, name, self.random.choice("ab"))
        elif chance < 0.4:
            self.edit("system:kube-controller-manager", name, "minReadySeconds")
        else:
            self.edit(command, name, self.random.choice(["a", "ENV1", "ENV2", "minReadySeconds"]))

    def read(self) -> dict[str, dict[str, str]]:
        found = {}
        for kind in ("Deployment", "ConfigMap", "RoleBinding"):
            for each in self.test.api.items(path_of(self.namespace, kind)):
                spec = each.get("spec", {})
                variables = spec["template"]["spec"]["containers"][0].get("env", []) if spec else []
                found[f"{kind}/{each['metadata']['name']}"] = {
                    **each["metadata"].get("labels", {}), **{entry["name"]: entry["value"] for entry in variables},
                    **({"minReadySeconds": str(spec["minReadySeconds"])} if spec.get("minReadySeconds") else {})}
        found.pop("ConfigMap/kube-root-ca.crt", None)
        return found

    def after_undo(self, selected: set[str], with_access: bool) -> dict[str, dict[str, str]]:
        """With --overwrite, and with what the commands created left in place."""
        state = copy.deepcopy(self.state)
        runs: list[list] = []  # one command's consecutive edits of an object count as one
        for command, name, field, before, after in self.log:
            last = next((run for run in reversed(runs) if run[1] == name), None)
            if not (field and last and last[2] is not None and last[0] and command in selected):
                last = [command in selected, name, {} if field else None, before, after]
                runs.append(last)
            if field:
                last[2][field] = (last[2].get(field, (before["value"],))[0], after["value"])
        taken = set()
        for is_selected, name, fields, before, after in reversed(runs):
            if name.startswith("RoleBinding") and not with_access:
                continue
            if not is_selected:
                taken |= {(name, field) for field in fields or ()}
            elif fields is None and after is None:
                state[name] = dict(before)
            elif fields is None and with_access and name not in self.state:
                state.pop(name, None)  # the same command has created and deleted it
            for field, (old, new) in (fields or {}).items() if is_selected and name in state else ():
                if old != new and (name, field) not in taken:
                    self.assign(state[name], field, old)
        return state


class RandomCommands(SeveralUsersTest):
    maxDiff = None
    controllers = False

    def new_namespace(self, name: str, *_: Object) -> None:
        self.create(None, item("Namespace", name))

    def set_clock(self, seconds: int) -> None:
        os.symlink(str(seconds), f"{self.folder}/next")
        os.replace(f"{self.folder}/next", f"{self.folder}/clock")

    def run_seed(self, seed: int) -> None:
        model, since = CommandModel(self, seed), self.revision()
        commands = [f"{user}#{i}" for user in ("alice", "bob") for i in range(2)]
        for _ in range(30):
            self.offset += model.random.choice([0, 0, 30, -3])  # the member's clock runs fast, or slowly
            self.set_clock(self.offset)
            model.step(model.random.choice(commands))
        self.assertEqual(model.read(), model.state)
        if seed % 3 == 0:
            selection, expected = ["-n", model.namespace, f"--since={since}", "--overwrite"], model.after_undo({*commands}, False)
            selection.append(f"--until={self.revision()}")
        else:
            command = next(each[0] for each in model.log if each[0] in commands)
            rows = self.changes("-n", model.namespace, f"--since={since}")
            selection = [next(row["command"] for row in rows if row.get("session", "").endswith(command))]
            expected = model.after_undo({command}, True)
        for _ in range(2):
            output = self.undo(*selection)
            self.assertEqual(model.read(), expected, "\n".join([*map(str, model.log), output]))

    def test_an_undo_reverses_exactly_its_commands_whatever_the_clock_does(self) -> None:
        self.offset = 0
        self.set_clock(0)
        self.cluster.members[0].stop()
        self.cluster.members[0].start({**os.environ, "LD_PRELOAD": f"{BUILD}/libe2e_wrong_clock.so",
                                       "PINTLE_CLOCK_LINK": f"{self.folder}/clock"})
        self.cluster.wait_ready(0)
        first, last = map(int, os.environ.get("PINTLE_SEEDS", "1-6").split("-"))
        for seed in range(first, last + 1):
            with self.subTest(seed=seed):
                self.run_seed(seed)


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
