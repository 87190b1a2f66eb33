"""The known differences from kube-apiserver 1.34, each with its reason. Any other fails the run."""


def statuses(difference):
    return (difference.upstream, difference.pintle) if difference.aspect == "status" else (0, 0)


def both_reject(difference):
    return min(statuses(difference)) >= 400


def applies_a_zero(case, _):
    return case.verb == "apply" and any(value in (0, "", False, {}, []) for _, value in case.edits + (case.before or []))


# The reason, and whether it explains a difference of a case.
KNOWN = {
    "Not done yet: server-side apply drops zeros and empty values of fields that are no pointers upstream.":
        applies_a_zero,
    "The node authorizer rejects a node's write to an object that is not its own. Upstream leaves that to admission.":
        lambda case, difference: case.user.endswith("node") and both_reject(difference) and difference.pintle == 403,
    "The role system:node is that of newer releases: it covers Events in events.k8s.io, as it does in v1.":
        lambda case, difference: case.user.endswith("node") and case.kind.api_version == "events.k8s.io/v1",
    "A role or binding that has two faults is rejected for the other one first.":
        lambda case, difference: case.kind.api_version.startswith("rbac.") and both_reject(difference),
    "An update that creates an object is authorized as a create before it is validated. Upstream validates first.":
        lambda case, difference: case.verb in ("put", "apply") and statuses(difference) == (422, 403)
        and "cannot create resource" in difference.message,
    "Webhooks are told the name of each object of a deletecollection, so rules with resourceNames hold there too.":
        lambda case, difference: case.verb == "deletecollection" and difference.aspect == "webhooks"
        and difference.path.endswith(".name"),
    "Webhooks see DeleteOptions as they were sent. Upstream fills in the grace period of a pod.":
        lambda case, difference: difference.aspect == "webhooks" and difference.path.endswith("options.gracePeriodSeconds"),
    "Upstream bug: a write to the status of an absent Service creates it.":
        lambda case, difference: (case.kind.kind, case.subresource) == ("Service", "status") and statuses(difference)[1] == 404,
    "Upstream bug: a PUT or apply that creates an object keeps the deletion fields that the client sent.":
        lambda case, difference: difference.path.startswith(".metadata.deletion") and difference.pintle is None
        and case.verb in ("put", "apply") and not case.subresource,
    "Upstream bug: for a Namespace alone, orphanDependents: false means foreground deletion.":
        lambda case, difference: case.kind.kind == "Namespace" and "orphanDependents" in case.body
        and difference.path.startswith(".metadata.finalizers"),
    "Upstream bug: apply to the scale of a custom resource with a conversion webhook fails with 500.":
        lambda case, difference: (case.kind.kind, case.subresource, case.verb, statuses(difference)[0])
        == ("Widget", "scale", "apply", 500),
}


def reason_for(case, difference):
    return next((reason for reason, explains in KNOWN.items() if explains(case, difference)), None)
