"""Files as people publish them, with Debian's kubectl: what they hold is accepted, read as kubectl reads it, and goes
away again."""

import json
import urllib.error
import urllib.request

from tests.e2e.harness import ClusterTest, main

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

    def kubectl(self, *arguments, **keywords):
        return self.cluster.kubectl(*arguments, **keywords)

    def ask(self, method, path, body=None, **headers):
        request = urllib.request.Request(self.cluster.api_url(0) + path, method=method, data=body and body.encode(),
                                         headers={k.replace("_", "-"): v for k, v in headers.items()})
        try:
            with urllib.request.urlopen(request, timeout=30) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()

    def test_a_file_that_begins_with_its_namespace(self):
        self.kubectl("apply", "-f", "-", stdin=APP)
        self.assertIn("db", self.kubectl("get", "statefulset", "-n", "shop").stdout)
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
        self.eventually("the simulated nodes to bind the claim", lambda: self.kubectl(
            "get", "pvc/kept", "pv/kept", "-o", "jsonpath={.items[*].status.phase}").stdout == "Bound Bound")
        back = json.loads(self.kubectl("get", "-f", "-", "-o", "json", stdin=KEPT).stdout)["items"]
        self.assertEqual([item["kind"] for item in back],
                         [line[6:] for line in KEPT.splitlines() if line.startswith("kind: ")])
        # Applied again, nothing changes: what was filled in is filled in alike.
        self.assertEqual(self.kubectl("apply", "-f", "-", stdin=KEPT).stderr, "")
        self.assertEqual(json.loads(self.kubectl("get", "-f", "-", "-o", "json", stdin=KEPT).stdout)["items"], back)
        # By the short names, in the columns that people know.
        for names, words in (("netpol", "POD-SELECTOR app=db"), ("pvc", "STATUS Bound kept"), ("pv", "RWO Retain"),
                             ("ing", "<none> example.com 80"), ("cj", "*/5 * * * *"), ("hpa", "<unknown>/80%"),
                             ("pdb", "ALLOWED DISRUPTIONS N/A"), ("sc", "Delete Immediate false"), ("quota", "REQUEST"),
                             ("rc", "DESIRED 2"), ("limits", "CREATED AT"), ("rolebindings", "Role/kept")):
            table = self.kubectl("get", names).stdout
            for word in words.split():
                self.assertIn(word, table)
        self.assertIn("job.batch/kept", self.kubectl("get", "all").stdout)
        self.kubectl("scale", "rc", "kept", "--replicas=3")
        gone = self.kubectl("delete", "-f", "-", stdin=KEPT)
        self.assertEqual(gone.stdout.count("deleted"), kinds, gone.stdout)

    def test_a_namespace_that_is_held_up_says_by_what(self):
        self.kubectl("create", "namespace", "held")
        self.kubectl("apply", "-f", "-", stdin="""
            {"apiVersion": "v1", "kind": "ConfigMap",
             "metadata": {"name": "m", "namespace": "held", "finalizers": ["example.com/hold"]}}""")
        self.kubectl("delete", "namespace", "held", "--wait=false")
        self.eventually("the reason", lambda: "example.com/hold in 1 resource instances" in self.kubectl(
            "get", "namespace", "held", "-o", "jsonpath={.status.conditions[*].message}").stdout, 30)
        self.kubectl("patch", "configmap", "m", "-n", "held", "--type=merge", "-p", '{"metadata":{"finalizers":null}}')
        self.kubectl("wait", "--for=delete", "namespace/held", "--timeout=30s")

    def test_yaml_is_read_as_kubectl_reads_it(self):
        head = "apiVersion: apps/v1\nkind: ControllerRevision\nmetadata: {name: odd}\nrevision: 1\ndata:\n"
        text = head + "".join("  " + line + "\n" for line in ODD.strip().splitlines())
        theirs = json.loads(self.kubectl("annotate", "--local", "-f", "-", "-o", "json", "x=y", stdin=text).stdout)
        status, body = self.ask("POST", "/apis/apps/v1/namespaces/default/controllerrevisions", text,
                                content_type="application/yaml")
        self.assertEqual(status, 201, body)
        self.assertEqual(json.loads(body)["data"], theirs["data"])
        # And what is written as YAML, kubectl reads as what it was.
        status, written = self.ask("GET", "/apis/apps/v1/namespaces/default/controllerrevisions/odd",
                                   accept="application/yaml")
        self.assertEqual(status, 200, written)
        back = json.loads(self.kubectl("annotate", "--local", "-f", "-", "-o", "json", "x=y", stdin=written).stdout)
        self.assertEqual(back["data"], theirs["data"])

    def test_a_body_that_is_too_large_is_told_how_large_it_may_be(self):
        status, body = self.ask("POST", "/api/v1/namespaces/default/configmaps", "x" * (3 * 1024 * 1024 + 1),
                                content_type="application/json")
        self.assertEqual(status, 413)
        self.assertEqual(json.loads(body)["reason"], "RequestEntityTooLarge")

    def test_many_services_are_deleted_at_once(self):
        services = [{"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"s{i}", "labels": {"many": "yes"}},
                     "spec": {"ports": [{"port": 80}]}} for i in range(60)]
        self.kubectl("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": services}))
        done = self.kubectl("delete", "services", "-l", "many=yes", check=False)
        self.assertEqual((done.returncode, done.stdout.count("deleted")), (0, 60), done.stderr)


if __name__ == "__main__":
    main()
