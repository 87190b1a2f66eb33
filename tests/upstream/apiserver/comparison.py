"""What must be the same in the outcomes of a case: the status, the warnings, the stored object, and what webhooks were told."""

import json
import re
from dataclasses import dataclass

# Chosen by each server for itself.
OWN_FIELDS = {"uid", "resourceVersion", "creationTimestamp", "managedFields", "nodePort", "healthCheckNodePort"}
OWN_VALUES = [(re.compile(pattern), stand_in) for pattern, stand_in in (
    (r"^\d{4}-\d\d-\d\dT[\d:.]+Z$", "TIME"), (r"^[0-9a-f]{8}-[0-9a-f-]{27}$", "UID"), (r"^10\.96\.\d+\.\d+$", "CLUSTER-IP"),
    (r"^kube-api-access-\w{5}$", "TOKEN-VOLUME"))]
# Where 1.34 names the type of a value that fails a CEL rule, 1.36 and Pintle give a scalar's value, and nothing for the others.
FAILED_RULE_OF_1_34 = re.compile(r'(.+: Invalid value: )"(object|array|string|integer|number|boolean)": (failed rule: .+)')
TOLD_TO_WEBHOOKS = ("operation", "kind", "resource", "requestKind", "requestResource", "subResource", "name", "namespace",
                    "dryRun", "options", "userInfo")


@dataclass
class Difference:
    aspect: str  # "status", "errors", "warnings", "stored" or "webhooks"; of the administrator's create: "created"
    upstream: object
    pintle: object
    path: str = ""  # within the object
    message: str = ""

    def __str__(self):
        return f"{self.aspect}{self.path}: upstream {self.upstream!r}, Pintle {self.pintle!r} {self.message}"


def scalars(value) -> frozenset:
    if not isinstance(value, dict | list):
        return frozenset([value] if value else [])
    return frozenset().union(*map(scalars, value.values() if isinstance(value, dict) else value))


def leaves(value, path="", sent: frozenset = frozenset()):
    """Go writes empty structs and nulls that mean nothing, so these are left out, except as elements of a list.

    A value in `sent` is the client's choice, even if it looks like a server's.
    """
    if isinstance(value, dict):
        for key, each in value.items():
            # A resourceVersion may equal any small number that was sent.
            if key not in OWN_FIELDS or path != ".metadata" and isinstance(each, str | int) and each in sent:
                yield from leaves(each, f"{path}.{key}", sent)
    elif isinstance(value, list):
        for index, each in enumerate(value):
            yield from list(leaves(each, f"{path}[{index}]", sent)) or [(f"{path}[{index}]", "EMPTY")]
    elif isinstance(value, str) and ".annotations.autoscaling.alpha." in path:
        yield from leaves(json.loads(value), path.replace(".alpha.", "."), sent)
    elif isinstance(value, str) and value not in sent:
        yield path, next((stand_in for pattern, stand_in in OWN_VALUES if pattern.match(value)), value)
    elif value is not None:
        yield path, value


def compare_objects(aspect, upstream, pintle, sent: frozenset = frozenset()):
    theirs, ours = dict(leaves(upstream, sent=sent)), dict(leaves(pintle, sent=sent))
    for at in [path.removesuffix(".spec.maxReplicas") for path in ours if path.endswith(".spec.maxReplicas")]:
        for fields in (theirs, ours):
            fields.pop(at + ".metadata.generation", None)  # an autoscaler's is counted only since 1.37
    return [Difference(aspect, theirs.get(path), ours.get(path), path) for path in sorted(theirs | ours)
            if theirs.get(path) != ours.get(path)]


def compare_statuses(aspect, upstream, pintle):
    if upstream.status == pintle.status:
        return []
    messages = (each.json.get("message", "")[:300] for each in (upstream, pintle) if not each.ok)
    return [Difference(aspect, upstream.status, pintle.status, message=" | ".join(messages))]


def compare_warnings(upstream, pintle) -> list[Difference]:
    theirs, ours = set(upstream.warnings), set(pintle.warnings)
    for warning in sorted(theirs - ours):
        if typed := FAILED_RULE_OF_1_34.fullmatch(warning):
            value = "" if typed[2] in ("object", "array") else ".+: "
            valued = re.compile(re.escape(typed[1]) + value + re.escape(typed[3]))
            ours = {warning if valued.fullmatch(each) else each for each in ours}
    return [*(Difference("warnings", each, None) for each in sorted(theirs - ours)),
            *(Difference("warnings", None, each) for each in sorted(ours - theirs))]


def compare_error_fields(upstream, pintle) -> list[Difference]:
    """The fields that only one server names, if both find the object invalid."""
    theirs, ours = upstream.errors, pintle.errors
    return [Difference("errors", theirs.get(field), ours.get(field), "." + field)
            for field in sorted(theirs.keys() ^ ours.keys()) if upstream.status == pintle.status]


def compare_responses(upstream, pintle, sent: frozenset = frozenset()) -> list[Difference]:
    if found := compare_statuses("status", upstream, pintle):
        return found
    stored = compare_objects("stored", upstream.json, pintle.json, sent) if upstream.ok else []
    return compare_warnings(upstream, pintle) + stored


def told(calls):
    """By webhook, its last call: upstream repeats calls when it retries."""
    return {path: {**{field: request.get(field) for field in TOLD_TO_WEBHOOKS},
                   **{field: (request.get(field) or {}).get("apiVersion") for field in ("object", "oldObject")}}
            for path, request in calls}


def compare(upstream, pintle):
    if upstream.created is not None and (found := compare_statuses("created", upstream.created, pintle.created)):
        return found
    if found := compare_statuses("status", upstream.response, pintle.response):
        return found
    if upstream.stored.ok and pintle.stored.ok:
        found = compare_objects("stored", upstream.stored.json, pintle.stored.json)
    else:
        found = compare_statuses("stored", upstream.stored, pintle.stored)
    if upstream.response.ok:
        found += compare_warnings(upstream.response, pintle.response)
        found += compare_objects("webhooks", told(upstream.webhook_calls), told(pintle.webhook_calls))
    return found
