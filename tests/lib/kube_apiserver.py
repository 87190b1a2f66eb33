"""Launches upstream's kube-apiserver on loopback, for the tests and benchmarks that compare Pintle with it."""

import contextlib
import os
import shutil
import signal
import ssl
import subprocess
import sys
import urllib.request
from collections.abc import Sequence

from cluster import ROOT, ClusterError, Process, fetch_etcd, free_ports, http_get, wait_for
from tests.lib.field_history import gates_to_enable
from upstream_controllers import PACKAGE, VERSION

NAME = "kube-apiserver"
TOKEN = "admin"
START_TIMEOUT_SECONDS = 240
# The gates that change behaviour but guard no field, with the release that turns each on. 1.34 has them all.
GATES_WITHOUT_FIELDS = {
    "ClearingNominatedNodeNameAfterBinding": 35, "NominatedNodeNameForExpectation": 35, "PodTopologyLabelsAdmission": 35,
    "RelaxedServiceNameValidation": 36, "StrictIPCIDRValidation": 36, "HPAScaleToZero": 37}


def find_program(given: str | None = None, version: str = VERSION) -> str:
    """The given program, or that version of conda-forge. Exits with 77 (skipped) without micromamba or conda."""
    if given is None:
        fetched = subprocess.run([os.path.join(ROOT, "deploy", "fetch-conda"), PACKAGE, version],
                                 stdout=subprocess.PIPE, text=True, check=False)
        if fetched.returncode != 0:
            sys.exit(fetched.returncode)
        given = os.path.join(fetched.stdout.strip(), NAME)
    return shutil.which(given) or sys.exit(f"{given} is not an executable")


def minor_version(program: str) -> int:
    return int(subprocess.run([program, "--version"], check=True, capture_output=True, text=True).stdout.split(".")[1])


def feature_flags(program: str) -> list[str]:
    """What brings the program as close to Pintle's release as it gets."""
    minor = minor_version(program)
    gates = gates_to_enable(minor) | {gate for gate, on in GATES_WITHOUT_FIELDS.items() if minor < on}
    # With the gate PodCertificateRequest, the server is not ready until it can list that kind.
    versions = ["--runtime-config=certificates.k8s.io/v1beta1=true"] if "PodCertificateRequest" in gates else []
    return [f"--feature-gates={','.join(gate + '=true' for gate in sorted(gates))}", *versions]


def required_flags(etcd_url: str, port: int, cert_dir: str, public_key: str, private_key: str) -> list[str]:
    """The flags that every launch needs, and exactly as envtest passes them. The keys are for service account tokens."""
    return ["--bind-address=127.0.0.1", f"--cert-dir={cert_dir}", f"--etcd-servers={etcd_url}", f"--secure-port={port}",
            f"--service-account-issuer=https://127.0.0.1:{port}/", f"--service-account-key-file={public_key}",
            f"--service-account-signing-key-file={private_key}"]


def write_token_file(directory: str) -> str:
    """Returns the path of a file for --token-auth-file, in which TOKEN is an administrator."""
    path = os.path.join(directory, "tokens")
    with open(path, "w", encoding="ascii") as file:
        file.write(f"{TOKEN},admin,admin,system:masters\n")
    return path


def etcd_process(directory: str, client_url: str) -> Process:
    peer_url = f"http://127.0.0.1:{free_ports(1)[0]}"
    return Process("etcd", directory, [
        os.path.join(fetch_etcd("3.5"), "etcd"), f"--data-dir={directory}/etcd", "--unsafe-no-fsync",
        f"--listen-client-urls={client_url}", f"--advertise-client-urls={client_url}", f"--listen-peer-urls={peer_url}",
        f"--initial-advertise-peer-urls={peer_url}", f"--initial-cluster=default={peer_url}"])


def wait_for_api(url: str, processes: Sequence[Process]) -> None:
    """Waits for /readyz and the namespace default. The server's flags must include the file of write_token_file()."""
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE

    def ready() -> bool:
        for process in processes:
            if process.pid() is None:
                raise ClusterError(f"{process.name} exited:\n{process.log_tail()}")
        requests = (urllib.request.Request(url + path, headers={"Authorization": f"Bearer {TOKEN}"})
                    for path in ("/readyz", "/api/v1/namespaces/default"))
        return all(http_get(request, tls=context)[0] == 200 for request in requests)
    wait_for(f"{processes[-1].name} to be ready", ready, START_TIMEOUT_SECONDS)


class KubeApiserver:
    """One kube-apiserver, with its files in `directory`. Without `etcd_url`, it gets its own etcd 3.5."""

    def __init__(self, program: str, directory: str, flags: Sequence[str], etcd_url: str | None = None) -> None:
        self.port: int = free_ports(1)[0]
        self.url = f"https://127.0.0.1:{self.port}"
        self.etcd_url = etcd_url or f"http://127.0.0.1:{free_ports(1)[0]}"
        self.processes = [] if etcd_url else [etcd_process(directory, self.etcd_url)]
        key = os.path.join(directory, "service-accounts.key")
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        # It must advertise an address that is not loopback. This one is reserved for documentation, and nothing dials it.
        self.processes.append(Process(NAME, directory, [
            program, *required_flags(self.etcd_url, self.port, os.path.join(directory, "apiserver-certs"), key, key),
            "--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
            *flags]))

    def start(self, stack: contextlib.ExitStack) -> None:
        """`stack` ends the processes."""
        for process in self.processes:
            stack.callback(process.stop, signal.SIGKILL)  # the data is thrown away
            process.start()

    def wait_ready(self) -> None:
        wait_for_api(self.url, self.processes)
