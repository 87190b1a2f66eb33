"""A cluster whose files can be moved, and everything that its members answer about what they keep: make_data writes the
answers down, test_data.py wants the same ones from later versions."""

import base64
import hashlib
import json
import os
from collections.abc import Iterable, Iterator
from typing import Any

from tests.lib import http1
from tests.lib.api import Api
from tests.lib.cluster import Cluster
from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway
from tests.lib.member import wait_ready
from tests.lib.processes import BINARY

DATA = os.path.join(os.path.dirname(os.path.abspath(__file__)), "data")
ROOT_USER = ("root", "the root")  # of all that make_data writes
BACKUP = "backup.db"  # of the cluster of three, beside its data-dirs
# This lease was older than the interval at which the remaining time of a lease is written down.
CHECKPOINTED_LEASE = "7001"
CHECKPOINTED_TTL = 100_000
CHECKPOINT_SECONDS = 300
ENCRYPTION = "encryption.yaml"  # of the cluster `encrypted`, beside its data directory
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
SECRETS = "/api/v1/namespaces/default/secrets"
MEMBER_LEASE_TTL = "15"
KEYRINGS = "keyrings"  # an archive with a directory of them for each of these steps
KEYRING_STEPS = ("new", "start", "switch", "finish")
KEYRING_MEMBERS = ("m1=10.0.0.1,api.example.com", "m2=10.0.0.2")


def encoded(text: str) -> str:
    """As the gateway wants bytes. Every byte is the character of its number."""
    return base64.b64encode(text.encode("latin-1")).decode()


def decoded(text: str) -> str:
    return base64.b64decode(text).decode("latin-1")


# Of the façade, for where etcd's authentication is on: an API that knows nobody refuses everything then.
API_TOKEN = "kept"


EVERYTHING = {"key": encoded("\0"), "range_end": encoded("\0")}


class MixedCluster(Cluster):
    """Its members may run a release, or have no API."""

    def wait_ready(self, i: int) -> None:
        arguments = self.members[i].arguments
        is_current = os.path.abspath(BINARY) in arguments  # a release may lack /readyz and the file of peers
        has_api = any(each.startswith("--api-listen-url") for each in arguments)
        wait_ready(self.members[i], self.client_url(i), self.api_url(i) if is_current and has_api else None,
                   data_dir=self.data_dir(i) if is_current else None, api_token=API_TOKEN)


class KeptCluster(MixedCluster):
    """Members find each other by sockets whose names are relative to the folder in which they run, and what they say of
    their clients' addresses is made up. So their files hold neither port nor path: the addresses in them are right wherever
    a copy lies, and beside every other copy."""

    def peer_url(self, i: int) -> str:
        return f"unix://m{i + 1}.peer"

    def member_arguments(self, i: int) -> list[str]:
        said = {f"--advertise-client-urls={self.client_url(i)}": f"--advertise-client-urls=http://m{i + 1}.invalid:2379"}
        program, *arguments = super().member_arguments(i)
        return ["env", "-C", self.folder, os.path.abspath(program), *(said.get(a, a) for a in arguments)]


def token_flag(folder: str) -> str:
    """Makes the API accept API_TOKEN."""
    tokens = os.path.join(folder, "tokens")
    with open(tokens, "w", encoding="ascii") as file:
        file.write(f"{API_TOKEN},root,1,system:masters\n")
    return f"--api-token-auth-file={tokens}"


def widget(name: str, size: int) -> dict[str, Any]:
    return {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": name}, "spec": {"size": size}}


class Member:
    """One member, asked through the JSON gateway and the façade."""

    def __init__(self, url: str, api_url: str, user: tuple[str, str] | None = None) -> None:
        self.url = url
        self.api = Api(api_url, token=API_TOKEN)
        self.gateway = Gateway(url)
        if user:
            self.gateway = Gateway(url, token=self.ask("auth/authenticate", name=user[0], password=user[1])["token"])

    def ask(self, path: str, **body: Any) -> dict[str, Any]:
        return self.gateway.must(path, body)

    def insist(self, path: str, **body: Any) -> dict[str, Any]:
        """For what is refused until every member has said that it is there."""
        def accepted() -> dict[str, Any] | None:
            status, value = self.gateway.request(path, body)
            assert status != 0, f"{path}: {value}"
            return value if status == 200 else None
        return wait_for(f"{path} to be accepted", accepted)

    def put(self, key: str, value: str = "", **more: str) -> int:
        """The revision."""
        return int(self.ask("kv/put", key=encoded(key), value=encoded(value), **more)["header"]["revision"])

    def object_text(self, path: str) -> str:
        response = self.api.response("GET", path)
        assert response.status == 200, f"GET {path}: {response.status} {response.text}"
        return response.text

    def create(self, path: str, body: dict[str, Any]) -> int:
        """The HTTP status."""
        return self.api.response("POST", path, body).status

    def sample(self, revision: int) -> dict[str, Any]:
        """For the cluster `indexed`, which is too large to record whole: the key count, and a digest of both ends."""
        def get(start: str, **more: Any) -> dict[str, Any]:
            return self.without_header("kv/range", key=encoded(start), range_end=encoded("l"), revision=str(revision), **more)
        ends = [get("k", limit="1000"), get("k099000")]
        return {"count": ends[0]["count"], "sha256": hashlib.sha256(json.dumps(ends, sort_keys=True).encode()).hexdigest()}

    def pairs_at(self, revision: int) -> dict[str, dict[str, Any]]:
        answer = self.ask("kv/range", **EVERYTHING, revision=str(revision))
        return {decoded(kv["key"]): {**kv, "key": decoded(kv["key"]), "value": decoded(kv.get("value", ""))}
                for kv in answer.get("kvs", [])}

    def history(self, revisions: Iterable[int]) -> dict[str, dict[str, Any]]:
        """Every answer to "what was there at this revision?", told as its difference to the one before."""
        before: dict[str, dict[str, Any]] = {}
        changes = {}
        for revision in revisions:
            now = self.pairs_at(revision)
            changes[str(revision)] = {"there": [kv for key, kv in now.items() if before.get(key) != kv],
                                      "gone": sorted(before.keys() - now.keys())}
            before = now
        return changes

    def events(self, first: int, last: int) -> list[str]:
        """What a watch from `first` on tells. Whether values are right is history()'s to say."""
        told: list[str] = []
        request = {"create_request": {**EVERYTHING, "start_revision": str(first)}}
        with http1.stream("POST", self.url + "/v3/watch", request, self.gateway.credentials) as stream:
            assert stream.status == 200, stream.read()
            for line in stream:
                events = json.loads(line)["result"].get("events", [])
                told += [f"{e.get('type', 'PUT')} {e['kv']['mod_revision']} {decoded(e['kv']['key'])}" for e in events
                         if int(e["kv"]["mod_revision"]) <= last]
                if events and int(events[-1]["kv"]["mod_revision"]) >= last:
                    return told
        raise AssertionError(f"the watch ended after {told[-1:]}, before revision {last}")

    def leases(self) -> dict[str, Any]:
        """Those of clients: each start of a member takes one itself, for its address among the API servers'."""
        leases = {}
        for lease in self.ask("lease/leases").get("leases", []):
            one = self.ask("lease/timetolive", ID=lease["ID"], keys=True)
            if one.get("TTL") == "-1":  # it has expired since it was listed, as that of a member's earlier start does
                continue
            keys = sorted(decoded(k) for k in one.get("keys", []))
            if one["grantedTTL"] != MEMBER_LEASE_TTL or not all(key.startswith("/registry/masterleases/") for key in keys):
                leases[lease["ID"]] = {"granted": one["grantedTTL"], "keys": keys}
        return leases

    def remaining(self, lease: str) -> int:
        return int(self.ask("lease/timetolive", ID=lease)["TTL"])

    def without_header(self, path: str, **body: Any) -> dict[str, Any]:
        answer = self.ask(path, **body)
        del answer["header"]
        return answer

    def revision(self) -> int:
        return int(self.ask("kv/range", **EVERYTHING, limit="1")["header"]["revision"])

    def content(self, last: int, paths: Iterable[str]) -> dict[str, Any]:
        """All that clients can find out as of the revision `last`; `paths` are those of the façade. A later version may add
        something when it starts, behind that."""
        self.revision()  # a linearizable read: the member has all there is, also for questions that it answers by itself
        first = int(self.ask("maintenance/hashkv")["compact_revision"])
        kept = range(first, last + 1)
        auth = self.without_header("auth/status")
        auth["users"] = {name: self.without_header("auth/user/get", name=name)
                         for name in self.ask("auth/user/list").get("users", [])}
        auth["roles"] = {name: self.without_header("auth/role/get", role=name)
                         for name in self.ask("auth/role/list").get("roles", [])}
        return {
            "cluster": self.ask("maintenance/status")["header"]["cluster_id"], "revision": last, "compacted": first,
            "members": self.without_header("cluster/member/list")["members"],
            "alarms": self.ask("maintenance/alarm", action="GET").get("alarms", []),
            "auth": auth,
            "leases": self.leases(),
            "history": self.history(kept),
            "events": self.events(first, last),
            # That of the compacted revision itself is remembered from before the compaction, until a restart.
            "hashes": {str(r): self.ask("maintenance/hashkv", revision=str(r))["hash"] for r in kept[1:]},
            "objects": {path: self.object_text(f"{path}?resourceVersion={last}&resourceVersionMatch=Exact") for path in paths},
        }

    def object_paths(self) -> Iterator[str]:
        """Every list of the façade, and every object in one."""
        groups = ["/api/v1"]
        for group in json.loads(self.object_text("/apis"))["groups"]:
            groups += ["/apis/" + version["groupVersion"] for version in group["versions"]]
        for group in groups:
            for resource in json.loads(self.object_text(group))["resources"]:
                if "list" not in resource["verbs"]:
                    continue
                yield f"{group}/{resource['name']}"
                for item in json.loads(self.object_text(f"{group}/{resource['name']}"))["items"]:
                    namespace = item["metadata"].get("namespace")
                    within = f"/namespaces/{namespace}" if namespace else ""
                    yield f"{group}{within}/{resource['name']}/{item['metadata']['name']}"


def member(cluster: Cluster, i: int, user: tuple[str, str] | None = None) -> Member:
    return Member(cluster.client_url(i), cluster.api_url(i), user)


def first_difference(then: Any, now: Any, where: str = "") -> str:
    """In words: whole contents are too long to be read."""
    if isinstance(then, dict) and isinstance(now, dict):
        for key in [*then, *(k for k in now if k not in then)]:
            if then.get(key) != now.get(key):
                return first_difference(then.get(key), now.get(key), f"{where} / {key!r}")
    if isinstance(then, list) and isinstance(now, list):
        for i in range(max(len(then), len(now))):
            if then[i:i + 1] != now[i:i + 1]:
                return first_difference(dict(enumerate(then)).get(i), dict(enumerate(now)).get(i), f"{where} / {i}")
    same = max(0, len(os.path.commonprefix([str(then), str(now)])) - 40)
    return f"{where}, from character {same} on: was {str(then)[same:same + 500]!r}, is {str(now)[same:same + 500]!r}"
