"""What both servers are set up with before the first case: namespaces, roles, quotas, policies, webhooks and a CRD."""

from tests.lib.deadline import wait_for

ADMISSION = "/apis/admissionregistration.k8s.io/v1/"
RBAC = "/apis/rbac.authorization.k8s.io/v1/"
ENFORCE = "pod-security.kubernetes.io/enforce"
NAMESPACES = {"plain": {}, "hooked": {"hooked": "yes", ENFORCE: "baseline"}, "restricted": {ENFORCE: "restricted"},
              "baseline": {ENFORCE: "baseline"}, "limited": {}, "ending": {}}
GROUPS = ["", "apps", "batch", "autoscaling", "policy", "networking.k8s.io", "events.k8s.io", "storage.k8s.io", "example.com",
          "rbac.authorization.k8s.io", "certificates.k8s.io", "coordination.k8s.io", "discovery.k8s.io"]
WRITES = ["create", "update", "patch", "delete", "deletecollection"]
SUBRESOURCES = ["*/status", "*/scale", "*/eviction", "*/binding", "*/token", "*/approval", "*/finalize", "*/resize"]
# Each user's verbs and resources, in all groups.
ROLES = {"writer": (["get", *WRITES], ["*"]), "creator": (["create"], ["*"]), "updater": (["update", "patch"], ["*"]),
         "subresources": (WRITES, SUBRESOURCES), "reader": (["get", "list", "watch"], ["*"]),
         "pods-only": (WRITES, ["pods", "roles", "rolebindings"])}
QUOTAS = {"all": {"hard": {"requests.cpu": "100000", "services.nodeports": "0", "count/cronjobs.batch": "0",
                           "requests.storage": "1Pi"}},
          "terminating": {"hard": {"pods": "0"}, "scopes": ["Terminating"]}}


def rule(groups, versions, resources):
    return {"apiGroups": groups, "apiVersions": versions, "resources": resources, "operations": ["*"]}


# The expression, and what it is for.
POLICIES = {
    "label": ("object == null || !has(object.metadata.labels) || !('policy' in object.metadata.labels)",
              rule(GROUPS, ["*"], ["*", "*/status"])),
    "delete": ("request.operation != 'DELETE' || !has(oldObject.metadata.labels) || !('keep' in oldObject.metadata.labels)",
               rule(GROUPS, ["*"], ["*"])),
    "scale": ("!has(object.spec.replicas) || object.spec.replicas < 5", rule(["*"], ["*"], ["*/scale"])),
    "binding": ("object.target.name != 'forbidden'", rule([""], ["v1"], ["pods/binding"])),
    "autoscaler": ("object == null || !has(object.spec.metrics) || "
                   "object.spec.metrics.all(m, m.resource.target.averageUtilization >= 50)",
                   rule(["autoscaling"], ["v2"], ["horizontalpodautoscalers"])),
    "event": ("object == null || !has(object.note) || object.note != 'forbidden'", rule(["events.k8s.io"], ["v1"], ["events"])),
    "widget": ("object == null || !has(object.spec.colour) || object.spec.colour != 'forbidden'",
               rule(["example.com"], ["v2"], ["widgets"])),
}


def named(name, **fields):
    return {"metadata": {"name": name}, **fields}


def widget_crd(webhooks):
    def version(name, field):
        count = {"type": "integer", "minimum": 0}
        properties = {"spec": {"type": "object", "properties": {field: {"type": "string"}, "replicas": count}},
                      "status": {"type": "object", "properties": {"replicas": count}}}
        return {"name": name, "served": True, "storage": name == "v1",
                "schema": {"openAPIV3Schema": {"type": "object", "properties": properties}},
                "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas",
                                                         "statusReplicasPath": ".status.replicas"}}}
    return named("widgets.example.com", spec={
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
        "versions": [version("v1", "color"), version("v2", "colour")],
        "conversion": {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"],
                                                          "clientConfig": webhooks.client_config("/convert")}}})


def webhook(webhooks, path, rules, **more):
    return {"name": path + ".example.com", "clientConfig": webhooks.client_config("/" + path), "rules": rules,
            "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
            "namespaceSelector": {"matchLabels": {"hooked": "yes"}},
            "matchConditions": [{"name": "clients", "expression": "request.userInfo.username != 'system:apiserver'"}], **more}


def configuration(webhooks):
    """(path, object) in the order of their creation."""
    for name, labels in NAMESPACES.items():
        yield "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}}
        yield f"/api/v1/namespaces/{name}/serviceaccounts", named("default")
    for user, (verbs, resources) in ROLES.items():
        yield RBAC + "clusterroles", named(user, rules=[{"apiGroups": GROUPS, "verbs": verbs, "resources": resources}])
        for name in NAMESPACES:
            yield f"{RBAC}namespaces/{name}/rolebindings", named(
                user, roleRef={"kind": "ClusterRole", "name": user}, subjects=[{"kind": "User", "name": user}])
    yield RBAC + "clusterrolebindings", named("subresources", roleRef={"kind": "ClusterRole", "name": "subresources"},
                                              subjects=[{"kind": "User", "name": "subresources"}])
    yield "/api/v1/namespaces/limited/limitranges", named("limits", spec={"limits": [
        {"type": "Container", "defaultRequest": {"cpu": "10m"}, "default": {"memory": "1Gi"}, "max": {"memory": "2Gi"}}]})
    for name, spec in QUOTAS.items():
        yield "/api/v1/namespaces/limited/resourcequotas", named(name, spec=spec)
    yield "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", widget_crd(webhooks)
    for name, (expression, resource_rule) in POLICIES.items():
        yield ADMISSION + "validatingadmissionpolicies", named(name, spec={
            "matchConstraints": {"resourceRules": [resource_rule]}, "validations": [{"expression": expression}]})
        yield ADMISSION + "validatingadmissionpolicybindings", named(name, spec={
            "policyName": name, "validationActions": ["Deny"]})
    everything = [rule(GROUPS, ["*"], ["*/*"])]
    one_version = [POLICIES[name][1] for name in ("autoscaler", "event", "widget")]
    yield ADMISSION + "mutatingwebhookconfigurations", named("hooks", webhooks=[
        webhook(webhooks, "versioned", one_version, reinvocationPolicy="IfNeeded"), webhook(webhooks, "mutate", everything)])
    yield ADMISSION + "validatingwebhookconfigurations", named("hooks", webhooks=[webhook(webhooks, "validate", everything)])


def install(server, webhooks):
    def must(method, path, body=None, **options):
        response = server.request(method, path, body, **options)
        if not response.ok:
            raise AssertionError(f"{server.name}: {method} {path}: {response.raw.decode()}")

    for path, body in configuration(webhooks):
        must("POST", path, body)
    if server.name == "upstream":  # in place of its quota controller
        for name, spec in QUOTAS.items():
            must("PATCH", f"/api/v1/namespaces/limited/resourcequotas/{name}/status",
                 {"status": {"hard": spec["hard"], "used": dict.fromkeys(spec["hard"], "0")}},
                 content_type="application/merge-patch+json")
    must("DELETE", "/api/v1/namespaces/ending")

    def rejects(labels, color):
        widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w", "labels": labels},
                  "spec": {"color": color}}
        return b"denied" in server.request("POST", "/apis/example.com/v1/namespaces/hooked/widgets?dryRun=All", widget).raw
    wait_for(f"the guards of {server.name}", lambda: rejects({"hook": "deny"}, "") and rejects({}, "forbidden"))
