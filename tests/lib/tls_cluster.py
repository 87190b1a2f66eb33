"""A cluster of three members with etcd's TLS flags on every port but that of the metrics."""

from tests.lib import etcd, http1
from tests.lib.member import member_flags, wait_ready
from tests.lib.pki import client_tls
from tests.lib.processes import MEMBER, Process, free_ports


class TlsCluster:
    """Members m1 to m3. `authority` signs their certificates, and is the CA that they trust."""

    def __init__(self, folder, authority, extra=()):
        self.folder = folder
        self.authority = authority
        ports = free_ports(9)
        self.client_ports, self.peer_ports, self.metrics_ports = ports[:3], ports[3:6], ports[6:]
        self.names = "DNS:localhost,IP:127.0.0.1"
        authority.sign("server", "server", self.names)
        self.tls = client_tls(authority.sign("peer", "peer", self.names), authority.ca)
        self.extra = list(extra)
        self.members = [Process(f"m{i + 1}", folder, self.arguments(i)) for i in range(3)]

    def arguments(self, i, authority=None):
        peers = authority or self.authority
        cluster = ",".join(f"m{j + 1}={self.peer_url(j)}" for j in range(3))
        return [MEMBER, *member_flags(f"m{i + 1}", self.data_dir(i), self.client_url(i), self.peer_url(i), cluster),
                f"--listen-metrics-urls=http://127.0.0.1:{self.metrics_ports[i]}",
                f"--cert-file={self.authority.path('server.pem')}", f"--key-file={self.authority.path('server.key')}",
                f"--trusted-ca-file={self.authority.ca}", "--client-cert-auth=true",
                f"--peer-cert-file={peers.path('peer.pem')}", f"--peer-key-file={peers.path('peer.key')}",
                f"--peer-trusted-ca-file={self.authority.ca}", "--peer-client-cert-auth=true", *self.extra]

    def data_dir(self, i):
        return f"{self.folder}/m{i + 1}.etcd"

    def client_url(self, i):
        return f"https://127.0.0.1:{self.client_ports[i]}"

    def peer_url(self, i):
        return f"https://127.0.0.1:{self.peer_ports[i]}"

    def healthy(self, i):
        return http1.get(f"http://127.0.0.1:{self.metrics_ports[i]}/health").status == 200

    def wait_ready(self, i):
        wait_ready(self.members[i], self.client_url(i), tls=self.tls, data_dir=self.data_dir(i))

    def start(self):
        for member in self.members:
            member.start()
        for i in range(3):
            self.wait_ready(i)

    def stop(self):
        for member in self.members:
            member.stop()

    def etcdctl(self, *arguments, ca, pair=None, member=0, etcdctl="etcdctl", **options):
        """The CompletedProcess, whatever its exit status. Pass a short `limit` if the handshake is meant to fail."""
        tls = ["--cacert=" + ca] + (["--cert=" + pair[0], "--key=" + pair[1]] if pair else [])
        return etcd.etcdctl(*tls, *arguments, endpoints=self.client_url(member), program=etcdctl, check=False, **options)
