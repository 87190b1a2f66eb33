"""The known differences from kube-apiserver 1.34 to 1.36, each with its reason. Any other fails the run."""

import re


def statuses(difference):
    return (difference.upstream, difference.pintle) if difference.aspect == "status" else (0, 0)


def both_reject(difference):
    return min(statuses(difference)) >= 400


FOREGROUND_NAMESPACE = "Upstream bug: for a Namespace alone, orphanDependents: false means foreground deletion."


def is_foreground_namespace(kind, body, difference):
    return kind == "Namespace" and "orphanDependents" in body and difference.path.startswith(".metadata.finalizers")


# The reason, and whether it explains a difference of a case.
KNOWN = {
    "The role system:node is that of newer releases: it covers Events in events.k8s.io, as it does in v1.":
        lambda case, difference: case.user.endswith("node") and case.kind.api_version == "events.k8s.io/v1",
    "A role or binding that has two faults is rejected for the other one first.":
        lambda case, difference: case.kind.api_version.startswith("rbac.") and both_reject(difference),
    "An update that creates an object is authorized as a create before it is validated. Upstream validates first.":
        lambda case, difference: case.verb in ("put", "apply") and statuses(difference) == (422, 403)
        and "cannot create resource" in difference.message,
    "Webhooks see DeleteOptions as they were sent. Upstream fills in the grace period of a pod.":
        lambda case, difference: difference.aspect == "webhooks" and difference.path.endswith("options.gracePeriodSeconds"),
    "Upstream bug: a write to the status of an absent Service creates it.":
        lambda case, difference: (case.kind.kind, case.subresource) == ("Service", "status") and statuses(difference)[1] == 404,
    "Upstream bug: a PUT or apply that creates an object keeps the deletion fields that the client sent.":
        lambda case, difference: difference.path.startswith(".metadata.deletion") and difference.pintle is None
        and case.verb in ("put", "apply") and not case.subresource,
    FOREGROUND_NAMESPACE: lambda case, difference: is_foreground_namespace(case.kind.kind, case.body, difference),
    "data: an empty map where there was none is no change. Upstream counts it if the data is immutable.":
        lambda case, difference: statuses(difference) == (422, 200) and "invalid: data: Forbidden" in difference.message
        and ("data.a", None) in (case.before or ())
        and all(value is None for path, value in case.edits if path.startswith(("data.", "stringData."))),
    "Upstream bug: apply to the scale of a custom resource with a conversion webhook fails with 500.":
        lambda case, difference: (case.kind.kind, case.subresource, case.verb, statuses(difference)[0])
        == ("Widget", "scale", "apply", 500),
}


def reason_for(case, difference):
    return next((reason for reason, explains in KNOWN.items() if explains(case, difference)), None)


def accepts(field):
    """Pintle accepts what upstream rejects for a field that matches."""
    return lambda difference: statuses(difference) in ((422, 200), (422, 201)) and re.search(field, difference.message)


def stores(field):
    """Both accept a write, and a field that matches differs."""
    return lambda difference: difference.aspect == "stored" and re.search(field, difference.path)


# Differences in single fields, in the sweep, in sequences, in patches and in dry runs.
KNOWN_FIELDS = {
    "Since 1.35, a device may consume counters that another slice of its pool defines.":
        accepts(r"consumesCounters\[\d+\]\.counterSet: .*must reference a counterSet defined in the ResourceSlice"),
    "Pintle leaves out the currentAverageValue of 0 that upstream adds to a utilization.": stores(r"\.currentAverageValue$"),
    "Each server dates a device's taint by its own clock.": stores(r"devices\[\d+\]\.taints\[\d+\]\.timeAdded$"),
    "In an apply or a strategic merge patch, upstream rejects with 500 an annotation that must hold an integer.":
        lambda difference: statuses(difference) in ((500, 400), (500, 422)) and "strconv.ParseInt" in difference.message,
    "Upstream rejects a duplicate node port with 500.":
        lambda difference: statuses(difference) == (500, 422) and "duplicate nodePort" in difference.message,
    "Upstream fails with 500 when it looks up a runtimeClassName that is no name.":
        lambda difference: statuses(difference)[0] == 500 and re.search("RuntimeClass|runtimeClassName", difference.message),
}


def reason_in_field(difference):
    return next((reason for reason, explains in KNOWN_FIELDS.items() if explains(difference)), None)


# The same as KNOWN, for a write of a sequence.
KNOWN_IN_SEQUENCES = {
    "An apply with a mistyped value is rejected for that first. Upstream may find the object absent or invalid first.":
        lambda write, difference: both_reject(difference) and "failed to create typed patch" in difference.message,
    "metadata.managedFields: since 1.36, a write to a custom resource's status leaves the managers of its metadata alone, "
    "and since 1.35 those of its spec in other versions.":
        lambda write, difference: write.kind in ("Thing", "Widget") and write.subresource == "status"
        and (difference.aspect in ("owners", "managers") or "Apply failed with" in difference.message)
        # If upstream has lost all managers, the difference names no field.
        and re.search("[:.](metadata|spec)|^managers" if write.crosses_versions else "[:.]metadata", str(difference)),
    "An empty list or map is no change. Upstream counts it in a NetworkPolicy, immutable data and some atomic lists.":
        lambda write, difference: re.search(r"\[\]|\{\}|None", str(write.body)) and (
            write.kind == "NetworkPolicy" and (difference.path == ".metadata.generation" or difference.aspect == "owners")
            or statuses(difference) == (422, 200) and "field is immutable when" in difference.message
            or difference.upstream == ["/f:status/f:currentMetrics"]
            or write.kind in ("Ingress", "Role") and difference.aspect == "owners"),
    "Upstream bug: it drops all managedFields, or fails every apply, once an update has a value that does not fit the schema.":
        lambda write, difference: re.search("failed to create (typed live object|manager for)", difference.message) or (
            difference.aspect == "managers" and write.kind in ("Thing", "ServiceAccount", "HorizontalPodAutoscaler")),
    "Upstream bug: fields of an autoscaler that were applied in one version cannot be given up in the other.":
        lambda write, difference: write.kind == "HorizontalPodAutoscaler" and write.verb in ("apply", "force")
        and write.crosses_versions and difference.aspect != "owners",
    "With managers in two versions, upstream's apply can empty an object or remove a field that another manager owns.":
        lambda write, difference: write.kind in ("Thing", "Widget") and write.verb in ("apply", "force")
        and write.crosses_versions and (
            difference.aspect == "content" or difference.aspect in ("stored", "owners") and not difference.upstream
            or 'Invalid value: "null"' in difference.message),
    "The annotations of autoscaling/v1 leave out a currentAverageValue of 0.":
        lambda write, difference: "current-metrics" in difference.path and difference.pintle is None,
    "A null in a field without a type is pruned at once. Upstream first counts it, as a property and as a change.":
        lambda write, difference: write.kind == "Thing" and write.verb in ("apply", "force") and (
            difference.path == ".metadata.generation" and difference.upstream > difference.pintle
            or statuses(difference)[0] == 422 and "Too many" in difference.message
            or statuses(difference)[1] == 422 and "at least 1 properties" in difference.message),
    "An unchanged spec is excused even if it has preserved unknown fields. Upstream never finds those unchanged.":
        lambda write, difference: statuses(difference) == (422, 200) and write.changes_no_spec,
    "Upstream bug: a write to the status of an absent Service creates it.":
        lambda write, difference: write.kind == "Service" and write.subresource and statuses(difference)[1] == 404,
    "Who sends an empty serviceName owns it. Upstream's StatefulSets have one from the start.":
        lambda write, difference: difference.pintle == ["/f:spec/f:serviceName"],
    "With a conversion webhook, upstream also forgets who owns the labels or annotations once the last one is gone.":
        lambda write, difference: write.kind == "Widget" and difference.upstream == []
        and difference.pintle in (["/f:metadata/f:labels"], ["/f:metadata/f:annotations"]),
    "Pintle keeps the empty name of an allocatedResourcesStatus.":
        lambda write, difference: ".allocatedResourcesStatus" in difference.path and difference.pintle == "",
    "Upstream bug: an apply that gives up all the metadata it owned fails with 500 if the CRD has a conversion webhook.":
        lambda write, difference: statuses(difference)[0] == 500 and re.search("prune.*conversion webhook", difference.message),
}


def reason_in_sequence(write, difference, minor):
    if difference.aspect == "definition":
        return None
    return next((reason for reason, explains in KNOWN_IN_SEQUENCES.items() if explains(write, difference)),
                reason_in_field(difference) or reason_in_release(write.kind, difference, minor))


# The same for a probe of the sweep.
KNOWN_IN_SWEEP = {
    "Both mark a FlowSchema whose priority level does not exist as Dangling, each in its own time.":
        lambda probe, difference: probe.body["kind"] == "FlowSchema" and probe.operation == "update"
        and difference.path.startswith(".status.conditions"),
    "OpenShift's kube-apiserver projects its service CA into the token's volume.":
        lambda probe, difference: probe.field == "PodSpec.automountServiceAccountToken"
        and "service-ca" in str(difference.upstream),
}


def reason_in_sweep(probe, difference):
    return next((reason for reason, explains in KNOWN_IN_SWEEP.items() if explains(probe, difference)),
                reason_in_field(difference))


# The same for a generated patch, given the stored object and the patch.
KNOWN_IN_PATCHES = {
    "Upstream panics on some malformed patches, which Pintle rejects, and on a test without a value, which means null.":
        lambda stored, patch, difference: "upstream panicked" in difference.message and (both_reject(difference) or isinstance(
            patch, list) and any(each["op"] == "test" and each.get("value") is None for each in patch)),
    "metadata.generation: an empty list where there was none is no change. Upstream counts it in some kinds.":
        lambda stored, patch, difference: (difference.path, difference.upstream, difference.pintle)
        == (".metadata.generation", 2, 1) and re.search("WebhookConfiguration|NetworkPolicy", stored["kind"]),
    "A template's ownerReferences are not validated, and Pintle does not print their empty strings.":
        lambda stored, patch, difference: re.search(r".\.metadata\.ownerReferences", difference.path)
        and {difference.upstream, difference.pintle} <= {"", None, "EMPTY"},
    "An empty list is no list. Upstream forbids it in the metadata of a ResourceClaimTemplate's claim.":
        lambda stored, patch, difference: statuses(difference) == (422, 200)
        and re.search(r"invalid: spec\.metadata\.\w+: Forbidden: cannot be set$", difference.message),
    "Upstream bug: $setElementOrder fails with 500 for an empty list that Go writes as null, such as a CSINode's drivers.":
        lambda stored, patch, difference: statuses(difference)[0] == 500 and "received a %!s(<nil>)" in difference.message
        and stored["kind"] == "CSINode" and stored["spec"]["drivers"] is None,
    "If stored finalizers repeat, the order of upstream's result depends on the capacity of a Go slice.":
        lambda stored, patch, difference: ".finalizers[" in difference.path and difference.upstream and difference.pintle
        and re.search(r"'finalizers': \[[^\]]*('example.com/.')[^\]]*\1", str(stored)),
    "Both mark a FlowSchema whose priority level does not exist as Dangling, each in its own time.":
        lambda stored, patch, difference: stored["kind"] == "FlowSchema" and difference.path.startswith(".status.conditions"),
}


def reason_in_patch(kind, minor, stored, patch, difference):
    return next((reason for reason, explains in KNOWN_IN_PATCHES.items() if explains(stored, patch, difference)),
                reason_in_field(difference) or reason_in_release(kind, difference, minor))


# The same for a dry run.
KNOWN_IN_DRY_RUNS = {
    "Upstream bug: without a conversion webhook, it drops managedFields or fails an apply if one version lacks a field.":
        lambda kind, write, difference: kind == "Gadget" and (
            (difference.aspect, difference.upstream) == ("identity", ("managedFields", False))
            or statuses(difference)[0] == 500 and "field not declared in schema" in difference.message),
    FOREGROUND_NAMESPACE:
        lambda kind, write, difference: write.verb == "delete" and is_foreground_namespace(kind, write.body, difference),
    "Each server issues tokens of its own.":
        lambda kind, write, difference: write.subresource == "token" and re.search("token|audiences", difference.path),
    "A review or a token request is not stored, and Pintle's response has no managedFields or creationTimestamp.":
        lambda kind, write, difference: difference.aspect == "identity"
        and (kind.endswith("Review") or write.subresource == "token"),
    "Pintle's review repeats the spec, prints a false result, and lists each server's own rules in its own order.":
        lambda kind, write, difference: difference.aspect == "stored" and (
            kind == "SelfSubjectRulesReview" or (difference.path, difference.pintle) == (".status.authenticated", False)),
    "Upstream bug: apply to the scale of a custom resource with several versions fails with 500.":
        lambda kind, write, difference: kind in ("Widget", "Gadget")
        and (write.subresource, write.verb, statuses(difference)[0]) == ("scale", "apply", 500),
    "Pintle settles a CRD's status in the write itself, and upstream's controllers do so later.":
        lambda kind, write, difference: kind == "CustomResourceDefinition" and ".status." in difference.path
        and (difference.aspect == "real, dry" or write.verb != "create" or "observedGeneration" in difference.path),
    "Upstream prints an empty continue token in a list of custom resources.":
        lambda kind, write, difference: (difference.path, difference.upstream) == (".metadata.continue", ""),
}


def reason_in_dry_run(kind, write, difference, minor):
    return next((reason for reason, explains in KNOWN_IN_DRY_RUNS.items() if explains(kind, write, difference)),
                reason_in_field(difference) or reason_in_release(kind, difference, minor))


# What a release after 1.34 changed: the release, the kinds, the field, the change, and a pattern for the difference as it is
# printed. A row applies only to an older kube-apiserver.
# A second pattern narrows it to the replayed requests that match.
POD_LEVEL = r'"dnsPolicy": "\w+", "resources"'  # keys are sorted
CHANGED_IN_RELEASE = [
    # Pods and workloads. A change without a gate or a release note is listed under 1.36, which has it.
    (36, "Job", "spec.template.spec", "a suspended Job's resources may change, and other changes have this path",
     r"^errors\.spec\.template(: .*immutable', Pintle None|\.spec: upstream None.*immutable)"
     r"|422, Pintle 200 .*invalid: spec\.template: ",
     '"suspend": true'),
    (36, ".*", "initContainers.resizePolicy", "only a sidecar may restart", r"'RestartContainer\\?' for non-sidecar"),
    (36, ".*", "restartPolicyRules", "they may restart all containers, and a sidecar may have them",
     r'value: "RestartAllContainers"|restartPolicyRules are not allowed for init'),
    (36, ".*", "initContainers.restartPolicy", "restart rules need it", r"initContainers\[\d+\]\.restartPolicy: .*Required"),
    (36, "Pod", "projected.sources.podCertificate", "the oracle turns on its gate, as 1.37 does",
     r"\.podCertificate|no sources provided', Pintle None|sources\[\d+\]: upstream 'EMPTY'|Pintle 422 .*conflicting duplicate",
     '"podCertificate"'),
    (35, "Pod", "status.extendedResourceClaimStatus", "a resource may have several requests", r"requestMappings.*Duplicate"),
    (35, "Pod", "volumeMounts.volumeStatus", "the field exists", r"unknown field .*\.volumeStatus"),
    (36, "Pod", "status.nodeAllocatableResourceClaimStatuses", "the field exists", r"unknown field .*\.nodeAllocatable"),
    (36, "Pod", "spec.resources", "it can be resized",
     r"pod-level resources cannot be resized|(spec: upstream None|422, Pintle 200).*QOS Class may not change", POD_LEVEL),
    (36, "Pod", "initContainers.resources", "all can be resized, and errors name the container",
     r"non-sidecar init containers are immutable|sidecar containers are mutable"),
    (36, "Pod", "containers.resources", "a resize cannot add other resources to an empty list",
     r"200, Pintle 422 .*only cpu and memory resources are mutable", '"resources": {}'),
    (37, "Pod", "spec.resources", "it gets default limits, and no defaults in a plain update",
     r"^errors\.spec\.resources\.requests: .*Pintle None|200, Pintle 422 .*QOS Class may not change", POD_LEVEL),
    (37, "Pod", "status.qosClass", "a create cannot set it", r"status\.qosClass", '"qosClass"'),
    (37, ".*", "securityContext.seLinuxChangePolicy", "it may be MountOption", r'Unsupported value: "MountOption"'),

    # Core, networking and storage
    (35, "Node", "status.declaredFeatures", "the field exists", r"status\.declaredFeatures"),
    (35, "ResourceQuota", "spec.hard", "a request above its limit gets a warning", r"None, Pintle .* should be less than limits"),
    (35, "Service", "spec.trafficDistribution", "PreferClose gets a warning", r'None, Pintle .*"PreferClose" is deprecated'),
    (36, "Service", "spec.externalIPs", "it gets a warning", r"None, Pintle 'spec\.externalIPs is deprecated"),
    (36, "Service", "spec.loadBalancerIP", "the warning about leading zeros is worded differently",
     r"^warnings.*spec\.loadBalancerIP: non-standard IP address"),
    (35, "CSIDriver", "spec.serviceAccountTokenInSecrets", "the field exists", r"spec\.serviceAccountTokenInSecrets"),
    (36, "CSIDriver", "spec.preventPodSchedulingIfMissing", "the field exists, and its change counts in the generation",
     r"spec\.preventPodSchedulingIfMissing|generation: upstream None, Pintle 1"),

    # Other groups. Without a server of 1.35, a changed path of an error is listed under 1.36, which has it.
    (35, "CustomResourceDefinition", "format", "k8s-short-name and k8s-long-name are checked",
     r"upstream 'unrecognized format \"k8s-(short|long)-name"),
    (36, "CustomResourceDefinition", "format", "types other than string get the warning", r"None, Pintle 'unrecognized format"),
    (36, "RuntimeClass", "scheduling.tolerations", "errors do not name it twice",
     r"^errors\.scheduling(\.tolerations)+\[\d+\]\."),
    (36, "ResourceClaim(Template)?|ResourceSlice", "lists with keys", "a duplicate is reported at the item, and not at its key",
     r"^errors\S*\](\.name|\.uid|\.deviceID|\.counterSet)?: upstream (None, Pintle )?'Duplicate value"),
    (36, "ResourceClaim", "spec.devices", "the items of a list that is too long, or of an ambiguous request, are not checked",
     r"^errors\.spec\.devices\.(config|constraints|requests)\[.*, Pintle None"),
    (36, "ResourceSlice", "attributes, capacity and counters", "an invalid key is reported at the map",
     r"^errors\S*\.(attributes|capacity|counters)(: upstream None|\[.*\]: upstream .*, Pintle None)"),
    (35, "ResourceSlice", "spec.sharedCounters", "counters have slices of their own, and other limits",
     r"must reference a counterSet|only one of `sharedCounters`|number of (shared )?counters|[cC]ounters: .*Too many"),
    (35, "ResourceSlice", "spec.devices", "the limit with taints or counters is 64", r"spec\.devices: .*at most 64 items"),
    (36, "ResourceSlice", "lists in attributes, and nodeAllocatableResourceMappings", "the fields exist",
     r"upstream 'unknown field \S*\.(bools|ints|strings|versions|nodeAllocatableResourceMappings)\""),
    (36, "ResourceSlice", "spec.driver", "upper case gets a warning", r"None, Pintle .*driver names should be lowercase"),
]


def reason_in_release(kind: str, difference, minor: int, request: str = "") -> str | None:
    return next((f"{field}: since 1.{release}, {change}." for release, kinds, field, change, pattern, *only in CHANGED_IN_RELEASE
                 if minor < release and re.fullmatch(kinds, kind) and re.search(pattern, str(difference))
                 and (not only or not request or re.search(only[0], request))), None)


# Reason → the kind and the paths of the fields.
KNOWN_IN_STORE = {
    "Pintle aggregates ClusterRoles itself, and no controller manager runs here": ("ClusterRole", ".rules["),
    "This default is newer than 1.35": ("CSIDriver", ".spec.preventPodSchedulingIfMissing"),
    "v1beta1 had no default scope; upstream adds it with the next write, Pintle on read":
        ("IngressClass", ".spec.parameters.scope", ".metadata.generation"),
}


def reason_in_store(kind, difference):
    return next((reason for reason, (name, *paths) in KNOWN_IN_STORE.items()
                 if name == kind.kind and any(difference.path.startswith(path) for path in paths)), None)
