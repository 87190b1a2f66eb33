"""Requests to a member's Kubernetes API and to its etcd gateway, without a client's retries."""

import base64
import http.client
import json
import urllib.parse


def send(url, method, path, body=None, headers=None, tls=None, timeout=20, raw=False):
    """The status and the decoded body. The status is 0 if there is no response."""
    address = urllib.parse.urlsplit(url).netloc
    connection = (http.client.HTTPSConnection(address, context=tls, timeout=timeout) if url.startswith("https")
                  else http.client.HTTPConnection(address, timeout=timeout))
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    try:
        connection.request(method, path, None if body is None else json.dumps(body),
                           {"Content-Type": kind, **(headers or {})})
        response = connection.getresponse()
        text = response.read().decode()
        return response.status, json.loads(text) if text.startswith("{") and not raw else text
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def box_crd(*fields):
    """The CRD of boxes.t.example, whose spec has these string fields."""
    spec = {"type": "object", "properties": {field: {"type": "string"} for field in fields}}
    return {"metadata": {"name": "boxes.t.example"},
            "spec": {"group": "t.example", "scope": "Namespaced", "names": {"plural": "boxes", "kind": "Box"},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}}]}}


def box(name, **spec):
    return {"apiVersion": "t.example/v1", "kind": "Box", "metadata": {"name": name}, "spec": spec}


CORE = "/api/v1/namespaces/default"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
BOXES = "/apis/t.example/v1/namespaces/default/boxes"
BINDINGS = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
