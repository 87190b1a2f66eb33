"""A real etcd and Pintle on the same data: the series of etcd, a member of either program, and a data set to compare."""

import hashlib
import json
import os
import signal
import unittest

from tests.lib import http1
from tests.lib.etcd import Gateway, encoded, etcdctl
from tests.lib.member import member_flags, wait_ready
from tests.lib.processes import BINARY, Process, fetch_etcd, free_ports, temporary_directory

SERIES = ("3.4", "3.5", "3.6")
# For a member that is alone, and so cannot lose an election: it leads sooner.
QUICK = ("--heartbeat-interval=50", "--election-timeout=250", "--bcrypt-cost=4")
COMPACTED = 8  # nothing before it can be read
ALL_KEYS = {"key": encoded("\0"), "range_end": encoded("\0")}


class Tools:
    """A real etcd of one series, from `folder` or fetched."""

    def __init__(self, series, folder=None):
        self.series = series
        self.folder = folder or fetch_etcd(series)
        self.etcd = os.path.join(self.folder, "etcd")
        self.etcdctl = os.path.join(self.folder, "etcdctl")
        # status and restore moved to a program of their own
        self.offline = self.etcdctl if series == "3.4" else os.path.join(self.folder, "etcdutl")


def tools_of(series):
    """Of a real etcd, or the test is skipped with the reason."""
    given = os.environ.get("PINTLE_ETCD_" + series.replace(".", "_"))
    if series == "3.6" and not given:
        raise unittest.SkipTest("no etcd 3.6 at hand: PINTLE_ETCD_3_6 names a folder with one")
    return Tools(series, given)


def files_in(folder):
    """The hash of each file below it."""
    found = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            path = os.path.join(parent, name)
            with open(path, "rb") as f:
                found[os.path.relpath(path, folder)] = hashlib.file_digest(f, "sha256").hexdigest()
    return found


def places(size):
    """Server's options `ports` and `peers` for each member of a new cluster, whose names are m0, m1 and so on."""
    ports = [free_ports(2) for _ in range(size)]
    peers = ",".join(f"m{i}=http://127.0.0.1:{peer}" for i, (_, peer) in enumerate(ports))
    return [{"ports": own, "peers": peers} for own in ports]


class Server:
    """One member, of either program. Another Server with the same `ports` and data directory can take its place."""

    def __init__(self, folder, name, binary, data_dir, etcdctl_path, extra=(), peers=None, ports=None):
        self.ports = client, peer = ports or free_ports(2)
        self.url = f"http://127.0.0.1:{client}"
        self.peer_url = f"http://127.0.0.1:{peer}"
        self.name, self.etcdctl_path, self.data_dir, self.is_pintle = name, etcdctl_path, data_dir, binary == BINARY
        self.initial_cluster = peers or f"{name}={self.peer_url}"
        self.gateway = Gateway(self.url)
        self.process = Process(f"{name}-{client}-{os.path.basename(binary)}", folder, [
            binary, *member_flags(name, data_dir, self.url, self.peer_url, self.initial_cluster), *extra])

    def start(self):
        self.process.start()
        self.wait_ready()
        return self

    def wait_ready(self):
        wait_ready(self.process, self.url, data_dir=self.data_dir if self.is_pintle else None)

    def stop(self):
        self.process.stop()

    def kill(self):
        self.process.stop(signal.SIGKILL)

    def ctl(self, *arguments, **options):
        return etcdctl(*arguments, endpoints=self.url, program=self.etcdctl_path, **options)

    def put(self, key, value, **more):
        """Returns the revision."""
        return int(self.gateway.put(key, value, **more)["header"]["revision"])

    def txn(self, puts=(), deletes=(), **more):
        """One revision. `more` goes with each put."""
        self.gateway.must("kv/txn", {"success": [
            *({"request_put": {"key": encoded(key), "value": encoded(value), **more}} for key, value in dict(puts).items()),
            *({"request_delete_range": {"key": encoded(key)}} for key in deletes)]})

    def everything(self, **options):
        """The revision, and all keys with their values."""
        found = self.gateway.must("kv/range", {**ALL_KEYS, **options})
        return int(found["header"]["revision"]), found.get("kvs", [])

    def members(self):
        return self.gateway.must("cluster/member/list")["members"]

    def content(self):
        """All that a client can find out."""
        must = self.gateway.must
        revision, kvs = self.everything()
        leases = {}
        for lease in must("lease/leases").get("leases", []):
            one = must("lease/timetolive", {**lease, "keys": True})
            leases[lease["ID"]] = (int(one["grantedTTL"]), sorted(one.get("keys", [])))
        users = {name: must("auth/user/get", {"name": name}).get("roles") for name in must("auth/user/list")["users"]}
        # Only some versions list root's permissions.
        roles = {name: name == "root" or must("auth/role/get", {"role": name})["perm"]
                 for name in must("auth/role/list")["roles"]}
        return {"revision": revision, "kvs": kvs, "leases": leases, "users": users, "roles": roles,
                "history": self.history(revision)}

    def history(self, revision):
        """Every event since the compaction."""
        events = []
        with http1.stream("POST", self.url + "/v3/watch", {"create_request": {**ALL_KEYS, "start_revision": COMPACTED}}) as lines:
            for line in lines:
                result = json.loads(line)["result"]
                assert not result.get("canceled"), f"{self.name}: {result}"
                events += result.get("events", [])
                if events and int(events[-1]["kv"]["mod_revision"]) >= revision:
                    return events
        raise AssertionError(f"{self.name}: the watch ended after {events[-1:]}")


def start_all(servers):
    for server in servers:
        server.process.start()
    for server in servers:
        server.wait_ready()


def fill(server):
    """Versions, deletions, several changes in one revision, leases, large and binary values, a compaction."""
    must = server.gateway.must
    lease = must("lease/grant", {"TTL": 3600})["ID"]
    must("lease/grant", {"TTL": 7200})  # without keys
    for round_number in range(4):
        server.txn({f"key{i:03}": f"round {round_number} {'v' * (i * 3)}" for i in range(100)})
    server.txn(deletes=[f"key{i:03}" for i in range(0, 100, 7)])
    server.put("large", "x" * 300000)
    server.put("gone", "1")
    must("kv/deleterange", {"key": encoded("gone")})
    server.txn({"leased/a": "1", "leased/b": "2"}, lease=lease)
    server.txn({b"binary\x00\xff\n": b"\x01\x80", "empty": ""})
    server.put("key001", "newer")
    must("kv/deleterange", {"key": encoded("key001")})
    for user, password, role in (("root", "the root", "root"), ("alice", "secret", "reader")):
        must("auth/user/add", {"name": user, "password": password, "options": {}})
        must("auth/role/add", {"name": role})
        must("auth/user/grant", {"user": user, "role": role})
    for permission in ({"key": encoded("key"), "range_end": encoded("kez")}, {"permType": "READWRITE", "key": encoded("large")}):
        must("auth/role/grant", {"name": "reader", "perm": permission})
    must("kv/compaction", {"revision": COMPACTED, "physical": True})
    server.txn({f"after{i}": "compaction" for i in range(60)})


class ServerTest(unittest.TestCase):
    """Servers in a directory. Both go with the test."""
    maxDiff = 2000

    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)

    def path(self, name):
        return os.path.join(self.folder, name)

    def server(self, *arguments, **options):
        server = Server(self.folder, *arguments, **options)
        # An etcd that has lost its peers takes seconds to stop.
        self.addCleanup(server.stop if server.is_pintle else server.kill)
        return server

    def each_series(self, check, *arguments):
        for series in SERIES:
            with self.subTest(series):
                check(tools_of(series), *arguments)
