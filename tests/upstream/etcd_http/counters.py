"""Three members of each: what a request adds to the counters of each member, also of one that is behind, and what becomes
of lease keep-alives and counters during an election."""

import concurrent.futures
import contextlib
import signal

from tests.lib import http2
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.metrics import scrape
from tests.lib.processes import BINARY, temporary_directory
from tests.lib.protobuf import bytes_field, number_field

MAX_REQUEST_BYTES = 1000
FLAGS = [f"--max-request-bytes={MAX_REQUEST_BYTES}"]
COUNTERS = [
    *(f"etcd_mvcc_{name}_total" for name in ("put", "delete", "range", "txn")),
    *(f"etcd_debugging_mvcc_{name}" for name in ("keys_total", "total_put_size_in_bytes", "current_revision", "events_total")),
    *(f"etcd_debugging_lease_{name}_total" for name in ("granted", "renewed", "revoked")),
    "etcd_debugging_server_lease_expired_total", "etcd_debugging_auth_revision", "etcd_server_leader_changes_seen_total",
    "etcd_server_proposals_failed_total", "etcd_server_client_requests_total", "etcd_network_client_grpc_received_bytes_total"]
ROLES = ("leader", "follower", "other follower")  # the second gets the requests


def key(name, **more):
    return {"key": encoded(name), **more}


def put(name, **more):
    return key(name, value=encoded("value"), **more)


def exists(name):
    return key(name, target="VERSION", result="GREATER", version=0)


def reads(*names):
    return [{"request_range": key(name)} for name in names]


def writes(*requests):
    return [{"request_put": request} for request in requests]


REQUESTS = {
    "put": ("kv/put", put("a")),
    "put with prev_kv": ("kv/put", put("a", prev_kv=True)),
    "put with ignore_value": ("kv/put", key("a", ignore_value=True)),
    "put with an unknown lease": ("kv/put", put("a", lease=99)),
    "put with ignore_value of no key": ("kv/put", key("none", ignore_value=True)),
    "put that is too large": ("kv/put", put("a" * MAX_REQUEST_BYTES)),
    "range": ("kv/range", key("a")),
    "serializable range": ("kv/range", key("a", serializable=True)),
    "range of a future revision": ("kv/range", key("a", revision=9999)),
    "read-only txn": ("kv/txn", {"success": reads("a")}),
    "read-only txn of two ranges": ("kv/txn", {"success": reads("a", "b")}),
    "read-only txn with a comparison": ("kv/txn", {"compare": [exists("a")], "success": reads("a")}),
    "txn that succeeds": ("kv/txn", {"compare": [exists("a")], "success": writes(put("b")), "failure": reads("a")}),
    "txn that fails": ("kv/txn", {"compare": [exists("none")], "success": writes(put("b")), "failure": reads("a")}),
    "txn of two comparisons and puts": ("kv/txn", {"compare": [exists("a"), exists("b")], "success": writes(put("b"), put("c"))}),
    "txn whose first comparison fails": ("kv/txn", {"compare": [exists("none"), exists("a")], "success": writes(put("b"))}),
    "txn with previous values": ("kv/txn", {"success": writes(put("a", prev_kv=True), key("b", ignore_value=True))}),
    "txn with an unknown lease": ("kv/txn", {"compare": [exists("a")], "success": writes(put("b", lease=99))}),
    "nested txn": ("kv/txn", {"success": [*reads("a"), {"request_txn": {"compare": [exists("a")],
                                        "success": writes(put("d"))}}]}),
    "delete": ("kv/deleterange", key("d")),
    "delete of no key": ("kv/deleterange", key("none")),
    "delete with prev_kv": ("kv/deleterange", key("b", range_end=encoded("d"), prev_kv=True)),
    "grant": ("lease/grant", {"ID": 7, "TTL": 250}),
    "grant of a lease that exists": ("lease/grant", {"ID": 7, "TTL": 250}),
    "txn with a lease": ("kv/txn", {"success": writes(put("e", lease=7), put("f", lease=7))}),
    "keep-alive": ("lease/keepalive", {"ID": 7}),
    "keep-alive of an unknown lease": ("lease/keepalive", {"ID": 99}),
    "revoke": ("lease/revoke", {"ID": 7}),
    "revoke of an unknown lease": ("lease/revoke", {"ID": 99}),
    "role": ("auth/role/add", {"name": "r"}),
    "compaction": ("kv/compaction", {"revision": 3, "physical": True}),
}


class Trio:
    """`members` is in the order of ROLES."""

    def __init__(self, program, stack):
        directory = temporary_directory(stack.callback)
        self.members = [Member(directory, f"m{i}") for i in range(3)]
        self.last_pages = None
        initial = ",".join(f"{member.name}={member.peer_url}" for member in self.members)
        for member in self.members:
            stack.callback(member.stop, signal.SIGKILL)
            member.start(*FLAGS, program=program, initial_cluster=initial, wait=False)

    def wait_ready(self):
        for member in self.members:
            member.wait_ready()
        self.members.sort(key=lambda member: not member.gateway.is_leader())
        self.leader, self.follower, self.other = self.members

    def pages(self):
        """Once all members have applied all that the leader has committed."""
        def applied(member, index):
            return scrape(member.client_url)["etcd_server_proposals_applied_total"] >= index
        committed = scrape(self.leader.client_url)["etcd_server_proposals_committed_total"]
        for member in self.members:
            wait_for(f"{member.name} to apply", lambda member=member: applied(member, committed))
        # A page is not of one moment, so its counters may be older than its index.
        self.last_pages = [scrape(member.client_url) for member in self.members]
        return self.last_pages

    def growth(self, action):
        """By role and counter."""
        before = self.last_pages or self.pages()
        action(self)
        return {(role, name): after.total(name) - was.total(name)
                for role, was, after in zip(ROLES, before, self.pages()) for name in COUNTERS}


def open_watch(trio, stack):
    connection = stack.enter_context(http2.Connection(trio.follower.client_port))
    connection.call(1, "/etcdserverpb.Watch/Watch", bytes_field(1, bytes_field(1, "w")), flags=0)
    next(frame for frame in connection.frames() if frame[0] == http2.DATA)


def put_watched(trio):
    trio.follower.gateway.put("w", "value")
    wait_for("the event", lambda: scrape(trio.follower.client_url)["etcd_debugging_mvcc_events_total"])


def let_a_lease_expire(trio):
    trio.follower.gateway.must("lease/grant", {"ID": 8, "TTL": 2})
    wait_for("the expiry", lambda: scrape(trio.leader.client_url)["etcd_debugging_server_lease_expired_total"])
    trio.follower.gateway.must("lease/keepalive", {"ID": 8})


def write_past_a_member(trio):
    trio.other.process.pause()
    for name in ("x", "y", "z"):
        trio.follower.gateway.must("kv/txn", {"compare": [exists("a")], "success": writes(put(name))})
    trio.other.process.send(signal.SIGCONT)


def move_the_leader(trio):
    """And back."""
    for old, new in ((trio.leader, trio.other), (trio.other, trio.leader)):
        target = new.gateway.must("maintenance/status")["header"]["member_id"]
        old.gateway.must("maintenance/transfer-leadership", {"targetID": target})
        for member in trio.members:
            member.gateway.put("a", "value")  # so each has seen this leader


def bytes_beside_the_largest_put(trio):
    """etcd's request IDs take one byte more for half of all member IDs."""
    gateway = trio.follower.gateway
    member_id = int(gateway.must("maintenance/status")["header"]["member_id"])
    largest = next(size for size in range(MAX_REQUEST_BYTES, 0, -1)
                   if gateway.request("kv/put", key("k", value=encoded("v" * size)))[0] == 200)
    return MAX_REQUEST_BYTES - largest - len(number_field(1, member_id % 2**16 << 48 | 1 << 47))


def keep_alive(member, metadata=()):
    """Whether lease 9 is renewed, or how the stream ended."""
    with http2.Connection(member.client_port) as connection:
        connection.call(1, "/etcdserverpb.Lease/LeaseKeepAlive", number_field(1, 9), metadata)
        for kind, flags, _, payload in connection.frames():
            if kind == http2.DATA and payload:
                return payload.endswith(number_field(2, 9) + number_field(3, 250))
            if kind == http2.HEADERS and flags & http2.END_STREAM:
                return "error"
    return "closed"


def outage(trio):
    """The leader dies, and then the other follower."""
    seen = {}
    gateway, page = trio.follower.gateway, lambda: scrape(trio.follower.client_url)
    gateway.must("lease/grant", {"ID": 9, "TTL": 250})
    before = page()
    trio.leader.stop(signal.SIGKILL)
    seen["keep-alive during an election"] = keep_alive(trio.follower)
    changes = "etcd_server_leader_changes_seen_total"
    seen["leader changes of an election"] = page()[changes] > before[changes]
    trio.other.stop(signal.SIGKILL)
    wait_for("the loss of the leader", lambda: not page()["etcd_server_has_leader"])
    seen["keep-alive that requires a leader"] = keep_alive(trio.follower, [("hasleader", "true")])
    before = page()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(gateway.request, "kv/put", put("a"))
        responses = {method: pool.submit(gateway.request, method, body)
                     for method, body in (("lease/keepalive", {"ID": 9}), ("kv/range", key("a")))}
    for method, response in responses.items():
        seen[f"{method} without a leader"] = [error for error in ("no leader", "timed out") if error in str(response.result())]
    after = page()
    for name in (*COUNTERS, "etcd_server_slow_read_indexes_total", "etcd_server_read_indexes_failed_total"):
        seen[f"without a leader: {name}"] = after.total(name) - before.total(name)
    seen["without a leader: active peers"] = after.total("etcd_network_active_peers")
    return seen


def compare(comparison, _, etcd_binary):
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        trios = [Trio(program, stack) for program in (BINARY, etcd_binary)]

        def of_both(question):
            return list(pool.map(question, trios))

        def compare_growth(what, action, skipped=""):
            ours, theirs = of_both(lambda trio: trio.growth(action))
            for role, name in ours:
                if name != skipped:
                    comparison.same(f"counters {what}: {name} of the {role}", ours[role, name], theirs[role, name])

        of_both(Trio.wait_ready)
        for what, request in REQUESTS.items():
            compare_growth(what, lambda trio, request=request: trio.follower.gateway.request(*request))
        compare_growth("watch", lambda trio: open_watch(trio, stack))
        for action in (put_watched, let_a_lease_expire, write_past_a_member):
            compare_growth(action.__name__.replace("_", " "), action)
        # These requests carry member IDs, whose lengths differ.
        compare_growth("move the leader", move_the_leader, skipped="etcd_network_client_grpc_received_bytes_total")
        comparison.same("counters largest request", *of_both(bytes_beside_the_largest_put))
        ours, theirs = of_both(outage)
        for what in ours:
            comparison.same(f"counters {what}", ours[what], theirs[what])
