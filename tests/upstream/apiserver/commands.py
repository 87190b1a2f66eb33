"""Runs the same kubectl and helm commands against both servers. After each one, the exit status, the objects and the
owners of their fields must be the same."""

import json
import os
import random

from tests.lib.kube_apiserver import TOKEN
from tests.lib import processes
from tests.lib.processes import ROOT, fetch_conda
from tests.upstream.apiserver import comparison
from tests.upstream.apiserver.sequences import owners

NAMESPACE = "commands"
CHART = os.path.join(ROOT, "deploy", "examples", "chart")
UPGRADE = f"helm upgrade --install shop {CHART} --no-hooks --set=crds=false"
COLLECTIONS = ("/apis/apps/v1/namespaces/%s/deployments", "/apis/apps/v1/namespaces/%s/statefulsets",
               "/api/v1/namespaces/%s/services", "/apis/autoscaling/v2/namespaces/%s/horizontalpodautoscalers")
FIRST = [UPGRADE, "kubectl scale deployment --all --replicas=0", UPGRADE]
# In an order that the seed decides.
THEN = [
    UPGRADE + " --set=replicas=3", UPGRADE + " --set=image=registry.example/shop:2",
    UPGRADE + " --force-conflicts", "helm rollback shop 1 --no-hooks",
    "kubectl scale deployment --all --replicas=5", "kubectl scale statefulset --all --replicas=0",
    "kubectl set image deployment --all *=registry.example/shop:3", "kubectl set env deployment --all MODE=test",
    "kubectl set resources statefulset --all --limits=cpu=0.5", "kubectl rollout restart deployment",
    "kubectl rollout pause deployment", "kubectl label service --all tier=front", "kubectl annotate statefulset --all a=b",
    "kubectl create deployment extra --image=i --port=80", "kubectl create service nodeport extra --tcp=80",
    "kubectl autoscale deployment extra --max=3", "kubectl delete service --all",
]


def client_environment(server, directory):
    home = os.path.join(directory, f"home-{server.name}")
    os.makedirs(home)
    cluster = {"server": f"https://127.0.0.1:{server.port}", "insecure-skip-tls-verify": True}
    with open(os.open(os.path.join(home, "config"), os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        json.dump({"apiVersion": "v1", "kind": "Config", "current-context": "c", "clusters": [{"name": "c", "cluster": cluster}],
                   "users": [{"name": "c", "user": {"token": TOKEN}}],
                   "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c", "namespace": NAMESPACE}}]}, file)
    return {"HOME": home, "KUBECONFIG": os.path.join(home, "config")}


def compare_namespace(pair):
    found = []
    for collection in COLLECTIONS:
        lists = [{each["metadata"]["name"]: each for each in server.request("GET", collection % NAMESPACE).json["items"]}
                 for server in pair]
        found += comparison.compare_objects("stored", *(
            {name: {**each, "apiVersion": None, "kind": None} for name, each in objects.items()} for objects in lists))
        found += comparison.compare_objects("owners", *(
            {name: owners(each) for name, each in objects.items()} for objects in lists))
    return found


def run(pair, seed, directory):
    """Prints the first command after which the servers differ. Returns 1 if there is one."""
    programs = {"kubectl": fetch_conda("kubernetes-client", "1.34.3") + "/kubectl",
                "helm": fetch_conda("kubernetes-helm", "4.2.0") + "/helm"}
    environments = [client_environment(server, directory) for server in pair]
    for server in pair:
        server.request("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
    commands, succeeded = FIRST + random.Random(seed).sample(THEN, len(THEN)), 0
    for number, command in enumerate(commands):
        program, *arguments = command.split()
        theirs, ours = (processes.run(programs[program], *arguments, env=each, check=False) for each in environments)
        assert command not in FIRST or theirs.returncode == 0, theirs.stderr
        succeeded += theirs.returncode == 0
        found = compare_namespace(pair) if theirs.returncode == ours.returncode else [
            comparison.Difference("exit status", theirs.returncode, ours.returncode, message=theirs.stderr + ours.stderr)]
        if found:
            print(f"DIFFERENT (--seed {seed} --commands)", *commands[:number + 1], *found[:5], sep="\n    ", flush=True)
            return 1
    print(f"seed {seed}: {len(commands)} commands, of which {succeeded} succeed; 0 different")
    return 0
