"""The kinds that cases are made of: a valid object of each, and edits that a guard or a rule of validation may care about.

An edit is a path and the values to try there; None removes the field. NAME stands for the name of the case's object, which is
also that of the case's node."""

from dataclasses import dataclass

from tests.upstream.apiserver.webhooks import BEHAVIOURS

NAME = "$name"
CSR = "$csr"
LABELS = {"app": NAME}
CONTAINER = {"name": "c", "image": "image:1", "securityContext": {
    "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
POD_SPEC = {"containers": [CONTAINER], "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}}
TEMPLATE = {"metadata": {"labels": LABELS}, "spec": POD_SPEC}
WORKLOAD = {"replicas": 1, "selector": {"matchLabels": LABELS}, "template": TEMPLATE}
JOB = {"template": {"spec": {**POD_SPEC, "restartPolicy": "Never"}}}
BOOLEANS = [True, False, None]
OWNER = {"apiVersion": "v1", "kind": "Node", "name": NAME, "uid": "1234", "controller": True}

METADATA_EDITS = {
    "metadata.labels.hook": list(BEHAVIOURS), "metadata.labels.policy": ["x"], "metadata.labels.keep": ["x"],
    "metadata.labels.empty": ["", None], "metadata.annotations.note": ["x", ""],
    "metadata.finalizers": [["example.com/hold"], None],
    "metadata.ownerReferences": [[OWNER], None], "metadata.generation": [7], "metadata.deletionGracePeriodSeconds": [5],
    "metadata.deletionTimestamp": ["2030-01-01T00:00:00Z"], "metadata.namespace": ["plain"],
}


def pod_edits(at):
    container = at + "containers.0."
    probe = {"httpGet": {"port": 80, "host": "example.com"}}
    return {
        container + "image": ["image:2", ""], container + "securityContext.privileged": BOOLEANS,
        container + "securityContext.allowPrivilegeEscalation": BOOLEANS, container + "securityContext.runAsUser": [0, 1, None],
        container + "securityContext.capabilities.add": [["SYS_ADMIN"], ["NET_BIND_SERVICE"]],
        container + "ports": [[{"containerPort": 80, "hostPort": 80}]],
        container + "livenessProbe": [probe, {"tcpSocket": {"port": 80, "host": "example.com"}}, {"httpGet": {"port": 80}}],
        container + "lifecycle": [{"preStop": probe}], container + "resources.requests.cpu": ["1", "200000"],
        container + "resources.limits.memory": ["1Gi", "3Gi"], at + "securityContext.runAsNonRoot": BOOLEANS,
        at + "securityContext.seccompProfile.type": ["Unconfined"], at + "hostNetwork": BOOLEANS, at + "hostPID": BOOLEANS,
        at + "automountServiceAccountToken": BOOLEANS, at + "nodeName": [NAME, "other"], at + "serviceAccountName": ["absent"],
        at + "volumes": [[{"name": "v", "hostPath": {"path": "/"}}], [{"name": "v", "secret": {"secretName": "s"}}]],
        at + "tolerations": [[{"operator": "Exists"}]], at + "priorityClassName": ["absent", "system-node-critical"],
        at + "terminationGracePeriodSeconds": [0, 1, -1], at + "nodeSelector": [{"a": ""}],
    }


def workload_edits():
    return {**pod_edits("spec.template.spec."), "spec.replicas": [0, 3, -1, None], "spec.minReadySeconds": [0, 5],
            "spec.selector.matchLabels.empty": [""], "spec.template.metadata.labels.empty": [""],
            "status.replicas": [1, -1], "status.observedGeneration": [1]}


@dataclass
class Kind:
    api_version: str
    kind: str
    plural: str
    body: dict
    edits: dict
    subresources: tuple = ()
    namespaced: bool = True
    weight: int = 1

    def collection(self, namespace):
        root = "/apis/" if "/" in self.api_version else "/api/"
        return f"{root}{self.api_version}/{f'namespaces/{namespace}/' if self.namespaced else ''}{self.plural}"


STATUS = ("status",)
SCALED = ("status", "scale")
TARGET = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"}, "maxReplicas": 3}
RULE = {"apiGroups": [""], "resources": ["pods"], "verbs": ["create"]}
RULE_EDITS = {"rules.0.verbs": [["get"], ["*"], ["escalate"]], "rules.0.resources": [["secrets"], ["pods/exec"], ["*"]],
              "rules.0.resourceNames": [["x"]], "rules.0.apiGroups": [["*"]]}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def cpu_metric(percent):
    return [{"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": percent}}}]


def condition(kind):
    return [{"type": kind, "status": "True", "reason": "Because"}]


KINDS = [
    Kind("v1", "Pod", "pods", {"spec": POD_SPEC}, {
        **pod_edits("spec."), "spec.activeDeadlineSeconds": [60, 30, None], "spec.schedulingGates": [[{"name": "g"}], None],
        "metadata.annotations.kubernetes~io/config~mirror": ["x", None],
        "metadata.annotations.container~apparmor~security~beta~kubernetes~io/c": ["unconfined"],
        "status.phase": ["Running", "Failed"], "status.conditions": [condition("Ready")],
        "status.podIP": ["10.0.0.1", "x"], "status.hostIP": ["10.0.0.1"],
        **{f"status.{name}": [[{"ip": ip} for ip in ips] for ips in (["10.0.0.1", "fd00::1"], ["10.0.0.2", "10.0.0.3"])]
           for name in ("podIPs", "hostIPs")},
    }, ("status", "eviction", "binding"), weight=8),
    Kind("v1", "Pod", "pods", {"spec": {**POD_SPEC, "containers": [{**CONTAINER, "resources": {"requests": {"cpu": "2"}}}]}}, {
        "spec.containers.0.resources.requests.cpu": ["1", "200000", None], "spec.containers.0.image": ["image:2"],
        "spec.containers.0.resources.limits.memory": ["1Gi", "3Gi"],
        "spec.ephemeralContainers": [[{**CONTAINER, "name": "e", **more}] for more in (
            {}, {}, {"name": "c"}, {"securityContext": {"privileged": True}}, {"targetContainerName": "absent"})],
    }, ("resize", "ephemeralcontainers") * 2, weight=4),
    Kind("v1", "ConfigMap", "configmaps", {"data": {"a": "1"}},
         {"data.a": ["2", "", None], "data.b": [""], "immutable": BOOLEANS}),
    Kind("v1", "Secret", "secrets", {"data": {"a": "MQ=="}}, {
        "data.a": ["Mg==", "", None], "stringData.b": ["x"], "immutable": BOOLEANS,
        "type": ["example.com/x", "kubernetes.io/tls"]}),
    Kind("v1", "ServiceAccount", "serviceaccounts", {}, {"automountServiceAccountToken": BOOLEANS}, ("token",)),
    Kind("v1", "Service", "services", {"spec": {"ports": [{"port": 80}], "selector": LABELS}}, {
        "spec.type": ["NodePort", "LoadBalancer", "ClusterIP"], "spec.clusterIP": ["None", "192.0.2.7"],
        "spec.ports.0.port": [81, 0], "spec.selector.empty": [""],
        "status.loadBalancer.ingress": [[{"ip": "192.0.2.8"}]]}, STATUS, weight=2),
    Kind("v1", "PersistentVolumeClaim", "persistentvolumeclaims", {"spec": CLAIM}, {
        "spec.resources.requests.storage": ["2Gi", "2Pi"], "spec.storageClassName": ["", "fast", None], "spec.volumeName": ["v"],
        "spec.selector": [{}, None], "status.phase": ["Bound"], "status.capacity.storage": ["1Gi"]}, STATUS, weight=2),
    Kind("v1", "ReplicationController", "replicationcontrollers", {"spec": {**WORKLOAD, "selector": LABELS}},
         {"spec.replicas": [0, 3, None], "status.replicas": [1]}, SCALED),
    Kind("v1", "Event", "events", {"involvedObject": {"kind": "Pod", "name": "p", "namespace": "$space"}, "message": "m"},
         {"message": ["forbidden", "other"], "count": [2]}),
    Kind("events.k8s.io/v1", "Event", "events", {
        "eventTime": "2030-01-01T00:00:00.000000Z", "reportingController": "example.com/c", "reportingInstance": "i",
        "action": "a", "reason": "r", "type": "Normal", "note": "n",
        "regarding": {"kind": "Pod", "name": "p", "namespace": "$space"}},
        {"note": ["forbidden", "other"]}),
    Kind("v1", "Node", "nodes", {}, {
        "spec.taints": [[{"key": "k", "effect": "NoSchedule"}], None], "spec.unschedulable": BOOLEANS,
        "spec.podCIDR": ["10.1.0.0/24", "10.2.0.0/24"], "spec.providerID": ["a://1", "a://2"],
        "metadata.labels.node-restriction~kubernetes~io/pool": ["x", "", None], "metadata.labels.kubernetes~io/role": ["x"],
        "status.conditions": [condition("Ready")]}, STATUS, namespaced=False, weight=4),
    Kind("v1", "Namespace", "namespaces", {}, {
        "metadata.labels.pod-security~kubernetes~io/enforce": ["restricted", "none", None],
        "spec.finalizers": [[], ["example.com/x"]],
        "metadata.labels.kubernetes~io/metadata~name": ["other", None], "status.phase": ["Terminating"]},
        ("status", "finalize"), namespaced=False, weight=2),
    Kind("v1", "PersistentVolume", "persistentvolumes", {"spec": {
        "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
        "csi": {"driver": "d.example.com", "volumeHandle": "h"}}},
        {"spec.csi.readOnly": BOOLEANS, "spec.csi.volumeAttributes": [{"a": ""}, None], "spec.volumeMode": ["Block"],
         "status.phase": ["Bound"]}, STATUS, namespaced=False),
    Kind("apps/v1", "Deployment", "deployments", {"spec": WORKLOAD}, workload_edits(), SCALED, weight=3),
    Kind("apps/v1", "ReplicaSet", "replicasets", {"spec": WORKLOAD}, workload_edits(), SCALED),
    Kind("apps/v1", "StatefulSet", "statefulsets", {"spec": {**WORKLOAD, "serviceName": "s"}},
         {**workload_edits(), "spec.serviceName": ["t"], "spec.podManagementPolicy": ["Parallel"]}, SCALED),
    Kind("apps/v1", "DaemonSet", "daemonsets", {"spec": {"selector": WORKLOAD["selector"], "template": TEMPLATE}},
         {**pod_edits("spec.template.spec."), "status.numberReady": [1, -1]}, STATUS),
    Kind("batch/v1", "Job", "jobs", {"spec": JOB}, {
        **pod_edits("spec.template.spec."), "spec.suspend": BOOLEANS, "spec.completions": [0, 2], "spec.parallelism": [0, 2],
        "status.active": [1, -1]}, STATUS, weight=2),
    Kind("batch/v1", "CronJob", "cronjobs", {"spec": {"schedule": "* * * * *", "jobTemplate": {"spec": JOB}}},
         {"spec.schedule": ["@daily", "never"], "spec.suspend": BOOLEANS, "spec.startingDeadlineSeconds": [0, None]}, STATUS),
    Kind("autoscaling/v1", "HorizontalPodAutoscaler", "horizontalpodautoscalers", {"spec": TARGET},
         {"spec.targetCPUUtilizationPercentage": [1, 60], "spec.minReplicas": [0, 2], "status.desiredReplicas": [2]}, STATUS),
    Kind("autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers", {"spec": TARGET},
         {"spec.metrics": [cpu_metric(1), cpu_metric(60)], "status.desiredReplicas": [2]}, STATUS),
    Kind("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets", {"spec": {"selector": WORKLOAD["selector"]}},
         {"spec.minAvailable": [0, 1, None], "spec.maxUnavailable": [0, None], "status.disruptionsAllowed": [1, -1]}, STATUS),
    Kind("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies", {"spec": {"podSelector": {}}},
         {"spec.ingress": [[{}], [{"from": [{"podSelector": {}}]}], [{"from": [{"namespaceSelector": {}}]}], None]}),
    Kind("networking.k8s.io/v1", "Ingress", "ingresses",
         {"spec": {"defaultBackend": {"service": {"name": "s", "port": {"number": 80}}}}},
         {"spec.ingressClassName": ["a"], "status.loadBalancer.ingress": [[{"ip": "192.0.2.8"}]]}, STATUS),
    Kind("storage.k8s.io/v1", "VolumeAttachment", "volumeattachments",
         {"spec": {"attacher": "d.example.com", "nodeName": NAME, "source": {"persistentVolumeName": "v"}}},
         {"spec.nodeName": ["other"], "status.attached": [True]}, STATUS, namespaced=False),
    Kind("coordination.k8s.io/v1", "Lease", "leases", {"spec": {"holderIdentity": "a"}},
         {"spec.holderIdentity": ["b", "", None], "spec.leaseDurationSeconds": [0, 10]}),
    Kind("rbac.authorization.k8s.io/v1", "Role", "roles", {"rules": [RULE]}, RULE_EDITS, weight=2),
    Kind("rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings", {
        "roleRef": {"kind": "ClusterRole", "name": "pods-only"}, "subjects": [{"kind": "User", "name": "nobody"}]},
        {"roleRef.name": ["cluster-admin", "reader", "absent"], "subjects.0.name": ["somebody"]}, weight=2),
    Kind("certificates.k8s.io/v1", "CertificateSigningRequest", "certificatesigningrequests", {"spec": {
        "request": CSR, "signerName": "example.com/signer", "usages": ["client auth"]}},
        {"spec.signerName": ["kubernetes.io/kube-apiserver-client-kubelet"], "spec.username": ["root"],
         "status.conditions": [condition("Approved"), condition("Denied"), condition("Failed"), None]},
        ("status", "approval"), namespaced=False, weight=2),
    *(Kind("example.com/" + version, "Widget", "widgets", {"spec": {field: "red", "replicas": 1}},
           {"spec." + field: ["forbidden", "blue", "", None], "spec.replicas": [0, 3, -1], "status.replicas": [0, 1]},
           SCALED, weight=2)
      for version, field in (("v1", "color"), ("v2", "colour"))),
]
