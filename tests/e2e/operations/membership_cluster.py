"""A member that joins a running cluster."""

import os

from tests.lib.member import member_flags, wait_ready
from tests.lib.processes import BINARY, Process

TOKEN = "pintle-local"


class Extra(Process):
    """A member beside those that the cluster begins with."""

    def __init__(self, cluster, name, ports, state="existing"):
        self.cluster = cluster
        self.client_url = f"http://127.0.0.1:{ports[0]}"
        self.peer_url = f"http://127.0.0.1:{ports[1]}"
        self.data_dir = os.path.join(cluster.folder, name + ".etcd")
        peers = [*(f"m{i + 1}={cluster.peer_url(i)}" for i in range(cluster.size)), f"{name}={self.peer_url}"]
        super().__init__(name, cluster.folder, [
            BINARY, *member_flags(name, self.data_dir, self.client_url, self.peer_url, ",".join(peers)),
            f"--initial-cluster-token={TOKEN}", f"--initial-cluster-state={state}"])

    def wait_ready(self):
        wait_ready(self, self.client_url, data_dir=self.data_dir)
