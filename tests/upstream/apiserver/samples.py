"""A small valid value of each built-in type, for the sweep. Types that are not listed get their required fields."""

from tests.upstream.apiserver.kinds import KINDS, NAME, RULE, TEMPLATE, Kind, condition, cpu_metric

TIME = "2030-01-01T00:00:00Z"
SECRET = {"name": "s", "namespace": "n"}
NODES = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "k", "operator": "Exists"}]}]}
ADMISSION_RULE = {"apiGroups": ["absent.example.com"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["things"]}
WEBHOOK = {"name": "a.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
           "clientConfig": {"url": "https://127.0.0.1:1/"}}
POLICY = {"matchConstraints": {"resourceRules": [ADMISSION_RULE]}}
DEVICE = {"driver": "d.example.com", "pool": "p", "device": "d"}
DEVICES = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "c"}}]}}
ALLOCATION = {"devices": {"results": [{**DEVICE, "request": "r"}]}}
OPAQUE = {"opaque": {"driver": "d.example.com", "parameters": {}}}
COUNTERS = {"counters": {"a": {"value": "1"}}}
AVERAGE = {"type": "AverageValue", "averageValue": "1"}
ISCSI = {"targetPortal": "192.0.2.1", "iqn": "iqn.2001-04.com.example:a", "lun": 1}
SCALE_IO = {"gateway": "g", "system": "s", "volumeName": "v", "secretRef": {"name": "s"}}
EXEC = {"exec": {"command": ["c"]}}
BACKEND = {"service": {"name": "s", "port": {"number": 80}}}
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}

SAMPLES = {
    "Quantity": "1", "IntOrString": 1, "Time": TIME, "MicroTime": "2030-01-01T00:00:00.000000Z", "RawExtension": {},
    "Condition": {"type": "A", "status": "True", "reason": "R", "message": "", "lastTransitionTime": TIME},
    "LabelSelectorRequirement": {"key": "k", "operator": "Exists"}, "LocalObjectReference": {"name": "a"},
    "SecretReference": SECRET,
    "TypedLocalObjectReference": {"kind": "PersistentVolumeClaim", "name": "a"},
    "TypedObjectReference": {"kind": "PersistentVolumeClaim", "name": "a"},
    # Pods
    "Container": {"name": "other", "image": "i"}, "EphemeralContainer": {"name": "e", "image": "i"}, "Probe": EXEC,
    "LifecycleHandler": EXEC, "ExecAction": EXEC["exec"], "EnvVarSource": {"fieldRef": {"fieldPath": "metadata.name"}},
    "ObjectFieldSelector": {"fieldPath": "metadata.name"},
    "ResourceFieldSelector": {"resource": "limits.cpu", "containerName": "c"},
    "EnvFromSource": {"secretRef": {"name": "a"}}, "ConfigMapEnvSource": {"name": "a"}, "SecretEnvSource": {"name": "a"},
    "ConfigMapKeySelector": {"name": "a", "key": "k"}, "SecretKeySelector": {"name": "a", "key": "k"},
    "FileKeySelector": {"volumeName": "empty", "path": "p", "key": "k"}, "VolumeMount": {"name": "empty", "mountPath": "/m"},
    "VolumeDevice": {"name": "claim", "devicePath": "/d"},
    "ContainerResizePolicy": {"resourceName": "cpu", "restartPolicy": "NotRequired"},
    "ContainerRestartRule": {"action": "Restart", "exitCodes": {"operator": "In", "values": [1]}},
    "ContainerRestartRuleOnExitCodes": {"operator": "In", "values": [1]}, "AppArmorProfile": {"type": "RuntimeDefault"},
    "SeccompProfile": {"type": "RuntimeDefault"}, "NodeSelector": NODES,
    "NodeSelectorRequirement": {"key": "k", "operator": "Exists"},
    "HostAlias": {"ip": "192.0.2.1"}, "HostIP": {"ip": "192.0.2.1"}, "PodIP": {"ip": "192.0.2.1"}, "PodOS": {"name": "linux"},
    "PodDNSConfigOption": {"name": "a"}, "PodResourceClaim": {"name": "a", "resourceClaimName": "a"},
    "Toleration": {"key": "k", "operator": "Exists"}, "PodTemplateSpec": TEMPLATE,
    "TopologySpreadConstraint": {"maxSkew": 1, "topologyKey": "k", "whenUnsatisfiable": "DoNotSchedule"},
    "ContainerStatus": {"name": "c", "image": "i", "imageID": "i", "ready": False, "restartCount": 0},
    # Volumes
    "Volume": {"name": "a", "emptyDir": {}}, "AzureDiskVolumeSource": {"diskName": "d", "diskURI": "https://example.com/d"},
    "ConfigMapVolumeSource": {"name": "a"}, "SecretVolumeSource": {"secretName": "a"}, "ConfigMapProjection": {"name": "a"},
    "SecretProjection": {"name": "a"}, "DownwardAPIVolumeFile": {"path": "p", "fieldRef": {"fieldPath": "metadata.name"}},
    "EphemeralVolumeSource": {"volumeClaimTemplate": {"spec": CLAIM_SPEC}}, "PersistentVolumeClaimSpec": CLAIM_SPEC,
    "PersistentVolumeClaim": {"metadata": {"name": "a"}, "spec": CLAIM_SPEC}, "FCVolumeSource": {"wwids": ["a"]},
    "FlockerVolumeSource": {"datasetName": "a"}, "ISCSIVolumeSource": ISCSI, "ISCSIPersistentVolumeSource": ISCSI,
    "ImageVolumeSource": {"reference": "i"}, "NFSVolumeSource": {"server": "s", "path": "/p"},
    "QuobyteVolumeSource": {"registry": "r:1", "volume": "v"}, "ScaleIOVolumeSource": SCALE_IO,
    "ScaleIOPersistentVolumeSource": SCALE_IO, "StorageOSVolumeSource": {"volumeName": "v"},
    "StorageOSPersistentVolumeSource": {"volumeName": "v"}, "VolumeNodeAffinity": {"required": NODES},
    "PersistentVolumeSpec": {"accessModes": ["ReadWriteOnce"], "csi": {"driver": "d", "volumeHandle": "h"}},
    # Other kinds
    "Taint": {"key": "k", "effect": "NoSchedule"}, "EndpointSubset": {"addresses": [{"ip": "192.0.2.1"}]},
    "EndpointAddress": {"ip": "192.0.2.1"}, "Endpoint": {"addresses": ["192.0.2.1"]}, "LimitRangeItem": {"type": "Container"},
    "ScopedResourceSelectorRequirement": {"scopeName": "Terminating", "operator": "Exists"},
    "SessionAffinityConfig": {"clientIP": {}}, "EventSeries": {"count": 2, "lastObservedTime": "2030-01-01T00:00:00.000000Z"},
    "PodFailurePolicyRule": {"action": "Ignore", "onPodConditions": [{"type": "A", "status": "True"}]},
    "PodFailurePolicyOnPodConditionsPattern": {"type": "A", "status": "True"}, "SuccessPolicyRule": {"succeededCount": 1},
    "MetricSpec": cpu_metric(1)[0], "MetricTarget": AVERAGE, "HPAScalingPolicy": {"type": "Pods", "value": 1, "periodSeconds": 1},
    "ContainerResourceMetricSource": {"name": "cpu", "container": "c", "target": AVERAGE},
    "CrossVersionObjectReference": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"},
    "IngressBackend": BACKEND, "IngressServiceBackend": BACKEND["service"], "ServiceBackendPort": {"number": 80},
    "HTTPIngressPath": {"path": "/", "pathType": "Prefix", "backend": BACKEND}, "NetworkPolicyPeer": {"podSelector": {}},
    "IPBlock": {"cidr": "192.0.2.0/24"}, "PolicyRule": RULE, "AggregationRule": {"clusterRoleSelectors": [{}]},
    "CertificateSigningRequestCondition": condition("Other")[0], "ParamKind": {"apiVersion": "v1", "kind": "ConfigMap"},
    "ParamRef": {"name": "a", "parameterNotFoundAction": "Deny"}, "RuleWithOperations": ADMISSION_RULE,
    "NamedRuleWithOperations": ADMISSION_RULE, "MatchCondition": {"name": "a", "expression": "true"},
    "Variable": {"name": "a", "expression": "1"}, "AuditAnnotation": {"key": "a", "valueExpression": "'a'"},
    "ServiceReference": SECRET, "FlowDistinguisherMethod": {"type": "ByUser"},
    "PolicyRulesWithSubjects": {"subjects": [{"kind": "User", "user": {"name": "u"}}],
                                "nonResourceRules": [{"verbs": ["get"], "nonResourceURLs": ["/a"]}]},
    "ResourcePolicyRule": {"verbs": ["get"], "apiGroups": [""], "resources": ["pods"], "clusterScope": True},
    "FlowSchemaCondition": condition("A")[0], "PriorityLevelConfigurationCondition": condition("A")[0],
    "APIServiceCondition": condition("A")[0],
    # Devices
    "DeviceSelector": {"cel": {"expression": "true"}}, "CELDeviceSelector": {"expression": "true"},
    "DeviceClassConfiguration": OPAQUE, "DeviceClaimConfiguration": OPAQUE,
    "DeviceConstraint": {"matchAttribute": "example.com/a"},
    "DeviceAllocationConfiguration": {**OPAQUE, "source": "FromClaim"}, "AllocationResult": ALLOCATION,
    "AllocatedDeviceStatus": DEVICE, "DeviceToleration": {"operator": "Exists"}, "DeviceAttribute": {"bool": True},
    "DeviceTaint": {"key": "k", "effect": "NoSchedule"}, "CounterSet": {"name": "a", **COUNTERS},
    "DeviceCounterConsumption": {"counterSet": "a", **COUNTERS},
}

# Types of which only one member may be set, and the members that may stay beside it.
UNIONS = {
    "Volume": {"name"}, "VolumeProjection": set(), "EnvVarSource": set(), "LifecycleHandler": set(), "IngressBackend": set(),
    "NetworkPolicyPeer": set(), "WebhookClientConfig": set(), "DeviceAttribute": set(), "VolumeAttachmentSource": set(),
    "ServiceBackendPort": set(), "DeviceConstraint": set(), "DeviceRequest": {"name"}, "FlockerVolumeSource": set(),
}
# What has to change in a value for one of its fields to be valid. None removes a field.
BESIDE = {
    **{("Probe", name): {"exec": None} for name in ("grpc", "httpGet", "tcpSocket")},
    **{("PersistentVolumeSpec", name): {"csi": None, "nodeAffinity": {"required": NODES}} for name in (
        "awsElasticBlockStore", "azureDisk", "azureFile", "cephfs", "cinder", "fc", "flexVolume", "flocker", "gcePersistentDisk",
        "glusterfs", "hostPath", "iscsi", "local", "nfs", "photonPersistentDisk", "portworxVolume", "quobyte", "rbd", "scaleIO",
        "storageos", "vsphereVolume")},
    **{("MetricSpec", name): {"resource": None, "type": name[0].upper() + name[1:]}
       for name in ("containerResource", "external", "object", "pods")},
    ("EnvFromSource", "configMapRef"): {"secretRef": None}, ("DownwardAPIVolumeFile", "resourceFieldRef"): {"fieldRef": None},
    ("Container", "restartPolicyRules"): {"restartPolicy": "Never"},
    ("PodFailurePolicyRule", "onExitCodes"): {"onPodConditions": None},
    ("JobSpec", "successPolicy"): {"completionMode": "Indexed", "completions": 2},
    ("ServiceSpec", "sessionAffinityConfig"): {"sessionAffinity": "ClientIP"}, ("ParamRef", "selector"): {"name": None},
    ("Subject", "group"): {"kind": "Group", "user": None},
    ("Subject", "serviceAccount"): {"kind": "ServiceAccount", "user": None},
    ("LimitResponse", "queuing"): {"type": "Queue"}, ("ResourceClaimStatus", "devices"): {"allocation": ALLOCATION},
    ("ResourceClaimStatus", "reservedFor"): {"allocation": ALLOCATION}, ("ResourceSliceSpec", "nodeSelector"): {"nodeName": None},
    ("DeviceCapacity", "requestPolicy"): {"value": "2"},
    ("Mutation", "applyConfiguration"): {"patchType": "ApplyConfiguration", "jsonPatch": None},
}

ADMISSION = "admissionregistration.k8s.io/v1"
# A PKCS #10 request for an Ed25519 key, without a subject.
KEY_REQUEST = ("MH8wMwIBADAAMCowBQYDK2VwAyEAkkpshht8wFtR+rHet1jGxesyi30EdPvvVKBFQ3MLjtmgADAFBgMrZXADQQABJwKn9WD9plrPZlZlKHEA"
               "54IHOax3y9sWcYqAub3yu9kMk1ZM/AfhG9lhnBJswjfwpaU/je9rEFYZsLfUIG8O")
VOLUMES = [{"name": "empty", "emptyDir": {}}, {"name": "claim", "persistentVolumeClaim": {"claimName": "c"}}]


def kind(api_version, name, plural, body, has_status=False, namespaced=False):
    return Kind(api_version, name, plural, body, {}, ("status",) * has_status, namespaced)


def swept_kinds():
    """One valid object of every stored kind. Pods come first, so that their types are swept there."""
    pod = kind("v1", "Pod", "pods", {"spec": {"containers": [{"name": "c", "image": "i"}], "volumes": VOLUMES}}, True, True)
    service = kind("v1", "Service", "services", {"spec": {"type": "LoadBalancer", "ports": [{"port": 80}]}}, True, True)
    shared = [each for each in KINDS if each.kind not in ("Pod", "Service", "Widget")]
    return [
        pod, service, *shared,
        kind("v1", "Endpoints", "endpoints", {}, namespaced=True), kind("v1", "LimitRange", "limitranges", {}, namespaced=True),
        kind("v1", "PodTemplate", "podtemplates", {"template": TEMPLATE}, namespaced=True),
        kind("v1", "ResourceQuota", "resourcequotas", {"spec": {}}, namespaced=True),
        kind("apps/v1", "ControllerRevision", "controllerrevisions", {"revision": 1, "data": {"a": 1}}, namespaced=True),
        kind("certificates.k8s.io/v1", "PodCertificateRequest", "podcertificaterequests", {"spec": {
            "signerName": "example.com/signer", "stubPKCS10Request": KEY_REQUEST,
            **{owner + field: "a" for owner in ("pod", "node", "serviceAccount") for field in ("Name", "UID")}}}, True, True),
        kind("discovery.k8s.io/v1", "EndpointSlice", "endpointslices", {"addressType": "IPv4"}, namespaced=True),
        kind("networking.k8s.io/v1", "IngressClass", "ingressclasses", {"spec": {"controller": "example.com/c"}}),
        kind("networking.k8s.io/v1", "IPAddress", "ipaddresses", {
            "metadata": {"name": "192.0.2.$number"}, "spec": {"parentRef": {"resource": "things", "name": "a"}}}),
        kind("networking.k8s.io/v1", "ServiceCIDR", "servicecidrs", {"spec": {"cidrs": ["198.51.100.0/24"]}}, True),
        kind("node.k8s.io/v1", "RuntimeClass", "runtimeclasses", {"handler": "h"}),
        kind("rbac.authorization.k8s.io/v1", "ClusterRole", "clusterroles", {}),
        kind("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "clusterrolebindings", {
            "roleRef": {"kind": "ClusterRole", "name": "absent"}}),
        kind("scheduling.k8s.io/v1", "PriorityClass", "priorityclasses", {"value": 1}),
        kind("storage.k8s.io/v1", "CSIDriver", "csidrivers", {"spec": {}}),
        kind("storage.k8s.io/v1", "CSINode", "csinodes", {"spec": {"drivers": [{"name": "d", "nodeID": "n"}]}}),
        kind("storage.k8s.io/v1", "CSIStorageCapacity", "csistoragecapacities", {"storageClassName": "c"}, namespaced=True),
        kind("storage.k8s.io/v1", "StorageClass", "storageclasses", {"provisioner": "example.com/p"}),
        kind("storage.k8s.io/v1", "VolumeAttributesClass", "volumeattributesclasses",
             {"driverName": "d", "parameters": {"a": "b"}}),
        kind("resource.k8s.io/v1", "DeviceClass", "deviceclasses", {"spec": {}}),
        kind("resource.k8s.io/v1", "ResourceClaim", "resourceclaims", {"spec": DEVICES}, True, True),
        kind("resource.k8s.io/v1", "ResourceClaimTemplate", "resourceclaimtemplates",
             {"spec": {"spec": DEVICES}}, namespaced=True),
        kind("resource.k8s.io/v1", "ResourceSlice", "resourceslices", {"spec": {
            "driver": "d.example.com", "nodeName": "n", "pool": {"name": "p", "generation": 1, "resourceSliceCount": 1}}}),
        kind("flowcontrol.apiserver.k8s.io/v1", "FlowSchema", "flowschemas",
             {"spec": {"priorityLevelConfiguration": {"name": NAME}}}, True),
        kind("flowcontrol.apiserver.k8s.io/v1", "PriorityLevelConfiguration", "prioritylevelconfigurations", {
            "spec": {"type": "Limited", "limited": {"limitResponse": {"type": "Reject"}}}}, True),
        kind(ADMISSION, "MutatingWebhookConfiguration", "mutatingwebhookconfigurations", {"webhooks": [WEBHOOK]}),
        kind(ADMISSION, "ValidatingWebhookConfiguration", "validatingwebhookconfigurations", {"webhooks": [WEBHOOK]}),
        kind(ADMISSION, "ValidatingAdmissionPolicy", "validatingadmissionpolicies", {
            "spec": {**POLICY, "validations": [{"expression": "true"}]}}, True),
        kind(ADMISSION, "ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings", {
            "spec": {"policyName": "absent", "validationActions": ["Deny"]}}),
        kind(ADMISSION, "MutatingAdmissionPolicy", "mutatingadmissionpolicies", {"spec": {
            **POLICY, "reinvocationPolicy": "Never",
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": "[JSONPatch{op: 'test', path: ''}]"}}]}}),
        kind(ADMISSION, "MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings", {"spec": {"policyName": "absent"}}),
    ]
