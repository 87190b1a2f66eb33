"""Admission and conversion webhooks for both servers. The label `hook` of an object says what they do with it."""

import base64
import copy
import json

from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports

SIDECAR = {"name": "sidecar", "image": "sidecar"}
BEHAVIOURS = ("deny", "annotate", "sidecar", "privileged-sidecar", "resize", "move", "invalid", "broken-patch")


def behaviour_of(request):
    return (request["object"] or request["oldObject"] or {}).get("metadata", {}).get("labels", {}).get("hook")


def patch_for(request):
    thing, behaviour = request["object"], behaviour_of(request)
    if thing is None:
        return []
    if thing["kind"] == "Scale" and thing["spec"].get("replicas") == 4:
        return [{"op": "add", "path": "/spec/replicas", "value": 3}]
    if thing["kind"] == "Binding":
        return [{"op": "add", "path": "/metadata/annotations", "value": {"bound-by": "webhook"}}]
    if behaviour == "annotate":
        annotations = {**thing["metadata"].get("annotations", {}), "by": "hook"}
        return [{"op": "add", "path": "/metadata/annotations", "value": annotations}]
    if behaviour in ("sidecar", "privileged-sidecar") and thing["kind"] == "Pod" and request["operation"] == "CREATE":
        context = {"securityContext": {"privileged": True}} if behaviour != "sidecar" else {}
        return [{"op": "add", "path": "/spec/containers/-", "value": {**SIDECAR, **context}}]
    if behaviour == "resize" and "replicas" in thing.get("spec", {}):
        return [{"op": "add", "path": "/spec/replicas", "value": 2}]
    return {"move": [{"op": "add", "path": "/metadata/namespace", "value": "plain"}],
            "invalid": [{"op": "add", "path": "/metadata/labels/not valid", "value": "x"}],
            "broken-patch": [{"op": "remove", "path": "/absent"}]}.get(behaviour, [])


def patch_in_own_version(request):
    """Uses fields that only the matched version has."""
    thing = request["object"]
    if thing is None or behaviour_of(request) != "annotate":
        return []
    return {"HorizontalPodAutoscaler": [{"op": "add", "path": "/spec/metrics", "value": [
                {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 77}}}]}],
            "Widget": [{"op": "add", "path": "/spec/colour", "value": "hooked"}]}.get(thing["kind"], [])


def converted(widget, api_version):
    """v1 has spec.color, v2 spec.colour."""
    widget = {**copy.deepcopy(widget), "apiVersion": api_version}
    old, new = ("color", "colour") if api_version.endswith("v2") else ("colour", "color")
    if old in widget.get("spec", {}):
        widget["spec"][new] = widget["spec"].pop(old)
    return widget


class Webhooks(HttpsServer):
    def __init__(self, directory):
        super().__init__(directory, free_ports(1)[0], keep_alive=True)
        self.calls = []  # (path, request)
        self.pages.update({"/mutate": self.mutating(patch_for), "/versioned": self.mutating(patch_in_own_version),
                           "/validate": self.validate, "/convert": self.convert})

    def client_config(self, path):
        return {"url": self.url + path, "caBundle": self.bundle()}

    def respond(self, handler, review, **response):
        self.calls.append((handler.path.partition("?")[0], review["request"]))
        return {"apiVersion": review["apiVersion"], "kind": review["kind"],
                "response": {"uid": review["request"]["uid"], **response}}

    def mutating(self, make_patch):
        def page(handler, review):
            patch = make_patch(review["request"])
            more = {"patchType": "JSONPatch", "patch": base64.b64encode(json.dumps(patch).encode()).decode()} if patch else {}
            return self.respond(handler, review, allowed=True, **more)
        return page

    def validate(self, handler, review):
        return self.respond(handler, review, allowed=behaviour_of(review["request"]) != "deny")

    def convert(self, _, review):
        request = review["request"]
        objects = [converted(each, request["desiredAPIVersion"]) for each in request["objects"]]
        return {**review, "response": {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects}}
