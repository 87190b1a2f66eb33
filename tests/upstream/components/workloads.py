"""What upstream's controllers are asked to do: each check makes its objects and waits, with a limit, for what is promised."""

from tests.lib.api import has_condition
from tests.lib.deadline import DEADLINE, wait_for

NODES = 5
REPLICAS = 200
# With their default flags, the controllers limit their own request rate.
ROLLOUT_LIMIT = 3 * DEADLINE
APPS = "/apis/apps/v1/namespaces/default/"
BATCH = "/apis/batch/v1/namespaces/default/"
CORE = "/api/v1/namespaces/default/"


def template(name, image="registry.example/app:1", **spec):
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "app", "image": image}], **spec}}


def workload(kind, name, **spec):
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name},
            "spec": {"selector": {"matchLabels": {"app": name}}, "template": template(name), **spec}}


def pods(upstream, name):
    return upstream.get(f"{CORE}pods?labelSelector=app%3D{name}")["items"]


def status_of(upstream, path, **wanted):
    """Does the object's status have these fields, and was it told of the present spec?"""
    found = upstream.get(path) or {}
    status = found.get("status", {})
    seen = status.get("observedGeneration", 0) == found.get("metadata", {}).get("generation")
    return seen and all(status.get(field, 0) == value for field, value in wanted.items())


def gone(upstream, *paths):
    """Are the objects at these paths gone, and the lists at others empty?"""
    found = [upstream.get(path) for path in paths]
    return not any(one and one.get("items", True) for one in found)


def start(upstream):
    def leads(name):
        lease = upstream.get(f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{name}")
        return lease and lease["spec"].get("holderIdentity")

    wait_for("both programs to be elected", lambda: leads("kube-controller-manager") and leads("kube-scheduler"))
    wait_for("every node", lambda: len(upstream.get("/api/v1/nodes")["items"]) == NODES)


def make_deployment(upstream):
    if not upstream.get(APPS + "deployments/many"):
        upstream.apply(workload("Deployment", "many", replicas=REPLICAS))
    complete = {"replicas": REPLICAS, "updatedReplicas": REPLICAS, "availableReplicas": REPLICAS}
    wait_for(f"{REPLICAS} available pods", lambda: status_of(upstream, APPS + "deployments/many", **complete), ROLLOUT_LIMIT)


def rollout(upstream):
    """Every pod is replaced, and the old ReplicaSet is kept, empty."""
    make_deployment(upstream)
    upstream.kubectl("set", "image", "deployment/many", "app=registry.example/app:2")
    make_deployment(upstream)
    images = {pod["spec"]["containers"][0]["image"] for pod in pods(upstream, "many")
              if "deletionTimestamp" not in pod["metadata"]}
    assert images == {"registry.example/app:2"}, images
    sets = upstream.get(APPS + "replicasets?labelSelector=app%3Dmany")["items"]
    assert sorted(s["spec"]["replicas"] for s in sets) == [0, REPLICAS], sets


def service(upstream):
    """Endpoints and EndpointSlices name every pod of the Deployment."""
    make_deployment(upstream)
    upstream.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "many"},
                    "spec": {"selector": {"app": "many"}, "ports": [{"port": 80}]}})

    def addresses():
        found = upstream.get(CORE + "endpoints/many") or {}
        return {a["ip"] for subset in found.get("subsets", []) for a in subset.get("addresses", [])}

    def sliced():
        slices = upstream.get("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
                              "?labelSelector=kubernetes.io%2Fservice-name%3Dmany")["items"]
        return {a for one in slices for endpoint in one["endpoints"] or [] for a in endpoint["addresses"]}

    wait_for("the Endpoints", lambda: len(addresses()) == REPLICAS)
    wait_for("the EndpointSlices", lambda: sliced() == addresses())


def stateful_set(upstream):
    """Pods with names of their own; the last goes first."""
    upstream.apply(workload("StatefulSet", "web", replicas=3, serviceName="web"))
    wait_for("three ready pods", lambda: status_of(upstream, APPS + "statefulsets/web", readyReplicas=3))
    names = {pod["metadata"]["name"] for pod in pods(upstream, "web")}
    assert names == {"web-0", "web-1", "web-2"}, names
    upstream.kubectl("scale", "statefulset", "web", "--replicas=1")
    wait_for("web-0 to be alone", lambda: [p["metadata"]["name"] for p in pods(upstream, "web")] == ["web-0"])


def daemon_set(upstream):
    upstream.apply(workload("DaemonSet", "agent"))
    wait_for("a pod for each node", lambda: status_of(
        upstream, APPS + "daemonsets/agent", desiredNumberScheduled=NODES, numberReady=NODES))
    nodes = {pod["spec"]["nodeName"] for pod in pods(upstream, "agent")}
    assert len(nodes) == NODES, nodes


def is_complete(job):
    return has_condition(job, "Complete")


def job_spec(name, **spec):
    return {"template": template(name, restartPolicy="Never"), **spec}


def job(upstream):
    upstream.apply({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "sums"},
                    "spec": job_spec("sums", completions=5, parallelism=2)})
    wait_for("the Job to be complete", lambda: is_complete(upstream.get(BATCH + "jobs/sums")))
    status = upstream.get(BATCH + "jobs/sums")["status"]
    assert status["succeeded"] == 5 and status["completionTime"], status


def cron_job(upstream):
    """At the next full minute."""
    upstream.apply({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "tick"},
                    "spec": {"schedule": "* * * * *", "jobTemplate": {"spec": job_spec("tick")}}})

    def jobs():
        return [j for j in upstream.get(BATCH + "jobs")["items"]
                if j["metadata"].get("ownerReferences", [{}])[0].get("name") == "tick"]

    wait_for("a Job of the CronJob", jobs)
    wait_for("it to be complete", lambda: any(map(is_complete, jobs())))
    assert upstream.get(BATCH + "cronjobs/tick")["status"]["lastScheduleTime"]


def garbage(upstream):
    """What a Deployment owned goes after it."""
    make_deployment(upstream)
    upstream.kubectl("delete", "deployment", "many", "--wait=false")
    wait_for("ReplicaSets and pods to be collected", lambda: gone(
        upstream, APPS + "replicasets?labelSelector=app%3Dmany", CORE + "pods?labelSelector=app%3Dmany"))


def orphans(upstream):
    """A ReplicaSet whose Deployment went without it stays, and names no owner."""
    upstream.apply(workload("Deployment", "left", replicas=1))
    wait_for("a pod", lambda: status_of(upstream, APPS + "deployments/left", availableReplicas=1))
    upstream.kubectl("delete", "deployment", "left", "--cascade=orphan", "--wait=false")
    wait_for("the Deployment to go", lambda: gone(upstream, APPS + "deployments/left"))
    left = upstream.get(APPS + "replicasets?labelSelector=app%3Dleft")["items"]
    assert len(left) == 1 and not left[0]["metadata"].get("ownerReferences"), left


def foreground(upstream):
    """The owner is the last to go."""
    upstream.apply(workload("Deployment", "last", replicas=3))
    wait_for("pods", lambda: status_of(upstream, APPS + "deployments/last", availableReplicas=3))
    upstream.kubectl("delete", "deployment", "last", "--cascade=foreground", "--wait=false")
    wait_for("the Deployment to go", lambda: gone(upstream, APPS + "deployments/last"))
    assert not pods(upstream, "last")


def namespace(upstream):
    upstream.kubectl("create", "namespace", "brief")
    upstream.kubectl("-n", "brief", "create", "deployment", "app", "--image=registry.example/app:1")
    upstream.kubectl("-n", "brief", "create", "configmap", "settings", "--from-literal=a=b")
    upstream.kubectl("delete", "namespace", "brief", "--wait=false")
    wait_for("the namespace to go", lambda: gone(upstream, "/api/v1/namespaces/brief"))


CHECKS = {"deployment": make_deployment, "rollout": rollout, "service": service, "statefulset": stateful_set,
          "daemonset": daemon_set, "job": job, "cronjob": cron_job, "garbage": garbage, "orphans": orphans,
          "foreground": foreground, "namespace": namespace}
