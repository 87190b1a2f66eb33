"""A node that stays connected during a failover, apart from the generator.

The generator's one thread for requests also serves the nodes that reconnect, so the latency that it reports for the others
includes its own delay. This one checks that figure: a real kubelet has a machine to itself.
"""

import datetime
import json
import time

from bench.lib.api_connection import ApiConnection
from bench.lib.control_plane import ControlPlane

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
INTERVAL = 0.1


class Bystander:
    def __init__(self, plane: ControlPlane, member: int) -> None:
        self.name = f"bystander-{member}"
        self.api = ApiConnection(plane, member, "system:node:" + self.name, "system:nodes")
        self.lease = json.loads(self.api.send("POST", LEASES, {"metadata": {"name": self.name}, "spec": {}}))

    def renew_for(self, seconds: float) -> list[float]:
        """Milliseconds from when each renewal was due, so that a stall counts for all that it holds up."""
        start, latencies = time.monotonic(), []
        for number in range(round(seconds / INTERVAL)):
            due = start + number * INTERVAL
            time.sleep(max(due - time.monotonic(), 0))
            self.lease["spec"]["renewTime"] = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
            self.lease = json.loads(self.api.send("PUT", f"{LEASES}/{self.name}", self.lease))
            latencies.append((time.monotonic() - due) * 1e3)
        return latencies
