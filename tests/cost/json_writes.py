"""The requests of api_cost.py that the fleet does not send: a controller's and kubectl's, over HTTP/1.1."""

import json
import time
from typing import Any

from bench.lib.api_connection import ApiConnection
from bench.lib.control_plane import ControlPlane

PROTOBUF = "application/vnd.kubernetes.protobuf"
WIDGETS = "/apis/example.com/v1/namespaces/default/widgets"
STRING = {"type": "string", "maxLength": 253}


def record(**properties: Any) -> dict[str, Any]:
    return {"type": "object", "properties": properties}


def keyed_list(key: str, **properties: Any) -> dict[str, Any]:
    return {"type": "array", "maxItems": 64, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": [key],
            "items": {**record(**{key: STRING}, **properties), "required": [key]}}


WIDGET_CRD = {"metadata": {"name": "widgets.example.com"}, "spec": {
    "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
    "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"status": {}}, "schema": {
        "openAPIV3Schema": record(
            spec={**record(replicas={"type": "integer"}, routes=keyed_list(
                "name", host=STRING, path=STRING, weight={"type": "integer", "default": 1})),
                "x-kubernetes-validations": [{"rule": "self.replicas <= 1000"}, {"rule": "self.routes.all(r, r.weight > 0)"}]},
            status=record(observed={"type": "integer"}, conditions=keyed_list("type", status=STRING, message=STRING)))}}]}}


class JsonClient(ApiConnection):
    def __init__(self, plane: ControlPlane) -> None:
        super().__init__(plane, 0, "admin", "system:masters")
        self.template: dict[str, Any] = {}

    def prepare(self) -> None:
        """After the fleet has been loaded."""
        self.send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", WIDGET_CRD)
        self.list_node(99_999)  # starts the index
        time.sleep(2)
        routes = [{"name": f"route-{i}", "host": f"shop-{i}.example.com", "path": f"/api/v1/items/{i}"} for i in range(15)]
        self.send("POST", WIDGETS, {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w"},
                                    "spec": {"replicas": 3, "routes": routes}})
        pod = json.loads(self.send("GET", "/api/v1/pods?limit=1"))["items"][0]
        container = {name: value for name, value in pod["spec"]["containers"][0].items() if name != "volumeMounts"}
        self.template = {"metadata": {"labels": pod["metadata"]["labels"]}, "spec": {"containers": [container]}}
        self.list_node(99_999)

    def list_node(self, node: int) -> None:
        self.send("GET", f"/api/v1/pods?fieldSelector=spec.nodeName%3Dnode-{node:05}", accept=PROTOBUF)

    def patch_custom_status(self, number: int) -> None:
        conditions = [{"type": name, "status": "True", "message": f"round {number}"} for name in ("Ready", "Synced")]
        self.send("PATCH", WIDGETS + "/w/status", {"status": {"observed": number, "conditions": conditions}}, "merge-patch+json")

    def apply(self, number: int) -> None:
        spec = {"replicas": number, "selector": {"matchLabels": self.template["metadata"]["labels"]}, "template": self.template}
        self.send("PATCH", "/apis/apps/v1/namespaces/default/deployments/d?fieldManager=deployer",
                  {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "d"}, "spec": spec}, "apply-patch+yaml")
