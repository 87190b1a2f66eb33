"""The cluster that deploy/up starts, with the tests' clients, deadline and meaning of "ready"."""

import signal
import unittest

import cluster as deploy
from tests.lib import etcd, member, pki
from tests.lib.api import CORE, Api, has_condition
from tests.lib.deadline import wait_for
from tests.lib.metrics import scrape
from tests.lib.processes import KUBECTL, STORE_ONLY, Process, pintle, run, temporary_directory


class Cluster(deploy.Cluster):
    """Members are known by their index."""

    process_type = Process

    def start(self):
        for i in range(self.size):
            self.start_member(i)
        for i in range(self.size):
            self.wait_ready(i)

    def wait_ready(self, i):
        member.wait_ready(self.members[i], self.client_url(i), self.api_url(i), self.tls(), self.data_dir(i))

    def restart(self, i):
        self.members[i].stop()
        self.start_member(i)
        self.wait_ready(i)

    def kill(self, i):
        self.members[i].stop(signal.SIGKILL)

    def start_controllers(self):
        self.controllers.start()
        self.api().wait_for("/api/v1/nodes", lambda nodes: sum(has_condition(node, "Ready") for node in nodes["items"]) >= 2)
        self.api().wait_for(CORE + "/serviceaccounts/default")

    def leader(self):
        """Waits until a running member says that it leads."""
        return wait_for("a leader", lambda: [i for i, process in enumerate(self.members)
                                             if process.pid() and self.gateway(i).is_leader()])[0]

    def gateway(self, i=0, **options):
        return etcd.Gateway(self.client_url(i), self.tls(), **options)

    def api(self, i=0, **options):
        """As an administrator."""
        return Api(self.api_url(i), pki.issued_tls(self.administrator()) if self.secure else None, **options)

    def administrator(self):
        """The stem of the certificate's files."""
        if not hasattr(self, "administrator_stem"):
            pintle("certs", f"--out={self.folder}/certs", f"--keyring={self.keyring(0)}", "--user=tests",
                   "--group=system:masters")
            self.administrator_stem = f"{self.folder}/certs/tests"
        return self.administrator_stem

    def metrics(self, i=0):
        return scrape(self.client_url(i), self.tls())

    def kubectl(self, *arguments, member=None, **options):
        """Runs Debian's kubectl; `options` are run()'s."""
        context = [] if member is None else [f"--context={self.members[member].name}"]
        return run(KUBECTL, *context, *arguments, env=self.environment(), **options)

    def etcdctl(self, *arguments, **options):
        return etcd.etcdctl(*arguments, env=self.environment(), **options)

    def pods(self, selector="app=my-app", namespace="default"):
        return self.api().items(f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}")


class EtcdCluster(Cluster):
    """Used only as etcd. Its store stays empty: the first request to the API, even for /readyz, starts the API's writes."""

    def member_arguments(self, i):
        program, *flags = super().member_arguments(i)
        return [STORE_ONLY, *(flag for flag in flags if not flag.startswith("--api-"))] if STORE_ONLY else [program, *flags]

    def wait_ready(self, i):
        member.wait_ready(self.members[i], self.client_url(i), None, self.tls(), self.data_dir(i))


class ClusterTest(unittest.TestCase):
    """One cluster for all tests of a class. The attributes say what it is made of."""

    cluster_type = Cluster
    members = 3
    controllers = False
    secure = False
    extra = ()

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_directory(cls.addClassCleanup)
        cls.cluster = cls.cluster_type(cls.folder, cls.members, extra=cls.extra, secure=cls.secure)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        if cls.controllers:
            cls.cluster.start_controllers()


class EtcdTest(ClusterTest):
    cluster_type = EtcdCluster
