#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
"""The bytes that an idle watch takes in a real member, over HTTP/2 and with the watches of bench/fleet --full: README.md."""

import json
import os

import cluster as deploy
from bench.lib import generator as fleet
from bench.lib.control_plane import ControlPlane, sandbox
from tests.lib import http1
from tests.lib.processes import BUILD

NODES, PODS_PER_NODE = 40, 30
# Its pods, the Services, the EndpointSlices, and each pod's Secret and ConfigMap.
WATCHES = NODES * (3 + 2 * PODS_PER_NODE)
OPEN = "etcd_debugging_mvcc_watcher_total"


def heap_bytes(plane: ControlPlane) -> int:
    page = http1.get(plane.cluster.client_url(0) + "/debug/vars", tls=plane.cluster.tls())
    return int(json.loads(page.body)["memstats"]["Alloc"])


def measure() -> dict[str, float]:
    """What is freed when the watches end and their connections stay, since the lists before them also fill caches."""
    fleet.PROGRAM = os.environ.get("PINTLE_FLEET", os.path.join(BUILD, "pintle-fleet"))
    with sandbox() as directory:
        plane = ControlPlane(directory, 1)
        flags = [f"--nodes={NODES}", f"--pods-per-node={PODS_PER_NODE}", "--informers=0", "--services=10", "--full"]
        with plane.running(), fleet.start_generator(plane, flags) as generator:
            generator.load()
            generator.run_cleanly("add watches")
            watching = heap_bytes(plane)
            generator.run_cleanly("stop watches")
            deploy.wait_for("the watches to end", lambda: plane.metric(0, OPEN) < NODES)
            freed = watching - heap_bytes(plane)
    if freed <= 0:
        raise deploy.ClusterError("the watches have freed nothing")
    return {"bytes": round(freed / WATCHES)}


if __name__ == "__main__":
    deploy.clean_up_on_signals()
    print(json.dumps(measure()))
