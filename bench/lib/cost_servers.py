"""The servers of bench/costs in each of its settings. Each function yields the arguments for its generator."""

import base64
import contextlib
import json
import os
import signal
import ssl
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import cluster as deploy
from bench.lib.control_plane import Store, pid_of, run
from tests.lib.kube_apiserver import TOKEN, KubeApiserver, wait_for_api, write_token_file

# It is reserved for documentation, and exists only in the server's network namespace.
POD_ADDRESS = "198.51.100.1"


@dataclass(frozen=True)
class Programs:
    store: str  # pintle or etcd
    apiserver: str | None = None  # without one, the store serves the Kubernetes API


class Files:
    """What a setting's flags name. One RSA key and its self-signed certificate serve all purposes."""

    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.certificate, self.key, self.public_key = (os.path.join(directory, name) for name in ("crt", "key", "pub"))
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", self.key, "-out", self.certificate,
            "-subj", "/CN=api", "-addext", "subjectAltName=IP:127.0.0.1")
        run("openssl", "rsa", "-in", self.key, "-pubout", "-out", self.public_key)

    def write(self, name: str, content: object) -> str:
        path = os.path.join(self.directory, name)
        with open(path, "w", encoding="utf-8") as file:
            json.dump(content, file)
        return path


def start(processes: Sequence[deploy.Process], stack: contextlib.ExitStack) -> None:
    for process in processes:
        stack.callback(process.stop, signal.SIGKILL)  # the data is thrown away
        process.start()


def pids_flag(processes: Sequence[deploy.Process]) -> str:
    return "--pids=" + ",".join(str(pid_of(process)) for process in processes)


def encryption_flags(files: Files, provider: object) -> list[str]:
    return ["encryption-provider-config=" + files.write("encryption", {
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": [provider]}]})]


def setting_flags(setting: str, files: Files, mock_port: int, stack: contextlib.ExitStack) -> list[str]:
    """Without their dashes, since Pintle's begin with --api-."""
    keys = {"keys": [{"name": "k", "secret": base64.b64encode(os.urandom(32)).decode()}]}
    match setting:
        case "encrypted":
            return encryption_flags(files, {"aesgcm": keys})
        case "aescbc":
            return encryption_flags(files, {"aescbc": keys})
        case "kms":
            from tests.e2e.security.grpc_peers import KmsPlugin  # only this setting needs python3-grpcio
            plugin = KmsPlugin("@kms")  # an abstract socket belongs to the network namespace
            stack.callback(plugin.stop)
            plugin.start()
            return encryption_flags(files, plugin.provider())
        case "audited":
            policy = files.write("policy", {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
                                            "rules": [{"level": "RequestResponse"}]})
            return [f"audit-policy-file={policy}", f"audit-log-path={files.directory}/audit", "audit-log-maxsize=100",
                    "audit-log-maxbackup=1"]
        case "oidc":
            return [f"oidc-issuer-url=https://127.0.0.1:{mock_port}", "oidc-client-id=bench", "oidc-groups-claim=groups",
                    f"oidc-ca-file={files.certificate}"]
    assert setting == "api", setting
    return []


@contextlib.contextmanager
def api_servers(directory: str, programs: Programs, setting: str) -> Iterator[list[str]]:
    """One member, or kube-apiserver on one member of etcd."""
    files = Files(directory)
    api_port, mock_port = deploy.free_ports(2)
    with contextlib.ExitStack() as stack:
        flags = [f"tls-cert-file={files.certificate}", f"tls-private-key-file={files.key}",
                 f"token-auth-file={write_token_file(directory)}", *setting_flags(setting, files, mock_port, stack)]
        if programs.apiserver:
            store = Store(directory, programs.store, 1, tls=False)
            apiserver = KubeApiserver(programs.apiserver, directory,
                                      ["--authorization-mode=Node,RBAC", *("--" + flag for flag in flags)], store.client_url(0))
            url, processes = apiserver.url, [*store.members, *apiserver.processes]
        else:
            url = f"https://127.0.0.1:{api_port}"
            flags += [f"listen-url={url}", f"service-account-signing-key-file={files.key}"]
            store = Store(directory, programs.store, 1, tls=False, flags=["--api-" + flag for flag in flags])
            processes = store.members
        start(processes, stack)
        wait_for_api(url, processes)
        yield [pids_flag(processes), f"--server={url}", f"--token={TOKEN}", f"--store={store.client_url(0)}",
               f"--mock-port={mock_port}", f"--pod-address={POD_ADDRESS}", f"--certificate={files.certificate}",
               f"--key={files.key}"]


class StoreWithServerTls(Store):
    """Only the client port has TLS, and clients show no certificate."""

    def __init__(self, files: Files, program: str) -> None:
        self.files = files
        super().__init__(files.directory, program, 3, tls=False,
                         flags=[f"--cert-file={files.certificate}", f"--key-file={files.key}"])

    def client_url(self, i: int) -> str:
        return f"https://127.0.0.1:{self.layout['client'][i]}"

    def tls(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.files.certificate)


@contextlib.contextmanager
def store_servers(directory: str, programs: Programs, setting: str) -> Iterator[list[str]]:
    """Three members."""
    files = Files(directory)
    jwt = f"--auth-token=jwt,sign-method=RS256,priv-key={files.key},pub-key={files.public_key},ttl=10m"
    store = (StoreWithServerTls(files, programs.store) if setting == "etcd-tls" else
             Store(directory, programs.store, 3, tls=False, flags=[jwt] if setting == "etcd-jwt" else []))
    with contextlib.ExitStack() as stack:
        start(store.members, stack)
        for i in range(store.size):
            store.wait_healthy(i)
        followers = store.client_urls()
        leader = followers.pop(store.leader())
        yield [pids_flag(store.members), f"--leader={leader}", "--followers=" + ",".join(followers)]
