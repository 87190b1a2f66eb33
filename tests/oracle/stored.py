"""What kube-apiserver has stored in etcd must read the same through Pintle's API."""

import base64
import json
import os
import urllib.request

from servers import Server, deploy, start_member


def crd(plural, versions, **spec):
    return {"metadata": {"name": plural + ".stored.example.com"}, "spec": {
        "group": "stored.example.com", "scope": "Cluster", "names": {"plural": plural, "kind": plural.title()[:-1]},
        "versions": versions, **spec}}


def version(name, **more):
    return {"name": name, "served": True, "storage": name == "v1", "subresources": {"status": {}},
            "schema": {"openAPIV3Schema": {"type": "object", "properties": {"size": {"type": "string"}}}},
            "additionalPrinterColumns": [{"name": "Size", "type": "string", "jsonPath": ".size"}],
            "selectableFields": [{"jsonPath": ".size"}], **more}


CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
DEVICES = "/apis/resource.k8s.io/v1/"
SELECTORS = [{"cel": {"expression": "device.driver == 'a.example.com'"}}]
CONFIG = [{"opaque": {"driver": "a.example.com", "parameters": {"a": 1}}}]
CLAIM = {"devices": {"config": CONFIG, "constraints": [{"matchAttribute": "a.example.com/model"}], "requests": [
    {"name": "a", "exactly": {"deviceClassName": "c", "count": 2, "selectors": SELECTORS}},
    {"name": "b", "firstAvailable": [{"name": "c", "deviceClassName": "c", "allocationMode": "All"}]}]}}
# Resources that kube-apiserver stores in another version than it serves.
OBJECTS = [
    (CRDS, crd("agreeings", [version("v1"), version("v2")])),
    (CRDS, crd("differings", [version("v1"), version("v2", subresources=None, additionalPrinterColumns=[], selectableFields=[],
                                                     schema={"openAPIV3Schema": {"type": "object"}})])),
    (DEVICES + "deviceclasses", {"spec": {"selectors": SELECTORS, "config": CONFIG}}),
    (DEVICES + "namespaces/default/resourceclaims", {"spec": CLAIM}),
    (DEVICES + "namespaces/default/resourceclaimtemplates", {"spec": {"metadata": {"labels": {"a": "b"}}, "spec": CLAIM}}),
    (DEVICES + "resourceslices", {"spec": {
        "driver": "a.example.com", "nodeName": "n", "pool": {"name": "p", "generation": 1, "resourceSliceCount": 1},
        "devices": [{"name": "d", "attributes": {"model": {"string": "m"}}, "capacity": {"memory": {"value": "1Gi"}}}]}}),
    ("/apis/storage.k8s.io/v1/volumeattributesclasses", {"driverName": "a.example.com", "parameters": {"a": "b"}}),
]


def etcd_call(url, method, **fields):
    body = json.dumps({name: base64.b64encode(value).decode() for name, value in fields.items()}).encode()
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/v3/kv/{method}", body, timeout=60) as response:
        return json.load(response)


def copy_store(source, target):
    for pair in etcd_call(source, "range", key=b"/registry/", range_end=b"/registry0")["kvs"]:
        etcd_call(target, "put", key=base64.b64decode(pair["key"]), value=base64.b64decode(pair.get("value", "")))


def content(server, path):
    """Without what controllers inside kube-apiserver may still be writing."""
    found = server.request("GET", path).json
    return {name: value for name, value in found.items() if name not in ("metadata", "status")}


def run(stack, upstream, directory):
    """Returns the number of objects that differ."""
    paths = ["/apis/networking.k8s.io/v1/servicecidrs/kubernetes", CRDS + "/widgets.example.com"]
    for collection, body in OBJECTS:
        created = upstream.request("POST", collection, {"metadata": {"name": "stored"}, **body})
        assert created.ok, created.raw
        paths.append(f"{collection}/{created.json['metadata']['name']}")
    cluster = start_member(stack, os.path.join(directory, "copy"))
    copy_store(upstream.etcd_url, cluster.client_url(0))
    pintle = Server("pintle", cluster.layout["api"][0], secure=False)
    deploy.wait_for("the copy", pintle.is_ready, 120)
    different = [(path, pair) for path in paths for pair in [(content(upstream, path), content(pintle, path))]
                 if pair[0] != pair[1] or pair[0].get("kind") == "Status"]
    for path, pair in different:
        print(f"DIFFERENT (--stored) {path}", *pair, sep="\n    ", flush=True)
    print(f"{len(paths)} stored objects, {len(different)} different")
    return len(different)
