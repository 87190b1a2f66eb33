"""The two servers that are compared, on loopback: kube-apiserver over a real etcd, and one member of Pintle."""

import http.client
import json
import os
import ssl
import subprocess
import sys
from dataclasses import dataclass

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from harness import deploy  # noqa: E402

TOKEN = "oracle"
JSON = "application/json"


@dataclass
class Response:
    status: int
    raw: bytes

    @property
    def ok(self):
        return self.status < 300

    @property
    def json(self):
        return json.loads(self.raw) if self.raw.startswith(b"{") else {}


class Server:
    """Requests are the administrator's, unless their headers impersonate another user."""

    def __init__(self, name, port, secure=True, etcd_url=None):
        self.name = name
        self.etcd_url = etcd_url
        self.connection = (http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=ssl._create_unverified_context())
                           if secure else http.client.HTTPConnection("127.0.0.1", port, timeout=60))

    def request(self, method, path, body=None, content_type=JSON, headers=()):
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
        try:
            self.connection.putrequest(method, path)
            for name, value in (("Authorization", "Bearer " + TOKEN), ("Content-Type", content_type), ("User-Agent", "oracle"),
                                ("Content-Length", len(body or b"")), *headers):
                self.connection.putheader(name, value)
            self.connection.endheaders(body)
            response = self.connection.getresponse()
            return Response(response.status, response.read())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise

    def is_ready(self):
        try:
            return self.request("GET", "/readyz").ok and self.request("GET", "/api/v1/namespaces/default").ok
        except (OSError, http.client.HTTPException):
            return False


def upstream_processes(program, directory, port, tokens, client, peer):
    key = os.path.join(directory, "accounts.key")
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
    etcd = deploy.Process("etcd", directory, [
        os.path.join(deploy.fetch_etcd("3.5"), "etcd"), f"--data-dir={directory}/etcd", "--unsafe-no-fsync",
        f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}",
        f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"])
    # It insists on advertising an address that is not loopback. This one is for documentation, and nothing dials it.
    apiserver = deploy.Process("kube-apiserver", directory, [
        program, f"--etcd-servers={client}", "--bind-address=127.0.0.1", f"--secure-port={port}",
        "--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none", f"--cert-dir={directory}/upstream-certs",
        "--service-account-issuer=https://oracle", f"--service-account-key-file={key}",
        f"--service-account-signing-key-file={key}", f"--token-auth-file={tokens}", "--authorization-mode=Node,RBAC",
        "--enable-admission-plugins=NodeRestriction", "--allow-privileged", "--service-cluster-ip-range=10.96.0.0/16",
        "--watch-cache=false"])
    return [etcd, apiserver]


def start_member(stack, directory):
    """A further Pintle cluster of one member, without TLS."""
    cluster = deploy.Cluster(directory, 1)
    stack.callback(cluster.members[0].stop, seconds=2)
    cluster.start()
    return cluster


def start(stack, program, directory):
    """Upstream and Pintle, ready. `stack`, an ExitStack, stops them."""
    tokens = os.path.join(directory, "tokens")
    with open(tokens, "w", encoding="ascii") as file:
        file.write(f"{TOKEN},admin,admin,system:masters\n")
    cluster = deploy.Cluster(directory, 1, secure=True, extra=[
        f"--api-token-auth-file={tokens}", "--api-enable-admission-plugins=TaintNodesByCondition,StorageObjectInUseProtection"])
    port, *etcd_ports = deploy.free_ports(3)
    client, peer = (f"http://127.0.0.1:{each}" for each in etcd_ports)
    processes = [*upstream_processes(program, directory, port, tokens, client, peer), *cluster.members]
    for process in processes:
        stack.callback(process.stop, seconds=2)
        process.start()
    servers = Server("upstream", port, etcd_url=client), Server("pintle", cluster.layout["api"][0])

    def ready():
        for process in processes:
            if process.pid() is None:
                raise deploy.ClusterError(f"{process.name} ended:\n{process.log_tail()}")
        return all(server.is_ready() for server in servers)
    deploy.wait_for("both servers", ready, 240)
    return servers
