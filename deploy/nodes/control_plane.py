"""The members and upstream's controllers, set up to be reached from the nodes' network."""

import os
import re
import shlex
import tempfile
from pathlib import Path

from cluster import BINARY, CONTROLLER_MANAGER, Cluster
from upstream_controllers import MANAGER, UpstreamControllers

from . import load_balancer
from .commands import run
from .network import GATEWAY, HOST, PODS

HOSTS = f"127.0.0.1,{HOST},{GATEWAY}"


def bypass_proxy() -> str | None:
    """If HTTPS_PROXY is set, adds the members and the load balancer to NO_PROXY, and returns that."""
    if not (os.environ.get("HTTPS_PROXY") or os.environ.get("https_proxy")):
        return None
    exempt = (os.environ.get("NO_PROXY") or os.environ.get("no_proxy") or "localhost").split(",")
    os.environ["NO_PROXY"] = os.environ["no_proxy"] = ",".join(dict.fromkeys([*exempt, "127.0.0.1", GATEWAY]))
    return os.environ["NO_PROXY"]


class Members(Cluster):
    """They keep their loopback ports, and also serve the API on the host's link to the nodes."""

    def member_arguments(self, i: int) -> list[str]:
        listen = f"--api-listen-url={self.api_url(i)}"
        arguments = [f"{listen},https://{HOST}:{self.layout['api'][i]}" if argument == listen else argument
                     for argument in super().member_arguments(i)]
        return [*arguments, f"--api-advertise-address={HOST}",
                "--api-enable-admission-plugins=TaintNodesByCondition,StorageObjectInUseProtection"]  # upstream's defaults

    def add_addresses(self) -> None:
        """Reissues the keyrings, so that the members' certificates also name the load balancer and the host's link."""
        with tempfile.TemporaryDirectory(dir=self.folder) as new:
            run([BINARY, "certs", f"--keyring={self.keyring(0)}", f"--out={new}",
                 *(f"{member.name}={HOSTS}" for member in self.members)])
            for i, member in enumerate(self.members):
                os.replace(f"{new}/{member.name}.keyring", self.keyring(i))
        Path(self.folder, "kubeconfig").unlink(missing_ok=True)

    def ca(self) -> str:
        return Path(self.folder, "certs", f"{CONTROLLER_MANAGER}-ca.crt").read_text()

    def issue_kubeconfig(self, *flags: str) -> str:
        return run([BINARY, "kubeconfig", f"--keyring={self.keyring(0)}", *flags, f"--server={load_balancer.URL}"])

    def kubeconfig(self) -> str:
        """The administrator's: a context for each member, and the load balancer's as the current one."""
        path = Path(self.folder, "kubeconfig")
        if not path.exists():
            text = self.issue_kubeconfig(*(f"--server={url}" for url in self.api_urls()))
            path.touch(0o600)
            path.write_text(re.sub(rf"(?m)(?<=: )m{self.size + 1}$|(?<=^current-context: )m1$", "load-balancer", text))
        return str(path)

    def environment_file(self) -> str:
        path: str = super().environment_file()
        if exempt := bypass_proxy():
            with open(path, "a", encoding="utf-8") as file:
                file.write(f"export NO_PROXY={shlex.quote(exempt)}\n")
        return path


class Controllers(UpstreamControllers):
    def __init__(self, members: Members) -> None:
        super().__init__(members, load_balancer.URL, "nodes/controllers")
        self.processes = self.programs  # no simulated nodes

    def flags(self, program: str) -> list[str]:
        flags = super().flags(program)
        if program == MANAGER:
            flags += ["--allocate-node-cidrs", f"--cluster-cidr={PODS}", "--controllers=*,bootstrapsigner,tokencleaner",
                      "--node-monitor-grace-period=20s", "--node-monitor-period=2s"]
        return flags
