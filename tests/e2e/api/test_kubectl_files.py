"""Files as people publish them, with Debian's kubectl: what they hold is accepted, read as kubectl reads it, and goes
away again."""

import json

from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.processes import main

APP = """
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: shop}
data: {colour: green}
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec:
  clusterIP: None
  selector: {app: db}
  ports: [{name: sql, port: 5432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  serviceName: db
  replicas: 1
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
      - name: db
        image: postgres:16
        volumeMounts: [{name: data, mountPath: /var/lib/postgresql}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 10Gi}}
"""

# One of every kind that the façade keeps without acting on it.
KEPT = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: kept}
spec:
  podSelector: {matchLabels: {app: db}}
  ingress: [{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 5432}]}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: kept}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: kept}
spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /data}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kept}
rules: [{apiGroups: [""], resources: [pods], verbs: [get, list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "kept:cluster"}
rules: [{nonResourceURLs: [/healthz], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kept}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kept}
subjects: [{kind: ServiceAccount, name: default}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kept}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "kept:cluster"}
subjects: [{kind: User, name: jane, apiGroup: rbac.authorization.k8s.io}]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: kept}
provisioner: kubernetes.io/no-provisioner
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: kept}
spec:
  rules:
  - host: example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: kept}
spec: {controller: example.com/ingress}
---
apiVersion: batch/v1
kind: Job
metadata: {name: kept}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: kept}
spec:
  schedule: "*/5 * * * *"
  jobTemplate: {spec: {template: {spec: {restartPolicy: OnFailure, containers: [{name: c, image: busybox}]}}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kept}
spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: kept}
spec: {maxReplicas: 5, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: kept}
value: 1000
---
apiVersion: v1
kind: ReplicationController
metadata: {name: kept}
spec:
  replicas: 2
  template: {metadata: {labels: {app: old}}, spec: {containers: [{name: c, image: nginx}]}}
---
apiVersion: v1
kind: LimitRange
metadata: {name: kept}
spec: {limits: [{type: Container, max: {cpu: "1"}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: kept}
spec: {hard: {pods: "10", requests.cpu: "4"}}
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: kept}
handler: runsc
"""

# Everything in which YAML 1.1 and what people expect differ.
ODD = """
words: [yes, No, on, OFF, y, n, ~, null, 'yes']
numbers: [012, 0o14, 0x1F, 0b11, 1_000, 08, +5, -0x10, 1e3, 80.0, .5, 1.2.3, 12:30, 1Gi, 2024-01-02]
tagged: [!!str 012, !!float 3, !!int '7', !!binary aGk=]
base: &base {image: nginx, tag: 1}
merged: {<<: *base, tag: 2}
before: {tag: 3, <<: *base}
both: {<<: [{a: 1}, {a: 2, b: 3}]}
again: [*base, *base]
yes: key
012: key
block: |
  one
    two
folded: >-
  three
  four
"""


class KubectlFilesTest(ClusterTest):
    members = 1
    controllers = True

    def setUp(self):
        self.api, self.kubectl = self.cluster.api(), self.cluster.kubectl

    def test_a_file_that_begins_with_its_namespace(self):
        self.kubectl("apply", "-f", "-", stdin=APP)
        self.assertEqual(self.api.status("/apis/apps/v1/namespaces/shop/statefulsets/db"), 200)
        self.kubectl("apply", "-f", "-", stdin=APP.replace("replicas: 1", "replicas: 2"))
        done = self.kubectl("delete", "-f", "-", stdin=APP, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertEqual(done.stdout.count("deleted"), 4)

    def test_kinds_that_nothing_acts_on(self):
        kinds = KEPT.count("\nkind: ")
        made = self.kubectl("apply", "-f", "-", stdin=KEPT)
        self.assertEqual(made.stdout.count(" created"), kinds, made.stdout)
        # kubectl says the same only once: four kinds of roles have one sentence, two of ingresses another.
        # Disruption budgets, priority classes, limit ranges and quotas are acted on.
        self.assertEqual(made.stderr.count("Warning: Pintle stores "), kinds - 8, made.stderr)
        # The controllers must be done before the objects are compared.
        for path in (CORE + "/persistentvolumeclaims/kept", "/api/v1/persistentvolumes/kept"):
            self.api.wait_for(path, lambda found: found["status"]["phase"] == "Bound")
        self.api.wait_for(CORE + "/resourcequotas/kept", lambda found: found["status"].get("used"))
        self.api.wait_for("/apis/policy/v1/namespaces/default/poddisruptionbudgets/kept",
                          lambda found: found["status"].get("observedGeneration"))
        back = json.loads(self.kubectl("get", "-f", "-", "-o", "json", stdin=KEPT).stdout)["items"]
        self.assertEqual([item["kind"] for item in back],
                         [line[6:] for line in KEPT.splitlines() if line.startswith("kind: ")])
        # Applied again, nothing changes: what was filled in is filled in alike.
        self.assertEqual(self.kubectl("apply", "-f", "-", stdin=KEPT).stderr, "")
        self.assertEqual(json.loads(self.kubectl("get", "-f", "-", "-o", "json", stdin=KEPT).stdout)["items"], back)
        # By the short names, in the columns that people know.
        shown = {"netpol": "POD-SELECTOR app=db", "pvc": "STATUS Bound kept", "pv": "RWO Retain", "ing": "<none> example.com 80",
                 "cj": "*/5 * * * *", "hpa": "<unknown>/80%", "pdb": "ALLOWED DISRUPTIONS N/A", "sc": "Delete Immediate false",
                 "quota": "REQUEST", "rc": "DESIRED 2", "limits": "CREATED AT", "rolebindings": "Role/kept"}
        tables = self.kubectl("get", ",".join(shown)).stdout.split("\n\n")
        for words, table in zip(shown.values(), tables, strict=True):
            for word in words.split():
                self.assertIn(word, table)
        self.assertIn("job.batch/kept", self.kubectl("get", "all").stdout)
        self.kubectl("scale", "rc", "kept", "--replicas=3")
        gone = self.kubectl("delete", "-f", "-", stdin=KEPT)
        self.assertEqual(gone.stdout.count("deleted"), kinds, gone.stdout)

    def test_a_namespace_that_is_held_up_says_by_what(self):
        held = "/api/v1/namespaces/held"
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "held"}})
        self.api.create(held + "/configmaps", {"metadata": {"name": "m", "finalizers": ["example.com/hold"]}})
        self.api.delete(held)
        self.api.wait_for(held, lambda found: any("example.com/hold in 1 resource instances" in each["message"]
                                                  for each in found["status"].get("conditions", [])))
        self.api.patch(held + "/configmaps/m", {"metadata": {"finalizers": None}})
        self.api.wait_gone(held)

    def test_yaml_is_read_as_kubectl_reads_it(self):
        head = "apiVersion: apps/v1\nkind: ControllerRevision\nmetadata: {name: odd}\nrevision: 1\ndata:\n"
        text = head + "".join("  " + line + "\n" for line in ODD.strip().splitlines())
        theirs = json.loads(self.kubectl("annotate", "--local", "-f", "-", "-o", "json", "x=y", stdin=text).stdout)
        revisions = "/apis/apps/v1/namespaces/default/controllerrevisions"
        self.assertEqual(self.api.must("POST", revisions, text, {"Content-Type": "application/yaml"})["data"], theirs["data"])
        # And what is written as YAML, kubectl reads as what it was.
        written = self.api.must("GET", revisions + "/odd", headers={"Accept": "application/yaml"})
        back = json.loads(self.kubectl("annotate", "--local", "-f", "-", "-o", "json", "x=y", stdin=written).stdout)
        self.assertEqual(back["data"], theirs["data"])

    def test_a_body_that_is_too_large_is_told_how_large_it_may_be(self):
        status, body = self.api.request("POST", CORE + "/configmaps", "x" * (3 * 1024 * 1024 + 1))
        self.assertEqual(status, 413)
        self.assertEqual(body["reason"], "RequestEntityTooLarge")

    def test_many_services_are_deleted_at_once(self):
        for i in range(60):
            self.api.create(CORE + "/services",
                            {"metadata": {"name": f"s{i}", "labels": {"many": "yes"}}, "spec": {"ports": [{"port": 80}]}})
        done = self.kubectl("delete", "services", "-l", "many=yes", check=False)
        self.assertEqual((done.returncode, done.stdout.count("deleted")), (0, 60), done.stderr)


if __name__ == "__main__":
    main()
