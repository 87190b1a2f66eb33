"""Upstream's kube-controller-manager and kube-scheduler on a local cluster, with two simulated nodes: the processes behind
deploy/up --controllers upstream (docs/workloads.md)."""

import os
import shutil
import subprocess
from collections.abc import Callable, Sequence

from cluster import BINARY, ROOT, Cluster, ClusterError, Process, wait_for

PACKAGE, VERSION = "kubernetes-server", "1.34.3"
PROGRAMS = MANAGER, SCHEDULER = "kube-controller-manager", "kube-scheduler"
HOW_TO_GET = f"""To get the programs of Kubernetes {VERSION}, either
  - put micromamba or conda on PATH, and they are installed from conda-forge into build/tools; or
  - unpack the server binaries of Kubernetes' own release, and name their directory with --programs."""


def find_programs(directory: str | None, programs: Sequence[str] = PROGRAMS) -> str:
    """The directory that holds the programs: the given one, or the pinned package of conda-forge."""
    if directory is None:
        fetched = subprocess.run([os.path.join(ROOT, "deploy", "fetch-conda"), PACKAGE, VERSION],
                                 stdout=subprocess.PIPE, text=True, check=False)
        if fetched.returncode != 0:
            raise ClusterError(f"could not install {PACKAGE}.\n{HOW_TO_GET}")
        directory = fetched.stdout.strip()
    for program in programs:
        if shutil.which(os.path.join(directory, program)) is None:
            raise ClusterError(f"no executable {program} in {directory}.\n{HOW_TO_GET}")
    return directory


class UpstreamControllers:
    def __init__(self, cluster: Cluster, server: str | None = None, credentials: str = "upstream") -> None:
        self.cluster = cluster
        self.server = server or cluster.api_url(0)
        self.credentials = os.path.join(cluster.folder, credentials)
        # A process is recognized by its kubeconfig, so stop() needs no directory of programs, and also finds one that an
        # earlier release started with other flags.
        self.programs = [Process(name, cluster.folder, [name, *self.flags(name)], identifying=1) for name in PROGRAMS]
        self.nodes = Process("nodes", cluster.folder, [*cluster.controllers_arguments(), "--controllers="])
        self.processes = [self.nodes, *self.programs]

    def flags(self, program: str) -> list[str]:
        secure = self.cluster.secure
        kubeconfig = f"{self.credentials}/{program}.kubeconfig" if secure else f"{self.cluster.folder}/kubeconfig"
        # There is one of each. With an election they would exit after a suspend, and wait for their old Lease after a restart.
        flags = [f"--kubeconfig={kubeconfig}", "--secure-port=0", "--leader-elect=false"]
        if program == MANAGER:
            flags.append(f"--flex-volume-plugin-dir={self.credentials}/volume-plugins")  # only root can create the default
        if program == MANAGER and secure:
            flags += ["--use-service-account-credentials", f"--cluster-signing-cert-file={self.credentials}/cluster-signing.crt",
                      f"--cluster-signing-key-file={self.credentials}/cluster-signing.key",
                      f"--service-account-private-key-file={self.credentials}/cluster-signing.key"]
        return flags

    def write_credentials(self) -> None:
        self.cluster.kubeconfig()
        if not self.cluster.secure or os.path.exists(f"{self.credentials}/{SCHEDULER}.kubeconfig"):
            return
        done = subprocess.run([BINARY, "certs", f"--keyring={self.cluster.keyring(0)}", "--upstream-controllers",
                               f"--server={self.server}", f"--out={self.credentials}"],
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise ClusterError(done.stderr.strip())

    def start(self, directory: str, progress: Callable[[str, float], None] | None = None) -> None:
        """Starts what is not running, and waits until the controller manager has done its first work."""
        self.write_credentials()
        for process in self.programs:
            process.arguments[0] = os.path.join(directory, process.name)
        for process in self.processes:
            if process.pid() is None:
                process.start()
        wait_for(f"{MANAGER} to create the default ServiceAccount", self.ready, 120, progress)

    def ready(self) -> bool:
        found = self.cluster.kubectl("get", "--raw", "/api/v1/namespaces/default/serviceaccounts/default", check=False)
        self.check_running()
        return bool(found.returncode == 0)

    def check_running(self) -> None:
        for process in self.processes:
            if process.pid() is None:
                raise ClusterError(f"{process.name} has exited; the end of its log:\n{process.log_tail()}")

    def stop(self) -> list[str]:
        """The names of the processes that were running."""
        return [process.name for process in reversed(self.processes) if process.stop()]
