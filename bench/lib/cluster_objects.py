"""The objects of cluster_requests.py, and the few protobuf fields that it reads from responses."""

import base64
import random
from collections.abc import Iterator
from typing import Any

NAMESPACE = "shop"
REPLICAS = 30  # pods that share a label and a Secret
Object = dict[str, Any]


def make(version: str, kind: str, name: str, labels: dict[str, str] | None = None, **parts: Any) -> Object:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": labels or {}}, **parts}


def random_base64(seed: str, size: int) -> str:
    return base64.b64encode(random.Random(seed).randbytes(size)).decode()


def secret(app: int, version: int) -> Object:
    return make("v1", "Secret", f"app-{app}", data={"password": random_base64(f"{app}.{version}", 32)})


def helm_release(number: int) -> Object:
    """Helm stores gzip's output in base64, so its 300 kB have six bits of entropy in each byte."""
    release = base64.b64encode(random_base64(str(number), 225_000).encode()).decode()
    return make("v1", "Secret", f"sh.helm.release.v1.chart-{number}.v1", {"owner": "helm", "status": "deployed"},
                type="helm.sh/release.v1", data={"release": release})


def pod_spec(app: int) -> Object:
    return {"containers": [{
        "name": "web", "image": "registry.example/shop/web:1.25.3", "ports": [{"name": "http", "containerPort": 8080}],
        "env": [{"name": f"SETTING_{i}", "value": f"value-{i}-of-app-{app}"} for i in range(40)],
        "envFrom": [{"secretRef": {"name": f"app-{app}"}}],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "256Mi"}}}]}


def pod(number: int) -> Object:
    return make("v1", "Pod", f"web-{number}", {"app": f"app-{number // REPLICAS}"}, spec=pod_spec(number // REPLICAS))


def deployment() -> Object:
    return make("apps/v1", "Deployment", "web", {"app": "web"}, spec={
        "replicas": 3, "selector": {"matchLabels": {"app": "web"}},
        "template": {"metadata": {"labels": {"app": "web"}}, "spec": pod_spec(0)}})


def event(number: int, pod_number: int, node: str) -> Object:
    return make("v1", "Event", f"web-{pod_number}.{number}", reason="Pulled", message="The image is already present",
                involvedObject={"apiVersion": "v1", "kind": "Pod", "namespace": NAMESPACE, "name": f"web-{pod_number}"},
                source={"component": "kubelet", "host": node}, type="Normal", count=1)


def service(number: int) -> Object:
    return make("v1", "Service", f"app-{number}", spec={"selector": {"app": f"app-{number}"}, "ports": [{"port": 80}]})


def endpoint_slice(version: int) -> Object:
    return make("discovery.k8s.io/v1", "EndpointSlice", "app-0", {"kubernetes.io/service-name": "app-0"}, addressType="IPv4",
                ports=[{"port": 8080}], endpoints=[
                    {"addresses": [f"10.128.{version % 256}.{i + 1}"], "conditions": {"ready": True}, "nodeName": f"node-{i}"}
                    for i in range(REPLICAS)])


def fields(message: memoryview, number: int) -> Iterator[memoryview]:
    """The strings or messages with that field number."""
    at = 0

    def varint() -> int:
        nonlocal at
        value = shift = 0
        while True:
            value |= (message[at] & 0x7f) << shift
            at, shift = at + 1, shift + 7
            if message[at - 1] < 0x80:
                return value
    while at < len(message):
        tag, length = varint(), varint()
        if tag & 7 == 2:
            at += length
            if tag >> 3 == number:
                yield message[at - length:at]


def unwrap(body: bytes | bytearray) -> memoryview:
    return next(fields(memoryview(body)[4:], 2))


def text_at(body: bytes | bytearray, *path: int) -> str:
    value = unwrap(body)
    for number in path:
        value = next(fields(value, number), memoryview(b""))
    return bytes(value).decode()


def count_items(body: bytes | bytearray) -> int:
    return sum(1 for _ in fields(unwrap(body), 2))
