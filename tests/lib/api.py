"""A client of the Kubernetes API. Poll with it: kubectl costs 0.15 s of CPU time a call."""

import contextlib
import json

from tests.lib import http1
from tests.lib.deadline import DEADLINE, wait_for

CORE = "/api/v1/namespaces/default"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
BOXES = "/apis/t.example/v1/namespaces/default/boxes"
BINDINGS = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"


class Api:
    """One user of one server, known by `token` or by the certificate in `tls`. Each request has its own connection."""

    def __init__(self, url, tls=None, token=None, timeout=DEADLINE):
        self.url, self.tls, self.timeout = url, tls, timeout
        self.credentials = {"Authorization": "Bearer " + token} if token else {}

    def response(self, method, path, body=None, headers=None):
        """A PATCH is a merge patch unless `headers` say otherwise."""
        implied = {"Content-Type": "application/merge-patch+json"} if method == "PATCH" else {}
        return http1.request(method, self.url + path, body, {**implied, **self.credentials, **(headers or {})},
                             self.tls, self.timeout)

    def request(self, method, path, body=None, headers=None):
        """The status, which is 0 without a response, and the decoded body."""
        response = self.response(method, path, body, headers)
        return response.status, response.value

    def status(self, path):
        return self.response("GET", path).status

    def must(self, method, path, body=None, headers=None):
        """The decoded body of a request that has to succeed."""
        status, value = self.request(method, path, body, headers)
        assert 200 <= status < 300, f"{method} {path}: {status} {value}"
        return value

    def get(self, path):
        return self.must("GET", path)

    def items(self, path):
        return self.get(path)["items"]

    def create(self, path, body):
        return self.must("POST", path, body)

    def patch(self, path, body):
        return self.must("PATCH", path, body)

    def delete(self, path):
        return self.must("DELETE", path)

    def wait_for(self, path, condition=lambda _: True):
        """The object or list, once it exists and meets the condition."""
        def met():
            status, value = self.request("GET", path)
            return status == 200 and condition(value) and [value]
        return wait_for(path, met)[0]

    def wait_gone(self, path):
        wait_for(f"{path} to be gone", lambda: self.status(path) == 404)

    def connect(self):
        return http1.Connection(self.url, self.tls, self.credentials, self.timeout)

    @contextlib.contextmanager
    def watch(self, path, headers=None):
        """An iterator over the events of a path with ?watch=1."""
        with self.connect() as connection, connection.open("GET", path, headers=headers) as response:
            assert response.status == 200, f"GET {path}: {response.status} {response.read()}"
            yield map(json.loads, response)


def has_condition(value, kind):
    return any(c["type"] == kind and c["status"] == "True" for c in value.get("status", {}).get("conditions") or [])


def box_crd(*fields):
    """The CRD of boxes.t.example, whose spec has these string fields."""
    spec = {"type": "object", "properties": {field: {"type": "string"} for field in fields}}
    return {"metadata": {"name": "boxes.t.example"},
            "spec": {"group": "t.example", "scope": "Namespaced", "names": {"plural": "boxes", "kind": "Box"},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}}]}}


def box(name, **spec):
    return {"apiVersion": "t.example/v1", "kind": "Box", "metadata": {"name": name}, "spec": spec}
