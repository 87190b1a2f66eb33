"""One member under step_counter.cc, and the administrator of its namespace `noisy`, whose every request is measured.

PINTLE_VERBOSE=1 prints each request with its status and counts.
"""

import bisect
import contextlib
import ctypes
import functools
import http.client
import json
import mmap
import os
import re
import time
import unittest
import unittest.mock

from tests.e2e.overload.noisy_neighbour import NOISY, RBAC, User
from tests.lib.cluster import Cluster
from tests.lib.processes import BUILD, run, temporary_directory

MIB = 1 << 20
MEMORY_LIMIT = 512 * MIB
# In the units of step_counter.cc, each of which stands for about 40 ns.
STEP_LIMIT = 2_000_000
# The caches and the recent watch events (docs/operations.md), which are charged to nobody.
CACHE_BYTES = MEMORY_LIMIT * 7 // 32
COUNTER = os.environ.get("PINTLE_STEP_COUNTER", os.path.join(BUILD, "libe2e_step_counter.so"))
JSON = "application/json"
VERBS = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"]  # not escalate and bind
# Two groups with the same rights. The audit log has the bodies of the second one's requests and responses.
TENANT, AUDITED = "tenant", "audited"
# Each measured request comes from another user of its group. The member moves the writes of a user who has had a long step to
# a worker, so that one fault would hide the next.
USERS = 3000
OWN_BINDING = "tenants"
AUDIT_POLICY = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
                "rules": [{"level": "RequestResponse", "userGroups": [AUDITED]}, {"level": "Metadata"}]}


def note(text):
    if os.environ.get("PINTLE_VERBOSE"):
        print(text, flush=True)


def compact(value) -> bytes:
    return value if isinstance(value, bytes) else json.dumps(value, separators=(",", ":")).encode()


@functools.cache
def symbols(program):
    """(offset, name) of each function, in order. Those of libraries have no name."""
    text = run("nm", "-nC", program).stdout
    found = re.findall(r"^(\w+) [tTW] (?:(?:\w+ )?pintle::(?:server::)?(?:kube::)?([\w:~]+))?",
                       text.replace("(anonymous namespace)::", ""), re.MULTILINE)
    return [(int(offset, 16), name) for offset, name in found]


class Counts(ctypes.Structure):
    _fields_ = [("largest_step", ctypes.c_uint64), ("heap_bytes", ctypes.c_uint64), ("peak_heap_bytes", ctypes.c_uint64),
                ("stack", ctypes.c_uint64 * 48)]


class CountedMember(unittest.TestCase):
    """A test fails at its end, with all faults that it has found. `subject` says in them what is stored."""

    def setUp(self):
        self.directory = temporary_directory(self.addCleanup)
        self.subject, self.faults, self.requests = "nothing", {}, 0
        self.start()
        self.enterContext(unittest.mock.patch.multiple(http.client, _MAXHEADERS=10_000, _MAXLINE=10 * MIB))  # Go's limit
        self.admin, self.tenant = (self.enterContext(User(self.port, token)) for token in ("admin", TENANT))
        self.admin.must("POST", "/api/v1/namespaces", {
            "metadata": {"name": "noisy", "labels": {"pod-security.kubernetes.io/warn": "restricted"}}})
        self.admin.must("POST", NOISY + "serviceaccounts",
                        {"metadata": {"name": "default"}, "automountServiceAccountToken": False})
        for name, resource in (("tenant", "*"), ("pods-only", "pods")):  # the sample RoleBinding names the second
            self.admin.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {
                "metadata": {"name": name}, "rules": [{"apiGroups": ["*"], "resources": [resource], "verbs": VERBS}]})
        self.admin.must("POST", RBAC + "noisy/rolebindings", {
            "metadata": {"name": OWN_BINDING}, "roleRef": {"kind": "ClusterRole", "name": "tenant"},
            "subjects": [{"kind": "Group", "name": TENANT}]})
        self.work_limit = self.admin.metric("pintle_api_memory_limit_bytes", kind="work")
        self.heap_at_start = self.counts.heap_bytes
        self.assertGreater(self.heap_at_start, 0, "the counter sees no I/O thread, or no tcmalloc")

    def write(self, name, content):
        with open(f"{self.directory}/{name}", "wb") as file:
            file.write(content)
        return file.name

    def start(self):
        tokens = "admin,admin,1,system:masters\n" + "".join(
            f'{group}{i},{group}{i},,"{TENANT},{group}"\n' for group in (TENANT, AUDITED) for i in ("", *range(USERS)))
        cluster = Cluster(self.directory, 1, secure=True, extra=[
            f"--memory-limit-bytes={MEMORY_LIMIT}", "--io-threads=1", "--unsafe-no-fsync",
            "--api-token-auth-file=" + self.write("tokens", tokens.encode()),
            "--api-audit-policy-file=" + self.write("policy", compact(AUDIT_POLICY)),
            f"--api-audit-log-path={self.directory}/audit.log", "--api-audit-log-maxbackup=1"])
        self.addCleanup(cluster.stop)
        with open(self.write("counts", bytes(ctypes.sizeof(Counts))), "r+b") as file:
            self.counts = Counts.from_buffer(mmap.mmap(file.fileno(), 0))
        self.member = cluster.members[0]
        self.member.start({**os.environ, "LD_PRELOAD": COUNTER, "PINTLE_STEP_COUNTS": file.name})
        cluster.wait_ready(0)
        self.port = cluster.layout["api"][0]

    def tearDown(self):
        resident = int(re.search(r"VmHWM:\s*(\d+)", self.process_file("status"))[1]) << 10
        print(f"{self.requests} requests, at most {resident // MIB} MiB resident", flush=True)
        if resident > MEMORY_LIMIT:
            self.fault("the member", resident, f"{resident // MIB} MiB resident, with a limit of {MEMORY_LIMIT // MIB} MiB")
        if self.faults:
            self.fail("".join(f"\n{max(found)[1]}\n    the worst of {len(found)}" for found in self.faults.values()))

    def fault(self, cause, size, text):
        self.faults.setdefault(cause, []).append((size, text))
        note("FAULT: " + text)

    def process_file(self, name):
        with open(f"/proc/{self.member.pid()}/{name}", encoding="utf-8") as file:
            return file.read()

    def functions(self):
        """Those of the member's own code on the stack of the largest step, innermost first."""
        program = os.readlink(f"/proc/{self.member.pid()}/exe")
        spans = re.findall(rf"^(\w+)-(\w+) .* {re.escape(program)}$", self.process_file("maps"), re.MULTILINE)
        start, end, table = int(spans[0][0], 16), int(spans[-1][1], 16), symbols(program)
        names = [table[bisect.bisect(table, (address - start,)) - 1][1] for address in self.counts.stack if start < address < end]
        return list(dict.fromkeys(filter(None, names)))

    def end_steps(self):
        """The API's only I/O thread publishes a step before it reads the next request."""
        self.admin.must("GET", "/version")

    @contextlib.contextmanager
    def measured(self, route):
        """Afterwards `units` is the largest step."""
        self.counts.largest_step, self.counts.peak_heap_bytes, before = 0, 0, self.counts.heap_bytes
        started = time.monotonic()
        yield
        self.end_steps()
        self.requests += 1
        self.units, grown = self.counts.largest_step, self.counts.peak_heap_bytes - before
        what = f"{route}, with {self.subject}"
        if self.units > STEP_LIMIT:
            self.fault(route, self.units, f"{what}: a step of {self.units:,} units in\n    " + " < ".join(self.functions()[:14]))
        if grown > self.work_limit:
            self.fault("memory of " + route, grown, f"{what}: {grown // MIB} MiB, more than all requests together can be charged")
        note(f"{self.units:>11} units {grown // MIB:>4} MiB {time.monotonic() - started:.3f} s {self.status} {what}")

    def send(self, route, method, path, body=None, content_type=JSON, token=TENANT, **headers):
        """The response's body; its code is in `status`. A watch ends with its first bytes."""
        with self.measured(route):
            self.response = self.tenant.open(method, path, None if body is None else compact(body), {
                "Authorization": f"Bearer {token}{self.requests % USERS}", "Content-Type": content_type, **headers})
            self.status = self.response.status
            if "watch=1" in path:
                text = self.response.read(1)
                self.tenant.close()
            else:
                text = self.response.read()
        return text

    def must(self, route, method, path, body=None, **options):
        text = self.send(route, method, path, body, **options)
        assert self.status < 400, f"{route}, with {self.subject}: {self.status} {text[:300]!r}"
        return text

    def uncharged_bytes(self):
        charged = self.admin.metric("pintle_api_memory_bytes")
        self.end_steps()
        return self.counts.heap_bytes - int(charged)

    def check_uncharged(self, cause, before, allowed):
        if (grown := self.uncharged_bytes() - before) > allowed:
            self.fault(cause, grown, f"{cause}, with {self.subject}: {grown // MIB} MiB are not charged")
        note(f"{grown // MIB} MiB not charged, {allowed // MIB} allowed: {cause}, with {self.subject}")
