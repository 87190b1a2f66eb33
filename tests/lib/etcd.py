"""Clients of etcd's API: the JSON gateway, which is cheap enough to poll, and the real etcdctl."""

import base64
import os

from tests.lib import http1
from tests.lib.deadline import DEADLINE
from tests.lib.processes import run


def encoded(value):
    return base64.b64encode(value.encode() if isinstance(value, str) else value).decode()


class Gateway:
    """One user of one member. A method is a path below /v3/, such as "kv/put"."""

    def __init__(self, url, tls=None, token=None, timeout=DEADLINE):
        self.url, self.tls, self.timeout = url, tls, timeout
        self.credentials = {"Authorization": token} if token else {}

    def request(self, method, body=None):
        """The status, which is 0 without a response, and the decoded body."""
        response = http1.request("POST", f"{self.url}/v3/{method}", body or {}, self.credentials, self.tls, self.timeout)
        return response.status, response.value

    def must(self, method, body=None):
        """The decoded body of a request that has to succeed."""
        status, value = self.request(method, body)
        assert status == 200, f"{self.url}: {method}: {status} {value}"
        return value

    def put(self, key, value, **more):
        return self.must("kv/put", {"key": encoded(key), "value": encoded(value), **more})

    def get(self, key, **more):
        """The value's bytes, or None."""
        found = self.must("kv/range", {"key": encoded(key), **more}).get("kvs")
        return base64.b64decode(found[0].get("value", "")) if found else None

    def is_leader(self):
        status, value = self.request("maintenance/status")
        return status == 200 and value.get("leader") == value["header"]["member_id"]


def etcdctl(*arguments, endpoints=None, program="etcdctl", wrapper=(), env=None, limit=DEADLINE, **options):
    """The CompletedProcess; `options` are run()'s. `wrapper` is a command that executes its arguments.

    `limit` replaces etcdctl's own timeouts of 2 and 5 s. etcdctl retries a failed connection until then, so a call that
    is expected to reach no member needs a short one."""
    flags = [f"--{name}={limit}s" for name in ("dial-timeout", "command-timeout")]
    environment = {**(os.environ if env is None else env), "ETCDCTL_API": "3"}
    if endpoints:
        environment["ETCDCTL_ENDPOINTS"] = endpoints
    return run(*wrapper, program, *flags, *arguments, env=environment, timeout=limit + DEADLINE, **options)
